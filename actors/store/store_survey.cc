// The inbox store's part of the answers to operators: persistent sessions of the ranges that it
// leads, and requests that wait. It looks at kAtOnce sessions in one go.
#include <algorithm>
#include <utility>

#include "actors/loop/loop_survey.h"
#include "actors/store/replica_actor.h"
#include "actors/store/store_actor.h"
#include "config/base/hex.h"

namespace skald::actors {

namespace {

constexpr std::size_t kAtOnce = 200;
constexpr std::size_t kIdDigits = 16;
constexpr std::uint64_t kLongWaitMs = 1000;
constexpr std::uint32_t kFetchBytes = 1 << 20;

admin::ClientSeen describe_stored(const inbox::Session& session) {
  admin::ClientSeen seen;
  const inbox::Name name = inbox::name_of(session.key());
  seen.name = {name.tenant, name.client_id};
  seen.user = session.user();
  seen.persistent = true;
  seen.expires_s = session.expiry_s;
  seen.subscriptions = session.inbox->subscriptions.size();
  seen.queued = session.inbox->messages.size();
  seen.queued_bytes = session.inbox->counted_bytes;
  return seen;
}

bool fits(const admin::ListClients& question, const admin::ClientSeen& seen) {
  return (question.tenant.empty() || seen.name.tenant == question.tenant) &&
         seen.name.id.starts_with(question.prefix) && seen.name > question.after;
}

}  // namespace

/// `resume`: the id of a range, and the key of the last session there that was seen.
admin::Part StoreActor::part(const admin::ListClients& question, const std::string& resume) {
  admin::Clients found;
  // Clients that are away have no address.
  if (!question.address.empty() || !host_) return {std::move(found), {}};
  std::size_t seen = 0;
  for (const auto& [id, range] : host_->ranges()) {
    const std::string number = hex_id(id.value);
    const bool goes_on = resume.starts_with(number);
    if (!goes_on && number < resume) continue;
    if (!range->initialised() || range->needs_rebuild() || !range->leads_up_to_date()) continue;
    std::string last;
    const std::string_view after =
        goes_on ? std::string_view(resume).substr(kIdDigits) : std::string_view();
    inbox_of(*range).visit_sessions(after, [&](const inbox::Session& session) {
      if (seen++ == kAtOnce) return false;
      last = session.key();
      if (session.inbox == nullptr) return true;
      admin::ClientSeen one = describe_stored(session);
      if (fits(question, one)) found.clients.push_back(std::move(one));
      return true;
    });
    if (seen > kAtOnce) return {std::move(found), number + last};
  }
  return {std::move(found), {}};
}

const inbox::Session* StoreActor::find_stored(const admin::ClientName& name) {
  const inbox::Name known{name.tenant, name.id};
  range::Range* range = led_here(inbox::inbox_prefix(known));
  const inbox::Session* session = range == nullptr ? nullptr : inbox_of(*range).session(known);
  return session == nullptr || session->inbox == nullptr ? nullptr : session;
}

admin::Part StoreActor::part(const admin::ShowClient& question, const std::string&) {
  admin::ClientDetail found;
  const inbox::Session* session = find_stored(question.name);
  if (session == nullptr) return {std::move(found), {}};
  found.client.push_back(describe_stored(*session));
  const auto& all = session->inbox->subscriptions;
  for (auto one = all.upper_bound(question.after); one != all.end(); ++one) {
    if (found.subscriptions.size() > admin::rows_of(question.limit)) break;
    const codec::SubscriptionOptions& options = one->second.options;
    found.subscriptions.push_back({one->first, static_cast<std::uint64_t>(options.qos),
                                   one->second.id, options.no_local, options.retain_as_published});
  }
  return {std::move(found), {}};
}

admin::Part StoreActor::part(const admin::ShowQueue& question, const std::string&) {
  admin::Queue found;
  const inbox::Name name{question.name.tenant, question.name.id};
  if (find_stored(question.name) == nullptr) return {std::move(found), {}};
  found.found = true;
  const MessagesFetched fetched = broker::fetch_messages(
      {.name = name,
       .session = 0,
       .from = question.after + 1,
       .max_messages = static_cast<std::uint32_t>(admin::rows_of(question.limit)),
       .max_bytes = kFetchBytes},
      led_here(inbox::inbox_prefix(name)), data());
  for (const inbox::Message& message : fetched.messages) {
    admin::QueuedMessage& row = found.messages.emplace_back();
    row.seq = message.seq;
    row.qos = static_cast<std::uint64_t>(message.qos);
    describe(*message.publication, row);
  }
  found.more = !fetched.at_tail;
  return {std::move(found), {}};
}

/// Requests that another node has not answered.
admin::Part StoreActor::part(const admin::ListWaits& question, const std::string&) {
  admin::Waits found;
  for (const auto& [id, ask] : asks_) {
    const std::uint64_t waits_ms = now_ms_ - std::min(now_ms_, ask.since_ms);
    if (waits_ms < kLongWaitMs || ask.since_ms == 0) continue;
    if (found.waits.size() == admin::rows_of(question.limit)) break;
    found.waits.push_back(
        {node_.life.node, "request", std::string("to the store ") + name(), waits_ms,
         ask.at ? "node " + hex_id(ask.at.value) + " has not answered"
                : std::string("no majority of the range's copies has committed it")});
  }
  return {std::move(found), {}};
}

PartSeen StoreActor::survey(const PartWanted& wanted) {
  return std::visit(
      [&](const auto& one) -> PartSeen {
        if constexpr (requires { part(one, wanted.resume); }) {
          return {wanted.question, wanted.actor, part(one, wanted.resume)};
        }
        return {wanted.question, wanted.actor, {admin::Refused{}, {}}};
      },
      *wanted.what);
}

}  // namespace skald::actors
