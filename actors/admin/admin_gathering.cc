// The part of the admin actor that gathers answers from loops, stores and other nodes.
#include <algorithm>
#include <utility>

#include "actors/admin/admin_actor.h"
#include "actors/messages/admin.h"
#include "config/base/coding.h"
#include "mqtt/admin/operations/admin_codec.h"
#include "mqtt/admin/operations/descriptor.h"
#include "mqtt/admin/room_answers.h"

namespace skald::actors {

using admin::Handler;

namespace {

/// A frame between admin actors consists of this tag, the question's number, and bytes encoded by
/// admin_codec.h.
enum class Frame : std::uint8_t { question = 1, answer = 2 };

std::string frame_of(Frame kind, std::uint64_t number, const std::string& bytes) {
  std::string frame;
  put_u8(frame, static_cast<std::uint8_t>(kind));
  put_varint(frame, number);
  return frame + bytes;
}

/// Returns the question's parameter of this name, or `if_absent`.
template <class T>
T parameter_of(admin::Question question, std::string_view name, T if_absent) {
  for (const admin::Parameter& one : admin::descriptor_of(question).parameters(question)) {
    if (one.name == name) return *std::get<T*>(one.value);
  }
  return if_absent;
}

/// A question that names a store goes only to that store.
bool is_for(const admin::Question& question, StoreKind kind) {
  const std::string name(store_name(kind));
  return parameter_of(question, "store", name) == name;
}

}  // namespace

void AdminActor::gather(std::uint64_t requester, const admin::Question& question) {
  const Handler& handler = admin::descriptor_of(question).handler;
  std::set<NodeId> nodes;
  std::size_t actors = actors_for(question).size();
  const bool is_local = requesters_.contains(requester) && requesters_.at(requester).is_local;
  if (handler.nodes == Handler::all && !is_peer(requester) && !is_local) nodes = connected_;
  if (const NodeId named = parameter_of(question, "node", NodeId{});
      named && named != node_.epoch.node) {
    if (!connected_.contains(named)) {
      return answer(requester, admin::Refused{"this node is not connected to that one"});
    }
    nodes = {named};
    actors = 0;
  }
  const std::string bytes = frame_of(Frame::question, requester, admin::encode(question));
  gatherings_.begin(requester, question, actors, nodes, Clock::cluster_us(), is_peer(requester));
  for (const NodeId node : nodes) {
    const bool sent = node_.network->send(node, Channel::bulk, Port::admin, bytes);
    if (!sent) gatherings_.lost(node);
  }
  carry_out_gatherings();
}

/// The local actors that answer the question. Gatherings (gathering.h) identifies each by its index
/// in the result.
std::vector<caf::actor> AdminActor::actors_for(const admin::Question& question) {
  const Handler& handler = admin::descriptor_of(question).handler;
  const unsigned wanted = handler.way == Handler::store ? Handler::stores : handler.actors;
  std::vector<caf::actor> actors;
  if (wanted & Handler::loops) actors = node_.loop_actors;
  for (const StoreKind kind : kStoreKinds) {
    const unsigned bits = Handler::stores | (kind == StoreKind::inbox ? Handler::inbox : 0U) |
                          (kind == StoreKind::retain ? Handler::retain : 0U);
    if ((wanted & bits) && is_for(question, kind)) {
      actors.push_back(node_.stores[static_cast<std::size_t>(kind)]);
    }
  }
  if (wanted & Handler::own) actors.push_back(caf::actor_cast<caf::actor>(ctrl()));
  return actors;
}

bool AdminActor::is_peer(std::uint64_t requester) const {
  const auto found = requesters_.find(requester);
  return found != requesters_.end() && found->second.is_peer;
}

void AdminActor::carry_out_gatherings() {
  admin::Gatherings::Ready ready = gatherings_.take_ready();
  for (admin::Gatherings::Ready::PartRequest& request : ready.part_requests) {
    const admin::Question* question = gatherings_.find(request.question);
    if (question == nullptr) continue;
    const std::vector<caf::actor> actors = actors_for(*question);
    send(actors[request.actor],
         PartWanted{request.question, request.actor,
                    std::make_shared<const admin::Question>(*question), std::move(request.resume)});
  }
  for (auto& [number, whole] : ready.answers) {
    if (auto* usage = whole.get_if<admin::RoomUsage>()) add_holder_shares(*usage, node_);
    answer(number, std::move(whole));
  }
}

// -- other nodes

/// Starts listening for frames from other nodes. This cannot happen when the actor starts, because
/// the network is created later.
void AdminActor::listen() {
  if (!node_.state().has_stores()) return;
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
    } else if (const auto* question = gatherings_.find(number); question && kind == Frame::answer) {
      Result<admin::Answer> part = admin::decode_answer(in.rest(), *question);
      if (part) gatherings_.heard(number, frames.from, std::move(*part));
    }
  }
  carry_out_gatherings();
}

void AdminActor::hear_question(NodeId from, std::uint64_t number, std::string_view bytes) {
  const auto open =
      std::ranges::count_if(requesters_, [](const auto& one) { return one.second.is_peer; });
  if (static_cast<std::size_t>(open) >= kFromPeersMax) return;
  Result<admin::Question> question = admin::decode_question(bytes);
  if (question && admin::descriptor_of(*question).handler.nodes == Handler::asked) {
    question = Error{"other nodes may not ask this"};
  }
  const std::uint64_t requester = add(
      [this, from, number](admin::Answer part) {
        node_.network->send(from, Channel::bulk, Port::admin,
                            frame_of(Frame::answer, number, admin::encode(std::move(part))));
      },
      true);
  carry_out(requester, std::move(question));
}

}  // namespace skald::actors
