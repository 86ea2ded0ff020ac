// Shared tests for every reply codec that lists its results with Fields::sparse().
#pragma once

#include <boost/test/unit_test.hpp>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <string>

#include "config/base/coding.h"
#include "config/base/release.h"

namespace skald::range::testing {

/// Checks that `reply` survives encoding and decoding. `decode` is the decode_reply function for
/// the type Reply.
template <class Reply, class Decode>
void check_round_trip(const Reply& reply, Decode decode) {
  using Result = typename decltype(reply.results)::value_type;
  const std::string bytes = encode_reply(reply, kLevelNow);
  const auto read = decode(bytes);
  BOOST_REQUIRE(read.ok());
  BOOST_CHECK(*read == reply);
  // A truncated reply must either be rejected or decode to a part of the original.
  for (std::size_t cut = 0; cut < bytes.size(); ++cut) {
    const auto part = decode(bytes.substr(0, cut));
    if (!part.ok()) continue;
    BOOST_REQUIRE_EQUAL(part->results.size(), reply.results.size());
    for (std::size_t i = 0; i < reply.results.size(); ++i) {
      BOOST_REQUIRE(part->results[i] == reply.results[i] || part->results[i] == Result::done);
    }
  }
}

/// Checks that `decode` rejects malformed replies. `unknown` is the lowest number that is not a
/// valid result code. `head`: the bytes before the field `more`.
template <class Decode>
void check_lies(Decode decode, std::uint64_t unknown, const std::string& head) {
  const auto reads = [&](std::initializer_list<std::uint64_t> numbers) {
    std::string bytes = head;
    for (const std::uint64_t number : numbers) put_varint(bytes, number);
    return decode(bytes).ok();
  };
  BOOST_CHECK(reads({0, 4, 1, 1, 3, 1}));
  BOOST_CHECK(!reads({2, 4}));                       // `more` is not a bool
  BOOST_CHECK(!reads({0, std::uint64_t{1} << 60}));  // too many results
  BOOST_CHECK(!reads({0, 4, 3, 1, 1, 1}));           // indexes not ascending
  BOOST_CHECK(!reads({0, 4, 3, 1, 3, 1}));           // the same index twice
  BOOST_CHECK(!reads({0, 4, 4, 1}));                 // index out of bounds
  BOOST_CHECK(!reads({0, 4, 1, 0}));                 // the default result `done` must not be listed
  BOOST_CHECK(!reads({0, 4, 1, unknown}));
}

}  // namespace skald::range::testing
