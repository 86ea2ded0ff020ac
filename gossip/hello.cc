#include "gossip/hello.h"

#include <algorithm>

#include "config/base/hex.h"
#include "gossip/guards.h"

namespace skald::gossip {
namespace {

bool are_too_far_apart(const Hello& ours, const Hello& theirs) {
  // The release before the previous one speaks kOldestProtocol, too. Only it also offers less.
  static_assert(kOldestProtocol == 8, "the ordinary comparison suffices now");
  if (std::min(ours.oldest_protocol, theirs.oldest_protocol) < kOldestProtocol) return true;
  return theirs.protocol < ours.oldest_protocol || ours.protocol < theirs.oldest_protocol;
}

Verdict refuse(std::string reason) { return {Verdict::Kind::refuse, std::move(reason)}; }

/// Judges all but the counters.
Verdict judge_node(const Hello& ours, const Hello& theirs, const Acquaintance& known) {
  if (!theirs.node) return refuse("it does not say which node it is");
  if (ours.node == theirs.node) {
    if (ours.process == theirs.process) return {Verdict::Kind::itself, {}};
    return refuse(
        "it has the same identity as this node, so one of the two runs on a copy of the other's "
        "data directory; remove the copy and start that node with an empty one");
  }
  if (known.is_removed) {
    return refuse(
        "an operator has removed it from this cluster, or an empty node has replaced it; to use "
        "it again, empty its data directory");
  }
  if (ours.env != theirs.env) {
    return refuse("its [cluster] env is \"" + theirs.env + "\", that of this node \"" + ours.env +
                  "\"");
  }
  if (ours.time_scale != theirs.time_scale) {
    return refuse("its [cluster] time_scale is " + std::to_string(theirs.time_scale) +
                  ", that of this node " + std::to_string(ours.time_scale) +
                  "; to change it, stop all nodes first");
  }
  if (are_too_far_apart(ours, theirs)) {
    return refuse("its version " + theirs.version + " and " + ours.version +
                  " of this node are too far apart; update one release at a time");
  }
  if (ours.cluster != 0 && theirs.cluster != 0 && ours.cluster != theirs.cluster) {
    return refuse("it belongs to cluster " + hex_id(theirs.cluster) + ", this node to cluster " +
                  hex_id(ours.cluster) +
                  ", and both hold data. To join one, empty the data directories of the other's "
                  "nodes; to keep both, remove each from the seeds of the other. After a restore, "
                  "empty those of all older nodes, edge nodes too");
  }
  if (!known.forgery.empty()) return refuse(known.forgery);
  const bool is_early = theirs.wall_ms < known.own_valid_from_ms;
  if (!is_early && !known.is_not_yet_valid) return {};
  Verdict verdict =
      refuse("the clock of " + (is_early ? theirs : ours).name + " precedes the certificate of " +
             (is_early ? ours : theirs).name + "; the nodes connect once that clock is right");
  verdict.is_early = is_early;
  return verdict;
}

}  // namespace

Verdict judge_hello(const Hello& ours, const Hello& theirs, const Acquaintance& known) {
  Verdict verdict = judge_node(ours, theirs, known);
  if (verdict.kind == Verdict::Kind::itself) return verdict;  // its own address is among its seeds
  const bool outdates_us = is_outdated(ours, theirs);
  if (verdict.kind != Verdict::Kind::accept) {
    verdict.must_end = ours.node == theirs.node && ours.counters.standing == Standing::outdated &&
                       theirs.counters.at_start != 0 && SKALD_GUARD(Guard::kOutdatedCloneEnds);
    verdict.outdates_us = outdates_us && !SKALD_GUARD(Guard::kRefusedIsNoWitness);
    return verdict;
  }
  const bool is_mutual = is_outdated(theirs, ours) && SKALD_GUARD(Guard::kMutualIsNoWitness);
  if (outdates_us && (is_mutual || (known.has_twin && SKALD_GUARD(Guard::kTwinIsNoWitness)))) {
    verdict = refuse(
        "it and this node come from two copies of one cluster, which have run apart; stop the "
        "clone, and empty its data directory");
    verdict.clones = describe(ours) + " and " + describe(theirs) + " refuse each other";
  } else if (outdates_us) {
    verdict = refuse("it has seen this node with a newer data directory");
    verdict.outdates_us = true;
  } else if (known.has_twin) {
    verdict = refuse(
        "a node with the same identity is connected already, so one of the two runs on a copy of "
        "the other's data directory; remove the copy and start that node with an empty one");
  } else if (is_outdated(theirs, ours)) {
    verdict = refuse(
        "its data directory is an outdated copy; start it with its newest one, or with an empty "
        "one");
  }
  return verdict;
}

bool is_outdated(const Hello& node, const Hello& witness) {
  return witness.counters.outdates(node.node, node.process, node.counters) &&
         SKALD_GUARD(Guard::kOutdatedRefused);
}

std::string common_name(const std::string& env, const std::string& node) {
  return env + "/" + node;
}

std::string judge_common_name(const std::string& certified, const Hello& theirs) {
  const std::string expected = common_name(theirs.env, theirs.name);
  if (certified == expected) return {};
  return "its certificate is that of " + certified + ", expected " + expected +
         " by its [cluster] env and [node] name";
}

std::string_view difference(const Hello& ours, const Hello& theirs) {
  if (ours.accounts_digest == theirs.accounts_digest) return {};
  return "has other users, permissions or tenants than this node: clients are treated differently "
         "on the two until their configurations agree";
}

std::string describe(const Hello& hello) {
  return hello.name + " (" + hex_id(hello.node.value) + ", " + config::to_string(hello.address) +
         ")";
}

}  // namespace skald::gossip
