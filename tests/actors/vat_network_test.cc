#include "actors/rpc/vat_network.h"

#include <capnp/serialize.h>
#include <kj/debug.h>

#include <boost/test/unit_test.hpp>
#include <cstdint>
#include <string>
#include <thread>
#include <vector>

#include "actors/rpc/node.capnp.h"
#include "actors/rpc/push_codec.h"

namespace skald::actors::vat_network_test {
namespace {

/// A VatNetwork whose peer is a plain stream of bytes.
struct Listening {
  /// Sends `bytes` in writes of `step` bytes, and then closes. Each write is read by itself.
  void send(std::string bytes, std::size_t step) {
    sent = std::move(bytes);
    for (std::size_t at = 0; at < sent.size(); at += step) {
      writing = writing.then([this, at, step] {
        return pipe.ends[1]->write(sent.data() + at, std::min(step, sent.size() - at));
      });
      writing = writing.then([] { return kj::evalLast([] {}); });
    }
    writing = writing.then([this] { pipe.ends[1]->shutdownWrite(); }).eagerlyEvaluate(nullptr);
  }
  /// The texts of all messages, and then why no more has come.
  std::vector<std::string> receive() {
    std::vector<std::string> texts;
    try {
      for (;;) {
        auto next = connection->receiveIncomingMessage().wait(io.waitScope);
        texts.emplace_back(KJ_ASSERT_NONNULL(next)->getBody().getAs<capnp::Text>().cStr());
      }
    } catch (const kj::Exception& error) {
      const std::string text = error.getDescription().cStr();
      const std::size_t condition = text.rfind("; ");
      texts.push_back(text.substr(condition == text.npos ? 0 : condition + 2));
    }
    return texts;
  }

  kj::AsyncIoContext io = kj::setupAsyncIo();
  kj::TwoWayPipe pipe = io.provider->newTwoWayPipe();
  Socket socket{io.unixEventPort, kj::mv(pipe.ends[0])};
  VatNetwork network{socket, VatNetwork::Side::SERVER};
  kj::Own<VatNetwork::Connection> connection = network.accept().wait(io.waitScope);
  std::string sent;
  kj::Promise<void> writing = kj::READY_NOW;
};

/// Serves a Link by the library alone.
struct LibraryLink final : schema::Link::Server {
  explicit LibraryLink(std::vector<std::string>& all) : frames(all) {}
  kj::Promise<void> push(PushContext context) override {
    for (const schema::Frame::Reader frame : context.getParams().getFrames()) {
      const auto data = frame.getData().asChars();
      frames.push_back(std::to_string(frame.getPort()) + ":" +
                       std::string(data.begin(), data.end()));
    }
    return kj::READY_NOW;
  }
  kj::Promise<void> ping(PingContext) override { return kj::READY_NOW; }

  std::vector<std::string>& frames;
};

/// Our end of a connection whose other end is the library with its own transport.
struct BesideLibrary {
  kj::AsyncIoContext io = kj::setupAsyncIo();
  kj::TwoWayPipe pipe = io.provider->newTwoWayPipe();
  std::vector<std::string> frames;
  capnp::TwoPartyClient library{*pipe.ends[1], kj::heap<LibraryLink>(frames),
                                VatNetwork::Side::SERVER};
  Socket socket{io.unixEventPort, kj::mv(pipe.ends[0])};
  VatNetwork network{socket, VatNetwork::Side::CLIENT};
  capnp::RpcSystem<VatNetwork::VatId> rpc =
      capnp::makeRpcServer(network, kj::heap<LibraryLink>(frames));
};

/// A message as the library writes it. Long texts get a segment of their own.
std::string message_of(const std::string& text) {
  capnp::MallocMessageBuilder builder(8);
  builder.getRoot<capnp::AnyPointer>().setAs<capnp::Text>(text.c_str());
  const auto words = capnp::messageToFlatArray(builder);
  return {words.asChars().begin(), words.asChars().size()};
}

std::string table_of(std::uint32_t more_segments, std::uint32_t first_words) {
  const std::uint32_t table[] = {more_segments, first_words};
  return {reinterpret_cast<const char*>(table), sizeof table};
}

BOOST_AUTO_TEST_SUITE(vat_network)

BOOST_AUTO_TEST_CASE(messages_arrive_whole_however_their_bytes_are_cut) {
  std::vector<std::string> texts{"a", std::string(100, 'b'), std::string(20'000, 'c'), "d"};
  std::string bytes;
  for (const std::string& text : texts) bytes += message_of(text);
  texts.push_back("the connection ended");
  for (const std::size_t step : {61U, 64U, 4099U, 100'000U}) {
    Listening node;
    node.send(bytes, step);
    BOOST_CHECK(node.receive() == texts);
  }
  Listening node;
  node.send(message_of(texts[0]) + message_of(texts[1]), 1);
  BOOST_CHECK(node.receive() == (std::vector{texts[0], texts[1], texts.back()}));
}

BOOST_FIXTURE_TEST_CASE(too_many_segments_are_refused, Listening) {
  send(table_of(VatNetwork::kSegmentsMax, 1), 8);
  BOOST_TEST(receive().at(0) == "a message has too many segments");
}

BOOST_FIXTURE_TEST_CASE(a_message_that_is_too_large_is_refused_before_its_bytes_come, Listening) {
  send(table_of(0, VatNetwork::kMessageBytesMax / sizeof(capnp::word)), 8);
  BOOST_TEST(receive().at(0) == "a message is too large");
}

BOOST_FIXTURE_TEST_CASE(what_the_kernel_does_not_take_from_another_thread_follows, Listening) {
  std::string all;
  for (int number = 0; all.size() < (4 << 20); ++number) all += std::to_string(number);
  std::thread([&] {
    for (std::size_t at = 0; at < all.size(); at += 100'001) {
      std::string piece = all.substr(at, 100'001);
      socket.write(piece);
    }
  }).join();
  BOOST_TEST(!network.write([](std::string&) {}));
  network.send_rest();
  std::string arrived(all.size(), 0);
  pipe.ends[1]->read(arrived.data(), arrived.size()).wait(io.waitScope);
  BOOST_CHECK(arrived == all);
  BOOST_TEST(network.write([](std::string&) {}));
}

BOOST_FIXTURE_TEST_CASE(the_library_takes_our_calls_and_finishes, BesideLibrary) {
  auto link = rpc.bootstrap(network.getPeerVatId()).castAs<schema::Link>();
  link.whenResolved().wait(io.waitScope);
  std::vector<gossip::QuestionId> returned;
  network.set_filter([&](capnp::rpc::Message::Reader message) {
    if (!message.isReturn() || (message.getReturn().getAnswerId() & gossip::kOwnQuestion) == 0)
      return false;
    BOOST_TEST(message.getReturn().isResults());
    returned.push_back(message.getReturn().getAnswerId());
    return true;
  });
  const auto round_trip = [&] { link.pingRequest().send().wait(io.waitScope); };
  round_trip();
  const gossip::Piece pieces[] = {{5, "odd"}, {7, ""}};
  // The library would end the connection if the number were still in use at the second call.
  for (int times = 0; times < 2; ++times) {
    network.write([&](std::string& out) {
      put_call(out, {gossip::kOwnQuestion, network.called_link(), pieces});
    });
    round_trip();
    network.write([](std::string& out) { put_finish(out, gossip::kOwnQuestion); });
  }
  round_trip();
  BOOST_TEST(returned == (std::vector{gossip::kOwnQuestion, gossip::kOwnQuestion}));
  BOOST_TEST(frames == (std::vector<std::string>{"5:odd", "7:", "5:odd", "7:"}));
}

BOOST_FIXTURE_TEST_CASE(the_library_takes_our_returns, BesideLibrary) {
  rpc.bootstrap(network.getPeerVatId()).whenResolved().wait(io.waitScope);
  network.set_filter([&](capnp::rpc::Message::Reader message) {
    if (!message.isCall() || !is_push(message.getCall())) return false;
    network.write([&](std::string& out) { put_return(out, message.getCall().getQuestionId()); });
    return true;
  });
  auto link = library.bootstrap().castAs<schema::Link>();
  BOOST_CHECK_NO_THROW(link.pushRequest().send().wait(io.waitScope));
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::actors::vat_network_test
