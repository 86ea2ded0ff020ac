#include "actors/rpc/peer.h"

#include <capnp/orphan.h>

#include <algorithm>
#include <map>

#include "actors/net/node_certificates.h"
#include "actors/process/clock.h"
#include "actors/process/log.h"
#include "actors/rpc/hello_codec.h"
#include "actors/rpc/rpc_messages.h"
#include "kv/timing.h"

namespace skald::actors {
namespace {

constexpr std::uint64_t kPingAfterUs[kChannels] = {timing::kPingControlUs, timing::kPingBulkUs};
/// The limit on the calls in flight on a connection. Beyond it, frames wait in the
/// SendQueue and are later batched into larger calls. Each pending call costs the library a few KB.
constexpr std::size_t kCallsUnderWay = 256;
/// We answer incoming calls in batches: a separate answer would wake the other node, and run the
/// library's code with cold CPU caches. Answers leave at the next tick, with our next call once
/// half of kUnansweredCalls wait, or at once when this many calls or bytes are unanswered.
constexpr std::size_t kUnansweredCalls = 32;
constexpr std::size_t kUnansweredBytes = 128 << 10;
/// While the received frames that actors have not handled yet exceed this many bytes, we do not
/// answer bulk calls. That makes the senders pause.
constexpr std::uint64_t kUnhandledBytes = 256 << 20;

/// True if the RPC message should point to the piece's bytes instead of copying them. That requires
/// a large piece whose size is a multiple of a Cap'n Proto word. Each such piece adds a segment to
/// the message. The static_assert ensures that a call stays below the limit of 512 segments.
bool is_written_in_place(const SendQueue::Piece& piece) {
  constexpr std::size_t kLargeBytes = 4 << 10;
  static_assert(Peer::kCallBytes / kLargeBytes < 500);
  return piece.bytes.size() >= kLargeBytes && piece.bytes.size() % sizeof(capnp::word) == 0;
}

capnp::Request<schema::Link::PushParams, schema::Link::PushResults> request_for(
    schema::Link::Client& link, const std::vector<SendQueue::Piece>& pieces) {
  constexpr std::size_t kCallWords = 32;  // overhead of a call
  constexpr std::size_t kFrameWords = 6;  // overhead of each frame
  std::size_t words = kCallWords;
  for (const SendQueue::Piece& piece : pieces) {
    words += kFrameWords;
    if (!is_written_in_place(piece)) words += piece.bytes.size() / sizeof(capnp::word) + 1;
  }
  auto request = link.pushRequest(capnp::MessageSize{words, 0});
  auto frames = request.initFrames(static_cast<unsigned>(pieces.size()));
  const capnp::Orphanage orphanage = capnp::Orphanage::getForMessageContaining(frames);
  for (unsigned i = 0; i < frames.size(); ++i) {
    const SendQueue::Piece& piece = pieces[i];
    frames[i].setPort(static_cast<std::uint16_t>(piece.port));
    frames[i].setRest(piece.rest);
    frames[i].setTo(piece.to.value);
    frames[i].setFrom(piece.from.value);
    frames[i].setSoon(piece.soon);
    const capnp::Data::Reader data(reinterpret_cast<const capnp::byte*>(piece.bytes.data()),
                                   piece.bytes.size());
    if (is_written_in_place(piece)) {
      frames[i].adoptData(orphanage.referenceExternalData(data));
    } else {
      frames[i].setData(data);
    }
  }
  return request;
}

constexpr Channel kBoth[] = {Channel::control, Channel::bulk};

/// The frames for one port that arrived in one RPC call.
struct Arrived {
  std::vector<std::string> frames;
  bool may_wait = true;
};

}  // namespace

/// The RPC object that the other node calls. It refers to its Pair of connections by id, not by
/// pointer, because the Pair may be destroyed first: Cap'n Proto may run a call after the
/// call's connection is gone. For the same reason, this object keeps the Peer in memory.
class Peer::LinkServer final : public schema::Link::Server {
 public:
  LinkServer(Peer& peer, Channel channel, std::uint64_t pair)
      : peer_(peer), handle_(peer.ctrl()), channel_(channel), pair_(pair) {}

  kj::Promise<void> push(PushContext context) override {
    kj::Promise<void> taken = peer_.take(channel_, pair_, context.getParams());
    context.releaseParams();
    return taken;
  }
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
  const Channel channel_;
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
    for (const Channel channel : kBoth) pump(channel);
  }};
}

void Peer::taskFailed(kj::Exception&& exception) {
  log_error("rpc: {}: {}", describe(hello_), brief(exception));
}

bool Peer::is_alive() const { return is_connected() && *silent_us() < timing::kAnsweredRecentlyUs; }

/// A ping alone does not end idle mode: two idle followers exchange nothing else.
bool Peer::is_idle() const {
  return is_connected() && *silent_us() < timing::kRelayDoubtUs &&
         loop().awake_us() - bulk_us_ >= timing::kNetworkIdleUs;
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

schema::Link::Client Peer::serve(Channel channel, std::uint64_t pair) {
  return kj::heap<LinkServer>(*this, channel, pair);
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
  channel == Channel::bulk ? connected() : ping(channel);
}

void Peer::connected() {
  pair_->is_whole = true;
  farewells_ = kChannels;
  answered(Channel::control, pair_->id);
  send_queues_->set_connected(*send_queue_, {hello_.node, true}, hello_.name);
  log_info("cluster: connected to {} at {}", describe(hello_),
           link_of(*pair_, Channel::control).connection->remote());
  for (auto& [source, frames] : std::exchange(pair_->early, {})) {
    send_queues_->deliver(source.first, source.second, std::move(frames));
  }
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
  for (const Channel channel : kBoth) {
    ChannelLink& one = link_of(*pair_, channel);
    answer(one);
    pump(channel);  // pair_ stays valid: failures are reported in a later turn
    const std::uint64_t silent_us = now_us - one.answered_us;
    if (silent_us > timing::kConnectionSilenceUs) {
      lose(pair_->id, "it has not answered for " + std::to_string(silent_us / 1000) + " ms");
      return;
    }
    if (silent_us >= kPingAfterUs[static_cast<std::size_t>(channel)]) ping(channel);
  }
  if (!pair_->held.empty() && send_queues_->unhandled_bytes() <= kUnhandledBytes) {
    for (auto& held : std::exchange(pair_->held, {})) held->fulfill();
  }
}

void Peer::measure() {
  const std::uint64_t queued_us = send_queue_->oldest_us();
  const std::uint64_t now_us = Clock::cluster_us();
  std::uint64_t oldest_us = std::min(now_us, queued_us);
  for (const auto& call : link_of(*pair_, Channel::bulk).pieces)
    oldest_us = std::min(
        oldest_us, std::ranges::min_element(call, {}, &SendQueue::Piece::queued_us)->queued_us);
  pair_->our_delay.add(pair_->oldest_age_us = now_us - oldest_us, now_us);
  const std::uint64_t round_trip_us = pair_->flow.round_trip_us();
  send_queue_->set_measured(
      round_trip_us,
      std::max(round_trip_us, pair_->our_delay.at(now_us) + pair_->their_delay.at(now_us)));
  if (loop().awake_us() >= pair_->measured_us + timing::kMeasureUs) ping(Channel::control);
}

void Peer::ping(Channel channel) {
  if (std::exchange(link_of(*pair_, channel).pinging, true)) return;
  if (channel == Channel::control) pair_->measured_us = loop().awake_us();
  const std::uint64_t begin_us = Clock::cluster_us();
  auto request = link_of(*pair_, channel).link.pingRequest(capnp::MessageSize{4, 0});
  pair_->tasks->add(request.send().then(
      [this, channel, pair = pair_->id, begin_us](auto&& response) {
        keep(pair, channel, kj::mv(response));
        Pair* const same = answered(channel, pair);
        if (same == nullptr) return;
        link_of(*same, channel).pinging = false;
        if (channel == Channel::control) same->flow.pinged(Clock::cluster_us() - begin_us);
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
  if (!is_connected()) return;
  for (const Channel channel : kBoth) pump(channel);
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
  for (const Channel channel : kBoth) {
    auto request = link_of(*pair_, channel).link.farewellRequest();
    pair_->tasks->add(
        request.send().then([this](auto&&) { --farewells_; }, [](kj::Exception&&) {}));
  }
}

void Peer::pump(Channel channel) {
  while (is_connected()) {
    ChannelLink& one = link_of(*pair_, channel);
    const std::size_t room = channel == Channel::bulk ? pair_->flow.room() : kCallBytes;
    one.is_full = one.calls >= kCallsUnderWay || room == 0;
    if (one.is_full) return;
    const std::size_t bytes = std::min(room - room % sizeof(capnp::word), kCallBytes);
    std::vector<SendQueue::Piece> pieces = send_queue_->take(channel, bytes);
    if (pieces.empty()) return;
    push(channel, std::move(pieces));
  }
}

void Peer::push(Channel channel, std::vector<SendQueue::Piece> taken) {
  ChannelLink& one = link_of(*pair_, channel);
  if (2 * one.unanswered.size() >= kUnansweredCalls) answer(one);
  const auto kept = one.pieces.insert(one.pieces.end(), std::move(taken));
  gossip::LinkFlow::Call call;
  for (const SendQueue::Piece& piece : *kept) call.bytes += piece.bytes.size();
  if (channel == Channel::bulk) {
    bulk_us_ = loop().awake_us();
    call = pair_->flow.sent(call.bytes, Clock::cluster_us());
  }
  ++one.calls;
  const std::uint64_t pair = pair_->id;
  auto done = [this, channel, kept, call, pair](PushResponse&& response) {
    pushed(pair, channel, kept, call);
    keep(pair, channel, kj::mv(response));
  };
  auto failed = [this, pair](kj::Exception&& exception) {
    // The frames of this call may be lost. Close both connections, because a disconnect is how
    // senders learn that they have to resend.
    lose(pair, exception.getType() == kj::Exception::Type::DISCONNECTED
                   ? "the connection ended"
                   : "it refused a message: " + brief(exception));
  };
  auto request = request_for(one.link, *kept);
  request.setPressing(call.is_pressing);
  request.setDelayMs(static_cast<std::uint32_t>(pair_->oldest_age_us / 1000));
  pair_->tasks->add(request.send().then(kj::mv(done), kj::mv(failed)));
  one.read.clear();
}

void Peer::pushed(std::uint64_t pair, Channel channel, Pieces::iterator pieces,
                  const gossip::LinkFlow::Call& call) {
  Pair* same = answered(channel, pair);
  if (same == nullptr) return;
  ChannelLink& one = link_of(*same, channel);
  one.pieces.erase(pieces);
  --one.calls;
  if (channel == Channel::bulk) same->flow.confirmed(call, Clock::cluster_us());
  send_queue_->answered(channel, call.bytes);
  if (one.is_full) pump(channel);
  say_farewell();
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

kj::Promise<void> Peer::take(Channel channel, std::uint64_t pair,
                             schema::Link::PushParams::Reader call) {
  Pair* const same = current(pair);
  if (same == nullptr) return KJ_EXCEPTION(DISCONNECTED, "this pair of connections has ended");
  if (call.getDelayMs() > 0)
    same->their_delay.add(1000ULL * call.getDelayMs(), Clock::cluster_us());
  std::map<Source, Arrived> arrived;
  std::size_t bytes = 0;
  std::uint64_t count = 0;
  for (const schema::Frame::Reader frame : call.getFrames()) {
    const Port port{frame.getPort()};
    std::string& partial = link_of(*same, channel).partial[port];
    const capnp::Data::Reader data = frame.getData();
    bytes += data.size();
    const std::uint64_t rest = frame.getRest();
    if (rest > kMaxFrameBytes || partial.size() + data.size() + rest > kMaxFrameBytes) {
      return KJ_EXCEPTION(FAILED, "a frame is too large");
    }
    if (partial.empty()) partial.reserve(data.size() + rest);
    partial.append(reinterpret_cast<const char*>(data.begin()), data.size());
    if (rest > 0) continue;
    ++count;
    const NodeId from{frame.getFrom()};
    if (const NodeId to{frame.getTo()}) {
      reports_.pass_on(channel, port, std::exchange(partial, {}), to, hello_.node);
    } else {
      Arrived& to_port = arrived[{from ? from : hello_.node, port}];
      to_port.frames.push_back(std::exchange(partial, {}));
      to_port.may_wait = to_port.may_wait && frame.getSoon();
    }
  }
  for (auto& [source, whole] : arrived)
    hand_over(*same, source, std::move(whole.frames), whole.may_wait);
  send_queue_->received(channel, count, bytes);
  if (channel == Channel::bulk) bulk_us_ = loop().awake_us();
  if (channel == Channel::control || send_queues_->unhandled_bytes() <= kUnhandledBytes) {
    return answer_soon(link_of(*same, channel), bytes, call.getPressing());
  }
  auto held = kj::newPromiseAndFulfiller<void>();
  same->held.push_back(kj::mv(held.fulfiller));
  return kj::mv(held.promise);
}

void Peer::hand_over(Pair& pair, const Source& source, std::vector<std::string> frames,
                     bool may_wait) {
  if (!pair.is_whole) return void(pair.early.emplace_back(source, std::move(frames)));
  const auto [from, port] = source;
  if (from != hello_.node && port != Port::relay) reports_.relayed(*this, from);
  send_queues_->deliver(from, port, std::move(frames), may_wait);
}

kj::Promise<void> Peer::answer_soon(ChannelLink& one, std::size_t bytes, bool is_pressing) {
  one.unanswered_bytes += bytes;
  if (is_pressing || one.unanswered.size() >= kUnansweredCalls ||
      one.unanswered_bytes >= kUnansweredBytes) {
    answer(one);
    return kj::READY_NOW;
  }
  auto answered = kj::newPromiseAndFulfiller<void>();
  one.unanswered.push_back(kj::mv(answered.fulfiller));
  return kj::mv(answered.promise);
}

void Peer::answer(ChannelLink& one) {
  for (auto& call : std::exchange(one.unanswered, {})) call->fulfill();
  one.unanswered_bytes = 0;
}

void Peer::told(std::uint64_t pair, const gossip::Hello& hello) {
  if (current(pair) == nullptr || hello.node != hello_.node) return;
  hello_ = hello;
  reports_.told(*this);
}

}  // namespace skald::actors
