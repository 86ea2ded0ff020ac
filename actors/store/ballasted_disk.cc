#include "actors/store/ballasted_disk.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <utility>

#include "actors/process/clock.h"
#include "actors/process/log.h"
#include "kv/timing.h"

namespace skald::actors {

namespace {

bool is_lack_of_room(std::int64_t result) { return result == -ENOSPC || result == -EDQUOT; }

}  // namespace

void BallastedDisk::begin(std::string directory, std::uint64_t reserve_bytes) {
  directory_ = std::move(directory);
  path_ = directory_ + "/BALLAST";
  reserve_ = reserve_bytes;
  free_bytes();
  // Other nodes hear of this one's room before its stores are open. Without this, its garbage would
  // pass for another program's files, and stop all tenants.
  measure_used();
}

void BallastedDisk::measure_used() {
  changed_ = 0;
  used_ = store::size_of_tree(*this, directory_ + "/log") +
          store::size_of_tree(*this, directory_ + "/stores");
}

void BallastedDisk::look() {
  if (free_bytes() < 0) return;
  if (changed_ >= used_ / 16) measure_used();
  const std::lock_guard lock(mutex_);
  if (Clock::monotonic_us() < resize_after_us_) return;
  const host::DiskRoom now = room();
  is_in_use_ = is_in_use_ && now.is_full();
  if (now.next_ballast() == now.ballast) return;
  resize(now.next_ballast());
  if (ballast_ != now.next_ballast())
    resize_after_us_ = Clock::monotonic_us() + timing::kBallastRestsUs;
}

std::int64_t BallastedDisk::free_bytes() {
  if (directory_.empty()) return -ENOENT;
  const std::lock_guard lock(mutex_);
  measure_ballast();
  const std::int64_t free = store::free_bytes(directory_);
  if (free < 0) return free;
  return (free_ = free + static_cast<std::int64_t>(ballast_)) + temporary_;
}

host::DiskRoom BallastedDisk::room() const {
  return {.free = static_cast<std::uint64_t>(std::max<std::int64_t>(free_ + temporary_, 0)),
          .reserve = reserve_,
          .used = used_,
          .ballast = ballast_,
          .backlog = static_cast<std::uint64_t>(std::max<std::int64_t>(backlog_, temporary_))};
}

/// Counts only allocated blocks, because a copy of the directory may have made the file sparse.
void BallastedDisk::measure_ballast() {
  struct stat info{};
  if (::lstat(path_.c_str(), &info) < 0) info = {};
  ballast_ = static_cast<std::uint64_t>(std::min<std::int64_t>(info.st_size, info.st_blocks * 512));
}

/// Requires: `mutex_` is held. After a failure, `ballast_` differs from `bytes`.
void BallastedDisk::resize(std::uint64_t bytes) {
  const int file = ::open(path_.c_str(), O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
  if (file < 0) return;
  const auto wanted = static_cast<off_t>(bytes);
  const auto kept = static_cast<off_t>(std::min<std::uint64_t>(bytes, ballast_));
  if (::ftruncate(file, kept) == 0 && wanted > kept) ::posix_fallocate(file, 0, wanted);
  ::close(file);
  measure_ballast();
}

/// Makes room for a write of `bytes`. Returns false if no ballast is left.
bool BallastedDisk::give_up(std::uint64_t bytes) {
  const std::lock_guard lock(mutex_);
  const host::DiskRoom before = room();
  resize_after_us_ = Clock::monotonic_us() + timing::kBallastRestsUs;
  if (before.ballast == 0) return false;
  if (!std::exchange(is_in_use_, true)) {
    log_warning("{}: the disk has no space left; working with the {} MB of the ballast file",
                directory_, before.ballast >> 20);
  }
  resize(before.ballast_after_refusal(bytes));
  return ballast_ < before.ballast;
}

template <class Call>
auto BallastedDisk::with_room(std::uint64_t bytes, Call call) {
  auto result = call();
  while (is_lack_of_room(result) && give_up(bytes)) result = call();
  return result;
}

int BallastedDisk::create(const std::string& path) {
  return with_room(0, [&] { return NodeFiles::create(path); });
}

std::int64_t BallastedDisk::write(int file, std::string_view data) {
  const std::int64_t written = with_room(data.size(), [&] { return NodeFiles::write(file, data); });
  if (written <= 0) return written;
  free_ -= written;
  changed_ += static_cast<std::uint64_t>(written);
  return written;
}

/// A failed sync must not be repeated, because the kernel may have dropped the data. The database
/// is reopened instead, and gets the whole ballast for that.
int BallastedDisk::sync(int file) {
  const int result = NodeFiles::sync(file);
  if (is_lack_of_room(result)) give_up(UINT64_MAX);
  return result;
}

int BallastedDisk::make_directory(const std::string& path) {
  return with_room(0, [&] { return NodeFiles::make_directory(path); });
}

int BallastedDisk::rename(const std::string& from, const std::string& to) {
  return with_room(0, [&] { return NodeFiles::rename(from, to); });
}

int BallastedDisk::remove(const std::string& path) {
  const std::int64_t bytes = size(path);
  const int result = NodeFiles::remove(path);
  if (result < 0 || bytes <= 0) return result;
  free_ += bytes;
  changed_ += static_cast<std::uint64_t>(bytes);
  return result;
}

}  // namespace skald::actors
