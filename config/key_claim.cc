#include "config/key_claim.h"

#include "config/keys.h"
#include "config/shared_keys.h"

namespace skald::config {

std::string_view KeyClaim::offer(std::string_view identity) {
  if (is_proved()) return {};
  identity_ = identity;
  return key_ = keys_->key_of(identity);
}

bool KeyClaim::accept(bool is_key_used) {
  if (is_key_used && !key_.empty()) keys_.reset();
  return is_proved();
}

const char* KeyClaim::explain(const char* reason, bool is_mismatch) {
  if (is_proved()) return reason;
  const std::string name = config::quoted(identity_);
  if (identity_.empty()) {
    explanation_ = std::string("the client has used no pre-shared key: ") + reason;
  } else if (escaped(identity_) != identity_) {
    explanation_ = "the client has sent binary data, such as a session ticket, as its PSK identity";
  } else if (key_.empty()) {
    explanation_ = "psk_file has no identity " + name;
  } else if (is_mismatch) {
    explanation_ =
        "wrong pre-shared key for the identity " + name + "; check the key, and psk_format";
  } else {
    explanation_ = "the key of the identity " + name + " was not used: " + reason;
  }
  return explanation_.c_str();
}

const char* KeyClaim::why_untrusted(const SharedKeys& newest) const {
  const std::string_view key = newest.key_of(identity_);
  if (key.empty()) return "its key has left psk_file";
  return key == key_ ? nullptr : "its key has changed in psk_file";
}

}  // namespace skald::config
