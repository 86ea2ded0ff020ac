#include "actors/process/descriptors.h"

#include <sys/resource.h>

#include <algorithm>

#include "config/options.h"

namespace skald::actors {

DescriptorBudget DescriptorBudget::of_process() {
  rlimit limit{};
  getrlimit(RLIMIT_NOFILE, &limit);
  limit.rlim_cur = limit.rlim_max;
  setrlimit(RLIMIT_NOFILE, &limit);
  getrlimit(RLIMIT_NOFILE, &limit);
  // The parts grow only with the descriptors beyond the usual limit.
  constexpr std::uint64_t kUsual = 1024;
  const std::uint64_t spare = std::max<std::uint64_t>(limit.rlim_cur, kUsual) - kUsual;
  return {.limit = limit.rlim_cur,
          .database_files = 16 * std::clamp<std::uint64_t>(spare / 512, 1, 32),
          .http_connections = std::clamp<std::uint64_t>(spare / 8, 32, 1024),
          .guests = std::clamp<std::uint64_t>(spare / 8, 32, 256)};
}

std::uint64_t DescriptorBudget::clients(std::size_t loops, const config::Options& started,
                                        const config::Options& in_force) const {
  // Standard streams, the log, the loops without clients, and the 24 sockets of ctl and console.
  constexpr std::uint64_t kProcess = 56;
  // Files that are written or briefly read: by compactions, copies of ranges, backups and reloads.
  constexpr std::uint64_t kWorkingFiles = 32;
  constexpr std::uint64_t kPerLoop = 5;
  // Each has a socket to its server, one to the node, and those of its library and of DNS. Kafka
  // needs three for each broker.
  constexpr std::uint64_t kPerClient = 8, kPerKafkaSink = 32;
  constexpr std::uint64_t kLeastReserve = 200, kLeastClients = 32;

  std::uint64_t reserve = kProcess + kPerLoop * loops + 2 * in_force.listeners.size();
  if (!started.node.data_dir.empty()) reserve += 4 * database_files + kWorkingFiles;
  if (started.admin.port != 0) reserve += http_connections;
  // Links to other nodes get as many as guests. After a lapse, old and new loops exist together.
  if (started.cluster.port != 0) reserve += 2 * guests + kPerLoop * loops;
  const config::AuthOptions& auth = in_force.auth;
  if (!auth.http_url.empty()) reserve += kPerClient + auth.http_requests;
  // SQLite needs up to three files for each connection.
  if (!auth.sql_url.empty()) reserve += kPerClient + 3 * started.auth.sql_connections;
  if (!auth.http_rights_url.empty()) reserve += kPerClient + 2 * auth.http_requests;
  reserve += kPerClient * (in_force.bridges.size() + !auth.token_jwks_url.empty() +
                           !in_force.admin.login_jwks_url.empty());
  for (const config::SinkOptions& sink : in_force.sinks)
    reserve += sink.type == config::SinkType::kafka ? kPerKafkaSink : kPerClient;
  if (limit <= 2 * kLeastReserve) return kLeastClients;
  return std::max(limit - std::min(limit, std::max(reserve, kLeastReserve)), kLeastClients);
}

}  // namespace skald::actors
