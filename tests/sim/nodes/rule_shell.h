// Runs the real cores of one rule (a sink of type `mqtt`) at some simulated node, as actors/sink/
// does. When its connections end, it moves to any node that serves.
#pragma once

#include <list>

#include "mqtt/connectors/sink/republisher.h"
#include "mqtt/connectors/sink/sink.h"
#include "tests/sim/nodes/mqtt_node.h"

namespace skald::sim {

class RuleShell {
 public:
  /// `options` must outlive this object.
  explicit RuleShell(const config::SinkOptions& options) : options_(options), sink_(options, 1) {}

  /// Call it every few milliseconds. It makes new connections to `node`.
  void step(MqttNode& node, std::uint64_t now_ms) {
    if (deadline_ms_ != 0) return go_on_publishing(now_ms);
    if (!sink_.is_connected()) {
      if (!sink_.wants_node(now_ms)) return;
      reopen(queue_, node, auth::ClientKind::sink);
      sink_.connected();
    }
    queue_->in.erase(0, sink_.received(queue_->in, now_ms));
    queue_->write(sink_.output());
    if (queue_->is_closed) return sink_.close("closed", now_ms);
    const std::optional<sink::Batch> batch = sink_.next(now_ms);
    if (!batch) return;
    if (!rows_.is_connected() || target_->is_closed) {
      reopen(target_, queue_->node, auth::ClientKind::rule);
      rows_.connected(options_.name);
    }
    rows_.begin(sink::rows_of(*batch), now_ms);
    deadline_ms_ = now_ms + options_.timeout_ms;
  }
  const sink::Stats& stats() const { return sink_.stats(); }

 private:
  struct Link final : MqttClientEnd {
    Link(MqttNode& to, auth::ClientKind as) : node(to), kind(as) {}
    void on_bytes(std::string_view bytes) override { in += bytes; }
    void on_closed() override { is_closed = true; }
    auth::IdentityRef own_identity() const override { return auth::own_identity(kind, ""); }
    void write(std::string& out) {
      if (!out.empty()) node.write(socket, std::exchange(out, {}));
    }

    MqttNode& node;
    const auth::ClientKind kind;
    std::string in;
    const std::uint64_t socket = node.connect(0, *this);
    bool is_closed = socket == 0;
  };

  void reopen(Link*& link, MqttNode& node, auth::ClientKind kind) {
    if (link != nullptr) link->node.close(link->socket, false);
    link = &links_.emplace_back(node, kind);
  }
  void go_on_publishing(std::uint64_t now_ms) {
    target_->in.erase(0, rows_.received(target_->in));
    target_->write(rows_.output());
    if (target_->is_closed) rows_.lost();
    if (!rows_.is_done() && now_ms < deadline_ms_) return;
    deadline_ms_ = 0;
    const sink::Outcome outcome = rows_.finish("timed out");
    if (outcome.kind == sink::Outcome::Kind::failed) target_->is_closed = true;
    sink_.answered(outcome, now_ms);
  }

  const config::SinkOptions& options_;
  sink::Sink sink_;
  sink::Republisher rows_;
  std::list<Link> links_;  // nodes may still call those that have ended
  Link* queue_ = nullptr;
  Link* target_ = nullptr;
  std::uint64_t deadline_ms_ = 0;  // of the batch that is under way; 0: none
};

}  // namespace skald::sim
