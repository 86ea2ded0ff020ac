// Encodes and decodes the reply to a batch of changes. The reply has one result per change, and a
// flag that says whether the command must be repeated. Nearly all results are 0 (`done`), so only
// the other results are written.
//
// Used by the codecs of state machines. A Reply type has the fields `more` and `results`, a list of
// an enum whose first value is `done`.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "config/base/coding.h"
#include "config/base/finished.h"

namespace skald::range {

template <class Reply>
std::string encode_batch_reply(std::uint8_t version, const Reply& reply) {
  std::string out;
  put_u8(out, version);
  put_u8(out, reply.more ? 1 : 0);
  put_varint(out, reply.results.size());
  for (std::size_t i = 0; i < reply.results.size(); ++i) {
    const auto result = static_cast<std::uint8_t>(reply.results[i]);
    if (result == 0) continue;
    put_varint(out, i);
    put_u8(out, result);
  }
  return out;
}

/// Decodes a reply with at most `most` results. `last` is the highest valid value of the result
/// enum. `what` names the reply in error messages.
template <class Reply, class Outcome>
Result<Reply> decode_batch_reply(std::string_view bytes, std::uint8_t version, std::size_t most,
                                 Outcome last, std::string_view what) {
  Reader reader(bytes);
  reader.version(version);
  Reply reply;
  const std::uint8_t more = reader.u8();
  const std::uint64_t count = reader.varint();
  if (more > 1 || count > most) reader.fail();
  if (!reader.ok()) return unreadable(reader, what);
  reply.more = more == 1;
  reply.results.resize(count);
  for (std::uint64_t next = 0; !reader.rest().empty();) {
    const std::uint64_t place = reader.varint();
    const std::uint8_t result = reader.u8();
    const bool sound =
        place >= next && place < count && result != 0 && result <= static_cast<std::uint8_t>(last);
    if (!reader.ok() || !sound) return unreadable(reader, what);
    reply.results[place] = static_cast<Outcome>(result);
    next = place + 1;
  }
  return reply;
}

}  // namespace skald::range
