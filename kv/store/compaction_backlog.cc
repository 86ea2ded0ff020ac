#include "kv/store/compaction_backlog.h"

#include <leveldb/db.h>

#include <sstream>
#include <string>
#include <utility>

namespace skald::store {
namespace {

// LevelDB's thresholds for a compaction. It does not export them.
constexpr std::int64_t kLevel0Tables = 4;
constexpr std::int64_t kLevel1Mebibytes = 10;

std::int64_t backlog_of(leveldb::DB& db) {
  std::string text;
  db.GetProperty("leveldb.stats", &text);
  std::istringstream lines(text);
  std::int64_t sum = 0;
  bool is_due = false;
  for (std::string line; std::getline(lines, line);) {
    std::int64_t level = 0, tables = 0, mebibytes = 0;
    if (!(std::istringstream(line) >> level >> tables >> mebibytes) || level > 1) continue;
    is_due |= level == 0 ? tables >= kLevel0Tables : mebibytes > kLevel1Mebibytes;
    sum += mebibytes;
  }
  return is_due ? sum << 20 : 0;
}

}  // namespace

void CompactionBacklog::watch(leveldb::DB* db) {
  {
    const std::lock_guard lock(mutex_);
    db_ = db;
  }
  measure();
}

void CompactionBacklog::measure() {
  const std::lock_guard lock(mutex_);
  const std::int64_t now = db_ == nullptr ? 0 : backlog_of(*db_);
  files_.count_backlog(now - std::exchange(reported_, now));
}

}  // namespace skald::store
