// The first message between two nodes, and the decision whether they may talk.
//
// A pure value and a pure function. Both nodes decide from the same two hellos, so both can log the
// reason for a refused connection.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "config/base/ids.h"
#include "config/endpoint.h"
#include "gossip/counters.h"

namespace skald::gossip {

/// The version of the messages between nodes. A release speaks its own version and that of the
/// previous release.
inline constexpr std::uint32_t kProtocol = 9;
inline constexpr std::uint32_t kOldestProtocol = 8;

struct Hello {
  std::uint64_t cluster = 0;  ///< the sender's cluster id; 0 if it may still join any cluster
  std::string env;
  NodeId node;
  std::string name;  ///< `node.name`, for log lines
  /// A random number that identifies this run of the sender's process. The network layer sets it.
  std::uint64_t process = 0;
  std::uint32_t oldest_protocol = kOldestProtocol;
  std::uint32_t protocol = kProtocol;
  /// The sender's `cluster.time_scale`. Leases are safe only if all nodes use the same value.
  std::uint32_t time_scale = 1;
  std::string version;  ///< the program's version, for log lines
  /// The sender's node time when the hello was sent, set by the network layer. It is 0 if the hello
  /// is too stale to be used for comparing clocks.
  std::uint64_t clock_ms = 0;
  // The network sets these four, too (mqtt/node/start_clock.h).
  bool has_time = false;              ///< `clock_ms` is the time of the cluster
  std::uint64_t wall_ms = 0;          ///< the machine's raw wall clock
  std::int64_t stored_ahead_ms = 0;   ///< the difference: at its start; with a time, at present
  bool is_clock_trusted = false;      ///< it was started with `--trust-clock`
  std::uint64_t accounts_digest = 0;  ///< digest of users, rights and tenants
  config::Endpoint address;           ///< the address at which to dial the node
  /// Addresses of the other nodes that the sender knows, set by the network.
  std::vector<config::Endpoint> members;
  Counters counters;  ///< data directory counters, set by the network

  bool operator==(const Hello&) const = default;
};

struct Verdict {
  enum class Kind : std::uint8_t {
    accept,
    itself,  ///< the node has dialled its own address
    refuse,
  };
  Kind kind = Kind::accept;
  std::string reason;  ///< if refused: the reason, worded for our log
  /// The other node is a witness that our data directory is outdated. It is none if it is refused
  /// for another reason, or if we have seen it with a newer directory, too (P17).
  bool outdates_us = false;
  /// If not empty, the nodes come from copies of one cluster that have run apart. It names both.
  std::string clones{};
  bool is_early = false;  ///< the other node waits, because its clock precedes our certificate
  /// This node is outdated, and the other one is its original. It must end: as soon as the original
  /// restarts, it would pass for that node, and be rebuilt in its place.
  bool must_end = false;
};

/// Facts about the other node that are not in its hello.
struct Acquaintance {
  std::string forgery{};    ///< the result of judge_common_name()
  bool is_removed = false;  ///< by an operator
  /// Another process with its id is connected, and answers. If that node had simply restarted, its
  /// old connection would be broken.
  bool has_twin = false;
  bool is_not_yet_valid = false;        ///< its certificate, by our wall clock
  std::uint64_t own_valid_from_ms = 0;  ///< of our certificate
};

/// Decides whether two nodes may talk to each other. Without `known`, both nodes reach the same
/// verdict; only its wording differs.
Verdict judge_hello(const Hello& ours, const Hello& theirs, const Acquaintance& known = {});

/// True if `node` runs on an outdated data directory, because `witness` has already seen a newer
/// state of it.
bool is_outdated(const Hello& node, const Hello& witness);

/// Every node's certificate contains this DNS name. The common name identifies the node.
inline constexpr char kNodeDnsName[] = "node.skald";
/// The common name of a node's certificate, such as "Test/node1".
std::string common_name(const std::string& env, const std::string& node);
/// Checks that `certified`, the common name in the peer's certificate, matches the peer's hello.
/// Returns an error message, or an empty string if it matches.
std::string judge_common_name(const std::string& certified, const Hello& theirs);

/// Describes a difference that does not prevent a connection, but that an operator should know of.
/// Empty if there is none.
std::string_view difference(const Hello& ours, const Hello& theirs);

/// Names the node for the log: "node2 (1f00c4, 10.0.0.2:8900)".
std::string describe(const Hello& hello);

}  // namespace skald::gossip
