// Consistency checks of the codec that must hold for any input, valid or not. Shared by the tests
// and the fuzz target.
#pragma once

#include <string>
#include <string_view>

#include "mqtt/protocol/codec/types.h"

namespace skald::codec {

/// The sender of a packet. This matters because only a server's PUBLISH may carry subscription
/// identifiers.
enum class Side { client, server };

struct Verdict {
  std::string decoded;    // the packet or the error as text, or "" when the frame is not complete
  std::string reencoded;  // the packet encoded again, empty for an error
  std::string fault;      // description of the failed check; empty if all passed
};

/// Decodes the frame at the head of `bytes`. If that succeeds, checks that:
/// * the re-encoded packet decodes to an equal value, and encodes to the same bytes again;
/// * the predicted sizes are right;
/// * the hot path agrees with the general one.
/// Works on an exact-size heap copy of `bytes`, so that a sanitizer catches any overread.
Verdict judge(std::string_view bytes, Version version, Side side);

/// Checks that next_frame() returns need_more for every truncation of the packet `frame`. The
/// reported `needed` must grow with the input, and never exceed the packet's size. Returns the
/// fault, or an empty string.
std::string judge_prefixes(std::string_view frame);

}  // namespace skald::codec
