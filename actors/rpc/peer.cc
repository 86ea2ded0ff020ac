#include "actors/rpc/peer.h"

#include <absl/container/inlined_vector.h>
#include <kj/debug.h>

#include <algorithm>
#include <map>

#include "actors/net/node_certificates.h"
#include "actors/process/clock.h"
#include "actors/process/log.h"
#include "actors/rpc/hello_codec.h"
#include "actors/rpc/push_codec.h"
#include "actors/rpc/rpc_messages.h"
#include "kv/timing.h"

namespace skald::actors {
namespace {

constexpr std::uint64_t kPingAfterUs[kChannels] = {timing::kPingControlUs, timing::kPingBulkUs};
/// The other node must not leave more calls than this without a Finish.
constexpr std::size_t kUnfinishedCallsMax = 16 * gossip::OpenCalls::kUnderWayMax;
/// While the received frames that actors have not handled yet exceed this many bytes, we do not
/// answer bulk calls. That makes the senders pause.
constexpr std::uint64_t kUnhandledBytes = 256 << 20;

gossip::Urgency urgency_of(schema::Frame::Reader frame) {
  if (frame.getSoon()) return gossip::Urgency::tick;
  return frame.getByCommit() ? gossip::Urgency::commit : gossip::Urgency::now;
}

}  // namespace

/// The RPC object that the other node calls; Peer::filter() serves `push`. It refers to its Pair of
/// connections by id, not by pointer, because the Pair may be destroyed first: Cap'n Proto may run
/// a call after the call's connection is gone. For the same reason, it keeps the Peer in memory.
class Peer::LinkServer final : public schema::Link::Server {
 public:
  LinkServer(Peer& peer, std::uint64_t pair) : peer_(peer), handle_(peer.ctrl()), pair_(pair) {}

  kj::Promise<void> ping(PingContext) override { return kj::READY_NOW; }
  kj::Promise<void> tell(TellContext context) override {
    peer_.told(pair_, read_hello(context.getParams().getHello()));
    return kj::READY_NOW;
  }
  kj::Promise<void> farewell(FarewellContext) override {
    if (Pair* pair = peer_.current(pair_)) pair->is_leaving = true;
    return kj::READY_NOW;
  }

 private:
  Peer& peer_;
  const caf::strong_actor_ptr handle_;
  const std::uint64_t pair_;
};

Peer::Peer(caf::actor_config& config, NodeId us, std::shared_ptr<SendQueues> send_queues,
           std::shared_ptr<SendQueue> send_queue, const gossip::Hello& hello, Reports reports)
    : KjPinned(config),
      send_queues_(std::move(send_queues)),
      send_queue_(std::move(send_queue)),
      hello_(hello),
      reports_(std::move(reports)),
      pairing_(us, hello.node) {}

Handlers Peer::make_handlers() {
  return {[this](FramesWait) {
    send_queue_->noticed();
    pump();
  }};
}

void Peer::taskFailed(kj::Exception&& exception) {
  log_error("rpc: {}: {}", describe(hello_), brief(exception));
}

bool Peer::is_alive() const { return is_connected() && *silent_us() < timing::kAnsweredRecentlyUs; }

/// A ping alone does not end idle mode: two idle followers exchange nothing else.
bool Peer::is_idle() const {
  return is_connected() && *silent_us() < timing::kRelayDoubtUs &&
         loop().awake_us() - bulk_us_ >= timing::kNetworkIdleUs && !pair_->pushes->has_bulk_calls();
}

std::optional<std::uint64_t> Peer::silent_us() const {
  if (!is_connected()) return std::nullopt;
  const std::uint64_t silent_us = loop().awake_us() - link_of(*pair_, Channel::control).answered_us;
  return silent_us - std::min(silent_us, allowance_us());
}

bool Peer::is_stalled() const {
  return is_connected() && *silent_us() >= timing::kRedialUs &&
         link_of(*pair_, Channel::control).connection->is_retransmitting();
}

bool Peer::accept(std::uint64_t pair) {
  const std::uint64_t before = pairing_.pair();
  if (!pairing_.called(pair)) return false;
  if (before != 0 && pair_ != nullptr) lose(before, "it has reconnected");
  return true;
}

schema::Link::Client Peer::serve(Channel channel, std::uint64_t pair, Connection& connection) {
  connection.network().set_filter([this, keep = caf::strong_actor_ptr(ctrl()), channel,
                                   pair](auto message) { return filter(channel, pair, message); });
  return kj::heap<LinkServer>(*this, pair);
}

void Peer::adopt(Channel channel, std::uint64_t pair, kj::Own<Connection> connection,
                 schema::Link::Client link) {
  if (pairing_.pair() != pair) {
    loop().discard(kj::mv(connection));
    return;
  }
  if (pair_ == nullptr) {
    pair_ = std::make_unique<Pair>();
    pair_->id = pair;
    pair_->pushes = std::make_shared<Pushes>(*send_queue_);
    pair_->since_us = loop().awake_us();
    pair_->tasks = kj::heap<kj::TaskSet>(static_cast<kj::TaskSet::ErrorHandler&>(*this));
  }
  ChannelLink& one = link_of(*pair_, channel);
  pair_->tasks->add(connection->ended().then([this, pair] { lose(pair, "the connection ended"); }));
  // The control channel carries the same few numbers again and again, and no data of clients.
  if (channel == Channel::control) connection->network().compress();
  one.connection = kj::mv(connection);
  one.link = kj::mv(link);
  one.answered_us = loop().awake_us();
  ping(channel);  // the network learns from this call how to address the Link
  pair_->pushes->open(channel, one.connection->network());
  if (channel == Channel::bulk) connected();
}

void Peer::connected() {
  pair_->is_whole = true;
  farewells_ = kChannels;
  answered(Channel::control, pair_->id);
  send_queue_->set_pushes(pair_->pushes);
  send_queues_->set_connected(*send_queue_, {hello_.node, true}, hello_.name);
  log_info("cluster: connected to {} at {}", describe(hello_),
           link_of(*pair_, Channel::control).connection->remote());
  for (Arrived& one : std::exchange(pair_->early, {}))
    send_queues_->deliver(one.source.first, one.source.second, std::move(one.frames));
}

void Peer::lose(std::uint64_t pair, const std::string& reason) {
  if (pair_ == nullptr || pair_->id != pair) {
    pairing_.lost(pair);
    return;
  }
  // If accept() called us, pairing_ already holds the new pair's id and ignores the next call.
  pairing_.lost(pair);
  const bool was_connected = pair_->is_whole;
  const bool has_stopped = pair_->is_leaving;
  pair_->pushes->close();
  // The pair's callbacks may still run, so this actor must outlive it.
  loop().discard(std::pair(caf::strong_actor_ptr(ctrl()), std::exchange(pair_, nullptr)));
  if (!was_connected) return;
  log_warning("cluster: lost {}: {}", describe(hello_), has_stopped ? "it has stopped" : reason);
  send_queues_->set_connected(*send_queue_, {hello_.node, false}, hello_.name);
}

void Peer::check_certificates(SSL_CTX* context) {
  if (pair_ == nullptr) return;
  for (const ChannelLink& one : pair_->channel_links) {
    if (one.connection.get() == nullptr) continue;
    const std::string refusal = net::refusal_of_node(one.connection->tls(), context);
    if (!refusal.empty()) return lose(pair_->id, "its certificate is refused now: " + refusal);
  }
}

void Peer::tick() {
  if (pair_ == nullptr) return;
  const std::uint64_t now_us = loop().awake_us();
  if (!pair_->is_whole) {
    if (now_us - pair_->since_us > timing::kConnectionSilenceUs)
      lose(pair_->id, "its second connection is missing");
    return;
  }
  measure();
  for (const Channel channel : kBothChannels) {
    ChannelLink& one = link_of(*pair_, channel);
    const std::uint64_t silent_us = now_us - one.answered_us;
    if (silent_us > timing::kConnectionSilenceUs) {
      lose(pair_->id, "it has not answered for " + std::to_string(silent_us / 1000) + " ms");
      return;
    }
    if (silent_us >= kPingAfterUs[static_cast<std::size_t>(channel)]) ping(channel);
  }
  if (send_queues_->unhandled_bytes() <= kUnhandledBytes) {
    for (const gossip::QuestionId question : std::exchange(pair_->held, {}))
      pair_->pushes->answer_soon(Channel::bulk, question, 0, false);
  }
  pump(true);  // after the pings, which then share its packets
}

void Peer::measure() {
  const std::uint64_t now_us = Clock::cluster_us();
  pair_->our_delay.add(pair_->pushes->measure_delay_us(now_us), now_us);
  const std::uint64_t round_trip_us = pair_->pushes->flow().round_trip_us();
  send_queue_->set_measured(
      round_trip_us,
      std::max(round_trip_us, pair_->our_delay.at(now_us) + pair_->their_delay.at(now_us)));
  if (loop().awake_us() >= pair_->measured_us + timing::kMeasureUs) ping(Channel::control);
}

void Peer::ping(Channel channel) {
  if (std::exchange(link_of(*pair_, channel).pinging, true)) return;
  if (channel == Channel::control) pair_->measured_us = loop().awake_us();
  const std::uint64_t begin_us = Clock::cluster_us();
  link_of(*pair_, channel).pinged.reset();
  auto request = link_of(*pair_, channel).link.pingRequest(capnp::MessageSize{4, 0});
  pair_->tasks->add(request.send().then(
      [this, channel, pair = pair_->id, begin_us](auto&& response) {
        Pair* const same = answered(channel, pair);
        if (same == nullptr) return;
        link_of(*same, channel).pinging = false;
        link_of(*same, channel).pinged = kj::mv(response);
        if (channel == Channel::control) same->pushes->pinged(Clock::cluster_us() - begin_us);
      },
      // Ignore a failed ping. A broken connection is detected separately.
      [](kj::Exception&&) {}));
}

void Peer::tell(const gossip::Hello& ours) {
  if (!is_connected()) return;
  auto request = link_of(*pair_, Channel::control).link.tellRequest();
  write_hello(ours, request.initHello());
  pair_->tasks->add(request.send().then([](auto&&) {}, [](kj::Exception&&) {}));
}

void Peer::part() {
  parting_ = true;
  pump();
  say_farewell();
}

/// Says goodbye only when all frames are acknowledged, so that the goodbye comes last on both
/// channels.
void Peer::say_farewell() {
  if (!parting_ || !is_connected()) return;
  const PeerStats stats = send_queue_->stats();
  for (const ChannelStats& channel : stats.channels) {
    if (channel.waiting_bytes > 0) return;
  }
  parting_ = false;
  for (const Channel channel : kBothChannels) {
    auto request = link_of(*pair_, channel).link.farewellRequest();
    pair_->tasks->add(
        request.send().then([this](auto&&) { --farewells_; }, [](kj::Exception&&) {}));
  }
}

/// Makes one call in each turn of the event loop, so that timers and other peers get theirs.
void Peer::pump(bool is_tick) {
  if (!is_connected() || !pair_->pushes->push(is_tick)) return;
  pair_->tasks->add(kj::evalLater([this] { pump(); }));
}

/// Records an answer as a sign of life. Incoming calls do not count, because they do not prove that
/// the node hears us. Returns null if the connections with the id `pair` have ended.
Peer::Pair* Peer::answered(Channel channel, std::uint64_t pair) {
  Pair* const same = current(pair);
  if (same == nullptr) return nullptr;
  link_of(*same, channel).answered_us = loop().awake_us();
  if (channel == Channel::control) send_queue_->set_heard(loop().awake_us() + allowance_us());
  return same;
}

bool Peer::filter(Channel channel, std::uint64_t pair, capnp::rpc::Message::Reader message) {
  if (current(pair) == nullptr) return false;  // the library then refuses a push
  auto& unfinished = link_of(*pair_, channel).unfinished;
  if (message.isCall() && is_push(message.getCall())) {
    const capnp::rpc::Call::Reader call = message.getCall();
    unfinished.insert(call.getQuestionId());
    KJ_REQUIRE(unfinished.size() <= kUnfinishedCallsMax, "too many calls are not finished");
    take(channel, call.getQuestionId(),
         call.getParams().getContent().getAs<schema::Link::PushParams>());
    return true;
  }
  if (message.isReturn() && (message.getReturn().getAnswerId() & gossip::kOwnQuestion) != 0) {
    returned(channel, message.getReturn());
    return true;
  }
  return message.isFinish() && unfinished.erase(message.getFinish().getQuestionId()) > 0;
}

void Peer::returned(Channel channel, capnp::rpc::Return::Reader answer) {
  if (!answer.isResults()) {
    // The frames of this call may be lost. Close both connections, because a disconnect is how
    // senders learn that they have to resend.
    const char* const reason = answer.isException() ? answer.getException().getReason().cStr() : "";
    return lose(pair_->id, "it refused a message: " + std::string(reason));
  }
  answered(channel, pair_->id);
  if (channel == Channel::bulk) bulk_us_ = loop().awake_us();
  if (pair_->pushes->returned(channel, answer.getAnswerId())) pump();
  say_farewell();
}

void Peer::take(Channel channel, gossip::QuestionId question,
                schema::Link::PushParams::Reader call) {
  Pair* const same = pair_.get();
  if (call.getDelayMs() > 0)
    same->their_delay.add(1000ULL * call.getDelayMs(), Clock::cluster_us());
  absl::InlinedVector<Arrived, 2> arrived;
  std::size_t bytes = 0;
  std::uint64_t count = 0;
  for (const schema::Frame::Reader frame : call.getFrames()) {
    const Port port{frame.getPort()};
    std::string& partial = link_of(*same, channel).partial[port];
    const capnp::Data::Reader data = frame.getData();
    bytes += data.size();
    const std::uint64_t rest = frame.getRest();
    KJ_REQUIRE(rest <= kMaxFrameBytes && partial.size() + data.size() + rest <= kMaxFrameBytes,
               "a frame is too large");
    if (partial.empty()) partial.reserve(data.size() + rest);
    partial.append(reinterpret_cast<const char*>(data.begin()), data.size());
    if (rest > 0) continue;
    ++count;
    const NodeId from{frame.getFrom()};
    if (const NodeId to{frame.getTo()}) {
      reports_.pass_on(channel, port, std::exchange(partial, {}), to, hello_.node);
    } else {
      const Source source{from ? from : hello_.node, port};
      if (arrived.empty() || arrived.back().source != source) arrived.push_back({source});
      arrived.back().frames.push_back(std::exchange(partial, {}));
      arrived.back().urgency = std::min(arrived.back().urgency, urgency_of(frame));
    }
  }
  for (Arrived& whole : arrived) hand_over(*same, std::move(whole));
  send_queue_->received(channel, count, bytes);
  if (channel == Channel::bulk) bulk_us_ = loop().awake_us();
  if (channel == Channel::bulk && send_queues_->unhandled_bytes() > kUnhandledBytes)
    return same->held.push_back(question);
  same->pushes->answer_soon(channel, question, bytes, call.getPressing());
}

void Peer::hand_over(Pair& pair, Arrived arrived) {
  if (!pair.is_whole) return pair.early.push_back(std::move(arrived));
  const auto [from, port] = arrived.source;
  if (from != hello_.node && port != Port::relay) reports_.relayed(*this, from);
  send_queues_->deliver(from, port, std::move(arrived.frames), arrived.urgency);
}

void Peer::told(std::uint64_t pair, const gossip::Hello& hello) {
  if (current(pair) == nullptr || hello.node != hello_.node) return;
  hello_ = hello;
  reports_.told(*this);
}

}  // namespace skald::actors
