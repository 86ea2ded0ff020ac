// The operations (operation.h) on ranges and their balancers.
#pragma once

#include <cstdint>
#include <string>
#include <tuple>
#include <vector>

#include "mqtt/operations/admin/operations/operation.h"
#include "mqtt/operations/admin/operations/units.h"
#include "mqtt/operations/admin/operations/views.h"

namespace skald::admin {

/// This handler also works on a node that has lost its quorum and does not serve.
inline constexpr Handler kNamedStore{.way = Handler::store, .needs = Handler::open_stores};

/// Returns the parameters that identify the command's range, followed by `others`.
template <class Command>
Parameters range_parameters(Command& q, const Parameters& others) {
  Parameters all = {
      {"store", one_of(&q.store, kStoreNames), {}, "dist, inbox or retain", kRequired},
      {"range", &q.range, "range", "the range", kRequired}};
  if constexpr (requires { q.conf_ver; }) {
    all.push_back({"conf_ver",
                   any_number(&q.conf_ver),
                   {},
                   "the range's version, as shown by `status`",
                   kRequired});
    all.push_back({"boundary_ver",
                   any_number(&q.boundary_ver),
                   {},
                   "the range's version, as shown by `status`",
                   kRequired});
  }
  all.insert(all.end(), others.begin(), others.end());
  return all;
}

struct TransferLeader {
  static constexpr OperationInfo kInfo{.name = "transfer",
                                       .help = "let another node lead a range",
                                       .role = config::Role::operate,
                                       .handler = kNamedStore};

  std::string store;
  RangeId range;
  std::uint64_t conf_ver = 0;
  std::uint64_t boundary_ver = 0;
  NodeId node;

  Parameters parameters() {
    return range_parameters(*this, {{"node", &node, "node", "the new leader", kRequired}});
  }
};

struct SplitRange {
  static constexpr OperationInfo kInfo{
      .name = "split",
      .help = "split a range, so that two nodes can share its work",
      .details = "Only in the inbox store.",
      .role = config::Role::operate,
      .handler = kNamedStore};

  std::string store;
  RangeId range;
  std::uint64_t conf_ver = 0;
  std::uint64_t boundary_ver = 0;

  Parameters parameters() { return range_parameters(*this, {}); }
};

inline Parameter balancer_parameter(std::string& name) {
  return {"balancer", as_word(&name), "name", "name of the balancer, such as inbox.range_split",
          kRequired};
}

struct BalancerInfo {
  std::string name;              ///< the balancer's name, such as "inbox.range_leader"
  NodeId node;                   ///< the node that made the decision
  bool on = true;                ///< it is switched on
  std::uint64_t decided_ms = 0;  ///< time of the last decision, in ms since 1970; 0: none yet
  std::string decision;          ///< the last decision, worded for operators
  std::string outcome;           ///< the result of that decision, worded for operators
  std::string reason{};          ///< why it was made
  SKALD_RECORD(name, node, on, decided_ms, decision, outcome, reason)
};

struct Balancers {
  Scope scope;                          ///< the nodes that have answered
  std::vector<BalancerInfo> balancers;  ///< the balancers, by name and node
  SKALD_RECORD(scope, balancers)
};

struct ListBalancers {
  using Answer = Balancers;
  static constexpr OperationInfo kInfo{
      .name = "balancers",
      .help = "the balancers of all nodes, and the last decision of each",
      .role = config::Role::read,
      .handler = {Handler::parts, Handler::own, Handler::all}};

  void merge(Balancers& whole, Balancers& part) const {
    const auto key = [](const BalancerInfo& one) { return std::tie(one.name, one.node); };
    join(whole.balancers, part.balancers, key);
  }
  static std::string view(const Balancers& answer, const ClusterStatus& status) {
    if (answer.balancers.empty()) return "There are no balancers: this node is in no cluster.\n";
    Rows rows = {{"BALANCER", "NODE", "ON", "DECIDED (UTC)", "LAST DECISION", "OUTCOME", "WHY"}};
    for (const BalancerInfo& one : answer.balancers) {
      if (one.node != status.self && one.on && one.outcome.empty()) continue;
      rows.push_back({one.name, name_of(status, one.node), one.on ? "yes" : "no",
                      one.decided_ms == 0 ? "-" : time_text(one.decided_ms), or_dash(one.decision),
                      or_dash(one.outcome), or_dash(one.reason)});
    }
    return table(rows) + below(answer.scope, status, false);
  }
};

struct SwitchBalancer {
  static constexpr OperationInfo kInfo{.name = "balancer",
                                       .help = "switch a balancer on or off, on all nodes",
                                       .role = config::Role::operate,
                                       .handler = {Handler::cluster}};

  std::string balancer;
  bool on = false;
  bool here = false;

  Parameters parameters() {
    return {balancer_parameter(balancer),
            {"on", &on, "state", "whether the balancer runs", kRequired},
            {"here", &here, "--here", "only on this node, until it restarts; needs no majority"}};
  }
};

struct TuneBalancer {
  static constexpr OperationInfo kInfo{
      .name = "tune",
      .help = "show or change the settings of a balancer, on all nodes",
      .details =
          "Without a value, the setting returns to its configured value. The answer lists all "
          "settings of the balancer.",
      .role = config::Role::operate,
      .handler = {Handler::cluster}};

  std::string balancer;
  std::string setting;
  std::string value;

  Parameters parameters() {
    return {balancer_parameter(balancer),
            {"setting", as_word(&setting), "[setting]",
             "a setting such as max_ranges; omit it to change nothing"},
            {"value", holding(&value), "[value]", "a number"}};
  }
};

struct RecoverRange {
  static constexpr OperationInfo kInfo{
      .name = "recover",
      .help = "continue from a surviving copy of each range that has lost its quorum",
      .details = "Recovers one range. Changes that only the lost voters had are lost.",
      .role = config::Role::operate,
      .handler = {Handler::parts, Handler::stores, Handler::named, Handler::open_stores}};

  std::string store;
  RangeId range;
  NodeId node;

  Parameters parameters() {
    return {{"store", one_of(&store, kStoreNames), {}, "dist, inbox or retain", kRequired},
            {"range", &range, {}, "the range", kRequired},
            {"node", &node, {}, "the node with the copy to keep; defaults to this node"}};
  }
};

struct SkipEntry {
  static constexpr OperationInfo kInfo{
      .name = "skip",
      .help = "skip a log entry that this node's copy of a range cannot apply",
      .details = "The change in that entry is lost.",
      .role = config::Role::operate,
      .handler = kNamedStore};

  std::string store;
  RangeId range;
  std::uint64_t entry = 0;

  Parameters parameters() {
    return range_parameters(*this, {{"entry",
                                     any_number(&entry),
                                     {},
                                     "its index: one more than the range's `applied`",
                                     kRequired}});
  }
};

/// A node's copy of a range.
struct CopyInfo {
  NodeId node;
  std::string store;
  RangeId range;
  bool led = false;            ///< the copy is the leader or follows one
  std::uint64_t conf_ver = 0;  ///< version of the newest membership that the copy has applied
  std::uint64_t term = 0;      ///< term of the last log entry
  std::uint64_t last = 0;      ///< index of the last log entry
  SKALD_RECORD(node, store, range, led, conf_ver, term, last)
};

struct Copies {
  Scope scope;
  std::vector<CopyInfo> copies;
  SKALD_RECORD(scope, copies)
};

/// Asks all nodes for the last log entry of each of their replicas.
struct ListCopies {
  using Answer = Copies;
  static constexpr OperationInfo kInfo{
      .name = "copies",
      .handler = {Handler::parts, Handler::stores, Handler::all, Handler::open_stores}};

  void merge(Copies& whole, Copies& part) const {
    const auto key = [](const CopyInfo& one) { return std::tie(one.range, one.node); };
    join(whole.copies, part.copies, key);
  }
};

/// One page of a range's backup. The fields match range::BackupRange and range::BackupRecords.
struct RangeCopy {
  bool open = false;  ///< false: the copy is not ready yet, so ask again
  std::uint64_t stamp_us = 0;
  std::uint64_t level = 0;
  std::string start;
  bool bounded = false;
  std::string end;  ///< valid only if `bounded`
  std::string records;
  std::string next;  ///< pass as CopyRange::from to get the next page; empty on the last page
  /// A counter that changes whenever a message may have moved from this range to another. A backup
  /// that sees it change starts over, because it could miss that message
  /// (mqtt/node/stores/backup_pause.h).
  std::uint64_t mark = 0;
  std::uint64_t wall_ahead_ms = 0;  ///< see range::BackupClock
  SKALD_RECORD(open, stamp_us, level, start, bounded, end, records, next, mark, wall_ahead_ms)
};

/// Reads one page of a range's backup from `node`, the range's leader. All requests with the same
/// `copy` id read the same snapshot. The snapshot includes everything that was acknowledged before
/// the first answer with RangeCopy::open set. It is released when a request sets `closes`, or after
/// a minute without reads.
struct CopyRange {
  using Answer = RangeCopy;
  static constexpr OperationInfo kInfo{
      .name = "copy_range",
      .handler = {Handler::parts, Handler::stores, Handler::named, Handler::open_stores}};

  NodeId node;
  std::string store;
  RangeId range;
  std::uint64_t copy = 0;       ///< an id that the requester chooses for each backup
  std::string from;             ///< RangeCopy::next of the page before
  std::uint64_t max_bytes = 0;  ///< size limit of the page; 0: only open the snapshot
  bool closes = false;
  bool marks = false;  ///< inbox ranges: ask only for RangeCopy::mark

  Parameters parameters() {
    return range_parameters(*this, {{"node", &node},
                                    {"copy", any_number(&copy)},
                                    {"from", as_data(&from)},
                                    {"max_bytes", any_number(&max_bytes)},
                                    {"closes", &closes},
                                    {"marks", &marks}});
  }
};

inline constexpr Task<TransferLeader, SplitRange, ListBalancers, SwitchBalancer, TuneBalancer,
                      RecoverRange, SkipEntry, ListCopies, CopyRange>
    kRangesTask{"Ranges and recovery"};

}  // namespace skald::admin
