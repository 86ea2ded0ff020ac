// Limits of the codec in addition to the packet size, which the session sets.
//
// A packet that exceeds one of them is well formed, so it is refused with quota_exceeded (0x97, "an
// implementation or administrative imposed limit").
#pragma once

#include <cstddef>

namespace skald::codec {

/// Limit on the number of user properties in one property block. A property may take only five
/// bytes on the wire, but costs two allocations when a control packet is decoded. Without this
/// limit, a packet could use ten times its size in memory.
inline constexpr std::size_t kUserPropertiesMax = 1024;

/// Limit on the encoded size of all user properties in one block. It leaves room for one property
/// whose name and value have the maximum length.
inline constexpr std::size_t kUserPropertyBytesMax = 256 * 1024;

}  // namespace skald::codec
