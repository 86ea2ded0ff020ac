#include "actors/sink/sinks.h"

#include <algorithm>

#include "actors/process/clock.h"
#include "actors/process/log.h"
#include "actors/sink/sink_thread.h"
#include "config/base/utf8.h"
#include "config/keys.h"
#include "mqtt/connectors/sink/preview.h"

namespace skald::actors {

namespace {

constexpr int kThreadEndMs = 2000;
/// With kThreadEndMs, this stays below the 10 s after which Docker kills a container.
constexpr int kLastBatchMs = 6000;

/// Removes the sinks whose threads end within this time.
void await_ends(std::vector<std::shared_ptr<SinkThread>>& sinks, int wait_ms) {
  const auto until = std::chrono::steady_clock::now() + std::chrono::milliseconds(wait_ms);
  std::erase_if(sinks, [until](const auto& sink) { return sink->await_end(until); });
}

}  // namespace

void Sinks::stop(bool is_patient) {
  set({}, {});
  if (is_patient) await_ends(finishing_, kLastBatchMs);
  for (const auto& sink : finishing_) sink->cancel();
  await_ends(finishing_, kThreadEndMs);
  finishing_.clear();
}

void Sinks::set(const config::Options& options, const SinkHost& host) {
  auto ending = std::exchange(all_, {});
  for (const config::SinkOptions& wanted : options.sinks) {
    const auto running = ending.find(wanted.name);
    if (running != ending.end() && running->second->has(wanted))
      all_.insert(ending.extract(running));
  }
  await_ends(finishing_, 0);
  std::vector<std::shared_ptr<SinkThread>> busy;
  for (const auto& [name, sink] : ending) busy.emplace_back(sink)->begin_stop();
  await_ends(busy, kThreadEndMs);
  finishing_.append_range(busy);
  for (const auto& [name, sink] : ending) sink->finish_stop();
  for (const config::SinkOptions& wanted : options.sinks) {
    if (!all_.contains(wanted.name))
      (all_[wanted.name] = std::make_shared<SinkThread>(wanted, host))->start();
  }
  for (const auto& [name, sink] : ending) {
    if (all_.contains(name) || host.status == nullptr) continue;
    log_warning(
        "sink {0} has ended; its queue keeps its messages, and gets no new ones from this node; "
        "`skald ctl undeclare sink:{0}` deletes it",
        name);
  }
}

Result<std::string> test_sink(const config::Options& options, const admin::SinkCommand& command) {
  const std::string& name = command.name;
  const auto found = std::ranges::find(options.sinks, name, &config::SinkOptions::name);
  if (found == options.sinks.end() && !name.empty())
    return Error{"this node has no sink " + config::quoted(name) + "; `sinks` lists them"};
  if (!command.topic.empty()) {
    const std::optional<std::string> payload =
        command.hex ? sink::from_hex(command.payload) : command.payload;
    if (!payload) return Error{"with --hex, the payload must be pairs of hexadecimal digits"};
    config::SinkOptions trial =
        name.empty() ? config::SinkOptions{.filter = command.topic} : *found;
    if (!command.select.empty()) trial.select = command.select;
    SKALD_RETURN_IF_ERROR(sink::set_keys(trial, command.with));
    return sink::preview(trial, command.topic, *payload, Clock::wall_ms());
  }
  config::SinkOptions brief = *found;
  brief.timeout_ms = std::min(brief.timeout_ms, 4000U);
  auto target = Target::make(brief, [] { return true; });
  SKALD_RETURN_IF_ERROR(target);
  const sink::Outcome outcome = (*target)->test();
  const std::string words =
      config::escaped(whole_characters(outcome.full_text(), sink::Sink::kReasonBytes));
  if (outcome.kind != sink::Outcome::Kind::taken) return Error{words};
  return words;
}

}  // namespace skald::actors
