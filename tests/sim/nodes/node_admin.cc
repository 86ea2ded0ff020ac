#include "tests/sim/nodes/node_admin.h"

#include "balancers/cluster/levels.h"
#include "mqtt/broker/streams/journal_calls.h"
#include "mqtt/node/stores/record_writer.h"
#include "mqtt/operations/admin/cluster_commands.h"
#include "mqtt/operations/admin/file_reads.h"
#include "mqtt/operations/admin/login_trial.h"
#include "mqtt/operations/admin/loop/loop_queries.h"
#include "mqtt/operations/admin/operations/admin_codec.h"
#include "mqtt/operations/admin/operations/descriptor.h"
#include "mqtt/operations/admin/operations/maintenance.h"
#include "mqtt/operations/admin/operations/permissions.h"
#include "mqtt/operations/admin/store/store_commands.h"
#include "tests/sim/nodes/node_control.h"
#include "tests/sim/nodes/node_monitor.h"

namespace skald::sim {

namespace {

const admin::Refused kNoProcess{"a simulated node has no process"};

}  // namespace

class MqttNode::Admin::OwnStream final : public client::Stream, private MqttClientEnd {
 public:
  OwnStream(MqttNode& node, std::string tenant, std::function<void()> on_event)
      : node_(node),
        tenant_(std::move(tenant)),
        on_event_(std::make_shared<std::function<void()>>(std::move(on_event))),
        socket_(node.connect(static_cast<std::uint16_t>(node.last_socket_), *this)) {}
  ~OwnStream() override { node_.close(socket_, false); }

  bool is_open() const override { return socket_ != 0 && !has_ended_; }
  const std::string& why() const override { return why_; }
  void read(std::string& in) override {
    in += std::exchange(arrived_, {});
    has_ended_ = is_closed_;
  }
  void write(std::string& out) override { node_.write(socket_, std::exchange(out, {})); }
  std::size_t unsent() const override { return 0; }
  void watch(bool) override {}

 private:
  void on_bytes(std::string_view bytes) override {
    arrived_ += bytes;
    node_.admin_->tell([weak = std::weak_ptr(on_event_)](admin::Dispatcher&) {
      if (const auto on_event = weak.lock()) (*on_event)();
    });
  }
  void on_closed() override {
    is_closed_ = true;
    on_bytes({});
  }
  auth::IdentityRef own_identity() const override {
    return auth::own_identity(auth::ClientKind::operator_, tenant_);
  }

  MqttNode& node_;
  const std::string tenant_;
  const std::shared_ptr<std::function<void()>> on_event_;
  const std::string why_ = "has closed the connection";
  std::string arrived_;
  bool is_closed_ = false;
  bool has_ended_ = false;  // read() has reached the end
  const std::uint64_t socket_;
};

// -- requests

void MqttNode::ask(admin::Question question, const admin::Origin& origin, admin::Reply reply) {
  // As on the socket, both pass the codec. The API passes its question on as it has confined it.
  admin_->tell([question, origin, reply](admin::Dispatcher& to) {
    const bool is_http = origin.way == admin::Origin::http;
    to.ask(is_http ? Result<admin::Question>(question)
                   : admin::decode_question(admin::encode(question)),
           origin, [question, reply](admin::Answer answer) {
             reply(*admin::decode_answer(admin::encode(std::move(answer)), question));
           });
  });
}

Result<admin::Answer> MqttNode::ask(const admin::Question& question, const admin::Origin& origin) {
  if (!up_) return Error{"no node runs with this data directory"};
  return await_answer([&](const admin::Reply& reply) { ask(question, origin, reply); });
}

Result<admin::Answer> MqttNode::await_answer(
    const std::function<void(const admin::Reply&)>& begin) {
  const auto answer = std::make_shared<std::optional<admin::Answer>>();
  begin([answer](admin::Answer given) { *answer = std::move(given); });
  cluster_.run_until(
      [&, process = process_, epochs = epochs_] {
        return *answer || process != process_ || epochs != epochs_;
      },
      admin::kForgetUs);
  if (*answer) return **answer;
  return Error{"the node does not answer"};
}

const admin::Node& MqttNode::view() const { return *view_; }

const admin::Statistics& MqttNode::statistics() const { return monitor_->statistics(); }

// -- the host

problem::Watch& MqttNode::Admin::problems() const { return node_.monitor_->watch(); }

journal::Buffer& MqttNode::Admin::journal() { return node_.monitor_->journal(); }

admin::ProcessStatus MqttNode::Admin::status() const {
  return {node_.health_, node_.sockets_.size(), node_.control_->margin(), node_.reload_.error};
}

/// A list is empty, and a command is refused.
admin::Answer MqttNode::Admin::part_of_process(const admin::Question& question) {
  const admin::Descriptor& descriptor = admin::descriptor_of(question);
  return descriptor.merge != nullptr ? descriptor.answer : kNoProcess;
}

admin::Answer MqttNode::Admin::judge_level(std::uint64_t wanted) const {
  return admin::answer_to_level(
      wanted, cluster::judge_level(wanted, node_.level_, {{node_.address, node_.supported_level}}));
}

std::unique_ptr<client::Stream> MqttNode::Admin::connect(const std::string& tenant,
                                                         std::function<void()> on_event) {
  return std::make_unique<OwnStream>(node_, tenant, std::move(on_event));
}

// -- the Ready

void MqttNode::Admin::tell(Actor epochs, Input input) {
  node_.post(kControl, [this, epochs, input = std::move(input)] {
    if (epochs != node_.epochs_) return;
    input(*dispatcher_);
    carry_out();
  });
}

auto MqttNode::Admin::way_back() {
  return [this, epochs = node_.epochs_](auto answer) {
    tell(epochs, [answer](admin::Dispatcher& to) { to.take(answer); });
  };
}

void MqttNode::Admin::tick() {
  tell(&admin::Dispatcher::tick);
  for (const auto& one : queries_)
    node_.call_store(one.first, [this](stores::Service& service) { queries_of(service).tick(); });
}

admin::StoreQueries& MqttNode::Admin::queries_of(stores::Service& service) {
  return queries_.try_emplace(service.kind(), view_, service).first->second;
}

void MqttNode::Admin::carry_out() {
  for (admin::Ready ready; !(ready = dispatcher_->take_ready()).empty();) {
    if (ready.journal) {
      node_.call_broker([this, batch = *ready.journal](broker::Broker& broker) {
        broker.journal().write(batch, [this](bool is_stored) {
          tell([is_stored](admin::Dispatcher& to) { to.on_journal_written(is_stored); });
        });
      });
    }
    for (const auto& [by, command] : ready.commands) run(by, command);
    for (const auto& [whom, wanted] : ready.parts) ask(whom, wanted);
    for (const auto& [whom, wanted] : ready.statuses) ask(whom, wanted);
    for (auto& [changes, done] : ready.commits) {
      commit(std::move(changes), done.answer,
             [back = way_back(), number = done.requester](admin::Answer answer) {
               back(admin::Commanded{number, answer});
             });
    }
    for (const auto& [to, frame] : ready.frames) send(to, frame);
    if (ready.pauses)
      node_.after(admin::Ready::kPauseMs * kMillisecond,
                  [this] { tell(&admin::Dispatcher::wake); });
  }
}

void MqttNode::Admin::run(admin::Executor by, const admin::OperatorCommand& wanted) {
  const admin::Question& command = wanted.command;
  const admin::Reply reply = [back = way_back(), number = wanted.requester](admin::Answer answer) {
    back(admin::Commanded{number, answer});
  };
  switch (by.kind) {
    case admin::Executor::loop:
      return node_.call_broker([this, command, reply](broker::Broker& broker) {
        admin::LoopQueries(broker, view_, 0).execute(command, reply);
      });
    case admin::Executor::store:
      return node_.call_store(static_cast<StoreKind>(by.index),
                              [this, command, reply](stores::Service& service) {
                                admin::run_command(service, view_, command, reply);
                              });
    case admin::Executor::cluster:
      return node_.control_->tell_cluster([this, command, reply](cluster::Cluster& cluster) {
        auto [answer, changes] = admin::run_in_cluster(cluster, command);
        changes.empty() ? reply(answer) : commit(std::move(changes), answer, reply);
      });
    case admin::Executor::hasher:
      if (const auto* test = command.get_if<admin::TestLogin>())
        return reply(admin::try_login(*test, *node_.users_->with(node_.records_),
                                      node_.file_->options.listeners, view_.now_ms(),
                                      node_.ask_database));
      [[fallthrough]];
    case admin::Executor::charts:
    case admin::Executor::set_up:
    case admin::Executor::set_up_reader:
      command.get<admin::Offloaded>().work();
      return reply(admin::Done{});
    case admin::Executor::process:
      if (const auto* read = command.get_if<admin::ReadFiles>())
        return node_.look_at_files(read->is_dry_run, reply);
      return command.is<admin::ReloadFiles>() ? node_.reload(reply) : reply(kNoProcess);
  }
}

void MqttNode::Admin::ask(admin::Executor whom, admin::PartWanted wanted) {
  const auto reply = [back = way_back(), wanted](admin::Part part) {
    back(admin::PartInfo{wanted.question, wanted.actor, part});
  };
  if (whom.kind == admin::Executor::loop) {
    return node_.tell(whom.index, [this, whom, wanted, reply](broker::Broker& broker) {
      admin::LoopQueries(broker, view_, whom.index).query(wanted, reply);
    });
  }
  node_.call_store(static_cast<StoreKind>(whom.index),
                   [this, wanted, reply](stores::Service& service) mutable {
                     wanted.away = queries_of(service).find_away(*wanted.what);
                     if (wanted.away && !node_.loops_.empty()) return ask({}, wanted);
                     queries_of(service).answer(wanted, reply);
                   });
}

void MqttNode::Admin::ask(admin::Executor whom, admin::StatusWanted wanted) {
  if (whom.kind == admin::Executor::cluster) {
    return node_.control_->tell_cluster([back = way_back(), wanted](cluster::Cluster& cluster) {
      back(admin::look_at_cluster(cluster, wanted, 1));
    });
  }
  node_.call_store(static_cast<StoreKind>(whom.index),
                   [back = way_back(), wanted](stores::Service& service) {
                     back(admin::look_at_ranges(service, wanted));
                   });
}

void MqttNode::Admin::commit(records::Changes changes, admin::Answer done, admin::Reply reply) {
  node_.call_store(StoreKind::dist, [changes, done, reply](stores::Service& dist) {
    dist.record_writer()->write(changes, [done, reply](const Status& status) {
      reply(status ? done : admin::Refused{status.error().message});
    });
  });
}

void MqttNode::Admin::send(NodeId to, const std::string& frame) {
  constexpr std::uint16_t kPort = 15;
  const auto arrive = [&other = node_.cluster_.node(to), from = node_.id_, frame] {
    other.admin_->tell([from, frame](admin::Dispatcher& there) { there.on_frame(from, frame); });
  };
  if (!node_.cluster_.links.send(node_.machine(), static_cast<Machine>(to.value), false,
                                 frame.size(), arrive, kPort))
    dispatcher_->not_sent(to);
}

}  // namespace skald::sim
