#include "mqtt/broker/publishing/publish_admission.h"

#include <algorithm>
#include <utility>

#include "mqtt/access/tenant/budget_guards.h"
#include "mqtt/broker/dispatch/stored_receivers.h"
#include "mqtt/state/inbox/keys.h"

namespace skald::broker {

namespace {

/// A full tenant's publish to more sessions than this is refused without asking them.
constexpr std::size_t kMostAsked = 256;
/// A session takes its own client's publishes up to this part of its share. A client that repeats a
/// refused publish after each CONNECT could otherwise never drain it.
constexpr std::uint64_t kOwnPercent = 112;

/// True if a backlog of this cost has reached the limit that an operator has set. It drops then,
/// and need not refuse. `each` is the cost of a message beyond its bytes.
bool is_at(queue::Share cap, tenant::Amount cost, tenant::Amount each) {
  const std::uint64_t messages = cost.memory / each.memory;
  return !cap.exceeds(cost.disk - std::min(cost.disk, messages * each.disk), messages);
}

}  // namespace

/// Returns the demand of the copies for sessions and queues.
[[gnu::always_inline]] inline Demand PublishAdmission::find_receivers(const Publish& publish) {
  const mqtt::PublicationView& publication = publish.publication;
  const codec::QoS qos = publication.info.qos;
  Demand demand{.publication = publication,
                .rules = rules_of(publish.origin),
                .is_resent = publish.is_resent};
  queues_.clear();
  inboxes_ = qos == codec::QoS::at_most_once ? nullptr : publish.only_inbox.get();
  if (!publish.only_inbox) {
    const dispatch::MatchEntry& entry =
        publish.match != nullptr ? *publish.match
                                 : loop_.dispatch.match(publication.tenant, publication.topic);
    inboxes_ = dispatch::storing_inboxes(entry, qos);
    parts_.appends.find_pipelines(publish, entry, queues_);
  }
  demand.queues = queues_.size();
  for (const QueueAppends::Pipeline* queue : queues_) {
    demand.queue_bytes += publish.bytes_in(queue->kind);
    demand.more.disk += tenant::key_bytes(queue->id);
    demand.is_delayed |= queue->kind == queue::Kind::delayed;
  }
  if (inboxes_ == nullptr) return demand;
  demand.is_fleet = inboxes_->is_fleet();
  if (demand.is_fleet) {
    demand.sessions = loop_.node.fleet.above;
    return demand;
  }
  const auto* own = inboxes_->own_of(publication.info.publisher.epoch);
  const bool skips_own =
      own != nullptr && (!own->instead || own->instead->qos == codec::QoS::at_most_once);
  no_local_ = skips_own ? &inboxes_->inboxes[own->inbox] : nullptr;
  for (const auto& one : inboxes_->inboxes) {
    if (!stores(one)) continue;
    ++demand.sessions;
    demand.more.disk +=
        tenant::key_bytes(one.inbox) + tenant::id_bytes(inboxes_->ids_of(one).size());
  }
  if (demand.sessions == 0) inboxes_ = nullptr;
  return demand;
}

Verdict PublishAdmission::judge(Publish& publish, Verdict::Step done) {
  Demand demand = find_receivers(publish);
  if (!publish.is_refusable()) return judge_parts(publish, demand);
  if (loop_.cannot_commit && publish.packet_id != 0)
    return Verdict::refuse(refusal_by_failed_disk());
  demand.retains = publish.retains;
  if (!demand.retains && demand.sessions + demand.queues == 0) {
    publish.grant.kind = Grant::Kind::admitted;  // a subscriber may come while it is held
    return {};
  }
  if (demand.is_fleet || demand.queues > 1) {
    if (Verdict transit = judge_transit(demand); !transit.admits()) return transit;
  }
  return loop_.accounts.admit(demand, publish.grant,
                              [&](const Grant&) { return judge_receivers(publish, done); });
}

/// For a publish that nobody would repeat: it is retained if there is room for that, and its copies
/// are stored if there is room for them.
Verdict PublishAdmission::judge_parts(Publish& publish, Demand& copies) {
  Grant retained;
  if (publish.retains) {
    const Verdict verdict =
        loop_.accounts.admit({publish.publication, copies.rules, true}, retained);
    if (verdict.step == Verdict::Step::wait) return verdict;
    if (!verdict.admits()) parts_.held.do_not_retain(publish, *verdict.refusal);
  }
  if (copies.sessions + copies.queues > 0) {
    if (copies.rules.waits) copies.rules = at_qos_0(copies.rules);
    const Verdict::Step step = loop_.accounts.admit(copies, publish.grant).step;
    if (step != Verdict::Step::admit) {
      publish.grant.kind = step == Verdict::Step::wait || loop_.cannot_commit
                               ? Grant::Kind::too_fast
                               : Grant::Kind::no_room;
    }
  }
  if (retained.reservation) publish.grant.reservation.merge(std::move(retained.reservation));
  return {};
}

/// Judges the memory that the copies need on their way (LoopState::transit_memory).
Verdict PublishAdmission::judge_transit(const Demand& demand) {
  const std::string_view tenant = demand.publication.tenant;
  if (demand.is_fleet && !parts_.inserts.has_room_for_fleet(tenant))
    return Verdict::refuse(
        refusal_by("limit of waiting messages to fleets", tenant_holder(tenant)));
  if (demand.queues <= 1) return {};
  const std::uint64_t copies = demand.queue_bytes - demand.publication.size_bytes();
  const std::uint64_t share = parts_.appends.transit_share(tenant);
  if (copies > share) {
    // A delayed message has been acknowledged, so it waits for more memory or fewer queues.
    return Verdict::refuse(
        refusal_by("transit_memory for copies to queues", tenant_holder(tenant),
                   loop_.transit_memory.held() == 0 && !demand.rules.comes_again));
  }
  return {loop_.accounts.under_way(tenant).disk + copies > share ? Verdict::Step::wait
                                                                 : Verdict::Step::admit};
}

[[gnu::always_inline]] inline Verdict PublishAdmission::judge_receivers(const Publish& publish,
                                                                        Verdict::Step done) {
  const std::string_view tenant = publish.publication.tenant;
  if (!loop_.accounts.full_backlogs(tenant).empty()) [[unlikely]] {
    if (RefusalRef why = refusal_by_backlog(publish)) return Verdict::refuse(std::move(why));
  }
  Verdict::Step step = Verdict::Step::admit;
  // For a full tenant, each session must be connected, and keep up.
  if (publish.grant.kind == Grant::Kind::passes && inboxes_ != nullptr &&
      done != Verdict::Step::ask_all && SKALD_GUARD(budget::Guard::kAbsentRefuses)) {
    if (!may_ask_sessions(tenant)) return Verdict::refuse(refusal_by_share(tenant_holder(tenant)));
    step = Verdict::Step::ask_all;
  }
  for (QueueAppends::Pipeline* queue : queues_) {
    Verdict verdict = parts_.appends.judge(*queue, publish, done != Verdict::Step::wait);
    if (verdict.step == Verdict::Step::refuse) return verdict;
    step = std::max(step, verdict.step);
  }
  if (step == Verdict::Step::ask_all) return {step, refusal_by_share(tenant_holder(tenant))};
  if (step != Verdict::Step::admit) return {step};
  return parts_.appends.spend_fan_out(publish, queues_);
}

/// Null unless a session or group that would get the message has reached its share.
RefusalRef PublishAdmission::refusal_by_backlog(const Publish& publish) const {
  if (!SKALD_GUARD(budget::Guard::kFullSessionRefuses)) return nullptr;
  const mqtt::PublicationView& publication = publish.publication;
  // A clear makes room, so no subscriber may stand in its way.
  if (publish.retains && publication.payload.empty()) return nullptr;
  for (const auto& [inbox, percent, cost] : loop_.accounts.full_backlogs(publication.tenant)) {
    if (queue::is_queue(inbox)) {
      const std::string id = queue::id_of_inbox(inbox);
      if (std::ranges::contains(queues_, id, &QueueAppends::Pipeline::id) &&
          !is_at({.bytes = parts_.appends.group_bytes()}, cost, tenant::kQueueMessage))
        return refusal_by_share(queue_holder(id));
    } else if (inboxes_ != nullptr &&
               (percent >= kOwnPercent || inbox != publish.author.client_id) &&
               loop_.dispatch.would_store(*inboxes_, inbox, publication) &&
               !is_at(cap_of(parts_.limits.of(publication.tenant)), cost,
                      tenant::kSessionMessage)) {
      return refusal_by_share(session_holder(inbox));
    }
  }
  return nullptr;
}

bool PublishAdmission::may_ask_sessions(std::string_view tenant) const {
  if (inboxes_->is_fleet() || inboxes_->inboxes.size() > kMostAsked) return false;
  return std::ranges::none_of(inboxes_->inboxes, [&](const auto& one) {
    const inbox::Name name{std::string(tenant), std::string(one.inbox)};
    return stores(one) && blocked_.contains(inbox::name_hash(name));
  });
}

std::size_t PublishAdmission::ask(const Publish& publish, Verdict::Step step,
                                  const std::function<void(bool)>& answered) {
  if (step == Verdict::Step::wait) return 0;
  const Demand demand = find_receivers(publish);
  for (QueueAppends::Pipeline* queue : queues_)
    parts_.appends.ask(*queue, [answered] { answered(true); });
  if (step != Verdict::Step::ask_all) return demand.queues;
  for (const auto& one : inboxes_->inboxes) {
    if (!stores(one)) continue;
    const inbox::Name name{std::string(publish.publication.tenant), std::string(one.inbox)};
    const auto take = [this, answered,
                       hash = inbox::name_hash(name)](const inbox::OperationResult& answer) {
      if (answer.result == inbox::Result::full) blocked_.insert(hash);
      answered(answer.result != inbox::Result::full);
    };
    parts_.inbox.submit(inbox::Probe{name}, QueueWait{take});
  }
  return demand.queues + demand.sessions;
}

RefusalRef PublishAdmission::why_overdue(const Publish& publish, Verdict::Step step) {
  if (step == Verdict::Step::wait) {
    return refusal("the publish has timed out: " + tenant_holder(publish.publication.tenant) +
                       " writes faster than its room allows, or a disk is slow",
                   Refusal::Kind::timeout);
  }
  find_receivers(publish);
  const auto silent = std::ranges::find_if(queues_, [](const auto* one) { return one->calls > 0; });
  return timeout_of(silent == queues_.end() ? InboxInserts::kHolder : queue_holder((*silent)->id));
}

}  // namespace skald::broker
