#include "mqtt/broker/streams/histories.h"

#include <algorithm>
#include <charconv>
#include <tuple>

#include "config/keys.h"
#include "mqtt/access/auth/filters.h"
#include "mqtt/state/stream/start.h"

namespace skald::broker {

namespace {

/// The inverse of Page::next(). The caller checks that the result fits its stream.
stream::Position position_in(std::string_view text) {
  std::vector<std::uint64_t> numbers;
  for (const char *at = text.data(), *const end = at + text.size();; ++at) {
    const auto [stop, error] = std::from_chars(at, end, numbers.emplace_back(), 16);
    if (error != std::errc() || (stop != end && *stop != '.')) return {};
    if ((at = stop) == end) return {numbers.front(), {numbers.begin() + 1, numbers.end()}};
  }
}

}  // namespace

std::string Histories::Page::next() const {
  char digits[16];
  std::string text(digits, std::to_chars(digits, digits + 16, position.birth, 16).ptr);
  for (const stream::Offset offset : position.offsets)
    text.append(".").append(digits, std::to_chars(digits, digits + 16, offset, 16).ptr);
  return text;
}

/// Prefers a stream whose index helps.
Result<const dist::QueueReceiver*> Histories::choose(const Query& query) {
  // A tenant may have thousands of streams, and a long filter takes time.
  std::vector all = query.stream.empty()
                        ? loop_.dispatch.streams(query.tenant)
                        : std::vector{loop_.dispatch.stream(query.tenant, query.stream)};
  std::erase_if(all, [&query](const dist::QueueReceiver* one) {
    return one == nullptr || (query.stream.empty() && !auth::overlaps(one->topics(), query.filter));
  });
  std::map<std::uint32_t, bool> is_indexed;  // by the levels of a key
  std::ranges::sort(all, {}, [&](const dist::QueueReceiver* one) {
    const auto [known, is_new] = is_indexed.try_emplace(one->layout.key_levels);
    if (is_new) known->second = one->layout.key_fixed_by(query.filter).has_value();
    return std::tuple(!known->second, std::string_view(one->queue));
  });
  constexpr std::size_t kPartsBytes = 1000;
  std::string parts;
  for (const dist::QueueReceiver* one : all) {
    topic::StreamFilter kept = topic::parse_stream(one->queue);
    kept.filter = one->topics();
    // A stream that has changed its filter may still have other topics.
    const bool has_some = auth::overlaps(kept.filter, query.filter) ||
                          (kept.name == query.stream && !one->filter.empty());
    if (kept.name == query.stream && !has_some) {
      return Error{"the stream " + query.stream + " keeps only " + config::quoted(kept.filter)};
    }
    if (query.stream.empty() ? auth::covers(kept.filter, query.filter) : kept.name == query.stream)
      return one;
    if (has_some && parts.size() < kPartsBytes)
      parts += "; the stream " + std::string(kept.name) + " keeps " + config::quoted(kept.filter);
  }
  if (!query.stream.empty())
    return Error{"there is no stream " + config::quoted(query.stream) + "; `streams` lists them"};
  return Error{"no stream keeps " + std::string(parts.empty() ? "" : "all of ") +
               config::quoted(query.filter) + parts +
               ". To keep its messages from now on: skald ctl stream add NAME " +
               config::shell_word(query.filter) +
               (query.tenant == auth::kDefaultTenant
                    ? ""
                    : " --tenant " + config::shell_word(query.tenant))};
}

Result<stream::Scan::Options> Histories::options_of(const Query& query,
                                                    const stream::Layout& layout) const {
  stream::Scan::Options options{
      .filter = query.filter, .backward = query.newest_first, .buffer_bytes = kPageBytes};
  for (const auto& [name, text, time_ms] : {std::tuple("since", &query.since, &options.since_ms),
                                            std::tuple("until", &query.until, &options.until_ms)}) {
    if (text->empty()) continue;
    const auto found = stream::time_of(*text, loop_.now_ms, loop_.node.shared.wall_time());
    if (!found) return Error{std::string(name) + " must be " + stream::kTimeWords};
    *time_ms = *found;
  }
  if (options.since_ms > options.until_ms) return Error{"since must not be later than until"};
  if (query.after.empty()) return options;
  options.position = position_in(query.after);
  if (!stream::fits(options.position, layout, query.filter))
    return Error{"after must be the `next` of a page of the same stream and filter"};
  return options;
}

void Histories::read(const Query& query, Done done, const dist::QueueReceiver* given) {
  if (!loop_.node.shared.leases().may_act())
    return done(Error{"this node does not reach its cluster; `status` tells why"});
  const Result<const dist::QueueReceiver*> stream = given != nullptr ? given : choose(query);
  if (!stream) return done(stream.error());
  Result<stream::Scan::Options> options = options_of(query, (*stream)->layout);
  if (!options) return done(options.error());
  const std::size_t open = std::ranges::count_if(open_, [&query](const auto& one) {
    return one.second.limit > 0 && one.second.tenant == query.tenant;
  });
  if (open >= kOpenMax) return done(Error{"too many histories are being read; try again"});
  begin(query.tenant, **stream, std::move(*options), query.limit, std::move(done), query.take);
}

void Histories::locate(const std::string& tenant, const dist::QueueReceiver& stream,
                       std::string filter, std::uint64_t since_ms, Done done) {
  begin(tenant, stream, {.filter = std::move(filter), .since_ms = since_ms}, 0, std::move(done));
}

void Histories::begin(const std::string& tenant, const dist::QueueReceiver& stream,
                      stream::Scan::Options options, std::size_t limit, Done done, Take take) {
  const std::uint64_t id = ++last_id_;
  options.wall = loop_.node.shared.wall_time();
  const std::string name(topic::parse_stream(stream.queue).name);
  const auto source = std::make_shared<StreamFetches::Source>(
      fetches_, tenant, name, stream.layout, std::move(options), [this, id] { go_on(id, false); });
  open_[id] = {tenant, source, limit, loop_.now_ms, std::move(done), {name}, std::move(take)};
  fetches_.ask(source, false);
}

/// Moves messages to the page. Returns true if it is full, and another message follows.
bool Histories::fill(Open& open) {
  while (stream::Cursor* const cursor = open.source->scan.next()) {
    if (open.take) {
      if (!open.take(*cursor)) return true;
      cursor->pop();
      continue;
    }
    mqtt::PublicationView message = cursor->front();
    open.bytes += message.size_bytes();
    std::vector<Row>& rows = open.page.rows;
    if (rows.size() == open.limit || (open.bytes > kPageBytes && !rows.empty())) return true;
    rows.push_back({cursor->partition(), cursor->offset(), message.share()});
    if (cursor->stamp()) rows.back().id = cursor->stamp()->id().text();
    cursor->pop();
  }
  return false;
}

void Histories::go_on(std::uint64_t id, bool retries) {
  Open& open = open_.at(id);
  stream::Scan& scan = open.source->scan;
  const bool is_full = fill(open);
  const bool is_readable = !scan.has_cursor(stream::Cursor::State::unheard) &&
                           std::ranges::none_of(scan.cursors(), &stream::Cursor::is_postponed);
  const bool is_enough = open.limit == 0 || loop_.now_ms >= open.since_ms + kSearchMs;
  if (is_full || scan.is_at_end() || (is_readable && is_enough)) {
    open.page.more = !scan.is_at_end();
    open.page.position = scan.position();
    open.page.was_overtaken = std::ranges::any_of(scan.cursors(), &stream::Cursor::was_overtaken);
    Open over = std::move(open_.extract(id).mapped());
    return over.done(std::move(over.page));
  }
  if (loop_.now_ms < open.since_ms + kTimeoutMs) return fetches_.ask(open.source, retries);
  const Open over = std::move(open_.extract(id).mapped());
  over.done(Error{"the stream " + over.page.stream +
                  " cannot be read now: a range has no leader or a disk is damaged (see "
                  "`problems`), or the tenant's "
                  "readers use all of its memory (see `usage`)"});
}

void Histories::tick() {
  for (auto next = open_.begin(); next != open_.end();) go_on(next++->first, true);
}

}  // namespace skald::broker
