#include "mqtt/state/inbox/session_table.h"

#include <algorithm>
#include <cstring>
#include <new>

#include "config/base/assert.h"
#include "mqtt/state/inbox/keys.h"

namespace skald::inbox {

const Traffic Inbox::kNoTraffic{};

void Inbox::shrink() {
  const Traffic& now = traffic();
  if (now.messages.empty() && now.received.empty() && now.accepted.empty() &&
      now.publishers.empty() && !now.positions)
    traffic_.reset();
}

Session* SessionTable::find(std::uint64_t hash, std::string_view key) const {
  const auto found = sessions_.find(SessionOrder::Probe{hash, key});
  return found == sessions_.end() ? nullptr : found->session;
}

Session& SessionTable::add(std::uint64_t hash, std::string_view key, std::string_view user) {
  void* memory = ::operator new(sizeof(Session) + key.size() + user.size());
  auto* session = new (memory) Session;
  char* bytes = reinterpret_cast<char*>(session + 1);
  std::memcpy(bytes, key.data(), key.size());
  if (!user.empty()) std::memcpy(bytes + key.size(), user.data(), user.size());
  session->hash = hash;
  session->key_size = static_cast<std::uint32_t>(key.size());
  session->user_size = static_cast<std::uint16_t>(user.size());
  const bool is_new = sessions_.insert({hash, session}).second;
  SKALD_ASSERT(is_new);
  return *session;
}

void SessionTable::destroy(Session* session) {
  session->~Session();
  ::operator delete(session);
}

void SessionTable::remove(Session& session) {
  set_owner(session, std::nullopt);
  set_deadlines(session, 0, 0);
  sessions_.erase(SessionEntry{session.hash, &session});
  destroy(&session);
}

void SessionTable::clear() {
  deadlines_.clear();
  sweeps_.clear();
  overdue_.clear();
  epochs_.clear();
  for (const SessionEntry& entry : sessions_) destroy(entry.session);
  sessions_.clear();
  free_aside(aside_.size(), [](const Session&) {});
}

void SessionTable::set_aside(absl::FunctionRef<bool(std::uint64_t)> leaves) {
  const auto is_leaving = [leaves](const SessionEntry& entry) { return leaves(entry.hash); };
  for (const SessionEntry& entry : sessions_) {
    if (is_leaving(entry)) aside_.push_back(entry.session);
  }
  absl::erase_if(sessions_, is_leaving);
  absl::erase_if(deadlines_, [&](const Deadline& one) { return is_leaving(one.entry); });
  absl::erase_if(sweeps_, [&](const Deadline& one) { return is_leaving(one.entry); });
  absl::erase_if(overdue_, [&](const Deadline& one) { return is_leaving(one.entry); });
  for (auto& [epoch, online] : epochs_) absl::erase_if(online.sessions, is_leaving);
  std::erase_if(epochs_, [](const auto& one) { return one.second.sessions.empty(); });
}

void SessionTable::free_aside(std::size_t count, absl::FunctionRef<void(const Session&)> look) {
  for (; count > 0 && !aside_.empty(); --count) {
    look(*aside_.back());
    destroy(aside_.back());
    aside_.pop_back();
  }
  if (aside_.empty()) aside_.shrink_to_fit();
}

void SessionTable::set_owner(Session& session, const std::optional<Owner>& owner) {
  const SessionEntry entry{session.hash, &session};
  if (session.epoch != nullptr) {
    session.epoch->sessions.erase(entry);
    if (session.epoch->sessions.empty()) epochs_.erase(session.epoch->epoch);
    session.epoch = nullptr;
  }
  if (!owner) return;
  EpochSessions& epoch = epochs_[owner->epoch];
  epoch.epoch = owner->epoch;
  epoch.sessions.insert(entry);
  session.epoch = &epoch;
  session.owner_session = owner->session;
}

std::optional<Owner> SessionTable::owner_of(const Session& session) const {
  if (!session.online()) return std::nullopt;
  return Owner{.epoch = session.epoch->epoch, .session = session.owner_session};
}

std::uint64_t SessionTable::due_us(const Session& session) {
  const std::uint64_t end = session.inbox == nullptr ? 0 : session.inbox->end_due_us;
  if (session.will_due_us == 0) return end;
  return end == 0 ? session.will_due_us : std::min(end, session.will_due_us);
}

void SessionTable::set_deadlines(Session& session, std::uint64_t will_due_us,
                                 std::uint64_t end_due_us) {
  const SessionEntry entry{session.hash, &session};
  const std::uint64_t before = due_us(session);
  session.will_due_us = will_due_us;
  if (session.inbox != nullptr) session.inbox->end_due_us = end_due_us;
  if (session.inbox != nullptr && session.inbox->idle.is_overdue) {
    session.inbox->idle.is_overdue = end_due_us != 0;
    const Deadline left{session.left_ms, entry};
    end_due_us != 0 ? void(overdue_.insert(left)) : void(overdue_.erase(left));
  }
  const std::uint64_t after = due_us(session);
  if (before == after) return;
  if (before != 0) deadlines_.erase(Deadline{before, entry});
  if (after != 0) deadlines_.insert(Deadline{after, entry});
}

std::optional<std::uint64_t> SessionTable::next_due_us() const {
  if (deadlines_.empty()) return std::nullopt;
  return deadlines_.begin()->due_us;
}

Session* SessionTable::first_due(std::uint64_t now_us) const {
  if (deadlines_.empty() || deadlines_.begin()->due_us > now_us) return nullptr;
  return deadlines_.begin()->entry.session;
}

void SessionTable::set_sweep(Session& session, std::uint64_t sweep_us) {
  const SessionEntry entry{session.hash, &session};
  std::uint64_t& planned_us = session.inbox->edit_traffic().expiring->sweep_us;
  if (planned_us == sweep_us) return;
  if (planned_us != 0) sweeps_.erase(Deadline{planned_us, entry});
  if (sweep_us != 0) sweeps_.insert(Deadline{sweep_us, entry});
  planned_us = sweep_us;
}

std::optional<std::uint64_t> SessionTable::next_sweep_us() const {
  if (sweeps_.empty()) return std::nullopt;
  return sweeps_.begin()->due_us;
}

Session* SessionTable::first_to_sweep(std::uint64_t now_us) const {
  if (sweeps_.empty() || sweeps_.begin()->due_us > now_us) return nullptr;
  return sweeps_.begin()->entry.session;
}

Session* SessionTable::first_of(LivenessEpoch epoch, std::uint8_t byte) const {
  const auto found = epochs_.find(epoch);
  if (found == epochs_.end()) return nullptr;
  const SessionSet& sessions = found->second.sessions;
  const auto first = sessions.lower_bound(SessionOrder::Probe{std::uint64_t{byte} << 56, {}});
  return first == sessions.end() ? nullptr : first->session;
}

}  // namespace skald::inbox
