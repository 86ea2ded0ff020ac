// The actor around admin::Dispatcher, which answers operators. It feeds that core from the socket
// of `skald ctl`, the console, the HTTP API and other nodes, and carries out its Ready.
//
// There is one per node, pinned to the control loop.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "actors/admin/admin_host.h"
#include "actors/admin/admin_jobs.h"
#include "actors/backup/scheduled_backups.h"
#include "actors/loop/pinned.h"
#include "actors/loop/ticker.h"
#include "actors/net/admin_socket.h"
#include "actors/state/node_view.h"
#include "mqtt/operations/admin/dispatcher.h"

namespace skald::actors {

class AdminActor final : public Pinned {
 public:
  /// `fd` is the listening socket from admin::Socket::listen_in(). If it is -1, `skald ctl` cannot
  /// reach this node.
  AdminActor(caf::actor_config& config, NodeState& node, int fd)
      : Pinned(config), node_(node), fd_(fd) {}

  const char* name() const override { return "admin"; }
  Handlers make_handlers() override;
  void on_exit() override;

 private:
  void open();
  void close();
  void tick();
  /// Runs `what`, which calls the dispatcher, and carries out its Ready.
  void input(const std::function<void()>& what);
  void on_socket(std::uint64_t connection, const std::string& bytes);
  void lend(std::uint64_t connection, const admin::OpenClient& client);
  void carry_out();
  caf::actor actor_of(admin::Executor one) const;

  NodeState& node_;
  const int fd_;
  const NodeView view_{node_};
  std::optional<AdminHost> host_;
  std::optional<admin::Dispatcher> dispatcher_;
  std::optional<AdminJobs> jobs_;
  std::optional<ScheduledBackups> backups_;
  std::optional<admin::Socket> socket_;
  std::optional<Ticker> ticker_;
  // For Ready::pauses. Unlike a Ticker, it takes no descriptor.
  std::unique_ptr<event, void (*)(event*)> pause_{nullptr, event_free};
  bool listens_ = false;  // for the frames of other nodes
};

}  // namespace skald::actors
