#include "mqtt/broker/room/storage_accounts.h"

#include <algorithm>
#include <utility>

#include "mqtt/access/auth/role.h"
#include "mqtt/access/tenant/budget_guards.h"
#include "mqtt/access/tenant/user_rates.h"
#include "mqtt/state/inbox/client.h"
#include "mqtt/state/queue/cost.h"

namespace skald::broker {

using config::TenantKey;
using tenant::Amount;
using tenant::Place;
using Allowance = OriginRules::Allowance;

namespace {

/// Each loop may exceed a share by this much.
constexpr Amount kSmall = {1 << 20, 1 << 20};
/// A will, client id, filter or topic up to this size is not paced.
constexpr std::size_t kSmallRequestBytes = 2048;
constexpr TenantKey kSpaceTotal = TenantKey::total_persistent_session_space_bytes;
constexpr TenantKey kQueueTotal = TenantKey::total_queue_bytes;

/// The room that `cost` needs if each of `loops` admits as much at the same moment. Beyond kSmall,
/// disk counts twice, because the log and the tables have it at the same time.
Amount on_all(Amount cost, std::uint64_t loops) {
  if (!SKALD_GUARD(budget::Guard::kAllLoopsCount)) return cost;
  const Amount large = cost - kSmall;
  return cost + Amount{large.disk * (2 * loops - 1), large.memory * (loops - 1)};
}

/// True if `cost` fits into the share and its allowance, beside all that is under way.
bool fits_allowance(const StorageAccount& account, Amount cost, const tenant::Room& room) {
  return (account.under_way.cost + cost).fits(room.share + room.allowance);
}

/// The same for what cannot wait, and may come on all `loops` at once.
bool fits_burst(const StorageAccount& account, Amount cost, const tenant::Room& room,
                std::uint64_t loops) {
  return (fits_allowance(account, cost, room) &&
          on_all(account.under_way.cost + cost, loops).fits(room.certain + room.allowance)) ||
         !SKALD_GUARD(budget::Guard::kWillCharged);
}

/// True if `cost` fits into the share alone, however late measurements are, and even if each of
/// `loops` has as much under way as this one.
bool fits_certainly(const StorageAccount& account, Amount cost, const tenant::Room& room,
                    std::uint64_t loops) {
  return cost.fits(room.share) && (account.under_way.cost * loops + cost).fits(room.certain);
}

Verdict used_up(const StorageAccount& account) {
  return Verdict::refuse(refusal_by_share(tenant_holder(account.tenant)));
}

/// The share of a session or queue in its tenant's `room`. `each` is the cost of its messages.
queue::Share share_of(Amount room, Amount each) {
  return {tenant::kShareFactor * room.disk, tenant::kShareFactor * room.memory / each.memory};
}

void add_to(Reservation::Amounts& sum, const Reservation::Amounts& more) {
  sum.cost += more.cost;
  sum.retained += more.retained;
  sum.space_bytes += more.space_bytes;
  sum.queue_bytes += more.queue_bytes;
}

void release_totals(const StorageAccount& account, const Reservation::Amounts& amounts) {
  if (account.totals == nullptr) return;
  if (amounts.space_bytes > 0)
    account.totals->release(account.tenant, kSpaceTotal, amounts.space_bytes);
  if (amounts.queue_bytes > 0)
    account.totals->release(account.tenant, kQueueTotal, amounts.queue_bytes);
}

}  // namespace

// -- reservations and grants

void Reservation::add(StorageAccount& account, const Amounts& more) {
  if (std::exchange(account_, &account) == nullptr) amounts_ = {};
  add_to(amounts_, more);
  add_to(account.under_way, more);
}

void Reservation::merge(Reservation other) {
  if (!other) return;
  if (!*this) amounts_ = {};
  account_ = std::exchange(other.account_, nullptr);
  add_to(amounts_, other.amounts_);
}

void Reservation::release() {
  Amounts& sum = account_->under_way;
  sum.cost -= amounts_.cost;
  sum.retained -= amounts_.retained;
  sum.space_bytes -= amounts_.space_bytes;
  sum.queue_bytes -= amounts_.queue_bytes;
  account_->asked_ms = {};
  release_totals(*account_, amounts_);
}

/// As a tenant nears its share, the shares of its sessions go towards 0. A session that holds
/// little still drops nothing: the tenant becomes full instead, and publishers are refused.
queue::Share Grant::session_share() const {
  if (kind == Kind::passes) return queue::kNoShare;
  const queue::Share share = share_of(room, tenant::kSessionMessage);
  return {std::max(share.bytes, queue::kPassingBytes),
          std::max(share.messages, queue::kPassingMessages)};
}

bool Grant::covers(queue::Kind of_queue, std::uint64_t bytes, std::uint64_t messages) const {
  return kind < Kind::passes &&
         share_of(room, queue::cost_of_message(of_queue)).exceeds(bytes, messages);
}

// -- accounts

StorageAccount& StorageAccounts::find(std::string_view tenant) {
  auto found = accounts_.find(tenant);
  if (found == accounts_.end()) {
    found = accounts_.try_emplace(std::string(tenant)).first;
    found->second.tenant = found->first;
    if (!is_stopped_) found->second.totals = &node_.usage;
  }
  return *(last_ = &found->second);
}

void StorageAccounts::set(const config::Options& options) {
  for (auto& [name, account] : accounts_) account.max_space_bytes = account.max_queue_bytes = 0;
  for (const auto& one : options.tenants) {
    if (!one.settings.is_set(kSpaceTotal) && !one.settings.is_set(kQueueTotal)) continue;
    StorageAccount& account = of(one.name);
    account.max_space_bytes = one.settings.get(kSpaceTotal);
    account.max_queue_bytes = one.settings.get(kQueueTotal);
    account.max_fan_out = one.settings.get(TenantKey::max_persistent_fanout);
  }
}

void StorageAccounts::stop() {
  is_stopped_ = true;
  for (auto& [name, account] : accounts_) {
    release_totals(account, account.under_way);
    account.totals = nullptr;
  }
}

/// Asks the budgets at most once a millisecond, and again after each reservation that has ended.
[[gnu::always_inline]] inline const tenant::Room& StorageAccounts::room_of(StorageAccount& account,
                                                                           Place place) {
  const auto at = static_cast<std::size_t>(place);
  if (std::exchange(account.asked_ms[at], now_ms_) != now_ms_)
    account.rooms[at] = node_.budgets.room(account.tenant, place);
  return account.rooms[at];
}

std::shared_ptr<Reservation> StorageAccounts::reserve_for_command(std::string_view tenant,
                                                                  tenant::Amount cost) {
  if (!(cost + under_way(tenant)).fits(node_.budgets.room(tenant, tenant::Place::everywhere).share))
    return nullptr;
  const auto room = std::make_shared<Reservation>();
  reserve_anyway(tenant, cost, *room);
  return room;
}

void StorageAccounts::charge(std::string_view tenant, Amount before, Amount now) {
  node_.budgets.charge(tenant, before, now);
  of(tenant).asked_ms = {};
}

// -- messages

struct StorageAccounts::Cost {
  Cost(const Demand& demand, std::uint64_t all_loops)
      : loops(all_loops),
        bytes(demand.publication.size_bytes()),
        sessions(demand.sessions),
        queues(demand.queues),
        queue_bytes(demand.queue_bytes) {
    if (demand.retains && !demand.publication.payload.empty()) {
      retained = tenant::cost_of_retained(demand.publication.topic, bytes,
                                          demand.publication.payload.size());
      place = Place::everywhere;
    }
    added = copies = of_copies();
    if (demand.rules.moves) {
      if (queues > 0) {
        queue_bytes -= queue_bytes / queues;
        --queues;
      } else if (sessions > 0) {
        --sessions;
      }
      added = of_copies();
    }
    added += retained + demand.more;
    if (demand.is_delayed) added += queue::kDelayedMessage - tenant::kQueueMessage;
  }

  Amount of_copies() const {
    // The sessions of one hash byte share a large payload.
    const std::size_t payloads =
        bytes < inbox::kSharedFromBytes ? sessions : std::min<std::size_t>(sessions, 256);
    return tenant::kDiskByte * (bytes * payloads + queue_bytes) +
           tenant::kSessionMessage * sessions + tenant::kQueueMessage * queues;
  }

  std::uint64_t loops;
  std::size_t bytes;
  // These three are without the copy that only moves.
  std::size_t sessions;
  std::size_t queues;
  std::uint64_t queue_bytes;
  Place place = Place::inboxes;
  Amount retained;
  Amount copies;  // in all sessions and queues
  Amount added;   // by which the tenant grows
};

Verdict StorageAccounts::admit(const Demand& demand, Grant& grant, Receivers receivers) {
  const OriginRules& rules = demand.rules;
  StorageAccount& account = of(demand.publication.tenant);
  const Cost cost(demand, node_.all_loops());
  // A clear goes through the log, though nothing stays.
  const bool clears = demand.clears();
  if (((clears && rules.waits) || rules.pace == OriginRules::Pace::requests) &&
      !paces_request(account.tenant, cost.bytes, clears ? Place::everywhere : Place::inboxes))
    return {Verdict::Step::wait};
  if (clears && demand.sessions + demand.queues == 0) return {};
  if (cannot_commit_ && (rules.waits || !rules.comes_again))
    return Verdict::refuse(refusal_by_failed_disk());
  if (demand.retains && !rules.waits) return retain_at_once(account, demand, cost, grant);

  Verdict verdict = rules.waits ? judge_waiting(account, demand, cost, grant)
                                : judge_at_once(account, demand, cost, grant);
  if (!verdict.admits()) return verdict;
  const tenant::Room& room = room_of(account, cost.place);
  const bool is_paced = rules.pace == OriginRules::Pace::messages;
  if (is_paced && account.messages.is_exceeded(room, now_ms_)) return {Verdict::Step::wait};
  if (!demand.is_resent) {
    if (Verdict theirs = judge_limits(account, demand, cost, grant, receivers); !theirs.admits())
      return theirs;
  }
  if (rules.waits) grant.kind = Grant::Kind::admitted;
  if (is_paced)
    account.messages.count((cost.retained + cost.copies).disk, room, cost.loops, now_ms_);
  grant.reservation.add(account, {cost.added});
  return {};
}

RefusalRef StorageAccounts::spend_of_user(const auth::Identity& author, std::uint64_t bytes,
                                          std::uint64_t per_second) {
  if (node_.usage.spend_of_user(author.tenant, author.user, bytes, per_second, now_ms_))
    return nullptr;
  return refusal_by(auth::kStoredBytesLimit, user_holder(author.user),
                    bytes > per_second * tenant::UserRates::kBurstS);
}

/// Judges the configured limits: the tenant's totals, and those of the receivers.
[[gnu::always_inline]] inline Verdict StorageAccounts::judge_limits(StorageAccount& account,
                                                                    const Demand& demand,
                                                                    const Cost& cost, Grant& grant,
                                                                    Receivers receivers) {
  if (account.max_space_bytes == 0 && account.max_queue_bytes == 0) return receivers(grant);
  RefusalRef over = reserve_totals(account, demand, cost, grant);
  // A tenant that has reached a total can still clear its retained messages.
  if (over && demand.rules.waits && !demand.clears()) return Verdict::refuse(std::move(over));
  return receivers(grant);
}

/// Where the loop is unsure, such a message waits until measurements have caught up.
[[gnu::always_inline]] inline Verdict StorageAccounts::judge_waiting(StorageAccount& account,
                                                                     const Demand& demand,
                                                                     const Cost& cost,
                                                                     Grant& grant) {
  const tenant::Room& room = room_of(account, cost.place);
  const Amount most = room.share + room.allowance;
  Amount needed = on_all(cost.added, cost.loops);
  const bool is_full = !needed.fits(room.share);
  bool only_passes = is_full;
  if (demand.rules.allowance == Allowance::stores || demand.is_resent) {
    only_passes = !on_all(cost.copies, cost.loops).fits(most);
  } else if (is_full && demand.retains) {
    // Only new topics are refused: a full tenant may change and clear its retained messages. It
    // still reserves the whole cost, because several pending publishes may replace the same
    // message, whose space is freed only once.
    const Amount freed = replaced_by(demand.publication);
    const bool clears = demand.clears();
    if (!clears && freed == Amount{}) return used_up(account);
    needed = on_all(cost.added - freed, cost.loops);
    only_passes = !clears || freed == Amount{};
  }
  if (is_full && (!needed.fits(most) || !SKALD_GUARD(budget::Guard::kPassesThrough)))
    return used_up(account);
  if (!(is_full ? fits_allowance(account, needed, room)
                : fits_certainly(account, needed, room, cost.loops)) &&
      SKALD_GUARD(budget::Guard::kUnderWayCounts))
    return {Verdict::Step::wait};
  const tenant::Room& of_inboxes = room_of(account, Place::inboxes);
  grant.room = of_inboxes.share;
  if (is_full || demand.rules.moves || demand.is_resent) grant.room += of_inboxes.allowance;
  if (only_passes || grant.room == Amount{}) grant.kind = Grant::Kind::passes;
  return {};
}

/// Judges the copies of a message that cannot wait.
Verdict StorageAccounts::judge_at_once(StorageAccount& account, const Demand& demand,
                                       const Cost& cost, Grant& grant) {
  const tenant::Room& room = room_of(account, Place::inboxes);
  const bool fits = fits_burst(account, cost.added, room, cost.loops);
  if (demand.rules.allowance == Allowance::stores) {
    if (fits) return {};
    // Even without any allowance, small amounts pass through.
    grant.kind = Grant::Kind::passes;
    return (account.under_way.cost + cost.added).fits(kSmall) ? Verdict{} : used_up(account);
  }
  if (!fits) return used_up(account);
  grant.room = room.share;
  if (demand.rules.allowance == Allowance::none)
    return cost.added.fits(room.share) ? Verdict{} : used_up(account);
  // Messages in sessions and delayed ones cost much memory, so a loop counts only on its part.
  const std::uint64_t loops = demand.sessions > 0 || demand.is_delayed ? cost.loops : 1;
  if (!fits_certainly(account, cost.added, room, loops)) grant.kind = Grant::Kind::passes;
  return {};
}

/// Beyond the tenant's allowance, a message that cannot wait may only replace another, and be
/// larger only if it is as short as a status: "offline" replaces "online". A bound relative to the
/// old size would let a series of replacements grow without end. All statuses together add at most
/// kSmall, which is enough for very many devices whose will is a little longer than their birth.
Verdict StorageAccounts::retain_at_once(StorageAccount& account, const Demand& demand,
                                        const Cost& cost, Grant& grant) {
  const mqtt::PublicationView& message = demand.publication;
  // Presence states are as many as sessions, and those have their own limits.
  if (mqtt::is_presence(message.info.publisher)) return {};
  const Amount old = replaced_by(message);
  const bool is_status = message.payload.size() + message.properties.size() <= kStatusBytes;
  const Amount growth = cost.retained - old;
  const tenant::Room& room = room_of(account, Place::everywhere);
  const Amount needed = account.under_way.retained + cost.retained;
  auto& [added, most] = account.beyond_share;
  if (needed.fits(room.share) && fits_burst(account, needed, room, cost.loops)) {
    added = most = {};
  } else if (growth != Amount{}) {
    // The allowance alone is no bound, because each will returns the charge of its connection.
    most += room.share + room.allowance - most;
    const bool fits = fits_burst(account, needed, room, cost.loops) &&
                      ((added + growth).fits(most) || !SKALD_GUARD(budget::Guard::kWillCharged));
    if (!fits && !(is_status && old != Amount{} && (added + growth).fits(most + kSmall)))
      return used_up(account);
    added += growth;
  }
  grant.reservation.add(account, {.retained = growth});
  return {};
}

/// The cost of the retained message that the publication would replace or clear.
Amount StorageAccounts::replaced_by(const mqtt::PublicationView& publication) const {
  std::uint64_t version = 0;
  const auto retained = node_.shared.newer_retained(version);
  const auto* old = retained ? retained->find(publication.tenant, publication.topic) : nullptr;
  if (old == nullptr) return {};
  return tenant::cost_of_retained(publication.topic, old->whole_bytes(), old->payload_bytes());
}

/// Copies in queues count towards both totals. Returns the refusal by one that is reached, or null.
RefusalRef StorageAccounts::reserve_totals(StorageAccount& account, const Demand& demand,
                                           const Cost& cost, Grant& grant) {
  const std::uint64_t session_bytes =
      cost.bytes * std::min<std::uint64_t>(cost.sessions, account.max_fan_out);
  const bool moves = demand.rules.moves;
  Reservation of_sessions, of_queues;
  const RefusalRef sessions_over =
      reserve_total(account, kSpaceTotal, session_bytes, moves, of_sessions);
  RefusalRef queues_over = reserve_total(account, kQueueTotal, cost.queue_bytes, moves, of_queues);
  if (!queues_over)
    queues_over = reserve_total(account, kSpaceTotal, cost.queue_bytes, moves, of_queues);
  grant.sessions_fit = !sessions_over;
  grant.queues_fit = !queues_over;
  if (!demand.is_fleet) grant.reservation.merge(std::move(of_sessions));
  if (!queues_over) grant.reservation.merge(std::move(of_queues));
  if (account.max_space_bytes != 0 && session_bytes + cost.queue_bytes > account.max_space_bytes)
    return refusal_by(kSpaceTotal, account.tenant, true);
  return queues_over ? queues_over : sessions_over;
}

/// A message that `moves` may use the total twice, because its own queue may have filled it once.
RefusalRef StorageAccounts::reserve_total(StorageAccount& account, TenantKey total,
                                          std::uint64_t bytes, bool moves, Reservation& to) {
  const bool of_queues = total == kQueueTotal;
  const std::uint64_t limit = of_queues ? account.max_queue_bytes : account.max_space_bytes;
  if (limit == 0 || bytes == 0) return nullptr;
  if (!node_.usage.reserve(account.tenant, total, bytes, moves ? limit : 0)) {
    node_.usage.exhausted(account.tenant, total, limit + 1);  // counts the refusal
    return refusal_by(total, account.tenant, bytes > limit);
  }
  if (is_stopped_) node_.usage.release(account.tenant, total, bytes);
  to.add(account, {.space_bytes = of_queues ? 0 : bytes, .queue_bytes = of_queues ? bytes : 0});
  return nullptr;
}

// -- requests

bool StorageAccounts::paces_request(std::string_view tenant, std::uint64_t bytes, Place place) {
  if (bytes <= kSmallRequestBytes || !SKALD_GUARD(budget::Guard::kRequestsPaced)) return true;
  StorageAccount& account = of(tenant);
  const tenant::Room& room = room_of(account, place);
  const std::uint64_t loops = node_.all_loops();
  if (account.requests.is_exceeded(room, now_ms_) ||
      !on_all(tenant::kDiskByte * bytes, loops).fits(room.share + room.allowance + kSmall))
    return false;
  account.requests.count(bytes, room, loops, now_ms_);
  return true;
}

/// A large request also needs memory that is certain, because a series of them could fill another
/// node before its next report.
Reservation StorageAccounts::reserve(std::string_view tenant, Amount cost, Place place) {
  StorageAccount& account = of(tenant);
  const tenant::Room& room = room_of(account, place);
  const bool is_certain = cost.memory <= kSmallRequestBytes || room.share.memory == 0 ||
                          (account.under_way.cost + cost).memory <= room.certain.memory ||
                          !SKALD_GUARD(budget::Guard::kRequestsCertain);
  Reservation reservation;
  if (is_certain && fits_allowance(account, cost, room)) reservation.add(account, {cost});
  return reservation;
}

}  // namespace skald::broker
