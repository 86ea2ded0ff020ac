#include "mqtt/broker/streams/stream_readers.h"

#include <algorithm>

#include "mqtt/access/auth/filters.h"
#include "mqtt/broker/connections/connection.h"
#include "mqtt/state/stream/guards.h"
#include "mqtt/state/stream/start.h"

namespace skald::broker {

using dispatch::SubscribeOutcome;
using session::Session;

// -- subscribing

std::optional<std::uint64_t> StreamReaders::start_of(std::string_view filter,
                                                     std::string_view start) const {
  const WallTime wall = loop_.node.shared.wall_time();
  if (filter.starts_with(topic::kReplay))
    return stream::time_of(topic::parse_stream(filter).start, loop_.now_ms, wall);
  return stream::time_of_offset(start.empty() ? "latest" : start, loop_.now_ms, wall);
}

std::string StreamReaders::fault_of(std::string_view tenant, std::string& filter,
                                    std::string_view start) {
  const topic::StreamFilter parsed = topic::parse_stream(filter);
  const dist::QueueReceiver* const stream = loop_.dispatch.stream(tenant, parsed.name);
  if (stream == nullptr) return "no stream of this name is declared";
  if (!start_of(filter, start)) {
    return filter.starts_with(topic::kReplay)
               ? std::string("the level after the stream's name must be ") + stream::kTimeWords
               : std::string("stream-offset must be microseconds since 1970, ") +
                     stream::kTimeWords;
  }
  if (filter == stream::alias_of(parsed.name)) {
    filter.append("/").append(stream->topics());
    return {};
  }
  if (parsed.filter.empty()) return "a topic filter must follow";
  if (const auto refusal = topic::check_plain_filter(filter); refusal != topic::Refusal::none)
    return topic::to_string(refusal);
  // The client's rights are not checked yet, so the words do not reveal the stream's filter.
  return auth::covers(stream->topics(), parsed.filter)
             ? ""
             : "the filter must be that of the stream, or a narrower one";
}

const char* StreamReaders::lack_of(const Connection& client, const std::string& filter) {
  const Session& session = client.session();
  if (find(session.number, filter) != nullptr) return nullptr;
  const auto count = [](const auto& subscriptions) {
    std::size_t found = 0;
    for (const std::string_view prefix : {topic::kStream, topic::kReplay}) {
      for (auto at = subscriptions.lower_bound(std::string(prefix));
           at != subscriptions.end() && at->first.starts_with(prefix); ++at)
        ++found;
    }
    return found;
  };
  std::size_t readers = session.subscriptions() != nullptr ? count(*session.subscriptions()) : 0;
  if (const auto& kept = client.persistent) {
    readers += count(kept->subscriptions) + (kept->changes ? count(*kept->changes) : 0);
  }
  if (readers >= kReadersMax) return "a client may have 64 subscriptions to streams";
  return fetches_.has_room(session.tenant()) ? nullptr : "the tenant has too many readers here";
}

StreamReader* StreamReaders::find(std::uint64_t session, std::string_view filter) const {
  const auto client = clients_.find(session);
  if (client == clients_.end()) return nullptr;
  const auto found = client->second.by_filter.find(filter);
  return found == client->second.by_filter.end() ? nullptr : found->second.get();
}

void StreamReaders::start(const Wanted& wanted, Started started) {
  const std::string& filter = wanted.subscription.filter;
  const topic::StreamFilter parsed = topic::parse_stream(filter);
  const dist::QueueReceiver* const stream = loop_.dispatch.stream(wanted.name.tenant, parsed.name);
  if (stream == nullptr) return started(SubscribeOutcome::failed);
  stream::Position known;
  if (const StreamReader* reader = find(wanted.session, filter)) {
    known = reader->position();
  } else if (wanted.persistent && wanted.persistent->positions.contains(filter)) {
    known = wanted.persistent->positions.at(filter);
  }
  if (stream::fits(known, stream->layout, parsed.filter)) {
    begin(wanted, known);
    return started(SubscribeOutcome::done);
  }
  histories_.locate(wanted.name.tenant, *stream, std::string(parsed.filter),
                    start_of(filter, wanted.start).value(),
                    [this, wanted, started](const Result<Histories::Page>& page) {
                      page ? located(wanted, page->position, started)
                           : started(SubscribeOutcome::failed);
                    });
}

void StreamReaders::located(const Wanted& wanted, const stream::Position& position,
                            Started started) {
  const std::string& filter = wanted.subscription.filter;
  if (!wanted.persistent) {
    const Session* const session = loop_.dispatch.find(wanted.session);
    if (session != nullptr && session->subscriptions() != nullptr &&
        session->subscriptions()->contains(filter))
      begin(wanted, position);
    return started(SubscribeOutcome::done);
  }
  const auto committed = [this, wanted, position, started](const inbox::OperationResult& result) {
    if (result.result != inbox::Result::done) return started(SubscribeOutcome::failed);
    wanted.persistent->positions[wanted.subscription.filter] = position;
    begin(wanted, position);
    started(SubscribeOutcome::done);
  };
  inbox_.submit(inbox::Advance{wanted.name, wanted.incarnation, filter, position},
                QueueWait{committed});
}

/// A reader that is there goes on, so that nothing comes twice.
void StreamReaders::begin(const Wanted& wanted, const stream::Position& position) {
  Session* const session = loop_.dispatch.find(wanted.session);
  if (session == nullptr) return;
  StreamReader* const reader = find(wanted.session, wanted.subscription.filter);
  if (reader != nullptr && reader->position().birth == position.birth) {
    reader->set_granted(wanted.subscription.granted);
    reader->is_subscribed = true;
    reader->pause(!loop_.rights.may_consume(Connection::of(*session), wanted.subscription.filter));
  } else {
    put(*session, wanted.subscription, position);
  }
  loop_.dispatch.mark_dirty(*session);  // leads to a call of send()
}

/// Makes a reader, in place of any earlier one. If the position is that of another stream, it
/// begins at the oldest message.
void StreamReaders::put(Session& session, const StreamReader::Subscription& subscription,
                        stream::Position position) {
  Connection& connection = Connection::of(session);
  begin_to_serve(connection);
  const dist::QueueReceiver* const stream =
      loop_.dispatch.stream(session.tenant(), topic::parse_stream(subscription.filter).name);
  // Without a stream its birth is 0, so it fetches nothing, and commits no position.
  const stream::Layout layout = stream != nullptr ? stream->layout : stream::Layout{};
  auto reader = std::make_unique<StreamReader>(
      loop_, fetches_, session, ++last_number_, subscription, layout, std::move(position),
      [this, &session] { loop_.dispatch.mark_dirty(session); });
  reader->pause(!loop_.rights.may_consume(connection, subscription.filter));
  by_number_[reader->number()] = reader.get();
  std::unique_ptr<StreamReader>& place = clients_[session.number].by_filter[subscription.filter];
  if (place) by_number_.erase(place->number());
  place = std::move(reader);
}

void StreamReaders::resume(Connection& connection) {
  const PersistentSession& persistent = *connection.persistent;
  for (const auto& [filter, position] : persistent.positions) {
    const auto found = persistent.subscriptions.find(filter);
    if (found == persistent.subscriptions.end()) continue;
    put(connection.session(), {filter, {found->second.options, found->second.id}}, position);
    loop_.dispatch.mark_dirty(connection.session());
  }
}

void StreamReaders::review(Connection& connection) {
  for (const auto& [filter, reader] : clients_.at(connection.session_id).by_filter)
    reader->pause(!reader->is_subscribed || !loop_.rights.may_consume(connection, filter));
}

void StreamReaders::drop_read_ahead(const Connection& connection) {
  for (const auto& [filter, reader] : clients_.at(connection.session_id).by_filter)
    reader->drop_messages();
}

// -- ending

/// The reader of a persistent session stays for its acks, which move its position.
void StreamReaders::stop(std::uint64_t session, const std::string& filter) {
  StreamReader* const reader = find(session, filter);
  if (reader == nullptr) return;
  reader->is_subscribed = false;
  reader->pause(true);
  if (!reader->session().persistent() || !reader->awaits_acks())
    erase(clients_.at(session), *reader);
}

void StreamReaders::erase(Client& client, StreamReader& reader) {
  commit(reader);
  by_number_.erase(reader.number());
  client.by_filter.erase(reader.subscription().filter);
}

void StreamReaders::drop(Connection& connection) {
  const auto gone = clients_.extract(connection.session_id);
  for (const auto& [filter, reader] : gone.mapped().by_filter) {
    if (SKALD_GUARD(stream::Guard::kPositionBeforeDetach)) commit(*reader);
    by_number_.erase(reader->number());
  }
}

void StreamReaders::commit(StreamReader& reader) {
  reader.has_finished_some = false;
  reader.committed_ms = loop_.now_ms;
  const Connection& connection = Connection::of(reader.session());
  if (!connection.persistent) return;
  stream::Position position = reader.position();
  const std::string filter = reader.subscription().filter;
  stream::Position& known = connection.persistent->positions[filter];
  if (position == known || position.birth == 0) return;
  known = position;
  inbox_.submit(inbox::Advance{{connection.identity()->tenant, reader.session().client_id()},
                               connection.incarnation,
                               filter,
                               std::move(position)});
}

// -- messages

void StreamReaders::acknowledged(Connection&, const session::Claim& claim, bool) {
  const auto found = by_number_.find(claim.consumer);
  if (found != by_number_.end()) found->second->acknowledged(claim.number);
}

/// Nothing is sent before SUBACK. Nor without the node's lease, because the session may have moved
/// and the rules may have changed.
void StreamReaders::serve(std::uint64_t number, bool retries) {
  Client& client = clients_.at(number);
  if (std::ranges::all_of(client.by_filter, [](const auto& one) { return one.second->rests(); }))
    return;
  busy_.insert(number);
  Session& session = client.by_filter.begin()->second->session();
  if (session.state() != Session::State::connected || session.subscribing() ||
      !loop_.node.shared.leases().may_act())
    return;
  const std::size_t before = session.output().size();
  const std::size_t count = client.by_filter.size();
  auto at = std::next(client.by_filter.begin(), static_cast<std::ptrdiff_t>(client.turn % count));
  for (std::size_t left = count; left > 0; --left) {
    at->second->send(forms_, retries);
    if (++at == client.by_filter.end()) at = client.by_filter.begin();
  }
  if (session.output().size() == before) return;
  ++client.turn;
  loop_.dispatch.mark_dirty(session);
}

/// Takes the stream's present rate. Begins anew if it is another stream, or has lost its end. This
/// may destroy the reader.
void StreamReaders::follow_stream(StreamReader& reader) {
  const dist::QueueReceiver* const stream =
      loop_.dispatch.stream(reader.session().tenant(), reader.parsed().name);
  if (stream == nullptr) return;
  reader.set_rate(stream->layout.replay_rate);
  stream::Position position = reader.position();
  if (position.birth == stream->layout.birth && !reader.is_beyond()) return;
  const StreamReader::Subscription subscription = reader.subscription();
  if (const auto& persistent = Connection::of(reader.session()).persistent;
      position.birth == 0 && persistent)
    position = persistent->positions[subscription.filter];
  put(reader.session(), subscription, std::move(position));
}

void StreamReaders::tick() {
  const std::set<std::uint64_t> busy = std::exchange(busy_, {});
  if (loop_.now_ms >= review_ms_ && loop_.node.shared.leases().may_act()) {
    review_ms_ = loop_.now_ms + kCommitMs;
    for (auto& [session, client] : clients_) tick(session, client, true);
    return;
  }
  for (const std::uint64_t session : busy) {
    if (const auto found = clients_.find(session); found != clients_.end())
      tick(session, found->second, false);
  }
}

void StreamReaders::tick(std::uint64_t session, Client& client, bool reviews) {
  for (auto next = client.by_filter.begin(); next != client.by_filter.end();) {
    StreamReader& reader = *next++->second;
    if (!reader.rests()) reader.tick();
    const mqtt::TimeMs after_ms = reader.has_finished_some ? kCommitMs : kCommitIdleMs;
    if (loop_.now_ms >= reader.committed_ms + after_ms) commit(reader);
    if (reader.is_subscribed) {
      if (reviews) follow_stream(reader);
    } else if (!reader.awaits_acks()) {
      erase(client, reader);
    }
  }
  serve(session, true);
}

}  // namespace skald::broker
