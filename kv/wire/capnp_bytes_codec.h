// Helpers that convert between Cap'n Proto messages and byte strings, shared by all codecs.
//
// Include this only in codec files. Cap'n Proto readers throw on truncated input and on pointers
// out of bounds, so a message is turned into plain structs inside read_message() and nowhere else.
#pragma once

#include <capnp/message.h>
#include <capnp/serialize.h>
#include <kj/exception.h>
#include <kj/io.h>

#include <bit>
#include <cstdint>
#include <cstring>
#include <string>
#include <string_view>
#include <vector>

#include "config/base/assert.h"
#include "config/base/result.h"

namespace skald::wire {

inline capnp::Data::Reader blob(std::string_view bytes) {
  return {reinterpret_cast<const capnp::byte*>(bytes.data()), bytes.size()};
}

inline std::string_view text(capnp::Data::Reader data) {
  return {reinterpret_cast<const char*>(data.begin()), data.size()};
}

/// Serializes the message. Its segments are copied straight into the string, without a buffer in
/// between.
inline std::string to_bytes(capnp::MessageBuilder& message) {
  std::string bytes(capnp::computeSerializedSizeInWords(message) * sizeof(capnp::word), '\0');
  kj::ArrayOutputStream out(kj::arrayPtr(reinterpret_cast<kj::byte*>(bytes.data()), bytes.size()));
  capnp::writeMessage(out, message);
  return bytes;
}

/// Builds a message directly in the returned string. `build(Builder)` fills in the message, which
/// may take up to `words` words. To save a copy, the contents of one more field can be passed as
/// `last`. They are placed right after those words, so `build` must then use exactly `words` words
/// before it allocates that field.
template <class Schema, class Build>
std::string build_bytes(std::size_t words, Build build, std::string_view last = {}) {
  constexpr std::size_t kWord = sizeof(capnp::word);
  const std::size_t all = 1 + words + (last.size() + kWord - 1) / kWord;
  std::string bytes;
  bytes.reserve(all * kWord);
  bytes.resize((1 + words) * kWord);
  bytes.append(last);
  bytes.resize(all * kWord);
  auto* const begin = reinterpret_cast<capnp::word*>(bytes.data());
  capnp::FlatMessageBuilder message(kj::arrayPtr(begin + 1, all - 1));
  build(message.initRoot<Schema>());
  const std::size_t used = message.getSegmentsForOutput()[0].size();
  // The final field must lie exactly where `last` was copied.
  SKALD_ASSERT(last.empty() || used == all - 1);
  // The segment table: the number of segments minus one, then their sizes.
  const std::uint32_t head[] = {0, static_cast<std::uint32_t>(used)};
  static_assert(std::endian::native == std::endian::little);
  std::memcpy(bytes.data(), head, sizeof head);
  bytes.resize((1 + used) * kWord);
  return bytes;
}

/// Parses `bytes`, and returns the Result of `read(Reader)`. `read` must not keep pointers into the
/// message.
template <class Schema, class Read>
auto read_message(std::string_view bytes, Read read) -> decltype(read(typename Schema::Reader())) {
  constexpr std::size_t kWord = sizeof(capnp::word);
  if (bytes.size() % kWord != 0) return Error{"a frame of a peer: not whole"};
  std::vector<std::uint64_t> aligned;  // holds a copy if `bytes` is not word-aligned
  const auto* words = reinterpret_cast<const capnp::word*>(bytes.data());
  if (reinterpret_cast<std::uintptr_t>(bytes.data()) % kWord != 0) {
    aligned.resize(bytes.size() / kWord);
    bytes.copy(reinterpret_cast<char*>(aligned.data()), bytes.size());
    words = reinterpret_cast<const capnp::word*>(aligned.data());
  }
  capnp::ReaderOptions options;
  // Cap'n Proto's default traversal limit of 64 MB is too low for the largest MQTT packet. Use a
  // multiple of the message size instead, because each field is read only once or twice.
  options.traversalLimitInWords = 64 + 8 * (bytes.size() / kWord);
  try {
    capnp::FlatArrayMessageReader message(kj::arrayPtr(words, bytes.size() / kWord), options);
    return read(message.getRoot<Schema>());
  } catch (const kj::Exception& exception) {
    return Error{std::string("a frame of a peer: ") + exception.getDescription().cStr()};
  }
}

}  // namespace skald::wire
