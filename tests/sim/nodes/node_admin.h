// Runs the real admin::Dispatcher of a simulated node, as actors/admin/ does. So the node answers
// all operations, except those about a process: its threads, sockets, files and log.
//
// Each start of the node creates a new Admin.
#pragma once

#include <map>
#include <optional>

#include "mqtt/operations/admin/dispatcher.h"
#include "mqtt/operations/admin/store/store_queries.h"
#include "tests/sim/nodes/node_view.h"

namespace skald::sim {

class MqttNode::Admin final : private admin::Host, private client::Streams {
 public:
  using Input = std::function<void(admin::Dispatcher&)>;

  /// Requires: the node has its Monitor.
  explicit Admin(MqttNode& node) : node_(node), view_(*node.view_) { begin_anew(); }

  /// Call it when the loops have ended.
  void begin_anew() { dispatcher_.emplace(view_, static_cast<admin::Host&>(*this)); }
  /// Posts `input` to the control loop. It is lost if the liveness epoch ends first.
  void tell(Input input) { tell(node_.epochs_, std::move(input)); }
  /// Call it once a second.
  void tick();
  admin::StoreQueries& queries_of(stores::Service& service);

 private:
  class OwnStream;

  // admin::Host
  problem::Watch& problems() const override;
  journal::Buffer& journal() override;
  client::Streams& streams() override { return *this; }
  admin::ProcessStatus status() const override;
  std::set<NodeId> members() const override { return node_.members(); }
  std::uint64_t revision_in_force() const override { return node_.rules_.revision(); }
  admin::Answer part_of_process(const admin::Question& question) override;
  std::uint64_t begin_scrub() override { return node_.health_.ask_now(view_.now_ms()); }
  admin::Answer judge_level(std::uint64_t wanted) const override;
  // client::Streams
  std::unique_ptr<client::Stream> connect(const std::string& tenant,
                                          std::function<void()> on_event) override;
  std::uint64_t monotonic_ms() const override { return view_.monotonic_us() / kMillisecond; }

  void tell(Actor epochs, Input input);
  /// Returns a function that passes any answer to the present dispatcher.
  auto way_back();
  void carry_out();
  void run(admin::Executor by, const admin::OperatorCommand& command);
  void ask(admin::Executor whom, admin::PartWanted wanted);
  void ask(admin::Executor whom, admin::StatusWanted wanted);
  void commit(records::Changes changes, admin::Answer done, admin::Reply reply);
  void send(NodeId to, const std::string& frame);

  MqttNode& node_;
  View& view_;
  std::map<StoreKind, admin::StoreQueries> queries_;
  std::optional<admin::Dispatcher> dispatcher_;
};

}  // namespace skald::sim
