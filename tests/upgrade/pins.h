// Helpers and common values for the samples of pinned_bytes_test.cc.
#pragma once

#include <boost/test/unit_test.hpp>
#include <map>
#include <set>

#include "mqtt/state/inbox/types.h"
#include "mqtt/state/queue/codec.h"
#include "mqtt/state/queue/records.h"

namespace skald::pinned_bytes_test {

// Each sample is made in four rounds, with other flags, options and enums.
inline unsigned round = 0;
inline std::set<std::string> written;

/// Flags with different numbers, from 1 to 14, differ in some round, and each has both values.
inline bool flag(unsigned number) { return (number >> round & 1) != 0; }
template <class T>
std::optional<T> maybe(unsigned number, T value) {
  return flag(number) ? std::optional(value) : std::nullopt;
}
template <class Enum>
Enum up_to(Enum last) {
  const auto highest = static_cast<unsigned>(last);
  return static_cast<Enum>(highest - round % (highest + 1));
}

inline void pin(std::string line, std::string_view bytes) {
  line += ' ';
  for (const unsigned char byte : bytes) {
    for (const int shift : {4, 0}) line += "0123456789abcdef"[byte >> shift & 15];
  }
  written.insert(line);
}

template <class T>
void pin(const std::string& name, const T& value, auto encode, auto decode) {
  const std::string bytes = encode(value);
  pin(name, bytes);
  const auto read = decode(bytes);
  BOOST_REQUIRE_MESSAGE(static_cast<bool>(read), name + " cannot be decoded");
  BOOST_CHECK_MESSAGE(encode(*read) == bytes, name + " changes when it is decoded");
}
#define OF(expression) [&](const auto& v) { return expression; }

template <class Variant>
void pin_each(const std::string& name, const std::vector<Variant>& all, auto encode, auto decode) {
  for (const Variant& one : all) pin(name + "." + std::to_string(one.index()), one, encode, decode);
}
void pin_enum(const std::string& name, auto... all) {
  pin("enum." + name, std::string{static_cast<char>(all)...});
}

inline constexpr LivenessEpoch kEpoch{NodeId{0xf102030405060708}, EpochNumber{901}};
inline constexpr inbox::Owner kOwner{kEpoch, 902};
inline constexpr inbox::Owner kOther{{NodeId{903}, EpochNumber{904}}, 905};
inline constexpr inbox::Quota kQuota{906, 1ULL << 40, 907};
inline constexpr queue::ConsumerId kConsumer{kEpoch, 908};
inline const inbox::Name kName{"tenant", std::string("cli\0ent", 7)};

inline codec::QoS qos() { return up_to(codec::QoS::exactly_once); }
inline inbox::EndReason reason() { return up_to(inbox::EndReason::node_down); }
inline mqtt::PublicationRef message() {
  return mqtt::Publication::make({{kEpoch, 910}, 911, 912, 913, 914, qos(), flag(9)}, "t", "a/b",
                                 "props", "load");
}
inline codec::SubscriptionOptions options() {
  return {qos(), flag(10), flag(11), static_cast<codec::RetainHandling>(round % 3)};
}
inline inbox::Insert::Target target() {
  return {kName, 920, qos(), flag(12), {921, 922}, "group", "f/#"};
}
inline queue::Member member() { return {"member", flag(13), 930}; }
inline queue::Settings settings() {
  return {flag(14), 940, 941, up_to(queue::WhenFull::drop_oldest), 942, "dead"};
}
inline queue::Claims claims() {
  return {kConsumer, 950, 951, 952, 953, flag(7), {954, 955}, "messages"};
}

template <class T>
void pin_fields(const std::string& name, const T& value, std::uint32_t level) {
  pin(name, value, OF(queue::encoded(v, level)), [](std::string_view bytes) {
    T read{};
    return queue::decode(bytes, read) ? std::optional(read) : std::nullopt;
  });
}

/// Stands in for a cluster::Cluster, and pins each entry that `level` has added under its key.
struct PinnedGossip {
  std::uint32_t level;

  PinnedGossip& gossip() { return *this; }
  PinnedGossip& states() { return *this; }
  void set(std::string_view key, std::string_view value) {
    const bool is_of_level_4 = key == "watch.refuted" || key == "watch.devices";
    if (is_of_level_4 == (level == 4)) pin(std::string(key), value);
  }
  std::map<NodeId, std::string_view> live_entries(std::string_view) { return {}; }
};

void pin_level_3();
void pin_level_4();

}  // namespace skald::pinned_bytes_test
