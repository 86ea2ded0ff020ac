#include "kv/store/catalog.h"

#include <utility>

#include "config/base/assert.h"
#include "config/base/fields.h"

namespace skald::store {
namespace {

constexpr Format kCatalogFormat{1, "record of the data store"};
constexpr Space kOwnSpace = 0;

std::string be64_string(std::uint64_t v) {
  std::string out;
  put_be64(out, v);
  return out;
}

std::string be32_string(std::uint32_t v) {
  std::string out;
  put_be32(out, v);
  return out;
}

std::string catalog_value(const auto&... values) {
  return kCatalogFormat.encode(kNoLevel, values...);
}

}  // namespace

std::string physical_key(Space space, std::string_view key) {
  std::string out;
  out.reserve(4 + key.size());
  put_be32(out, space);
  out.append(key);
  return out;
}

std::string physical_end(Space space, const std::optional<std::string>& end) {
  return end.has_value() ? physical_key(space, *end) : physical_key(space + 1, {});
}

void DataBatch::discard(const ReplicaRecord& old) {
  for (const Extent& extent : old.extents) garbage.push_back({extent.space, extent.interval});
  if (old.local_space != 0) garbage.push_back({old.local_space, {}});
}

void DataBatch::install(const ReplicaRecord& old, ReplicaRecord fresh, Applied at) {
  for (const Extent& was : old.extents) {
    SKALD_ASSERT(was.space != fresh.local_space);
    for (const Extent& is : fresh.extents) SKALD_ASSERT(was.space != is.space);
  }
  discard(old);
  applied.emplace_back(fresh.range, at);
  replicas.push_back(std::move(fresh));
}

void DataBatch::destroy(const ReplicaRecord& old) {
  discard(old);
  removed.push_back(old.range);
}

Status Catalog::load(std::string_view key, std::string_view value) {
  Reader k(key);
  const char tag = static_cast<char>(k.u8());
  const auto read = [&](auto&... values) -> Status {
    const Status status =
        k.done() ? kCatalogFormat.read(value, values...) : kCatalogFormat.error("invalid key");
    return status ? status : Error{status.error().message + " (tag '" + tag + "')"};
  };
  switch (tag) {
    case 'n':
      return read(next_space_, next_garbage_);
    case 'a':
      return read(applied_[RangeId{k.be64()}]);
    case 'r': {
      const RangeId range{k.be64()};
      return read(replicas_[range] = {range, {}, 0, {}, {}});
    }
    case 'p':
      pending_.insert(k.be32());
      return read();
    case 'g':
      return read(garbage_[k.be64()]);
    default:
      k.fail();
      return read();
  }
}

void Catalog::recycle_pending() {
  for (const Space space : std::exchange(pending_, {})) {
    erase('p', be32_string(space));
    add_garbage({space, {}});
  }
}

Space Catalog::allocate_space() {
  const Space space = next_space_++;
  SKALD_ASSERT(next_space_ != 0);
  pending_.insert(space);
  put_counters();
  put('p', be32_string(space), catalog_value());
  return space;
}

void Catalog::abandon_space(Space space) {
  in_use(space);
  add_garbage({space, {}});
}

void Catalog::in_use(Space space) {
  SKALD_ASSERT(space < next_space_);
  if (pending_.erase(space) > 0) erase('p', be32_string(space));
}

void Catalog::apply(const DataBatch& batch) {
  for (const RangeId range : batch.removed) {
    replicas_.erase(range);
    applied_.erase(range);
    erase('r', be64_string(range.value));
    erase('a', be64_string(range.value));
  }
  for (const ReplicaRecord& record : batch.replicas) {
    check_extents(record.extents);
    for (const Extent& extent : record.extents) in_use(extent.space);
    in_use(record.local_space);
    replicas_[record.range] = record;
    put('r', be64_string(record.range.value), catalog_value(record));
  }
  for (const auto& [range, applied] : batch.applied) {
    SKALD_ASSERT(replicas_.contains(range));
    applied_[range] = applied;
    put('a', be64_string(range.value), catalog_value(applied));
  }
  for (const Garbage& garbage : batch.garbage) add_garbage(garbage);
}

void Catalog::note_deleted(std::uint64_t number, const std::optional<Garbage>& left) {
  if (left.has_value()) {
    garbage_[number] = *left;
    put('g', be64_string(number), catalog_value(*left));
  } else {
    garbage_.erase(number);
    erase('g', be64_string(number));
  }
}

void Catalog::put(char tag, std::string suffix, std::string value) {
  changes_[physical_key(kOwnSpace, tag + std::move(suffix))] = std::move(value);
}

void Catalog::erase(char tag, std::string suffix) {
  changes_[physical_key(kOwnSpace, tag + std::move(suffix))] = std::nullopt;
}

void Catalog::put_counters() { put('n', {}, catalog_value(next_space_, next_garbage_)); }

void Catalog::add_garbage(Garbage garbage) {
  if (garbage.interval.empty()) return;
  const std::uint64_t number = next_garbage_++;
  put_counters();
  put('g', be64_string(number), catalog_value(garbage));
  garbage_[number] = std::move(garbage);
}

}  // namespace skald::store
