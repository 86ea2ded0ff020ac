#include "mqtt/access/records/state.h"

#include <utility>

#include "config/base/coding.h"
#include "config/base/release.h"
#include "mqtt/access/records/cost.h"

namespace skald::records {

namespace {

std::string version_key() { return key_of(Kind::own, "version"); }
std::string revision_key() { return key_of(Kind::own, "revision"); }
std::string had_users_key() { return key_of(Kind::own, "users"); }

std::string bytes_of(std::uint64_t number) {
  std::string bytes;
  put_be64(bytes, number);
  return bytes;
}

std::string node_key(NodeId node) { return key_of(Kind::own, "node") + bytes_of(node.value); }

}  // namespace

std::uint64_t version_of(const Table& table) { return Reader(table.find(version_key())).be64(); }
std::uint64_t revision_of(const Table& table) { return Reader(table.find(revision_key())).be64(); }
bool has_had_users(const Table& table) {
  return table.count(Kind::user) > 0 || !table.find(had_users_key()).empty();
}
std::uint64_t last_command_of(const Table& table, NodeId node) {
  return Reader(table.find(node_key(node))).be64();
}

Verdict State::check(const Changes& changes) const {
  std::array<std::size_t, kKinds.size()> added{};
  std::array<std::size_t, kKinds.size()> erased{};
  for (const Change& change : changes) {
    const std::string_view present = table_.find(change.key);
    if (present.empty() && change.value.empty()) continue;  // already erased; not a conflict
    if (change.expected && *change.expected != present) return Verdict::conflict;
    if (present.empty() == change.value.empty()) continue;
    ++(present.empty() ? added : erased)[static_cast<std::uint8_t>(change.key[0])];
  }
  for (std::size_t kind = 0; kind < kKinds.size(); ++kind) {
    const std::size_t wanted = table_.count(static_cast<Kind>(kind)) + added[kind];
    if (added[kind] > 0 && wanted > kKinds[kind].most + erased[kind]) return Verdict::full;
  }
  return Verdict::done;
}

void State::set(std::string_view key, std::string_view value) {
  const std::string_view old = table_.find(key);
  if (const std::string_view payer = payer_of(key, old); !payer.empty() && !old.empty())
    *ledger_.of(payer) -= cost_of(key, old);
  if (const std::string_view payer = payer_of(key, value); !payer.empty() && !value.empty())
    *ledger_.of(payer) += cost_of(key, value);
  table_.set(key, value);
}

Verdict State::apply(const Command& command, std::vector<range::Write>& writes) {
  Reader last(table_.find(node_key(command.node)));
  if (const std::uint64_t number = last.be64(); command.number <= number) {
    return command.number == number ? static_cast<Verdict>(last.u8()) : Verdict::conflict;
  }
  const auto set = [&](const std::string& key, const std::string& value) {
    State::set(key, value);
    writes.push_back({value.empty() ? range::Write::Kind::erase : range::Write::Kind::put,
                      std::string(kStoredPrefix) + key, value});
  };
  const Verdict verdict = check(command.changes);
  set(node_key(command.node), bytes_of(command.number) + static_cast<char>(verdict));
  if (verdict != Verdict::done) return verdict;

  bool revises = false;
  bool counts = command.changes.empty();
  for (const Change& change : command.changes) {
    const auto kind = static_cast<Kind>(change.key[0]);
    const bool adds_user =
        (kind == Kind::user || kind == Kind::fingerprint) && table_.find(change.key).empty();
    counts |= kind != Kind::note;
    revises |=
        kind != Kind::note && !adds_user && !change.key.starts_with(key_of(Kind::listed, kOwners));
    set(change.key, change.value);
  }
  // In the same command, so that the deletion of the first role cannot overtake it.
  if (table_.count(Kind::role) > 0 && allows(table_.level, Feature::closed_role) &&
      table_.find(default_role_key()).empty())
    set(default_role_key(), "none");
  if (table_.count(Kind::user) > 0 && table_.find(had_users_key()).empty()) {
    set(had_users_key(), "yes");
    revises = true;  // anonymous clients may have to be disconnected
  }
  if (counts) set(version_key(), bytes_of(version_of(table_) + 1));
  if (revises) set(revision_key(), bytes_of(revision_of(table_) + 1));
  has_news_ = true;
  return verdict;
}

Status State::load(const range::Record& record) {
  const std::string_view key = record.key.substr(kStoredPrefix.size());
  if (!has_kind(key)) return Error{"dist: a record of operators is of an unknown kind"};
  set(key, record.value);
  return {};
}

void State::set_level(std::uint32_t level) {
  has_news_ |= std::exchange(table_.level, level) != level;
}

TableRef State::take_news() {
  return std::exchange(has_news_, false) ? std::make_shared<const Table>(table_) : nullptr;
}

}  // namespace skald::records
