// Tests the mending of sessions. tests/wire/storage/salvage_test.py has whole directories.
#include "mqtt/node/salvage/holes.h"

#include "kv/store/memory_engine.h"
#include "tests/mqtt/state/inbox/harness.h"

namespace skald::salvage {
namespace {

const inbox::Name kOther{"t", "other"};

/// Two sessions with three messages each.
struct TwoSessions : inbox::Range {
  TwoSessions() {
    for (const inbox::Name& name : {inbox::kName, kOther}) {
      inbox::Attach attach = inbox::attach(3600, name.client_id.size());
      attach.name = name;
      apply(attach);
      for (const char* payload : {"1", "2", "3"}) insert(name, payload);
    }
  }

  Losses lose(const std::string& lost) {
    const auto data = std::move(*store::DataStore::open(std::make_unique<store::MemoryEngine>()));
    Records left(*data, data->allocate_space());
    BOOST_REQUIRE(records.erase(lost) == 1);
    for (const auto& [key, value] : std::exchange(records, {})) left.set(key, value);
    left.holes.push_back({lost, lost + '\0'});
    Losses losses;
    close_holes({left, losses});
    left.each(
        {}, [this](std::string_view key, std::string_view value) { records.emplace(key, value); });
    BOOST_REQUIRE(left.status() && inbox::rebuild(machine, {}, records));
    BOOST_TEST(queue(kOther) == "1 2 3");
    BOOST_TEST(losses.owners.size() == 1U);
    return losses;
  }
};

BOOST_FIXTURE_TEST_CASE(a_session_keeps_the_messages_around_a_hole, TwoSessions) {
  BOOST_TEST(!lose(inbox::message_key(inbox::kName, 2)).of(inbox::kName).more.empty());
  BOOST_TEST(queue(inbox::kName) == "1 3");
}

BOOST_FIXTURE_TEST_CASE(messages_whose_owner_is_unknown_are_counted_and_go, TwoSessions) {
  BOOST_TEST(
      lose(inbox::session_key(inbox::inbox_prefix(inbox::kName))).of(inbox::kName).messages == 3U);
  BOOST_TEST(queue(inbox::kName).empty());
}

}  // namespace
}  // namespace skald::salvage
