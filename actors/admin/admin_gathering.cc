// The part of the admin actor that gathers answers from loops, stores and other nodes.
#include <spdlog/spdlog.h>

#include <algorithm>
#include <caf/send.hpp>
#include <utility>

#include "actors/admin/admin_actor.h"
#include "actors/admin/codec.h"
#include "config/base/coding.h"
#include "mqtt/auth/directory.h"
#include "mqtt/topic/topic.h"

namespace skald::actors {

namespace {

/// Frames between admin actors: one of these, the number of the question, bytes of codec.h.
enum class Frame : std::uint8_t { question = 1, answer = 2 };

std::string frame_of(Frame kind, std::uint64_t number, const std::string& bytes) {
  std::string frame;
  put_u8(frame, static_cast<std::uint8_t>(kind));
  put_varint(frame, number);
  return frame + bytes;
}

/// An empty tenant is the default one, but in lists of clients. Returns why the question cannot be
/// answered; empty: it can.
std::string prepare(admin::Question& question) {
  const auto complete = [](std::string& tenant) {
    if (tenant.empty()) tenant = auth::kDefaultTenant;
  };
  if (auto* clients = std::get_if<admin::ListClients>(&question)) {
    if (!clients->after.id.empty()) complete(clients->after.tenant);
  }
  if (auto* client = std::get_if<admin::ShowClient>(&question)) complete(client->name.tenant);
  if (auto* queue = std::get_if<admin::ShowQueue>(&question)) complete(queue->name.tenant);
  if (auto* trace = std::get_if<admin::ReadTrace>(&question)) {
    complete(trace->name.tenant);
    const bool is_filter = topic::check_plain_filter(trace->filter) == topic::Refusal::none;
    if (!trace->filter.empty() && !is_filter) return "this is no topic filter";
  }
  if (auto* command = std::get_if<admin::Disconnect>(&question)) complete(command->name.tenant);
  if (auto* route = std::get_if<admin::ShowRoute>(&question)) {
    complete(route->tenant);
    if (topic::check_name(route->topic) != topic::Refusal::none) return "this is no topic name";
  }
  if (auto* retained = std::get_if<admin::ListRetained>(&question)) {
    complete(retained->tenant);
    if (retained->filter.empty()) retained->filter = "#";
    if (topic::check_plain_filter(retained->filter) != topic::Refusal::none) {
      return "this is no topic filter";
    }
  }
  return {};
}

/// The only node that is to be asked; 0: the one that got the question.
NodeId named_node(const admin::Question& question) {
  if (const auto* list = std::get_if<admin::ListActors>(&question)) return list->node;
  if (const auto* copy = std::get_if<admin::CopyRange>(&question)) return copy->node;
  if (const auto* recover = std::get_if<admin::RecoverRange>(&question)) return recover->node;
  return {};
}

/// The only store that is to be asked; empty: there is no such one.
std::string named_store(const admin::Question& question) {
  if (const auto* copy = std::get_if<admin::CopyRange>(&question)) return copy->store;
  if (const auto* recover = std::get_if<admin::RecoverRange>(&question)) return recover->store;
  return {};
}

/// Nodes that have lost their quorum are asked before they serve.
bool is_for_stores(const admin::Question& question) {
  return std::holds_alternative<admin::ListCopies>(question) || !named_store(question).empty();
}

}  // namespace

void AdminActor::gather(std::uint64_t asker, admin::Question question, bool from_peer) {
  if (!node_.all_up && !(node_.stores_up && is_for_stores(question))) {
    return answer(asker, admin::Refused{"this node does not serve yet; `status` tells why"});
  }
  if (const std::string why = prepare(question); !why.empty()) {
    return answer(asker, admin::Refused{why});
  }
  std::set<NodeId> nodes;
  std::size_t actors = actors_for(question).size();
  const admin::Reach reach = from_peer ? admin::Reach::here : admin::reach_of(question);
  if (reach == admin::Reach::everywhere) nodes = connected_;
  if (const NodeId named = named_node(question); named && named != node_.life.node) {
    if (!connected_.contains(named)) {
      return answer(asker, admin::Refused{"this node is not connected to that one"});
    }
    nodes = {named};
    actors = 0;
  }
  if (from_peer) from_peers_.insert(asker);
  const std::string bytes = frame_of(Frame::question, asker, admin::encode(question));
  gatherings_.begin(asker, question, actors, nodes, Clock::monotonic_us());
  for (const NodeId node : nodes) {
    const bool sent = node_.network->send(node, Channel::bulk, Port::admin, bytes);
    if (!sent) gatherings_.lost(node);
  }
  carry_out_gatherings();
}

/// Their positions are the numbers of the actors in gathering.h.
std::vector<caf::actor> AdminActor::actors_for(const admin::Question& question) const {
  const auto self = caf::actor_cast<caf::actor>(const_cast<AdminActor*>(this)->ctrl());
  const bool is_here = std::holds_alternative<admin::ListActors>(question) ||
                       std::holds_alternative<admin::ListBalancers>(question) ||
                       std::holds_alternative<admin::ListFigures>(question) ||
                       std::holds_alternative<admin::ListRetained>(question);
  if (is_here) return {self};
  std::vector<caf::actor> actors;
  if (is_for_stores(question)) {
    const std::string named = named_store(question);
    for (const StoreKind kind : kStoreKinds) {
      if (!named.empty() && named != store_name(kind)) continue;
      actors.push_back(node_.stores[static_cast<std::size_t>(kind)]);
    }
    return actors;
  }
  actors = node_.post_offices;
  const bool loops_know_all = std::holds_alternative<admin::Disconnect>(question) ||
                              std::holds_alternative<admin::ReadTrace>(question);
  if (loops_know_all) return actors;
  if (!std::holds_alternative<admin::ShowRoute>(question)) {
    actors.push_back(node_.stores[static_cast<std::size_t>(StoreKind::inbox)]);
  }
  if (std::holds_alternative<admin::ListWaits>(question)) {
    actors.push_back(node_.stores[static_cast<std::size_t>(StoreKind::dist)]);
    actors.push_back(node_.stores[static_cast<std::size_t>(StoreKind::retain)]);
  }
  actors.push_back(self);
  return actors;
}

void AdminActor::carry_out_gatherings() {
  admin::Gatherings::Ready ready = gatherings_.take_ready();
  for (admin::Gatherings::Ready::Ask& ask : ready.asks) {
    const admin::Question* question = gatherings_.find(ask.question);
    if (question == nullptr) continue;
    const std::vector<caf::actor> actors = actors_for(*question);
    send(actors[ask.actor],
         PartWanted{ask.question, ask.actor, std::make_shared<const admin::Question>(*question),
                    std::move(ask.resume)});
  }
  for (auto& [number, whole] : ready.answers) {
    from_peers_.erase(number);
    own_.forget(number);
    answer(number, std::move(whole));
  }
}

// -- other nodes

/// The network is made after this actor.
void AdminActor::listen() {
  if (!node_.stores_up) return;
  listening_ = true;
  if (node_.network == nullptr) return;
  node_.network->listen(Port::admin, caf::actor_cast<caf::actor>(ctrl()));
}

void AdminActor::hear(const PeerFrames& frames) {
  for (const std::string& frame : frames.frames) {
    Reader in(frame);
    const auto kind = static_cast<Frame>(in.u8());
    const std::uint64_t number = in.varint();
    if (!in.ok()) continue;
    if (kind == Frame::question) {
      hear_question(frames.from, number, in.rest());
    } else if (kind == Frame::answer) {
      Result<admin::Answer> part = admin::decode_answer(in.rest());
      // Of another version: its part is missing, and the node is named as silent.
      if (part) gatherings_.heard(number, frames.from, std::move(*part));
    }
  }
  carry_out_gatherings();
}

void AdminActor::hear_question(NodeId from, std::uint64_t number, std::string_view bytes) {
  const Result<admin::Question> question = admin::decode_question(bytes);
  const auto open =
      std::ranges::count_if(askers_, [](const auto& one) { return one.second.is_peer; });
  if (!question || !admin::is_gathered(*question) ||
      static_cast<std::size_t>(open) >= kFromPeersMax) {
    return;
  }
  const std::uint64_t asker = add(
      [this, from, number](admin::Answer part) {
        node_.network->send(from, Channel::bulk, Port::admin,
                            frame_of(Frame::answer, number, admin::encode(std::move(part))));
      },
      true);
  gather(asker, *question, true);
}

}  // namespace skald::actors
