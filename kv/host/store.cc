#include "kv/host/store.h"

#include <algorithm>
#include <variant>

#include "config/base/assert.h"
#include "config/base/hex.h"
#include "kv/host/guards.h"
#include "kv/host/store_id.h"
#include "kv/range/read_stores.h"
#include "kv/timing.h"

namespace skald::host {

namespace {

/// A store that applies nothing keeps its new log in memory. Beyond this, it takes no more entries.
constexpr std::size_t kLogOnlyBytes = 256 << 20;

/// Makes all ranges defer the same followers, because a node is spared a sync only if no range
/// needs it. The latest choice counts, so one range's discovery of a slow follower serves all.
void defer_alike(const range::StoreHost& host) {
  const range::Range* latest = nullptr;
  for (const auto& [id, range] : host.ranges()) {
    const std::uint64_t before = latest == nullptr ? 0 : latest->raft().deferred_at();
    if (range->leads_up_to_date() && range->raft().deferred_at() > before) latest = range.get();
  }
  if (latest == nullptr) return;
  for (const auto& [id, range] : host.ranges()) range->defer_like(*latest);
}

/// The size of the data that belongs to no replica: arriving snapshots, and garbage.
std::uint64_t staged_bytes(store::DataStore& data) {
  std::uint64_t staged = data.approximate_bytes({store::kFirstSpace, {}}, {UINT32_MAX - 1, {}});
  for (const store::ReplicaRecord& record : data.replicas())
    staged -= std::min(staged, data.approximate_bytes(record.extents));
  return staged;
}

/// The size of the entries that are applied but not flushed. It is a lower bound, because counting
/// stops once they are certainly worth a flush.
std::size_t unflushed_bytes(const range::StoreHost& host, const store::DataStore& data) {
  constexpr std::size_t kCountedBytes = 256 << 10;
  std::size_t bytes = 0;
  for (const auto& [id, range] : host.ranges()) {
    if (!range->initialised()) continue;
    const raft::MemoryLog& log = range->durable_log();
    const raft::Index flushed = data.flushed(id).value_or(store::Applied{}).index;
    const raft::Index first = std::max(flushed + 1, log.first_index());
    const raft::Index last = std::min(range->applier().applied().index, log.last_index());
    if (first > last) continue;
    const std::vector<raft::Entry> counted = log.entries(first, last + 1, kCountedBytes).entries;
    if (counted.back().index < last) return bytes + kCountedBytes;
    for (const raft::Entry& entry : counted) bytes += entry.bytes();
  }
  return bytes;
}

/// Members and leaders change without a stamp, so a lost quorum can be recovered without a time.
bool needs_stamp(const wire::Request& request) {
  const auto* manage = std::get_if<range::ManageRequest>(&request.body);
  if (manage == nullptr) return std::holds_alternative<range::DataRequest>(request.body);
  return !std::holds_alternative<range::ChangeReplicas>(manage->body) &&
         !std::holds_alternative<range::TransferTo>(manage->body);
}

}  // namespace

Store::Store(Options options, store::DataStore& data, Environment& environment,
             Application& application, Ready& ready)
    : options_(std::move(options)),
      data_(data),
      environment_(environment),
      application_(application),
      ready_(ready),
      random_(options_.seed) {}

Status Store::open(range::HostStart found) {
  if (found.has_lost_data) condition_ = landscape::Condition::log_only;
  found.has_lost_data = is_log_only();
  SKALD_RETURN_IF_ERROR(is_log_only() ? Status() : range::check_logs(found, data_, options_.name));
  range::add_data(found, data_);
  const bool fresh = found.logs.empty() && found.data.empty();
  auto host = std::make_unique<range::StoreHost>(options_.host, random_.fork());
  if (Status s = host->start(std::move(found)); !s) {
    return Error{"store " + options_.name + ": " + s.error().message};
  }
  host_ = std::move(host);
  if (!fresh || is_log_only()) return {};
  for (const range::Descriptor& range : environment_.first_ranges()) {
    const store::Space space = data_.allocate_space();
    host_->bootstrap(range, space, data_.allocate_space());
    founds_ = true;
  }
  return {};
}

/// Ranges with a single voter campaign at once: there is nobody to wait for.
void Store::start() {
  for (const auto& [id, range] : host_->ranges()) {
    if (range->raft().config().voters == std::vector{range->id()}) range->campaign();
  }
  snapshots_.emplace(*host_, data_, ready_, environment_.wall_us());
  read_clocks();
  maintenance_.begin(*host_, now_ms_);
  digests_ = Digests(environment_.wall_us() / 1000);
  if (is_log_only()) ready_.failing = true;
  cut_ms_ = now_ms_;
  tick();
}

void Store::stop() {
  if (!host_) return;
  host_->surrender();
  if (!is_log_only()) cut_logs(data_.flush());
}

// -- ticks ----------------------------------------------------------------------------------------

void Store::read_clocks() {
  now_ms_ = environment_.now_us() / 1000;
  wall_ms_ = has_time_ ? environment_.wall_us() / 1000 : 0;
}

bool Store::has_time() {
  if (has_time_) return true;
  has_time_ = environment_.has_time() || !SKALD_GUARD(Guard::kNoStampWithoutTime);
  if (!has_time_) return false;
  wall_ms_ = environment_.wall_us() / 1000;
  digests_ = Digests(wall_ms_);
  return true;
}

void Store::tick_ranges() { host_->tick(environment_.now_us(), environment_.wall_us()); }

void Store::wake() {
  if (!idle_.wake()) return;
  read_clocks();
  if (host_) tick_ranges();
}

/// Runs the ticks that idle mode skipped. This must happen before we handle the heartbeats that
/// arrived in the meantime.
void Store::begin_tick() {
  const std::uint64_t before_ms = now_ms_;
  read_clocks();
  if (!host_) return;
  for (auto ticks = idle_.ticks_left_out(now_ms_ - before_ms); ticks > 0; --ticks) tick_ranges();
}

void Store::watch_health() {
  if (SKALD_GUARD(Guard::kDamageReported) && ready_.soundness) ready_.soundness = data_.soundness();
  if (options_.alone) return;
  const DiskHealth health = environment_.disk_health();
  order_ = health.order;
  is_apart_ = health.is_apart() && SKALD_GUARD(Guard::kApartNeverAcks);
  if (health.is_damaged()) condition_ = std::max(condition_, landscape::Condition::damaged);
  if (host_ && condition_ != landscape::Condition::sound) {
    wake();
    yield_leaderships(*host_, condition_, placement_.others());
  }
}

/// Does a slice of the work for digests: once in a tick, or more often if somebody waits.
void Store::scrub() {
  if (condition_ != landscape::Condition::sound) return void(digests_ = Digests());
  if (const range::Range* range = digests_.next_mark(replicas(), order_, now_ms_)) {
    wake();
    range::DataRequest mark{.boundary_ver = range->epoch().boundary_ver,
                            .channel = {},
                            .seq = order_.since_ms,
                            .bytes = {}};
    request({range->key().range, std::move(mark)}, [](const range::Reply&) {});
  }
  if (!digests_.is_reading()) return;
  idle_.note_work();
  if (order_.is_urgent) ready_.round_within_us = timing::kDigestPauseUs;
  if (environment_.now_us() < digest_us_) return;
  digest_us_ =
      environment_.now_us() + (order_.is_urgent ? timing::kDigestPauseUs : timing::kTickUs / 2);
  has_read(digests_.read(replicas()));
}

void Store::tick() {
  awaits_follower_first_ = false;  // or a silent follower would make the disk seem slow
  watch_health();
  continue_hand_over();
  if (!host_) {
    ready_.reopen = !is_reopening_ && now_ms_ >= reopen_ms_ && !maintenance_.is_under_way();
    return;
  }
  tick_ranges();
  is_ticking_ = true;
  if (is_log_only()) return;
  if (!options_.in_memory) {
    maintenance_.tick(now_ms_, environment_.disk_room());
    if (now_ms_ >= cut_ms_ + timing::kQuietMs || rewrite_.cuts_logs()) {
      // Entries count when they are logged, but a flush covers only those that are applied. It
      // overtakes the others, for example during the replay at the start.
      const std::size_t left = maintenance_.is_under_way() ? 0 : unflushed_bytes(*host_, data_);
      maintenance_.staged(left - std::min(left, maintenance_.unflushed_bytes()));
      // Free room and the followers' needs change between flushes, too. And a crash may have come
      // between a flush and its cut.
      cut_logs({});
    }
  } else if (maintenance_.tick_in_memory(now_ms_)) {
    cut_logs(data_.flush());
  }
  if (!has_started_) idle_.note_work();  // its first request for a lease must not wait
  idle_.tick(host_ && !maintenance_.is_busy() && requests_.size() == 0 && !application_.is_busy());
  if (!idle_.is_on() || !options_.alone) return;
  for (const auto& [id, replica] : replicas()) {
    const auto due_ms = replica->has_machine() ? replica->next_due_ms() : std::nullopt;
    if (due_ms) idle_.tick_for(*due_ms, wall_ms_);
  }
}

/// The last part of a tick. It inspects the replicas, so it runs after they have handled the tick
/// and their other inputs.
void Store::finish_tick() {
  const auto read = [this](RangeId range, Done done) {
    request_here({range, range::ReadRequest{}}, std::move(done));
  };
  if (rewrite_.is_under_way()) rewrite_.step(*host_, placement_.known(), read);
  if (!options_.alone) {
    snapshots_->set_delay(longest_delay_us());
    if (fail(snapshots_->poll(environment_.now_us()))) return;
    has_read(snapshots_->take_read_status());
    const bool has_caught_up = !is_log_only() && catch_up_.step(*host_, placement_.known(), read);
    if (auto news = placement_.announce(now_ms_, has_caught_up)) {
      news->says.logged_mib_per_s = maintenance_.logged_mib_per_s(now_ms_);
      news->says.condition =
          is_apart_ ? std::max(condition_, landscape::Condition::damaged) : condition_;
      digests_.add_to(news->says, replicas());
      ready_.announcement = std::move(news);
    }
    give_up_silent();
    if (options_.host.range.raft.thrifty) defer_alike(*host_);
  }
  application_.on_tick();
}

Status Store::recover(RangeId range) {
  const Status done = host_->recover(range);
  if (done) ready_.findings.push_back({Standing::current});
  return done;
}

void Store::hand_over() {
  wake();
  hand_over_.emplace(host_.get(), now_ms_);
  continue_hand_over();
}

void Store::continue_hand_over() {
  if (!hand_over_ || !hand_over_->step(host_.get(), placement_.others(), environment_, now_ms_))
    return;
  hand_over_.reset();
  ready_.handed_over = true;
}

// -- requests -------------------------------------------------------------------------------------

/// Gives the ranges their requests, if the commit interval allows it.
void Store::pass_requests() {
  if (!requests_.has_local() || !host_) return;
  const bool may_stamp = has_time();
  const std::uint64_t wall_us = environment_.wall_us();
  // Refresh the wall time, because an Attach command derives a new session's incarnation number
  // from it. A stale time could give the new session a lower number than a previous session had.
  host_->set_wall(wall_us);
  requests_.take_local(wall_us, passing_);
  for (wire::Request& request : passing_) {
    if (!may_stamp && needs_stamp(request)) {
      answer(id_of(request), {}, {range::Outcome::kBusy, {}, 0, {}, {}});
    } else if (auto* data = std::get_if<range::DataRequest>(&request.body)) {
      host_->request(request.range, std::move(*data));
    } else if (const auto* read = std::get_if<range::ReadRequest>(&request.body)) {
      host_->read(request.range, *read);
    } else {
      host_->manage(request.range, std::get<range::ManageRequest>(request.body));
    }
  }
  reuse(passing_);
}

/// A router repeats a command after a fixed time. But while the first copy may still be on its way,
/// to the leader or from there to the followers, a second one would only crowd the link.
void Store::ask(wire::Request request, Requests::Origin origin, NodeId at) {
  Requests::Open* const first = options_.alone ? nullptr : requests_.original_of(request, at);
  if (first != nullptr && !origin.done) {
    const std::uint64_t delay_us = at ? environment_.link(at).delay_us : longest_delay_us();
    if (now_ms_ < first->since_ms + 2 * delay_us / 1000) {
      first->origin = std::move(origin);
      return;
    }
  }
  requests_.open(std::move(request), std::move(origin), at, now_ms_);
}

std::uint64_t Store::longest_delay_us() const {
  std::uint64_t longest_us = 0;
  if (placement_.others() == nullptr) return longest_us;
  for (const auto& [store, view] : placement_.others()->stores())
    longest_us = std::max(longest_us, environment_.link(node_of(store)).delay_us);
  return longest_us;
}

void Store::request(Requester requester, std::vector<route::Router::Request> requests) {
  if (!host_) return;
  wake();
  for (route::Router::Request& request : requests) {
    const NodeId at = placement_.leader_elsewhere(request.range, request.to);
    std::visit(
        [&](auto& body) {
          const std::uint64_t id = body.id;
          ask({request.range, std::move(body)}, {.requester = requester, .id = id}, at);
        },
        request.body);
  }
}

void Store::request(wire::Request request, Done done) {
  const NodeId at = placement_.leader_elsewhere(request.range);
  ask(std::move(request), {.done = std::move(done)}, at);
}

void Store::request_here(wire::Request request, Done done) {
  wake();
  ask(std::move(request), {.done = std::move(done)}, {});
}

void Store::propose(RangeId id, std::string bytes) {
  const range::Range* range = find(id);
  if (range == nullptr || !range->initialised()) return;
  range::DataRequest command{.boundary_ver = range->epoch().boundary_ver,
                             .channel = {},
                             .bytes = std::move(bytes),
                             .level = range->descriptor().level};
  request_here({id, std::move(command)}, [this, id](const range::Reply& reply) {
    if (Replica* proposer = replica(id)) proposer->proposed(reply);
  });
}

void Store::stamp_if_idle(const range::Range& range) {
  const bool is_quiet = range.leads_up_to_date() && requests_.size() == 0 &&
                        range.applier().applied().index == range.raft().last_index();
  if (is_quiet && wall_ms_ > range.applier().stamp_us() / 1000 + timing::kIdleStampMs &&
      SKALD_GUARD(Guard::kIdleStamps))
    propose(range.key().range, {});
}

void Store::answer(std::uint64_t id, NodeId from, range::Reply reply) {
  const bool is_too_large = reply.outcome == range::Outcome::kTooLarge;
  if (requests_.answer(id, from, std::move(reply)) && is_too_large) {
    notice(Notice::Level::error, "a command was refused: it is larger than a range takes");
  }
}

// -- other nodes ----------------------------------------------------------------------------------

void Store::hear(NodeId from, wire::StoreFrame frame) {
  // Do not wait for the next tick, because the other nodes accept an outdated node at once.
  if (environment_.is_apart() && SKALD_GUARD(Guard::kApartNeverAcks)) return;
  if (const auto* other = std::get_if<wire::Other>(&frame)) {
    return application_.hear(from, other->bytes);
  }
  if (!host_) return;  // the sender will retry
  if (auto* packet = std::get_if<range::Packet>(&frame)) {
    if (packet->from != store_of(from) || packet->to != host_->store()) return;  // misaddressed
    if (is_routine(*packet)) {
      idle_.heard(*packet);
    } else {
      wake();
      awaits_follower_first_ = false;
      if (!is_log_only()) snapshots_->hear(*packet);
      std::erase_if(packet->bodies, [this](const range::Body& body) { return !takes(body); });
    }
    return host_->receive(std::move(*packet));
  }
  if (auto* replies = std::get_if<std::vector<wire::Reply>>(&frame)) {
    for (wire::Reply& one : *replies) answer(one.id, from, std::move(one.reply));
    return;
  }
  // The sender believes that this node leads these ranges. Handle the requests locally even if it
  // does not, because a request is never forwarded twice.
  wake();
  for (wire::Request& request : std::get<std::vector<wire::Request>>(frame)) {
    const std::uint64_t id = id_of(request);
    ask(std::move(request), {.peer = from, .id = id}, {});
  }
}

void Store::tell(NodeId to, Frame::Channel channel, std::string bytes, std::uint8_t tag) {
  ready_.frames.push_back({to, channel, wire::Other{std::move(bytes)}, tag});
}

/// Lost packets and replies need no handling: Raft resends its packets, and the other node retries
/// its requests.
void Store::not_sent(const Frame& frame) {
  if (const auto* requests = std::get_if<std::vector<wire::Request>>(&frame.body)) {
    requests_.not_sent(frame.to, *requests, ready_);
  } else if (std::holds_alternative<wire::Other>(frame.body)) {
    application_.not_sent(frame.to, frame.tag);
  }
}

void Store::on_peer(NodeId node, bool connected) {
  if (connected) return application_.on_connected(node);
  if (!host_) return;
  wake();
  host_->store_disconnected(store_of(node));
  give_up(node, 0);
}

/// Gives up on requests to `node` (0: to any node) that are at least `age_ms` old.
void Store::give_up(NodeId node, std::uint64_t age_ms) {
  if (now_ms_ < age_ms) return;
  requests_.give_up(node, now_ms_ - age_ms);
  application_.give_up(node, now_ms_ - age_ms);
}

/// Gives up on requests that will get no answer, so that they are retried, possibly at a new
/// leader. There are two cases:
/// * The node is stalled: it keeps its connections but answers nothing.
/// * The node answers, but its store is starting or has a failed disk. Such a store leads no range.
void Store::give_up_silent() {
  give_up({}, timing::kPassedOnMs + 2 * longest_delay_us() / 1000);
  if (placement_.others() == nullptr || !SKALD_GUARD(Guard::kSilentGivenUp)) return;
  for (const auto& [store, view] : placement_.others()->stores()) {
    if (store == host_->store()) continue;
    if (environment_.silent_us(node_of(store)) >= timing::kStalledPeerUs) {
      give_up(node_of(store), 0);
    } else if (!placement_.leads_any(store)) {
      give_up(node_of(store), timing::kFormerLeaderMs);
    }
  }
}

// -- the disks ------------------------------------------------------------------------------------

void Store::logged(std::uint64_t commit) {
  if (commit == unsynced_commit_) unsynced_commit_ = 0;
  if (!host_) return;
  host_->logged(commit);
  rewrite_.synced(commit);
  lazy_.synced(commit);
  for (const std::uint64_t lazy : lazy_.take_logged()) host_->logged(lazy);
}

void Store::fetched(const store::ReplicaKey& key, Result<std::vector<raft::Entry>> entries) {
  if (!entries) has_read(entries.error());
  if (host_) host_->fetched(key, entries ? std::move(*entries) : std::vector<raft::Entry>());
}

bool Store::has_read(const Status& status) {
  if (status) return true;
  if (status.error().is_damage) {
    if (SKALD_GUARD(Guard::kDamageReported)) ready_.soundness = status;
  } else if (now_ms_ >= warn_of_read_ms_) {
    warn_of_read_ms_ = now_ms_ + timing::kWarnOfRoomMs;
    notice(Notice::Level::warning,
           "a read has failed, and will be repeated: " + status.error().message);
  }
  return false;
}

std::optional<std::string> Store::get(const range::Range& range, std::string_view key) {
  const auto space = store::find_space(range.applier().record().extents, key);
  if (!space) return std::nullopt;
  auto value = data_.get(*space, key);
  if (value) return std::move(*value);
  has_read(value.error());
  return std::nullopt;
}

void Store::flushed(const Status& status) {
  maintenance_.flushed();
  cut_logs(status);
}

void Store::cut_logs(const Status& flush) {
  if (fail(flush) || !host_) return;
  cut_ms_ = now_ms_;
  std::uint64_t left = environment_.disk_room().held_log_max();
  for (const store::ReplicaRecord& record : data_.replicas()) {
    const auto flushed = data_.flushed(record.range);
    const range::Range* range = host_->find(record.range);
    if (range == nullptr || range->id() != record.replica || !flushed) continue;
    range::HoldLimits limits{.bytes = left, .erased_to = rewrite_.erased_to(record.range)};
    if (range->held_log_bytes() > kSmallCatchUpBytes / 4)
      limits.unused_bytes = data_.approximate_bytes(record.extents);
    host_->flushed(record.range, *flushed, limits);
    left -= std::min(left, range->held_log_bytes());
  }
}

/// True if `bytes` more fit into `room`, together with all that awaits a flush.
bool Store::can_catch_up(std::size_t bytes, std::uint64_t room) {
  if (maintenance_.unflushed_bytes() + old_log_bytes_ + bytes <= room) return true;
  if (now_ms_ >= warn_ms_) {
    warn_ms_ = now_ms_ + timing::kWarnOfRoomMs;
    notice(Notice::Level::warning,
           "a replica stays behind, because the disk has no room for the data that it has missed; "
           "free some space, or delete messages");
  }
  return false;
}

/// False for a backlog of log that would use up the disk, after which the node could not even
/// delete. The leader sends it again. Uncommitted entries always pass: a quorum may need them.
bool Store::takes(const range::Body& body) {
  const auto* sent = std::get_if<range::RaftMessage>(&body);
  const auto* append = sent == nullptr ? nullptr : std::get_if<raft::Append>(&sent->message.body);
  if (append != nullptr && is_log_only() && maintenance_.unflushed_bytes() > kLogOnlyBytes)
    return false;
  if (append == nullptr || append->commit <= append->prev_index) return true;
  std::size_t bytes = 0;
  for (const raft::Entry& entry : append->entries)
    bytes += entry.index <= append->commit ? entry.bytes() : 0;
  if (bytes < kSmallCatchUpBytes || !SKALD_GUARD(Guard::kOldLogFits)) return true;
  if (!can_catch_up(bytes, environment_.disk_room().for_old_log())) return false;
  old_log_bytes_ += bytes;
  return true;
}

Status Store::write_chunk() {
  const std::uint64_t discarded = host_->counters().discarded;
  const auto written = snapshots_->write_chunk(environment_.now_us(), [this](std::uint64_t bytes) {
    return !SKALD_GUARD(Guard::kSnapshotFits) ||
           can_catch_up(bytes, environment_.disk_room().for_snapshots(staged_bytes(data_)));
  });
  SKALD_RETURN_IF_ERROR(written);
  maintenance_.staged(*written);
  if (host_->counters().discarded > discarded)
    notice(Notice::Level::warning, "a replica discards its outdated data, to make room for a copy");
  return {};
}

void Store::tidied(const Status& status, std::optional<store::Garbage> worth) {
  const std::uint64_t now_ms = environment_.now_us() / 1000;
  maintenance_.tidied(std::move(worth), now_ms);
  if (!fail(status) && host_) maintenance_.tidy_more(now_ms, environment_.disk_room());
}

/// Returns true if the error is damage. A node alone has no better copy, so it goes on trying.
bool Store::gives_up_data(const Error& error) {
  if (!error.is_damage) return false;
  ready_.soundness = error;
  if (options_.alone || !SKALD_GUARD(Guard::kLogOutlivesData)) return true;
  condition_ = landscape::Condition::log_only;
  reopen_ms_ = now_ms_;
  return true;
}

bool Store::fail(const Status& status) {
  if (status) return false;
  if (!host_) return true;
  if (founds_) {  // half-made ranges cannot be reopened; a new start drops them
    notice(Notice::Level::fatal, "cannot create its first ranges; mend the disk and start again: " +
                                     status.error().message);
  }
  ready_.failing = true;
  reopen_ms_ = now_ms_ + timing::kReopenAfterMs;
  if (!gives_up_data(status.error()))
    notice(Notice::Level::error,
           "cannot write its data; reopening it from the log: " + status.error().message);
  digests_ = Digests();
  if (!options_.alone) ready_.announcement = placement_.announce_failure();
  rewrite_.give_up();
  snapshots_.reset();
  host_.reset();
  replicas_.match();
  leases_us_.clear();
  note_leases({});
  application_.on_failed();
  requests_.drop_all();
  lazy_ = {};
  unsynced_commit_ = 0;
  return true;
}

bool Store::reopen() {
  reopen_ms_ = now_ms_ + timing::kReopenAfterMs;
  const Status status = is_log_only() ? Status() : data_.reopen();
  if (!status && !gives_up_data(status.error()))
    notice(Notice::Level::error, status.error().message);
  is_reopening_ = status.ok();
  return is_reopening_;
}

void Store::reopened(Result<range::HostStart> found) {
  is_reopening_ = false;
  if (!found) return void(has_read(found.error()));
  if (const Status opened = open(std::move(*found)); !opened) {
    if (is_log_only()) return void(reopen_ms_ = UINT64_MAX);  // its log and its data do not fit
    if (gives_up_data(opened.error())) return;
    return notice(Notice::Level::fatal, opened.error().message);
  }
  ready_.failing = false;
  if (data_.soundness()) notice(Notice::Level::warning, "reopened");
  start();
}

// -- a round --------------------------------------------------------------------------------------

bool Store::gather() {
  if (std::exchange(is_ticking_, false) && host_) finish_tick();
  if (!host_) return false;
  const bool has_chunk = snapshots_->has_chunk() &&
                         snapshots_->may_write(environment_.now_us(), environment_.disk_room(),
                                               maintenance_.unflushed_bytes());
  if (has_chunk && fail(write_chunk())) return false;
  if (!options_.alone) scrub();
  pass_requests();  // those of the replicas, and of the tick
  host_->take_ready(taken_);
  if (taken_.empty()) return has_chunk || host_->has_inputs();
  take(taken_);
  taken_.clear();
  return true;
}

/// Handles the fields in the order that HostReady's comment prescribes.
void Store::take(range::HostReady& from) {
  const bool has_log = !from.log.empty();
  if (has_log) idle_.note_work();
  if (!from.serve.empty()) note_leases(from.serve);
  const std::uint64_t lease_left_us =
      serve_until_us_ == 0 ? ~0ULL : serve_until_us_ - std::min(serve_until_us_, now_ms_ * 1000);
  for (range::Packet& packet : from.packets) {
    if (!is_apart_) ready_.frames.push_back(idle_.frame_for(std::move(packet), lease_left_us));
  }
  if (!is_log_only() && fail(write(from))) return;
  const std::size_t bytes = has_log ? maintenance_.logged(from.log, now_ms_) : 0;
  if (!options_.in_memory) {
    SKALD_ASSERT(ready_.log.empty());  // the shell has carried out the previous Ready
    ready_.flush_before_log = from.flush && !is_log_only();
    ready_.is_log_lazy = has_log && lazy_.add(from.commit, bytes, may_be_lost(from));
    if (has_log) {
      awaits_follower_first_ = unsynced_commit_ == 0 && only_proposes(from);
      unsynced_commit_ = from.commit;
      ready_.log = std::move(from.log);
      rewrite_.submitted(from.commit);
    }
    ready_.commit = from.commit;
    ready_.fetches = std::move(from.fetches);
  }
  for (auto& one : from.replies) answer(one.id, {}, std::move(one.reply));
  for (const range::HostReady::Effect& one : from.effects) {
    Replica* here = replica(one.range);
    if (here != nullptr && here->has_machine()) here->effect(one.effect.bytes);
  }
  for (const range::HostReady::Event& event : from.events) note_event(event);
  if (options_.in_memory && has_log) host_->logged(from.commit);
  for (const std::uint64_t lazy : lazy_.take_logged()) host_->logged(lazy);
  if (!from.snapshots.empty() || !from.acks.empty()) {
    fail(snapshots_->carry_out(from, environment_.now_us()));
  }
}

/// True if the write only appends commands that may be lost. A command that was promised a sync is
/// open until then, so the open requests decide.
bool Store::may_be_lost(const range::HostReady& from) const {
  const auto appends = [](const store::ReplicaWrite& write) {
    return !write.entries.empty() && !write.restart_at && !write.truncate_to && !write.meta;
  };
  return options_.alone && (requests_.may_all_be_lost() || !SKALD_GUARD(Guard::kPromisedSynced)) &&
         !from.flush && from.log.records.empty() && std::ranges::all_of(from.log.replicas, appends);
}

bool Store::only_proposes(const range::HostReady& from) {
  return from.log.records.empty() &&
         std::ranges::all_of(from.log.replicas, [this](const store::ReplicaWrite& write) {
           const range::Range* const range = find(write.who.range);
           return range != nullptr && range->leads() && range->raft().config().voters.size() > 1;
         });
}

Status Store::write(const range::HostReady& from) {
  for (const store::DataBatch& batch : from.data) {
    SKALD_RETURN_IF_ERROR(data_.write(batch));
  }
  if (from.flush && options_.in_memory) {
    SKALD_RETURN_IF_ERROR(data_.flush());
  }
  for (const store::Space space : from.abandon) {
    SKALD_RETURN_IF_ERROR(data_.abandon_space(space));
  }
  return {};
}

void Store::note_leases(const std::vector<range::HostReady::Serve>& changes) {
  for (const range::HostReady::Serve& change : changes) {
    leases_us_[change.range] = change.until_us;
    if (find(change.range) == nullptr) leases_us_.erase(change.range);
  }
  serve_until_us_ = leases_us_.empty() ? 0 : ~std::uint64_t{0};
  for (const auto& [range, until] : leases_us_) serve_until_us_ = std::min(serve_until_us_, until);
  ready_.serve_until_us = serve_until_us_;
}

void Store::note_event(const range::HostReady::Event& event) {
  const auto range = [&event] { return "range " + hex_id(event.range.value); };
  if (event.event.kind == raft::Event::Kind::kDiskStalled) {
    notice(Notice::Level::warning, range() + ": the disk does not respond");
  } else if (event.event.kind == raft::Event::Kind::kEntriesLost) {
    const std::string text = range() + " of store " + options_.name + " lacks entry " +
                             std::to_string(event.event.index) +
                             ", which this node has acknowledged";
    ready_.findings.push_back({Standing::outdated, text});
  } else if (event.event.kind == raft::Event::Kind::kAhead) {
    const std::string text = range() + " of store " + options_.name + " has committed entry " +
                             std::to_string(event.event.index) + ", which its leader lacks";
    ready_.findings.push_back({Standing::ahead, text});
  } else if (event.event.kind == raft::Event::Kind::kPreCampaign) {
    campaigning_.insert(event.range);
  } else if (event.event.kind == raft::Event::Kind::kBecameFollower) {
    campaigning_.erase(event.range);
  } else if (event.event.kind == raft::Event::Kind::kBecameLeader &&
             campaigning_.erase(event.range) > 0) {
    note_election(event.range, event.event.term);
  }
}

/// A range is born in term 1, so its first leader has replaced nobody. Nor has a single voter.
void Store::note_election(RangeId id, raft::Term term) {
  const range::Range* const range = find(id);
  if (range == nullptr || term <= 2 || range->raft().config().voters.size() == 1) return;
  ++elections_;
  notice(Notice::Level::info, "range " + hex_id(id.value) +
                                  " had lost its leader; this node has won the election of term " +
                                  std::to_string(term));
}

bool Store::apply() {
  if (!host_ || is_log_only()) return false;
  const Result<bool> worked = replicas_.apply(data_, digests_, has_started_);
  if (!worked) fail(worked.error());
  return worked.ok() && *worked;
}

void Store::end_round() {
  old_log_bytes_ = 0;
  application_.on_round_end();
  requests_.flush(ready_, environment_.wall_us());
  if (!has_time()) {
    const Untimed known = host_ && !is_log_only() ? placement_.untimed() : Untimed{};
    if (std::exchange(untimed_, known) != known) ready_.untimed = known;
  }
  if (has_started_ || !host_ || is_log_only()) return;
  ready_.started = placement_.started(environment_.now_us());
  has_started_ = ready_.started.has_value();
  if (!has_started_) return;
  founds_ = false;
  placement_.announce_soon();
  application_.on_started();
}

}  // namespace skald::host
