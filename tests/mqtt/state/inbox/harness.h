// Test harness: an inbox state machine with the records that it has written, and helpers that build
// operations.
#pragma once

#include <boost/test/unit_test.hpp>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "mqtt/state/inbox/codec.h"
#include "mqtt/state/inbox/keys.h"
#include "mqtt/state/inbox/record.h"
#include "mqtt/state/inbox/state_machine.h"

namespace skald::inbox {

using Records = std::map<std::string, std::string>;

constexpr std::uint64_t kSecond = 1'000'000;
constexpr std::uint64_t kStart = 1'700'000'000 * kSecond;

inline LivenessEpoch epoch(std::uint64_t node, std::uint64_t number = 1) {
  return {NodeId{node}, EpochNumber{number}};
}

inline Owner owner(std::uint64_t node, std::uint64_t session) {
  return {.epoch = epoch(node), .session = session};
}

inline mqtt::PublicationRef publication(std::string_view payload, std::string_view tenant = "t",
                                        mqtt::PublicationInfo info = {}) {
  return mqtt::Publication::make(info, tenant, "a/b", "", payload);
}

inline mqtt::PublicationInfo expiring(mqtt::TimeMs expiry_ms) {
  mqtt::PublicationInfo info;
  info.expiry_ms = expiry_ms;
  return info;
}

inline Will will(std::string_view payload, std::uint32_t delay_s = 0) {
  return {.publication = publication(payload), .delay_s = delay_s};
}

inline void store(Records& records, const std::vector<range::Write>& writes) {
  for (const range::Write& write : writes) {
    if (write.kind == range::Write::Kind::put) {
      records[write.key] = write.value;
    } else {
      records.erase(write.key);
    }
  }
}

inline auto reader_of(const Records& records) {
  return [&records](const std::string& key) {
    return records.contains(key) ? std::optional(records.at(key)) : std::nullopt;
  };
}

inline Status rebuild(StateMachine& machine, const range::Boundary& boundary,
                      const Records& records, std::size_t chunk = 7) {
  machine.boundary_changed(boundary);
  machine.rebuild_start();
  std::vector<range::Record> some;
  Status status;
  for (const auto& [key, value] : records) {
    if (!boundary.contains(key)) continue;
    some.push_back({key, value});
    if (some.size() < chunk) continue;
    if (status = machine.rebuild_chunk(some); !status.ok()) return status;
    some.clear();
  }
  status = machine.rebuild_chunk(some);
  machine.rebuild_finish();
  return status;
}

/// A simulated inbox range, made of a state machine and its stored records. Each command is encoded
/// and decoded before it is applied.
struct Range {
  StateMachine machine;
  Records records;
  std::uint64_t stamp_us = kStart;
  StateMachine::Applied last;
  queue::Share cap;  // for insert(); as on a loop, it is what the last Attach has had in its quota

  const StateMachine::Applied& apply(const Command& command) {
    const auto decoded = decode_command(encode_command(command, kLevelNow));
    BOOST_REQUIRE(decoded.ok());
    last = machine.apply({.stamp_us = ++stamp_us, .channel = {}}, *decoded);
    store(records, last.writes);
    return last;
  }
  const StateMachine::Applied& apply(const Operation& operation) {
    if (const auto* attach = std::get_if<Attach>(&operation))
      cap = {attach->quota.max_bytes, attach->quota.max_messages};
    return apply(Command{.publications = {}, .operations = {operation}});
  }
  /// Applies one operation, and returns its result.
  OperationResult operator()(const Operation& operation) {
    apply(operation);
    if (last.reply.results.empty()) return {.previous = {}};
    BOOST_REQUIRE_EQUAL(last.reply.results.size(), 1);
    return last.reply.results.front();
  }
  Result result(const Operation& operation) { return (*this)(operation).result; }

  Result insert(const Name& name, const mqtt::PublicationRef& message, bool feed = false,
                bool once = false, std::uint64_t done_below = 0, Incarnation route = 0) {
    Insert insert;
    insert.once = once;
    insert.done_below = done_below;
    insert.retained_feed = feed;
    insert.cap = cap;
    insert.targets.push_back({.name = name,
                              .route = route,
                              .subscription_ids = {},
                              .shared_group = {},
                              .shared_filter = {}});
    apply(Command{.publications = {message}, .operations = {insert}});
    return last.reply.results.empty() ? Result::done : last.reply.results.front().result;
  }
  Result insert(const Name& name, std::string_view payload) {
    return insert(name, publication(payload, name.tenant));
  }
  /// Advances the time, and applies the Ticks that a leader would propose.
  void wait(std::uint64_t seconds) {
    stamp_us += seconds * kSecond;
    tick();
  }
  void tick() {
    std::vector<std::pair<range::EffectScope, Effect>> effects;
    for (auto due = machine.next_due_us(); due && *due <= stamp_us; due = machine.next_due_us()) {
      apply(Tick{});
      for (auto& effect : last.effects) effects.push_back(std::move(effect));
    }
    last.effects = std::move(effects);
  }
  template <class T>
  std::vector<T> effects() const {
    std::vector<T> found;
    for (const auto& [scope, effect] : last.effects) {
      if (const T* one = std::get_if<T>(&effect)) found.push_back(*one);
    }
    return found;
  }
  /// Returns the payloads of the wills that the last call published, separated by spaces.
  std::string wills() const {
    std::string all;
    for (const PublishWill& one : effects<PublishWill>()) {
      if (!all.empty()) all += ' ';
      all += one.publication->payload();
    }
    return all;
  }
  /// Reads the session's queue from the stored records, and returns the payloads separated by
  /// spaces.
  std::string queue(const Name& name) const {
    std::string all;
    const std::string end = message_key(name, ~0ULL);
    for (auto at = records.lower_bound(message_key(name, 0));
         at != records.end() && at->first < end; ++at) {
      const auto message = decode_message({at->first, at->second}, reader_of(records));
      BOOST_REQUIRE(message.ok());
      if (!all.empty()) all += ' ';
      all += message->publication->payload();
    }
    return all;
  }
  Usage usage(std::string_view tenant = "t") const {
    const auto found = machine.usages().find(tenant);
    return found == machine.usages().end() ? Usage{} : Usage(found->second);
  }
};

/// The name of the session that most tests use.
inline const Name kName{"t", "c"};

inline Attach attach(std::uint32_t expiry_s, std::uint64_t session = 1) {
  Attach one;
  one.name = kName;
  one.owner = owner(1, session);
  one.expiry_s = expiry_s;
  return one;
}

inline Attach with_will(Attach one, std::string_view payload, std::uint32_t delay_s = 0) {
  one.will = will(payload, delay_s);
  return one;
}

inline Detach detach(Incarnation incarnation, Detach::Why why = Detach::Why::broken,
                     Seq sent_up_to = 0) {
  return {kName, incarnation, why, {}, sent_up_to};
}

}  // namespace skald::inbox
