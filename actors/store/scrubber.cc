#include "actors/store/scrubber.h"

#include <fcntl.h>

#include <cerrno>
#include <chrono>
#include <cstdlib>
#include <functional>
#include <memory>

#include "actors/process/log.h"
#include "actors/process/thread_name.h"

namespace skald::actors {
namespace {

/// Bytes in a microsecond, or MB in a second.
constexpr std::int64_t kModestRate = 16, kUrgentRate = 256;

/// Reads with O_DIRECT, where the file system has that.
class UncachedFiles final : public store::PosixFileSystem {
 public:
  /// `goes_on` is told of the bytes of each read from the disk, and may wait.
  explicit UncachedFiles(std::function<bool(std::int64_t)> goes_on)
      : goes_on_(std::move(goes_on)) {}

  int open_read(const std::string& path) override {
    const int file = ::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_DIRECT);
    file_ = -1;
    return file >= 0 ? file : PosixFileSystem::open_read(path);
  }
  std::int64_t read_at(int file, std::uint64_t offset, std::span<char> into) override {
    if (const std::uint64_t first = offset - offset % kWindowBytes;
        file != file_ || first != first_) {
      file_ = -1;
      const std::int64_t got = PosixFileSystem::read_at(file, first, {window_.get(), kWindowBytes});
      if (got < 0) return got;
      if (!goes_on_(got)) return -ECANCELED;
      file_ = file;
      first_ = first;
      bytes_ = {window_.get(), static_cast<std::size_t>(got)};
    }
    return static_cast<std::int64_t>(bytes_.copy(
        into.data(), into.size(), std::min<std::uint64_t>(offset - first_, bytes_.size())));
  }

 private:
  static constexpr std::size_t kWindowBytes = 256 << 10;

  const std::function<bool(std::int64_t)> goes_on_;
  const std::unique_ptr<char, void (*)(void*)> window_{
      static_cast<char*>(std::aligned_alloc(4096, kWindowBytes)), std::free};
  // The file, offset and bytes of the last read into `window_`:
  int file_ = -1;
  std::uint64_t first_ = 0;
  std::string_view bytes_;
};

}  // namespace

void Scrubber::look(const store::DataDirectory& directory, std::uint64_t now_ms) {
  if (is_running_) return;
  if (has_failed_.exchange(false)) not_before_ms_ = now_ms + timing::kScrubAgainMs;
  if (now_ms < not_before_ms_) return;
  const auto pass =
      health_.with([now_ms](host::DiskHealth& health) { return health.next_pass(now_ms); });
  if (!pass) return;
  is_running_ = true;
  thread_ = std::jthread([this, &directory, pass = *pass](const std::stop_token& stop) {
    name_thread("scrub");
    const Status verified = verify(directory, pass, stop);
    has_failed_ = health_.with([&](host::DiskHealth& health) {
      health.note(verified);
      health.percent = verified ? 100 : 0;
      if (verified) health.verified_ms = pass.since_ms;
      return !verified && health.wants(pass) && !stop.stop_requested();
    });
    if (has_failed_) log_warning("the scrub will begin again: {}", verified.error().message);
    is_running_ = false;
  });
}

Status Scrubber::verify(const store::DataDirectory& directory, const host::ScrubOrder& pass,
                        const std::stop_token& stop) {
  const std::vector<store::Inventory::File> files = directory.files();
  std::uint64_t total = 1, done = 0;
  for (const store::Inventory::File& file : files) total += file.bytes;
  UncachedFiles disk([&](std::int64_t bytes) {
    std::this_thread::sleep_for(
        std::chrono::microseconds(bytes / (pass.is_urgent ? kUrgentRate : kModestRate)));
    return !stop.stop_requested() && health_.with([&](host::DiskHealth& health) {
      health.percent = static_cast<std::uint32_t>(100 * done / total);
      return health.wants(pass);
    });
  });
  for (const store::Inventory::File& file : files) {
    SKALD_RETURN_IF_ERROR(directory.verify(disk, file));
    done += file.bytes;
  }
  return {};
}

}  // namespace skald::actors
