// Tests that a node's usage report survives encoding and decoding. Truncated or corrupt input must
// never crash the decoder.
#include "mqtt/access/tenant/node_use.h"

#include <boost/test/unit_test.hpp>

#include "config/base/random.h"
#include "config/limits.h"

namespace skald::tenant::node_use_test {
namespace {

using config::TenantKey;

NodeUse some_use(Random& random) {
  NodeUse use;
  for (std::uint64_t tenants = random.below(5); tenants > 0; --tenants) {
    std::vector<TotalUse>& totals = use["t" + std::to_string(random.below(1000))];
    for (std::size_t i = config::kTenantSettings; i < config::kTenantKeys; ++i) {
      if (random.below(3) != 0) continue;
      const auto most = std::uint64_t{1} << random.below(51);
      totals.push_back({static_cast<TenantKey>(i), random.below(most), random.below(most)});
    }
  }
  return use;
}

BOOST_AUTO_TEST_CASE(use_comes_back_as_it_was) {
  Random random(7);
  for (int run = 0; run < 300; ++run) {
    const NodeUse use = some_use(random);
    const std::string bytes = encode(use);
    const auto back = decode_node_use(bytes);
    BOOST_REQUIRE(back.ok());
    BOOST_TEST((*back == use));
    for (std::size_t size = 0; size < bytes.size(); ++size) {
      const auto cut = decode_node_use(bytes.substr(0, size));
      BOOST_TEST((!cut.ok() || cut->size() < use.size()));
    }
    for (std::size_t at = 0; at < bytes.size(); ++at) {
      std::string flipped = bytes;
      flipped[at] = static_cast<char>(flipped[at] ^ (1 << random.below(8)));
      const auto other = decode_node_use(flipped);
      if (!other.ok()) continue;
      for (const auto& [tenant, totals] : *other) {
        for (const TotalUse& one : totals) {
          BOOST_TEST((one.total >= TenantKey::total_connections && one.used <= kMostUsed));
        }
      }
    }
  }
}

BOOST_AUTO_TEST_CASE(later_releases_and_too_many_tenants) {
  BOOST_TEST(!decode_node_use("").ok());
  BOOST_TEST(decode_node_use("\x01")->empty());
  BOOST_TEST(decode_node_use("\x02 or anything").error().message.ends_with("a newer release"));
  const auto back = decode_node_use(std::string("\x01\x01t\x02\x63\x01\x01\x01\x05\x06", 10));
  BOOST_REQUIRE(back.ok());  // the entry with the unknown key 0x63 is skipped
  const TotalUse memory{TenantKey::total_session_memory_bytes, 5, 6};
  BOOST_TEST((back->at("t") == std::vector{memory}));
  NodeUse use;
  for (std::size_t i = 0; i <= kReportedMax; ++i) {
    if (i % 1000 == 0) BOOST_TEST(decode_node_use(encode(use)).ok());
    use["t" + std::to_string(i)] = {memory};
  }
  BOOST_TEST(!decode_node_use(encode(use)).ok());
}

}  // namespace
}  // namespace skald::tenant::node_use_test
