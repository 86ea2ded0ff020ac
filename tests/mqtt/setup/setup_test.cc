// The merge of files, and the rules for secrets.
#include <boost/test/unit_test.hpp>

#include "mqtt/setup/merge.h"
#include "mqtt/setup/secrets.h"

namespace skald::setup {
namespace {

const Id kSink{Kind::sink, {}, "s"};

Definition sink_with(std::initializer_list<std::pair<const char*, std::string>> keys) {
  Definition made{{"filter", {"#"}}, {"url", {"https://one/"}}};
  for (const auto& [key, text] : keys) made[key] = {text};
  return made;
}
Definition aged(int seconds) { return sink_with({{"max_age_s", std::to_string(seconds)}}); }

struct Files {
  Files() {
    for (const std::uint64_t node : {1U, 2U}) reload(node, aged(5));
  }

  void reload(std::uint64_t node, const State& table, bool is_alone = false) {
    now = *merge(kSink, table, now.state, now.origin, {NodeId{node}, is_alone});
  }
  void command(const State& state) {
    now.origin.add_edits(edited_keys(digests_of(now.state), digests_of(state)), digests_of(state));
    now.state = state;
  }
  bool has(const State& state) const { return now.state == state; }

  Merged now;
};

BOOST_FIXTURE_TEST_CASE(only_edits_count, Files) {
  reload(1, aged(60));
  reload(2, aged(5));
  reload(3, aged(5));
  BOOST_TEST(has(aged(60)));
  reload(2, sink_with({{"max_age_s", "5"}, {"linger_ms", "1"}}));
  BOOST_TEST(has(sink_with({{"max_age_s", "60"}, {"linger_ms", "1"}})));
}

BOOST_FIXTURE_TEST_CASE(a_conflict_skips_the_whole_edit, Files) {
  command(aged(7));
  reload(1, sink_with({{"max_age_s", "9"}, {"linger_ms", "1"}}));
  BOOST_TEST(has(aged(7)));
  reload(1, aged(8), true);
  BOOST_TEST(has(aged(8)));
}

BOOST_FIXTURE_TEST_CASE(an_edit_that_was_undone_is_not_repeated, Files) {
  reload(1, aged(1));
  reload(1, aged(5));
  reload(2, aged(1));
  BOOST_TEST(has(aged(5)));
  reload(2, aged(5));
  reload(2, aged(1));
  BOOST_TEST(has(aged(1)));
}

BOOST_FIXTURE_TEST_CASE(a_sink_ends_with_its_last_file, Files) {
  reload(1, {});
  BOOST_TEST(has(aged(5)));
  reload(2, {});
  reload(3, aged(5));
  reload(3, aged(6));
  BOOST_TEST(has({}));
  reload(1, aged(7));
  BOOST_TEST(has(aged(7)));
}

BOOST_FIXTURE_TEST_CASE(a_file_does_not_move_a_stored_secret, Files) {
  const Definition signs = sink_with({{"max_age_s", "5"}, {"signing_secret", "stored"}});
  command(signs);
  reload(1, sink_with({{"max_age_s", "5"}, {"url", "https://other/"}}));
  BOOST_TEST(has(signs));
}

BOOST_AUTO_TEST_CASE(a_secret_stays_with_its_address) {
  for (const auto& [key, text] :
       {std::pair("signing_secret", "x"), {"headers", "Key: x"}, {"signing_secret_file", "/x"}}) {
    const Definition own = sink_with({{key, text}});
    Definition shown = concealed(kSink, own);
    BOOST_TEST(config::toml_of({{kSink, shown}}).find('x') == std::string::npos);
    BOOST_TEST((*admitted(kSink, shown, own, {}) == own));
    BOOST_TEST((*admitted(kSink, own, shown, own) == shown));
    BOOST_TEST((*revealed(kSink, shown, own, {}) == own));
    for (const char* url :
         {"https://other/", "http://one/", "https://one:1/", "https://one/path"}) {
      shown["url"] = {url};
      BOOST_TEST(!admitted(kSink, shown, own, own));
      BOOST_TEST(!revealed(kSink, shown, own, {}));
    }
  }
}

BOOST_AUTO_TEST_CASE(a_named_secret_goes_only_to_its_hosts) {
  const auto to = [](const char* url) {
    return revealed(kSink, sink_with({{"url", url}, {"headers", "Key: ${secret:k}"}}), {},
                    {{.name = "k", .value = "x", .hosts = {"one", "two:1"}}});
  };
  for (const char* url : {"https://one:9/", "https://two:1/"})
    BOOST_TEST(config::text_in(*to(url), "headers") == "Key: x");
  for (const char* url : {"https://two:2/", "https://one.example/", "https://one@other/"})
    BOOST_TEST(!to(url));
}

BOOST_AUTO_TEST_CASE(the_host_of_a_named_secret_is_the_one_that_is_dialled) {
  const auto may_run = [](const Id& id, Definition definition, const State& own = {}) {
    definition.insert({{"user", {"u"}}, {"password", {"${secret:k}"}}});
    return revealed(id, definition, own, {{.name = "k", .value = "x", .hosts = {"one"}}}).ok();
  };
  const auto bridge = [&](const char* address, const char* tls) {
    return may_run({Kind::bridge, {}, "b"},
                   {{"addresses", {address}}, {"topics", {"a"}}, {"tls", {tls}}});
  };
  BOOST_TEST((bridge("one", "false") && bridge("wss://one/a@other", "true")));
  BOOST_TEST(!bridge("ws://other/a@one", "false"));
  const auto database = [&](const char* url) {
    const Definition own = sink_with({{"type", "postgresql"}, {"url", url}});
    return may_run(kSink, concealed(kSink, own), own);
  };
  BOOST_TEST(database("postgresql://one/d?options=x"));
  for (const char* url : {"postgresql://one,other/d", "postgresql://one/d?host=other"})
    BOOST_TEST(!database(url), url);
}

BOOST_AUTO_TEST_CASE(a_command_gives_postgresql_only_hosts_and_listed_options) {
  const auto takes = [](const std::string& rest) {
    const Definition sink = sink_with({{"type", "postgresql"}, {"url", "postgresql://" + rest}});
    return admitted(kSink, sink, {}, {}).ok();
  };
  BOOST_TEST(takes("u:${secret:k}@one:5,[::1]/d?sslmode=require"));
  for (const char* rest : {"/d", "one,/d", "%40socket/d", "one/d?host=other", "one/d?passfile=x",
                           "one/d?passfile=${secret:k}", "${secret:k}@one/d", "one/${secret:k}"})
    BOOST_TEST(!takes(rest), rest);
}

}  // namespace
}  // namespace skald::setup
