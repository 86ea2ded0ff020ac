#include "mqtt/operations/admin/store/store_backup.h"

#include <algorithm>
#include <utility>

#include "mqtt/node/stores/inbox_replica.h"

namespace skald::admin {

namespace {

/// The maximum size of a backup page. It is small, so that reading a page does not block the
/// store's thread for long.
constexpr std::uint64_t kCopyPageBytes = 256 << 10;

RangeCopy describe_copy(const range::BackupRange& head, WallTime wall) {
  RangeCopy copy;
  copy.open = true;
  copy.stamp_us = head.stamp_us;
  copy.level = head.level;
  copy.wall_ahead_ms = static_cast<std::uint64_t>(std::max<std::int64_t>(0, wall.ahead_ms));
  copy.start = head.boundary.start;
  copy.bounded = head.boundary.end.has_value();
  if (copy.bounded) copy.end = *head.boundary.end;
  return copy;
}

}  // namespace

/// A backup must include everything acknowledged so far, so this node first has the voters confirm
/// that it still leads. Until they have, the answer's `open` field is unset and the backup tool
/// asks again.
Part StoreBackups::answer(const CopyRange& question) {
  const range::RangeCopies::Key key{question.copy, question.range};
  if (question.closes) {
    copies_.close(key);
    return {Done{"closed"}, {}};
  }
  auto* const replica = dynamic_cast<stores::InboxReplica*>(store_.replica(question.range));
  if (question.marks) {
    if (replica == nullptr || !replica->range().leads_up_to_date()) {
      return {Refused{"that node does not lead the range"}, {}};
    }
    RangeCopy copy;
    copy.mark = replica->pause_for_backup();
    return {std::move(copy), {}};
  }
  if (const range::BackupRange* head = copies_.find(key)) {
    RangeCopy copy = describe_copy(*head, node_.wall_time());
    if (question.max_bytes == 0) return {std::move(copy), {}};
    if (replica != nullptr && question.from.empty()) replica->end_pause();
    const std::uint64_t most = std::min(question.max_bytes, kCopyPageBytes);
    auto page = copies_.read(key, question.from, most, node_.monotonic_us());
    if (!page)
      return {Refused{page.error().message +
                      (page.error().is_damage ? "; see `skald ctl problems`" : "")},
              {}};
    copy.records = std::move(page->records);
    copy.next = std::move(page->next);
    return {std::move(copy), {}};
  }
  const range::Range* range = store_.find(question.range);
  if (range == nullptr || !range->leads_up_to_date()) {
    return {Refused{"that node does not lead the range"}, {}};
  }
  if (!question.from.empty()) return {Refused{"the copy has ended"}, {}};
  if (copies_.size() >= range::RangeCopies::kOpenMax) {
    return {Refused{"too many backups are running"}, {}};
  }
  if (confirming_.insert(key).second) {
    store_.request_here({question.range, range::ReadRequest{}},
                        [this, key](const range::Reply& reply) {
                          confirming_.erase(key);
                          if (reply.outcome == range::Outcome::kDone) open(key);
                        });
  }
  return {RangeCopy{}, {}};
}

/// Opens a snapshot of the range. A failure is only logged: the backup tool's next request either
/// retries, or finds that another node now leads the range.
void StoreBackups::open(const range::RangeCopies::Key& key) {
  const range::Range* range = store_.find(key.second);
  if (range == nullptr) return;
  const range::Descriptor& here = range->descriptor();
  const range::BackupRange head{.number = 0,
                                .store = store_.options().name,
                                .boundary = here.boundary,
                                .stamp_us = range->applier().stamp_us(),
                                .level = here.level};
  const Status opened = copies_.open(key, head, node_.monotonic_us());
  if (!opened) store_.notice(Notice::Level::warning, "backup: " + opened.error().message);
}

void StoreBackups::tick() {
  if (store_.host() != nullptr) copies_.close_idle(node_.monotonic_us());
}

}  // namespace skald::admin
