#include "mqtt/operations/api/token_hash.h"

#include <openssl/sha.h>

#include "config/base/hex.h"

namespace skald::api {

std::string hash_of(std::string_view token) {
  unsigned char digest[SHA256_DIGEST_LENGTH];
  SHA256(reinterpret_cast<const unsigned char*>(token.data()), token.size(), digest);
  return hex_text({reinterpret_cast<const char*>(digest), sizeof digest});
}

}  // namespace skald::api
