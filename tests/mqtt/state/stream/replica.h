// Harness for tests and fuzzing: a stream of one partition, with the records that it has written.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "config/base/assert.h"
#include "config/base/release.h"
#include "mqtt/state/queue/block.h"
#include "mqtt/state/queue/names.h"
#include "mqtt/state/stream/machine.h"
#include "mqtt/state/stream/read.h"

namespace skald::stream {

struct Replica {
  static constexpr std::string_view kPrefix = "p";

  auto getter() const {
    return [this](const std::string& key) {
      return records.contains(key) ? std::optional(records.at(key)) : std::nullopt;
    };
  }
  /// Runs one command, which ends with a Tick.
  void command(absl::FunctionRef<void(Step&)> operations) {
    queue::Writes writes;
    const auto number = [this] { return ++last_number; };
    Step step{now_ms, writes, number, level};
    operations(step);
    machine.tick(step);
    for (const range::Write& write : writes) {
      if (write.kind == range::Write::Kind::put) {
        records[write.key] = write.value;
      } else {
        records.erase(write.key);
      }
    }
  }
  Answer run(const Operation& operation) {
    Answer answer;
    command([&](Step& step) { answer = machine.apply(step, {kPrefix, "t", inbox}, operation); });
    return answer;
  }
  queue::Answer append(const std::vector<std::string>& topics, std::string_view payload = "x") {
    queue::Append block{.route = last_number, .room = room};
    for (const std::string& topic : topics) {
      mqtt::PublicationView message;
      message.info.qos = codec::QoS::at_least_once;
      message.info.stamp_ms = now_ms + ahead_ms;
      message.topic = topic;
      message.payload = payload;
      queue::add_message(block, message);
    }
    queue::Answer answer;
    command([&](Step& step) { answer = machine.append(step, {kPrefix, "t", inbox}, block); });
    return answer;
  }
  /// Advances the time, and applies Ticks and Trims, as a leader does, until no work is due.
  void wait(std::uint64_t ms) {
    now_ms += ms;
    for (int ticks = 0; machine.next_due_ms().value_or(UINT64_MAX) <= now_ms; ++ticks) {
      SKALD_ASSERT(ticks < 1000);
      const bool trims = !machine.trims().empty() && machine.trims().begin()->first <= now_ms;
      std::size_t cost = 0;
      const auto trim = trims ? find_trim(partition(), now_ms, getter(), cost) : std::nullopt;
      trim ? void(run(*trim)) : command([](Step&) {});
    }
  }
  bool rebuild() {
    machine.clear();
    for (const auto& [key, value] : records) {
      if (!machine.load({kPrefix, "t", inbox}, {key, value})) return false;
    }
    machine.loaded();
    return true;
  }
  const Partition& partition() const { return *machine.find(kPrefix); }
  Fetched fetch(const Fetch& wanted) {
    const std::uint64_t added = outlines.added();
    Fetched fetched = read(partition(), wanted, getter(), outlines, cost_bytes);
    return fetched.result == Fetched::Result::failed && outlines.added() != added ? fetch(wanted)
                                                                                  : fetched;
  }
  Outlines outlines;

  Machine machine;
  std::string inbox = queue::inbox_of(partition_id("s", 0));
  std::map<std::string, std::string> records;
  std::uint32_t level = kLevelNow;
  queue::Append::Room room = queue::Append::Room::any;
  std::uint64_t ahead_ms = 0;  ///< of the wall clock
  std::uint64_t now_ms = 1'000'000;
  std::uint64_t last_number = 0;
  std::size_t cost_bytes = 0;  ///< of all fetches
};

}  // namespace skald::stream
