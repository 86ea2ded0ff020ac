#include "actors/admin/gathering.h"

#include <algorithm>
#include <iterator>
#include <tuple>
#include <type_traits>

#include "actors/admin/trace_marks.h"
#include "kv/timing.h"

namespace skald::admin {

namespace {

template <class T, class... Kinds>
constexpr bool is_one_of = (std::is_same_v<T, Kinds> || ...);

/// Moves the rows together, in order of their keys. Cuts off what is over the limit: true when
/// there was something.
template <class Row, class Key>
bool join(std::vector<Row>& to, std::vector<Row>& from, Key key, std::uint64_t limit) {
  to.insert(to.end(), std::make_move_iterator(from.begin()), std::make_move_iterator(from.end()));
  std::ranges::stable_sort(to, {}, key);
  if (to.size() <= limit) return false;
  to.resize(limit);
  return true;
}

/// Joins two rows of one client: its loop tells of the connection, its inbox of the session.
void add(ClientSeen& to, ClientSeen& from) {
  if (from.connected && !to.connected) std::swap(to, from);
  if (to.user.empty()) to.user = from.user;
  to.persistent |= from.persistent;
  to.expires_s = std::max(to.expires_s, from.expires_s);
  to.subscriptions = std::max(to.subscriptions, from.subscriptions);
  to.queued = std::max(to.queued, from.queued);
  to.queued_bytes = std::max(to.queued_bytes, from.queued_bytes);
}

bool join_clients(std::vector<ClientSeen>& to, std::vector<ClientSeen>& from, std::uint64_t limit) {
  join(to, from, &ClientSeen::name, ~std::uint64_t{0});
  std::vector<ClientSeen> whole;
  for (ClientSeen& one : to) {
    if (!whole.empty() && whole.back().name == one.name) {
      add(whole.back(), one);
    } else {
      whole.push_back(std::move(one));
    }
  }
  const bool more = whole.size() > limit;
  if (more) whole.resize(limit);
  to = std::move(whole);
  return more;
}

void put(Clients& to, Clients& from, const ListClients& question) {
  to.more |= from.more;
  to.more |= join_clients(to.clients, from.clients, rows_of(question.limit));
}

void put(ClientDetail& to, ClientDetail& from, const ShowClient& question) {
  to.more |= from.more;
  join_clients(to.client, from.client, 1);
  to.more |= join(to.subscriptions, from.subscriptions, &SubscriptionSeen::filter,
                  rows_of(question.limit));
}

void put(Queue& to, Queue& from, const ShowQueue& question) {
  to.found |= from.found;
  to.more |= from.more;
  to.more |= join(to.messages, from.messages, &QueuedMessage::seq, rows_of(question.limit));
}

void put(Route& to, Route& from, const ShowRoute& question) {
  const auto key = [](const ReceiverSeen& one) {
    return std::tuple(one.group, one.client, one.filter);
  };
  to.more |= from.more;
  to.more |= join(to.receivers, from.receivers, key, rows_of(question.limit));
}

void put(Retained& to, Retained& from, const ListRetained& question) {
  const auto key = [](const RetainedMessage& one) { return std::tuple(one.tenant, one.topic); };
  to.more |= from.more;
  to.more |= join(to.messages, from.messages, key, rows_of(question.limit));
}

void put(Actors& to, Actors& from, const ListActors&) {
  const auto key = [](const ActorSeen& one) { return std::tuple(one.node, one.thread, one.kind); };
  join(to.actors, from.actors, key, ~std::uint64_t{0});
}

void put(Balancers& to, Balancers& from, const ListBalancers&) {
  const auto key = [](const BalancerSeen& one) { return std::tuple(one.name, one.node); };
  join(to.balancers, from.balancers, key, ~std::uint64_t{0});
}

void put(Figures& to, Figures& from, const ListFigures&) {
  join(to.nodes, from.nodes, &NodeFigures::node, ~std::uint64_t{0});
}

void put(Waits& to, Waits& from, const ListWaits& question) {
  const auto key = [](const WaitSeen& one) { return ~one.waits_ms; };
  to.more |= from.more;
  to.more |= join(to.waits, from.waits, key, rows_of(question.limit));
}

void put(Copies& to, Copies& from, const ListCopies&) {
  const auto key = [](const CopySeen& one) { return std::tuple(one.range, one.node); };
  join(to.copies, from.copies, key, ~std::uint64_t{0});
}

/// All lines: each loop has limited its own, and the marks tell that they are in the answer.
void put(Trace& to, Trace& from, const ReadTrace&) {
  join(to.lines, from.lines, &TraceLine::at_ms, ~std::uint64_t{0});
  to.left_out += from.left_out;
  to.more |= from.more;
  to.busy |= from.busy;
  TraceMarks marks(to.next);
  marks.add(TraceMarks(from.next));
  to.next = marks.text();
}

template <class Whole, class Asked>
concept Joins = requires(Whole& whole, const Asked& asked) {
  put(whole, whole, asked);
};

}  // namespace

std::uint64_t rows_of(std::uint64_t limit) {
  return limit == 0 || limit > kRowsMax ? kRowsMax : limit;
}

Reach reach_of(const Question& question) {
  return std::visit(
      [](const auto& one) {
        using T = std::decay_t<decltype(one)>;
        if constexpr (is_one_of<T, ListClients, ShowClient, ShowQueue, ShowRoute, ListBalancers,
                                ListWaits, ListFigures, Disconnect, ListCopies, ReadTrace>) {
          return Reach::everywhere;
        } else if constexpr (is_one_of<T, ListActors, CopyRange, RecoverRange>) {
          return Reach::named;
        } else {
          return Reach::here;
        }
      },
      question);
}

bool is_gathered(const Question& question) {
  return reach_of(question) != Reach::here || std::holds_alternative<ListRetained>(question);
}

Answer nothing_of(const Question& question) {
  return std::visit(
      [](const auto& one) -> Answer {
        using T = std::decay_t<decltype(one)>;
        if constexpr (is_one_of<T, ListClients>) return Clients{};
        if constexpr (is_one_of<T, ShowClient>) return ClientDetail{};
        if constexpr (is_one_of<T, ShowQueue>) return Queue{};
        if constexpr (is_one_of<T, ShowRoute>) return Route{};
        if constexpr (is_one_of<T, ListRetained>) return Retained{};
        if constexpr (is_one_of<T, ListActors>) return Actors{};
        if constexpr (is_one_of<T, ListBalancers>) return Balancers{};
        if constexpr (is_one_of<T, ListWaits>) return Waits{};
        if constexpr (is_one_of<T, ListFigures>) return Figures{};
        if constexpr (is_one_of<T, Disconnect>) return Refused{"no such client is connected"};
        if constexpr (is_one_of<T, ListCopies>) return Copies{};
        // Nodes that do not answer this time go on from where they were.
        if constexpr (is_one_of<T, ReadTrace>)
          return Trace{.scope = {}, .lines = {}, .next = one.after};
        if constexpr (is_one_of<T, CopyRange, RecoverRange>) {
          return Refused{"the node has not answered"};
        }
        return Refused{"nobody knows"};
      },
      question);
}

/// A part of another kind than the whole is a Refused of somebody who knows nothing; but a command
/// is done when one has done it, and what one store is asked has one part.
void merge(Answer& whole, Answer part, const Question& question) {
  const bool is_for_one =
      std::holds_alternative<CopyRange>(question) || std::holds_alternative<RecoverRange>(question);
  if (std::holds_alternative<Done>(part) || is_for_one) {
    whole = std::move(part);
    return;
  }
  std::visit(
      [&part](auto& to, const auto& asked) {
        using Whole = std::decay_t<decltype(to)>;
        if constexpr (Joins<Whole, std::decay_t<decltype(asked)>>) {
          if (auto* from = std::get_if<Whole>(&part)) put(to, *from, asked);
        }
      },
      whole, question);
}

void Gatherings::begin(std::uint64_t number, const Question& question, std::size_t actors,
                       std::set<NodeId> nodes, std::uint64_t now_us) {
  Gathering fresh{question, nothing_of(question), {}, std::move(nodes), {}, now_us};
  for (std::size_t actor = 0; actor < actors; ++actor) {
    fresh.actors.insert(actor);
    ready_.asks.push_back({number, actor, {}});
  }
  maybe_finish(open_.insert_or_assign(number, std::move(fresh)).first);
}

void Gatherings::heard(std::uint64_t number, std::size_t actor, Part part) {
  const auto found = open_.find(number);
  if (found == open_.end() || !found->second.actors.contains(actor)) return;
  merge(found->second.answer, std::move(part.answer), found->second.question);
  if (!part.resume.empty()) {
    ready_.asks.push_back({number, actor, std::move(part.resume)});
    return;
  }
  found->second.actors.erase(actor);
  maybe_finish(found);
}

void Gatherings::heard(std::uint64_t number, NodeId node, Answer part) {
  const auto found = open_.find(number);
  if (found == open_.end() || found->second.nodes.erase(node) == 0) return;
  const bool is_command = std::holds_alternative<Disconnect>(found->second.question);
  if (std::holds_alternative<Refused>(part) && !is_command) found->second.silent.push_back(node);
  merge(found->second.answer, std::move(part), found->second.question);
  maybe_finish(found);
}

void Gatherings::lost(NodeId node) {
  for (auto one = open_.begin(); one != open_.end();) {
    const auto next = std::next(one);
    if (one->second.nodes.erase(node) > 0) {
      one->second.silent.push_back(node);
      maybe_finish(one);
    }
    one = next;
  }
}

void Gatherings::tick(std::uint64_t now_us) {
  for (auto one = open_.begin(); one != open_.end();) {
    const auto next = std::next(one);
    if (now_us - one->second.since_us > timing::kGatherUs) finish(one);
    one = next;
  }
}

const Question* Gatherings::find(std::uint64_t number) const {
  const auto found = open_.find(number);
  return found == open_.end() ? nullptr : &found->second.question;
}

void Gatherings::maybe_finish(Open::iterator one) {
  if (one->second.actors.empty() && one->second.nodes.empty()) finish(one);
}

void Gatherings::finish(Open::iterator one) {
  Gathering& gathering = one->second;
  std::vector<NodeId> silent = std::move(gathering.silent);
  silent.insert(silent.end(), gathering.nodes.begin(), gathering.nodes.end());
  if (!gathering.actors.empty()) silent.push_back(self_);
  std::visit(
      [&](auto& answer) {
        if constexpr (requires { answer.scope; }) answer.scope = {self_, std::move(silent)};
        if constexpr (std::is_same_v<std::decay_t<decltype(answer)>, Retained>) {
          answer.asked = self_;
        }
      },
      gathering.answer);
  ready_.answers.emplace_back(one->first, std::move(gathering.answer));
  open_.erase(one);
}

}  // namespace skald::admin
