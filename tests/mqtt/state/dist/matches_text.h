// Helpers for the tests of the dist state machine. They build liveness epochs and apply contexts,
// and format matches as text.
#pragma once

#include <string>
#include <vector>

#include "mqtt/state/dist/state_machine.h"

namespace skald::dist::testing {

inline constexpr codec::QoS kQos1 = codec::QoS::at_least_once;

inline LivenessEpoch epoch(std::uint64_t node, std::uint64_t number = 1) {
  return {NodeId{node}, EpochNumber{number}};
}

inline range::ApplyContext context_of(LivenessEpoch proposer) {
  range::ApplyContext context;
  context.index = 1;
  context.channel.epoch = proposer;
  return context;
}

/// Formats each matched inbox as "name incarnation qos [rap] #id ...". Because of No Local,
/// different options may apply to a session's own publishes. If so, they are appended.
inline std::vector<std::string> texts(const InboxMatches* matches) {
  std::vector<std::string> all;
  if (matches == nullptr) return all;
  const auto text_of = [matches](const InboxMatches::Inbox& inbox) {
    std::string text = " " + std::to_string(inbox.incarnation) + " q" +
                       std::to_string(static_cast<int>(inbox.qos));
    if (inbox.retain_as_published) text += " rap";
    for (const std::uint32_t id : matches->ids_of(inbox)) text += " #" + std::to_string(id);
    return text;
  };
  for (const InboxMatches::Inbox& inbox : matches->inboxes) {
    all.push_back(std::string(inbox.inbox) + text_of(inbox));
  }
  for (const InboxMatches::NoLocal& one : matches->no_local) {
    all[one.inbox] += " own:" + (one.instead ? text_of(*one.instead) : " none");
  }
  return all;
}

}  // namespace skald::dist::testing
