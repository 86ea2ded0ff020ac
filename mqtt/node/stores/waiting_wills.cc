#include "mqtt/node/stores/waiting_wills.h"

#include <utility>

#include "mqtt/access/auth/absence.h"
#include "mqtt/access/auth/creations.h"

namespace skald::stores {

std::optional<NodeId> WaitingWills::route(const inbox::PublishWill& will,
                                          const inbox::StateMachine& machine,
                                          const auth::Directory& users, NodeId self,
                                          mqtt::TimeMs now_ms,
                                          std::vector<std::uint64_t>& dropped) {
  constexpr mqtt::TimeMs kLookAgainMs = 30'000;
  const auth::Absence absence = auth::judge_absent(
      users, {will.name.tenant, will.user, will.name.client_id, will.generation});
  waiting_.erase(will.intent);
  const bool is_old = will.publication->info().stamp_ms + kWaitMaxMs < now_ms;
  if (!absence.waits() && !(is_old && users.database())) return NodeId{};
  const bool is_sent = absence.lister && absence.lister != self;
  // Each connect of the client id would wait for this will.
  const inbox::Session* const next = machine.session(will.name);
  const bool is_obsolete =
      !is_sent && next != nullptr && next->birth > will.intent &&
      (absence.verdict == auth::Absence::contested || next->user() != will.user);
  if (is_obsolete || is_old || (!is_sent && waiting_.size() >= kWaitingMax)) {
    dropped.push_back(will.intent);
    return std::nullopt;
  }
  waiting_[will.intent] = {now_ms + kLookAgainMs, !is_sent};
  return is_sent ? std::optional(absence.lister) : std::nullopt;
}

std::vector<inbox::PublishWill> WaitingWills::take_due(const inbox::StateMachine& machine,
                                                       Node& node, mqtt::TimeMs now_ms) {
  std::vector<inbox::PublishWill> due;
  const Node::Users users = waiting_.empty() ? Node::Users() : node.users();
  if (!users.files) return due;
  const std::string news =
      std::string(auth::owners_news(*users.records)).append(auth::newest_creation(*users.records));
  const bool has_news = std::pair(std::exchange(files_, users.files), std::exchange(news_, news)) !=
                        std::pair(users.files, news);
  std::erase_if(waiting_, [&](const auto& one) {
    const auto& [intent, wait] = one;
    if (now_ms < wait.until_ms && !(has_news && wait.ends_with_news)) return false;
    if (const inbox::PublishWill* will = machine.will(intent)) due.push_back(*will);
    return true;
  });
  return due;
}

}  // namespace skald::stores
