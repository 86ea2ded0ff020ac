#include "actors/rpc/call.h"

#include <utility>

#include "actors/net/node_certificates.h"
#include "actors/rpc/hello_codec.h"

namespace skald::actors {

using Outcome = gossip::AddressBook::Outcome;

Call::Call(Caller& caller, const config::Endpoint& address, std::uint64_t now_us)
    : caller_(caller), address_(address), begun_us_(now_us), running_(kj::READY_NOW) {
  // Defer the start. Otherwise this Call could end before its owner has stored it.
  running_ =
      kj::evalLater([this] { return caller_.network().parseAddress(address_.host, address_.port); })
          .then([this](kj::Own<kj::NetworkAddress> resolved) {
            resolved_ = kj::mv(resolved);
            return connect(Channel::control);
          })
          .then([this] { end(); },
                [this](kj::Exception&& exception) {
                  result_ = {Outcome::failed, {}, brief(exception)};
                  if (greeting_) {
                    result_.reason +=
                        "; perhaps only one of the nodes uses TLS, or it does not accept "
                        "the certificate of the other";
                  }
                  end();
                })
          .eagerlyEvaluate(nullptr);
}

Call::~Call() {
  if (peer_ != nullptr && pair_ != 0) peer_->lose(pair_, "the connection attempt was abandoned");
}

void Call::end() {
  if (peer_ != nullptr && pair_ != 0) peer_->lose(std::exchange(pair_, 0), result_.reason);
  caller_.ended(*this, result_);
}

kj::Promise<void> Call::connect(Channel channel) {
  return resolved_->connect()
      .then([this](kj::Own<kj::AsyncIoStream> bytes) {
        has_reached_ = true;
        return caller_.secure(kj::mv(bytes));
      })
      .then([this, channel](kj::Own<Socket> socket) { return greet(channel, kj::mv(socket)); });
}

kj::Promise<void> Call::greet(Channel channel, kj::Own<Socket> socket) {
  connection_ = kj::heap<Connection>(kj::mv(socket));
  greeting_ = true;
  auto request = connection_->handshake().helloRequest();
  write_hello(caller_.ours(), request.initHello());
  return request.send().then([this, channel](auto&& answer) { return greeted(channel, answer); });
}

kj::Promise<void> Call::greeted(Channel channel, schema::Handshake::HelloResults::Reader answer) {
  greeting_ = false;
  if (channel == Channel::bulk)
    return net::is_not_yet_valid(connection_->tls()) ? kj::READY_NOW : open(channel);
  const gossip::Hello theirs = read_hello(answer.getHello());
  result_.node = theirs.node;
  Peer* const peer = caller_.meet(theirs, *connection_, result_);
  if (peer == nullptr) return kj::READY_NOW;
  if (answer.getRefused().size() > 0) {
    result_ = {Outcome::refused, theirs.node,
               gossip::describe(theirs) + " refuses: " + answer.getRefused().cStr(),
               answer.getRemoved()};
    return kj::READY_NOW;
  }
  result_.outcome = Outcome::met;
  // Stop if we are already connected or connecting to this node. We may have reached it at another
  // address, or it may have dialled us.
  if (!peer->pairing().is_idle()) return kj::READY_NOW;
  peer_ = peer;
  pair_ = caller_.new_pair();
  peer_->pairing().call(pair_);
  return open(channel);
}

kj::Promise<void> Call::open(Channel channel) {
  auto request = connection_->handshake().openRequest();
  request.setChannel(static_cast<std::uint8_t>(channel));
  request.setPair(pair_);
  request.setLink(peer_->serve(channel, pair_, *connection_));
  return request.send().then([this, channel](auto&& answer) { return opened(channel, answer); });
}

kj::Promise<void> Call::opened(Channel channel, schema::Handshake::OpenResults::Reader answer) {
  if (answer.getRefused().size() > 0) return kj::READY_NOW;  // both nodes dialled at once
  if (channel == Channel::control && !peer_->pairing().answered(pair_)) return kj::READY_NOW;
  peer_->adopt(channel, pair_, kj::mv(connection_), answer.getLink());
  if (channel == Channel::control) return connect(Channel::bulk);
  pair_ = 0;
  return kj::READY_NOW;
}

}  // namespace skald::actors
