// The checker turns a recorded history of client events into a report of violations. Only retained
// messages need a linearizability search. The other checks take O(n log n) for n events, plus
// matching each distinct topic against all wildcard filters.
//
// The checker assumes two things about the test driver that records the history:
// * Clients follow the standard. They keep QoS 2 packet ids and unacked messages, resend in order,
//   and send nothing for a session that the server has reported as gone.
// * An operation without an answer has an unknown outcome. It never counts as failed.
//
// The checker cannot see inside the broker. It also cannot prove that a message is lost unless a
// later `drained` line shows that the session has received everything. Such cases count as
// "excused".
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "tests/chaos/checker/history.h"
#include "tests/chaos/checker/report.h"

namespace skald::checker {

/// A period in which nodes were frozen or partitioned, and so may not have heard each other for
/// over 500 ms. It includes the time needed to deliver the resulting backlog.
struct Silence {
  std::uint64_t from_us = 0;
  std::uint64_t until_us = ~std::uint64_t{0};
};

struct Options {
  /// The maximum difference between the times at which the broker and a client see the same event.
  std::uint64_t eps_us = 1'000'000;
  /// The time that the broker may need to finish a SUBSCRIBE or UNSUBSCRIBE after its connection
  /// has ended. The session's expiry interval starts only then.
  std::uint64_t request_us = 0;
  /// The time that a killed broker may need, once it is up again, to end its old liveness epochs
  /// and publish the wills of its former clients.
  std::uint64_t kill_grace_us = 10'000'000;
  /// The maximum time for which the old connection may stay open after a takeover.
  std::uint64_t close_grace_us = 5'000'000;
  /// If set, delivery of a QoS 2 message is required only once the publisher has its PUBCOMP. Skald
  /// guarantees delivery already at PUBREC.
  bool promise_at_pubcomp = false;
  /// If set, a killed broker may lose the wills of transient sessions. Skald does not lose them.
  bool weak_wills = false;
  /// If set, a shared group may lose any messages when a member's session ends. Skald may lose only
  /// that member's QoS 2 messages in flight.
  bool weak_groups = false;
  /// Also checks Skald's promise beyond MQTT: messages of one publisher on one topic keep their
  /// order even if their QoS differs.
  bool strict = false;
  /// Requires that overlapping subscriptions of a session yield one copy. Implied by `strict`.
  bool one_copy = false;
  /// If set, a transient session may miss an acked message in one case: the ack was sent during a
  /// freeze or partition, and the publisher's node then died. Promises P1 and P5 in
  /// docs/internals/design.md allow this.
  bool weak_transients = false;
  /// Periods in which nodes were frozen or partitioned, in addition to those in the history. In
  /// such a period, a publish may be acked before it reaches a transient session on an unreachable
  /// node (P1 in docs/internals/design.md). If the publisher then moves to another node, its later
  /// messages may arrive first.
  std::vector<Silence> silences{};
  /// An operator has set limits at which receivers drop messages, or the cluster is below level 5.
  /// Otherwise no report of a drop for lack of room excuses a loss (P1).
  bool has_limits = false;
  /// A tenant that holds little while others fill the broker. Naming one turns on I15 and I16,
  /// which need tenants without configured limits.
  std::string modest_tenant{};
  /// Step limit of the linearizability search per topic. A topic that needs more is left unjudged.
  std::uint64_t search_steps = 20'000'000;
  std::uint32_t max_details = 10;
};

Report check(const History& history, const Options& options);

}  // namespace skald::checker
