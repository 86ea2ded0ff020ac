// The sink target that publishes rows at the sink's own node.
#include <optional>

#include "actors/sink/node_socket.h"
#include "actors/sink/target.h"
#include "mqtt/connectors/sink/republisher.h"

namespace skald::actors {
namespace {

class MqttTarget final : public Target {
 public:
  explicit MqttTarget(ConnectRule connect) : connect_(std::move(connect)) {}

 private:
  Outcome deliver(const sink::Rows& rows) override {
    // A connection would take over that of a predecessor, which may have a batch under way.
    if (rows.empty()) return {};
    if (core_.is_connected()) exchange(0);  // the node may have closed an idle connection
    if (!core_.is_connected()) {
      const int fd = connect_();
      if (fd < 0) return failed("the node has no file descriptor left");
      socket_.emplace(fd);
      core_.connected(options().name);
    }
    core_.begin(rows, sent_ms());
    while (!core_.is_done() && may_wait()) exchange(kSliceMs);
    return core_.finish(timed_out().why);
  }

  Outcome examine() override {
    return {.why = "its target is this cluster; add --topic and --payload to try a message"};
  }

  void exchange(int timeout_ms) {
    socket_->write(core_.output());
    const bool is_open = socket_->wait(true, !core_.output().empty(), timeout_ms);
    while (socket_->read()) socket_->in.erase(0, core_.received(socket_->in));
    if (!is_open) core_.lost();
  }

  const ConnectRule connect_;
  sink::Republisher core_;
  std::optional<NodeSocket> socket_;
};

}  // namespace

std::unique_ptr<Target> make_mqtt_target(ConnectRule connect) {
  return std::make_unique<MqttTarget>(std::move(connect));
}

}  // namespace skald::actors
