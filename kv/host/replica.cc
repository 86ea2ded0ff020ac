#include "kv/host/replica.h"

#include <utility>

namespace skald::host {

namespace {

constexpr std::size_t kSliceBytes = 1 << 20;

}  // namespace

Status Replica::rebuild(range::Range& range, store::DataStore& data, std::size_t records,
                        Ready& ready) {
  if (!range.rebuild_is_under_way()) {  // also when a newer snapshot has made one void
    if (Status begun = begin_rebuild(range, data); !begun) return begun;
  }
  if (rebuild_->records) {
    if (Status read = read_some(range, records); !read || rebuild_->records->valid()) return read;
    rebuild_->records.reset();
    rebuild_->stage = last_stage(range);
  }
  if (!rebuild_->stage(records)) return {};
  range.rebuild_finish();
  ready.to_free.push_back(std::exchange(rebuild_, nullptr));
  return {};
}

/// The range's own records are few: its lanes and ended lives.
Status Replica::begin_rebuild(range::Range& range, store::DataStore& data) {
  rebuild_ = std::make_shared<Rebuild>();
  rebuild_->replaced = range.begin_rebuild();
  auto own = data.iterate({{{}, range.applier().record().local_space}});
  if (!own) return own.error();
  for (; own->valid(); own->next()) {
    if (Status taken = range.rebuild_local(own->key(), own->value()); !taken) return taken;
  }
  auto records = data.iterate(range.applier().record().extents);
  if (!records) return records.error();
  rebuild_->records.emplace(std::move(*records));
  return own->status();
}

Status Replica::read_some(range::Range& range, std::size_t records) {
  store::DataCursor& at = *rebuild_->records;
  std::size_t bytes = 0;
  for (std::size_t i = 0; i < records && bytes < kSliceBytes && at.valid(); ++i) {
    const range::Record one{at.key(), at.value()};
    if (Status taken = range.rebuild_chunk({&one, 1}); !taken) return taken;
    bytes += one.value.size();
    at.next();
  }
  return at.status();
}

}  // namespace skald::host
