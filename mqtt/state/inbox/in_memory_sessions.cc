#include "mqtt/state/inbox/in_memory_sessions.h"

#include <absl/hash/hash.h>
#include <absl/strings/string_view.h>

#include <algorithm>
#include <utility>

#include "config/base/assert.h"
#include "mqtt/state/inbox/keys.h"

namespace skald::inbox {
namespace {

/// Hashes a session's key prefix. The seed differs for each process, so clients cannot choose names
/// that collide.
std::uint64_t hash_of(std::string_view prefix) {
  return absl::Hash<absl::string_view>()({prefix.data(), prefix.size()});
}

/// The minimum gap between two incarnations. A session's publish sequence numbers start at its
/// incarnation. The gap keeps them from overlapping with those of the client's next session.
constexpr Incarnation kStep = Incarnation{1} << kIncarnationBits;

}  // namespace

InMemorySessions::Answer InMemorySessions::attach(const Attach& attach, std::uint64_t now_us) {
  std::string prefix = inbox_prefix(attach.name);
  Answer answer;
  if (const auto found = in_memory_sessions_.find(prefix); found != in_memory_sessions_.end()) {
    const InMemorySession& in_memory_session = found->second;
    const bool may_take = in_memory_session.user == attach.user || attach.take_from_others ||
                          attach.take_from == in_memory_session.incarnation;
    if (!may_take) {
      answer.result = {.result = Result::foreign,
                       .incarnation = in_memory_session.incarnation,
                       .previous = std::nullopt,
                       .user = in_memory_session.user};
      return answer;
    }
    answer.displaced = Owner{.epoch = attach.owner.epoch, .session = in_memory_session.session};
    if (attach.yields) {
      answer.result = {.result = Result::occupied, .previous = answer.displaced};
      return answer;
    }
    in_memory_sessions_.erase(found);
  }
  const std::uint64_t hash = hash_of(prefix);
  if (attach.expiry_s > 0 || attach.will || attach.presence || marks_.contains(hash)) {
    ++marks_[hash].claims;
    return answer;
  }
  if (!attach.may_connect && !answer.displaced) {
    answer.result = {.result = Result::no_place, .previous = std::nullopt};
    return answer;
  }
  last_ = std::max(last_ + kStep, now_us << kIncarnationBits);
  in_memory_sessions_.emplace(std::move(prefix),
                              InMemorySession{attach.owner.session, last_, attach.user});
  answer.result = {.incarnation = last_, .birth = last_, .previous = answer.displaced};
  return answer;
}

void InMemorySessions::answered(const Name& name, bool recorded) {
  const auto mark = marks_.find(hash_of(inbox_prefix(name)));
  SKALD_ASSERT(mark != marks_.end() && mark->second.claims > 0);
  --mark->second.claims;
  mark->second.recorded |= recorded;
  if (mark->second.claims == 0 && !mark->second.recorded) marks_.erase(mark);
}

bool InMemorySessions::detach(const Name& name, std::uint64_t session) {
  const auto found = in_memory_sessions_.find(inbox_prefix(name));
  if (found == in_memory_sessions_.end() || found->second.session != session) return false;
  in_memory_sessions_.erase(found);
  return true;
}

std::optional<std::uint64_t> InMemorySessions::find(const Name& name) {
  const auto found = in_memory_sessions_.find(inbox_prefix(name));
  return found == in_memory_sessions_.end() ? std::nullopt : std::optional(found->second.session);
}

std::vector<std::string> InMemorySessions::clients_of(std::string_view tenant,
                                                      std::string_view user) {
  const std::string own = tenant_prefix(0, tenant).substr(1);
  std::vector<std::string> ids;
  const auto add = [&](const auto& one) {
    if (std::string_view(one.first).substr(1).starts_with(own) &&
        (user.empty() || one.second.user == user))
      ids.push_back(name_of(one.first).client_id);
  };
  std::ranges::for_each(in_memory_sessions_, add);
  std::ranges::sort(ids);
  return ids;
}

void InMemorySessions::recorded(std::string_view prefix) {
  marks_[hash_of(prefix)].recorded = true;
}

void InMemorySessions::forgotten(std::string_view prefix) {
  const auto mark = marks_.find(hash_of(prefix));
  if (mark == marks_.end()) return;
  mark->second.recorded = false;
  if (mark->second.claims == 0) marks_.erase(mark);
  // The table never shrinks by itself.
  if (marks_.capacity() > 8 * marks_.size() + 1024) marks_.rehash(0);
}

}  // namespace skald::inbox
