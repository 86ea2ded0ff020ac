#include "actors/node/certificates_in_force.h"

#include <cstdint>
#include <utility>
#include <vector>

#include "config/changes.h"
#include "gossip/hello.h"

namespace skald::actors {

namespace {

std::int64_t machine_s() { return static_cast<std::int64_t>(Clock::wall_ms() / 1000); }

}  // namespace

Status CertificatesInForce::begin() {
  SKALD_RETURN_IF_ERROR(node_.listeners.make(node_.options));
  SKALD_RETURN_IF_ERROR(net::check_outgoing_keys(node_.options));
  auto of_cluster = read_of_cluster(node_.options);
  SKALD_RETURN_IF_ERROR(of_cluster);
  of_cluster_ = std::move(*of_cluster);
  // Warn of expiry right away. With an expired certificate, other nodes refuse this one, and
  // startup may never finish.
  look();
  return {};
}

Result<std::vector<std::string>> CertificatesInForce::renew(const config::Options& wanted,
                                                            bool only_checks) {
  if (!only_checks) refused_.clear();
  auto of_listeners = node_.listeners.read(wanted.listeners);
  SKALD_RETURN_IF_ERROR(of_listeners);
  SKALD_RETURN_IF_ERROR(net::check_outgoing_keys(wanted));
  auto of_cluster = read_of_cluster(wanted);
  SKALD_RETURN_IF_ERROR(of_cluster);
  std::vector<net::Expiry> read = of_cluster->expiries;
  for (const auto& step : *of_listeners) read.append_range(step.certificates.expiries);
  if (std::string why = node::reload_refusal(in_force(), read, machine_s()); !why.empty()) {
    if (!only_checks) refused_ = std::move(read);
    return Error{std::move(why)};
  }
  if (only_checks) return std::vector<std::string>();
  SKALD_RETURN_IF_ERROR(node_.listeners.bind(*of_listeners));
  std::vector<std::string> changes = node_.listeners.use(std::move(*of_listeners));
  of_cluster_ = std::move(*of_cluster);
  if (of_cluster_.context) node_.network->renew_tls(of_cluster_.context);
  note_expiries(*noted_);
  return changes;
}

bool CertificatesInForce::take_retry() {
  if (refused_.empty() || !node::reload_refusal(in_force(), refused_, machine_s()).empty())
    return false;
  refused_.clear();
  return true;
}

void CertificatesInForce::look() {
  // The rules also have the bridges and sinks that only the cluster stores.
  const auto options = node_.tenant_rules.newest()->options;
  if (std::exchange(noted_, options) != options) note_expiries(*options);
  node_.expiries.warn(machine_s());
}

/// Loads the certificates for connections to other nodes. They must match the `node.name` and
/// `cluster.env` that the node started with, even if `wanted` has new values.
Result<net::NodeCertificates> CertificatesInForce::read_of_cluster(
    const config::Options& wanted) const {
  const config::Options& running = node_.options;
  return net::load_node_certificates(
      (config::keeps_node_tls(running, wanted) ? wanted : running).cluster,
      gossip::common_name(running.cluster.env, running.node.name));
}

std::vector<net::Expiry> CertificatesInForce::in_force() const {
  std::vector<net::Expiry> all = node_.listeners.expiries();
  all.insert(all.end(), of_cluster_.expiries.begin(), of_cluster_.expiries.end());
  return all;
}

void CertificatesInForce::note_expiries(const config::Options& wanted) {
  std::vector<net::Expiry> all = in_force();
  std::erase_if(all, [](const net::Expiry& one) { return one.may_be_needless; });
  for (net::Expiry& one : net::outgoing_expiries(wanted)) all.push_back(std::move(one));
  node_.expiries.set(std::move(all));
}

}  // namespace skald::actors
