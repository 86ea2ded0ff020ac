// The replicated state of a range and how committed entries change it.
//
// Applying is deterministic: given the same entries, all replicas get the same descriptor, command
// channels, time stamps, state machine writes and replies. An Applier is owned by one Range, but
// could run on a separate thread.
//
// Invariant: all changes made by an entry are written in one DataBatch, together with the new
// applied index. So a crash never leaves an entry half applied, and replay resumes at the stored
// index.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "config/base/reuse.h"
#include "kv/raft/types.h"
#include "kv/range/command.h"
#include "kv/range/command_channels.h"
#include "kv/range/machine.h"
#include "kv/range/reply.h"
#include "kv/store/data_types.h"

namespace skald::range {

/// The child that a split creates. The host decides if this store still wants a replica of it.
struct SplitOff {
  Descriptor child;
  store::Extents extents;
  /// The child's bookkeeping records, such as command channels.
  std::vector<std::pair<std::string, std::string>> local;
  raft::Index index = 0;  ///< the split's index in the parent's log
};

struct ApplyResult {
  struct Answer {
    raft::Index index = 0;
    raft::Term term = 0;
    Reply reply;
  };
  struct Effect {
    raft::Index index = 0;
    EffectScope scope = EffectScope::every_replica;
    std::string bytes;
  };
  store::DataBatch batch;
  std::vector<Answer> answers;
  std::vector<Effect> effects;
  std::optional<SplitOff> split;  ///< set if the last entry in the batch is a split
  bool descriptor_changed = false;
  bool visible = false;         ///< the results of topic matches may have changed
  std::size_t entries = 0;      ///< how many of the entries passed to apply() were applied
  std::optional<Error> halted;  ///< set if the next entry cannot be understood

  void clear() {
    batch.clear();
    reuse(answers, effects, split, descriptor_changed, visible, entries, halted);
  }
};

/// Returns the key and value under which a replica stores the time stamp of its last command.
std::pair<std::string, std::string> stamp_record(std::uint64_t stamp_us);

class Applier {
 public:
  /// `applied` and `record` come from the data store. For `level`, see RangeOptions::level. After
  /// construction, the caller must restore the bookkeeping records with load_local(), and rebuild
  /// the state machine.
  Applier(std::unique_ptr<Machine> machine, store::ReplicaRecord record, store::Applied applied,
          Descriptor descriptor, std::uint32_t level);

  /// Loads one of the replica's bookkeeping records: command channel state or the last time stamp.
  Status load_local(std::string_view key, std::string_view value);

  /// Applies `entries` in order, but stops after a split or a mark.
  /// Requires: the first entry directly follows applied(), and `result` is clear.
  void apply(std::span<const raft::Entry> entries, ApplyResult& result);
  /// Skips an entry that apply() could not understand. Its command channel continues with the next
  /// command, and a retry of the skipped one gets an empty reply. The machine's state in memory is
  /// unreliable afterwards.
  ApplyResult pass_over(const raft::Entry& entry);

  const Descriptor& descriptor() const { return descriptor_; }
  const store::ReplicaRecord& record() const { return record_; }
  const store::Applied& applied() const { return applied_; }
  std::uint64_t stamp_us() const { return stamp_us_; }
  /// UserCommand::mark() of the entry that was applied last.
  std::uint64_t mark() const { return mark_; }
  const CommandChannels& channels() const { return channels_; }
  Machine& machine() { return *machine_; }
  const Machine& machine() const { return *machine_; }

 private:
  Status apply_one(const raft::Entry& entry, ApplyResult& result);
  Status apply_config(const raft::Entry& entry, ApplyResult& result);
  Status apply_user(const ApplyContext& context, const UserCommand& command, ApplyResult& result);
  Status apply_end_epoch(const ApplyContext& context, const EndEpochCommand& command,
                         ApplyResult& result);
  Status apply_split(const raft::Entry& entry, const SplitCommand& command, ApplyResult& result);
  Result<MachineResult> run_machine(const ApplyContext& context, std::string_view bytes,
                                    ApplyResult& result);
  Reply stale() const;
  void finish(ApplyResult& result);

  std::unique_ptr<Machine> machine_;
  store::ReplicaRecord record_;
  store::Applied applied_;
  Descriptor descriptor_;
  const std::uint32_t level_;
  /// The range created by the most recent split since startup. Replies to stale requests include
  /// it, so that their senders learn of the split.
  std::optional<Descriptor> last_child_;
  std::map<ReplicaId, StoreId> stores_;
  CommandChannels channels_;
  std::uint64_t stamp_us_ = 0;
  std::uint64_t mark_ = 0;
  bool stamp_changed_ = false;
};

}  // namespace skald::range
