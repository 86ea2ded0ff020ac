#include "mqtt/operations/admin/operations/views.h"

#include <algorithm>
#include <cstdio>

#include "config/base/hex.h"
#include "config/base/utf8.h"
#include "config/keys.h"
#include "mqtt/operations/admin/operations/problems.h"
#include "mqtt/operations/admin/operations/units.h"

namespace skald::admin {

namespace {

constexpr std::size_t kIdDigits = 4;  // minimum length of an abbreviated id
/// After this time, every replica has noticed that a node is lost. It is well beyond an election.
constexpr std::uint64_t kNoticedMs = 3000;

bool is_reached(const ClusterStatus& status, const NodeInfo& node) {
  return node.connected || node.id == status.self;
}

/// True if this node cannot reach a majority of the range's voters.
bool lacks_quorum(const ClusterStatus& status, const RangeInfo& range) {
  const auto alive = std::ranges::count_if(status.nodes, [&](const NodeInfo& node) {
    return is_reached(status, node) && std::ranges::count(range.voters, node.id) > 0;
  });
  return 2 * static_cast<std::size_t>(alive) <= range.voters.size();
}

std::string state_of(const ClusterStatus& status, const NodeInfo& node) {
  if (node.leaves) return "being removed";
  const char* const draining = node.drains ? ", draining" : "";
  if (node.id == status.self) return std::string("this node") + draining;
  if (node.connected) return std::string("connected") + draining;
  return node.name.empty() ? "not heard yet" : "silent for " + duration_text(node.silent_ms / 1000);
}

bool is_number(const std::string& text) {
  return !text.empty() && std::ranges::all_of(text, [](char c) { return c >= '0' && c <= '9'; });
}

std::string may_fail_text(const ClusterStatus& status, bool all_are_led) {
  if (status.may_fail > 0) {
    return std::to_string(status.may_fail) + (status.may_fail == 1 ? " more node" : " more nodes");
  }
  if (!all_are_led) return "no node: ranges are without a leader already";
  const auto is_single = [](const SettingInfo& one) {
    return one.name == "voter_count" && one.value == 1;
  };
  if (std::ranges::any_of(status.balancer_settings, is_single)) return "no node: voter_count is 1";
  return "no node: start or add one, or `remove` those that are gone for good";
}

std::string scrub_text(const NodeInfo& node) {
  if (!node.damage.empty()) return "damaged";
  return (node.scrubbed_ms == 0 ? "none since its start" : time_text(node.scrubbed_ms) + " UTC") +
         (node.scrub_percent < 100 ? "; one is at " + std::to_string(node.scrub_percent) + " %"
                                   : "");
}

std::string level_text(const ClusterStatus& status) {
  std::string text = std::to_string(status.level);
  const auto below = std::ranges::count_if(
      status.ranges, [&](const RangeInfo& range) { return range.level < status.level; });
  if (below > 0) text += "; ranges that have yet to follow: " + std::to_string(below);
  if (status.supported_level <= status.level) return text;
  return text + "; a raise to " + std::to_string(status.supported_level) + " waits (see `level`)";
}

std::string bottleneck_text(const BottleneckInfo& one) {
  std::string text = one.budget + ": limited by " + one.node + ", " +
                     (one.free_bytes == 0 ? "which is full" : size_text(one.free_bytes) + " free");
  if (one.free_bytes == 0 && one.budget == "disk") text += " up to node.disk_reserve_bytes";
  for (const std::string& tenant : one.full_tenants)
    text.append(&tenant == &one.full_tenants.front() ? "; full tenants: " : ", ").append(tenant);
  if (one.more) text += " and more";
  if (one.free_bytes == 0 || !one.full_tenants.empty()) text += " (see `usage`)";
  return config::escaped(text);
}

}  // namespace

std::string names_of(const ClusterStatus& status, const std::vector<NodeId>& nodes) {
  std::vector<std::string> names;
  for (const NodeId node : nodes) names.push_back(name_of(status, node));
  std::ranges::sort(names);
  std::string all;
  for (const std::string& name : names) all += (all.empty() ? "" : ", ") + name;
  return all.empty() ? "-" : all;
}

std::string or_dash(const std::string& text) { return text.empty() ? "-" : config::escaped(text); }

std::string table(const Rows& rows) {
  std::vector<std::size_t> widths(rows.front().size(), 0);
  std::vector<bool> numbers(widths.size(), rows.size() > 1);
  for (const auto& row : rows) {
    for (std::size_t i = 0; i < row.size(); ++i) {
      widths[i] = std::max(widths[i], row[i].size());
      if (&row != &rows.front()) numbers[i] = numbers[i] && (is_number(row[i]) || row[i] == "-");
    }
  }
  std::string text;
  for (const auto& row : rows) {
    std::string line;
    for (std::size_t i = 0; i < row.size(); ++i) {
      const std::string gap(widths[i] - row[i].size(), ' ');
      line += (i == 0 ? "" : "  ") + (numbers[i] ? gap + row[i] : row[i] + gap);
    }
    line.erase(line.find_last_not_of(' ') + 1);
    text += line + "\n";
  }
  return text;
}

std::string below(const Scope& scope, const ClusterStatus& status, bool more) {
  std::string text;
  if (more) text += "There are more: see --after and --limit.\n";
  for (const NodeId node : scope.silent) {
    text += "Node " + name_of(status, node) + " has not answered, so its part is missing here.\n";
  }
  return text;
}

std::string absence(const char* claim, const Scope& scope) {
  return scope.silent.empty() ? claim : "The nodes that have answered know of none.\n";
}

Result<NodeId> find_node(const ClusterStatus& status, std::string_view word) {
  std::vector<NodeId> found;
  std::string all;
  for (const NodeInfo& node : status.nodes) {
    const bool by_id = word.size() >= kIdDigits && hex_id(node.id.value).starts_with(word);
    const bool by_name = node.name == word || name_of(status, node.id) == word;
    const bool is_meant = !word.empty() && (by_name || node.address == word || by_id);
    if (is_meant) found.push_back(node.id);
    all += "\n  " + name_of(status, node.id) + " " + hex_id(node.id.value) + ", " +
           state_of(status, node);
  }
  if (found.size() == 1) return found.front();
  const std::string what = "\"" + config::escaped(word) + "\"";
  if (found.empty()) return Error{"there is no node " + what + "; there are:" + all};
  return Error{"several nodes are called " + what + "; say which one by its id:" + all};
}

Result<RangeInfo> find_range(const ClusterStatus& status, std::string_view word) {
  if (word.size() < kIdDigits) {
    return Error{"name a range by at least " + std::to_string(kIdDigits) +
                 " digits of its id; `skald ctl ranges` lists them"};
  }
  std::vector<RangeInfo> found;
  for (const RangeInfo& range : status.ranges) {
    if (hex_id(range.id.value).starts_with(word)) found.push_back(range);
  }
  if (found.size() == 1) return found.front();
  return Error{(found.empty() ? "there is no range " : "several ranges begin with ") +
               config::escaped(word) + "; `skald ctl ranges` lists them"};
}

std::vector<RangeInfo> ranges_without_quorum(const ClusterStatus& status) {
  std::vector<RangeInfo> lost;
  for (const RangeInfo& range : status.ranges) {
    if (!range.leader && lacks_quorum(status, range)) lost.push_back(range);
  }
  return lost;
}

void drop_lost_leaders(ClusterStatus& status) {
  const auto is_lost = [&status](NodeId id) {
    const auto node = std::ranges::find(status.nodes, id, &NodeInfo::id);
    return node == status.nodes.end() || node->name.empty() || node->silent_ms >= kNoticedMs;
  };
  for (RangeInfo& range : status.ranges) {
    if (range.here && std::ranges::count(range.voters, status.self) > 0) continue;
    if (is_lost(range.leader) ||
        2 * std::ranges::count_if(range.voters, is_lost) >= std::ssize(range.voters))
      range.leader = {};
  }
}

bool is_losing_quorum(const ClusterStatus& status) {
  const bool is_lately = std::ranges::any_of(status.nodes, [&](const NodeInfo& node) {
    return !is_reached(status, node) && !node.name.empty() && node.silent_ms < kNoticedMs;
  });
  return is_lately && std::ranges::any_of(status.ranges, [&](const RangeInfo& range) {
           return range.leader && lacks_quorum(status, range);
         });
}

std::string name_of(const ClusterStatus& status, NodeId node) {
  if (!node) return "-";
  const auto found = std::ranges::find(status.nodes, node, &NodeInfo::id);
  const bool named = found != status.nodes.end() && !found->name.empty();
  if (!named) return hex_id(node.value);
  std::string name = config::escaped(found->name);
  // Disambiguate by id, because a replacement node often has its predecessor's name.
  if (std::ranges::count(status.nodes, found->name, &NodeInfo::name) > 1) {
    name.append("/").append(hex_id(node.value), 0, kIdDigits);
  }
  return name;
}

std::string status_text(const ClusterStatus& status) {
  const auto connected = std::ranges::count_if(
      status.nodes, [&](const NodeInfo& node) { return node.connected || node.id == status.self; });
  const auto led = std::ranges::count_if(
      status.ranges, [](const RangeInfo& range) { return static_cast<bool>(range.leader); });
  const auto led_here = std::ranges::count(status.ranges, status.self, &RangeInfo::leader);
  std::string text;
  const auto line = [&text](const char* title, const std::string& value) {
    char head[16];
    std::snprintf(head, sizeof head, "%-10s", title);
    text += head + value + "\n";
  };
  if (status.problems.empty()) line("problems", "none known");
  for (const ProblemInfo& one : status.problems) line("problem", config::escaped(line_of(one)));
  if (!status.problems.empty())
    line("", std::string(status.more_problems ? "and more; " : "") +
                 "`skald ctl problems` tells what to do");
  line("node", name_of(status, status.self) + " (" + hex_id(status.self.value) + "), Skald " +
                   status.version + ", up " + duration_text(status.uptime_s));
  line("cluster", status.cluster ? hex_id(status.cluster.value) : "none");
  line("nodes", std::to_string(status.nodes.size()) + ", " + std::to_string(connected) +
                    " of them connected");
  line("ranges", std::to_string(status.ranges.size()) + ", " + std::to_string(led) +
                     " with a leader, " + std::to_string(led_here) + " led here");
  if (status.cluster) {
    line("may fail", may_fail_text(status, led == std::ssize(status.ranges)));
  }
  const auto moving = std::ranges::count_if(
      status.ranges, [](const RangeInfo& one) { return !one.incoming.empty(); });
  if (moving > 0) line("moves", "ranges that are being copied: " + std::to_string(moving));
  for (const NodeInfo& node : status.nodes) {
    if (node.leaves) line("moves", name_of(status, node.id) + " is being removed");
    if (node.edge && node.id == status.self) line("role", "edge");
  }
  if (!status.ranges.empty()) line("level", level_text(status));
  line("clients",
       status.waits.empty() && status.expired.empty() ? "served" : "not served, or not fully:");
  for (const std::string& what : status.waits) line("", config::escaped(what));
  for (const NodeInfo& node : status.nodes) {
    if (node.scrubs && (node.id == status.self || node.scrub_percent < 100))
      line("scrub", name_of(status, node.id) + ": " + scrub_text(node));
  }
  for (const BottleneckInfo& one : status.room) line("room", bottleneck_text(one));
  for (const std::string& name : status.balancers_off) {
    line("balancer", config::escaped(name) + " is switched off");
  }
  for (const SettingInfo& one : status.balancer_settings) {
    if (!one.changed) continue;
    line("balancer", config::escaped(one.balancer + " has " + one.name) + " = " +
                         std::to_string(one.value) +
                         " (configured: " + std::to_string(one.configured) + ")");
  }
  return text;
}

std::string nodes_text(const ClusterStatus& status) {
  Rows rows = {{"NODE", "ID", "ADDRESS", "STATE", "SERVES SINCE (UTC)"}};
  const bool has_zones =
      std::ranges::any_of(status.nodes, [](const NodeInfo& node) { return !node.zone.empty(); });
  if (has_zones) rows.back().emplace_back("ZONE");
  const bool has_edges = std::ranges::any_of(status.nodes, &NodeInfo::edge);
  if (has_edges) rows.back().emplace_back("ROLE");
  for (const NodeInfo& node : status.nodes) {
    const bool serves = node.epoch && is_reached(status, node);
    rows.push_back({name_of(status, node.id), hex_id(node.id.value),
                    node.address.empty() ? "-" : config::escaped(node.address),
                    state_of(status, node), serves ? time_text(node.epoch.value) : "-"});
    if (has_zones) rows.back().push_back(or_dash(node.zone));
    if (has_edges) rows.back().emplace_back(node.edge ? "edge" : "core");
  }
  return table(rows);
}

std::string ranges_text(const ClusterStatus& status) {
  Rows rows = {
      {"STORE", "RANGE", "EPOCH", "LEADER", "VOTERS", "LEARNERS", "APPLIED", "BEHIND", "SIZE"}};
  std::string notes;
  for (const RangeInfo& range : status.ranges) {
    const std::string epoch =
        std::to_string(range.conf_ver) + "." + std::to_string(range.boundary_ver);
    const std::uint64_t behind = range.last - std::min(range.last, range.applied);
    rows.push_back(
        {config::escaped(range.store), hex_id(range.id.value), epoch, name_of(status, range.leader),
         names_of(status, range.voters) + (range.changing ? " (changing)" : ""),
         names_of(status, range.learners), range.here ? std::to_string(range.applied) : "-",
         range.here ? std::to_string(behind) : "-",
         range.here || range.stored_bytes > 0
             ? size_text(range.stored_bytes > 0 ? range.stored_bytes : range.bytes)
             : "-"});
    if (!range.incoming.empty()) {
      notes +=
          "range " + hex_id(range.id.value) + " is being copied to " +
          names_of(status, range.incoming) +
          (range.outgoing.empty() ? "" : ", and then leaves " + names_of(status, range.outgoing)) +
          "\n";
    }
    if (!range.halted.empty()) {
      notes += "range " + hex_id(range.id.value) +
               " is halted on this node: " + config::escaped(range.halted) + "\n";
    }
  }
  return table(rows) + notes;
}

bool is_plain_text(std::string_view text, std::string_view allowed) {
  while (!text.empty()) {
    const Character next = character_at(text);
    if (next.size == 0 || (steers_display(next.code) && allowed.find(text[0]) == text.npos))
      return false;
    text.remove_prefix(next.size);
  }
  return true;
}

std::string payload_text(const std::string& payload, std::uint64_t bytes) {
  constexpr std::size_t kPayloadColumn = 48;
  std::string text = config::escaped(payload);
  const bool is_cut = text.size() > kPayloadColumn || payload.size() < bytes;
  text.resize(whole_characters(text, kPayloadColumn).size());
  return is_cut ? text + "..." : text;
}

std::string below_sessions(const Scope& scope, const ClusterStatus& status, bool more) {
  const bool all_led = std::ranges::none_of(status.ranges, [](const RangeInfo& range) {
    return range.store == "inbox" && range.leader == NodeId{};
  });
  const char* const missing =
      "Some ranges have no leader (see status), so their sessions are missing here.\n";
  return below(scope, status, more) + (all_led ? "" : missing);
}

std::string messages_table(const std::vector<QueuedMessage>& messages) {
  Rows rows = {{"NUMBER", "TOPIC", "QOS", "SIZE", "RECEIVED (UTC)", "EXPIRES", "PAYLOAD"}};
  std::string reasons;
  for (const QueuedMessage& one : messages) {
    add_message(one, rows.emplace_back(1, std::to_string(one.seq)));
    if (!one.dead_letter_reason.empty())
      reasons +=
          "dead letter " + std::to_string(one.seq) + ": " + or_dash(one.dead_letter_reason) + "\n";
    std::string state = one.tries == 0 ? "" : ", failed deliveries: " + std::to_string(one.tries);
    if (one.due_ms != 0) state += ", due at " + time_text(one.due_ms);
    if (!one.client_id.empty()) state += ", from the client " + config::escaped(one.client_id);
    if (!one.user.empty()) state += " of the user " + config::escaped(one.user);
    if (!one.held_by.empty()) state += ", held by " + config::escaped(one.held_by);
    if (!state.empty())
      reasons += "message " + std::to_string(one.seq) + ":" + state.substr(1) + "\n";
  }
  return table(rows) + reasons;
}

std::string with_remote_text(const std::string& reason, const std::string& remote_text) {
  return config::escaped(reason + (reason.empty() || remote_text.empty() ? "" : ": ") +
                         remote_text);
}

}  // namespace skald::admin
