// Decides whether a stored message belongs to the target of an erasure. A plain value.
//
// The target's user matches only records that name that user. A client id does not prove a user,
// because several users may have had it in turn.
#pragma once

#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "config/base/json_writer.h"
#include "config/filters.h"
#include "config/problems/symptoms.h"
#include "mqtt/access/auth/filters.h"
#include "mqtt/protocol/topic/delayed.h"
#include "mqtt/protocol/topic/reserved.h"
#include "mqtt/state/inbox/deletion.h"
#include "mqtt/state/queue/envelope.h"
#include "mqtt/state/queue/names.h"

namespace skald::stores {

/// Calls visit(name, its escaped form within `text`) for each name that config::quoted() has made.
void each_quoted(std::string_view text, auto visit) {
  for (std::size_t at = text.find('"'); at < text.size(); at = text.find('"', at + 1)) {
    const std::size_t begin = ++at;
    std::string name;
    for (; at < text.size() && text[at] != '"'; ++at) {
      at += text[at] == '\\' && at + 1 < text.size();
      name.push_back(text[at]);
    }
    visit(name, text.substr(begin, at - begin));
  }
}

class ErasureMatch {
 public:
  ErasureMatch(const std::string& tenant, const inbox::ErasureTarget& target)
      : user_(target.user),
        clients_(target.clients.begin(), target.clients.end()),
        filters_(target.filters),
        delayed_(queue::publisher_of_delayed(tenant)) {
    for (const std::string& id : target.clients) {
      authors_.insert(mqtt::persistent_epoch(tenant, id));
      std::string head = "{";  // see mqtt/broker/sessions/presence_messages.cc
      json_writer::Members(head).text("clientid", id);
      presence_heads_.insert(std::move(head));
    }
    // The presence events of anonymous clients have the user name "undefined".
    if (!user_.empty() && user_ != "undefined")
      json_writer::Members(presence_user_).text("username", user_);
    for (const std::string& filter : target.filters)
      filters_.push_back(std::string(topic::kCertificates) + filter);
  }

  const std::vector<std::string>& filters() const { return filters_; }
  bool has_topic(std::string_view name) const {
    return std::ranges::any_of(filters_, [name = topic::destination_of(name)](const auto& one) {
      return topic::matches(one, name);
    });
  }
  bool has_client(std::string_view id, std::string_view user = {}) const {
    return clients_.contains(id) || (!user.empty() && user == user_);
  }
  bool has(const mqtt::PublicationView& message) const {
    if (queue::is_placeholder(message)) return false;
    if (has_topic(message.topic) || authors_.contains(message.info.publisher.epoch)) return true;
    if (config::names_presence(message.topic)) return has_presence(message.payload);
    std::string_view properties = message.properties;
    queue::Envelope envelope;
    return queue::take_envelope(properties, envelope) &&
           has_client(envelope.client_id, envelope.user);
  }
  /// For a record that only tells of a client and a topic. Each may be empty.
  bool has_any(std::string_view id, std::string_view user, std::string_view name) const {
    return has_client(id, user) || (!name.empty() && has_topic(name));
  }
  /// Like has_topic(), but problem::shown() may have cut the name, at the start of a character.
  bool has_shown_topic(std::string_view name) const {
    if (name.size() + 4 <= problem::kNameBytes) return has_topic(name);
    const std::string all = std::string(name.substr(0, name.rfind('/') + 1)) + "#";
    return std::ranges::any_of(filters_, [&](const auto& one) { return auth::overlaps(one, all); });
  }
  /// True if the text of a problem quotes a client, user or topic of the target.
  bool is_quoted_in(std::string_view text) const {
    bool found = false;
    each_quoted(text, [&](std::string_view name, auto) {
      found |= has_client(name, name) || (!name.empty() && has_shown_topic(name));
    });
    return found;
  }
  /// Judging a topic takes about as long as reading so many bytes.
  std::size_t cost_of(std::string_view name) const { return filters_.size() * (16 + name.size()); }
  /// True if only a filter could find the message, and there is none.
  bool cannot_judge(const mqtt::PublicationView& message) const {
    return filters_.empty() && message.info.publisher == delayed_ &&
           !queue::is_placeholder(message);
  }
  static constexpr const char* kUnjudged = "delayed messages that have fallen due";

 private:
  bool has_presence(std::string_view event) const {
    const std::string_view head = event.substr(0, event.find(",\"username\""));
    return presence_heads_.contains(head) ||
           (!presence_user_.empty() && event.substr(head.size()).starts_with(presence_user_));
  }

  std::string user_;
  std::set<std::string, std::less<>> clients_;
  std::vector<std::string> filters_;
  mqtt::Publisher delayed_;
  std::set<LivenessEpoch> authors_;
  std::set<std::string, std::less<>> presence_heads_;
  std::string presence_user_;  // the JSON member that follows the head, with its comma
};

}  // namespace skald::stores
