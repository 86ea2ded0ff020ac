#include "actors/backup/backup.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <optional>
#include <thread>
#include <utility>
#include <vector>

#include "actors/process/entropy.h"
#include "config/base/hex.h"
#include "kv/range/backup_file.h"
#include "mqtt/access/records/command.h"
#include "mqtt/operations/admin/operations/edge.h"
#include "mqtt/operations/admin/operations/overview.h"
#include "mqtt/operations/admin/operations/ranges.h"

namespace skald::actors {

namespace {

using Steady = std::chrono::steady_clock;

constexpr std::chrono::seconds kOpenTimeout{30};
constexpr std::chrono::milliseconds kAgain{20};
constexpr int kPageTries = 5;
constexpr std::uint64_t kAskedPageBytes = 256 << 10;
constexpr std::uint64_t kMegabyte = 1 << 20;

/// Removes the routes from a page of the dist range, because a restore rebuilds them. Keeps the
/// records that operators have created (users, roles and so on), which sort before the routes.
Result<admin::RangeCopy> without_routes(admin::RangeCopy page) {
  const std::string all = std::exchange(page.records, {});
  const auto found = range::read_records(all);
  SKALD_RETURN_IF_ERROR(found);
  for (const range::Record& one : *found) {
    one.key.starts_with(records::kStoredPrefix) ? range::put_record(page.records, one)
                                                : page.next.clear();
  }
  return page;
}

class Backup {
 public:
  explicit Backup(const BackupTask& task) : task_(task) {}

  Status run() {
    SKALD_RETURN_IF_ERROR(open_copies());
    SKALD_RETURN_IF_ERROR(write_ranges());
    SKALD_RETURN_IF_ERROR(write_clock());
    SKALD_RETURN_IF_ERROR(write_records());
    return write(writer_.end());
  }
  BackupMade made() const { return {copies_.size(), bytes_}; }

 private:
  struct Copy {
    admin::CopyRange question;
    range::BackupRange head;
  };

  using Marks = std::map<RangeId, std::uint64_t>;

  Status write(std::string_view bytes) {
    bytes_ += bytes.size();
    return task_.write(bytes);
  }

  Result<admin::RangeCopy> ask(const admin::CopyRange& question) const {
    return admin::expect<admin::RangeCopy>(task_.ask(question));
  }

  /// Opens a point-in-time copy of every range. All are opened at about the same time, so that the
  /// backup is consistent. Retries for up to kOpenTimeout.
  Status open_copies() {
    const auto give_up = Steady::now() + kOpenTimeout;
    Error why{"some ranges have no leader"};
    while (!task_.is_interrupted()) {
      const Result<admin::Answer> answer = task_.ask(admin::ShowStatus{});
      SKALD_RETURN_IF_ERROR(answer);
      const auto* status = answer->get_if<admin::ClusterStatus>();
      if (status != nullptr && !status->ranges.empty()) {
        const Status opened = open_more(status->ranges);
        if (opened || opened.error().message == admin::kNotForEdge) return opened;
        why = opened.error();
      }
      if (Steady::now() > give_up) return Error{"not all ranges can be copied: " + why.message};
      std::this_thread::sleep_for(kAgain);
    }
    return Error{"interrupted"};
  }

  /// Opens the missing copies. Returns an Error until all are open and consistent.
  Status open_more(const std::vector<admin::RangeInfo>& ranges) {
    if (!marks_) {
      Result<Marks> before = take_marks(ranges);
      SKALD_RETURN_IF_ERROR(before);
      marks_ = std::move(*before);
    }
    Status opened;
    for (const admin::RangeInfo& range : ranges) {
      if (copies_.contains(range.id)) continue;
      if (Status s = open_copy(range); !s) opened = s;
    }
    if (!opened) return opened;
    const Result<Marks> after = take_marks(ranges);
    SKALD_RETURN_IF_ERROR(after);
    // If a range has split after its copy was opened, that copy overlaps the copy of the new half.
    const bool whole = is_whole();
    if (whole && *after == *marks_) return {};
    for (auto& [id, copy] : copies_) close(copy);
    copies_.clear();
    marks_.reset();
    number_ = random_u64();
    return Error{whole ? "leaders change, or messages of queues keep moving between ranges"
                       : "ranges are being split"};
  }

  /// Reads a change counter ("mark") from the leader of each inbox range. The caller does this
  /// before and after opening the copies. If the marks are equal, no message finished moving
  /// between ranges in that time (mqtt/node/stores/backup_pause.h).
  Result<Marks> take_marks(const std::vector<admin::RangeInfo>& ranges) const {
    if (std::ranges::any_of(ranges, [](const auto& one) { return !one.leader; })) {
      return Error{"some ranges have no leader"};
    }
    Marks marks;
    for (const admin::RangeInfo& range : ranges) {
      if (range.store != "inbox") continue;
      const Result<admin::RangeCopy> answer = ask({.node = range.leader,
                                                   .store = range.store,
                                                   .range = range.id,
                                                   .from = {},
                                                   .marks = true});
      SKALD_RETURN_IF_ERROR(answer);
      marks[range.id] = answer->mark;
    }
    return marks;
  }

  /// Tells the node to close the copy. Errors are ignored, because the node closes an unused copy
  /// after a timeout anyway.
  void close(Copy& copy) const {
    copy.question.closes = true;
    static_cast<void>(task_.ask(copy.question));
  }

  Status open_copy(const admin::RangeInfo& range) {
    if (!range.leader) return Error{"some ranges have no leader"};
    const admin::CopyRange question{.node = range.leader,
                                    .store = range.store,
                                    .range = range.id,
                                    .copy = number_,
                                    .from = {},
                                    .max_bytes = 0,
                                    .closes = false};
    Result<admin::RangeCopy> copy = ask(question);
    SKALD_RETURN_IF_ERROR(copy);
    if (!copy->open) return Error{"a leader does not reach its voters"};
    range::BackupRange head{.number = copies_.size() + 1,
                            .store = range.store,
                            .boundary = {std::move(copy->start), {}},
                            .stamp_us = copy->stamp_us,
                            .level = static_cast<std::uint32_t>(copy->level)};
    if (copy->bounded) head.boundary.end = std::move(copy->end);
    clock_.wall_ahead_ms = std::max(clock_.wall_ahead_ms, copy->wall_ahead_ms);
    copies_[range.id] = {question, std::move(head)};
    return {};
  }

  /// True if the copies cover every key exactly once. This fails if the node does not know all
  /// ranges yet, or if a range has just been split.
  bool is_whole() const {
    std::map<std::string, std::vector<range::Boundary>> boundaries;
    for (const auto& [id, copy] : copies_) {
      boundaries[copy.head.store].push_back(copy.head.boundary);
    }
    return range::cover_all_keys(boundaries["inbox"]) &&
           range::cover_all_keys(boundaries["retain"]) && range::cover_all_keys(boundaries["dist"]);
  }

  Status write_ranges() {
    for (const auto& [id, copy] : copies_) {
      SKALD_RETURN_IF_ERROR(write(writer_.add(copy.head)));
    }
    return {};
  }

  Status write_clock() { return clock_.wall_ahead_ms == 0 ? Status() : write(writer_.add(clock_)); }

  /// Writes the records of all ranges to the backup. It reads one page from each range in turn,
  /// because a copy that is left unread times out.
  Status write_records() {
    const auto begun = Steady::now();
    std::vector<Copy*> open;
    for (auto& [id, copy] : copies_) open.push_back(&copy);
    while (!open.empty()) {
      for (Copy*& copy : open) {
        if (task_.is_interrupted()) return Error{"interrupted"};
        auto page = read(copy->question);
        if (!page) {
          return Error{
              "range " + hex_id(copy->question.range.value) +
              " cannot be read to its end: " + page.error().message +
              ". Start the backup again; a damaged single node needs `skald salvage` instead"};
        }
        if (!page->records.empty()) {
          const range::BackupRecords block{copy->head.number, std::move(page->records)};
          SKALD_RETURN_IF_ERROR(write(writer_.add(block)));
        }
        copy->question.from = std::move(page->next);
        if (copy->question.from.empty()) {
          close(*copy);
          copy = nullptr;
        }
        const std::chrono::duration<double> due(
            static_cast<double>(bytes_) /
            static_cast<double>(task_.megabytes_per_second * kMegabyte));
        std::this_thread::sleep_until(begun + std::chrono::duration_cast<Steady::duration>(due));
      }
      std::erase(open, nullptr);
    }
    return {};
  }

  /// Reads one page, with retries. An answer from another node may be lost, and it is safe to
  /// request the same page again.
  Result<admin::RangeCopy> read(admin::CopyRange& question) const {
    question.max_bytes = kAskedPageBytes;
    for (int tried = 1;; ++tried) {
      Result<admin::RangeCopy> page = ask(question);
      if (page && page->open)
        return question.store == "dist" ? without_routes(std::move(*page)) : page;
      if (tried == kPageTries) return page ? Error{"a copy has ended"} : page.error();
      std::this_thread::sleep_for(kAgain * tried);
    }
  }

  const BackupTask& task_;
  std::uint64_t bytes_ = 0;
  std::uint64_t number_ = random_u64();
  std::optional<Marks> marks_;  // result of take_marks() before the first copy was opened
  std::map<RangeId, Copy> copies_;
  range::BackupClock clock_;  // the largest difference of any leader, so that nothing expires early
  range::BackupWriter writer_;
};

}  // namespace

Result<BackupMade> make_backup(const BackupTask& task) {
  Backup backup(task);
  SKALD_RETURN_IF_ERROR(backup.run());
  return backup.made();
}

}  // namespace skald::actors
