// Tests the `[cluster]` and `[store.*]` sections: endpoints, constraints between keys, and the
// names that BifroMQ uses for these settings.
#include <boost/test/unit_test.hpp>
#include <fstream>
#include <sstream>
#include <string>
#include <vector>

#include "config/bifromq_names.h"
#include "config/endpoint.h"
#include "config/keys.h"
#include "config/load.h"
#include "tests/config/load_text.h"

namespace skald::config::cluster_test {
namespace {

using testing::load_text;

const std::string kNode = "[node]\ndata_dir = '/data'\n[cluster]\nport = 8900\n";

/// Returns the error message, or else the warnings, one per line.
std::string outcome(const std::string& text) {
  const Result<Loaded> loaded = load_text(text);
  if (!loaded) return loaded.error().message;
  std::string warnings;
  for (const std::string& warning : loaded->warnings) warnings += warning + "\n";
  return warnings;
}

bool contains(const std::string& text, std::string_view part) { return text.contains(part); }

BOOST_AUTO_TEST_CASE(endpoints) {
  const std::pair<const char*, Endpoint> good[] = {
      {"node1:8900", {"node1", 8900}},
      {"node1", {"node1", 7}},
      {"10.0.0.7:1", {"10.0.0.7", 1}},
      {"a.b-c_d.example:65535", {"a.b-c_d.example", 65535}},
      {"[fd00::7]:8900", {"fd00::7", 8900}},
      {"[::1]", {"::1", 7}},
      {"fd00::7", {"fd00::7", 7}}};
  for (const auto& [text, endpoint] : good) {
    BOOST_TEST((parse_endpoint(text, 7) == endpoint), text);
    BOOST_TEST((parse_endpoint(to_string(endpoint), 9) == endpoint), text);
  }
  for (const char* bad :
       {"", ":", ":8900", "node1:", "node1:0", "node1:65536", "node1:x", "a b:1", "node1:1:2",
        "[::1", "[::1]8900", "[::1]:", "tcp://node1:1", "node1:-1"}) {
    BOOST_TEST(!parse_endpoint(bad, 7).has_value(), bad);
  }
  BOOST_TEST(!parse_endpoint("node1", 0).has_value());
}

BOOST_AUTO_TEST_CASE(a_node_of_a_cluster) {
  const Result<Loaded> loaded = load_text(
      kNode +
      "env = 'Prod'\nhost = 'node1'\nseed_endpoints = ['node1:8900', 'node2:8900']\n"
      "trusted_network = true\n"
      "[store.dist]\nvoter_count = 3\n[store.inbox]\nvoter_count = 5\nlearner_count = 1\n");
  BOOST_REQUIRE(loaded.ok());
  const Options& options = loaded->options;
  BOOST_TEST(options.cluster.env == "Prod");
  BOOST_TEST(
      (options.cluster.seed_endpoints == std::vector<std::string>{"node1:8900", "node2:8900"}));
  BOOST_TEST((options.dist_store == StoreOptions{3, -1}));
  BOOST_TEST((options.inbox_store == StoreOptions{5, 1}));
  BOOST_TEST((options.retain_store == StoreOptions{0, -1}));
  const Result<Loaded> again = load_text(print_config(*loaded));
  BOOST_REQUIRE(again.ok());
  BOOST_TEST((again->options == options));
}

BOOST_AUTO_TEST_CASE(what_does_not_fit_together_is_refused) {
  const std::pair<std::string, const char*> cases[] = {
      {"[cluster]\nport = 8900\n[node]\ndata_dir = ''",
       "node.toml:2: [cluster] port = 8900: a node of a cluster needs"},
      {"[cluster]\nbootstrap = true", "node.toml:2: [cluster] bootstrap needs [cluster] port"},
      {"[cluster]\nseed_endpoints = ['a:1']", "seed_endpoints needs [cluster] port"},
      {"[cluster]\ndomain_name = 'a'", "domain_name needs [cluster] port"},
      {kNode + "seed_endpoints = ['a:1', 'b:x']", "seed_endpoints = \"b:x\": must be host:port"},
      {kNode + "seed_endpoints = [1]", "seed_endpoints = an array: must be a list of at most 64"},
      {kNode + "env = 'a b'", "env = \"a b\": must be made of letters"},
      {kNode + "host = 'a:1'", "host = \"a:1\": must be an address or a DNS name"},
      {kNode + "bind = '1.2.3.4/8'", "bind = \"1.2.3.4/8\": must be"},
      {kNode + "key_file = 'a.key'", "certificate_file = \"\": TLS between nodes needs all three"},
      {kNode + "revoked_file = 'r'", "revoked_file = \"r\": has no effect without certificate_f"},
      {kNode + "host = 'node1'", "node.toml:5: [cluster] host = \"node1\": without TLS, anybody"},
      {kNode + "bind = '0.0.0.0'",
       "bind = \"0.0.0.0\": without TLS, anybody who reaches port 8900"},
      {kNode + "bind = '::'", "or set trusted_network = true"},
      {kNode + "domain_name = 'x/y'", "domain_name = \"x/y\": must be a DNS name"},
      {kNode + "[store.dist]\nvoter_count = 2", "node.toml:6: [store.dist] voter_count = 2: must"},
      {kNode + "[store.dist]\nlearner_count = 0", "node.toml:6: [store.dist] learner_count = 0"},
      {kNode + "[store.retain]\nlearner_count = 2", "each node needs a copy"},
      {"[node]\nrole = 'edge'", "node.toml:2: [node] role = \"edge\": an edge node only joins"},
      {kNode + "[admin]\nport = 8900", "[cluster] port = 8900: is already used by [admin]"},
      {kNode + "[[listener]]\nport = 8900",
       "port = 8900: is already used by the [[listener]] on localh"},
      {"[store]\nvoter_count = 2", "must be in [store.dist], [store.inbox] or [store.retain]"},
      {"[store.dst]\nvoter_count = 2", "unknown section [store.dst] (for voter_count); did you m"},
  };
  for (const auto& [text, error] : cases) {
    const std::string got = outcome(text);
    BOOST_TEST(contains(got, error), text << ": " << got);
  }
}

BOOST_AUTO_TEST_CASE(what_an_operator_should_know) {
  BOOST_TEST(outcome(kNode) == "");
  BOOST_TEST(outcome(kNode + "host = 'node1'\ntrusted_network = true") == "");
  BOOST_TEST(outcome(kNode + "host = 'node1'\nbind = '127.0.0.1'") == "");
  BOOST_TEST(outcome(kNode + "host = 'node1'\ncertificate_file = 'a'\nkey_file = 'b'\n"
                             "authority_file = 'c'") == "");
  BOOST_TEST(
      contains(outcome(kNode + "seed_endpoints = ['node2:1']"), "host = \"127.0.0.1\": nod"));
  BOOST_TEST(outcome(kNode + "seed_endpoints = ['localhost:1', '[::1]:2']") == "");
  const std::string one = "[store.inbox]\nvoter_count = 1";
  BOOST_TEST(contains(outcome(kNode + one), "on one node only"));
  BOOST_TEST(outcome(one) == "");  // no warning for a node without a cluster
}

BOOST_AUTO_TEST_CASE(balancers_of_a_store) {
  const std::string off =
      kNode +
      "[store.inbox]\nvoter_count = 3\n[store.inbox.balancer.range_leader]\nenabled = false";
  const Result<Loaded> file = load_text(off);
  BOOST_REQUIRE_MESSAGE(file.ok(), (file ? "" : file.error().message));
  BOOST_TEST(!file->options.inbox_store.range_leader);
  BOOST_TEST(file->options.inbox_store.replica_cnt);
  BOOST_TEST(file->options.inbox_store.voter_count == 3U);
  BOOST_TEST(file->options.dist_store.range_leader);
  const Result<Loaded> again = load_text(print_config(*file));
  BOOST_REQUIRE(again.ok());
  BOOST_TEST((again->options == file->options));

  LoadRequest request;
  request.environment = {{"SKALD_STORE__INBOX__BALANCER__RANGE_LEADER__ENABLED", "false"}};
  const Result<Loaded> environment = load(request);
  BOOST_REQUIRE(environment.ok());
  BOOST_TEST(!environment->options.inbox_store.range_leader);

  const std::string recovery = "[store.dist.balancer.recovery]\nenabled = true";
  BOOST_TEST(
      contains(outcome(kNode + recovery),
               "node.toml:6: [store.dist.balancer.recovery] is deprecated and does nothing"));
  BOOST_TEST(contains(outcome(kNode + "[store.inbox.balancer.RecoveryBalancer]\nenabled = true"),
                      "is deprecated and does nothing"));
  BOOST_TEST(contains(outcome("[store.dist.balancer.range_lead]\nenabled = true"),
                      "did you mean [store.dist.balancer.range_leader]?"));
  BOOST_TEST(contains(outcome("[store.dist.balancer]\nrange_leader = true"), "must be a section"));
}

BOOST_AUTO_TEST_CASE(names_of_bifromq) {
  const Result<Loaded> file = load_text(
      "inbox_store_range_voter_count = 3\n[node]\ndata_dir = '/data'\n[clusterConfig]\n"
      "env = 'Prod'\nport = 8900\nclusterDomainName = 'skald.example'\n"
      "seedEndpoints = 'a:1, b:2,c:3'\n");
  BOOST_REQUIRE_MESSAGE(file.ok(), (file ? "" : file.error().message));
  BOOST_TEST(file->options.inbox_store.voter_count == 3U);
  BOOST_TEST(file->options.cluster.env == "Prod");
  BOOST_TEST(file->options.cluster.domain_name == "skald.example");
  BOOST_TEST(
      (file->options.cluster.seed_endpoints == std::vector<std::string>{"a:1", "b:2", "c:3"}));
  BOOST_TEST(file->origins.at("cluster.port") == "node.toml:6");

  LoadRequest request;
  request.file = ConfigFile{"node.toml", kNode};
  request.environment = {{"clusterConfig.clusterDomainName", "skald.example"},
                         {"dist_worker_range_voter_count", "5"},
                         {"RETAIN_STORE_RANGE_VOTER_COUNT", "7"},
                         {"SKALD_CLUSTERCONFIG__SEEDENDPOINTS", "a:1"}};
  const Result<Loaded> environment = load(request);
  BOOST_REQUIRE(environment.ok());
  BOOST_TEST(environment->options.cluster.domain_name == "skald.example");
  BOOST_TEST(environment->options.dist_store.voter_count == 5U);
  BOOST_TEST(environment->options.retain_store.voter_count == 7U);
  BOOST_TEST(environment->options.cluster.seed_endpoints.size() == 1U);

  request.environment = {{"inbox_store_range_voter_count", "many"}};
  BOOST_TEST(contains(load(request).error().message,
                      "environment inbox_store_range_voter_count: "
                      "[store.inbox] voter_count = \"many\": must"));
}

/// docs/guides/bifromq.md maps each BifroMQ setting to its Skald key.
BOOST_AUTO_TEST_CASE(each_name_of_bifromq_is_documented) {
  std::stringstream read;
  read << std::ifstream(std::string(SKALD_SOURCE_ROOT) + "/docs/guides/bifromq.md").rdbuf();
  for (const BifromqName& name : bifromq_names()) {
    BOOST_TEST(find_key(name.skald_section, name.skald_name) != nullptr, name.name);
    const std::string theirs = std::string(name.section) + (name.section.empty() ? "" : ".");
    const std::string row = "| `" + theirs + std::string(name.name) + "` | `[" +
                            std::string(name.skald_section) + "] " + std::string(name.skald_name) +
                            "` |";
    BOOST_TEST(contains(read.str(), row), row);
  }
}

}  // namespace
}  // namespace skald::config::cluster_test
