#include "kv/range/applier.h"

#include <algorithm>

#include "config/base/assert.h"
#include "config/base/fields.h"
#include "config/base/hex.h"
#include "kv/range/guards.h"

namespace skald::range {
namespace {

constexpr Format kStampFormat{1, "range stamp"};
constexpr std::string_view kStampKey = "s";

/// State machines write only inside their boundary, which is usually one extent.
store::Space space_of(const store::Extents& extents, std::string_view key) {
  if (extents.size() == 1 && extents.front().interval.contains(key)) return extents.front().space;
  const std::optional<store::Space> space = store::find_space(extents, key);
  SKALD_ASSERT(space.has_value());
  return *space;
}

[[gnu::flatten]] void move_writes(std::vector<Write>& writes, const store::Extents& extents,
                                  store::DataBatch& batch) {
  if (batch.writes.empty()) batch.writes.reserve(writes.size() + 2);
  for (Write& write : writes) {
    store::DataWrite& placed = batch.writes.emplace_back();
    placed.space = space_of(extents, write.key);
    placed.key = std::move(write.key);
    if (write.kind == Write::Kind::erase) continue;
    placed.value.emplace(std::move(write.value));
    placed.is_new = write.is_new;
  }
}

}  // namespace

std::pair<std::string, std::string> stamp_record(std::uint64_t stamp_us) {
  return {std::string(kStampKey), kStampFormat.encode(kNoLevel, stamp_us)};
}

const char* describe(Outcome outcome) {
  static constexpr const char* kNames[] = {"done",        "unknown",  "not leader", "stale epoch",
                                           "newer epoch", "gap",      "too old",    "ended",
                                           "too many",    "busy",     "level",      "invalid",
                                           "timed out",   "no range", "too large"};
  return kNames[static_cast<std::size_t>(outcome)];
}

Applier::Applier(std::unique_ptr<Machine> machine, store::ReplicaRecord record,
                 store::Applied applied, Descriptor descriptor, std::uint32_t level)
    : machine_(std::move(machine)),
      record_(std::move(record)),
      applied_(applied),
      descriptor_(std::move(descriptor)),
      level_(level) {
  for (const Replica& replica : descriptor_.replicas) stores_[replica.id] = replica.store;
}

Status Applier::load_local(std::string_view key, std::string_view value) {
  return key == kStampKey ? kStampFormat.read(value, stamp_us_) : channels_.load(key, value);
}

void Applier::apply(std::span<const raft::Entry> entries, ApplyResult& result) {
  for (const raft::Entry& entry : entries) {
    SKALD_ASSERT(entry.index == applied_.index + 1);
    if (Status status = apply_one(entry, result); !status.ok()) {
      result.halted = Error{"range " + hex_id(descriptor_.id.value) + ", entry " +
                            std::to_string(entry.index) + ": " + status.error().message};
      break;
    }
    applied_ = {entry.index, entry.term};
    ++result.entries;
    if (result.split || mark_ != 0) break;
  }
  if (result.entries > 0) finish(result);
}

ApplyResult Applier::pass_over(const raft::Entry& entry) {
  SKALD_ASSERT(entry.index == applied_.index + 1);
  ApplyResult result;
  const Result<Command> command =
      decode_command(entry.data ? std::string_view(*entry.data) : "", level_);
  const auto* user = command ? std::get_if<UserCommand>(&command->body) : nullptr;
  if (user != nullptr && user->channel != CommandChannelId{} &&
      channels_.check(user->channel, user->seq).verdict == CommandChannels::Verdict::apply) {
    channels_.record(user->channel, user->seq, {});
  }
  applied_ = {entry.index, entry.term};
  result.entries = 1;
  finish(result);
  return result;
}

/// Adds the range's bookkeeping (command channels, time stamp, descriptor, applied index) to the
/// write batch, so that it is stored atomically with the entries' own writes.
void Applier::finish(ApplyResult& result) {
  channels_.take_changes(record_.local_space, result.batch);
  if (stamp_changed_) {
    auto [key, value] = stamp_record(stamp_us_);
    result.batch.put(record_.local_space, std::move(key), std::move(value));
    stamp_changed_ = false;
  }
  if (result.descriptor_changed) {
    record_.config = encode(descriptor_);
    result.batch.replicas.push_back(record_);
  }
  result.batch.applied.emplace_back(descriptor_.id, applied_);
}

Status Applier::apply_one(const raft::Entry& entry, ApplyResult& result) {
  mark_ = 0;
  if (entry.kind == raft::EntryKind::kNoop) return {};
  if (entry.kind == raft::EntryKind::kConfig) return apply_config(entry, result);
  Result<Command> decoded = decode_command(entry.data ? std::string_view(*entry.data) : "", level_);
  if (!decoded.ok()) return decoded.error();
  // The range's level decides, not that of the command: a log also holds commands of lower levels.
  if (descriptor_.level < kOldestLevel)
    return Error{"it has level " + std::to_string(descriptor_.level) + ", but " + kOldLevelAdvice};
  ApplyContext context;
  context.index = entry.index;
  context.term = entry.term;
  stamp_us_ = std::max(stamp_us_ + 1, decoded->stamp_us);
  stamp_changed_ = true;
  context.stamp_us = stamp_us_;
  context.level = descriptor_.level;
  if (auto* user = std::get_if<UserCommand>(&decoded->body)) {
    context.channel = user->channel;
    context.seq = user->seq;
    mark_ = user->mark();
    if (Status s = apply_user(context, *user, result); !s.ok()) return s;
    // If the command uses an older format level than the range allows, attach the descriptor to the
    // reply. That is how the sender learns that the level was raised.
    std::vector<Descriptor>& news = result.answers.back().reply.descriptors;
    if (decoded->level < descriptor_.level && user->seq != 0 && news.empty()) news = {descriptor_};
    return {};
  }
  if (auto* end = std::get_if<EndEpochCommand>(&decoded->body)) {
    return apply_end_epoch(context, *end, result);
  }
  if (auto* split = std::get_if<SplitCommand>(&decoded->body)) {
    return apply_split(entry, *split, result);
  }
  const std::uint32_t level = std::get<SetLevelCommand>(decoded->body).level;
  if (level > descriptor_.level) {
    descriptor_.level = level;
    result.descriptor_changed = true;
  }
  result.answers.push_back({entry.index, entry.term, {}});
  return {};
}

Status Applier::apply_config(const raft::Entry& entry, ApplyResult& result) {
  const Result<raft::ConfigEntry> decoded = raft::decode_config_entry(*entry.data);
  if (!decoded.ok()) return decoded.error();
  const Result<ConfigContext> context = decode_config_context(decoded->context);
  if (!context.ok()) return context.error();
  for (const auto& [replica, store] : context->stores) stores_[replica] = store;
  descriptor_.replicas = replicas_of(decoded->config, stores_);
  std::uint64_t& conf_ver = descriptor_.epoch.conf_ver;
  conf_ver =
      context->recovery ? ((conf_ver >> kGenerationShift) + 1) << kGenerationShift : conf_ver + 1;
  std::erase_if(stores_, [this](const auto& item) { return !descriptor_.find(item.first); });
  result.descriptor_changed = true;
  result.answers.push_back({entry.index, entry.term, {}});
  return {};
}

Reply Applier::stale() const {
  Reply reply;
  reply.outcome = Outcome::kStaleEpoch;
  reply.descriptors.push_back(descriptor_);
  if (last_child_) reply.descriptors.push_back(*last_child_);
  return reply;
}

/// Checks for a repeated command before checking the boundary version. So the retry of a command
/// that was applied before a split gets its original reply, instead of being refused as stale.
Status Applier::apply_user(const ApplyContext& context, const UserCommand& command,
                           ApplyResult& result) {
  const bool own = command.channel == CommandChannelId{};
  CommandChannels::Check check;
  if (!own) check = channels_.check(command.channel, command.seq);
  using Verdict = CommandChannels::Verdict;
  const bool is_next = !own && check.verdict == Verdict::apply;
  if (check.verdict == Verdict::answered && !SKALD_GUARD(Guard::kChannelOnce)) {
    check.verdict = Verdict::apply;
  }
  if (check.verdict == Verdict::gap && !SKALD_GUARD(Guard::kChannelGap)) {
    check.verdict = Verdict::apply;
  }
  Reply reply;
  switch (check.verdict) {
    case Verdict::apply: {
      if (descriptor_.state != Descriptor::State::kNormal ||
          (command.boundary_ver != descriptor_.epoch.boundary_ver &&
           SKALD_GUARD(Guard::kEpochAtApply))) {
        reply = stale();
        break;
      }
      Result<MachineResult> done = run_machine(context, command.bytes, result);
      SKALD_RETURN_IF_ERROR(done);
      reply.bytes = std::move(done->reply);
      if (is_next) {
        channels_.record(command.channel, command.seq,
                         done->stored_reply ? *done->stored_reply : reply.bytes);
      }
      break;
    }
    case Verdict::answered:
      reply.bytes = check.reply;
      break;
    case Verdict::stale:
      reply.outcome = Outcome::kTooOld;
      break;
    case Verdict::gap:
      reply.outcome = Outcome::kGap;
      break;
    case Verdict::ended:
      reply.outcome = Outcome::kEnded;
      break;
    case Verdict::too_many:
      reply.outcome = Outcome::kTooMany;
      break;
  }
  reply.next_seq = own ? 0 : channels_.next(command.channel);
  result.answers.push_back({context.index, context.term, std::move(reply)});
  return {};
}

/// Moves the writes and effects into `result`, and returns the rest.
Result<MachineResult> Applier::run_machine(const ApplyContext& context, std::string_view bytes,
                                           ApplyResult& result) {
  if (bytes.empty()) return MachineResult{};
  result.visible = true;
  Result<MachineResult> done = machine_->apply(context, bytes);
  if (!done.ok()) return done.error();
  move_writes(done->writes, record_.extents, result.batch);
  for (auto& [scope, effect] : done->effects) {
    result.effects.push_back({context.index, scope, std::move(effect)});
  }
  return done;
}

Status Applier::apply_end_epoch(const ApplyContext& context, const EndEpochCommand& command,
                                ApplyResult& result) {
  channels_.end_epoch(command.epoch);
  Reply reply;
  // The descriptor tells the caller which keys this confirmation covers.
  reply.descriptors.push_back(descriptor_);
  Result<MachineResult> done = run_machine(context, command.bytes, result);
  SKALD_RETURN_IF_ERROR(done);
  reply.bytes = std::move(done->reply);
  result.answers.push_back({context.index, context.term, std::move(reply)});
  return {};
}

/// Splits the range. Both halves get a new boundary_ver. The child gets replica ids 1 to n on the
/// parent's stores, a copy of all command channels, and the keys from the split key on. No records
/// are moved on disk.
Status Applier::apply_split(const raft::Entry& entry, const SplitCommand& command,
                            ApplyResult& result) {
  const bool inside =
      command.key > descriptor_.boundary.start && descriptor_.boundary.contains(command.key);
  const bool current = command.epoch == descriptor_.epoch;
  const bool normal = descriptor_.state == Descriptor::State::kNormal;
  if (!current || !normal || !inside || config_of(descriptor_).joint()) {
    result.answers.push_back({entry.index, entry.term, stale()});
    return {};
  }
  Descriptor child = descriptor_;
  child.id = command.child;
  child.boundary.start = command.key;
  child.epoch = {descriptor_.epoch.conf_ver, descriptor_.epoch.boundary_ver + 1};
  std::uint64_t next = 1;
  for (Replica& replica : child.replicas) replica.id = ReplicaId{next++};
  auto [left, right] = store::split_extents(record_.extents, command.key);
  record_.extents = std::move(left);
  descriptor_.boundary.end = command.key;
  ++descriptor_.epoch.boundary_ver;
  result.descriptor_changed = true;

  SplitOff split{child, std::move(right), channels_.pieces(), entry.index};
  split.local.push_back(stamp_record(stamp_us_));
  result.split = std::move(split);
  result.visible = true;
  machine_->boundary_changed(descriptor_.boundary);
  last_child_ = std::move(child);
  Reply reply;
  reply.descriptors = {descriptor_, *last_child_};
  result.answers.push_back({entry.index, entry.term, std::move(reply)});
  return {};
}

}  // namespace skald::range
