#include "mqtt/node/stores/cleanups.h"

#include <algorithm>
#include <utility>

#include "kv/host/store_id.h"
#include "kv/timing.h"
#include "mqtt/access/auth/authority.h"
#include "mqtt/access/auth/creations.h"
#include "mqtt/access/auth/stored_user.h"
#include "mqtt/access/records/notes.h"
#include "mqtt/access/tenant/share.h"
#include "mqtt/node/stores/dist_machine.h"
#include "mqtt/state/cleanup_guards.h"

namespace skald::stores {

static_assert(inbox::kOwnClientIds == auth::kOwnClientIds);

using Cause = inbox::Selection::Cause;
using Stage = Cleanup::Stage;

Cleanups::Job& Cleanups::add(const CleanupOrder& order) {
  jobs_.push_back({order, std::make_shared<Cleanup>(Cleanup{order})});
  return jobs_.back();
}

void Cleanups::run(const CleanupOrder& order, Told told) {
  dist_.store().wake();
  const std::uint64_t now_us = dist_.node().now_us();
  const auto found = std::ranges::find_if(
      jobs_, [&](const Job& one) { return one.order == order && !is_over(one); });
  const bool is_new = found == jobs_.end();
  if (!is_new && found->told) return told(Error{"the same deletion is under way"});
  std::size_t held = 0, free = kJobsMax;
  for (const Job& one : jobs_) {
    if (!one.mark.empty() || is_over(one)) continue;
    held += one.order.selection.tenant == order.selection.tenant;
    --free;
  }
  if (is_new && !tenant::may_grow(held, free))
    return told(Error{"too many deletions are under way; try again"});
  Job& job = is_new ? add(order) : *found;
  if (is_new) {
    job.cleanup->stages = stages_of(order, dist_.node().level());
    if (!order.dry_run) job.cleanup->born_before[""] = UINT64_MAX;
    job.stepped_us = now_us;
  }
  job.told = std::move(told);
  job.asked_us = now_us;
  go_on(job);
}

void Cleanups::stepped(const CleanupRef& cleanup) {
  Job& job = *std::ranges::find(jobs_, cleanup, &Job::cleanup);
  const std::uint64_t now_us = dist_.node().now_us();
  job.is_waiting = false;
  if (!cleanup->has_failed) job.stepped_us = now_us;
  cleanup->may_have_erased |= cleanup->has_failed || cleanup->counts.hits > 0;
  if (std::exchange(cleanup->is_busy, false)) job.resume_us = now_us + 1;  // with the next tick
  if (cleanup->has_failed || cleanup->stages.empty())
    job.resume_us = now_us + timing::kRequestRetryUs;
  if (cleanup->stages.empty() && job.order.erasure) end_round_of_erasure(job);
  cleanup->counts.more = !cleanup->stages.empty();
  if (job.told && now_us >= job.stepped_us + timing::kCleanupTimeoutUs) {
    cleanup->stages.clear();
    std::exchange(job.told, {})(
        Error{"a range does not answer, so the work is not complete; see `status`, and repeat the "
              "command"});
  } else if (job.told &&
             (!cleanup->counts.more || now_us >= job.asked_us + timing::kCleanupAnswerUs)) {
    job.asked_us = now_us;
    std::exchange(job.told, {})(cleanup->counts);
  }
  if (job.resume_us <= now_us) go_on(job);
}

void Cleanups::end_round_of_erasure(Job& job) {
  Cleanup& cleanup = *job.cleanup;
  if (!job.order.erasure->user.empty())
    cleanup.counts.unsearched.insert(
        "messages and receipts that name no user, such as retained ones and those in queues; "
        "erase them by --client or --filter");
  if (job.order.dry_run) cleanup.counts.hits = 0;
  if (job.order.dry_run || job.rounds == kRoundsMax) return;
  if (++job.rounds == 1 || (cleanup.counts.hits > 0 && job.rounds < kRoundsMax)) {
    cleanup.counts.hits = 0;
    cleanup.stages = stages_of(job.order, dist_.node().level());
  } else {
    job.rounds = kRoundsMax;
    cleanup.stages = {Stage::files};
  }
}

/// Before each step of a tenant's erasure, makes sure that a note tells of it. So a repeat after an
/// interruption rewrites the files, even if it finds nothing. Returns true if it writes the note.
bool Cleanups::notes_erasure(Job& job) {
  if (!job.order.erasure || !job.order.erasure->is_by_tenant || job.order.dry_run) return false;
  const std::string key = records::erasing_key(job.order.selection.tenant);
  const records::TableRef table = dist_.node().users().records;
  const std::uint64_t noted = table ? records::noted(*table, key) : 0;
  job.cleanup->may_have_erased |= !table || (noted != 0 && noted != job.note);
  if (job.note != 0 && (noted != 0 || !table)) return false;
  const std::uint64_t note = dist_.node().wall_us();
  writer_.write({records::note(key, note)}, [this, &job, note](const Status& status) {
    job.note = status ? note : 0;
    job.cleanup->has_failed = !status;
    stepped(job.cleanup);
  });
  return true;
}

void Cleanups::end_erasure(Job& job) {
  const bool is_by_tenant = job.order.erasure->is_by_tenant;
  records::Changes changes{{records::erasing_key(job.order.selection.tenant)}};
  if (const records::TableRef table = dist_.node().users().records;
      table && !job.cleanup->erased_topics.empty()) {
    std::string all =
        std::string(table->find(records::erased_topics_key())) + job.cleanup->erased_topics;
    all.erase(0, all.size() - std::min(all.size(), records::kErasedTopicsBytes));
    changes.push_back({records::erased_topics_key(), std::move(all)});
  }
  const auto done = [this, cleanup = job.cleanup](const Status& status) {
    cleanup->has_failed = !status;
    if (status) cleanup->stages.clear();
    if (const records::TableRef table = dist_.node().users().records)
      cleanup->counts.rewrite_in_s =
          (records::rewrite_in_ms(*table, dist_.node().wall_us() / 1000) + 999) / 1000;
    stepped(cleanup);
  };
  job.cleanup->counts.skips_rewrite = is_by_tenant && !job.cleanup->may_have_erased;
  job.cleanup->counts.skips_rewrite ? writer_.write(std::move(changes), done)
                                    : order_rewrite(std::move(changes), is_by_tenant, done);
}

/// Commits the changes with a new order to rewrite. A paced one joins an order that still waits,
/// and any other makes that due. It also drops the notes of nodes that have left.
void Cleanups::order_rewrite(records::Changes changes, bool is_paced, RecordWriter::Done done) {
  const records::TableRef table = dist_.node().users().records;
  const range::Descriptor* const dist = dist_.store().placement().known().find("");
  if (!table || dist == nullptr) return done(Error{"the records are not current"});
  const std::string key = records::rewrite_key();
  changes.push_back(records::note(key, records::noted(*table, key) + 1));
  changes.back().expected = table->find(key);
  const std::uint64_t now_ms = dist_.node().wall_us() / 1000;
  if (!is_paced || records::rewrite_in_ms(*table, now_ms) == 0) {
    const std::uint64_t last_ms =
        std::min(now_ms, records::noted(*table, records::rewrite_time_key()));
    const std::uint64_t pause_ms =
        std::clamp(dist_.node().budgets().disk_held(UINT64_MAX) / kRewriteBytesPerS * 1000,
                   kRewritePauseMs, records::kRewritePauseMaxMs);
    // An order that is due at once is so by every node's clock.
    const bool waits = is_paced && last_ms + pause_ms > now_ms;
    changes.push_back(
        records::note(records::rewrite_time_key(), waits ? last_ms + pause_ms : now_ms));
    changes.push_back(records::note(records::earlier_rewrite_key(),
                                    records::noted(*table, key) + (waits ? 0 : 1)));
  }
  std::set<std::string> members;
  for (const range::Replica& one : dist->replicas)
    members.insert(records::rewritten_key(node_of(one.store)));
  table->scan(records::rewritten_key(), {}, [&](std::string_view name, auto) {
    if (std::string own = records::key_of(records::Kind::note, name); !members.contains(own))
      changes.push_back({std::move(own)});
    return true;
  });
  writer_.write(std::move(changes), std::move(done));
}

void Cleanups::go_on(Job& job) {
  if (job.is_waiting || dist_.node().now_us() < job.resume_us) return;
  if (job.mark.empty() ? !job.told : !is_marked(job)) return;
  job.is_waiting = true;
  const Cleanup& last = *job.cleanup;
  if (notes_erasure(job)) return;
  if (!last.stages.empty() && last.stages.front() == Stage::files) return end_erasure(job);
  if (!last.stages.empty()) {
    const bool is_inbox =
        last.stages.front() <= Stage::sessions || last.stages.front() >= Stage::end_clients;
    dist_.ready().cleanups.emplace_back(is_inbox ? StoreKind::inbox : StoreKind::retain,
                                        job.cleanup);
    return;
  }
  // A node may go on admitting the tenant's clients until its serve lease ends.
  const bool is_empty = job.round_us >= job.marked_us + timing::kServeLeaseUs &&
                        last.counts.sessions + last.counts.queues + last.counts.hits == 0 &&
                        !last.retained && !last.is_unsettled;
  is_empty || !SKALD_GUARD(cleanup::Guard::kPurgedWhole) ? finish_purge(job) : begin_round(job);
}

bool Cleanups::is_over(const Job& job) {
  if (job.is_waiting || job.told) return false;
  if (!job.mark.empty()) return !is_marked(job);
  return job.cleanup->stages.empty() ||
         dist_.node().now_us() >= job.asked_us + timing::kCleanupTimeoutUs;
}

void Cleanups::tick() {
  jobs_.remove_if([this](const Job& job) {
    if (!is_over(job)) return false;
    if (job.cleanup->retained) dist_.ready().to_free.push_back(std::move(job.cleanup->retained));
    if (!job.mark.empty()) searched_.reset();
    return true;
  });
  find_deleted_tenants();
  for (Job& job : jobs_) go_on(job);
}

void Cleanups::give_up() {
  for (Job& job : jobs_) {
    if (job.told) std::exchange(job.told, {})(Error{"this node cannot write; ask another one"});
  }
}

// -- deleted tenants

/// This node's replica of the dist range; null unless it leads, and the node serves.
host::Replica* Cleanups::leader() {
  const auto& replicas = dist_.store().replicas();
  if (dist_.store().host() == nullptr || replicas.empty() || !dist_.epoch().number) return nullptr;
  host::Replica& replica = *replicas.begin()->second;
  return replica.has_machine() && replica.range().leads_up_to_date() ? &replica : nullptr;
}

const records::Table* Cleanups::led_records() {
  host::Replica* const replica = leader();
  if (replica == nullptr) return nullptr;
  return &static_cast<DistMachine&>(replica->range().machine()).records().table();
}

/// True if this node leads, and the tenant still has the job's mark.
bool Cleanups::is_marked(const Job& job) {
  const records::Table* table = led_records();
  return table != nullptr && table->find(records::key_of(records::Kind::tenant,
                                                         job.order.selection.tenant)) == job.mark;
}

void Cleanups::find_deleted_tenants() {
  const records::Table* table = led_records();
  if (table == nullptr || !SKALD_GUARD(cleanup::Guard::kDeletedPurged)) return;
  const std::uint64_t revision = records::revision_of(*table);
  if (std::exchange(searched_, revision) == revision) return;
  std::size_t purges =
      std::ranges::count_if(jobs_, [](const Job& one) { return !one.mark.empty(); });
  table->scan(
      records::key_of(records::Kind::tenant), {},
      [&](std::string_view name, std::string_view state) {
        if (purges == kPurgesMax) return false;
        if (!auth::awaits_purge(state)) return true;
        const CleanupOrder order{{.cause = Cause::tenant_deleted, .tenant = std::string(name)}};
        if (std::ranges::count(jobs_, order, &Job::order) > 0) return true;
        Job& job = add(order);
        job.mark = state;
        job.marked_us = dist_.node().now_us();
        ++purges;
        return true;
      });
}

/// Requires: is_marked(job). go_on() tests the mark again after the read.
void Cleanups::begin_round(Job& job) {
  const auto confirmed = [this, &job](const range::Reply& reply) {
    job.is_waiting = false;
    if (reply.outcome != range::Outcome::kDone) return;
    Cleanup& next = *job.cleanup;
    job.round_us = dist_.node().now_us();
    if (!next.stamps.empty()) next.born_before = std::exchange(next.stamps, {});
    next.counts = {};
    next.is_unsettled = false;
    // A round clears the retained messages that the round before has listed.
    next.stages = stages_of(job.order, dist_.node().level());
    std::rotate(next.stages.begin(), std::ranges::find(next.stages, Stage::clear_retained),
                next.stages.end());
    go_on(job);
  };
  dist_.store().request_here({leader()->id(), range::ReadRequest{}}, confirmed);
}

/// Erases some of the tenant's records, and with the last ones its mark. Requires: is_marked(job).
void Cleanups::finish_purge(Job& job) {
  constexpr std::size_t kRecordsAtOnce = 256;
  const std::string& tenant = job.order.selection.tenant;
  records::Changes changes = auth::erase_accounts_of(*led_records(), tenant, kRecordsAtOnce);
  const bool is_last = changes.size() < kRecordsAtOnce;
  const std::string_view purged =
      job.mark.ends_with(auth::kTenantForgets) ? "" : auth::kTenantPurged;
  changes.push_back({records::key_of(records::Kind::tenant, tenant),
                     is_last ? std::string(purged) : job.mark, job.mark});
  changes.push_back({records::erasing_key(tenant)});
  const auto done = [this, &job, is_last](const Status& status) {
    job.is_waiting = false;
    if (status && is_last)
      dist_.store().notice(Notice::Level::info,
                           "the deleted tenant " + job.order.selection.tenant + " is purged");
  };
  is_last ? order_rewrite(std::move(changes), false, done)
          : writer_.write(std::move(changes), done);
}

}  // namespace skald::stores
