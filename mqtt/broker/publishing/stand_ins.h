// Passes messages that have no connection to Ingress: those of operators, and delayed ones that are
// due. Their publisher is a *stand-in*, a session without a connection, so that every kind of
// back-pressure pauses them like a client's.
//
// They wait by topic. Each tenant has up to kMost stand-ins for each origin, and each stand-in
// notes the topics that it has carried lately. A job waits while one of its topics belongs to a
// paused stand-in or to an earlier job that waits. Otherwise jobs go in the order of their arrival.
// The number of stand-ins is fixed, because each may send a message to a receiver that is behind.
//
// A part of the loop's broker. The callers bound the number of jobs.
#pragma once

#include <bitset>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "mqtt/broker/loop/lease_barrier.h"
#include "mqtt/broker/publishing/ingress.h"
#include "mqtt/broker/publishing/node_deliveries.h"

namespace skald::broker {

class StandIns {
 public:
  static constexpr std::size_t kMost = 16;
  /// A set of topics, by their hashes. Topics that collide only wait for each other.
  using Topics = std::bitset<2048>;

  /// Messages that keep their order, whatever their topics.
  struct Job {
    /// Publishes the next message by submit(), and returns true if there are more. It gets null,
    /// as its last call, once `until_ms` has passed.
    std::function<bool(session::Session* stand_in)> step;
    mqtt::TimeMs until_ms = 0;
    Topics topics{};

    void add(std::string_view topic);
  };
  /// A paused stand-in, for operators.
  struct Wait {
    const session::Session& session;
    std::string_view tenant;
    Origin origin;
    std::string_view topic;  ///< of its last message
  };

  /// All arguments must outlive this object.
  StandIns(LoopState& loop, const LeaseBarrier& lease, NodeDeliveries& nodes, Ingress& ingress)
      : loop_(loop), lease_(lease), nodes_(nodes), ingress_(ingress) {}

  /// The job begins at the end of the round at the earliest.
  void add(std::string_view tenant, Origin origin, Job job);
  /// Lets the jobs that wait time out.
  void cancel(const std::string& tenant, Origin origin);
  /// Only for Job::step. Sets the session and the completion of the publish.
  void submit(Publish&& publish, Settled settled);

  /// Call it when a stand-in is no longer paused.
  void wake() { is_due_ = !waiting_.empty(); }
  /// True if round() has work.
  bool is_due() const { return is_due_; }
  void round();
  void tick();
  bool empty() const { return waiting_.empty(); }
  std::vector<Wait> waits() const;

 private:
  struct StandIn {
    explicit StandIn(session::Workspace& workspace) : session(workspace) {}

    session::Session session;
    Topics topics;  // those of this second and the one before, and all since it is paused
    Topics newer;   // those of this second
    std::string last_topic;
    mqtt::TimeMs used_ms = 0;
  };
  /// The messages of one tenant and origin.
  struct Group {
    std::uint64_t line = 0;        // see Publish::line
    std::list<StandIn> stand_ins;  // the least recently used first
    std::list<Job> jobs;
  };

  void go_on(Group& group);
  StandIn* choose(Group& group, const Topics& topics);
  void end_burst();

  LoopState& loop_;
  const LeaseBarrier& lease_;
  NodeDeliveries& nodes_;
  Ingress& ingress_;
  std::map<std::pair<std::string, Origin>, Group> groups_;
  std::vector<Group*> waiting_;  // those with jobs
  StandIn* current_ = nullptr;   // the one that publishes, during round()
  std::uint64_t current_line_ = 0;
  bool is_due_ = false;
  mqtt::TimeMs aged_ms_ = 0;
  std::uint64_t last_number_ = std::uint64_t{1} << 62;  // no connection reaches such a number
};

}  // namespace skald::broker
