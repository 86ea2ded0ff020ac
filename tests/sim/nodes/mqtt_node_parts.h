// Helper types that the source files of MqttNode share, such as the state of one event loop.
#pragma once

#include "mqtt/access/tenant/user_rates.h"
#include "tests/sim/nodes/mqtt_node.h"

namespace skald::sim {

class MqttNode::ClientLog final : public broker::ClientLog {
 public:
  explicit ClientLog(MqttNode& of) : node(of) {}
  void accepted(mqtt::TimeMs, const broker::Connection&, std::string_view, bool) override {
    count(broker::EventKind::client_connected);
  }
  void ended(mqtt::TimeMs, const broker::Connection&) override {}
  void denied(mqtt::TimeMs, broker::EventKind kind, const broker::LoopClient&, std::string_view,
              std::string_view) override {
    count(kind);
  }
  void refused(mqtt::TimeMs, broker::EventKind kind, std::string_view, const broker::LoopClient&,
               std::string_view) override {
    count(kind);
  }
  void done(mqtt::TimeMs, broker::EventKind kind, std::string_view, std::string_view,
            std::string_view) override {
    count(kind);
  }
  void stalled(mqtt::TimeMs, const broker::Connection&, const mqtt::Publication&) override {}
  void stalled_member(mqtt::TimeMs, const broker::Connection&) override {}
  void stuck(mqtt::TimeMs, const broker::Connection& connection, const mqtt::Publication& message,
             std::uint32_t, bool dropped) override {
    if (dropped && node.on_drop)
      node.on_drop(message.tenant(), connection.session().client_id(), message.payload(),
                   mqtt::Drop::set_aside);
  }
  void takeover_loop(mqtt::TimeMs, const broker::Connection&, std::string_view) override {}
  bool wants_details() const override { return false; }

  void count(broker::EventKind kind) { ++events[static_cast<std::size_t>(kind)]; }

  MqttNode& node;
  broker::EventCounts events{};
};

class MqttNode::Totals final : public tenant::Totals {
 public:
  bool take(std::string_view tenant, Total total) override { return usage_.take(tenant, total); }
  bool take_connection(std::string_view tenant, bool is_shared) override {
    return usage_.take_connection(tenant, is_shared);
  }
  std::uint64_t free_connections() override { return usage_.connections().free(); }
  void set_connections_max(std::uint64_t most) { usage_.connections().resize(most); }
  void add(std::string_view tenant, Total total) override { usage_.add(tenant, total); }
  void give_back(std::string_view tenant, Total total) override { usage_.give_back(tenant, total); }
  bool spend(std::string_view tenant, Total rate, std::uint64_t amount,
             std::uint64_t now_ms) override {
    return usage_.spend(tenant, rate, amount, now_ms);
  }
  bool spend_of_user(std::string_view tenant, std::string_view user, std::uint64_t bytes,
                     std::uint64_t per_second, std::uint64_t now_ms) override {
    return users_.spend(tenant, user, bytes, per_second, now_ms);
  }
  bool reserve(std::string_view tenant, Total total, std::uint64_t amount,
               std::uint64_t beyond) override {
    return usage_.reserve(tenant, total, amount, beyond);
  }
  void release(std::string_view tenant, Total total, std::uint64_t amount) override {
    usage_.release(tenant, total, amount);
  }
  std::uint64_t limit(std::string_view tenant, Total total) override {
    return usage_.limit(tenant, total);
  }
  bool exhausted(std::string_view tenant, Total total, std::uint64_t amount) override {
    return usage_.exhausted(tenant, total, amount);
  }
  tenant::Usage& usage() { return usage_; }

 private:
  tenant::Usage usage_;
  tenant::UserRates users_;
};

struct MqttNode::Loop {
  explicit Loop(MqttNode& node) : client_log(node) {}

  std::uint16_t index = 0;
  ClientLog client_log;
  std::unique_ptr<broker::Broker> broker;
  std::uint64_t traced = 0;  // number of the last trace line read
  bool has_stopped = false;
  bool has_ended = false;
  Micros alarm = 0;
  std::uint64_t since_tick_ms = 0;
  bool round_comes = false;
  bool throttle_watched = false;
};

}  // namespace skald::sim
