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

/// Sets the key, or erases it if `value` is absent. Returns the old value.
std::optional<std::string> MemoryEngine::put(Map& map, const std::string& key,
                                             const std::optional<std::string>& value) {
  std::optional<std::string> before;
  auto at = map.lower_bound(key);
  if (at != map.end() && at->first == key) {
    bytes_ -= key.size() + at->second.size();
    before = std::move(at->second);
  } else if (value) {
    at = map.emplace_hint(at, key, std::string());
  } else {
    return before;
  }
  if (value) {
    bytes_ += key.size() + value->size();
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

Status MemoryEngine::apply(std::vector<WriteView> writes) {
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
  if (Status s = check(key); !s) return s.error();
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
  const auto sum = [](auto at, auto last) {
    std::uint64_t bytes = 0;
    for (; at != last; ++at) bytes += at->first.size() + at->second.size();
    return bytes;
  };
  const auto first = map_->lower_bound(begin), last = map_->lower_bound(end);
  // Most questions are about nearly all keys. Then the few others are quicker to sum.
  constexpr int kFew = 32;
  auto before = first, after = last;
  for (int i = 0; i < kFew && before != map_->begin(); ++i) --before;
  for (int i = 0; i < kFew && after != map_->end(); ++i) ++after;
  if (before != map_->begin() || after != map_->end()) return sum(first, last);
  return bytes_ - sum(before, first) - sum(last, after);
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
