// The serial numbers of `skald cert`, which tell when a certificate was issued.
//
// Its validity does not tell that, because it is backdated. A node needs the time to know whether
// a certificate is for an earlier user of the name (mqtt/access/auth/creations.h). The number has a
// mark, that time, and 64 random bits; RFC 5280 4.1.2.2 allows 20 bytes.
#pragma once

#include <openssl/x509.h>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "config/base/coding.h"

namespace skald::actors::net {

inline constexpr std::string_view kSerialMark = "SKLD";

/// `issued_ms` is wall time.
inline void set_serial_number(X509* certificate, std::uint64_t issued_ms, std::uint64_t random) {
  std::string bytes(kSerialMark);
  put_be64(bytes, issued_ms);
  put_be64(bytes, random);
  ASN1_STRING_set(X509_get_serialNumber(certificate), bytes.data(), static_cast<int>(bytes.size()));
}

/// Empty for the number of another issuer.
inline std::optional<std::uint64_t> time_in_serial_number(const X509* certificate) {
  const ASN1_INTEGER* const number = X509_get0_serialNumber(certificate);
  const std::string_view bytes(reinterpret_cast<const char*>(ASN1_STRING_get0_data(number)),
                               ASN1_STRING_length(number));
  if (bytes.size() != kSerialMark.size() + 16 || !bytes.starts_with(kSerialMark)) return {};
  return Reader(bytes.substr(kSerialMark.size())).be64();
}

}  // namespace skald::actors::net
