#include "actors/cluster/membership.h"

#include <array>
#include <sstream>

#include "actors/process/entropy.h"
#include "actors/process/log.h"
#include "actors/store/holdings.h"
#include "config/base/release.h"
#include "config/endpoint.h"
#include "config/keys.h"

namespace skald::actors {

namespace {

// The COUNTERS file begins with the line "skald-counters STATE COUNT", followed by a line "NODE
// COUNT PROCESS" for each other node. Numbers are hexadecimal. STATE names the Standing.
constexpr std::array<std::string_view, 3> kStandings = {"current", "outdated", "ahead"};

/// Parses one node per line: its number, its endpoint or "-", and its name.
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

Result<cluster::Start> Membership::read() {
  cluster::Start start{{}, nodes_of(data_.members()), nodes_of(data_.removed()), node_.seed};
  start.rebuilt_ms = data_.rebuilt_ms();
  SKALD_RETURN_IF_ERROR(read_counters(start.removed));
  const config::ClusterOptions& options = node_.options.cluster;
  landscape::Introduction& self = start.self;
  self.node = node_.epoch.node;
  self.name = node_.options.node.name;
  self.endpoint = config::to_string(config::Endpoint{options.host, options.port});
  self.cluster = data_.cluster();
  if (!self.cluster && data_.in_use() && data_.soundness()) {
    // The node has run standalone so far, so it founds a new cluster. If the node holds no data, it
    // may later abandon that cluster and join another (`yields`).
    const Result<bool> keeps = keeps_something(data_);
    SKALD_RETURN_IF_ERROR(keeps);
    self.cluster = ClusterId{random_u64()};
    self.yields = !*keeps;
  }
  self.bootstrap = options.bootstrap;
  self.supported_level = kRelease.level;
  for (const std::string& seed : options.seed_endpoints) {
    self.seeds.push_back(config::to_string(*config::parse_endpoint(seed, options.port)));
  }
  return start;
}

Status Membership::keep(const cluster::Changes& news) {
  const Status named = news.members ? data_.set_members(lines_of(*news.members)) : Status{};
  if (!named) log_warning("the names of other nodes cannot be stored: {}", named.error().message);
  const Status kept = news.removed ? data_.set_removed(lines_of(*news.removed)) : Status{};
  if (kept) return {};
  log_error("the removed nodes cannot be stored: {}", kept.error().message);
  return Error{"it is removed, but this node cannot store that: " + kept.error().message};
}

Status Membership::read_counters(const std::vector<landscape::KnownNode>& removed) {
  const Result<std::string> text = data_.read_counters();
  if (!text && text.error().is_damage) return {};  // such a node does not vote, so it needs none
  SKALD_RETURN_IF_ERROR(text);
  std::istringstream words(*text);
  std::string title, state;
  gossip::Counters found;
  if (!(words >> title >> state >> std::hex >> found.count)) found.count = 1;
  for (const Standing standing : {Standing::outdated, Standing::ahead}) {
    if (state != kStandings[static_cast<std::size_t>(standing)]) continue;
    found.standing = standing;
    node_.disk.note(Finding{standing, "this was detected at an earlier start"});
  }
  NodeId node;
  for (gossip::Counters::Seen seen; words >> node.value >> seen.count >> seen.process;) {
    found.seen[node] = seen;
  }
  for (const landscape::KnownNode& one : removed) found.seen.erase(one.node);
  counters_.emplace(found);
  node_.counters.change([this](gossip::Counters& counters) { counters = counters_->announced(); });
  return {};
}

void Membership::watch_counters() {
  if (!counters_) return;
  if (std::string proof = node_.counters.take_outdated(); !proof.empty())
    node_.disk.note(Finding{Standing::outdated, std::move(proof)});
  if (!counters_->keep(node_.counters.get(), node_.disk.get().rollback.standing,
                       Clock::cluster_us(), node_.has_lease(),
                       std::bind_front(&Membership::write_counters, this)))
    return;
  node_.counters.change([this](gossip::Counters& told) { told.follow(counters_->announced()); });
  node_.network->counted();
}

bool Membership::write_counters(const gossip::Counters& counters) {
  std::string text =
      fmt::format("skald-counters {} {:x}\n",
                  kStandings[static_cast<std::size_t>(counters.standing)], counters.count);
  for (const auto& [node, seen] : counters.seen) {
    text += fmt::format("{:016x} {:x} {:016x}\n", node.value, seen.count, seen.process);
  }
  const Status stored = data_.write_counters(std::move(text));
  if (!stored) log_warning("{}; trying again in a minute", stored.error().message);
  return stored.ok();
}

}  // namespace skald::actors
