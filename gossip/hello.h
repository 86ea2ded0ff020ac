// The first message between two nodes, and the judgement that follows from it.
//
// A pure value and a pure function. Both nodes judge by the same two hellos, so that each can tell
// its own operator why there is no connection.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "config/base/ids.h"
#include "config/endpoint.h"
#include "gossip/counters.h"

namespace skald::gossip {

/// The version of the messages between nodes. A release speaks its own and that of the last one.
inline constexpr std::uint32_t kProtocol = 6;  // 6: presence, and records of operators
inline constexpr std::uint32_t kOldestProtocol = 6;

struct Hello {
  std::uint64_t cluster = 0;  ///< 0: not settled, it may still join any
  std::string env;
  NodeId node;
  std::string name;           ///< `node.name`, for log lines
  std::uint64_t process = 0;  ///< random for each start; the network sets it
  std::uint32_t oldest_protocol = kOldestProtocol;
  std::uint32_t protocol = kProtocol;
  std::uint32_t time_scale = 1;  ///< leases are safe only if all nodes agree on it
  std::string version;           ///< of the program, for log lines
  /// Node time when it was said; the network sets it. 0: that was too long ago to be compared.
  std::uint64_t clock_ms = 0;
  bool has_epoch = false;                 ///< it serves, or is about to; the network sets it
  std::uint64_t accounts_digest = 0;      ///< of users, rights and tenants
  config::Endpoint address;               ///< where the node wants to be called
  std::vector<config::Endpoint> members;  ///< where others do that it knows; the network sets it
  Counters counters;                      ///< of data directories; the network sets it

  bool operator==(const Hello&) const = default;
};

struct Verdict {
  enum class Kind : std::uint8_t {
    accept,
    itself,  ///< a node that has called its own address
    refuse,
  };
  Kind kind = Kind::accept;
  std::string reason;  ///< of refuse: for the log of `ours`
};

/// Whether nodes that say this may talk. Symmetric but for the wording.
Verdict judge_hello(const Hello& ours, const Hello& theirs);

/// `witness` has seen `node` with a newer data directory than it has now.
bool is_outdated(const Hello& node, const Hello& witness);

/// Whether the node of `ours` is to take over the time of the other one: only that one serves
/// already, and their clocks differ by more than 500 ms.
bool takes_time_of(const Hello& ours, const Hello& theirs);

/// Every node's certificate holds this DNS name, and the one of its node as common name.
inline constexpr char kNodeDnsName[] = "node.skald";
/// "Test/node1"
std::string common_name(const std::string& env, const std::string& node);
/// Why a certificate with the common name `certified` is not that of this node; empty: it is.
std::string judge_common_name(const std::string& certified, const Hello& theirs);

/// A difference that an operator should know of, although the nodes talk.
struct Difference {
  std::string_view topic;
  std::string text;
};
std::vector<Difference> differences(const Hello& ours, const Hello& theirs);

/// "node2 (1f00c4, 10.0.0.2:8900)"
std::string describe(const Hello& hello);

}  // namespace skald::gossip
