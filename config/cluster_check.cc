#include "config/cluster_check.h"

#include <algorithm>
#include <utility>

#include "config/endpoint.h"
#include "config/keys.h"
#include "config/listeners.h"

namespace skald::config {
namespace {

constexpr std::string_view kSection = "cluster";

class Check {
 public:
  Check(Loaded& loaded, std::vector<std::string>& errors)
      : loaded_(loaded), cluster_(loaded.options.cluster), errors_(errors) {}

  void run() {
    check_values();
    check_voters("store.dist", loaded_.options.dist_store);
    check_voters("store.inbox", loaded_.options.inbox_store);
    check_voters("store.retain", loaded_.options.retain_store);
    check_role();
    if (cluster_.port == 0) {
      check_alone();
      return;
    }
    if (loaded_.options.node.data_dir.empty()) {
      fail("port", std::to_string(cluster_.port),
           "a node of a cluster needs a [node] data_dir; with an empty one, restarting the nodes "
           "one after the other would lose everything");
    }
    if (errors_.empty()) check_exposure();
    if (errors_.empty()) warn();
  }

 private:
  void check_values() {
    if (!is_env(cluster_.env)) {
      fail("env", quoted(cluster_.env), "must be made of letters, digits, _, - and .");
    }
    if (!is_host(cluster_.host)) {
      fail("host", quoted(cluster_.host), "must be an address or a DNS name of this node");
    }
    if (!cluster_.bind.empty() && !is_host(cluster_.bind)) {
      fail("bind", quoted(cluster_.bind), "must be an address or a DNS name of this node");
    }
    if (!cluster_.domain_name.empty() && !is_host(cluster_.domain_name)) {
      fail("domain_name", quoted(cluster_.domain_name), "must be a DNS name");
    }
    check_certificate();
    for (const std::string& seed : cluster_.seed_endpoints) {
      // A seed without a port uses this node's port. Only the syntax matters here, so pass 1 as a
      // dummy default.
      if (parse_endpoint(seed, 1)) continue;
      fail("seed_endpoints", quoted(seed), "must be host:port");
    }
  }

  void check_certificate() {
    const std::pair<std::string_view, const std::string&> files[] = {
        {"certificate_file", cluster_.certificate_file},
        {"key_file", cluster_.key_file},
        {"authority_file", cluster_.authority_file}};
    const auto is_set = [](const auto& file) { return !file.second.empty(); };
    if (std::none_of(std::begin(files), std::end(files), is_set)) {
      if (cluster_.revoked_file.empty()) return;
      return fail("revoked_file", quoted(cluster_.revoked_file),
                  "has no effect without certificate_file");
    }
    for (const auto& [key, path] : files) {
      if (path.empty()) fail(key, "\"\"", "TLS between nodes needs all three files");
    }
  }

  static bool is_env(const std::string& env) {
    return std::all_of(env.begin(), env.end(), [](char c) {
      return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
             c == '_' || c == '-' || c == '.';
    });
  }

  void check_voters(std::string_view section, const StoreOptions& store) {
    if (store.voter_count == 0 || store.voter_count % 2 == 1) return;
    errors_.push_back(
        origin_of(loaded_.origins, section, "voter_count") + ": [" + std::string(section) +
        "] voter_count = " + std::to_string(store.voter_count) +
        ": must be odd: an even number tolerates no more failures than the odd number below it");
  }

  void check_role() {
    const bool can_join =
        !cluster_.bootstrap && !(cluster_.seed_endpoints.empty() && cluster_.domain_name.empty());
    if (loaded_.options.node.role != NodeRole::edge || can_join) return;
    errors_.push_back(origin_of(loaded_.origins, "node", "role") +
                      ": [node] role = \"edge\": an edge node only joins a cluster, so it needs "
                      "[cluster] seed_endpoints or domain_name, and no bootstrap");
  }

  void check_alone() {
    const std::pair<std::string_view, bool> needs[] = {
        {"domain_name", !cluster_.domain_name.empty()},
        {"seed_endpoints", !cluster_.seed_endpoints.empty()},
        {"leader_zone", !cluster_.leader_zone.empty()},
        {"time_scale", cluster_.time_scale != 1},
        {"bootstrap", cluster_.bootstrap}};
    for (const auto& [key, is_set] : needs) {
      if (!is_set) continue;
      errors_.push_back(origin_of(loaded_.origins, kSection, key) + ": [cluster] " +
                        std::string(key) + " needs [cluster] port, to which other nodes connect");
    }
  }

  /// Rejects a cluster port that is open to other machines without TLS, unless `trusted_network` is
  /// set. Any program that reaches such a port could join as a node and read all data.
  void check_exposure() {
    const std::string& bind = cluster_.bind.empty() ? cluster_.host : cluster_.bind;
    if (bind == kLocalhost || is_loopback(bind)) return;
    if (!cluster_.certificate_file.empty() || cluster_.trusted_network) return;
    fail(cluster_.bind.empty() ? "host" : "bind", quoted(bind),
         "without TLS, anybody who reaches port " + std::to_string(cluster_.port) +
             " there can join the cluster and read all messages; give the nodes certificates "
             "(`skald cert`), or set trusted_network = true if only they can reach the port");
  }

  void warn() {
    const auto is_far = [](const std::string& text) {
      const std::string host = parse_endpoint(text, 1)->host;
      return host != kLocalhost && !is_loopback(host);
    };
    const std::vector<std::string>& seeds = cluster_.seed_endpoints;
    if (is_loopback(cluster_.host) && std::any_of(seeds.begin(), seeds.end(), is_far)) {
      loaded_.warnings.push_back("[cluster] host = " + quoted(cluster_.host) +
                                 ": nodes on other machines cannot connect to this address; set an "
                                 "address or a name that they can reach");
    }
    if (loaded_.options.inbox_store.voter_count == 1) {
      loaded_.warnings.push_back(
          "[store.inbox] voter_count = 1: persistent sessions and their messages are on one node "
          "only; while it is down their clients cannot connect, and with its disk they are lost");
    }
  }

  void fail(std::string_view key, const std::string& shown, const std::string& what) {
    errors_.push_back(origin_of(loaded_.origins, kSection, key) + ": [cluster] " +
                      std::string(key) + " = " + shown + ": " + what);
  }

  Loaded& loaded_;
  const ClusterOptions& cluster_;
  std::vector<std::string>& errors_;
};

}  // namespace

void check_cluster(Loaded& loaded, std::vector<std::string>& errors) {
  Check(loaded, errors).run();
}

bool is_founder(const ClusterOptions& cluster) {
  if (cluster.port == 0 || cluster.bootstrap) return true;
  if (cluster.seed_endpoints.empty()) return cluster.domain_name.empty();
  return parse_endpoint(cluster.seed_endpoints.front(), cluster.port) ==
         Endpoint{cluster.host, cluster.port};
}

}  // namespace skald::config
