#include "mqtt/queue/codec.h"

#include <limits>
#include <tuple>
#include <type_traits>

#include "config/base/alternative.h"
#include "mqtt/queue/records.h"

namespace skald::queue {
namespace {

constexpr std::uint8_t kFormat = 1;

// These functions define the encoding: each lists a type's fields in their encoded order.
auto fields(LivenessEpoch& v) { return std::tie(v.node.value, v.number.value); }
auto fields(mqtt::Publisher& v) { return std::tie(v.epoch, v.session); }
auto fields(ConsumerId& v) { return std::tie(v.epoch, v.number); }
auto fields(Member& v) { return std::tie(v.client_id, v.by_name, v.incarnation); }
auto fields(Route& v) { return std::tie(v.incarnation, v.declared); }
auto fields(Settings& v) {
  return std::tie(v.ordered, v.max_bytes, v.max_age_s, v.when_full, v.max_deliveries,
                  v.dead_letters);
}
auto fields(Append::Head& v) { return std::tie(v.bytes, v.qos, v.hash); }
auto fields(Append::Once& v) { return std::tie(v.message, v.publisher, v.sequence, v.done_below); }
auto fields(Append& v) {
  return std::tie(v.route, v.group_bytes, v.timeout_ms, v.room, v.heads, v.once, v.block);
}
auto fields(Join& v) {
  return std::tie(v.consumer, v.member, v.qos, v.credit, v.max_members, v.may_found);
}
auto fields(Settle::Run& v) { return std::tie(v.first, v.count, v.outcome); }
auto fields(Settle& v) { return std::tie(v.consumer, v.runs, v.credit); }
auto fields(Leave& v) { return std::tie(v.consumer, v.sent_up_to, v.keeps_sent); }
auto fields(Resign& v) { return std::tie(v.member); }
auto fields(Declare& v) { return std::tie(v.settings, v.may_found); }
auto fields(Answer& v) { return std::tie(v.result, v.route, v.amount, v.left_out, v.refuses); }
auto fields(Claims& v) {
  return std::tie(v.consumer, v.from, v.to, v.lowest, v.last, v.ordered, v.numbers, v.messages);
}
auto fields(Admission& v) { return std::tie(v.mark, v.progress_ms); }
auto fields(Header& v) {
  return std::tie(v.birth, v.route, v.settings, v.head, v.next, v.turns, v.admission, v.counters);
}
auto fields(Segment& v) { return std::tie(v.bytes, v.first_ms, v.last_ms, v.marks); }
auto fields(Returned& v) { return std::tie(v.tries, v.is_suspect, v.passed_by); }
auto fields(Consumer& v) {
  return std::tie(v.stage, v.member, v.qos, v.credit, v.last, v.turn, v.until, v.claims);
}
auto fields(Recent::Run& v) { return std::tie(v.from, v.to); }
auto fields(Recent& v) { return std::tie(v.until_ms, v.runs); }

constexpr auto highest(codec::QoS) { return codec::QoS::exactly_once; }
constexpr auto highest(WhenFull) { return WhenFull::drop_oldest; }
constexpr auto highest(Append::Room) { return Append::Room::none; }
constexpr auto highest(Outcome) { return Outcome::in_doubt; }
constexpr auto highest(Stage) { return Stage::moves_back; }
constexpr auto highest(Answer::Result) { return Answer::Result::fenced; }
template <std::integral T>
constexpr T highest(T) {
  return std::numeric_limits<T>::max();
}

struct Encoder {
  std::string& out;

  template <class T>
  void operator()(const T& value) {
    if constexpr (std::is_scalar_v<T>) {
      put_varint(out, static_cast<std::uint64_t>(value));
    } else if constexpr (!std::is_empty_v<T>) {
      std::apply([this](const auto&... all) { ((*this)(all), ...); },
                 fields(const_cast<T&>(value)));
    }
  }
  template <class T>
  void operator()(const std::vector<T>& all) {
    put_varint(out, all.size());
    for (const T& one : all) (*this)(one);
  }
  /// Delta-encodes the claims, modulo 2^64, so that nearly every value takes one byte.
  void operator()(const std::vector<Claim>& claims) {
    put_varint(out, claims.size());
    Claim before;
    for (const Claim& claim : claims) {
      put_varint(out, claim.number - before.number);
      put_varint(out, claim.offset - before.offset);
      before = claim;
    }
  }
  void operator()(const std::string& text) { put_bytes(out, text); }
  void operator()(const Counters& counters) {
    for (const Counter counter : kCounters) put_varint(out, counters.*counter);
  }
  void operator()(const Operation& operation) {
    put_varint(out, operation.index());
    std::visit(*this, operation);
  }
};

struct Decoder {
  Reader& reader;

  template <class T>
  void operator()(T& value) {
    if constexpr (std::is_scalar_v<T>) {
      const std::uint64_t number = reader.varint();
      if (number > static_cast<std::uint64_t>(highest(T{}))) return reader.fail();
      value = static_cast<T>(number);
    } else if constexpr (!std::is_empty_v<T>) {
      std::apply([this](auto&... all) { ((*this)(all), ...); }, fields(value));
    }
  }
  template <class T>
  void operator()(std::vector<T>& all) {
    for (std::uint64_t left = reader.varint(); left > 0 && reader.ok(); --left) {
      (*this)(all.emplace_back());
    }
  }
  void operator()(std::vector<Claim>& claims) {
    Claim claim;
    for (std::uint64_t left = reader.varint(); left > 0 && reader.ok(); --left) {
      claim.number += reader.varint();
      claim.offset += reader.varint();
      claims.push_back(claim);
    }
  }
  void operator()(std::string& text) { text = reader.bytes(); }
  void operator()(Counters& counters) {
    for (const Counter counter : kCounters) counters.*counter = reader.varint();
  }
  void operator()(Operation& operation) {
    operation = alternative<Operation>(reader.varint(), reader);
    std::visit(*this, operation);
  }
};

}  // namespace

template <class T>
void encode(std::string& out, const T& value) {
  put_u8(out, kFormat);
  Encoder{out}(value);
}

template <class T>
void decode(Reader& reader, T& value) {
  reader.version(kFormat);
  Decoder{reader}(value);
}

#define SKALD_QUEUE_CODEC(T)                    \
  template void encode(std::string&, const T&); \
  template void decode(Reader&, T&)
SKALD_QUEUE_CODEC(Operation);
SKALD_QUEUE_CODEC(Answer);
SKALD_QUEUE_CODEC(Claims);
SKALD_QUEUE_CODEC(Header);
SKALD_QUEUE_CODEC(Segment);
SKALD_QUEUE_CODEC(Returned);
SKALD_QUEUE_CODEC(Consumer);
SKALD_QUEUE_CODEC(Recent);
SKALD_QUEUE_CODEC(std::uint64_t);

}  // namespace skald::queue
