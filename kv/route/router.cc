#include "kv/route/router.h"

#include <algorithm>
#include <utility>

#include "kv/range/command_channels.h"

namespace skald::route {

using range::Outcome;

namespace {

/// The write speed of a slow disk, used to extend the timeout of large commands.
constexpr std::uint64_t kBytesPerUs = 8;

}  // namespace

void Router::learn(const range::Descriptor& descriptor) {
  if (!table_.learn(descriptor)) return;
  const auto pipeline = pipelines_.find(descriptor.id);
  if (pipeline != pipelines_.end() &&
      pipeline->second.boundary_ver < descriptor.epoch.boundary_ver) {
    pipeline->second.known = false;
  }
  for (Op& op : std::exchange(homeless_, {})) route(std::move(op));
}

std::uint32_t Router::level_for(std::string_view key) const {
  std::uint32_t level = table_.ranges().empty() ? kOldestLevel : UINT32_MAX;
  if (const range::Descriptor* range = table_.find(key)) {
    level = range->level;
  } else {
    // A split has left a gap in the table. Its child has the level of a known range, and a command
    // of a lower level would lose fields.
    for (const auto& [id, known] : table_.ranges()) level = std::min(level, known.level);
  }
  // A descriptor below the oldest level is stale, or its range must refuse our commands.
  return std::max(level, kOldestLevel);
}

void Router::submit(std::uint64_t op, std::string key, std::string bytes, bool may_be_lost) {
  const std::uint32_t level = level_for(key);
  route({.op = op,
         .key = std::move(key),
         .bytes = std::move(bytes),
         .level = level,
         .may_be_lost = may_be_lost});
}

/// Queues the operation behind others for the same key, which keeps them in order.
void Router::route(Op op) {
  Home& home = homes_[op.key];
  if (home.ops == 0) {
    const range::Descriptor* where = table_.find(op.key);
    home.range = where == nullptr ? RangeId{} : where->id;
  }
  ++home.ops;
  if (home.range) {
    pipelines_[home.range].ops.push_back(std::move(op));
    return;
  }
  --home.ops;
  if (home.ops == 0) homes_.erase(op.key);
  homeless_.push_back(std::move(op));
}

void Router::leave_home(const std::string& key) {
  const auto home = homes_.find(key);
  if (--home->second.ops == 0) homes_.erase(home);
}

std::size_t Router::waiting() const {
  std::size_t count = homeless_.size();
  for (const auto& [range, pipeline] : pipelines_) count += pipeline.ops.size();
  return count;
}

range::StoreId Router::target(RangeId range, Pipeline& pipeline) const {
  if (pipeline.leader) return pipeline.leader;
  const range::Descriptor* descriptor = table_.range(range);
  if (descriptor == nullptr || descriptor->replicas.empty()) return {};
  return descriptor->replicas[pipeline.turn % descriptor->replicas.size()].store;
}

void Router::tick(std::uint64_t now_us) {
  now_us_ = now_us;
  const bool is_first = !std::exchange(has_ticked_, true);
  for (auto& [range, pipeline] : pipelines_) {
    if (is_first) pipeline.query_us = now_us;
    if (pipeline.query != 0 && now_us_ - pipeline.query_us > options_.timeout_us) {
      requests_.erase(std::exchange(pipeline.query, 0));
      try_again(pipeline, {});
    }
    for (Op& op : pipeline.ops) {
      if (op.seq == 0) break;  // no later command has been sent either
      if (is_first) op.sent_us = now_us;
      const std::uint64_t timeout_us = options_.timeout_us + op.bytes.size() / kBytesPerUs;
      if (op.request == 0 || now_us_ - op.sent_us <= timeout_us) continue;
      requests_.erase(std::exchange(op.request, 0));
      try_again(pipeline, {});
    }
  }
}

Router::Out Router::take(range::Senders senders) {
  for (auto& [range, pipeline] : pipelines_) {
    if (!pipeline.ops.empty() && now_us_ >= pipeline.not_before_us) pump(range, pipeline, senders);
  }
  return std::exchange(out_, {});
}

void Router::ask(RangeId range, Pipeline& pipeline) {
  if (pipeline.query != 0) return;
  const range::StoreId to = target(range, pipeline);
  if (!to) return;
  pipeline.query = next_request_++;
  pipeline.query_us = now_us_;
  requests_[pipeline.query] = range;
  out_.requests.push_back({to, range, range::ReadRequest{pipeline.query, 0, channel_}});
}

void Router::give_number(Pipeline& pipeline, Op& op) {
  if (op.seq != 0) return;
  op.seq = pipeline.next++;
  op.boundary_ver = pipeline.boundary_ver;
}

void Router::pump(RangeId range, Pipeline& pipeline, range::Senders senders) {
  if (!pipeline.known) return ask(range, pipeline);
  const range::StoreId to = target(range, pipeline);
  if (!to) return;
  std::uint64_t oldest = 0;
  for (const Op& op : pipeline.ops) {
    if (op.seq == 0) break;  // sequence numbers are assigned in order, so later commands have none
    if (oldest == 0 || op.seq < oldest) oldest = op.seq;
  }
  std::size_t under_way = 0;
  for (Op& op : pipeline.ops) {
    if (++under_way > options_.window) return;
    if (op.request != 0) continue;
    // The range remembers only its last kChannelWindow replies. Do not get further ahead of the
    // oldest unanswered command, because its reply could then no longer be recovered.
    if (op.seq == 0 && oldest != 0 && pipeline.next >= oldest + range::kChannelWindow) return;
    give_number(pipeline, op);
    if (oldest == 0) oldest = op.seq;
    op.request = next_request_++;
    op.sent_us = now_us_;
    requests_[op.request] = range;
    out_.requests.push_back({to, range,
                             range::DataRequest{op.request, op.boundary_ver, channel_, op.seq,
                                                op.bytes, op.level, senders, op.may_be_lost}});
  }
}

void Router::try_again(Pipeline& pipeline, const range::Reply& reply) {
  pipeline.not_before_us = now_us_ + options_.retry_us;
  pipeline.leader = reply.leader;
  ++pipeline.turn;
}

void Router::on_reply(std::uint64_t request, const range::Reply& reply) {
  const auto found = requests_.find(request);
  if (found == requests_.end()) return;
  const RangeId range = found->second;
  requests_.erase(found);
  for (const range::Descriptor& descriptor : reply.descriptors) learn(descriptor);
  Pipeline& pipeline = pipelines_[range];
  if (pipeline.query != request) return on_data_reply(range, pipeline, request, reply);
  pipeline.query = 0;
  if (reply.outcome == Outcome::kDone && !reply.descriptors.empty()) {
    learned_pipeline(range, pipeline, reply);
  } else {
    try_again(pipeline, reply);
  }
}

void Router::learned_pipeline(RangeId, Pipeline& pipeline, const range::Reply& reply) {
  const range::Descriptor& now = reply.descriptors.front();
  pipeline.known = true;
  if (now.epoch.boundary_ver == pipeline.boundary_ver) return;
  pipeline.boundary_ver = now.epoch.boundary_ver;
  pipeline.next = reply.next_seq;
  std::deque<Op> anew;
  std::deque<Op> there;
  for (Op& op : pipeline.ops) {
    if (op.request != 0) requests_.erase(std::exchange(op.request, 0));
    const bool applied = op.applied || (op.seq != 0 && op.seq < pipeline.next);
    if (!op.applied) leave_home(op.key);
    op.applied = applied;
    if (!applied) op.seq = 0;
    (applied ? there : anew).push_back(std::move(op));
  }
  pipeline.ops = std::move(there);
  for (Op& op : anew) route(std::move(op));
}

void Router::on_data_reply(RangeId, Pipeline& pipeline, std::uint64_t request,
                           const range::Reply& reply) {
  const auto op = std::find_if(pipeline.ops.begin(), pipeline.ops.end(),
                               [request](const Op& o) { return o.request == request; });
  if (op == pipeline.ops.end()) return;
  op->request = 0;
  // A refused command is retried with the same sequence number. The range applies commands only in
  // sequence, so a skipped number would block all later commands.
  switch (reply.outcome) {
    case Outcome::kDone:
    case Outcome::kTooOld:
    case Outcome::kEnded:
      out_.results.push_back(
          {op->op, op->given_up ? Outcome::kTooLarge : reply.outcome, reply.bytes});
      if (reply.leader) pipeline.leader = reply.leader;
      if (!op->applied) leave_home(op->key);
      pipeline.ops.erase(op);
      return;
    case Outcome::kStaleEpoch:
      pipeline.known = false;
      return;
    case Outcome::kTooLarge:
      if (std::exchange(op->given_up, true)) return try_again(pipeline, reply);
      op->bytes = {};  // resend it empty, so that its sequence number leaves no gap
      return;
    default:
      try_again(pipeline, reply);
  }
}

}  // namespace skald::route
