#include "mqtt/operations/admin/sys_topics.h"

#include <algorithm>
#include <cmath>
#include <cstdio>

#include "config/base/release.h"

namespace skald::admin {

namespace {

constexpr const char* kSpans[] = {"1min", "5min", "15min"};
constexpr double kSpanMs[] = {60e3, 300e3, 900e3};

std::string two_decimals(double value) {
  char text[64];
  std::snprintf(text, sizeof text, "%.2f", value);
  return text;
}

}  // namespace

void SysTopics::take(const TenantSummary& tenant, const SysNode* node, std::uint64_t uptime_s,
                     std::uint64_t passed_ms) {
  const session::Counters& traffic = tenant.stats.traffic;
  const std::uint64_t connected = tenant.stats.clients;
  // After a node fails, its sessions still count as online until the cluster declares it dead (ends
  // its liveness epoch).
  const std::uint64_t offline =
      tenant.led.sessions - std::min(tenant.led.sessions, tenant.led.online);
  most_clients_ = std::max(most_clients_, connected + offline);
  uptime_s_ = uptime_s;
  is_of_node_ = node != nullptr;
  numbers_.clear();
  const auto number = [this](const char* name, std::uint64_t value) {
    numbers_.emplace_back(name, value);
  };
  number("clients/total", connected + offline);
  number("clients/connected", connected);
  number("clients/disconnected", offline);
  number("clients/active", connected);
  number("clients/inactive", offline);
  number("clients/maximum", most_clients_);
  number("clients/expired",
         tenant.led.expired - std::min(tenant.led.expired, tenant.expired_before));
  number("messages/received", traffic.packets_received);
  number("messages/sent", traffic.packets_sent);
  const std::uint64_t stored = tenant.led.messages + tenant.retained.messages;
  number("messages/stored", stored);
  number("store/messages/count", stored);
  number("store/messages/bytes", tenant.led.bytes + tenant.retained.bytes);
  number("publish/messages/received", traffic.publishes_received);
  number("publish/messages/sent", traffic.deliveries);
  number("publish/messages/dropped", tenant.dropped());
  number("publish/bytes/received", traffic.payload_bytes_received);
  number("publish/bytes/sent", traffic.payload_bytes_sent);
  number("bytes/received", traffic.bytes_received);
  number("bytes/sent", traffic.bytes_sent);
  number("subscriptions/count", tenant.stats.subscriptions + tenant.led.subscriptions);
  number("shared_subscriptions/count", tenant.stats.shared + tenant.led.shared);
  number("retained messages/count", tenant.retained.messages);
  if (node != nullptr) {
    number("connections/socket/count", node->sockets);
    number("heap/current", node->memory_bytes);
    number("heap/maximum", node->memory_bytes_max);
  }
  if (passed_ms != 0) add_loads(tenant, node, passed_ms);
}

void SysTopics::add_loads(const TenantSummary& tenant, const SysNode* node,
                          std::uint64_t passed_ms) {
  const session::Counters& traffic = tenant.stats.traffic;
  const std::uint64_t counts[kLoads] = {traffic.packets_received,
                                        traffic.packets_sent,
                                        traffic.publishes_received,
                                        traffic.deliveries,
                                        tenant.dropped(),
                                        traffic.bytes_received,
                                        traffic.bytes_sent,
                                        tenant.stats.clients_total,
                                        node == nullptr ? 0 : node->sockets_total};
  double kept[std::size(kSpans)];
  std::ranges::transform(kSpanMs, kept,
                         [&](double ms) { return std::exp(-static_cast<double>(passed_ms) / ms); });
  for (std::size_t i = 0; i < kLoads; ++i) {
    Load& load = loads_[i];
    const std::uint64_t grown =
        counts[i] - std::min(counts[i], std::exchange(load.count, counts[i]));
    const double now = static_cast<double>(grown) * 60e3 / static_cast<double>(passed_ms);
    for (std::size_t span = 0; span < std::size(kSpans); ++span)
      load.minutes[span] = now + kept[span] * (load.minutes[span] - now);
  }
}

SysValues SysTopics::values() const {
  static constexpr const char* kNames[kLoads] = {
      "messages/received", "messages/sent", "publish/received", "publish/sent", "publish/dropped",
      "bytes/received",    "bytes/sent",    "connections",      "sockets"};
  const std::string root = std::string(broker::kSysRoot) + "/broker/";
  SysValues out{{root + "version", std::string("skald ") + kRelease.version},
                {root + "uptime", std::to_string(uptime_s_) + " seconds"}};
  for (const auto& [name, value] : numbers_) out.emplace_back(root + name, std::to_string(value));
  for (std::size_t i = 0; i < (is_of_node_ ? kLoads : kSockets); ++i) {
    for (std::size_t span = 0; span < std::size(kSpans); ++span)
      out.emplace_back(root + "load/" + kNames[i] + "/" + kSpans[span],
                       two_decimals(loads_[i].minutes[span]));
  }
  return out;
}

}  // namespace skald::admin
