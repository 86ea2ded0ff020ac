#include "kv/store/memory_engine.h"

#include <utility>

#include "config/base/assert.h"

namespace skald::store {

class MemoryEngine::Snapshot final : public EngineSnapshot {
 public:
  explicit Snapshot(std::shared_ptr<const Map> map) : map(std::move(map)) {}
  const std::shared_ptr<const Map> map;
};

class MemoryEngine::Cursor final : public EngineCursor {
 public:
  Cursor(MemoryEngine& engine, std::shared_ptr<const Map> map)
      : engine_(engine), map_(std::move(map)), at_(map_->end()) {}
  void seek(std::string_view key) override { at_ = map_->lower_bound(key); }
  void next() override { ++at_; }
  bool valid() const override { return at_ != map_->end() && status(); }
  std::string_view key() const override { return at_->first; }
  std::string_view value() const override { return at_->second; }
  Status status() const override {
    return at_ == map_->end() ? Status() : engine_.check(at_->first);
  }

 private:
  MemoryEngine& engine_;
  const std::shared_ptr<const Map> map_;
  Map::const_iterator at_;
};

MemoryEngine::Map& MemoryEngine::writable() {
  if (map_.use_count() > 1) map_ = std::make_shared<Map>(*map_);
  return *map_;
}

namespace {

std::uint64_t sum_of(auto first, auto last) {
  std::uint64_t bytes = 0;
  for (; first != last; ++first) bytes += first->second;
  return bytes;
}

}  // namespace

/// Sets the key, or erases it if `value` is absent. Returns the old value.
std::optional<std::string> MemoryEngine::put(Map& map, const std::string& key,
                                             const std::optional<std::string>& value) {
  std::optional<std::string> before;
  std::uint64_t& bytes = std::prev(bytes_from_.upper_bound(key))->second;
  auto at = map.lower_bound(key);
  if (at != map.end() && at->first == key) {
    bytes -= key.size() + at->second.size();
    before = std::move(at->second);
  } else if (value) {
    at = map.emplace_hint(at, key, std::string());
  } else {
    return before;
  }
  if (value) {
    bytes += key.size() + value->size();
    at->second = *value;
  } else {
    map.erase(at);
  }
  return before;
}

void MemoryEngine::crash(std::uint64_t kept) {
  SKALD_ASSERT(may_fail_);
  soundness_ = {};
  Map& map = writable();
  while (undo_.size() > kept) {
    for (auto undo = undo_.back().rbegin(); undo != undo_.back().rend(); ++undo) {
      put(map, undo->key, undo->value);
    }
    undo_.pop_back();
  }
  undo_.clear();
}

void MemoryEngine::fail_next(Error reason) { fail_next_ = std::move(reason); }

void MemoryEngine::refuse_reopen(std::optional<Error> reason) {
  refuse_reopen_ = std::move(reason);
}

Status MemoryEngine::check(std::string_view key) {
  if (!rotten_ || key < rotten_->first || key > rotten_->second) return {};
  return soundness_ = Error{"a block is damaged", true};
}

bool MemoryEngine::fails() {
  if (status_.ok() && fail_next_.has_value()) {
    status_ = *std::exchange(fail_next_, std::nullopt);
    if (status_.error().is_damage) soundness_ = status_;
  }
  return !status_.ok();
}

Status MemoryEngine::apply(const std::vector<WriteView>& writes) {
  if (fails()) return status_;
  Map& map = writable();
  if (may_fail_) undo_.emplace_back();
  for (const WriteView& view : writes) {
    const EngineWrite write{std::string(view.key), std::optional<std::string>(view.value)};
    std::optional<std::string> before = put(map, write.key, write.value);
    if (!may_fail_) continue;
    SKALD_ASSERT(!view.is_new || !before);
    undo_.back().push_back({write.key, std::move(before)});
  }
  return {};
}

Result<std::optional<std::string>> MemoryEngine::get(std::string_view key) {
  if (!status_.ok()) return status_.error();
  const auto found = map_->find(key);
  if (found == map_->end()) return std::optional<std::string>();
  SKALD_RETURN_IF_ERROR(check(key));
  return std::optional(found->second);
}

std::shared_ptr<EngineSnapshot> MemoryEngine::snapshot() {
  return std::make_shared<Snapshot>(map_);
}

Result<std::unique_ptr<EngineCursor>> MemoryEngine::cursor(const EngineSnapshot* snapshot) {
  if (!status_.ok()) return status_.error();
  std::shared_ptr<const Map> map = map_;
  if (snapshot != nullptr) map = static_cast<const Snapshot*>(snapshot)->map;
  return std::unique_ptr<EngineCursor>(std::make_unique<Cursor>(*this, std::move(map)));
}

Status MemoryEngine::flush() {
  if (fails()) return status_;
  undo_.clear();
  return {};
}

Status MemoryEngine::compact(std::string_view, std::string_view) { return status_; }

std::uint64_t MemoryEngine::approximate_bytes(std::string_view begin, std::string_view end) {
  if (end <= begin) return 0;
  constexpr std::size_t kBoundariesMax = 256;
  if (bytes_from_.size() > kBoundariesMax) bytes_from_ = {{"", memory_bytes()}};
  const auto first = boundary_at(begin);
  return sum_of(first, boundary_at(end));
}

std::uint64_t MemoryEngine::memory_bytes() {
  return sum_of(bytes_from_.begin(), bytes_from_.end());
}

/// Adds the boundary if it is new. That walks from `key` to both neighbours, until it meets one.
MemoryEngine::Sizes::iterator MemoryEngine::boundary_at(std::string_view key) {
  const auto next = bytes_from_.upper_bound(key);
  const auto before = std::prev(next);
  if (before->first == key) return before;
  const auto first = map_->lower_bound(before->first);
  const auto last = next == bytes_from_.end() ? map_->end() : map_->lower_bound(next->first);
  std::uint64_t below = 0, above = 0;
  auto down = map_->lower_bound(key), up = down;
  for (; down != first && up != last; ++up) {
    --down;
    below += down->first.size() + down->second.size();
    above += up->first.size() + up->second.size();
  }
  if (up != last) above = before->second - below;
  before->second -= above;
  return bytes_from_.emplace_hint(next, key, above);
}

Status MemoryEngine::status() const { return status_; }

Status MemoryEngine::reopen() {
  if (refuse_reopen_.has_value()) {
    status_ = *refuse_reopen_;
    return status_;
  }
  crash(0);
  status_ = {};
  return {};
}

}  // namespace skald::store
