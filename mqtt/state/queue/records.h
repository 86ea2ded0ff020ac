// The stored records of a queue. They lie in an inbox range, under the prefix of the queue's name
// (mqtt/state/inbox/keys.h); values are written by codec.h.
//
// Key: prefix | u8 tag | rest
//   header    nothing
//   member    u8 by_name | client id                  a Membership
//   segment   be64 first offset
//   returned  be64 offset
//   consumer  be64 node | be64 epoch | be64 number
//   recent    0 | member, or 1 | publisher            may outlive the queue
//   block     be64 first offset                       the messages as they are, without a version
//   state     the sink's key                          the sink's value, as it is
#pragma once

#include <absl/container/btree_map.h>

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "config/base/coding.h"
#include "kv/range/state_machine.h"
#include "mqtt/state/queue/blank.h"
#include "mqtt/state/queue/passed.h"
#include "mqtt/state/queue/types.h"

namespace skald::queue {

/// The record type in a key. The values are greater than the tags of session records. A rebuild
/// seeks past the blocks.
enum class Tag : std::uint8_t {
  header = 16,
  member,
  segment,
  returned,
  consumer,
  recent,
  block,
  state
};

inline std::string key_of(std::string_view prefix, Tag tag, std::string_view rest = {}) {
  std::string key;
  key.reserve(prefix.size() + 1 + rest.size() + 24);
  key.append(prefix).push_back(static_cast<char>(tag));
  key.append(rest);
  return key;
}
inline std::string key_of(std::string_view prefix, Tag tag, Offset offset) {
  std::string key = key_of(prefix, tag);
  put_be64(key, offset);
  return key;
}
/// Appends an epoch and a number to a key, for which key_of() has left room.
inline std::string with_id(std::string key, LivenessEpoch epoch, std::uint64_t number) {
  for (const std::uint64_t one : {epoch.node.value, epoch.number.value, number}) put_be64(key, one);
  return key;
}
inline std::string rest_of(const Member& member) {
  return static_cast<char>(member.by_name) + member.client_id;
}
inline Member member_at(std::string_view rest, std::uint64_t incarnation) {
  return {std::string(rest.substr(1)), rest.front() != 0, incarnation};
}

using Writes = std::vector<range::Write>;
inline void put(Writes& writes, std::string key, std::string value, bool is_new = false) {
  writes.push_back({range::Write::Kind::put, std::move(key), std::move(value), is_new});
}
inline void erase(Writes& writes, std::string key) {
  writes.push_back({range::Write::Kind::erase, std::move(key), {}});
}

/// The back-pressure state of a group. Above half of its byte limit, the group admits only as many
/// bytes as its consumers settle.
struct Admission {
  std::uint64_t mark = 0;  ///< publishers wait while the queue exceeds this many bytes
  /// The last time that the queue made progress. It is updated when a Settle frees bytes, when the
  /// first consumer joins, and when an Append finds the queue at most half full.
  std::uint64_t progress_ms = 0;

  void fields(auto& f) { f(mark, progress_ms); }
};

struct Header {
  std::uint64_t birth = 0;  ///< the first incarnation; 0: the queue has ended and is being erased
  Route route;
  /// For a queue that is not declared, `ordered` follows from the queue's id, and `max_bytes` comes
  /// from the latest Append.
  Settings settings;
  Offset head = 0;  ///< the first offset that was never claimed or dropped
  Offset next = 0;
  std::uint64_t turns = 0;  ///< counter from which Consumer::turn is taken
  Admission admission;
  Counters counters;
  Offset swept = 0;          ///< the end of the furthest drop of parked messages; see segments.cc
  std::uint64_t blanks = 0;  ///< the number of applied Blanks
  /// When a group has last got an ack, or was cut off or taken up again.
  std::uint64_t wanted_ms = 0;
  bool is_cut_off = false;  ///< see CutOff

  void fields(auto& f) {
    f(birth, route, settings, head, next, turns, admission, counters);
    if (f.since(2)) f(swept);
    if (f.since(3)) f(blanks);
    if (f.since(5)) f(wanted_ms, is_cut_off);
  }
};

/// A member with a persistent session.
struct Membership {
  std::uint64_t incarnation = 0;  ///< of its subscription
  Passed passed{};  ///< taken from its last consumer; counts only while it has no active one
  std::optional<std::string> user{};  ///< absent if it has last joined below level 3
  /// For a queue of dead letters, the filter that the client has named. It passes other topics,
  /// because its library would discard them. Empty: all.
  std::string topics{};
  /// Its user is deleted, or may no longer consume. A half-full queue keeps nothing for it alone.
  bool is_barred = false;

  void fields(auto& f) {
    f(incarnation);
    if (f.since(2)) f(passed);
    if (f.since(3)) f(user, topics, is_barred);
  }
};

/// Numbers of delayed messages, by Append::Head::author.
using ByAuthor = absl::btree_map<std::uint64_t, std::uint64_t>;

struct Segment {
  std::uint64_t bytes = 0;  ///< total size of the segment's blocks
  std::uint64_t first_ms = 0;
  std::uint64_t last_ms = 0;
  std::string marks;  ///< two bytes for each message: see segments.cc
  /// One for each message up to the last that has an expiry: see segments.cc.
  std::vector<std::uint32_t> expiries{};
  /// Only for delayed messages, which leave in any order: the size of each, or 0 if it is gone.
  std::vector<std::uint32_t> sizes{};
  /// Only for delayed messages: the DueOrder::Place of each, up to the last that has one.
  std::vector<std::uint64_t> places{};
  std::vector<std::uint64_t> authors{};  ///< likewise, the Append::Head::author of each

  // The following fields exist only in memory.
  std::uint16_t fresh = 0;  ///< messages that were never claimed or dropped
  std::uint16_t parked = 0;
  std::uint16_t present = 0;   ///< fresh, parked, claimed and returned messages
  bool is_stored = false;      ///< it has a record
  bool is_changed = false;     ///< since the last write of that
  std::uint32_t earliest = 0;  ///< the lowest time in `expiries`; 0: none

  void fields(auto& f) {
    f(bytes, first_ms, last_ms, marks);
    if (f.since(2)) f(expiries, sizes);
    if (!sizes.empty() && f.since(4)) f(places, authors);
  }
};

/// The delivery history of a message that a consumer has given back. It is kept until the message
/// leaves the queue, even if the message is claimed again.
struct Returned {
  /// The event that ends the wait of a message that is set aside (backlog.h).
  enum class Awaits : std::uint8_t {
    nothing,
    time,          ///< `until_ms`
    new_consumer,  ///< that, or a Join
    dead_letters,  ///< room at the consumer of Stage::dead_letters
  };
  friend constexpr Awaits highest(Awaits) { return Awaits::dead_letters; }

  std::uint32_t tries = 0;  ///< those that were charged
  bool is_suspect = false;  ///< the consumer disconnected during the latest delivery attempt
  /// Only Stage::moves_back uses this; members have Consumer::passed.
  std::vector<ConsumerId> passed_by;
  std::uint32_t ends = 0;  ///< the connections in a row that have ended while they had it
  Awaits awaits = Awaits::nothing;
  std::uint64_t until_ms = 0;
  Reason reason = Reason::none;
  std::string words{};  ///< see Settle

  void fields(auto& f) {
    f(tries, is_suspect, passed_by);
    if (f.since(2)) f(ends, awaits, until_ms, reason);
    if (reason == Reason::rejected && f.since(3)) f(words);
  }
};

struct Claim {
  std::uint64_t number = 0;
  Offset offset = 0;
  /// Hash of the topic. Not stored in this record, because the segment has it.
  std::uint8_t hash = 0;
};

struct Consumer {
  Stage stage = Stage::active;
  Member member{};
  codec::QoS qos = codec::QoS::exactly_once;
  std::uint32_t credit = 1;
  std::uint64_t last = 0;  ///< the number of its newest claim
  /// This consumer's place in the round-robin order. It is taken from a rising counter when the
  /// consumer joins or gets a message. Among equally loaded consumers, the one with the lowest turn
  /// is served next.
  std::uint64_t turn = 0;
  Offset until = 0;             ///< Stage::moves_back takes only offsets below this
  std::vector<Claim> claims{};  ///< the open claims, sorted by number
  /// Empty for a new consumer, because its rights or its packet size may have changed.
  Passed passed{};
  bool is_alone = false;      ///< it has one claim, a suspect, and gets no other meanwhile
  std::uint64_t revoked = 0;  ///< see Claims

  // Not stored; valid only while a command is applied.
  bool changed = false;
  bool has_passed_more = false;
  bool has_lost_claim = false;
  std::uint32_t new_claims = 0;

  void fields(auto& f) {
    f(stage, member, qos, credit, last, turn, until);
    Claim before;  // nearly every difference takes one byte
    f.list(claims, [&](Claim& claim) {
      f.delta(claim.number, before.number);
      f.delta(claim.offset, before.offset);
    });
    if (f.since(2)) f(passed, is_alone, revoked);
  }
};

/// Recently seen sequence numbers or incarnations, as intervals; see RecentNumbers.
struct Recent {
  struct Run {
    std::uint64_t from = 0;
    std::uint64_t to = 0;  ///< exclusive

    void fields(auto& f) { f(from, to); }
  };

  std::uint64_t until_ms = 0;
  std::vector<Run> runs;  ///< sorted; no two runs overlap or touch

  void fields(auto& f) { f(until_ms, runs); }
};

}  // namespace skald::queue
