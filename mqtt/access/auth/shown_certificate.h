// The certificate with which a client has logged in, for
// mqtt/operations/problems/device_certificates.h.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

namespace skald::auth {

struct ShownCertificate {
  /// A loop keeps this many bytes of them for its next report, which is due each second.
  static constexpr std::size_t kUnreportedBytes = 4 << 20;

  std::string tenant;
  std::string client_id{};
  std::string user{};
  std::string holder{};       ///< the user; with the subject, unless the certificate names it
  std::int64_t issued_s = 0;  ///< both since 1970
  std::int64_t ends_s = 0;
  std::int64_t valid_s = 0;  ///< from its beginning to its end

  /// With those of the containers that hold it.
  std::size_t bytes() const {
    return 320 + tenant.size() + client_id.size() + user.size() + holder.size();
  }
};

}  // namespace skald::auth
