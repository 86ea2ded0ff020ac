#include "kv/host/requests.h"

#include <algorithm>
#include <iterator>
#include <variant>

namespace skald::host {

namespace {

/// Requests and replies go in frames of about this size.
constexpr std::size_t kFrameBytes = 1 << 20;

template <class Request>
std::size_t weight_of(const Request& request) {
  const auto* data = std::get_if<range::DataRequest>(&request.body);
  return data == nullptr ? 64 : data->bytes.size() + 64;
}

std::size_t weight_of(const wire::Reply& reply) { return reply.reply.bytes.size() + 64; }

template <class Item>
void in_frames(std::flat_map<NodeId, std::vector<Item>>& gathered, Ready& ready) {
  for (auto&& [node, items] : gathered) {
    auto first = items.begin();
    std::size_t bytes = 0;
    for (auto at = first; at != items.end(); bytes += weight_of(*at++)) {
      if (bytes < kFrameBytes) continue;
      std::vector<Item> full(std::make_move_iterator(first), std::make_move_iterator(at));
      ready.frames.push_back({node, Frame::Channel::bulk, std::move(full)});
      first = at;
      bytes = 0;
    }
    items.erase(items.begin(), first);
    ready.frames.push_back({node, Frame::Channel::bulk, std::move(items)});
  }
  gathered.clear();
}

auto command_of(const wire::Request& request) -> decltype(Requests::Open::command) {
  const auto* data = std::get_if<range::DataRequest>(&request.body);
  if (data == nullptr || data->channel == range::CommandChannelId{}) return {};
  return {data->seq, request.range, data->boundary_ver, data->channel};
}

range::Reply unknown() { return {range::Outcome::kUnknown, {}, 0, {}, {}}; }

}  // namespace

std::size_t weight(const std::vector<route::Router::Request>& requests) {
  std::size_t bytes = 0;
  for (const route::Router::Request& request : requests) bytes += weight_of(request);
  return bytes;
}

std::uint64_t id_of(const wire::Request& request) {
  return std::visit([](const auto& body) { return body.id; }, request.body);
}

void Requests::open(wire::Request request, Origin origin, NodeId at, std::uint64_t now_ms) {
  const auto* data = std::get_if<range::DataRequest>(&request.body);
  const bool may_be_lost = data != nullptr && data->may_be_lost;
  unpromised_ += may_be_lost;
  open_.push_back(
      {++last_id_, std::move(origin), at, now_ms, may_be_lost, false, command_of(request)});
  std::visit([this](auto& body) { body.id = last_id_; }, request.body);
  (at ? forwarding_ : proposing_).add(weight_of(request), data == nullptr ? 0 : data->senders);
  (at ? to_peers_[at] : local_).push_back(std::move(request));
}

Requests::Open* Requests::original_of(const wire::Request& request, NodeId at) {
  const auto command = command_of(request);
  if (std::get<0>(command) == 0) return nullptr;
  const auto found = std::find_if(open_.rbegin(), open_.rend(), [&](const Open& one) {
    return one.command == command && !one.is_answered && one.at == at && !one.origin.done;
  });
  return found == open_.rend() ? nullptr : &*found;
}

void Requests::take_local(std::uint64_t wall_us, std::vector<wire::Request>& due) {
  local_due_us_ = wall_us + proposing_.release(wall_us);
  if (!proposing_.holds()) due.swap(local_);
}

bool Requests::answer(std::uint64_t id, NodeId from, range::Reply reply) {
  const auto found = std::ranges::lower_bound(open_, id, {}, &Open::id);
  if (found == open_.end() || found->id != id || found->is_answered || found->at != from) {
    return false;
  }
  const Origin origin = std::move(found->origin);
  found->is_answered = true;
  unpromised_ -= found->may_be_lost;
  if (2 * ++answered_ > open_.size()) {
    std::erase_if(open_, [](const Open& one) { return one.is_answered; });
    answered_ = 0;
  }
  if (origin.done) {
    origin.done(reply);
  } else if (origin.peer) {
    for_peers_[origin.peer].push_back({origin.id, std::move(reply)});
  } else {
    auto to =
        std::ranges::find(for_requesters_, origin.requester, &std::pair<Requester, Replies>::first);
    if (to == for_requesters_.end()) to = for_requesters_.emplace(to, origin.requester, Replies{});
    to->second.emplace_back(origin.id, std::move(reply));
  }
  return !origin.peer;
}

void Requests::give_up(NodeId at, std::uint64_t before_ms) {
  std::vector<std::pair<std::uint64_t, NodeId>> lost;
  for (const Open& one : open_) {
    const bool is_there = !one.is_answered && one.at && (!at || one.at == at);
    if (is_there && one.since_ms <= before_ms) lost.emplace_back(one.id, one.at);
  }
  for (const auto& [id, node] : lost) answer(id, node, unknown());
}

void Requests::not_sent(NodeId to, const std::vector<wire::Request>& requests, Ready& ready) {
  for (const wire::Request& request : requests) answer(id_of(request), to, unknown());
  flush_requesters(ready);
}

void Requests::drop_all() {
  answered_ = unpromised_ = 0;
  local_.clear();
  for (const Open& one : std::exchange(open_, {})) {
    if (!one.is_answered && one.origin.done) one.origin.done(unknown());
  }
}

void Requests::flush(Ready& ready, std::uint64_t wall_us) {
  in_frames(for_peers_, ready);
  std::uint64_t wait_us = forwarding_.release(wall_us);
  if (wait_us == 0) in_frames(to_peers_, ready);
  if (has_local()) {
    const std::uint64_t local_us = std::max(local_due_us_, wall_us + 1) - wall_us;
    wait_us = wait_us == 0 ? local_us : std::min(wait_us, local_us);
  }
  if (wait_us != 0 && (ready.round_within_us == 0 || wait_us < ready.round_within_us))
    ready.round_within_us = wait_us;
  flush_requesters(ready);
}

route::CommitInterval::Gathering Requests::gathering(std::uint64_t wall_us) const {
  const auto local = proposing_.gathering(wall_us), remote = forwarding_.gathering(wall_us);
  if (local && remote)
    return {std::min(local->us, remote->us), std::min(local->bytes, remote->bytes)};
  return local.value_or(remote.value_or(route::CommitInterval::Gathering{}));
}

void Requests::flush_requesters(Ready& ready) {
  if (ready.replies.empty()) return ready.replies.swap(for_requesters_);
  for (auto& one : std::exchange(for_requesters_, {})) ready.replies.push_back(std::move(one));
}

}  // namespace skald::host
