#include "mqtt/connectors/bridge/local_session.h"

#include <absl/strings/str_replace.h>

#include <algorithm>

#include "mqtt/protocol/codec/limits.h"

namespace skald::bridge {
namespace {

constexpr std::string_view kFilterNote = "$CONTROL/bridge/";
constexpr const char* kHadMessages = "had-messages";
constexpr const char* kHoldsIds = "holds-ids";
constexpr const char* kFilter = "filter";

}  // namespace

bool is_filter_note(std::string_view filter) { return filter.starts_with(kFilterNote); }

std::string drained_note(const TopicMap& topics) {
  return "$CONTROL/drained/" + std::to_string(topics.first_id(Side::remote));
}

codec::UserProperties LocalSession::to_properties() const {
  constexpr std::size_t kOverhead = 32;  // at least a property's name and lengths
  codec::UserProperties all;
  if (had_messages) all.emplace_back(kHadMessages, "");
  if (holds_ids) all.emplace_back(kHoldsIds, "");
  if (has_release_note()) all.emplace_back(kFilter, kReleaseNote);
  std::size_t bytes = 2 * kOverhead * all.size();
  for (const std::string& filter : filters) {
    bytes += filter.size() + kOverhead;
    if (all.size() == codec::kUserPropertiesMax || bytes > codec::kUserPropertyBytesMax) break;
    if (filter != kReleaseNote) all.emplace_back(kFilter, filter);
  }
  return all;
}

LocalSession LocalSession::of(const codec::UserProperties& properties) {
  LocalSession session;
  for (const auto& [name, value] : properties) {
    session.had_messages |= name == kHadMessages;
    session.holds_ids |= name == kHoldsIds;
    if (name == kFilter) session.filters.push_back(value);
  }
  return session;
}

bool LocalSession::has_release_note() const {
  return std::ranges::find(filters, kReleaseNote) != filters.end();
}

std::vector<std::string> LocalSession::subscriptions_at(Side side) const {
  if (side == Side::local) return filters;
  std::vector<std::string> all;
  for (const std::string& note : filters) {
    if (!is_filter_note(note)) continue;
    all.push_back(absl::StrReplaceAll(note.substr(kFilterNote.size()),
                                      {{"%25", "%"}, {"%23", "#"}, {"%2B", "+"}}));
  }
  return all;
}

std::vector<TopicMap::Wanted> wanted_at(Side side, const TopicMap& topics) {
  std::vector<TopicMap::Wanted> all = topics.subscriptions(side);
  if (side == Side::remote) return all;
  for (const TopicMap::Wanted& remote : topics.subscriptions(Side::remote)) {
    // Escape the wildcards, so that the note is a filter of its own.
    all.push_back({std::string(kFilterNote) +
                   absl::StrReplaceAll(remote.filter, {{"%", "%25"}, {"#", "%23"}, {"+", "%2B"}})});
  }
  return all;
}

}  // namespace skald::bridge
