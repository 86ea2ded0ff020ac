// Tests the records that operators create (users, roles, bans): their storage, logins that use
// them, and their replication among simulated nodes.
#include <boost/test/unit_test.hpp>

#include "config/base/release.h"
#include "mqtt/access/auth/account_editor.h"
#include "mqtt/access/auth/admission.h"
#include "mqtt/access/auth/authorizer.h"
#include "mqtt/access/auth/concerned.h"
#include "mqtt/access/records/state.h"
#include "tests/mqtt/broker/world.h"

namespace skald::records::records_test {
namespace {

using Editor = auth::AccountEditor;
using sim::kMillisecond;
using sim::kSecond;

const std::string kBob = auth::stored_user_key("default", "bob");

struct Fixture {
  Verdict apply(Changes changes, std::uint64_t number = 0, std::uint64_t node = 1) {
    const Command command{NodeId{node}, number == 0 ? ++last : number, std::move(changes)};
    return state.apply(*decode_command(encode_command(command)), writes);
  }
  auth::DirectoryRef users() const {
    return (*auth::Directory::make({.certified_users = true}))
        ->with(std::make_shared<const Table>(state.table()));
  }
  Changes plan(const std::function<Status(Editor&)>& command) const {
    const auth::DirectoryRef now = users();
    Editor editor(*now, options, kLevelNow);
    BOOST_REQUIRE(command(editor).ok());
    return editor.take_changes();
  }
  Changes set_bob(auth::UserEdit edit) const {
    return plan([&](Editor& editor) { return editor.set_user(edit, Editor::Exists::maybe); });
  }
  bool may_publish(const char* topic) const {
    auth::Authorizer authorizer;
    authorizer.set_directory(users());
    return authorizer.decide(auth::stored_identity("default", "bob"), auth::Action::publish, "id",
                             topic) == auth::Decision::allowed;
  }

  config::Options options;
  State state;
  std::vector<range::Write> writes;
  std::uint64_t last = 0;
};

Change ban_of(const auth::Ban& ban) { return {*ban.key(), ban.encode(1)}; }

BOOST_AUTO_TEST_CASE(a_table_is_a_sorted_map_and_its_copies_stay) {
  Random random(1);
  Table table;
  std::map<std::string, std::string> model;
  for (int round = 0; round < 12; ++round) {
    const std::pair before(table, model);
    for (int i = 0; i < 3000; ++i) {
      const std::string name = std::to_string(random.below(500));
      const std::string value = round % 3 == 2 || random.one_in(3) ? "" : std::to_string(i);
      for (const Kind kind : {Kind::user, Kind::role, Kind::ban})
        table.set(key_of(kind, name), value);
      value.empty() ? void(model.erase(name)) : void(model[name] = value);
      BOOST_REQUIRE(table.find(key_of(Kind::role, name)) == value);
    }
    BOOST_CHECK(table.all(Kind::role) == model && table.count(Kind::role) == model.size());
    BOOST_CHECK(before.first.all(Kind::role) == before.second);
    std::size_t index = 0;
    for (const auto& one : model) BOOST_REQUIRE(table.value_at(Kind::role, index++) == one.second);
  }
}

BOOST_FIXTURE_TEST_CASE(a_late_command_brings_no_deleted_user_back, Fixture) {
  const Changes add = set_bob({"bob"});
  apply(add, 5);
  apply({{kBob}}, 1, 2);
  BOOST_CHECK(apply(add, 5) == Verdict::done);
  BOOST_CHECK(apply(add, 4) == Verdict::conflict);
  BOOST_TEST(state.table().find(kBob).empty());
}

BOOST_FIXTURE_TEST_CASE(a_change_does_not_undo_one_that_it_has_not_seen, Fixture) {
  apply(set_bob({"bob"}));
  const Changes stale = set_bob({.login = "bob", .secret = "new"});
  apply(set_bob({.login = "bob", .disabled = true}));
  BOOST_CHECK(apply(stale) == Verdict::conflict);
  const auto certified = users()->identify({.credential = auth::kByCertificate, .user = "bob"});
  BOOST_CHECK(users()->why_barred(*certified, "id") != nullptr);
}

BOOST_FIXTURE_TEST_CASE(a_full_kind_takes_changes_but_no_more_records, Fixture) {
  for (int i = 0; i < 1000; ++i)
    BOOST_REQUIRE(apply({{key_of(Kind::token, std::to_string(i)), "a"}}) == Verdict::done);
  BOOST_CHECK(apply({{kBob, "a"}, {key_of(Kind::token, "more"), "a"}}) == Verdict::full);
  BOOST_TEST(state.table().find(kBob).empty());
  BOOST_CHECK(apply({{key_of(Kind::token, "0"), "b"}}) == Verdict::done);
}

BOOST_FIXTURE_TEST_CASE(the_token_of_a_tenant_leaves_room_and_time_to_others, Fixture) {
  apply(set_bob({"bob"}));
  Changes bans;
  for (int i = 0; i < 80'000; ++i) bans.push_back(ban_of({0, "client", "shop", std::to_string(i)}));
  apply(bans);
  const auth::DirectoryRef now = users();
  for (const std::string tenant : {"shop", "default", ""}) {
    Editor editor(*now, options, kLevelNow);
    editor.confine_to(tenant);
    BOOST_TEST(editor.ban({0, "client", "", "more"}, 0).ok() == (tenant != "shop"));
    const auth::UserEdit slow{"eve", "$2b$13$" + std::string(53, '.')};
    BOOST_TEST(editor.set_user(slow, Editor::Exists::no).ok() == tenant.empty());
  }
}

BOOST_FIXTURE_TEST_CASE(the_digest_of_rights_ignores_changes_for_others, Fixture) {
  const auto digest = [&] {
    auth::Authorizer authorizer;
    authorizer.set_directory(users());
    auth::Access access{users()->identify({.credential = auth::kByCertificate, .user = "bob"}), {}};
    return authorizer.digest(access, "id");
  };
  apply({{key_of(Kind::role, "own"), "allow all a"}});
  apply(set_bob({.login = "bob", .roles = "own"}));
  const std::uint64_t before = digest();
  apply({{key_of(Kind::role, "other"), "allow all b"}});
  BOOST_TEST(digest() == before);
  apply({{key_of(Kind::role, "own"), "deny all a"}});
  BOOST_TEST(digest() != before);
}

BOOST_FIXTURE_TEST_CASE(a_change_concerns_only_the_clients_that_it_names, Fixture) {
  const auto concerned = [&](Changes changes) {
    const Table before = state.table();
    BOOST_REQUIRE(apply(std::move(changes)) == Verdict::done);
    const auth::Concerned found = auth::concerned_by(before, state.table());
    std::string names;
    for (const std::string& user : found.users) names += "user " + user;
    for (const std::string& id : found.client_ids) names += "client " + id;
    return found.everybody ? "everybody" : names;
  };
  BOOST_TEST(concerned({{key_of(Kind::role, "first"), "allow all a"}}) == "everybody");
  BOOST_TEST(concerned(set_bob({.login = "eve", .roles = "first"})) == "everybody");
  for (int i = 0; i < 300; ++i) {  // fills several pages
    const std::string name = "u" + std::to_string(i * 7 % 300);
    BOOST_TEST(concerned(set_bob({.login = name, .roles = "first"})) == "user default/" + name);
  }
  BOOST_TEST(concerned({{key_of(Kind::role, "second"), "allow all b"}}) == "");
  BOOST_TEST(concerned(set_bob({.login = "u7", .roles = "second"})) == "user default/u7");
  BOOST_TEST(concerned({{auth::stored_user_key("default", "u8")}}) == "user default/u8");
  BOOST_TEST(concerned({ban_of({0, "user", "default", "u9"})}) == "user default/u9");
  BOOST_TEST(concerned({ban_of({0, "client", "default", "a/b"})}) == "client a/b");
  BOOST_TEST(concerned({{key_of(Kind::listed, "owner/default/u1"), "x"}}) == "");
  BOOST_TEST(concerned({ban_of({0, "address", "", "192.0.2.1"})}) == "everybody");
  BOOST_TEST(concerned({{key_of(Kind::role, "second"), "allow all c"}}) == "everybody");
  BOOST_TEST(concerned({{key_of(Kind::role, "second")}}) == "everybody");
  BOOST_TEST(concerned({{key_of(Kind::tenant, "default"), "disabled"}}) == "everybody");
}

BOOST_FIXTURE_TEST_CASE(the_deletion_of_the_last_user_opens_nothing, Fixture) {
  BOOST_TEST(users()->admits_anonymous(true));
  apply(set_bob({"bob"}));
  apply({{kBob}});
  BOOST_TEST(!users()->admits_anonymous(true));
}

BOOST_FIXTURE_TEST_CASE(the_first_rule_decides_and_a_missing_role_allows_nothing, Fixture) {
  apply({{key_of(Kind::role, "narrow"), "allow publish a/%u\ndeny publish a/#"},
         {key_of(Kind::role, "wide"), "allow all #"}});
  apply(set_bob({.login = "bob", .roles = "narrow,wide"}));
  BOOST_CHECK(may_publish("a/bob") && !may_publish("a/eve") && may_publish("b"));
  apply({{key_of(Kind::role, "narrow")}});
  BOOST_CHECK(!may_publish("a/eve") && !may_publish("b"));
}

BOOST_FIXTURE_TEST_CASE(only_the_right_secret_avoids_the_slow_hash, Fixture) {
  apply(set_bob({.login = "bob", .secret = "right"}));
  const auto examine = [&](const char* name, const char* password) {
    codec::Connect connect;
    connect.user_name = name;
    connect.password = password;
    return auth::examine(*users(), connect, {});
  };
  BOOST_CHECK(examine("bob", "right").outcome == auth::Admission::Outcome::admit);
  for (const auto& other :
       {examine("bob", "wrong"), examine("eve", "right"), examine("home/bob", "right")}) {
    BOOST_CHECK(other.outcome == auth::Admission::Outcome::verify && !other.known &&
                !other.identity);
  }
}

BOOST_FIXTURE_TEST_CASE(bans_of_networks_end_and_are_erased, Fixture) {
  for (const char* name : {"192.0.2.130/25", "198.51.100.7", "2001:db8::/32"})
    apply({ban_of({10, "address", "", name})});
  for (const char* in : {"192.0.2.128", "::ffff:192.0.2.255", "198.51.100.7", "2001:db8:1::1"}) {
    BOOST_TEST(auth::is_address_banned(state.table(), in, 9), in);
    BOOST_TEST(!auth::is_address_banned(state.table(), in, 10), in);
  }
  for (const char* out : {"192.0.2.127", "198.51.100.6", "2001:db9::", "", "unix"}) {
    BOOST_TEST(!auth::is_address_banned(state.table(), out, 9), out);
  }
  apply(plan([](Editor& editor) { return editor.ban({0, "address", "", "198.51.100.7"}, 10); }));
  BOOST_TEST(state.table().count(Kind::ban) == 1U);
}

BOOST_AUTO_TEST_CASE(a_ban_holds_on_all_nodes_when_it_is_answered) {
  broker::World world(broker::kThree);
  for (std::size_t i = 0; i < 9; ++i) {
    sim::MqttSession& session = world.stage.session("c" + std::to_string(i), 0);
    const sim::MqttConnection& before = world.connect_to(1 + i % 3, session);
    BOOST_REQUIRE(world.cluster.nodes[i / 3]
                      ->change_records({ban_of({0, "client", "default", session.client})})
                      .ok());
    for (const auto& node : world.cluster.nodes)
      BOOST_TEST(node->records().count(Kind::ban) == i + 1);
    const sim::MqttConnection& after = world.begin_to_connect(1 + (i + 1) % 3, session);
    world.pass(500 * kMillisecond);
    BOOST_CHECK(before.is_closed() && after.is_closed());
  }
}

BOOST_AUTO_TEST_CASE(a_ban_outlasts_the_loss_of_the_leader_and_a_crash_of_all) {
  broker::World world(broker::kThree);
  const auto lost = static_cast<sim::Machine>(world.node.leader_of_dist().value);
  sim::MqttSession& session = world.stage.session("c", 0);
  world.cut_off(lost, true);
  BOOST_REQUIRE(
      world.cluster.nodes[lost % 3]->change_records({ban_of({0, "client", "default", "c"})}).ok());
  BOOST_TEST(!world.cluster.nodes[lost - 1]->may_act());
  BOOST_TEST(!world.cluster.nodes[lost - 1]->change_records({{key_of(Kind::role, "r"), "x"}}).ok());
  for (int i = 0; i < 200; ++i) {  // write so much that the lost node will need a snapshot
    BOOST_REQUIRE(world.cluster.nodes[lost % 3]
                      ->change_records({{key_of(Kind::role, "r"), std::string(100, 'x')}})
                      .ok());
  }
  for (const auto& node : world.cluster.nodes) node->crash();
  world.cut_off(lost, false);
  for (const auto& node : world.cluster.nodes) node->start();
  world.pass(15 * kSecond);
  for (std::size_t node = 1; node <= 3; ++node) {
    const sim::MqttConnection& banned = world.begin_to_connect(node, session);
    world.connect_to(node, world.stage.session("other" + std::to_string(node), 0));
    BOOST_TEST(banned.is_closed());
  }
}

}  // namespace
}  // namespace skald::records::records_test
