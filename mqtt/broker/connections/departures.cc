#include "mqtt/broker/connections/departures.h"

#include <algorithm>
#include <utility>

#include "config/base/release.h"
#include "mqtt/broker/connections/connection.h"
#include "mqtt/state/inbox/takeover_loop.h"

namespace skald::broker {

void Departures::published(std::uint64_t session, std::uint16_t accepted, std::uint64_t sequence) {
  const inbox::Detach* detach = sequencer_.waiting(session);
  if (detach != nullptr && accepted != 0) {
    inbox_.submit(inbox::HandedOut{detach->name, detach->incarnation, accepted, sequence});
  }
  release(session);
}

void Departures::evict(const inbox::Evict& evict, std::optional<Displaced> displaced) {
  const std::uint64_t session = evict.owner.session;
  const bool connected = displaced.has_value();
  if (connected && displaced_.insert_or_assign(session, std::move(*displaced)).second) {
    displaced_line_.push_back(session);
    if (displaced_line_.size() > kMaxDisplaced) {
      displaced_.erase(displaced_line_.front());
      displaced_line_.pop_front();
    }
  }
  carry_out(session, sequencer_.evict(session, evict.to, connected));
}

void Departures::await_detach(Connection& connection) {
  awaiting_[connection.session_id] = {
      .connection = &connection,
      .will = !connection.may_cancel_will() && SKALD_GUARD(Guard::kGoodbyeAfterWill)};
}

void Departures::disconnected_late(const Connection& connection, bool is_clean) {
  const auto why = is_clean ? inbox::Detach::Why::clean : inbox::Detach::Why::broken;
  if (sequencer_.amend(connection.session_id, why) ||
      !allows(loop_.node.shared.level(), Feature::late_disconnect))
    return;
  const session::Session& session = connection.session();
  inbox::Detach detach;
  detach.name = {connection.identity()->tenant, session.client_id()};
  detach.incarnation = connection.incarnation;
  detach.why = why;
  if (session.persistent()) detach.sent_up_to = session.sent_up_to();
  inbox_.submit(std::move(detach));
}

void Departures::settled(std::uint64_t session) { stop_awaiting(session, &Awaiting::will); }

void Departures::stop_awaiting(std::uint64_t session, bool Awaiting::* what) {
  const auto found = awaiting_.find(session);
  if (found == awaiting_.end()) return;
  found->second.*what = false;
  if (found->second.detach || found->second.will) return;
  awaiting_.extract(found).mapped().connection->say_goodbye();
}

void Departures::completed(const DetachWait& wait, const inbox::Completion& completion) {
  carry_out(wait.session, sequencer_.detached(wait.session));
  // No Settled follows a Detach that was refused.
  if (completion.result.result != inbox::Result::done) settled(wait.session);
  stop_awaiting(wait.session, &Awaiting::detach);
}

void Departures::in_a_row(std::uint64_t session, std::uint16_t takeovers) {
  const auto found = displaced_.find(session);
  if (found == displaced_.end()) return;
  found->second.takeovers = std::max(found->second.takeovers, inbox::takeovers_in_a_row(takeovers));
}

void Departures::carry_out(std::uint64_t session, inbox::DetachSequencer::Next next) {
  if (next.detach) {
    inbox::InMemorySessions* in_memory_sessions = loop_.node.in_memory_sessions;
    if (in_memory_sessions != nullptr && in_memory_sessions->detach(next.detach->name, session)) {
      return carry_out(session, sequencer_.detached(session));
    }
    inbox_.submit(std::move(*next.detach), DetachWait{session});
  }
  if (next.gone_for.empty()) return;
  const auto found = displaced_.find(session);
  const Displaced displaced = found == displaced_.end() ? Displaced{} : found->second;
  for (const inbox::Owner& owner : next.gone_for) {
    loop_.ready.gone_for.push_back(
        {owner, displaced.address, displaced.takeovers, displaced.rivals});
  }
}

}  // namespace skald::broker
