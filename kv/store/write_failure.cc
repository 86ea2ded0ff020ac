#include "kv/store/write_failure.h"

namespace skald::store {

leveldb::Status WriteFailure::status() const {
  const std::lock_guard lock(mutex_);
  return status_;
}

void WriteFailure::set(const leveldb::Status& failure) {
  const std::lock_guard lock(mutex_);
  if (status_.ok()) status_ = failure;
}

void WriteFailure::count_compactions(int by) {
  const std::lock_guard lock(mutex_);
  compactions_ += by;
}

bool WriteFailure::hide(const leveldb::Status& failure) {
  const std::lock_guard lock(mutex_);
  if (compactions_ == 0 || kept_bytes_ > kKeptBytesMax) return false;
  if (status_.ok()) status_ = failure;
  return true;
}

void WriteFailure::keep(const std::string& path, std::uint64_t offset, std::string_view bytes) {
  const std::lock_guard lock(mutex_);
  std::shared_ptr<Tail>& tail = tails_[path];
  if (tail == nullptr) tail = std::make_shared<Tail>(Tail{offset, {}});
  tail->bytes += bytes;
  kept_bytes_ += bytes.size();
}

std::shared_ptr<const WriteFailure::Tail> WriteFailure::tail_of(const std::string& path) const {
  const std::lock_guard lock(mutex_);
  const auto found = tails_.find(path);
  return found == tails_.end() ? nullptr : found->second;
}

}  // namespace skald::store
