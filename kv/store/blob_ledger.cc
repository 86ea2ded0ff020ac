#include "kv/store/blob_ledger.h"

#include <algorithm>
#include <utility>

#include "config/base/fields.h"

namespace skald::store {
namespace {

constexpr Format kLedgerFormat{1, "count of blobs"};
constexpr char kBucketTag = 'b';
constexpr char kFileTag = 'f';

}  // namespace

bool BlobLedger::load(std::string_view key, std::string_view value) {
  skald::Reader name(key.substr(kPrefix.size()));
  const auto tag = static_cast<char>(name.u8());
  if (tag == kBucketTag) return kLedgerFormat.read(value, buckets_[std::string(name.rest())]).ok();
  File& file = files_[last_file_ = name.be64()];
  return tag == kFileTag && name.done() && kLedgerFormat.read(value, file.size, file.live).ok();
}

std::uint64_t& BlobLedger::bucket_of(std::string_view key) {
  return buckets_[*changed_buckets_.emplace(key.substr(0, kBucketBytes)).first];
}

void BlobLedger::add(std::string_view key, const BlobAddress& address) {
  File& file = files_[last_file_ = address.file];
  file.live = file.size += address.size;
  changed_files_.insert(address.file);
  bucket_of(key) += address.size;
}

void BlobLedger::remove(std::string_view key, const BlobAddress& address) {
  files_.at(address.file).live -= address.size;
  changed_files_.insert(address.file);
  bucket_of(key) -= address.size;
}

void BlobLedger::emptied(std::uint64_t file) {
  if (!files_.contains(file)) return;
  files_[file].live = 0;
  changed_files_.insert(file);
}

std::vector<EngineWrite> BlobLedger::take_changes() {
  std::vector<EngineWrite> writes;
  for (const std::string& bucket : std::exchange(changed_buckets_, {})) {
    writes.push_back({std::string(kPrefix) + kBucketTag + bucket, std::nullopt});
    if (const std::uint64_t bytes = buckets_[bucket]; bytes > 0) {
      writes.back().value = kLedgerFormat.encode(kNoLevel, bytes);
    } else {
      buckets_.erase(bucket);
    }
  }
  for (const std::uint64_t number : std::exchange(changed_files_, {})) {
    writes.push_back({std::string(kPrefix) + kFileTag, std::nullopt});
    put_be64(writes.back().key, number);
    if (const File file = files_[number]; file.live > 0) {
      writes.back().value = kLedgerFormat.encode(kNoLevel, file.size, file.live);
    } else {
      files_.erase(number);
      dead_[number] = batches_ + 1;
    }
  }
  return writes;
}

BlobLedger::Reader BlobLedger::begin_reading(bool also_later) {
  return readers_.insert(readers_.end(), {batches_, also_later ? UINT64_MAX : last_file_});
}

std::vector<std::uint64_t> BlobLedger::take_removable(std::uint64_t flushed) {
  std::vector<std::uint64_t> removable;
  std::erase_if(dead_, [&](const auto& one) {
    const auto needs_it = [&one](const Reading& reader) {
      return reader.batches < one.second && one.first <= reader.last_file;
    };
    if (one.second > flushed || std::ranges::any_of(readers_, needs_it)) return false;
    removable.push_back(one.first);
    condemned_.erase(one.first);
    return true;
  });
  return removable;
}

void BlobLedger::condemn_garbage() {
  for (const auto& [number, batch] : dead_) condemned_.insert(number);
  for (const auto& [number, file] : files_) {
    if (file.live < file.size) condemned_.insert(number);
  }
}

std::vector<std::uint64_t> BlobLedger::sparse(std::uint64_t garbage_max) const {
  std::uint64_t garbage = 0;
  std::vector<std::pair<std::uint64_t, std::uint64_t>> by_share;
  for (const auto& [number, file] : files_) {
    garbage += file.size - file.live;
    if (file.live < file.size) by_share.emplace_back(file.live * 1024 / file.size, number);
  }
  std::ranges::sort(by_share);
  std::vector<std::uint64_t> chosen;
  for (const auto& [share, number] : by_share) {
    if (garbage <= garbage_max && !condemned_.contains(number)) continue;
    garbage -= files_.at(number).size - files_.at(number).live;
    chosen.push_back(number);
  }
  return chosen;
}

std::uint64_t BlobLedger::live_bytes(std::string_view begin, std::string_view end) const {
  std::uint64_t bytes = 0;
  for (auto at = buckets_.lower_bound(begin); at != buckets_.end() && at->first < end; ++at)
    bytes += at->second;
  return bytes;
}

}  // namespace skald::store
