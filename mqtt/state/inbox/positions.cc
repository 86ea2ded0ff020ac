// How far a persistent session has read streams; see Advance.
#include <utility>

#include "mqtt/state/inbox/state_machine.h"

namespace skald::inbox {
namespace {

std::size_t bytes_of(std::string_view filter, const stream::Position& position) {
  return sizeof position + filter.size() + position.offsets.size() * sizeof(stream::Offset);
}

}  // namespace

void StateMachine::run(Work& work, const Advance& advance) {
  const Found found = find_owned(advance.name, advance.incarnation);
  if (found.result != Result::done) return refuse(work, found.result);
  Inbox& inbox = *found.session->inbox;
  if (!has_position(inbox, advance.filter) && !inbox.subscriptions.find(advance.filter))
    return refuse(work, Result::absent);
  work.put(position_key(found.key, advance.filter), position_value(advance.position));
  keep_position(inbox, advance.filter, advance.position);
}

bool StateMachine::has_position(const Inbox& inbox, std::string_view filter) {
  return inbox.traffic().positions && inbox.traffic().positions->by_filter.contains(filter);
}

void StateMachine::keep_position(Inbox& inbox, std::string_view filter, stream::Position position) {
  std::unique_ptr<Positions>& all = inbox.edit_traffic().positions;
  if (!all) all = std::make_unique<Positions>();
  const auto [at, is_new] = all->by_filter.try_emplace(std::string(filter));
  if (is_new && !inbox.subscriptions.find(filter)) {
    ++all->unsubscribed;
    ++inbox.usage->subscriptions;
  }
  inbox.usage->record_bytes +=
      bytes_of(filter, position) - (is_new ? 0 : bytes_of(filter, at->second));
  at->second = std::move(position);
}

void StateMachine::uncount_positions(const Inbox& inbox) {
  const std::unique_ptr<Positions>& all = inbox.traffic().positions;
  if (!all) return;
  inbox.usage->subscriptions -= all->unsubscribed;
  for (const auto& [filter, position] : all->by_filter)
    inbox.usage->record_bytes -= bytes_of(filter, position);
}

}  // namespace skald::inbox
