// The symptoms of all that ends soon: files, API tokens, and keys that cannot be refreshed. They
// and those of devices (device_certificates.h) are one kind, `certificate_expires`. Pure.
#pragma once

#include <cstdint>
#include <string_view>

#include "config/problems/symptoms.h"
#include "mqtt/node/expiry.h"

namespace skald::problem {

struct Readings;

/// A token or a device's certificate that is valid for less is meant to end, and gives no warning.
inline constexpr std::int64_t kFleetingS = 2 * node::kDayS;
/// Their warning lasts this long after their end. It is no error, because they may be out of use.
inline constexpr std::int64_t kAfterEndS = 7 * node::kDayS;
/// Known keys of an issuer of tokens serve through a shorter outage without a warning.
inline constexpr std::uint64_t kStaleKeysMs = 600'000;

inline constexpr std::string_view kDevicesSubject = "certificates of devices";

void add_ends(const Readings& now, Symptoms& to);
/// True if the problem is about a file of the node that sees it.
bool is_of_file(const Key& key);

}  // namespace skald::problem
