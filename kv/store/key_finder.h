// Looks up keys of a database, as of the first lookup. It is fastest if they ascend and exist.
//
// Get() would do, but LevelDB compacts a table once a hundred such calls have passed it in vain. So
// looking up old records before they are erased would rewrite the database after each flush.
//
// For one thread, and for milliseconds.
#pragma once

#include <leveldb/db.h>

#include <memory>
#include <optional>
#include <string>

#include "kv/store/database.h"

namespace skald::store {

class KeyFinder {
 public:
  explicit KeyFinder(Database& database) : database_(database) {}

  Result<std::optional<std::string>> find(std::string_view key) {
    const leveldb::Slice wanted(key.data(), key.size());
    const auto is_before = [&] { return at_->Valid() && at_->key().compare(wanted) < 0; };
    if (!at_) {
      at_.reset(database_.db().NewIterator(checked_read()));
    }
    if (last_.empty() || key < last_) at_->Seek(wanted);
    last_ = key;
    if (is_before()) at_->Next();
    if (is_before()) at_->Seek(wanted);
    if (!at_->status().ok()) return database_.explain("read", at_->status());
    if (!at_->Valid() || at_->key() != wanted) return std::optional<std::string>();
    return std::optional(at_->value().ToString());
  }

 private:
  Database& database_;
  std::unique_ptr<leveldb::Iterator> at_;  // at the first key from last_ on
  std::string last_;
};

}  // namespace skald::store
