#include "mqtt/operations/admin/operations/streams.h"

#include <algorithm>
#include <charconv>
#include <tuple>

#include "config/base/units.h"
#include "config/base/utf8.h"
#include "config/limits.h"
#include "config/streams.h"
#include "mqtt/access/auth/base64.h"
#include "mqtt/access/auth/directory.h"
#include "mqtt/connectors/sink/properties.h"
#include "mqtt/operations/admin/operations/json.h"
#include "mqtt/operations/admin/operations/views.h"
#include "mqtt/protocol/topic/streams.h"
#include "mqtt/state/stream/start.h"

namespace skald::admin {

namespace {

void sum_up(StreamInfo& one) {
  sort_rows(one.parts, &PartitionInfo::index);
  // During a leader change, two nodes may report the same partition.
  const auto same = [](const PartitionInfo& a, const PartitionInfo& b) {
    return a.index == b.index;
  };
  one.parts.erase(std::unique(one.parts.begin(), one.parts.end(), same), one.parts.end());
  one.messages = one.bytes = one.oldest_age_s = one.appended = one.refused = one.dropped = 0;
  for (const PartitionInfo& part : one.parts) {
    one.messages += part.next_offset - part.first_offset - part.skipped;
    one.bytes += part.bytes;
    one.oldest_age_s = std::max(one.oldest_age_s, part.oldest_age_s);
    one.appended += part.appended;
    one.refused += part.refused;
    one.dropped += part.dropped;
  }
}

void encode(PastMessage& one) {
  one.payload = auth::base64(one.payload, true);
  one.encoding = "base64";
}

void add_properties(std::string_view encoded, PastMessage& to) {
  for (const auto& [kind, name, value] : sink::read_properties(encoded)) {
    if (kind == sink::Property::Kind::user) {
      to.user_properties.push_back({std::string(name), std::string(value)});
      continue;
    }
    if (name == "content_type") to.content_type = value;
    if (name == "payload_format") to.payload_is_utf8 = value == "utf-8";
    if (name == "response_topic") to.response_topic = value;
    if (name == "correlation_data") to.correlation_data = auth::base64(value, true);
  }
}

/// A JSON array; empty if there are none.
std::string user_properties_json(const PastMessage& message) {
  std::string text;
  for (const UserProperty& one : message.user_properties)
    text += (text.empty() ? "[" : ",") + json_line_of(one);
  return text.empty() ? text : text + "]";
}

std::string properties_text(const PastMessage& message) {
  std::string text;
  const auto add = [&text](const std::string& name, const std::string& value) {
    text += (text.empty() ? "" : " ") + name + "=" + value;
  };
  if (!message.content_type.empty()) add("content_type", message.content_type);
  if (!message.response_topic.empty()) add("response_topic", message.response_topic);
  if (!message.correlation_data.empty()) add("correlation_data", message.correlation_data);
  for (const UserProperty& one : message.user_properties) add(one.name, one.value);
  return text.size() <= kPayloadShown ? text
                                      : std::string(whole_characters(text, kPayloadShown)) + "...";
}

/// True if a spreadsheet may compute a cell that begins with `text` (OWASP, "CSV Injection"). A
/// number with a sign is no formula, if the text ends with it or one of `ends` follows.
bool begins_formula(std::string_view text, std::string_view ends) {
  constexpr std::string_view kSigns[] = {"=", "+", "-", "@", "＝", "＋", "－", "＠"};
  text.remove_prefix(std::min(text.find_first_not_of(" \""), text.size()));
  if (text.size() > 1 && (text[0] == '+' || text[0] == '-') && text[1] >= '0' && text[1] <= '9') {
    double number = 0;
    const char* const end = std::from_chars(text.begin() + 1, text.end(), number).ptr;
    return end != text.end() && !ends.contains(*end);
  }
  return std::ranges::any_of(kSigns, [text](auto sign) { return text.starts_with(sign); });
}

/// RFC 4180, with an apostrophe before each formula. A spreadsheet that splits at `;` or tabs
/// ignores our quotes, so for it a cell also begins after each of kBreaks. An apostrophe at such a
/// place is doubled, so that a reader can restore the text.
std::string csv_field(std::string_view text) {
  constexpr std::string_view kBreaks = ";\t\n\r";
  std::string field;
  for (std::size_t at = 0; at < text.size(); ++at) {
    const char c = text[at];
    const bool needs_mark =
        at == 0
            ? std::string_view("'\t\n\r").contains(c) || begins_formula(text, "")
            : kBreaks.contains(text[at - 1]) && (c == '\'' || begins_formula(text.substr(at), ";"));
    if (needs_mark) field += '\'';
    field.append(c == '"' ? 2 : 1, c);
  }
  return text.find_first_of("\",;\t\n\r") == text.npos ? field : '"' + field + '"';
}

/// `skald ctl` prints no control character but the line break, so those need Base64, too.
std::string csv_line(PastMessage one) {
  if (!is_plain_text(one.payload, "\n")) encode(one);
  std::string line;
  for (const FieldRef& field : one.fields()) {
    line += field.kind == FieldRef::Kind::text   ? csv_field(field.text())
            : field.kind == FieldRef::Kind::list ? csv_field(user_properties_json(one))
            : field.kind == FieldRef::Kind::flag ? (field.flag() ? "true" : "false")
                                                 : std::to_string(field.number());
    line += ',';
  }
  line.back() = '\n';
  return line;
}

}  // namespace

// -- streams

bool unite(std::vector<StreamInfo>& rows, std::uint64_t limit) {
  const auto key = [](const StreamInfo& one) { return std::tie(one.tenant, one.name); };
  sort_rows(rows, key);
  std::vector<StreamInfo> united;
  for (StreamInfo& one : rows) {
    if (united.empty() || key(united.back()) != key(one)) {
      united.push_back(std::move(one));
    } else {
      united.back().parts.insert(united.back().parts.end(), one.parts.begin(), one.parts.end());
    }
  }
  const bool has_more = end_page(united, limit);
  for (StreamInfo& one : united) sum_up(one);
  rows = std::move(united);
  return has_more;
}

Parameters ListStreams::parameters() {
  return {{"tenant", as_name(&tenant), "--tenant", "only this tenant"},
          {"prefix", as_name(&prefix), "[prefix]", "beginning of the name"},
          {"after_tenant", as_name(&after_tenant), "--after-tenant",
           "tenant of the previous page's last stream; defaults to the listed tenant"},
          {"after", as_name(&after), "--after", "name of the previous page's last stream"},
          limit_parameter(limit)};
}

Status ListStreams::check() {
  if (!after.empty() && after_tenant.empty())
    after_tenant = tenant.empty() ? auth::kDefaultTenant : std::string_view(tenant);
  return {};
}

void ListStreams::merge(Streams& whole, Streams& part) const {
  whole.streams.insert(whole.streams.end(), part.streams.begin(), part.streams.end());
  whole.more |= unite(whole.streams, rows_of(limit));
}

std::string ListStreams::view(const Streams& answer, const ClusterStatus& status) {
  if (answer.streams.empty())
    return "There is no stream; `stream add` makes one.\n" +
           below_sessions(answer.scope, status, false);
  Rows rows = {{"STREAM", "FILTER", "MESSAGES", "SIZE", "OLDEST", "MAX SIZE", "MAX AGE", "RATE",
                "PARTITIONS", "KEY LEVELS", "NO ROOM"}};
  for (const StreamInfo& one : answer.streams) {
    const std::string answered =
        one.parts.size() == one.partitions ? "" : std::to_string(one.parts.size()) + " of ";
    rows.push_back(
        {config::escaped(one.tenant == auth::kDefaultTenant ? one.name
                                                            : one.tenant + "/" + one.name),
         config::escaped(one.filter), std::to_string(one.messages), size_text(one.bytes),
         one.messages == 0 ? "-" : duration_text(one.oldest_age_s), size_text(one.max_bytes),
         one.max_age_s == 0 ? "-" : duration_text(one.max_age_s),
         one.replay_rate == 0 ? "-" : std::to_string(one.replay_rate),
         answered + std::to_string(one.partitions), std::to_string(one.key_levels),
         std::to_string(one.refused + one.dropped)});
  }
  return table(rows) + below_sessions(answer.scope, status, answer.more);
}

// -- history

PastMessage past_message(const mqtt::Publication& message, std::uint32_t partition,
                         stream::Offset offset) {
  const mqtt::PublicationInfo& info = message.info();
  PastMessage one{stream::text_of_time(info.stamp_ms),
                  info.stamp_ms,
                  std::string(message.topic()),
                  std::string(message.payload().substr(0, PastMessage::kPayloadMax)),
                  "text",
                  message.payload().size(),
                  static_cast<std::uint64_t>(info.qos),
                  info.retain,
                  partition,
                  offset};
  if (!is_plain_text(one.payload, "\n\r\t")) encode(one);
  add_properties(message.properties(), one);
  return one;
}

std::string lines_of(const History& page, bool with_titles) {
  std::string text;
  if (page.format == "csv" && with_titles) {
    PastMessage any;
    for (const FieldRef& field : any.fields()) text.append(field.name).append(",");
    text.back() = '\n';
  }
  for (const PastMessage& one : page.messages)
    text += page.format == "csv" ? csv_line(one) : json_line_of(one) + "\n";
  return text;
}

Parameters ShowHistory::parameters() {
  return {tenant_parameter(tenant),
          {"filter", as_string(&filter), "filter", "a topic, or a topic filter such as sensors/#",
           kRequired},
          {"since", as_word(&since), "--since",
           "an age such as 90s, 15m, 24h or 7d, or 2026-01-31T12:00:00Z"},
          {"until", as_word(&until), "--until", "likewise; the messages before it"},
          {"newest_first", &newest_first, "--newest-first", "begin with the newest message"},
          {"stream", as_name(&stream), "--stream",
           "read this stream, even if it has only a part of the filter"},
          {"after", as_cursor(&after), "--after", "`next` of the previous page"},
          limit_parameter(limit),
          {"format", one_of(&format, kHistoryFormats), "--format", "table, jsonl or csv",
           !kRequired, "table"}};
}

Status check_topics_filter(const std::string& filter) {
  if (const auto refusal = topic::check_plain_filter(filter); refusal != topic::Refusal::none)
    return Error{std::string("invalid topic filter: ") + topic::to_string(refusal)};
  if (topic::is_stream(filter) || topic::is_shared(filter))
    return Error{"name the topics themselves, without $stream/, $replay/ or $share/"};
  return {};
}

Status ShowHistory::check() const { return check_topics_filter(filter); }

std::string ShowHistory::view(const History& answer, const ClusterStatus&) {
  Rows rows = {{"TIME", "TOPIC", "QOS", "SIZE", "PAYLOAD"}};
  const bool has_properties = std::ranges::any_of(
      answer.messages, [](const PastMessage& one) { return !properties_text(one).empty(); });
  if (has_properties) rows.back().push_back("PROPERTIES");
  for (const PastMessage& one : answer.messages) {
    const std::string payload =
        one.encoding == "text" ? one.payload : auth::from_base64(one.payload).value_or("");
    rows.push_back({one.time, config::escaped(one.topic), std::to_string(one.qos),
                    size_text(one.bytes),
                    payload_text(payload.substr(0, kPayloadShown), one.bytes)});
    if (has_properties) rows.back().push_back(or_dash(properties_text(one)));
  }
  return (answer.messages.empty() ? "The stream " + answer.stream + " has no such message.\n"
                                  : table(rows)) +
         (answer.more ? "There are more: --after " + answer.next + "\n" : "");
}

}  // namespace skald::admin
