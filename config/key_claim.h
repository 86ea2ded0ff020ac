// The pre-shared key that one client claims to have, from its TLS handshake to its departure.
//
// Owned by the connection's TLS layer. A claim counts only after accept(): under TLS 1.3, a client
// may name any identity, and then complete the handshake without its key.
#pragma once

#include <memory>
#include <string>
#include <string_view>

namespace skald::config {

class SharedKeys;

class KeyClaim {
 public:
  /// `keys` are kept until accept(), so that connections do not hold those of old reloads.
  explicit KeyClaim(std::shared_ptr<const SharedKeys> keys) : keys_(std::move(keys)) {}

  /// Returns the key of an identity that the client names; empty if there is none. TLS 1.3 may try
  /// several, and uses only the last.
  std::string_view offer(std::string_view identity);
  /// Call it when the handshake has ended. `is_key_used`: the session is derived from a pre-shared
  /// key. Returns false if the connection must end.
  bool accept(bool is_key_used);
  bool is_proved() const { return keys_ == nullptr; }
  /// Empty unless is_proved().
  std::string identity() const { return is_proved() ? identity_ : std::string(); }

  /// Explains a failed handshake for the log. `reason` is that of TLS; `is_mismatch`: it says that
  /// the two sides have derived different secrets. The result lasts until the next call.
  const char* explain(const char* reason, bool is_mismatch);
  /// Why the reloaded keys no longer admit the client: a literal, or null.
  const char* why_untrusted(const SharedKeys& newest) const;

 private:
  std::shared_ptr<const SharedKeys> keys_;
  std::string identity_;
  std::string key_;
  std::string explanation_;
};

}  // namespace skald::config
