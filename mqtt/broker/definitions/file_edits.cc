#include "mqtt/broker/definitions/file_edits.h"

#include <algorithm>

#include "config/sinks.h"
#include "mqtt/access/auth/listed_names.h"
#include "mqtt/access/records/state.h"

namespace skald::broker {
namespace {

/// Changes by others, and failed writes, are looked at this often.
constexpr mqtt::TimeMs kLookEveryMs = 1000;
/// The maximum time for which clients wait at startup.
constexpr mqtt::TimeMs kHoldClientsMs = 30'000;
/// The files of former members count for this long, so that a node which replaces one has merged
/// its own file by then.
constexpr mqtt::TimeMs kForgetFilesMs = 60'000;

setup::Id id_of(const config::QueueOptions& queue) {
  return {setup::Kind::queue, std::string(config::tenant_of(queue)), queue.name};
}

}  // namespace

void FileEdits::set(setup::FileRef file) {
  if (file == file_) return;
  if (file_ && loop_.index == 0) edits_.own.append_range(setup::own_edits(*file_, *file));
  file_ = std::move(file);
  skipped_.clear();
  states_.forget();
  owners_.begin();
  is_due_ = is_new_ = true;
}

setup::Author FileEdits::author() const {
  return {loop_.node.epoch.node, loop_.node.in_memory_sessions != nullptr,
          loop_.node.shared.members(), level_};
}

bool FileEdits::is_pending(const setup::Id& id, const setup::Definition& said) {
  if (id.kind == setup::Kind::bridge) return true;  // only the first loop knows its routes
  if (id.kind == setup::Kind::tenant || id.kind > setup::Kind::sink) return false;
  if (!setup::is_merged(said, setup::origin_in(table(), id), {loop_.node.epoch.node},
                        file_->defaults_of(id)))
    return true;
  return id.kind == setup::Kind::sink && setup::find(table(), id) &&
         !states_.exists(id_of(config::queue_of(config::options_with(id, said).sinks.front())));
}

bool FileEdits::holds_clients() {
  if (!is_starting_) return false;
  const bool has_work = std::ranges::any_of(
      file_->definitions, [this](const auto& one) { return is_pending(one.first, one.second); });
  if (!loop_.node.shared.leases().may_act()) return has_work;
  if (started_ms_ == 0 && has_work) started_ms_ = loop_.now_ms;
  is_starting_ = started_ms_ != 0 && !loop_.node.shared.has_file_outcome();
  if (is_starting_ && loop_.now_ms >= started_ms_ + kHoldClientsMs) {
    is_starting_ = false;
    loop_.ready.notices.push_back({Notice::Level::error,
                                   "ranges do not answer, so the file's edits are not in effect "
                                   "yet; clients are served, and their messages miss new queues"});
  }
  return is_starting_;
}

void FileEdits::tick() {
  if (loop_.index != 0) return;
  is_due_ |= records::revision_of(table()) != revision_ || (is_new_ && !waits_);
  if (loop_.now_ms < looked_ms_ + kLookEveryMs) return;
  looked_ms_ = loop_.now_ms;
  if (std::set<NodeId> members = loop_.node.shared.members(); members != members_) {
    members_ = std::move(members);
    forget_ms_ = loop_.now_ms + kForgetFilesMs;
  }
  is_due_ |= waits_ || states_.has_news() || !bridges_.are_set() ||
             (loop_.owners.is_on() && owners_.is_due(table())) ||
             level_ != loop_.node.shared.level() || (forget_ms_ && *forget_ms_ <= loop_.now_ms);
}

void FileEdits::on_stored(bool is_stored) {
  is_storing_ = false;
  if (is_stored) edits_.steps.append_range(storing_);
  storing_.clear();
  is_due_ |= is_stored || records::version_of(table()) != version_;
}

void FileEdits::look() {
  is_due_ = false;
  // Without the serve lease, this node's records and routes may be stale.
  if (loop_.index != 0 || is_storing_ || !loop_.node.shared.leases().may_act()) return;
  revision_ = records::revision_of(table());
  version_ = records::version_of(table());
  level_ = loop_.node.shared.level();
  const bool forgets =
      forget_ms_ && *forget_ms_ <= loop_.now_ms && members_ == loop_.node.shared.members();
  if (!has_listed_owners(forgets)) return;
  Pass pass{{file_}};
  if (file_->options.node.role == config::NodeRole::core) {
    for (const auto& [id, said] : file_->definitions) merge(id, said, pass);
    if (forgets) {
      for (const setup::Id& id : setup::left_to_former_members(*file_, table(), author()))
        merge(id, {}, pass);
    }
    if (is_new_) {
      for (const setup::Id& id : setup::removed_from(*file_, table(), loop_.node.epoch.node))
        merge(id, {}, pass);
      list_names(pass);
    }
    declare_queues_of_sinks(pass);
    pass.waits |= bridges_.follow(table(), [this] { is_due_ = true; });
  } else if (is_new_ && !file_->tables.empty()) {
    loop_.ready.notices.push_back(
        {Notice::Level::warning,
         "an edge node obeys the cluster's definitions; those of its file, such as the " +
             file_->tables.begin()->first.title() + ", have no effect"});
  }
  loop_.authority.directory().default_roles().store(table(), pass.changes);
  is_storing_ = !pass.changes.empty();
  waits_ = pass.waits || is_storing_;
  loop_.ready.records = std::move(pass.changes);
  if (waits_) return;
  if (forgets) forget_ms_.reset();
  waits_ = pass.retries;
  if (states_.has_news()) {  // of one that is no longer wanted
    states_.forget();
    waits_ = true;
  }
  is_new_ = false;
  loop_.ready.file_outcome = std::make_shared<const setup::FileOutcome>(std::move(pass.outcome));
}

void FileEdits::merge(const setup::Id& id, const setup::State& said, Pass& pass) {
  const setup::State stored = setup::find(table(), id);
  const setup::State* const present = id.holds_messages() && said ? states_.find(id) : &stored;
  if (present == nullptr) return await(id, pass);
  const setup::Keys defaults = file_->defaults_of(id);
  const setup::Origin origin = setup::origin_in(table(), id);
  if (said &&
      setup::is_merged(said, origin, {.node = loop_.node.epoch.node, .level = level_}, defaults)) {
    if (*present && file_->only_implies(id)) return;
    if (std::string why = setup::conflict_of(id, *said, *present, defaults); !why.empty())
      pass.outcome.conflicts.push_back(
          {id.title(), why + "; `skald ctl apply FILE` makes the file win", skipped_.contains(id)});
    return;
  }
  if (setup::bytes_of(pass.changes) >= setup::kBatchBytes) return;
  const Result<setup::Merged> merged =
      setup::merge(id, said, *present, origin, author(), file_->only_implies(id), defaults);
  if (!merged) {
    const std::string& why = merged.error().message;
    return pass.outcome.conflicts.push_back({id.title(), why.substr(id.title().size() + 2), true});
  }
  const setup::Step step = setup::step_of(id, *present, *merged);
  // The edit is remembered only when its range has it.
  if (id.holds_messages() && step.changes()) {
    await(id, pass);
    return states_.write(id, config::options_with(id, *step.after),
                         [this, step] { edits_.steps.push_back(step); });
  }
  if (step.changes()) storing_.push_back(step);
  if (said && merged->has_edit && merged->origin.revision == origin.revision) skipped_.insert(id);
  if (said && origin.revision == 0) skipped_.insert(id);
  if (!said && merged->state) {
    loop_.ready.notices.push_back(
        {Notice::Level::info,
         id.title() + ": has left this node's file, but stays in the cluster"});
  }
  if (id.kind == setup::Kind::tenant && *present && !merged->state)
    auth::end_tokens_of_files_tenant(table(), id.name, pass.changes);
  setup::store(table(), id, merged->state, merged->origin, pass.changes);
}

/// Every core node does this, so the queues follow their sink or bridge whichever node has changed
/// it.
void FileEdits::declare_queues_of_sinks(Pass& pass) {
  setup::Definitions owners = setup::all_of(table(), setup::Kind::sink);
  owners.merge(setup::all_of(table(), setup::Kind::bridge));
  for (const auto& [owner, definition] : owners) {
    for (const auto& queue : config::all_queues(config::options_with(owner, definition))) {
      const setup::Id id = id_of(queue);
      if (auth::is_deleted_tenant(loop_.authority.directory().tenant_state(id.tenant))) continue;
      config::Options wanted;
      wanted.queues = {queue};
      const setup::State* const present = states_.find(id);
      if (present != nullptr && *present == config::definitions_of(wanted)[id]) continue;
      pass.waits = true;
      if (present != nullptr) states_.write(id, wanted);
    }
  }
}

/// A refused write is repeated, but is a conflict meanwhile.
void FileEdits::await(const setup::Id& id, Pass& pass) {
  const std::string refusal = states_.refusal_of(id);
  if (refusal.empty()) {
    pass.waits = true;
    return;
  }
  pass.retries = true;
  pass.outcome.conflicts.push_back({id.title(), refusal, true});
}

/// Returns false if it has only taken a step.
bool FileEdits::has_listed_owners(bool forgets) {
  if (!loop_.owners.is_on()) return true;
  if (std::exchange(forgets_owners_, forgets) != forgets && forgets) owners_.begin();
  const auto is_former = [&](NodeId node) {
    return (forgets || loop_.node.is_alone()) && setup::is_former_member(node, author());
  };
  const auth::Directory& users = loop_.authority.directory();
  records::Changes& changes = loop_.ready.records;
  // A node without a cluster only replaces the record of a backup.
  if (!loop_.node.is_alone() || users.has_outside_rights())
    users.list_rights(loop_.node.epoch.node, is_former, changes);
  // A node that is down must not keep a name that a reload removes here. It lists its own again.
  const auto is_away = [&](NodeId node) {
    if (!node) return loop_.node.is_alone();  // the database, which other nodes may have
    return is_former(node) ||
           (is_new_ && loop_.node.shared.silent_us(node) > timing::kServeLeaseUs);
  };
  if (owners_.step(users, loop_.node.epoch.node, is_away, changes) && changes.empty()) return true;
  waits_ = true;
  is_storing_ = !changes.empty();
  is_due_ = !is_storing_;
  return false;
}

void FileEdits::list_names(Pass& pass) {
  constexpr std::size_t kNamesAtOnce = 500;
  if (!pass.changes.empty()) return;
  auth::list_tokens(table(), file_->options.admin.tokens, pass.changes);
  loop_.authority.directory().list_users(kNamesAtOnce, pass.changes);
}

}  // namespace skald::broker
