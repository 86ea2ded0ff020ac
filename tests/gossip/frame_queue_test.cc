#include "gossip/frame_queue.h"

#include <boost/test/unit_test.hpp>
#include <string>
#include <vector>

namespace skald::gossip::frame_queue_test {
namespace {

/// The next call, as "port:bytes+rest" for each piece.
std::string next_call(FrameQueue& queue, std::size_t max_bytes) {
  std::vector<Piece> pieces;
  queue.take(max_bytes, pieces);
  std::string text;
  for (const Piece& piece : pieces)
    text += std::to_string(piece.port) + ":" + piece.bytes + "+" + std::to_string(piece.rest) + " ";
  return text;
}

BOOST_AUTO_TEST_SUITE(frame_queue)

BOOST_AUTO_TEST_CASE(small_frames_share_a_call_and_keep_the_order_of_their_port) {
  FrameQueue queue;
  queue.add({1, "a"});
  queue.add({2, ""});
  queue.add({1, "c"});
  BOOST_TEST(queue.bytes() == 2 + 3 * FrameQueue::kPieceOverhead);
  BOOST_TEST(next_call(queue, 1000) == "1:a+0 1:c+0 2:+0 ");
  BOOST_TEST(queue.bytes() == 0U);
  BOOST_TEST(next_call(queue, 1000) == "");
}

BOOST_AUTO_TEST_CASE(another_port_passes_between_the_pieces_of_a_large_frame) {
  FrameQueue queue;
  queue.add({.port = 1, .bytes = "0123456789", .queued_us = 5});
  queue.add({.port = 2, .bytes = "x", .queued_us = 7});
  BOOST_TEST(next_call(queue, 4) == "1:0123+6 ");
  BOOST_TEST(queue.backlog(1).bytes == 6U);
  BOOST_TEST(next_call(queue, 4) == "2:x+0 ");
  BOOST_TEST(queue.oldest_us() == 5U);
  BOOST_TEST(next_call(queue, 4) == "1:4567+2 ");
  BOOST_TEST(next_call(queue, 4) == "1:89+0 ");
  BOOST_TEST(queue.bytes() == 0U);
  BOOST_TEST(queue.oldest_us() == ~std::uint64_t{0});
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::gossip::frame_queue_test
