#include "kv/host/replica.h"

#include <utility>
#include <variant>

#include "config/base/coding.h"

namespace skald::host {

namespace {

constexpr std::size_t kSliceBytes = 1 << 20;

}  // namespace

void Replica::step(const range::Inputs& inputs) {
  bool ticks = false;
  for (const range::Input& input : inputs) {
    const auto* data = std::get_if<range::Timed<range::DataRequest>>(&input);
    if (data != nullptr && data->request.seq != 0) requested(data->request.bytes);
    ticks = ticks || std::holds_alternative<range::Ticked>(input);
    range::step(*range_, input);
  }
  if (!ticks || !has_machine()) return;
  ticked_at_ = range_->applier().applied().index;
  tick();
}

bool Replica::is_idle(std::uint64_t wall_ms) {
  if (!range_->leads_up_to_date() || ticked_at_ != range_->raft().last_index()) return false;
  return next_due_ms().value_or(wall_ms + 1) > wall_ms && !is_busy();
}

void Replica::end() {
  rebuild_.reset();
  gone();
}

Status Replica::rebuild(store::DataStore& data, std::size_t records, Ready& ready) {
  // Begin a rebuild, or restart one that a newer snapshot has aborted.
  if (!range_->rebuild_is_under_way()) {
    SKALD_RETURN_IF_ERROR(begin_rebuild(data));
  }
  if (Status read = read_some(records); !read || rebuild_->records->valid()) return read;
  rebuild_->records.reset();
  range_->rebuild_finish();
  ready.to_free.push_back(std::exchange(rebuild_, nullptr));
  return {};
}

/// Starts a rebuild. The range's bookkeeping records (command channels and ended liveness epochs)
/// are few, so they are read here at once. read_some() reads the other records in slices.
Status Replica::begin_rebuild(store::DataStore& data) {
  rebuild_ = std::make_shared<Rebuild>();
  rebuild_->replaced = range_->begin_rebuild();
  auto own = data.iterate({{{}, range_->applier().record().local_space}});
  SKALD_RETURN_IF_ERROR(own);
  for (; own->valid(); own->next()) {
    const std::string_view value = own->value();
    SKALD_RETURN_IF_ERROR(own->status());
    SKALD_RETURN_IF_ERROR(range_->rebuild_local(own->key(), value));
  }
  auto records = data.iterate(range_->applier().record().extents);
  SKALD_RETURN_IF_ERROR(records);
  rebuild_->records.emplace(std::move(*records));
  return own->status();
}

Status Replica::read_some(std::size_t records) {
  store::DataCursor& at = *rebuild_->records;
  std::size_t bytes = 0;
  for (std::size_t i = 0; i < records && bytes < kSliceBytes && at.valid(); ++i) {
    const std::string_view bulk = bulk_prefix(at.key());
    const range::Record one{at.key(), bulk.empty() ? at.value() : std::string_view()};
    SKALD_RETURN_IF_ERROR(at.status());
    SKALD_RETURN_IF_ERROR(range_->rebuild_chunk({&one, 1}));
    bytes += one.value.size();
    bulk.empty() ? at.next() : at.seek(prefix_end(bulk));
  }
  return at.status();
}

}  // namespace skald::host
