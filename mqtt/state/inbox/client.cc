#include "mqtt/state/inbox/client.h"

#include <algorithm>
#include <bitset>

#include "config/base/assert.h"
#include "mqtt/state/inbox/codec.h"
#include "mqtt/state/inbox/keys.h"

namespace skald::inbox {

namespace {

// The estimated encoded size of an operation, without its names and publications.
constexpr std::size_t kOperationBytes = 64;
constexpr std::size_t kNumberBytes = 10;  // the longest varint

std::size_t weight_of(const Name& name) { return name.tenant.size() + name.client_id.size(); }

std::size_t weight_of(const Insert::Target& target) {
  return kOperationBytes + weight_of(target.name) + target.shared_group.size() +
         kNumberBytes * target.subscription_ids.size();
}

std::size_t weight_of(const queue::Operation& operation) {
  return std::visit(
      [](const auto& one) {
        std::size_t bytes = kOperationBytes;
        if constexpr (requires { one.member; }) bytes += one.member.client_id.size();
        if constexpr (requires { one.settings; })
          bytes += one.settings.dead_letters.size() + one.filter.size();
        if constexpr (requires { one.runs; }) bytes += 2 * kNumberBytes * one.runs.size();
        if constexpr (requires { one.topics; })
          bytes += one.topics.value_or("").size() + one.user.value_or("").size();
        if constexpr (requires { one.words; }) {
          for (const auto& [claim, words] : one.words) bytes += 2 * kNumberBytes + words.size();
        }
        if constexpr (requires { one.key; }) bytes += one.key.size() + one.value.size();
        if constexpr (requires { one.after; }) bytes += one.after.size();
        if constexpr (requires { one.block; }) {
          bytes += one.block.size() + 2 * kNumberBytes * one.heads.size() +
                   kOperationBytes * one.once.size();
        }
        return bytes;
      },
      operation);
}

std::size_t weight_of(const stream::Operation& operation) {
  if (const auto* declare = std::get_if<stream::Declare>(&operation))
    return declare->settings.filter.size();
  if (const auto* change = std::get_if<stream::Change>(&operation)) return change->filter.size();
  const auto* follow = std::get_if<stream::Follow>(&operation);
  return follow == nullptr ? 0 : follow->declaration.filter_bytes();
}

std::size_t weight_of(const Operation& operation) {
  return std::visit(
      [](const auto& one) {
        std::size_t bytes = kOperationBytes;
        if constexpr (requires { one.name; }) bytes += weight_of(one.name);
        if constexpr (requires { one.filter; }) bytes += one.filter.size();
        if constexpr (requires { one.seqs; }) bytes += kNumberBytes * one.seqs.size();
        if constexpr (requires { one.position; })
          bytes += kNumberBytes * one.position.offsets.size();
        if constexpr (requires { one.operation; }) bytes += weight_of(one.operation);
        if constexpr (requires { one.message; }) bytes += one.message->size_bytes();
        if constexpr (requires { one.id.size(); }) bytes += one.id.size();
        if constexpr (requires { one.response_topic; }) bytes += one.response_topic.size();
        if constexpr (requires { one.answer; })
          bytes += one.answer ? one.answer->payload.size() : 0;
        if constexpr (requires { one.details; }) bytes += one.details.size();
        if constexpr (requires { one.will; }) {
          bytes += one.user.size() + (one.will ? one.will->publication->size_bytes() : 0);
          if (one.presence) bytes += one.presence->origin.size() + one.presence->details.size();
        }
        return bytes;
      },
      operation);
}

/// Builds the reply for a command that was not applied, with a failure for each operation.
Reply refusal(const Command& command, range::Outcome outcome) {
  Reply reply;
  for (std::uint32_t i = 0; i < command.operations.size(); ++i) {
    OperationResult one;
    one.operation = i;
    const auto* insert = std::get_if<Insert>(&command.operations[i]);
    if (outcome != range::Outcome::kTooLarge) {
      // The liveness epoch has ended, so none of its commands will be applied any more.
      one.result = Result::fenced;
    } else if (insert == nullptr) {
      one.result = Result::invalid;
    } else {  // an oversized insert counts as `full` for every target
      one.result = Result::full;
      for (; one.target + 1 < insert->targets.size(); ++one.target) reply.results.push_back(one);
    }
    reply.results.push_back(one);
  }
  return reply;
}

bool is_throttled(const Insert& insert) { return insert.has_room && !insert.retained_feed; }

}  // namespace

const Name* name_of(const Operation& operation) {
  return std::visit(
      [](const auto& one) -> const Name* {
        if constexpr (requires { one.name; }) {
          return &one.name;
        } else {
          return nullptr;
        }
      },
      operation);
}

const Name* some_name_of(const Command& command, std::uint64_t number) {
  if (command.operations.empty()) return nullptr;
  const Operation& one = command.operations[number % command.operations.size()];
  const auto* insert = std::get_if<Insert>(&one);
  if (insert == nullptr) return name_of(one);
  return insert->targets.empty() ? nullptr : &insert->targets[number % insert->targets.size()].name;
}

RangeId Client::range_for(const Name& name) const {
  const range::Descriptor* where = router_.table().find(Prefix(name));
  return where == nullptr ? RangeId{} : where->id;
}

RangeId Client::range_of(std::string_view key) {
  notice_boundaries();
  if (moved_ > 0) {
    const std::pair<const RangeId, Pipeline>* found = nullptr;
    for (const auto& one : pipelines_) {
      const Pipeline& pipeline = one.second;
      if (!pipeline.is_moved || !pipeline.boundary.contains(key)) continue;
      if (found == nullptr || pipeline.boundary_ver > found->second.boundary_ver) found = &one;
    }
    if (found != nullptr) return found->first;
  }
  const range::Descriptor* where = router_.table().find(key);
  const RangeId range = where == nullptr ? RangeId{} : where->id;
  Pipeline& pipeline = pipelines_[range];
  if (!pipeline.is_idle()) return range;
  if (where == nullptr) {
    pipeline.key = key;
  } else if (pipeline.boundary_ver != where->epoch.boundary_ver) {
    pipeline.key = where->boundary.start;
    pipeline.boundary = where->boundary;
    pipeline.boundary_ver = where->epoch.boundary_ver;
  }
  return range;
}

void Client::notice_boundaries() {
  if (std::exchange(boundaries_, router_.table().version()) == router_.table().version()) return;
  for (auto& [range, pipeline] : pipelines_) {
    if (!pipeline.is_idle() && !std::exchange(pipeline.is_moved, true)) ++moved_;
  }
}

/// After a split, reroutes a range's pending operations to the ranges that now own their inboxes.
/// To keep the order, this waits until the range has no command in flight.
void Client::settle_moved() {
  notice_boundaries();
  if (moved_ == 0) return;
  for (auto& [range, pipeline] : pipelines_) {
    if (!pipeline.is_moved || pipeline.in_flight > 0) continue;
    pipeline.is_moved = false;
    --moved_;
    auto returned = std::exchange(pipeline.returned, {});
    std::deque<Batch> waiting = std::exchange(pipeline.waiting, {});
    for (auto& [place, one] : returned) submit_again(std::move(one));
    for (Batch& batch : waiting) {
      waiting_bytes_ -= batch.weight.bytes;
      for (std::size_t i = 0; i < batch.tokens.size(); ++i) {
        Returned one{std::move(batch.command.operations[i]), {}, batch.tokens[i]};
        if (const auto* insert = std::get_if<Insert>(&one.operation)) {
          one.publication = batch.command.publications[insert->publication];
        }
        submit_again(std::move(one));
      }
    }
  }
}

void Client::submit_again(Returned one) {
  const std::uint64_t token = one.token;
  auto* insert = std::get_if<Insert>(&one.operation);
  if (insert == nullptr) {
    SKALD_ASSERT(name_of(one.operation) != nullptr);
    return submit(*name_of(one.operation), std::move(one.operation), token);
  }
  auto targets = std::exchange(insert->targets, {});
  const std::size_t parts = route(one.publication, *insert, targets, token);
  if (token != 0 && parts > 1) spread_[token].parts += parts - 1;  // they replace one part
}

/// Returns a batch with room for one more operation, and adds `weight` to it.
Client::Batch& Client::batch_for(RangeId range, const Weight& weight) {
  std::deque<Batch>& waiting = pipelines_[range].waiting;
  const auto is_full = [&weight](const Batch& batch) {
    return batch.command.operations.size() >= kOperationsPerCommand ||
           batch.weight.bytes + weight.bytes > kBytesPerCommand ||
           batch.weight.copies + weight.copies > kCopiesPerCommand;
  };
  if (waiting.empty() || is_full(waiting.back())) {
    waiting.push_back(spare_.empty() ? Batch{} : std::move(spare_.back()));
    if (!spare_.empty()) spare_.pop_back();
  }
  Batch& batch = waiting.back();
  batch.weight.bytes += weight.bytes;
  batch.weight.copies += weight.copies;
  waiting_bytes_ += weight.bytes;
  gathered_bytes_ += weight.bytes;
  return batch;
}

void Client::submit(const Name& name, Operation&& operation, std::uint64_t token) {
  Batch& batch = batch_for(range_of(Prefix(name)), {.bytes = weight_of(operation)});
  batch.command.operations.push_back(std::move(operation));
  batch.tokens.push_back(token);
}

/// Inserts the link's waiting QoS 0 messages, so that its next insert does not overtake them.
void Client::keep_order(QosOrder::Link link, const InsertThrottle::Quota& queue) {
  for (Unlogged& before : order_.begin(link)) {
    std::vector<Insert::Target> one;
    one.push_back(std::move(before.target));
    insert(before.publication, {.queue = queue}, std::move(one), 0);
  }
}

void Client::insert(const mqtt::PublicationRef& publication, Options options,
                    std::vector<Insert::Target> targets, std::uint64_t token) {
  Insert head;
  head.once = options.once;
  head.done_below = options.done_below;
  head.retained_feed = options.retained_feed;
  head.has_room = options.has_room;
  head.share = options.share;
  head.cap = options.cap;
  head.shares = options.shares || publication->size_bytes() >= kSharedFromBytes;
  std::size_t parts = 0;
  std::erase_if(targets, [&](Insert::Target& target) {
    const InsertThrottle::Key throttle_key = InsertThrottle::key_of(target.name);
    keep_order(QosOrder::link_of(throttle_key, publication->info().publisher), options.queue);
    if (!is_throttled(head)) return false;
    if (throttle_.enter(throttle_key, options.queue, publication->size_bytes())) return false;
    InsertThrottle::Item item{publication, head, token};
    item.insert.targets.push_back(target);
    if (!throttle_.keep(throttle_key, std::move(item))) send_held();
    ++parts;
    return true;
  });
  if (!targets.empty()) parts += route(publication, head, targets, token);
  if (token == 0 || parts == 0 || (parts == 1 && options.owns_token)) return;
  const auto [spread, is_new] = spread_.try_emplace(token, Spread{parts, {}});
  if (!is_new) spread->second.parts += parts;
}

/// Splits the insert into one part per range, and moves the targets there. Usually all are in the
/// same range. Returns the number of operations. Requires: there is a target.
std::size_t Client::route(const mqtt::PublicationRef& publication, const Insert& options,
                          std::span<Insert::Target> targets, std::uint64_t token) {
  const RangeId first = range_of(Prefix(targets.front().name));
  const auto is_in_first = [&](const Insert::Target& one) {
    return range_of(Prefix(one.name)) == first;
  };
  if (std::all_of(targets.begin() + 1, targets.end(), is_in_first))
    return insert_part(first, publication, options, targets, token);
  std::map<RangeId, std::vector<Insert::Target>> parts;
  for (Insert::Target& target : targets)
    parts[range_of(Prefix(target.name))].push_back(std::move(target));
  std::size_t count = 0;
  for (auto& [range, part] : parts) count += insert_part(range, publication, options, part, token);
  return count;
}

/// Sends the inserts that the throttle has released; each has one target. spread_ needs no update,
/// because insert() counted them as pending when it held them back.
void Client::send_held() {
  for (const Probe& probe : throttle_.take_probes()) submit(probe.name, probe, 0);
  for (auto& [throttle_key, item] : throttle_.take_ready()) {
    const Prefix key(item.insert.targets.front().name);
    auto targets = std::exchange(item.insert.targets, {});
    insert_part(range_of(key), item.publication, item.insert, targets, item.token);
  }
}

/// Returns how many targets, from the front of `targets`, fit into one operation. Sets `weight` to
/// the size of that operation.
std::size_t Client::fit_in_operation(std::size_t message, bool shares,
                                     std::span<const Insert::Target> targets, Weight& weight) {
  weight = {.bytes = kOperationBytes + message, .copies = 0};
  std::size_t count = 0;
  std::size_t names = 0;
  std::bitset<256> has_copy;  // Hash buckets for which the shared payload is already counted.
  for (const Insert::Target& target : targets) {
    const std::size_t more = weight_of(target);
    const std::uint8_t byte = shares ? hash_byte(name_hash(target.name)) : 0;
    const std::size_t copy = has_copy[byte] ? 0 : message;
    has_copy[byte] = shares;
    const bool fits =
        names + more <= kBytesPerCommand && weight.copies + copy + more <= kCopiesPerCommand;
    if (count > 0 && !fits) break;
    names += more;
    weight.bytes += more;
    weight.copies += copy + more;
    ++count;
  }
  return count;
}

/// Splits the targets over several operations, so that no command grows with the number of
/// receivers. Returns the number of operations.
std::size_t Client::insert_part(RangeId range, const mqtt::PublicationRef& publication,
                                const Insert& options, std::span<Insert::Target> targets,
                                std::uint64_t token) {
  std::size_t operations = 0;
  for (std::span<Insert::Target> rest(targets); !rest.empty(); ++operations) {
    Weight weight;
    const std::size_t count =
        fit_in_operation(publication->size_bytes(), options.shares, rest, weight);
    Batch& batch = batch_for(range, weight);
    Insert& insert = std::get<Insert>(batch.command.operations.emplace_back(options));
    insert.publication = static_cast<std::uint32_t>(batch.command.publications.size());
    batch.command.publications.push_back(publication);
    batch.tokens.push_back(token);
    insert.targets.reserve(count);
    for (Insert::Target& target : rest.first(count)) insert.targets.push_back(std::move(target));
    rest = rest.subspan(count);
  }
  return operations;
}

/// Sends waiting commands, up to the limits on commands in flight.
void Client::pump(RangeId range, Pipeline& pipeline) {
  if (pipeline.is_moved) return;
  while (!pipeline.waiting.empty() && pipeline.in_flight < kCommandsInFlight) {
    Batch& batch = pipeline.waiting.front();
    const std::size_t bytes = pipeline.bytes_in_flight + batch.weight.bytes;
    if (pipeline.in_flight > 0 && bytes > kBytesInFlight) return;
    const std::uint64_t op = ++last_op_;
    ++pipeline.in_flight;
    pipeline.bytes_in_flight = bytes;
    std::string command;
    command.reserve(batch.weight.bytes);
    append_command(command, batch.command, router_.level_for(pipeline.key));
    router_.submit(op, pipeline.key, std::move(command));
    sent_.emplace(op, Sent{range, std::move(batch), op});
    pipeline.waiting.pop_front();
  }
}

Client::Out Client::take(bool holds, range::Senders senders) {
  Out out;
  for (;;) {
    send_held();
    settle_moved();
    for (auto& [range, pipeline] : pipelines_) {
      if (!holds) pump(range, pipeline);
    }
    route::Router::Out routed = router_.take(senders);
    if (out.requests.empty()) out.requests.swap(routed.requests);
    out.requests.insert(out.requests.end(), std::make_move_iterator(routed.requests.begin()),
                        std::make_move_iterator(routed.requests.end()));
    if (routed.results.empty()) break;
    for (const route::Router::Result& result : routed.results) on_result(result);
  }
  out.unlogged = order_.take_ready();
  out.completions = std::exchange(completions_, {});
  return out;
}

void Client::on_result(const route::Router::Result& result) {
  notice_boundaries();
  const auto found = sent_.find(result.op);
  SKALD_ASSERT(found != sent_.end());
  Sent sent = std::move(found->second);
  sent_.erase(found);
  Pipeline& pipeline = pipelines_[sent.range];
  --pipeline.in_flight;
  pipeline.bytes_in_flight -= sent.batch.weight.bytes;
  waiting_bytes_ -= sent.batch.weight.bytes;
  Reply reply;
  if (result.outcome == range::Outcome::kDone) {
    auto decoded = decode_reply(result.bytes);
    SKALD_ASSERT(decoded.ok());
    reply = std::move(*decoded);
  } else {
    reply = refusal(sent.batch.command, result.outcome);
  }
  std::vector<std::uint64_t>& tokens = sent.batch.tokens;
  if (completions_.empty()) completions_.reserve(tokens.size() - std::ranges::count(tokens, 0U));
  std::span<OperationResult> rest(reply.results);
  for (std::uint32_t i = 0; i < sent.batch.command.operations.size(); ++i) {
    std::size_t count = 0;
    while (count < rest.size() && rest[count].operation == i) ++count;
    finish(sent, i, rest.first(count));
    rest = rest.subspan(count);
  }
  sent.batch.command.publications.clear();
  sent.batch.command.operations.clear();
  tokens.clear();
  spare_.push_back({std::move(sent.batch.command), std::move(tokens), {}});
}

void Client::finish(Sent& sent, std::uint32_t operation, std::span<OperationResult> results) {
  Operation& done = sent.batch.command.operations[operation];
  if (std::holds_alternative<Insert>(done)) return finish_insert(sent, operation, results);
  const std::uint64_t token = sent.batch.tokens[operation];
  if (!results.empty() && results.front().result == Result::wrong_range) {
    return keep_returned(sent, operation, {std::move(done), {}, token});
  }
  if (const auto* probe = std::get_if<Probe>(&done); probe != nullptr && probe->share) {
    const bool pressed = !results.empty() && results.front().result == Result::pressed;
    throttle_.answered(InsertThrottle::key_of(probe->name),
                       pressed ? InsertThrottle::Answer::pressed : InsertThrottle::Answer::room, 0);
  }
  if (token == 0) return;
  Completion& completion = completions_.emplace_back();
  completion.token = token;
  if (!results.empty()) completion.result = std::move(results.front());
}

void Client::keep_returned(const Sent& sent, std::uint32_t operation, Returned one) {
  Pipeline& pipeline = pipelines_[sent.range];
  if (!std::exchange(pipeline.is_moved, true)) ++moved_;
  pipeline.returned.emplace(std::pair{sent.op, operation}, std::move(one));
}

/// Tells the throttle how each target of an insert has answered. `results` are in the order of the
/// targets, and a target that is not listed has succeeded.
void Client::tell_throttle(const Insert& insert, const mqtt::Publication& publication,
                           std::span<const OperationResult> results) {
  for (std::uint32_t i = 0; i < insert.targets.size(); ++i) {
    OperationResult result;
    if (!results.empty() && results.front().target == i) {
      result = results.front();
      results = results.subspan(1);
    }
    const Insert::Target& target = insert.targets[i];
    if (result.result == Result::wrong_range) continue;
    const InsertThrottle::Key key = InsertThrottle::key_of(target.name);
    order_.end(QosOrder::link_of(key, publication.info().publisher));
    if (!is_throttled(insert)) continue;
    const bool full = result.result == Result::full && result.session_present;
    const bool pressed = result.result == Result::pressed || full;
    throttle_.answered(key,
                       pressed ? InsertThrottle::Answer::pressed : InsertThrottle::Answer::room,
                       publication.size_bytes());
  }
}

void Client::finish_insert(Sent& sent, std::uint32_t operation,
                           std::span<const OperationResult> results) {
  Batch& batch = sent.batch;
  Insert& insert = std::get<Insert>(batch.command.operations[operation]);
  const std::uint64_t token = batch.tokens[operation];
  decltype(insert.targets) elsewhere;
  std::vector<Completion::Failure> failures;
  const bool ended = !results.empty() && results.front().result == Result::fenced;
  tell_throttle(insert, *batch.command.publications[insert.publication],
                ended ? std::span<const OperationResult>{} : results);
  if (ended) {
    for (Insert::Target& target : insert.targets) {
      failures.push_back({std::move(target), Result::fenced});
    }
    results = {};
  }
  for (const OperationResult& result : results) {
    Insert::Target& target = insert.targets[result.target];
    if (result.result == Result::wrong_range) {
      elsewhere.push_back(std::move(target));
    } else if (result.result != Result::pressed) {
      failures.push_back({std::move(target), result.result});
    }
  }
  if (!elsewhere.empty()) {
    if (token != 0) ++spread_[token].parts;
    const mqtt::PublicationRef publication = batch.command.publications[insert.publication];
    insert.targets = std::move(elsewhere);
    keep_returned(sent, operation, {std::move(insert), publication, token});
  }
  if (token == 0) return;
  if (const auto found = spread_.find(token); found != spread_.end()) {
    Spread& spread = found->second;
    spread.failures.insert(spread.failures.end(), std::make_move_iterator(failures.begin()),
                           std::make_move_iterator(failures.end()));
    if (--spread.parts > 0) return;
    failures = std::move(spread.failures);
    spread_.erase(found);
  }
  Completion& completion = completions_.emplace_back();
  completion.token = token;
  completion.failures = std::move(failures);
}

}  // namespace skald::inbox
