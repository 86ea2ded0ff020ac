#include "tests/chaos/checker/model.h"

#include <algorithm>
#include <utility>

#include "tests/chaos/checker/match.h"

namespace skald::checker {
namespace {

/// Time allowed for delivering the backlog after a freeze or partition.
constexpr std::uint64_t kCaughtUpUs = 6'000'000;

std::uint64_t op_key(const Event& e) { return (std::uint64_t{e.connection} << 32) | e.number; }

}  // namespace

Model::Model(const History& h, const Options& o, Report& report) : history(h), options(o) {
  messages.resize(h.nonces.size());
  sessions.resize(h.sessions.size());
  connections.resize(h.connections.size());
  if (!h.events.empty()) end_us = h.events.back().time_us;
  collect_connections();
  collect_silences();
  collect_messages();
  walk_sessions(*this, report);
  collect_subscriptions();
  collect_deliveries();
  collect_drops();
}

void Model::collect_silences() {
  const auto end = [](std::uint64_t time) {
    return time == kForever ? kForever : time + kCaughtUpUs;
  };
  silences = options.silences;
  for (const Standstill& one : standstills) silences.push_back({one.from, end(one.until)});
  for (const Event& e : history.events) {
    if (e.kind == Kind::kApart) partitions.push_back({.from_us = e.time_us});
    if (e.kind == Kind::kJoined && !partitions.empty() && partitions.back().until_us == kForever) {
      partitions.back().until_us = e.time_us;
    }
  }
  for (const Silence& one : partitions) silences.push_back({one.from_us, end(one.until_us)});
}

void Model::collect_connections() {
  for (std::uint32_t i = 0; i < history.events.size(); ++i) {
    const Event& e = event(i);
    if (e.kind == Kind::kKill || e.kind == Kind::kStop || e.kind == Kind::kUp) {
      broker.push_back({e.time_us, i, e.kind, e.number});
    }
    if (e.kind == Kind::kStill) standstills.push_back({.from = e.time_us, .node = e.number});
    for (Standstill& one : standstills) {
      if (e.kind == Kind::kAwake && one.node == e.number)
        one.until = std::min(one.until, e.time_us);
    }
    if (e.connection == kNone) continue;
    ConnectionInfo& c = connections[e.connection];
    switch (e.kind) {
      case Kind::kConnect:
        sessions[session_of(e.connection)].connections.push_back(e.connection);
        break;
      case Kind::kConnack:
        c.connack = i;
        c.accepted = !e.refused() && !(history.connections[e.connection].version < 5 && e.reason);
        break;
      case Kind::kSub:
      case Kind::kUnsub:
        ++c.unanswered;
        break;
      case Kind::kSuback:
      case Kind::kUnsuback:
        --c.unanswered;
        break;
      case Kind::kDisconnect:
        c.disconnect = i;
        break;
      case Kind::kClose:
        if (c.close == kNone) c.close = i;
        break;
      case Kind::kDrained:
        sessions[session_of(e.connection)].drained.push_back(
            {e.time_us - std::min(e.time_us, std::uint64_t{e.number} * 1000), e.time_us, i});
        break;
      default:
        break;
    }
  }
  for (SessionInfo& s : sessions) {
    std::sort(s.drained.begin(), s.drained.end(),
              [](const Drained& a, const Drained& b) { return a.from < b.from; });
  }
  for (std::uint32_t i = 0; i < connections.size(); ++i) {
    ConnectionInfo& c = connections[i];
    const Connection& made = history.connections[i];
    const BrokerEvent* down = next_down(time(made.connect), made.node);
    if (down == nullptr) continue;
    if (c.close == kNone || time(c.close) >= down->time) c.ended_by_kill = down->time;
  }
}

void Model::collect_return(std::uint32_t i) {
  const Event& e = event(i);
  Message& m = messages[e.message];
  if (m.first == kNone || m.outcome == Outcome::kOk) return;
  const bool promise = e.kind == Kind::kPuback || e.kind == Kind::kPubcomp ||
                       (e.kind == Kind::kPubrec && (e.refused() || !options.promise_at_pubcomp));
  if (!promise) return;
  m.outcome = e.refused() ? Outcome::kFailed : Outcome::kOk;
  m.ack = i;
  m.reason = e.reason;
}

void Model::collect_messages() {
  for (std::uint32_t i = 0; i < history.connections.size(); ++i) {
    const Connection& c = history.connections[i];
    if (c.will == kNone) continue;
    messages[c.will] = {.first = c.connect,
                        .topic = c.will_topic,
                        .expiry_s = c.will_expiry_s,
                        .last_sent = c.connect,
                        .qos = c.will_qos,
                        .retain = c.will_retain,
                        .will = true};
  }
  for (std::uint32_t i = 0; i < history.events.size(); ++i) {
    const Event& e = event(i);
    if (e.message == kNone) continue;
    Message& m = messages[e.message];
    switch (e.kind) {
      case Kind::kPub:
        m.first = i;
        m.last_sent = i;
        m.topic = e.text;
        m.expiry_s = e.number;
        m.qos = e.qos();
        m.retain = e.has(kRetain);
        m.empty = e.has(kEmpty);
        break;
      case Kind::kRepub:
        m.last_sent = i;
        ++m.sends;
        break;
      case Kind::kPuback:
      case Kind::kPubrec:
      case Kind::kPubcomp:
        collect_return(i);
        break;
      default:
        break;
    }
  }
}

void Model::collect_subscriptions() {
  for (std::uint32_t i = 0; i < history.events.size(); ++i) {
    switch (event(i).kind) {
      case Kind::kSub:
        subscribe(i);
        break;
      case Kind::kSuback:
        suback(i);
        break;
      case Kind::kUnsub:
        unsubscribe(i);
        break;
      case Kind::kUnsuback:
        unsuback(i);
        break;
      case Kind::kReadEnd: {
        const auto it = sub_ops_.find(op_key(event(i)));
        if (it != sub_ops_.end()) subscriptions[it->second].read_end = i;
        break;
      }
      case Kind::kConnack:
        session_gone(i);
        break;
      default:
        break;
    }
  }
  // Deliveries to a subscription are required only up to the earliest time at which its session may
  // have legitimately ended.
  for (Subscription& s : subscriptions) {
    const auto& ends = sessions[s.session].possible_ends;
    const auto end = std::lower_bound(ends.begin(), ends.end(), s.sure_from);
    if (end != ends.end()) s.sure_until = std::min(s.sure_until, *end);
  }
}

void Model::subscribe(std::uint32_t i) {
  const Event& e = event(i);
  const auto [it, fresh] =
      filter_index_.try_emplace(e.text, static_cast<std::uint32_t>(filters.size()));
  if (fresh) {
    const std::string& text = history.texts[e.text];
    Filter f{e.text, std::string(share_filter(text)), std::string(share_group(text)), {}};
    if (f.match.find_first_of("+#") != std::string::npos) {
      wildcard_filters_.push_back(it->second);
    } else {
      exact_filters_[f.match].push_back(it->second);
    }
    filters.push_back(std::move(f));
  }
  Subscription s;
  s.session = session_of(e.connection);
  s.filter = it->second;
  s.sub = i;
  s.qos = e.qos();
  s.retain_as_published = e.has(kRetainAsPublished);
  s.no_local = e.has(kNoLocal);
  s.retain_handling = e.retain_handling();
  s.may_from = e.time_us;
  SessionInfo& session = sessions[s.session];
  std::erase_if(session.open,
                [this](std::uint32_t o) { return subscriptions[o].may_until != kForever; });
  for (const std::uint32_t old : session.open) {
    Subscription& o = subscriptions[old];
    if (o.filter != s.filter) continue;
    s.resubscribe = true;
    // A SUBSCRIBE with different options may replace the old subscription from now on, so the old
    // one no longer guarantees deliveries.
    if (o.qos != s.qos || o.no_local != s.no_local) {
      o.sure_until = std::min(o.sure_until, e.time_us);
    }
  }
  const auto index = static_cast<std::uint32_t>(subscriptions.size());
  sub_ops_[op_key(e)] = index;
  session.open.push_back(index);
  by_filter_and_session_[(std::uint64_t{s.filter} << 32) | s.session].push_back(index);
  filters[s.filter].subscriptions.push_back(index);
  subscriptions.push_back(s);
}

void Model::suback(std::uint32_t i) {
  const Event& e = event(i);
  const auto it = sub_ops_.find(op_key(e));
  if (it == sub_ops_.end()) return;
  Subscription& s = subscriptions[it->second];
  s.suback = i;
  if (e.refused()) {
    s.may_until = e.time_us;
    return;
  }
  s.accepted = true;
  s.qos = std::min(s.qos, e.reason);
  s.sure_from = e.time_us;
}

void Model::unsubscribe(std::uint32_t i) {
  const Event& e = event(i);
  const auto filter = filter_index_.find(e.text);
  if (filter == filter_index_.end()) return;
  for (const std::uint32_t index : sessions[session_of(e.connection)].open) {
    Subscription& s = subscriptions[index];
    if (s.filter != filter->second || s.may_until != kForever) continue;
    s.sure_until = std::min(s.sure_until, e.time_us);
    unsub_ops_[op_key(e)].push_back(index);
  }
}

void Model::unsuback(std::uint32_t i) {
  const Event& e = event(i);
  const auto it = unsub_ops_.find(op_key(e));
  if (it == unsub_ops_.end() || e.refused()) return;
  for (const std::uint32_t index : it->second) {
    Subscription& s = subscriptions[index];
    if (s.may_until == kForever) s.may_until = e.time_us;
  }
}

void Model::session_gone(std::uint32_t i) {
  const Event& e = event(i);
  if (!connections[e.connection].accepted || e.has(kSessionPresent)) return;
  for (const std::uint32_t index : sessions[session_of(e.connection)].open) {
    Subscription& s = subscriptions[index];
    if (s.may_until == kForever) s.may_until = e.time_us;
  }
}

void Model::collect_deliveries() {
  for (std::uint32_t i = 0; i < history.events.size(); ++i) {
    const Event& e = event(i);
    if (e.kind != Kind::kDeliver || e.message == kNone) continue;
    deliveries.push_back({e.message, session_of(e.connection), i});
  }
  std::sort(deliveries.begin(), deliveries.end(), [](const Delivery& a, const Delivery& b) {
    if (a.message != b.message) return a.message < b.message;
    return a.session != b.session ? a.session < b.session : a.event < b.event;
  });
  erase_repeats();
  first_delivery_.assign(messages.size() + 1, static_cast<std::uint32_t>(deliveries.size()));
  for (std::size_t i = deliveries.size(); i-- > 0;) {
    first_delivery_[deliveries[i].message] = static_cast<std::uint32_t>(i);
  }
  for (std::size_t m = messages.size(); m-- > 0;) {
    first_delivery_[m] = std::min(first_delivery_[m], first_delivery_[m + 1]);
  }
}

/// The broker repeats a topic's retained message at QoS 0 after another retained publish on that
/// topic (mqtt/broker/retained/retained_repeats.h). Such a copy is no duplicate, has no place in
/// its publisher's order, and does not make up for a message that is lost.
void Model::erase_repeats() {
  std::vector<bool> follows_another(history.events.size(), false);
  // The last live delivery, by connection and topic.
  std::unordered_map<std::uint64_t, std::uint32_t> last;
  for (std::uint32_t i = 0; i < history.events.size(); ++i) {
    const Event& e = event(i);
    if (e.kind != Kind::kDeliver || e.has(kRetain)) continue;
    const std::uint64_t key = (std::uint64_t{e.connection} << 32) | e.text;
    if (e.message != kNone && !messages[e.message].retain) {
      last.erase(key);
      continue;
    }
    const auto before = last.try_emplace(key, e.message).first;
    follows_another[i] = std::exchange(before->second, e.message) != e.message && e.qos() == 0;
  }
  std::vector<Delivery> others;
  for (const Delivery& one : deliveries) {
    const bool has_had_it = !others.empty() && others.back().message == one.message &&
                            others.back().session == one.session;
    if (!follows_another[one.event] || !(has_had_it || is_surely_downgraded(one)))
      others.push_back(one);
  }
  deliveries = std::move(others);
}

/// True if the publish and all of the session's subscriptions to its topic have QoS 1 or 2.
bool Model::is_surely_downgraded(const Delivery& delivery) const {
  for (const std::uint32_t f : filters_for(event(delivery.event).text)) {
    for (const std::uint32_t s : subscriptions_of(f, delivery.session)) {
      if (subscriptions[s].qos == 0) return false;
    }
  }
  return messages[delivery.message].qos > 0;
}

void Model::collect_drops() {
  std::unordered_map<std::string, std::uint32_t> names;
  for (std::uint32_t s = 0; s < sessions.size(); ++s) {
    names[history.sessions[s].tenant + '/' + history.sessions[s].client] = s;
  }
  for (const Event& e : history.events) {
    if (e.kind != Kind::kDrop && (e.kind != Kind::kDrops || !options.has_limits)) continue;
    if (e.kind == Kind::kDrops && e.text == kNone) {
      global_drops += e.number;
      continue;
    }
    const auto it = names.find(history.texts[e.text]);
    if (it == names.end()) continue;
    if (e.kind == Kind::kDrop) {
      named_drops.emplace_back(e.message, it->second);
      if (excuses(e)) excusing_drops.push_back(named_drops.back());
    } else {
      sessions[it->second].reported_drops += e.number;
    }
  }
  std::sort(named_drops.begin(), named_drops.end());
  std::ranges::sort(excusing_drops);
}

bool Model::excuses(const Event& drop) const {
  switch (mqtt::kDropReasons[drop.reason].ground) {
    case mqtt::Ground::asked:
      return options.has_limits;
    case mqtt::Ground::demanded:
    case mqtt::Ground::revoked:
      return true;
    // The history shows an end by itself. So a clean session that overflows must be disconnected,
    // unless it has reached a limit that is set.
    case mqtt::Ground::ended:
      return options.has_limits && mqtt::Drop{drop.reason} == mqtt::Drop::queue_full;
    case mqtt::Ground::qos0:
      return false;
  }
  std::unreachable();
}

std::span<const Delivery> Model::deliveries_of(std::uint32_t message) const {
  return std::span(deliveries)
      .subspan(first_delivery_[message], first_delivery_[message + 1] - first_delivery_[message]);
}

std::span<const Delivery> Model::deliveries_of(std::uint32_t message, std::uint32_t session) const {
  const auto all = deliveries_of(message);
  const auto range =
      std::equal_range(all.begin(), all.end(), Delivery{message, session, 0},
                       [](const Delivery& a, const Delivery& b) { return a.session < b.session; });
  return {range.first, range.second};
}

const std::vector<std::uint32_t>& Model::filters_for(std::uint32_t topic) const {
  const auto [it, fresh] = topic_filters_.try_emplace(topic);
  if (!fresh) return it->second;
  const std::string& text = history.texts[topic];
  const auto exact = exact_filters_.find(text);
  if (exact != exact_filters_.end()) it->second = exact->second;
  for (const std::uint32_t f : wildcard_filters_) {
    if (topic_matches(filters[f].match, text)) it->second.push_back(f);
  }
  return it->second;
}

bool Model::may_have_ended(std::uint32_t session, std::uint64_t from, std::uint64_t until) const {
  const auto& ends = sessions[session].possible_ends;
  const auto it = std::lower_bound(ends.begin(), ends.end(), from);
  return it != ends.end() && *it <= until;
}

const Drained* Model::drained_after(std::uint32_t session, std::uint64_t promised) const {
  const auto& all = sessions[session].drained;
  const auto it = std::partition_point(all.begin(), all.end(),
                                       [promised](const Drained& d) { return d.from < promised; });
  return it == all.end() ? nullptr : &*it;
}

std::span<const std::uint32_t> Model::subscriptions_of(std::uint32_t filter,
                                                       std::uint32_t session) const {
  const auto it = by_filter_and_session_.find((std::uint64_t{filter} << 32) | session);
  if (it == by_filter_and_session_.end()) return {};
  return it->second;
}

bool Model::drop_reported(std::uint32_t message, std::uint32_t session) const {
  return std::binary_search(named_drops.begin(), named_drops.end(), std::pair(message, session));
}

const BrokerEvent* Model::next_down(std::uint64_t time, std::uint32_t node) const {
  auto it = std::partition_point(broker.begin(), broker.end(),
                                 [time](const BrokerEvent& b) { return b.time < time; });
  const auto concerns = [node](const BrokerEvent& b) {
    return b.kind != Kind::kUp && (node == kNone || b.node == kNone || b.node == node);
  };
  while (it != broker.end() && !concerns(*it)) ++it;
  return it == broker.end() ? nullptr : &*it;
}

std::uint64_t Model::ended_elsewhere(std::uint32_t connection, std::uint64_t close) const {
  const std::uint64_t connect = time(history.connections[connection].connect);
  std::uint64_t earliest = close;
  for (const Standstill& one : standstills) {
    if (one.node != history.connections[connection].node) continue;
    const bool closes_after_it = one.until > close || close - one.until <= options.kill_grace_us;
    if (one.from < close && one.until > connect && closes_after_it) {
      earliest = std::min(earliest, std::max(one.from, connect));
    }
  }
  return earliest;
}

std::uint64_t Model::next_up(std::uint64_t time) const {
  auto it = std::partition_point(broker.begin(), broker.end(),
                                 [time](const BrokerEvent& b) { return b.time < time; });
  while (it != broker.end() && it->kind != Kind::kUp) ++it;
  return it == broker.end() ? kForever : it->time;
}

bool Model::killed_between(std::uint64_t from, std::uint64_t until) const {
  const BrokerEvent* down = next_down(from);
  return down != nullptr && down->time <= until;
}

bool Model::ended_by_standstill(std::uint32_t session, std::uint64_t from,
                                std::uint64_t until) const {
  return std::ranges::any_of(sessions[session].connections, [&](std::uint32_t connection) {
    const std::uint32_t close = connections[connection].close;
    if (close == kNone || history.connections[connection].expiry_s > 0) return false;
    const std::uint64_t closed = time(close);
    return event(close).has(kByServer) && from <= closed && closed <= until &&
           ended_elsewhere(connection, closed) < closed;
  });
}

std::uint64_t Model::still_until(std::uint32_t connection, std::uint64_t from,
                                 std::uint64_t until) const {
  std::uint64_t last = 0;
  for (const Standstill& one : standstills) {
    const bool is_its = one.node == history.connections[connection].node;
    if (is_its && one.from <= until && from <= one.until) last = std::max(last, one.until);
  }
  return last;
}

bool Model::was_silent(std::uint64_t from, std::uint64_t until) const {
  return std::any_of(silences.begin(), silences.end(), [&](const Silence& one) {
    return one.from_us <= until && from <= one.until_us;
  });
}

/// A transient session is excused if both of these hold:
/// * Nodes were frozen or partitioned between the publish and its ack.
/// * A node was killed or stopped between the publish and `until`.
bool Model::is_weak(const Message& m, std::uint32_t session, std::uint64_t until) const {
  const std::uint32_t any = sessions[session].connections.front();
  return options.weak_transients && history.connections[any].expiry_s == 0 &&
         was_silent(time(m.first), time(m.ack)) && killed_between(time(m.first), until);
}

}  // namespace skald::checker
