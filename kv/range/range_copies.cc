#include "kv/range/range_copies.h"

namespace skald::range {

Status RangeCopies::open(const Key& key, BackupRange head, std::uint64_t now_us) {
  close_idle(now_us);
  if (open_.contains(key)) return {};
  if (open_.size() >= kOpenMax) return Error{"too many backups at once"};
  auto snapshot = data_.snapshot(key.second);
  SKALD_RETURN_IF_ERROR(snapshot);
  if (*snapshot == nullptr) return Error{"the range is not here"};
  open_[key] = {std::move(head), std::move(*snapshot), now_us};
  return {};
}

const BackupRange* RangeCopies::find(const Key& key) const {
  const auto found = open_.find(key);
  return found == open_.end() ? nullptr : &found->second.head;
}

Result<RangeCopies::Page> RangeCopies::read(const Key& key, std::string_view from,
                                            std::uint64_t max_bytes, std::uint64_t now_us) {
  const auto found = open_.find(key);
  if (found == open_.end()) return Error{"the copy has ended"};
  found->second.read_us = now_us;
  const auto chunk =
      found->second.snapshot->read(store::DataSnapshot::Part::kData, from, max_bytes);
  SKALD_RETURN_IF_ERROR(chunk);
  Page page;
  for (const store::KeyValue& item : chunk->items) {
    put_record(page.records, {item.key, item.value});
  }
  if (chunk->next) page.next = *chunk->next;
  return page;
}

void RangeCopies::close_idle(std::uint64_t now_us) {
  std::erase_if(open_, [now_us](const auto& one) { return now_us - one.second.read_us > kIdleUs; });
}

}  // namespace skald::range
