#include "actors/rpc/vat_network.h"

#include <capnp/serialize.h>
#include <kj/debug.h>

#include <boost/test/unit_test.hpp>
#include <cstdint>
#include <string>
#include <vector>

namespace skald::actors::vat_network_test {
namespace {

/// A VatNetwork whose peer is a plain stream of bytes.
struct Listening {
  /// Sends `bytes` in writes of `step` bytes, and then closes.
  void send(std::string bytes, std::size_t step) {
    sent = std::move(bytes);
    for (std::size_t at = 0; at < sent.size(); at += step) {
      writing = writing.then([this, at, step] {
        return pipe.ends[1]->write(sent.data() + at, std::min(step, sent.size() - at));
      });
    }
    writing = writing.then([this] { pipe.ends[1]->shutdownWrite(); }).eagerlyEvaluate(nullptr);
  }
  /// The texts of all messages up to the end, and then the error, if there is one.
  std::vector<std::string> receive() {
    std::vector<std::string> texts;
    try {
      for (;;) {
        auto next = connection->receiveIncomingMessage().wait(scope);
        if (next == nullptr) return texts;
        texts.emplace_back(KJ_ASSERT_NONNULL(next)->getBody().getAs<capnp::Text>().cStr());
      }
    } catch (const kj::Exception& error) {
      texts.emplace_back(error.getDescription().cStr());
    }
    return texts;
  }

  kj::EventLoop loop;
  kj::WaitScope scope{loop};
  kj::TwoWayPipe pipe = kj::newTwoWayPipe();
  VatNetwork network{*pipe.ends[0], VatNetwork::Side::SERVER};
  kj::Own<VatNetwork::Connection> connection = network.accept().wait(scope);
  std::string sent;
  kj::Promise<void> writing = kj::READY_NOW;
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
  const std::vector<std::string> texts{"a", std::string(100, 'b'), std::string(20'000, 'c'), "d"};
  std::string bytes;
  for (const std::string& text : texts) bytes += message_of(text);
  for (const std::size_t step : {61U, 64U, 4099U, 100'000U}) {
    Listening node;
    node.send(bytes, step);
    BOOST_CHECK(node.receive() == texts);
  }
  Listening node;
  node.send(message_of(texts[0]) + message_of(texts[1]), 1);
  BOOST_CHECK(node.receive() == std::vector(texts.begin(), texts.begin() + 2));
}

BOOST_FIXTURE_TEST_CASE(too_many_segments_are_refused, Listening) {
  send(table_of(VatNetwork::kSegmentsMax, 1), 8);
  BOOST_TEST(receive().at(0) == "a message has too many segments");
}

BOOST_FIXTURE_TEST_CASE(a_message_that_is_too_large_is_refused_before_its_bytes_come, Listening) {
  send(table_of(0, VatNetwork::kMessageBytesMax / sizeof(capnp::word)), 8);
  BOOST_TEST(receive().at(0) == "a message is too large");
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::actors::vat_network_test
