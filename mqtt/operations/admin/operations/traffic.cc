#include "mqtt/operations/admin/operations/traffic.h"

#include <algorithm>
#include <cstdio>
#include <set>
#include <tuple>

#include "config/base/duration.h"
#include "mqtt/access/auth/base64.h"
#include "mqtt/operations/admin/operations/clients.h"
#include "mqtt/operations/admin/operations/streams.h"

namespace skald::admin {

namespace {

constexpr std::uint64_t kHourS = 3600;

void add_to(TrafficInfo& sum, const TrafficInfo& more) {
  sum.messages_per_hour += more.messages_per_hour;
  sum.bytes_per_hour += more.bytes_per_hour;
}
void add_to(ConnectsInfo& sum, const ConnectsInfo& more) { sum.connects += more.connects; }

/// Adds up the rows with equal names, and keeps the `limit` largest; without `size`, the first by
/// name. Returns true if it has dropped any.
template <class Row>
bool sum_up(std::vector<Row>& to, std::vector<Row>& from, std::uint64_t Row::* size,
            std::uint64_t limit) {
  const auto name = [](const Row& one) { return std::tie(one.tenant, one.name); };
  join(to, from, name);
  std::vector<Row> sums;
  for (Row& one : to) {
    if (sums.empty() || name(sums.back()) != name(one)) {
      sums.push_back(std::move(one));
      continue;
    }
    add_to(sums.back(), one);
    sums.back().last_ms = std::max(sums.back().last_ms, one.last_ms);
  }
  to.clear();
  return join(
      to, sums, [size](const Row& one) { return size == nullptr ? 0 : ~(one.*size); }, limit);
}

bool sum_up(std::vector<TrafficInfo>& to, std::vector<TrafficInfo>& from,
            const TrafficQuestion& question) {
  return sum_up(to, from,
                question.is_by_name()    ? nullptr
                : question.is_by_bytes() ? &TrafficInfo::bytes_per_hour
                                         : &TrafficInfo::messages_per_hour,
                question.rows_of_part());
}

template <class Row>
bool cut_rows(std::vector<Row>& rows, std::uint64_t limit) {
  const bool has_more = rows.size() > rows_of(limit);
  if (has_more) rows.resize(rows_of(limit));
  return has_more;
}

/// Such as "12.5/s", "3.0/min" or "7.0/h".
std::string hourly_text(std::uint64_t per_hour) {
  const auto [divisor, unit] = per_hour >= kHourS ? std::pair(3600.0, "s")
                               : per_hour >= 60   ? std::pair(60.0, "min")
                                                  : std::pair(1.0, "h");
  char text[48];
  std::snprintf(text, sizeof text, "%.1f/%s", static_cast<double>(per_hour) / divisor, unit);
  return text;
}

std::string share_text(std::uint64_t part, std::uint64_t whole) {
  return std::to_string(
             whole == 0 ? 0 : std::min<std::uint64_t>(100, (100 * part + whole / 2) / whole)) +
         " %";
}

std::string busiest_table(const char* title, const std::vector<TrafficInfo>& all,
                          const Busiest& whole) {
  Rows rows = {{title, "MESSAGES", "OF ALL", "BYTES", "OF ALL"}};
  for (const TrafficInfo& one : all) {
    const std::string tenant = one.tenant == auth::kDefaultTenant ? "" : one.tenant + ": ";
    rows.push_back({config::escaped(tenant + one.name), hourly_text(one.messages_per_hour),
                    share_text(one.messages_per_hour, whole.messages_per_hour),
                    size_text(one.bytes_per_hour / kHourS) + "/s",
                    share_text(one.bytes_per_hour, whole.bytes_per_hour)});
  }
  return table(rows);
}

}  // namespace

Parameters TrafficQuestion::parameters(std::string_view usual_span) {
  static constexpr std::string_view kOrders[] = {"messages", "bytes", "name"};
  return {{"last", as_word(&last), "--last",
           "the time to look back, such as 20s or 10m; at most 1h", !kRequired, usual_span},
          {"by", one_of(&by, kOrders), "--by", "the order: messages, bytes or name"},
          limit_parameter(limit)};
}

Status TrafficQuestion::check() const {
  const std::uint32_t seconds = seconds_in(last).value_or(0);
  if (seconds == 0 || seconds > kHourS) return Error{"last must be from 1s to 1h, such as 10m"};
  return {};
}

std::uint64_t TrafficQuestion::span_ms() const { return std::uint64_t{1000} * *seconds_in(last); }

Parameters ShowBusiest::parameters() {
  Parameters all = TrafficQuestion::parameters("1m");
  all.push_back({"tenant", as_name(&tenant), "--tenant", "only this tenant"});
  return all;
}

void ShowBusiest::merge(Busiest& whole, Busiest& part) const {
  whole.messages_per_hour += part.messages_per_hour;
  whole.bytes_per_hour += part.bytes_per_hour;
  sum_up(whole.clients, part.clients, *this);
  sum_up(whole.topics, part.topics, *this);
  sum_up(whole.reconnects, part.reconnects, &ConnectsInfo::connects, rows_of_part());
}

void ShowBusiest::finish(Busiest& whole) const {
  std::erase_if(whole.reconnects, [](const ConnectsInfo& one) { return one.connects < 2; });
  cut_rows(whole.clients, limit);
  cut_rows(whole.topics, limit);
  cut_rows(whole.reconnects, limit);
}

std::string ShowBusiest::view(const Busiest& answer, const ClusterStatus& status) {
  std::string text = answer.clients.empty()
                         ? absence("Nothing was published in that time.\n", answer.scope)
                         : busiest_table("CLIENT", answer.clients, answer) + "\n" +
                               busiest_table("TOPIC", answer.topics, answer);
  if (!answer.reconnects.empty()) {
    Rows rows = {{"RECONNECTS", "CONNECTS", "LAST (UTC)"}};
    for (const ConnectsInfo& one : answer.reconnects) {
      rows.push_back({full_name({one.tenant, one.name}), std::to_string(one.connects),
                      time_text(one.last_ms)});
    }
    text += "\n" + table(rows);
  }
  return text + below(answer.scope, status, false);
}

Parameters ListTopics::parameters() {
  Parameters all = TrafficQuestion::parameters("10m");
  all.push_back(tenant_parameter(tenant));
  all.push_back(
      {"prefix", as_string(&prefix), "[prefix]", "beginning of the topics, such as sensors/"});
  return all;
}

void ListTopics::merge(RecentTopics& whole, RecentTopics& part) const {
  whole.more |= sum_up(whole.topics, part.topics, *this);
}

void ListTopics::finish(RecentTopics& whole) const { whole.more |= cut_rows(whole.topics, limit); }

std::string ListTopics::view(const RecentTopics& answer, const ClusterStatus& status) {
  if (answer.topics.empty()) {
    return absence("No such topic was seen in that time.\n", answer.scope) +
           below(answer.scope, status, false);
  }
  Rows rows = {{"TOPIC", "MESSAGES", "BYTES", "LAST SEEN (UTC)"}};
  for (const TrafficInfo& one : answer.topics) {
    rows.push_back({config::escaped(one.name), hourly_text(one.messages_per_hour),
                    size_text(one.bytes_per_hour / kHourS) + "/s", time_text(one.last_ms)});
  }
  return table(rows) +
         (answer.more ? "There are more: give a longer prefix, or see --limit.\n" : "") +
         below(answer.scope, status, false);
}

Parameters ListLatest::parameters() {
  static constexpr std::string_view kOrders[] = {"time", "name"};
  return {tenant_parameter(tenant),
          {"filter", as_string(&filter), "[filter]", "topic filter", !kRequired, "#"},
          {"contains", as_string(&contains), "--contains", "a part of the topic"},
          {"client", as_string(&client), "--client", "only the messages of this client id"},
          {"by", one_of(&by, kOrders), "--by", "the order: time (the newest first) or name",
           !kRequired, "time"},
          limit_parameter(limit)};
}

Status ListLatest::check() const { return check_topics_filter(filter); }

void ListLatest::merge(Latest& whole, Latest& part) const {
  join(whole.messages, part.messages, [](const LatestMessage& one) { return ~one.received_ms; });
  std::set<std::string> topics;
  std::erase_if(whole.messages,
                [&topics](const LatestMessage& one) { return !topics.insert(one.topic).second; });
  if (by == "name") sort_rows(whole.messages, &LatestMessage::topic);
  whole.more |= end_page(whole.messages, rows_of(limit));
}

std::string ListLatest::view(const Latest& answer, const ClusterStatus& status) {
  Rows rows = {{"TOPIC", "CLIENT", "RECEIVED (UTC)", "PAYLOAD"}};
  for (const LatestMessage& one : answer.messages) {
    const std::string payload =
        one.encoding == "text" ? one.payload : auth::from_base64(one.payload).value_or("");
    rows.push_back({config::escaped(one.topic), config::escaped(one.client),
                    time_text(one.received_ms),
                    payload_text(payload.substr(0, kPayloadShown), one.bytes)});
  }
  return (answer.messages.empty()
              ? absence("No such message was seen within an hour.\n", answer.scope)
              : table(rows)) +
         (answer.more ? "There are more: give a narrower filter, or see --limit.\n" : "") +
         below(answer.scope, status, false);
}

}  // namespace skald::admin
