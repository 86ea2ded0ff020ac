// Compares this node's clocks with those of the voters of the dist range, steers its node time
// towards their lower median, and tells if it is the odd one (docs/internals/design.md, section 4).
//
// A node asks, and each voter that has begun to serve answers at once. The voter has read its clock
// between the question and the answer, which gives two bounds. Node time moves only while it lies
// outside them, so the delays of the network cannot add up to a drift.
//
// A part of Cluster (cluster.h). Bound: it keeps one answer for each voter.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "balancers/cluster/node_states.h"

namespace skald::cluster {

class Clocks {
 public:
  /// `states` and `ready` must outlive this object.
  Clocks(const NodeStates& states, Ready& ready) : states_(states), ready_(ready) {}

  void tick();
  /// Fails if `frame` cannot be decoded.
  Status hear(NodeId from, std::string_view frame);
  /// Takes the newest stamp that a store of this node has applied.
  void follow_stamp(std::uint64_t stamp_us);
  void add_symptoms(const std::string& own_name, problem::Symptoms& to) const;

 private:
  /// How far a voter's clocks are ahead of this node's node time.
  struct Answer {
    std::int64_t at_least_us = 0;  // its node time
    std::int64_t at_most_us = 0;
    std::int64_t held_us = 0;
    std::int64_t wall_us = 0;  // at least
  };
  /// The result of the last comparison of the wall clocks, or of the node times.
  struct Oddity {
    std::int64_t ahead_us = 0;  // of this node's clock; 0: it agrees
    NodeId of{};                // the voter from which it differs, if no majority agrees
  };

  void find_voters();
  gossip::TimeReading read();
  void ask(const gossip::TimeReading& own);
  bool can_judge(const gossip::TimeReading& own) const;
  std::vector<std::int64_t> times_of(const gossip::TimeReading& own,
                                     std::int64_t Answer::* bound) const;
  void judge(const gossip::TimeReading& own);
  void judge_oddities(const gossip::TimeReading& own);
  Oddity oddity_among(const std::map<NodeId, std::int64_t>& ahead_us, std::int64_t own_us) const;
  bool awaits_verdict(const gossip::TimeReading& own) const {
    return own.held_us > 0 && forget_us_ == 0;
  }

  const NodeStates& states_;
  Ready& ready_;
  std::vector<NodeId> others_;  // the other voters
  bool votes_ = false;
  std::size_t majority_ = 1;
  std::optional<bool> has_witnesses_;

  std::map<NodeId, Answer> answers_;  // since the last verdict
  std::size_t asked_ = 0;
  std::uint64_t ask_us_ = 0;     // when to ask next
  std::uint64_t steps_ = 0;      // of node time, at the last reading
  std::int64_t wall_us_ = 0;     // how far the wall clock was ahead of node time then
  std::uint64_t forget_us_ = 0;  // when a held jump is forgotten; 0: it has had no verdict

  std::uint64_t await_all_us_ = 0;  // from then on, any majority judges a jump

  Oddity odd_wall_;
  Oddity odd_time_;
  std::uint64_t forgotten_us_ = 0;  // the size of the last jump that did not count
  std::uint64_t tell_until_us_ = 0;
};

}  // namespace skald::cluster
