#include "actors/store/rebuild.h"

#include <utility>

#include "mqtt/dist/codec.h"

namespace skald::actors {

namespace {

constexpr std::size_t kSliceBytes = 1 << 20;

}  // namespace

Rebuild::Rebuild(range::Range& range, store::DataStore& data, dispatch::NodeReceivers* receivers)
    : data_(data), receivers_(receivers), replaced_(range.begin_rebuild()) {}

Status Rebuild::step(range::Range& range, std::size_t records) {
  if (!records_) {
    if (Status begun = begin(range); !begun) return begun;
  }
  if (Status read = read_some(range, records); !read || records_->valid()) return read;
  if (receivers_ != nullptr) {
    dist::RouteTable& routes = static_cast<dist::Machine&>(range.machine()).machine().table();
    if (!swap_) swap_ = std::make_shared<dispatch::RouteSwap>(routes, *receivers_);
    if (!swap_->step(records)) return {};
  }
  range.rebuild_finish();
  return {};
}

/// The range's own records are few: its lanes and ended lives.
Status Rebuild::begin(range::Range& range) {
  auto own = data_.iterate({{{}, range.applier().record().local_space}});
  if (!own) return own.error();
  for (; own->valid(); own->next()) {
    if (Status taken = range.rebuild_local(own->key(), own->value()); !taken) return taken;
  }
  auto records = data_.iterate(range.applier().record().extents);
  if (!records) return records.error();
  records_.emplace(std::move(*records));
  return own->status();
}

Status Rebuild::read_some(range::Range& range, std::size_t records) {
  std::size_t bytes = 0;
  for (std::size_t i = 0; i < records && bytes < kSliceBytes && records_->valid(); ++i) {
    const range::Record one{records_->key(), records_->value()};
    if (Status taken = range.rebuild_chunk({&one, 1}); !taken) return taken;
    bytes += one.value.size();
    records_->next();
  }
  return records_->status();
}

void Rebuild::free_replaced(Background& background) {
  background.submit([replaced = std::move(replaced_), swap = std::move(swap_)]() mutable {
    replaced.reset();
    swap.reset();
  });
}

}  // namespace skald::actors
