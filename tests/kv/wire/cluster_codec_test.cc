// Tests that the status messages between nodes survive encoding and decoding. Truncated or corrupt
// input must never crash the decoder.
#include "kv/wire/cluster_codec.h"

#include <boost/test/unit_test.hpp>

namespace skald::wire::cluster_codec_test {
namespace {

landscape::Introduction example_node() {
  return {.node = NodeId{5},
          .name = "node5",
          .endpoint = "n5:1",
          .cluster = ClusterId{6},
          .yields = true,
          .bootstrap = true,
          .seeds = {"n5:1", "n6:1"},
          .removed = {{NodeId{9}, "n9:1", "node9"}},
          .level = 2,
          .supported_level = 3};
}

landscape::StoreAnnouncement example_store() {
  range::Descriptor range;
  range.id = RangeId{7};
  range.boundary = {"a", "b"};
  range.epoch = {3, 4};
  range.replicas = {{range::StoreId{5}, ReplicaId{1}, range::Replica::Role::kVoter}};
  landscape::StoreAnnouncement store;
  store.replicas.push_back({range, true});
  store.empty = {RangeId{8}};
  return store;
}

template <class Decode>
void damage(const std::string& bytes, Decode decode) {
  for (std::size_t size = 0; size < bytes.size(); ++size) {
    BOOST_CHECK(!decode(bytes.substr(0, size)).ok());
  }
  for (std::size_t at = 0; at < bytes.size(); ++at) {
    for (int bit = 0; bit < 8; ++bit) {
      std::string flipped = bytes;
      flipped[at] = static_cast<char>(flipped[at] ^ (1 << bit));
      static_cast<void>(decode(flipped));
    }
  }
}

BOOST_AUTO_TEST_CASE(a_node) {
  const auto back = decode_introduction(encode(example_node()));
  BOOST_REQUIRE(back.ok());
  BOOST_CHECK(*back == example_node());
  damage(encode(example_node()), decode_introduction);
}

BOOST_AUTO_TEST_CASE(a_store) {
  const landscape::StoreAnnouncement says = example_store();
  const auto back = decode_store(encode(says));
  BOOST_REQUIRE(back.ok());
  BOOST_REQUIRE_EQUAL(back->replicas.size(), 1);
  BOOST_CHECK(back->replicas.front().leads);
  BOOST_CHECK(back->replicas.front().descriptor == says.replicas.front().descriptor);
  BOOST_CHECK(back->empty == says.empty);
  damage(encode(says), decode_store);
}

}  // namespace
}  // namespace skald::wire::cluster_codec_test
