// Tests how a data directory becomes part of a cluster. If the power fails while a node is creating
// a cluster, the partial data must be erased. The data of an established cluster must be kept.
#include <boost/test/unit_test.hpp>

#include "kv/store/data_directory.h"
#include "tests/kv/store/fault_file_system.h"

namespace skald::store::cluster_directory_test {
namespace {

const ClusterId kCluster{5};

std::unique_ptr<DataDirectory> open(FileSystem& files, std::uint64_t fresh) {
  auto opened = DataDirectory::open(files, "/data", NodeId{fresh});
  BOOST_REQUIRE_MESSAGE(opened.ok(), (opened.ok() ? "" : opened.error().message));
  return std::move(*opened);
}

Status make_a_store(DataDirectory& directory) {
  const auto store = directory.open_store("dist", {.path = {}, .hold_background = true});
  return store ? Status{} : Status(store.error());
}

BOOST_AUTO_TEST_SUITE(cluster_directory)

BOOST_AUTO_TEST_CASE(a_member_stays_one) {
  FaultFileSystem files(1);
  {
    const auto directory = open(files, 77);
    BOOST_CHECK(!directory->cluster());
    BOOST_CHECK(!directory->in_use());
    BOOST_REQUIRE(directory->begin_founding(kCluster).ok());
    BOOST_REQUIRE(make_a_store(*directory).ok());
    BOOST_REQUIRE(directory->join(kCluster).ok());
  }
  const auto directory = open(files, 78);
  BOOST_CHECK(directory->cluster() == kCluster);
  BOOST_CHECK(directory->node() == NodeId{77});
  BOOST_CHECK(directory->in_use());
}

BOOST_AUTO_TEST_CASE(members_and_removed_nodes_are_remembered) {
  FaultFileSystem files(1);
  const std::vector<std::string> lines = {"00000000000000a3 n3:1 node 3", "00000000000000a4 - "};
  {
    const auto directory = open(files, 77);
    BOOST_CHECK(directory->removed().empty());
    BOOST_REQUIRE(directory->set_removed({lines.front()}).ok());
    BOOST_REQUIRE(directory->set_removed(lines).ok());
    BOOST_REQUIRE(directory->set_members({lines.back()}).ok());
  }
  {
    const auto directory = open(files, 78);
    BOOST_CHECK(directory->removed() == lines);
    BOOST_CHECK(directory->members() == std::vector{lines.back()});
    BOOST_REQUIRE(directory->empty(NodeId{79}).ok());
    BOOST_CHECK(directory->removed().empty() && directory->members().empty());
  }
  BOOST_CHECK(open(files, 80)->removed().empty());
}

BOOST_AUTO_TEST_CASE(a_member_without_its_file_is_refused) {
  FaultFileSystem files(1);
  {
    BOOST_REQUIRE(open(files, 77)->join(kCluster).ok());
  }
  files.lose("/data/CLUSTER");
  const auto opened = DataDirectory::open(files, "/data", NodeId{78});
  BOOST_REQUIRE(!opened.ok());
  BOOST_CHECK(opened.error().message.contains("/data/CLUSTER"));
}

/// Cuts the power at each file system call of a founding in turn, and again within the first 17
/// calls of the recovery. The directory must end up as a complete member of the cluster, or as good
/// as new.
BOOST_AUTO_TEST_CASE(an_unfinished_founding_is_nobodys) {
  for (std::uint64_t at = 1; at < 400; ++at) {
    FaultFileSystem files(at);
    bool joined = false;
    files.crash_at(at);
    if (auto opened = DataDirectory::open(files, "/data", NodeId{77}); opened.ok()) {
      joined = (*opened)->begin_founding(kCluster).ok() && make_a_store(**opened).ok() &&
               (*opened)->join(kCluster).ok();
    }
    if (!files.crashed()) {
      BOOST_CHECK(joined);
      return;
    }
    files.restart();
    files.crash_at(files.calls() + 1 + at % 17);  // crash again during recovery
    static_cast<void>(DataDirectory::open(files, "/data", NodeId{78}));
    files.crash_at(0);
    if (files.crashed()) files.restart();
    const auto directory = open(files, 79);
    BOOST_TEST_CONTEXT("power lost at call " << at) {
      if (directory->cluster()) {
        BOOST_CHECK(directory->node() == NodeId{77});
        BOOST_CHECK(directory->in_use());
      } else {
        BOOST_CHECK(!joined);
        BOOST_CHECK(!directory->in_use());
        BOOST_CHECK(make_a_store(*directory).ok());
      }
    }
  }
  BOOST_FAIL("it never comes to an end");
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::store::cluster_directory_test
