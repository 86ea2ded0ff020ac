#include "actors/monitor/monitor.h"

#include <dirent.h>
#include <spdlog/fmt/fmt.h>
#include <sys/resource.h>

#include <fstream>
#include <utility>

#include "actors/messages/lifecycle.h"
#include "actors/monitor/metrics_text.h"
#include "actors/monitor/node_readings.h"
#include "actors/monitor/spawn.h"
#include "actors/process/clock.h"
#include "config/base/assert.h"
#include "config/log_value.h"
#include "mqtt/operations/admin/health.h"
#include "mqtt/operations/admin/known_tenants.h"
#include "mqtt/operations/problems/watch.h"
#include "mqtt/state/journal/buffer.h"

namespace skald::actors {

using logged::escaped;

namespace {

constexpr std::uint64_t kUsPerSecond = 1'000'000;

struct ProcessStats {
  std::uint64_t cpu_us = 0;
  std::uint64_t resident_bytes = 0;
  std::uint64_t resident_bytes_max = 0;
  std::uint64_t threads = 0;
  std::uint64_t open_fds = 0;
  std::uint64_t max_fds = 0;
};

/// Returns the process's CPU time, memory use and thread count. Reading /proc/self never waits for
/// a disk, so this is safe on a loop.
ProcessStats process_stats() {
  ProcessStats stats;
  rusage usage{};
  if (getrusage(RUSAGE_SELF, &usage) == 0) {
    for (const timeval& time : {usage.ru_utime, usage.ru_stime})
      stats.cpu_us += time.tv_sec * kUsPerSecond + time.tv_usec;
  }
  std::ifstream status("/proc/self/status");
  for (std::string word; status >> word;) {
    if (word == "VmHWM:" && status >> stats.resident_bytes_max) {
      stats.resident_bytes_max *= 1024;
    }
    if (word == "VmRSS:" && status >> stats.resident_bytes) stats.resident_bytes *= 1024;
    if (word == "Threads:") status >> stats.threads;
  }
  return stats;
}

/// Counts the open file descriptors. This takes milliseconds if there are very many connections, so
/// it is done only when the metrics are scraped.
void count_descriptors(ProcessStats& stats) {
  if (DIR* folder = opendir("/proc/self/fd")) {
    while (const dirent* entry = readdir(folder)) stats.open_fds += entry->d_name[0] != '.';
    closedir(folder);
    --stats.open_fds;  // do not count the descriptor that opendir() used
  }
  rlimit limit{};
  if (getrlimit(RLIMIT_NOFILE, &limit) == 0) stats.max_fds = limit.rlim_cur;
}

void log_change(const problem::Change& change) {
  const problem::Problem& one = change.problem;
  const problem::KindInfo& info = one.info();
  const bool is_error = info.severity == problem::Severity::error && one.muted_until_ms == 0;
  const LineLevel level = change.begins && is_error ? LineLevel::error : LineLevel::warning;
  if (!is_logged(level)) return;
  log_event(level, change.begins ? "PROBLEM" : "PROBLEM_RESOLVED",
            "problem: " + text_of(change) + (change.begins ? std::string(". ") + info.advice : ""),
            {{"kind", std::string(info.name)},
             {"severity", name_of(info.severity)},
             {"tenant", one.key.tenant},
             {"subject", one.key.subject}});
}

}  // namespace

Monitor::Monitor(caf::actor_config& config, NodeState& node,
                 std::optional<net::ListeningSocket> http)
    : Pinned(config),
      node_(node),
      started_ms_(Clock::monotonic_us() / 1000),
      socket_(std::move(http)),
      api_handler_(
          node.options.admin.tokens,
          [this](const std::string& tenant) { return admin::is_tenant_active(tenant, view_); }),
      failing_(std::size(kStoreKinds)) {}

Handlers Monitor::make_handlers() {
  ticker_.emplace(loop().base(), 1000, [this] {
    enter();
    tick();
  });
  if (socket_) {
    http_ = std::make_unique<http::Server>(
        loop().base(), *socket_, node_.descriptors.http_connections,
        [this](std::uint64_t number, const http::Request& head) { return screen(number, head); },
        [this](std::uint64_t number, const http::Request& request) {
          enter();
          return answer(number, request);
        });
    live_ = std::make_unique<LiveMessages>(loop().base(), node_.acceptor, *http_);
  }
  const auto rules = node_.tenant_rules.newest();
  set_tokens({rules->users, rules->options});
  node_.readings.clear();
  tick();
  return {[this](admin::LoopReport& report) {
            node_.problems->add(std::move(report.symptoms));
            node_.problems->add(std::move(report.certificates));
            if (statistics_.take(std::move(report))) complete();
          },
          [this](admin::StoreReport& report) {
            note_elections(report);
            note_lost_sessions(report);
            node_.problems->add(std::move(report.symptoms));
            if (statistics_.take(std::move(report))) complete();
          },
          [this](ApiAnswered& one) { answered(one); },
          [this](const Coded& coded) {
            if (http_) coded.go_on();
          },
          [this](const NewRules& rules) { set_tokens(rules); },
          [this](const KeysFetched& fetched) { take_keys(fetched); },
          [this](Stop) {
            close();
            return Stopped{"monitor"};
          }};
}

void Monitor::close() {
  http_.reset();
  live_.reset();
  key_client_.reset();
  ticker_.reset();
}

void Monitor::tick() {
  if (http_) http_->tick();
  tick_tokens();
  if (live_) live_->tick();
  if (http_) drop_overdue_questions();
  watch();
  metrics_.reset();
  const admin::Statistics::Wanted wanted = statistics_.begin_round();
  for (const std::uint16_t loop : wanted.loops) send(node_.loop_actors[loop], wanted.what);
  for (const StoreKind kind : wanted.stores)
    send(node_.stores[static_cast<std::size_t>(kind)], wanted.what);
}

void Monitor::watch() {
  problem::Readings now = readings_.take();
  const std::uint64_t wall_ms = now.now.wall_ms;
  add_readings(node_, now);
  const auth::JwksCache& keys = api_handler_.logins().keys();
  now.keys.push_back({"admin.login_jwks_url", keys.failing_ms(), keys.size() > 0});
  statistics_.add_to(now);
  const problem::Watch::Ready ready = node_.problems->look(std::move(now));
  for (const problem::Change& change : ready.changes) log_change(change);
  journal::Buffer& entries = *node_.journal;
  for (const problem::Change& change : ready.reported) entries.add(event_of(change), change.at_ms);
  if (!ready.reloaded.empty())
    entries.add({journal::Kind::node,
                 fmt::format("a reload has changed {}", fmt::join(ready.reloaded, ", "))},
                wall_ms);
  if (statistics_.has_sums()) entries.tick(statistics_.totals(), wall_ms);
  if (node_.options.admin.tenant.empty()) return;
  for (const problem::Change& change : ready.messages)
    send(node_.loop_actors.front(),
         Announce{topic_of(change), payload_of(change, node_.options.node.name)});
}

void Monitor::note_elections(const admin::StoreReport& now) {
  const admin::StoreReport& before = statistics_.stores()[now.store - 1];
  if (before.store == 0 || now.elections <= before.elections) return;
  node_.journal->add({.kind = journal::Kind::election,
                      .text = fmt::format("this node has replaced the lost leader of a range of {}",
                                          store_name(kStoreKinds[now.store - 1])),
                      .count = now.elections - before.elections},
                     node_.clock.time_of_day_ms());
}

void Monitor::complete() {
  node_.answered_us.store(Clock::monotonic_us(), std::memory_order_relaxed);
  const admin::Statistics::Round round = statistics_.complete(measure_process());
  for (const auto& [name, change] : round.changed)
    note_drops(std::string(name), change.second, *change.first);
  for (const std::string& name : round.ended) {
    node_.readings.erase(name);
    const std::lock_guard lock(sys_->mutex);
    sys_->by_tenant.erase(name);
  }
  for (const auto& [name, one] : round.readings) node_.readings.set(name, one);
  note_disks();
  publish_sys(round.changed);
  node_.stats.publish(round.history);
  node_.outlook.publish(round.outlook);
}

admin::Statistics::Process Monitor::measure_process() const {
  admin::Statistics::Process own{node_.drops.take(), node_.usage.connections()};
  constexpr const char* kByKind[] = {"login_requests", "rights_requests", "renewal_requests"};
  for (std::size_t kind = 0; kind < std::size(kByKind); ++kind) {
    if (const auto use = node_.auth_counters.http.budgets[kind].newest())
      own.budgets.push_back({kByKind[kind], tenant::BudgetReading::Rule::live, false, {*use}});
  }
  const ProcessStats process = process_stats();
  own.stats.cpu_ms = process.cpu_us / 1000;
  own.stats.memory_bytes = process.resident_bytes;
  own.stats.failed_logins = node_.auth_counters.failures;
  if (!http_) return own;
  own.stats.http_connections = http_->connections();
  own.stats.http_requests = http_->counters().requests;
  own.stats.http_displaced = http_->counters().displaced;
  own.stats.api_waiting = waiting_questions();
  own.stats.api_busy = busy_;
  return own;
}

/// Returns the id of the tenant's client that probably lost the most messages to a full queue since
/// the last round. This is an estimate (session::MostAffected). Empty if there is no candidate.
std::string Monitor::most_affected(std::string_view tenant) const {
  const session::MostAffected* found = nullptr;
  for (const admin::LoopReport& loop : statistics_.loops()) {
    const session::MostAffected& one = loop.most_affected;
    const bool more = found == nullptr || one.lead > found->lead;
    if (one.tenant == tenant && more) found = &one;
  }
  return found == nullptr ? "" : found->client_id;
}

/// Logs at most one line per second for each tenant and reason, however many messages were dropped.
void Monitor::note_drops(const std::string& name, const admin::TenantSummary& before,
                         const admin::TenantSummary& now) {
  const auto note = [&](mqtt::Drop reason, const char* label, std::optional<EventKind> kind,
                        bool names_receiver) {
    const std::uint64_t count =
        now.stats.traffic.dropped[reason] - before.stats.traffic.dropped[reason];
    if (count == 0 || !kind) return;
    const LineField tenant{"tenant", escaped(name)}, number{"count", std::to_string(count)};
    const LineField why{"reason", reason == mqtt::Drop::qos0_slow ? "slow" : label};
    const LineField most{"most_of", names_receiver ? escaped(most_affected(name)) : ""};
    if (most.value.empty())
      return events_.note(*kind, LineLevel::warning, node_.clock.now_ms(), {tenant, why, number},
                          count);
    events_.note(*kind, LineLevel::warning, node_.clock.now_ms(), {tenant, why, number, most},
                 count);
  };
  using enum EventKind;
  constexpr std::nullopt_t none = std::nullopt;
#define SKALD_X(reason, ground, event, names_receiver) \
  note(mqtt::Drop::reason, #reason, event, names_receiver);
  SKALD_DROP_REASONS(SKALD_X)
#undef SKALD_X
}

void Monitor::note_lost_sessions(const admin::StoreReport& store) {
  for (const inbox::LostSession& one : store.lost_sessions) {
    const std::string client = escaped(one.name.client_id);
    if (one.replaced_by) {
      const std::string owner = escaped(one.user), user = escaped(*one.replaced_by);
      const auto line = [&] {
        return fmt::format("Session of client {} (u'{}') replaced by u'{}': {} messages dropped.",
                           client, owner, user, one.messages);
      };
      events_.note(EventKind::session_replaced, LineLevel::warning, node_.clock.now_ms(),
                   {{"tenant", escaped(one.name.tenant)},
                    {"client_id", client},
                    {"owner", owner},
                    {"user", user},
                    {"messages", std::to_string(one.messages)}},
                   line);
      continue;
    }
    const auto line = [&] {
      return fmt::format("Expiring client {} due to timeout: not seen for {} s, {} messages.",
                         client, one.expiry_s, one.messages);
    };
    events_.note(EventKind::session_expired, LineLevel::notice, node_.clock.now_ms(),
                 {{"tenant", escaped(one.name.tenant)},
                  {"client_id", client},
                  {"messages", std::to_string(one.messages)}},
                 line);
  }
}

void Monitor::note_disks() {
  for (std::size_t i = 0; i < statistics_.stores().size(); ++i) {
    const bool failing = statistics_.stores()[i].failing;
    if (failing == failing_[i]) continue;
    failing_[i] = failing;
    events_.note(failing ? EventKind::disk_failing : EventKind::disk_recovered,
                 failing ? LineLevel::error : LineLevel::warning, node_.clock.now_ms(),
                 {{"store", store_name(kStoreKinds[i])}});
  }
}

SysUpdate::Values Monitor::Sys::values_of(std::string_view tenant, const admin::SysValues& unless) {
  const std::lock_guard lock(mutex);
  const auto found = by_tenant.find(tenant);
  if (found == by_tenant.end()) return {};
  mqtt::PublicationInfo info;
  info.stamp_ms = stamp_ms;
  info.retain = true;
  SysUpdate::Values all;
  const admin::SysValues values = found->second.values();
  for (std::size_t i = 0; i < values.size(); ++i) {
    if (i >= unless.size() || unless[i] != values[i])
      all.push_back(mqtt::Publication::make(info, tenant, values[i].first, {}, values[i].second));
  }
  return all;
}

void Monitor::take_sys(std::string_view tenant, const admin::TenantSummary& summary,
                       std::uint64_t passed_ms, SysUpdate::Values& news) {
  const std::uint64_t uptime_s = statistics_.uptime_s();
  const bool is_read = sys_readers_.contains(tenant);
  std::unique_lock lock(sys_->mutex);
  const auto [at, is_new] = sys_->by_tenant.try_emplace(std::string(tenant));
  const admin::SysValues before = is_read && !is_new ? at->second.values() : admin::SysValues();
  sys_->stamp_ms = node_.clock.now_ms();
  if (tenant == node_.options.admin.tenant) {
    const ProcessStats process = process_stats();
    const admin::SysNode node{.sockets = statistics_.summary().connections,
                              .sockets_total = statistics_.summary().connections_total,
                              .memory_bytes = process.resident_bytes,
                              .memory_bytes_max = process.resident_bytes_max};
    at->second.take(admin::whole_of(statistics_.summary()), &node, uptime_s, passed_ms);
  } else {
    at->second.take(summary, nullptr, uptime_s, passed_ms);
  }
  lock.unlock();
  if (is_read) std::ranges::move(sys_->values_of(tenant, before), std::back_inserter(news));
}

/// Sends the changed $SYS values to all loops once per sys_interval_s. The values of a new tenant
/// are sent at once.
void Monitor::publish_sys(const admin::TenantsBefore& changed) {
  const std::uint64_t interval_s = node_.options.admin.sys_interval_s;
  if (interval_s == 0) return;
  const std::uint64_t now_us = Clock::monotonic_us();
  // Allow half a second of slack. Otherwise a slightly early round would delay the values by a
  // whole second.
  const bool due =
      sys_told_us_ == 0 || now_us - sys_told_us_ + kUsPerSecond / 2 >= interval_s * kUsPerSecond;
  const std::uint64_t passed_ms = sys_told_us_ == 0 ? 0 : (now_us - sys_told_us_) / 1000;
  auto update = std::make_shared<SysUpdate::Values>();
  if (due) {
    sys_told_us_ = now_us;
    for (const auto& [name, tenant] : statistics_.summary().tenants)
      take_sys(name, tenant, passed_ms, *update);
  }
  // The load averages of a new tenant stay at zero until the interval ends.
  for (const auto& [name, change] : changed) {
    if (!sys_->by_tenant.contains(name)) take_sys(name, *change.first, 0, *update);
  }
  for (std::string& name : statistics_.take_sys_readers()) {  // they may have missed a change
    std::ranges::move(sys_->values_of(name), std::back_inserter(*update));
    sys_readers_.insert(std::move(name));
  }
  if (update->empty() && !due) return;
  const SysUpdate news{update,
                       [sys = sys_](std::string_view tenant) { return sys->values_of(tenant); }};
  for (const caf::actor& loop_actor : node_.loop_actors) send(loop_actor, news);
}

std::string Monitor::not_ready() const {
  if (!node_.state().has_loops()) return admin::why_not_ready(view_);
  std::string why;
  for (std::size_t i = 0; i < failing_.size(); ++i) {
    if (failing_[i])
      why += std::string("store ") + store_name(kStoreKinds[i]) + ": cannot write to its disk\n";
  }
  why += admin::why_not_ready(view_);
  if (!statistics_.has_sums()) why += "starting\n";
  return why;
}

http::Response Monitor::metrics_or_health(std::string_view path) {
  const auto text = [](int status, std::string words) {
    return http::Response{.status = status,
                          .text = std::make_shared<const std::string>(std::move(words))};
  };
  if (path == "/livez") {
    const bool is_alive = admin::is_alive(view_);
    return text(is_alive ? 200 : 503, is_alive ? "ok\n" : admin::kPartIsSilent);
  }
  const std::string why = not_ready();
  if (path == "/readyz") return text(why.empty() ? 200 : 503, why.empty() ? "ok\n" : why);
  if (path != "/metrics") {
    return text(404, "there are /, /api/openapi.json, /metrics, /livez and /readyz\n");
  }
  // Cache the metrics text until the next round of stats or a change in readiness, so that frequent
  // scrapes stay cheap.
  if (!metrics_ || why.empty() != metrics_ready_) {
    metrics_ = std::make_shared<const std::string>(
        metrics_text(node_, statistics_.summary(), statistics_.stores(), events_.counts(),
                     own_stats(why.empty())));
    metrics_ready_ = why.empty();
  }
  return {.text = metrics_};
}

StatList Monitor::own_stats(bool is_ready) const {
  ProcessStats process = process_stats();
  count_descriptors(process);
  const http::Server::Counters& http = http_->counters();
  return {
      {"skald_uptime_seconds", "seconds since the node started", statistics_.uptime_s()},
      {"skald_ready", "1 while /readyz answers 200", is_ready},
      {"process_resident_memory_bytes", "resident memory", process.resident_bytes},
      {"process_threads", "threads", process.threads},
      {"process_open_fds", "open file descriptors", process.open_fds},
      {"process_max_fds", "limit of open file descriptors", process.max_fds},
      {"process_cpu_seconds_total", "processor time used, user and system", process.cpu_us,
       1'000'000},
      {"process_start_time_seconds", "start of the process, in seconds since 1970",
       Clock::boot_ms() + started_ms_, 1000},
      {"skald_http_connections", "open connections to this HTTP endpoint", http_->connections()},
      {"skald_http_requests_total", "HTTP requests answered", http.requests},
      {"skald_http_refused_total", "invalid HTTP requests", http.refused},
      {"skald_http_timeouts_total", "HTTP connections closed because they took too long",
       http.timeouts},
      {"skald_http_displaced_total", "HTTP connections closed to make room for newer ones",
       http.displaced},
      {"skald_api_requests_waiting", "requests to the HTTP API that wait for their turn",
       waiting_questions()},
      {"skald_api_requests_busy_total",
       "requests to the HTTP API refused after waiting 10 s for their turn", busy_},
  };
}

caf::actor spawn_monitor(Loop& control, NodeState& node,
                         std::optional<net::ListeningSocket> socket) {
  return spawn_pinned<Monitor>(control, node, std::move(socket));
}

}  // namespace skald::actors
