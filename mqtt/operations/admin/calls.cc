#include "mqtt/operations/admin/calls.h"

#include <utility>

#include "config/base/coding.h"
#include "mqtt/operations/admin/operations/admin_codec.h"
#include "mqtt/operations/admin/operations/descriptor.h"
#include "mqtt/operations/admin/room_answers.h"

namespace skald::admin {

namespace {

/// Returns the question's parameter of this name, or `if_absent`.
template <class T>
T parameter_of(Question question, std::string_view name, T if_absent) {
  for (const Parameter& one : descriptor_of(question).parameters(question)) {
    if (one.name == name) return *std::get<T*>(one.value);
  }
  return if_absent;
}

/// A question that names a store goes only to that store.
bool is_for(const Question& question, StoreKind kind) {
  const std::string name(store_name(kind));
  return parameter_of(question, "store", name) == name;
}

}  // namespace

std::string frame_of(FrameKind kind, std::uint64_t number, const std::string& bytes) {
  std::string frame;
  put_u8(frame, static_cast<std::uint8_t>(kind));
  put_varint(frame, number);
  return frame + bytes;
}

Calls::Calls(const Node& node, Ready& ready, OwnPart own_part)
    : node_(node), ready_(ready), own_part_(std::move(own_part)) {}

std::uint64_t Calls::add(Reply reply, Reach reach) {
  open_[++last_number_] = {std::move(reply), node_.monotonic_us() + kForgetUs, reach};
  return last_number_;
}

void Calls::command(Executor to, Question command, Reply reply) {
  const std::uint64_t number = add(std::move(reply));
  // Its work uses the locals of a coroutine, which must therefore wait.
  if (command.is<Offloaded>()) open_[number].until_us = UINT64_MAX;
  ready_.commands.push_back({to, {number, std::move(command)}});
}

void Calls::commit(records::Changes changes, Reply reply) {
  ready_.commits.push_back({std::move(changes), {add(std::move(reply)), Done{}}});
}

void Calls::pause(Reply reply) {
  ready_.pauses |= paused_.empty();
  paused_.push_back(std::move(reply));
}

void Calls::wake() {
  for (const Reply& reply : std::exchange(paused_, {})) reply(Done{});
}

void Calls::gather(const Question& question, Reply reply, Reach reach, std::set<NodeId> members) {
  const Handler& handler = descriptor_of(question).handler;
  std::set<NodeId> nodes;
  // The own part comes after those of the executors.
  std::size_t parts = executors_of(question).size() + ((handler.actors & Handler::own) != 0);
  if (handler.nodes == Handler::all && reach == Reach::cluster) {
    nodes = connected_;
    if (handler.actors & (Handler::own | Handler::loops)) nodes.merge(members);
    nodes.erase(node_.id());
  }
  if (const NodeId named = parameter_of(question, "node", NodeId{}); named && named != node_.id()) {
    if (!connected_.contains(named))
      return reply(Refused{"this node is not connected to that one"});
    nodes = {named};
    parts = 0;
  }
  const std::uint64_t number = add(std::move(reply), reach);
  gatherings_.begin(number, question, parts, nodes, node_.cluster_us(), reach == Reach::part);
  const std::string frame = frame_of(FrameKind::question, number, encode(question));
  for (const NodeId node : nodes) ready_.frames.push_back({node, frame});
  go_on_gathering();
}

std::vector<Executor> Calls::executors_of(const Question& question) const {
  const Handler& handler = descriptor_of(question).handler;
  const unsigned wanted = handler.way == Handler::store ? Handler::stores : handler.actors;
  std::vector<Executor> all;
  for (std::uint16_t loop = 0; (wanted & Handler::loops) && loop < node_.loops(); ++loop)
    all.push_back({Executor::loop, loop});
  for (const StoreKind kind : kStoreKinds) {
    const unsigned bits = Handler::stores | (kind == StoreKind::inbox ? Handler::inbox : 0U) |
                          (kind == StoreKind::retain ? Handler::retain : 0U);
    if ((wanted & bits) && is_for(question, kind)) all.push_back(Executor::of(kind));
  }
  return all;
}

void Calls::go_on_gathering() {
  for (Gatherings::Ready due; !(due = gatherings_.take_ready()).empty();) {
    for (auto& [number, index, resume] : due.part_requests) {
      const Question* question = gatherings_.find(number);
      if (question == nullptr || !open_.contains(number)) continue;
      if (const std::vector<Executor> all = executors_of(*question); index < all.size()) {
        ready_.parts.push_back(
            {all[index], {number, index, std::make_shared<const Question>(*question), resume}});
      } else {
        gatherings_.heard(number, index, {own_part_(*question, open_.at(number).reach), {}});
      }
    }
    for (auto& [number, whole] : due.answers) {
      if (auto* usage = whole.get_if<RoomUsage>()) add_holder_shares(*usage, node_);
      take(Commanded{number, std::move(whole)});
    }
  }
}

void Calls::take(Commanded done) {
  if (const auto call = open_.extract(done.requester)) call.mapped().reply(std::move(done.answer));
}

void Calls::take(PartInfo info) {
  gatherings_.heard(info.question, info.actor, std::move(info.part));
  go_on_gathering();
}

void Calls::on_answer(NodeId from, std::uint64_t number, std::string_view bytes) {
  const Question* question = gatherings_.find(number);
  if (question == nullptr) return;
  Result<Answer> part = decode_answer(bytes, *question);
  if (part) gatherings_.heard(number, from, std::move(*part));
  go_on_gathering();
}

void Calls::on_peer(NodeId node, bool is_connected) {
  if (is_connected) return void(connected_.insert(node));
  connected_.erase(node);
  not_sent(node);
}

void Calls::not_sent(NodeId to) {
  gatherings_.lost(to);
  go_on_gathering();
}

void Calls::tick() {
  gatherings_.tick(node_.cluster_us());
  go_on_gathering();
  std::vector<std::uint64_t> late;
  for (const auto& [number, call] : open_) {
    if (call.until_us < node_.monotonic_us()) late.push_back(number);
  }
  for (const std::uint64_t number : late)
    take(Commanded{number, Refused{"the node does not answer"}});
}

}  // namespace skald::admin
