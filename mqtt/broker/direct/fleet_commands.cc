#include "mqtt/broker/direct/fleet_commands.h"

#include <algorithm>

#include "config/keys.h"
#include "mqtt/broker/loop/loop_state.h"

namespace skald::broker {

namespace {

using ReceiptResult = inbox::ReceiptAnswer::Result;

/// Replaces each `%c`. Fails if the id would add a level or a wildcard, as in the rules of a role.
bool fill_in_client(std::string& name, const std::string& id) {
  for (std::size_t at = 0; (at = name.find("%c", at)) != name.npos; at += id.size()) {
    if (id.find_first_of("/+#") != id.npos || (at == 0 && id.starts_with('$'))) return false;
    if (name.replace(at, 2, id).size() > UINT16_MAX) return false;
  }
  return true;
}

}  // namespace

void FleetCommands::run(Order order, Done done) {
  jobs_.push_back({std::move(order), std::move(done), loop_.now_ms});
  look(jobs_.back());
}

ReceiptCalls::Done FleetCommands::heard_by(Job& job,
                                           std::function<void(const inbox::ReceiptAnswer&)> take) {
  ++job.open;
  return [this, &job, take = std::move(take)](const Result<inbox::ReceiptAnswer>& answer) {
    --job.open;
    if (!answer) return void(job.status = answer.error());
    take(*answer);
    call_clients(job);
  };
}

void FleetCommands::look(Job& job) {
  const bool cancels = job.order.rate == 0;
  const auto take = [&job, cancels](const inbox::ReceiptAnswer& answer) {
    job.is_cancelled = !cancels && answer.result == ReceiptResult::done;
    if (job.is_cancelled) {
      job.order.clients.resize(std::exchange(job.counts.handled, 0));
      job.order.rate = 0;
    }
    if (job.is_cancelled || job.stage == Job::Stage::first_look) job.stage = Job::Stage::clients;
  };
  calls_.ask({{job.order.tenant, std::string(inbox::kWholeFleet)}, job.order.message.id, cancels},
             0, heard_by(job, take), {{}, true});
}

bool FleetCommands::has_more(const Job& job) const {
  constexpr mqtt::TimeMs kWorkMs = 2000;
  const bool has_time =
      job.order.rate == 0 || job.counts.handled == 0 || loop_.now_ms < job.began_ms + kWorkMs;
  return job.status && job.stage == Job::Stage::clients && has_time &&
         job.counts.handled < job.order.clients.size();
}

bool FleetCommands::is_early(const Job& job) const {
  return job.order.rate != 0 &&
         loop_.now_ms < job.began_ms + 1000 * job.counts.handled / job.order.rate;
}

void FleetCommands::call_clients(Job& job) {
  constexpr std::size_t kOpenBytes = 1 << 20, kCallBytes = 4096;
  const auto count = [&job](const inbox::ReceiptAnswer& answer) {
    using Fate = inbox::Receipt::Outcome;
    job.counts.done += answer.result == ReceiptResult::done;
    if (answer.result != ReceiptResult::repeated) return;
    const Fate earlier = answer.receipts.at(0).outcome;
    if (earlier > Fate::in_doubt || earlier == Fate::rejected) return;
    ++job.counts.repeated;
    job.counts.unacknowledged += earlier != Fate::acknowledged;
  };
  const std::size_t bytes = job.order.message.payload.size() + job.order.message.properties.size();
  while (has_more(job) && !is_early(job) && job.open * (kCallBytes + bytes) < kOpenBytes) {
    const inbox::Name client{job.order.tenant, job.order.clients[job.counts.handled++]};
    ReceiptCalls::Message message = job.order.message;
    if (job.order.rate == 0) {
      calls_.ask({client, message.id, true}, 0, heard_by(job, count), {{}, true});
    } else if (fill_in_client(message.topic, client.client_id) &&
               fill_in_client(message.response_topic, client.client_id)) {
      // Otherwise the receipt of another message would count in this one's sum.
      const auto checked = [heard = heard_by(job, count), name = message.topic,
                            id = client.client_id](const Result<inbox::ReceiptAnswer>& answer) {
        if (!answer || answer->receipts.empty() || answer->receipts[0].topic == name)
          return heard(answer);
        heard(Error{"for the client " + config::quoted(id) +
                    ", this id belongs to a message of another topic"});
      };
      calls_.send(client, std::move(message), 0, checked, {{}, true});
    }
  }
}

bool FleetCommands::is_over(Job& job) {
  call_clients(job);
  if (job.open > 0 || has_more(job) || is_early(job)) return false;
  if (job.status && job.order.rate != 0 &&
      std::exchange(job.stage, Job::Stage::last_look) == Job::Stage::clients) {
    look(job);
    return false;
  }
  if (job.status && job.is_cancelled)
    job.status = Error{"this id was cancelled; a new command needs another one"};
  job.status ? job.done(job.counts) : job.done(job.status.error());
  return true;
}

void FleetCommands::tick() {
  jobs_.remove_if([this](Job& job) { return is_over(job); });
}

}  // namespace skald::broker
