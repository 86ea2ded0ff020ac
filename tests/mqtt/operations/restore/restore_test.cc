// The time of a restore, and backups that are refused. tests/wire/storage has whole backups.
#include "mqtt/operations/restore/restore.h"

#include <boost/test/unit_test.hpp>

#include "config/file.h"
#include "kv/range/backup_file.h"
#include "kv/store/data_directory.h"
#include "kv/timing.h"
#include "mqtt/access/auth/load_directory.h"
#include "tests/kv/store/fault_file_system.h"

namespace skald::restore {
namespace {

constexpr std::uint64_t kMadeMs = 1'900'000'000'000;

struct Disk {
  void put_backup(const std::vector<std::string>& stores) {
    range::BackupWriter writer;
    std::string bytes;
    std::uint64_t number = 0;
    for (const std::string& store : stores)
      bytes += writer.add(range::BackupRange{++number, store, {}, kMadeMs * 1000, kLevelNow});
    BOOST_REQUIRE(store::ensure_directory(files, "/d").ok());
    BOOST_REQUIRE(store::replace_file(files, "/d/backup", bytes + writer.end()).ok());
  }
  Result<BackupContents> restore(std::uint64_t days_later, bool trusts_clock = false) {
    config::Options options;
    options.node.data_dir = "/d/data";
    const auto users = auth::load_directory(options, config::read_account_file, 0, 0);
    std::vector<std::string> notes;
    return restore_backup({files, kMadeMs + days_later * timing::kDayMs, trusts_clock,
                           [this] { return random.next(); }},
                          "/d/backup", {options, **users}, notes);
  }
  /// The days since the backup that do not count for expiry.
  std::int64_t uncounted_days(std::uint64_t days_later, bool trusts_clock = false) {
    put_backup({"dist", "inbox", "retain"});
    BOOST_REQUIRE(restore(days_later, trusts_clock).ok());
    const auto directory = store::DataDirectory::open(files, "/d/data", NodeId{1});
    BOOST_REQUIRE(directory.ok());
    return (*directory)->read_clock()->ahead_ms / std::int64_t{timing::kDayMs};
  }

  store::FaultFileSystem files{1};
  Random random{1};
};

BOOST_AUTO_TEST_CASE(more_than_30_days_count_as_one_unless_the_clock_is_trusted) {
  BOOST_TEST(Disk().uncounted_days(30) == 0);
  BOOST_TEST(Disk().uncounted_days(3650) == 3649);
  BOOST_TEST(Disk().uncounted_days(3650, true) == 0);
}

BOOST_FIXTURE_TEST_CASE(a_backup_without_all_ranges_is_refused_before_anything_is_written, Disk) {
  put_backup({"dist", "inbox"});
  BOOST_TEST(verify_backup(files, "/d/backup").error().message == "the backup lacks a range");
  BOOST_TEST(!restore(1).ok());
  BOOST_TEST(!files.exists("/d/data"));
}

}  // namespace
}  // namespace skald::restore
