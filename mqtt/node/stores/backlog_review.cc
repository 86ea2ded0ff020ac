#include "mqtt/node/stores/backlog_review.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "config/base/units.h"
#include "config/problems/kinds.h"
#include "mqtt/access/tenant/outlook.h"
#include "mqtt/state/queue/names.h"

namespace skald::stores {
namespace {

// Percentages of a backlog's share.
constexpr std::uint64_t kWatchedPercent = 33;
constexpr std::uint64_t kWarnedPercent = 50;
/// Nodes round their reports, so another one may refuse a little before this one would.
constexpr std::uint64_t kCutOffPercent = 96;

constexpr mqtt::TimeMs kLookMs = 1000;
/// A full tenant ends a session that has just become overdue after this long.
constexpr std::uint64_t kLastResortS = 20;
/// After sessions with this part of its bytes have ended, it waits again, for their room.
constexpr std::uint64_t kEndedPart = 64;
constexpr std::size_t kEndedAtOnce = 256;

bool is_full(const tenant::Room& room) {
  const auto is_used_up = [&room](std::uint64_t tenant::Amount::* budget) {
    return tenant::is_used_up(room.held.*budget, room.held.*budget + room.share.*budget);
  };
  return is_used_up(&tenant::Amount::disk) || is_used_up(&tenant::Amount::memory);
}

}  // namespace

std::vector<inbox::Operation> BacklogReview::step(inbox::StateMachine& machine, mqtt::TimeMs now_ms,
                                                  bool leads) {
  std::vector<inbox::Operation> found;
  watched_.merge(machine.take_large());
  std::erase_if(watched_, [&](const std::string& prefix) {
    const inbox::Name name = inbox::name_of(prefix);
    const Backlog backlog = machine.backlog(prefix, now_ms).value_or(Backlog{});
    const std::uint64_t percent =
        budgets_.room(name.tenant, tenant::Place::inboxes).percent_used_by(backlog.cost);
    const bool stays = percent >= kWatchedPercent || backlog.state >= Backlog::State::cut_off;
    // A forgotten one refuses nothing, not even in the moment before it is cut off.
    const bool may_refuse = stays && backlog.state == Backlog::State::wanted;
    budgets_.set_backlog(name.tenant, name.client_id, may_refuse ? backlog.cost : tenant::Amount{});
    if (leads) judge(name, backlog, percent, now_ms, found);
    return !stays;
  });
  if (!leads || !machine.table().has_overdue()) {
    full_since_.clear();
  } else if (now_ms >= next_look_ms_) {
    next_look_ms_ = now_ms + kLookMs;
    end_overdue(machine, now_ms, found);
  }
  return found;
}

void BacklogReview::take_back() {
  for (const std::string& prefix : std::exchange(watched_, {})) {
    const inbox::Name name = inbox::name_of(prefix);
    budgets_.set_backlog(name.tenant, name.client_id, {});
  }
}

void BacklogReview::judge(const inbox::Name& name, const Backlog& backlog, std::uint64_t percent,
                          mqtt::TimeMs now_ms, std::vector<inbox::Operation>& found) {
  const bool is_group = queue::is_queue(name.client_id);
  const bool cuts = backlog.state == Backlog::State::forgotten && percent >= kCutOffPercent;
  if (cuts && is_group) found.emplace_back(inbox::QueueCall{name, queue::CutOff{}});
  if (cuts && !is_group) found.emplace_back(inbox::CutOff{name});
  if (backlog.state == Backlog::State::drained) found.emplace_back(inbox::EndIdle{name});

  const std::string_view subject = is_group ? queue::name_in(name.client_id) : name.client_id;
  const auto size = [&] {
    return fmt::format("the {} holds {} messages of {}", is_group ? "group" : "session",
                       backlog.messages, size_text(backlog.bytes));
  };
  if (cuts || backlog.state >= Backlog::State::cut_off) {
    symptoms_.add(problem::Kind::cut_off, name.tenant, subject, [&] {
      const mqtt::TimeMs gap_ms = cuts ? 0 : now_ms - std::min(now_ms, backlog.cut_off_ms);
      return fmt::format("{}, and has missed all new ones for {}", size(),
                         duration_text(gap_ms / 1000));
    });
  } else if (percent >= kWarnedPercent) {
    symptoms_.add(problem::Kind::backlog_grows, name.tenant, subject, [&] {
      return fmt::format("{}, which is {} % of its share", size(),
                         std::min<std::uint64_t>(percent, 100));
    });
  }
}

/// The longest absent go first, in all ranges together: a session that has been away twice as long
/// ends after half of the time for which its tenant is full.
void BacklogReview::end_overdue(const inbox::StateMachine& machine, mqtt::TimeMs now_ms,
                                std::vector<inbox::Operation>& found) {
  const auto before = std::exchange(full_since_, {});
  std::map<std::string, tenant::Amount, std::less<>> wanted;  // the room to make, by tenant
  for (const auto& [tenant, usage] : machine.usages()) {
    if (usage.persistent == 0) continue;
    const tenant::Room room = budgets_.room(tenant, tenant::Place::inboxes);
    if (!is_full(room)) continue;
    full_since_[tenant] = before.contains(tenant) ? before.at(tenant) : now_ms;
    wanted[tenant] = {room.held.disk / kEndedPart, room.held.memory / kEndedPart};
  }
  if (wanted.empty()) return;
  machine.table().visit_overdue([&](const inbox::Session& session) {
    inbox::Name name = inbox::name_of(session.key());
    const auto full = full_since_.find(name.tenant);
    if (full == full_since_.end() || found.size() >= kEndedAtOnce) return;
    const std::uint64_t absent_s = (now_ms - std::min(now_ms, session.left_ms)) / 1000;
    const std::uint64_t full_s = (now_ms - std::min(now_ms, full->second)) / 1000;
    if (absent_s * full_s < inbox::kUsualExpiryS * kLastResortS) return;
    const inbox::Traffic& traffic = session.inbox->traffic();
    tenant::Amount& left = wanted[name.tenant];
    left -= tenant::kSession + tenant::kDiskByte * traffic.counted_bytes +
            tenant::kSessionMessage * traffic.counted_messages;
    if (left.disk == 0 || left.memory == 0) full->second = now_ms;
    found.emplace_back(inbox::EndIdle{std::move(name)});
  });
}

}  // namespace skald::stores
