// A store's start, its ticks, its failure and its end.
#include "kv/host/store.h"

#include <set>

#include "kv/range/read_stores.h"
#include "kv/store/replayable.h"
#include "kv/timing.h"

namespace skald::host {

namespace {

Status check_logs(const range::HostStart& found, const store::DataStore& data,
                  const std::string& name) {
  for (const range::HostStart::Log& log : found.logs) {
    std::optional<store::Applied> applied;
    const auto replica = data.replica(log.key.range);
    if (replica && replica->replica == log.key.replica) applied = data.applied(log.key.range);
    // The child of a split that was not flushed gets its data when its parent replays the split.
    if (!replica && log.log.base.index == 1 && range::decode_birth(log.log.meta).ok()) continue;
    if (Status s = store::check_replayable(log.key, name, log.log, applied); !s) return s;
  }
  return {};
}

}  // namespace

Store::Store(Options options, store::DataStore& data, Environment& environment,
             Application& application, Ready& ready)
    : options_(std::move(options)),
      data_(data),
      environment_(environment),
      application_(application),
      ready_(ready),
      random_(options_.seed),
      requests_(environment.wall_us() << 8),
      idle_(options_.alone, environment, ready),
      upkeep_(data, ready, options_.flush_bytes) {}

void Store::notice(Notice::Level level, const std::string& text) {
  ready_.notices.push_back({level, "store " + options_.name + ": " + text});
}

Status Store::open(range::HostStart found) {
  if (Status fits = check_logs(found, data_, options_.name); !fits) return fits;
  range::add_data(found, data_);
  const bool fresh = found.logs.empty() && found.data.empty();
  auto host = std::make_unique<range::StoreHost>(options_.host, random_.fork());
  if (Status s = host->start(std::move(found)); !s) {
    return Error{"store " + options_.name + ": " + s.error().message};
  }
  host_ = std::move(host);
  if (!fresh) return {};
  for (const range::Descriptor& range : environment_.first_ranges()) {
    const store::Space space = data_.allocate_space();
    host_->bootstrap(range, space, data_.allocate_space());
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
  upkeep_.begin(*host_, now_ms_);
  tick();
}

void Store::stop() {
  if (!host_) return;
  host_->surrender();
  cut_logs(data_.flush());
}

// -- ticks ----------------------------------------------------------------------------------------

void Store::read_clocks() {
  now_ms_ = environment_.now_us() / 1000;
  wall_ms_ = environment_.wall_us() / 1000;
}

void Store::tick_ranges() { host_->tick(environment_.now_us(), environment_.wall_us()); }

void Store::wake() {
  if (!idle_.wake()) return;
  read_clocks();
  if (host_) tick_ranges();
}

/// The ticks that were left out come before the heartbeats that have waited meanwhile.
void Store::begin_tick() {
  const std::uint64_t before_ms = now_ms_;
  read_clocks();
  if (!host_) return;
  for (auto ticks = idle_.ticks_left_out(now_ms_ - before_ms); ticks > 0; --ticks) tick_ranges();
}

void Store::tick() {
  continue_hand_over();
  if (!host_) {
    ready_.reopen = !is_reopening_ && now_ms_ >= reopen_ms_ && !upkeep_.is_under_way();
    return;
  }
  tick_ranges();
  if (!options_.alone) {
    if (fail(snapshots_->poll(environment_.now_us()))) return;
    announce();
    give_up_silent();
  }
  application_.on_tick();
  tick_replicas();
  if (!options_.in_memory) {
    upkeep_.tick(now_ms_, environment_.disk_is_full());
  } else if (upkeep_.tick_in_memory(now_ms_)) {
    cut_logs(data_.flush());
  }
  idle_.tick(host_ && has_started_ && !upkeep_.is_busy() && requests_.size() == 0 &&
             !application_.is_busy());
  if (!idle_.is_on() || !options_.alone) return;
  for (const auto& [id, replica] : replicas_) {
    range::Range* range = find_machine(id);
    const auto due_ms = range == nullptr ? std::nullopt : replica->next_due_ms(*range);
    if (due_ms) idle_.tick_for(*due_ms, wall_ms_);
  }
}

void Store::tick_replicas() {
  for (const auto& [id, replica] : replicas_) {
    if (range::Range* range = find_machine(id)) replica->tick(*range);
  }
}

void Store::hand_over() {
  wake();
  hand_over_.emplace(host_.get(), now_ms_);
  continue_hand_over();
}

void Store::continue_hand_over() {
  if (!hand_over_ || !hand_over_->step(host_.get(), now_ms_)) return;
  hand_over_.reset();
  ready_.handed_over = true;
}

// -- where the ranges are -------------------------------------------------------------------------

void Store::announce() {
  std::vector<std::pair<range::Epoch, bool>> now;
  for (const auto& [id, range] : host_->ranges()) {
    now.emplace_back(range->epoch(), range->leads_up_to_date());
  }
  if (now == announced_ && now_ms_ - announced_ms_ < timing::kAnnounceMs) return;
  announced_ = std::move(now);
  announced_ms_ = now_ms_;
  Announcement announcement;
  for (const auto& [id, range] : host_->ranges()) {
    if (range->initialised()) {
      announcement.says.replicas.push_back(
          {range->descriptor(), range->leads_up_to_date(), range->raft().term()});
    } else {
      announcement.says.empty.push_back(id);
    }
  }
  application_.add_to(announcement);
  ready_.announcement = std::move(announcement);
}

void Store::see(std::shared_ptr<const landscape::Landscape> landscape) {
  for (const auto& [id, descriptor] : landscape->routes().ranges()) learn(descriptor);
  std::set<range::StoreId> peers;
  for (const auto& [store, view] : landscape->stores()) peers.insert(store);
  if (host_) host_->set_peers(std::move(peers));
  placement_.see(std::move(landscape));
}

void Store::learn(const range::Descriptor& range) {
  if (placement_.learn(range)) application_.on_range(range);
}

// -- the disks ------------------------------------------------------------------------------------

void Store::logged(std::uint64_t commit) {
  if (host_) host_->logged(commit);
}

void Store::flushed(const Status& status) {
  upkeep_.flushed();
  cut_logs(status);
}

void Store::cut_logs(const Status& flush) {
  if (fail(flush) || !host_) return;
  for (const store::ReplicaRecord& record : data_.replicas()) {
    const auto flushed = data_.flushed(record.range);
    const range::Range* range = host_->find(record.range);
    if (range != nullptr && range->id() == record.replica && flushed) {
      host_->flushed(record.range, *flushed);
    }
  }
}

void Store::tidied(const Status& status, std::optional<store::Garbage> worth) {
  const std::uint64_t now_ms = environment_.now_us() / 1000;
  upkeep_.tidied(std::move(worth), now_ms);
  if (!fail(status) && host_) upkeep_.tidy_more(now_ms, environment_.disk_is_full());
}

bool Store::fail(const Status& status) {
  if (status) return false;
  if (!host_) return true;
  notice(Notice::Level::error,
         "cannot write its data; reopening it from the log: " + status.error().message);
  ready_.failing = true;
  reopen_ms_ = now_ms_ + timing::kReopenAfterMs;
  while (!replicas_.empty()) end_replica(replicas_.begin()->first);
  snapshots_.reset();
  host_.reset();
  leases_us_.clear();
  note_leases({});
  application_.on_failed();
  requests_.drop_all();
  return true;
}

bool Store::reopen() {
  reopen_ms_ = now_ms_ + timing::kReopenAfterMs;
  const Status status = data_.reopen();
  if (!status) notice(Notice::Level::error, status.error().message);
  is_reopening_ = status.ok();
  return is_reopening_;
}

void Store::reopened(Result<range::HostStart> found) {
  is_reopening_ = false;
  if (!found) return notice(Notice::Level::error, found.error().message);
  if (const Status opened = open(std::move(*found)); !opened) {
    return notice(Notice::Level::fatal, opened.error().message);
  }
  ready_.failing = false;
  notice(Notice::Level::warning, "reopened");
  start();
}

}  // namespace skald::host
