#include "mqtt/admin/store/store_backup.h"

#include <algorithm>
#include <utility>

#include "actors/process/clock.h"
#include "mqtt/stores/inbox_replica.h"

namespace skald::actors {

namespace {

/// The maximum size of a backup page. It is small, so that reading a page does not block the
/// store's thread for long.
constexpr std::uint64_t kPageBytes = 256 << 10;

admin::RangeCopy describe_copy(const range::BackupRange& head) {
  admin::RangeCopy copy;
  copy.open = true;
  copy.stamp_us = head.stamp_us;
  copy.level = head.level;
  copy.wall_ahead_ms =
      static_cast<std::uint64_t>(std::max<std::int64_t>(0, Clock::wall_time().ahead_ms));
  copy.start = head.boundary.start;
  copy.bounded = head.boundary.end.has_value();
  if (copy.bounded) copy.end = *head.boundary.end;
  return copy;
}

}  // namespace

/// A backup must include everything acknowledged so far, so this node first has the voters confirm
/// that it still leads. Until they have, the answer's `open` field is unset and the backup tool
/// asks again.
admin::Part StoreBackups::answer(const admin::CopyRange& question) {
  const range::RangeCopies::Key key{question.copy, question.range};
  if (question.closes) {
    copies_.close(key);
    return {admin::Done{"closed"}, {}};
  }
  auto* const replica = dynamic_cast<stores::InboxReplica*>(store_.replica(question.range));
  if (question.marks) {
    if (replica == nullptr || !replica->range().leads_up_to_date()) {
      return {admin::Refused{"that node does not lead the range"}, {}};
    }
    admin::RangeCopy copy;
    copy.mark = replica->pause_for_backup();
    return {std::move(copy), {}};
  }
  if (const range::BackupRange* head = copies_.find(key)) {
    admin::RangeCopy copy = describe_copy(*head);
    if (question.max_bytes == 0) return {std::move(copy), {}};
    if (replica != nullptr && question.from.empty()) replica->end_pause();
    const std::uint64_t most = std::min(question.max_bytes, kPageBytes);
    auto page = copies_.read(key, question.from, most, Clock::monotonic_us());
    if (!page)
      return {admin::Refused{page.error().message +
                             (page.error().is_damage ? "; see `skald ctl problems`" : "")},
              {}};
    copy.records = std::move(page->records);
    copy.next = std::move(page->next);
    return {std::move(copy), {}};
  }
  const range::Range* range = store_.find(question.range);
  if (range == nullptr || !range->leads_up_to_date()) {
    return {admin::Refused{"that node does not lead the range"}, {}};
  }
  if (!question.from.empty()) return {admin::Refused{"the copy has ended"}, {}};
  if (copies_.size() >= range::RangeCopies::kOpenMax) {
    return {admin::Refused{"too many backups are running"}, {}};
  }
  if (confirming_.insert(key).second) {
    store_.request_here({question.range, range::ReadRequest{}},
                        [this, key](const range::Reply& reply) {
                          confirming_.erase(key);
                          if (reply.outcome == range::Outcome::kDone) open(key);
                        });
  }
  return {admin::RangeCopy{}, {}};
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
  const Status opened = copies_.open(key, head, Clock::monotonic_us());
  if (!opened) store_.notice(Notice::Level::warning, "backup: " + opened.error().message);
}

void StoreBackups::tick() {
  if (store_.host() != nullptr) copies_.close_idle(Clock::monotonic_us());
}

}  // namespace skald::actors
