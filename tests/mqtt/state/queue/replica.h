// Harness for tests and fuzzing: the queues' state machine with the records that it has written,
// and helpers that build operations.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "config/base/assert.h"
#include "config/base/release.h"
#include "mqtt/state/queue/block.h"
#include "mqtt/state/queue/codec.h"
#include "mqtt/state/queue/machine.h"
#include "mqtt/state/queue/names.h"

namespace skald::queue {

inline ConsumerId consumer(std::uint64_t number, std::uint64_t node = 1) {
  return {{NodeId{node}, EpochNumber{1}}, number};
}

/// Adds a message with `number` as its payload. All these messages have the same size.
inline void add_numbered(Append& append, std::uint64_t number, codec::QoS qos, std::uint8_t hash) {
  std::string payload;
  put_be64(payload, number);
  mqtt::PublicationView publication;
  publication.info.qos = qos;
  publication.topic = "a";
  publication.payload = payload;
  add_message(append, publication);
  append.heads.back().hash = hash;
}

inline std::uint64_t bytes_of(std::uint64_t messages) {
  Append append;
  add_numbered(append, 0, {}, 0);
  return messages * append.block.size();
}

/// A state machine and its records. Each queue belongs to a separate tenant, whose name is the
/// queue's id.
struct Replica {
  static std::string prefix_of(const std::string& id) { return id + '\0'; }

  /// Runs one command, which ends with a Tick. With `is_busy`, the command's write budget is
  /// already used up, so work that can wait is deferred.
  void command(absl::FunctionRef<void(Step&)> operations, bool is_busy = false) {
    writes.assign(is_busy ? Step::kWritesMax : 0, {});
    const auto number = [this] { return ++last_number; };
    Step step{now_ms, writes, number, level};
    operations(step);
    machine.tick(now_ms);
    machine.end_command(step);
    if (is_busy) writes.erase(writes.begin(), writes.begin() + Step::kWritesMax);
    for (const range::Write& write : writes) {
      if (write.kind == range::Write::Kind::put) {
        SKALD_ASSERT(!write.is_new || !records.contains(write.key));
        records[write.key] = write.value;
      } else {
        records.erase(write.key);
      }
    }
    claimed = std::move(step.claimed);
    reroutes = std::move(step.reroutes);
  }
  /// Applies the operation after encoding and decoding it.
  Answer apply(Step& step, const std::string& id, const Operation& operation) {
    Operation decoded;
    SKALD_ASSERT(decode(encoded(operation, level), decoded));
    return machine.apply(step, {prefix_of(id), id, inbox_of(id)}, decoded);
  }
  /// Advances the time, and applies Ticks until no work is due.
  void wait(std::uint64_t ms) {
    now_ms += ms;
    for (int ticks = 0; machine.next_due_ms().value_or(UINT64_MAX) <= now_ms; ++ticks) {
      SKALD_ASSERT(ticks < 1000);
      command([](Step&) {});
    }
  }
  bool rebuild() {
    machine.clear();
    for (const auto& [key, value] : records) {
      const std::string id = key.substr(0, key.find('\0'));
      if (!machine.load({prefix_of(id), id, inbox_of(id)}, {key, value})) return false;
    }
    machine.loaded();
    return true;
  }
  BlockReader blocks() const {
    return BlockReader([this](const std::string& key) { return records.at(key); });
  }
  Usage usage_of(const std::string& id) const {
    const auto found = machine.usages().find(id);
    return found == machine.usages().end() ? Usage{} : Usage(found->second);
  }

  Machine machine;
  static constexpr std::uint32_t level = kLevelNow;
  std::map<std::string, std::string> records;
  std::uint64_t now_ms = 1'000'000;
  std::uint64_t last_number = 0;
  // The results of the last command.
  Writes writes;
  std::vector<Claimed> claimed;
  std::vector<Reroute> reroutes;
};

}  // namespace skald::queue
