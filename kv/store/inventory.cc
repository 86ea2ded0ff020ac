#include "kv/store/inventory.h"

namespace skald::store {

void Inventory::add_existing(const std::string& directory) {
  std::vector<std::string> names;
  disk_.list(directory, names);
  for (const std::string& name : names) {
    const std::int64_t bytes = disk_.size(directory + "/" + name);
    const std::lock_guard held(mutex_);
    by_path_[directory + "/" + name] = std::make_shared<Sizes>(Sizes{bytes, bytes});
  }
}

std::vector<Inventory::File> Inventory::files() const {
  std::vector<File> all;
  const std::lock_guard held(mutex_);
  for (const auto& [path, sizes] : by_path_) {
    if (sizes->synced > 0) all.push_back({path, static_cast<std::uint64_t>(sizes->synced), sizes});
  }
  return all;
}

bool Inventory::has(const File& file) const {
  const std::lock_guard held(mutex_);
  const auto found = by_path_.find(file.path);
  return found != by_path_.end() && found->second == file.identity;
}

std::shared_ptr<Inventory::Sizes> Inventory::forget(const std::string& path) {
  const std::lock_guard held(mutex_);
  const auto found = by_path_.extract(path);
  return found ? found.mapped() : nullptr;
}

int Inventory::create(const std::string& path) {
  forget(path);
  const int file = disk_.create(path);
  const std::lock_guard held(mutex_);
  if (file >= 0) by_handle_[file] = by_path_[path] = std::make_shared<Sizes>();
  return file;
}

void Inventory::close(int file) {
  {
    const std::lock_guard held(mutex_);
    by_handle_.erase(file);
  }
  disk_.close(file);
}

std::int64_t Inventory::write(int file, std::string_view data) {
  const std::int64_t written = disk_.write(file, data);
  const std::lock_guard held(mutex_);
  if (written > 0) by_handle_.at(file)->written += written;
  return written;
}

int Inventory::sync(int file) {
  const int result = disk_.sync(file);
  const std::lock_guard held(mutex_);
  if (const auto at = by_handle_.find(file); result == 0 && at != by_handle_.end())
    at->second->synced = at->second->written;
  return result;
}

int Inventory::rename(const std::string& from, const std::string& to) {
  const std::shared_ptr<Sizes> moved = forget(from), replaced = forget(to);
  const int result = disk_.rename(from, to);
  const std::lock_guard held(mutex_);
  if (const auto& there = result == 0 ? moved : replaced) by_path_[to] = there;
  return result;
}

int Inventory::remove(const std::string& path) {
  forget(path);
  return disk_.remove(path);
}

}  // namespace skald::store
