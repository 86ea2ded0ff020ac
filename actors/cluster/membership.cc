#include "actors/cluster/membership.h"

#include <spdlog/spdlog.h>

#include <chrono>
#include <cstdlib>
#include <optional>
#include <sstream>
#include <utility>

#include "actors/cluster/cluster_actor.h"
#include "actors/entropy.h"
#include "actors/logging.h"
#include "actors/rpc/open_network.h"
#include "actors/signals.h"
#include "actors/store/holdings.h"
#include "config/endpoint.h"
#include "config/keys.h"

namespace skald::actors {

namespace {

/// A node a line: its number, its endpoint or "-", its name.
std::vector<landscape::KnownNode> nodes_of(const std::vector<std::string>& lines) {
  std::vector<landscape::KnownNode> nodes;
  for (const std::string& line : lines) {
    std::istringstream words(line);
    landscape::KnownNode& node = nodes.emplace_back();
    words >> std::hex >> node.node.value >> node.endpoint >> std::ws;
    std::getline(words, node.name);
    if (node.endpoint == "-") node.endpoint.clear();
  }
  return nodes;
}

std::vector<std::string> lines_of(const std::vector<landscape::KnownNode>& nodes) {
  std::vector<std::string> lines;
  for (const landscape::KnownNode& node : nodes) {
    const std::string endpoint = node.endpoint.empty() ? "-" : config::escaped(node.endpoint);
    lines.push_back(
        fmt::format("{:016x} {} {}", node.node.value, endpoint, config::escaped(node.name)));
  }
  return lines;
}

}  // namespace

Status Membership::find(Loop& control, store::DataDirectory& data, std::shared_ptr<SSL_CTX> tls) {
  data_ = &data;
  node_.members = nodes_of(data.members());
  node_.removed = nodes_of(data.removed());
  if (Status opened = directory_.emplace(node_, data).open(); !opened) return opened;
  auto network = open_network(system_, node_.options, node_.life.node, node_.clock, node_.counters,
                              std::move(tls));
  if (!network) return network.error();
  network_ = std::move(*network);
  node_.network = network_.get();
  const auto self = introduction();
  if (!self) return self.error();
  node_.cluster = spawn_pinned<ClusterActor>(control, node_, *self, core_.address());
  core_.watch(node_.cluster);
  std::optional<ClusterDecided> decided;
  while (!decided) {
    core_.take_mail(std::chrono::milliseconds(200),
                    [&](const ClusterDecided& is) { decided = is; });
    watch_directory();
    if (told_to_end()) {
      return Error{"told to end before this node served; " + node_.waits_for.get()};
    }
  }
  if (self->cluster && decided->cluster != self->cluster) {
    spdlog::info("{} held nothing for clients: emptied, to join the cluster",
                 node_.options.node.data_dir);
    if (Status emptied = data.empty(NodeId{random_u64()}); !emptied) return emptied;
    left_own_cluster_ = true;
    return Error{"beginning anew, as a node of that cluster"};
  }
  node_.founds = decided->founds && !data.in_use();
  cluster_ = decided->cluster;
  return node_.founds ? data.begin_founding(cluster_) : settle();
}

Result<landscape::Introduction> Membership::introduction() const {
  const config::ClusterOptions& cluster = node_.options.cluster;
  landscape::Introduction self;
  self.node = node_.life.node;
  self.name = node_.options.node.name;
  self.endpoint = config::to_string(config::Endpoint{cluster.host, cluster.port});
  self.cluster = data_->cluster();
  if (!self.cluster && data_->in_use()) {
    // It was alone until now: what it has begins a cluster, unless that is nothing.
    const Result<bool> keeps = keeps_something(*data_);
    if (!keeps) return keeps.error();
    self.cluster = ClusterId{random_u64()};
    self.yields = !*keeps;
  }
  self.bootstrap = cluster.bootstrap;
  for (const std::string& seed : cluster.seed_endpoints) {
    self.seeds.push_back(config::to_string(*config::parse_endpoint(seed, cluster.port)));
  }
  return self;
}

Status Membership::settle() {
  if (Status joined = data_->join(cluster_); !joined) return joined;
  network_->set_cluster(cluster_.value);
  core_.send(node_.cluster, ClusterSettled{});
  return {};
}

void Membership::keep(const MembersMet& members) {
  const Status kept = data_->set_members(lines_of(members.all));
  if (!kept) spdlog::warn("the names of other nodes cannot be stored: {}", kept.error().message);
}

void Membership::keep(const NodesRemoved& removed) {
  const Status kept = data_->set_removed(lines_of(removed.all));
  if (!kept) spdlog::error("the removed nodes cannot be stored: {}", kept.error().message);
  core_.send(node_.cluster, RemovalsKept{removed.all.size(), kept});
}

void Membership::watch_directory() {
  const Status current = directory_ ? directory_->look() : Status{};
  if (current) return;
  spdlog::critical("{}", current.error().message);
  write_last_lines();
  std::_Exit(1);  // during an orderly stop its replicas would still vote
}

void Membership::close() {
  network_.reset();
  node_.network = nullptr;
  node_.cluster = nullptr;
}

}  // namespace skald::actors
