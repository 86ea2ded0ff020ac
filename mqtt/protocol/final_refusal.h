// The user property by which a negative PUBACK or PUBREC says that its message could never pass.
// MQTT has one reason code, 0x97, both for a queue that is full and for one that is too small.
#pragma once

namespace skald::mqtt {

inline constexpr const char* kRefusalProperty = "skald-refusal";
inline constexpr const char* kFinalRefusal = "final";

}  // namespace skald::mqtt
