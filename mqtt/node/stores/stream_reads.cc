#include "mqtt/node/stores/stream_reads.h"

#include <utility>

#include "kv/timing.h"
#include "mqtt/state/inbox/keys.h"
#include "mqtt/state/stream/guards.h"
#include "mqtt/state/stream/read.h"

namespace skald::stores {

namespace {

/// Outlines live no longer, because `recover` can give the number of a block to another one.
constexpr std::uint64_t kOutlinesMs = 60'000;

stream::Window::Bound end_of(const stream::Log& log) { return {log.end(), log.open().end_block()}; }

}  // namespace

void StreamReads::ask(inbox::StreamQuestion question) {
  host::Store& store = service_.store();
  const NodeId at = store.placement().leader_elsewhere(inbox::inbox_prefix(question.name));
  if (!at) return hear(std::move(question));
  passed_on_[question.requester] = {at, store.now_ms()};
  send_(at, std::move(question));
}

void StreamReads::hear(inbox::StreamQuestion question) {
  const std::uint64_t until_ms =
      question.fetch.waits ? service_.store().now_ms() + timing::kStreamWaitMs : 0;
  line_up({std::move(question), until_ms});
}

void StreamReads::hear(inbox::StreamAnswer answered) {
  if (passed_on_.erase(answered.requester) > 0) answer(std::move(answered));
}

void StreamReads::lose(NodeId node, std::uint64_t before_ms) {
  // The store asks on each tick, and there may be very many. Requesters are not ordered by time.
  if (!node && before_ms / 1000 == std::exchange(swept_s_, before_ms / 1000)) return;
  std::erase_if(passed_on_, [&](const auto& one) {
    const bool is_lost = (!node || one.second.to == node) && one.second.since_ms <= before_ms;
    if (is_lost) answer({one.first, {}});
    return is_lost;
  });
}

void StreamReads::answer(inbox::StreamAnswer answered) {
  const inbox::Owner requester = answered.requester;
  if (requester.epoch.node != service_.epoch().node)
    return send_(requester.epoch.node, std::move(answered));
  if (requester.epoch == service_.epoch())
    out_.batches.at(loop_of(requester.session)).fetched.push_back(std::move(answered));
}

const stream::Partition* StreamReads::led_here(const std::string& prefix) const {
  range::Range* const range = service_.store().placement().led_here(prefix);
  return range == nullptr ? nullptr : inbox_of(*range).streams().find(prefix);
}

void StreamReads::end_round() {
  for (const std::string& prefix : std::exchange(out_.grown, {})) wake(prefix);
  if (!waiting_.empty() && service_.store().now_ms() >= review_ms_) review();
  if (service_.store().now_ms() < outlines_until_ms_) return;
  outlines_.clear();
  outlines_until_ms_ = service_.store().now_ms() + kOutlinesMs;
}

void StreamReads::line_up(Read read) {
  const std::string tenant = read.question.name.tenant;
  service_.in_turn(tenant, ReadTurns::Scan::stream,
                   [this, read = std::move(read)](std::uint64_t waited_us) mutable {
                     std::size_t cost_bytes = 0;
                     waited_us > timing::kStreamWaitMs * 1000
                         ? answer({read.question.requester, {}})
                         : run(std::move(read), cost_bytes);
                     return cost_bytes;
                   });
}

void StreamReads::run(Read read, std::size_t& cost_bytes) {
  host::Store& store = service_.store();
  stream::Fetch& fetch = read.question.fetch;
  const std::string prefix = inbox::inbox_prefix(read.question.name);
  const stream::Partition* const partition = led_here(prefix);
  if (partition == nullptr) return answer({read.question.requester, {}});
  const range::Range& range = *store.placement().led_here(prefix);
  const auto get = [&](const std::string& key) { return store.get(range, key); };
  const std::uint64_t outlined = outlines_.added();
  stream::Fetched fetched = stream::read(*partition, fetch, get, outlines_, cost_bytes);
  if (fetched.result == stream::Fetched::Result::failed && outlines_.added() != outlined)
    return line_up(std::move(read));
  if (!fetched.at_end || !fetched.messages.empty() || store.now_ms() >= read.until_ms)
    return answer({read.question.requester, std::move(fetched)});
  fetch.window = fetched.rest;
  const auto key = partition->declaration().layout().key_fixed_by(fetch.filter);
  Waiting& waiting = waiting_[prefix];
  if (waiting.birth != fetch.birth) {
    for (auto& [any, stale] : std::exchange(waiting.by_key, {})) line_up(std::move(stale));
  }
  if (waiting.by_key.empty()) waiting = {fetch.birth, end_of(partition->log()), {}};
  waiting.by_key.emplace(key ? std::optional(key->indexed()) : std::nullopt, std::move(read));
}

/// The read skips what it has slept through, which retention may have erased by now.
void StreamReads::line_up(Read read, const Waiting& waiting) {
  stream::Window::Bound& from = read.question.fetch.window.from;
  if (from.offset < waiting.seen.offset) from = waiting.seen;
  line_up(std::move(read));
}

/// Lines up the reads for which the new blocks may have something.
void StreamReads::wake(const std::string& prefix) {
  const auto found = waiting_.find(prefix);
  const stream::Partition* const partition = found == waiting_.end() ? nullptr : led_here(prefix);
  if (partition == nullptr || !SKALD_GUARD(stream::Guard::kWaitingReadsWoken)) return;
  Waiting& waiting = found->second;
  auto& by_key = waiting.by_key;
  const std::uint64_t block = waiting.seen.block;
  const auto wake_all = [&](auto some) {
    for (auto at = some.first; at != some.second; at = by_key.erase(at))
      line_up(std::move(at->second), waiting);
  };
  const stream::Log& log = partition->log();
  // The entries of a closed chunk are no longer in memory.
  wake_all(block < log.open().first_block ? std::pair(by_key.begin(), by_key.end())
                                          : by_key.equal_range(std::nullopt));
  for (Reader entries(log.open_entries(block)); !by_key.empty() && !entries.rest().empty();
       entries.be16())
    wake_all(by_key.equal_range(entries.be32()));
  waiting.seen = end_of(log);
}

/// Lines up the reads that have waited long enough, or in vain.
void StreamReads::review() {
  const std::uint64_t now_ms = service_.store().now_ms();
  review_ms_ = now_ms + timing::kReviewReadsMs;
  for (auto waiting = waiting_.begin(); waiting != waiting_.end();) {
    const stream::Partition* const partition = led_here(waiting->first);
    auto& all = waiting->second.by_key;
    for (auto at = all.begin(); at != all.end();) {
      const bool goes_on = partition != nullptr && now_ms < at->second.until_ms &&
                           at->second.question.fetch.birth == partition->declaration().birth;
      if (!goes_on) line_up(std::move(at->second), waiting->second);
      at = goes_on ? std::next(at) : all.erase(at);
    }
    waiting = all.empty() ? waiting_.erase(waiting) : std::next(waiting);
  }
}

}  // namespace skald::stores
