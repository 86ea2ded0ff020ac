#include "mqtt/broker/queues/inherited_jobs.h"

#include "mqtt/state/queue/block.h"
#include "mqtt/state/queue/dead_letter.h"

namespace skald::broker {

void InheritedJobs::sent(const Connection& client, const inbox::Message& message) {
  const std::string_view tenant = client.session().tenant();
  tenant::Pool::Holder& memory = memory_.of(tenant);
  if (memory.room() > 0 && loop_.dispatch.declared(tenant, message.shared_group) != nullptr &&
      jobs_.try_emplace({client.session_id, message.seq}, message).second)
    memory.add(message.publication->size_bytes());
}

const inbox::Message* InheritedJobs::find(const Connection& client, inbox::Seq seq) const {
  const auto found = jobs_.find({client.session_id, seq});
  return found == jobs_.end() ? nullptr : &found->second;
}

void InheritedJobs::refused(const Connection& client, const inbox::Message& job) {
  mqtt::PublicationView message = mqtt::PublicationView::of(job.publication);
  const dist::QueueReceiver* target = loop_.dispatch.declared(message.tenant, job.shared_group);
  if (target == nullptr || target->queue != queue::id_of(job.shared_group, job.shared_filter))
    return;
  std::string properties;
  const auto& subscriptions = client.persistent->subscriptions;
  if (subscriptions.contains(target->queue) &&
      !subscriptions.contains(queue::subscription_of(target->queue, {{}, true}))) {
    const std::string dead_letters = target->dead_letters;
    target = dead_letters.empty() ? nullptr : loop_.dispatch.declared(message.tenant, dead_letters);
    if (target == nullptr || message.info.marks == queue::kMarksMax) return;
    queue::mark(message, properties, job.shared_group,
                queue::kReasons[static_cast<int>(queue::Reason::rejected)]);
  }
  queue::Append append{.route = target->incarnation, .room = queue::Append::Room::admitted};
  queue::add_message(append, message);
  calls_.call(message.tenant, target->queue, std::move(append));
}

void InheritedJobs::tick() {
  std::erase_if(jobs_, [this](const auto& one) {
    const auto& [key, job] = one;
    const session::Session* session = loop_.dispatch.find(key.first);
    if (session != nullptr && (!session->has_received(job.seq) || session->has_finished()))
      return false;
    memory_.of(job.publication->tenant()).remove(job.publication->size_bytes());
    return true;
  });
}

}  // namespace skald::broker
