#include "mqtt/access/auth/key_set.h"

#include <openssl/err.h>
#include <openssl/x509.h>
#include <rhonabwy.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "config/base/free_by.h"
#include "mqtt/access/auth/base64.h"
#include "mqtt/access/auth/json.h"
#include "mqtt/access/auth/stored_user.h"

namespace skald::auth {

namespace {

constexpr int kNoRequests = R_FLAG_IGNORE_REMOTE;
constexpr std::string_view kPemBegin = "-----BEGIN";
constexpr const char* kNoUsableKey = "holds no key for HS, RS or ES algorithms";

using Jws = std::unique_ptr<jws_t, FreeBy<r_jws_free>>;

const unsigned char* bytes_of(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}

/// True for a public key or a certificate in DER.
bool is_public_der(std::string_view bytes) {
  using PublicKey = std::unique_ptr<EVP_PKEY, FreeBy<EVP_PKEY_free>>;
  const auto size = static_cast<long>(bytes.size());
  const unsigned char* at[] = {bytes_of(bytes), bytes_of(bytes), bytes_of(bytes)};
  const bool is_public = PublicKey(d2i_PUBKEY(nullptr, &at[0], size)) ||
                         PublicKey(d2i_PublicKey(EVP_PKEY_RSA, nullptr, &at[1], size)) ||
                         std::unique_ptr<X509, FreeBy<X509_free>>(d2i_X509(nullptr, &at[2], size));
  ERR_clear_error();
  return is_public;
}

/// True if the text is a URL, or a public key in an unsupported format. Such text must not be
/// mistaken for an HMAC secret, because anybody could then forge tokens.
bool is_public(std::string_view text) {
  for (const std::string_view mark : {"ssh-rsa ", "ssh-ed25519 ", "ecdsa-sha2-", "BEGIN ",
                                      "\"kty\"", "<RSAKeyValue>", "http://", "https://"}) {
    if (text.contains(mark)) return true;
  }
  std::string letters(text);
  std::erase_if(letters, [](char c) { return c == ' ' || c == '\r' || c == '\n' || c == '"'; });
  const std::optional<std::string> decoded = from_base64(letters);
  return is_public_der(text) || (decoded && is_public_der(*decoded));
}

enum class Family : std::uint8_t { none, secret, rsa, curve };

Family family_of(jwa_alg algorithm) {
  switch (algorithm) {
    case R_JWA_ALG_HS256:
    case R_JWA_ALG_HS384:
    case R_JWA_ALG_HS512:
      return Family::secret;
    case R_JWA_ALG_RS256:
    case R_JWA_ALG_RS384:
    case R_JWA_ALG_RS512:
      return Family::rsa;
    case R_JWA_ALG_ES256:
    case R_JWA_ALG_ES384:
    case R_JWA_ALG_ES512:
      return Family::curve;
    default:
      return Family::none;
  }
}

/// Returns the one signature algorithm that goes with a curve of this size (RFC 7518 3.4).
jwa_alg algorithm_of_curve(unsigned int bits) {
  return bits == 256 ? R_JWA_ALG_ES256 : bits == 384 ? R_JWA_ALG_ES384 : R_JWA_ALG_ES512;
}

/// Hashes the secret, the modulus or the point. A JWK from PEM may have a leading zero more.
std::uint64_t digest_of_key(const json_t* jwk) {
  std::string text;
  for (const char* name : {"k", "n", "x"}) text += text_of(member_of(jwk, name));
  const std::string bytes = from_base64url(text).value_or(text);
  return std::hash<std::string>{}(
      digest_of(bytes.substr(std::min(bytes.find_first_not_of('\0'), bytes.size()))));
}

}  // namespace

/// One key of the set. Key sets often include keys that are not meant for tokens; these get
/// Family::none.
struct KeySet::Key {
  Json jwk;
  std::string id;  // the key's `kid`; if empty, the key matches any token's `kid`
  Family family = Family::none;
  // The only algorithm that the key may be used with. R_JWA_ALG_UNKNOWN allows any algorithm of the
  // key's family.
  jwa_alg algorithm = R_JWA_ALG_UNKNOWN;

  static Result<Key> make(Json jwk) {
    unsigned int bits = 0;
    const int type = r_jwk_key_type(jwk.get(), &bits, kNoRequests);
    Key key;
    const char* use = r_jwk_get_property_str(jwk.get(), "use");
    const json_t* operations = member_of(jwk.get(), "key_ops");  // RFC 7517 4.3
    if ((use != nullptr && std::string_view(use) != "sig") ||
        (operations != nullptr && !has_text(operations, "verify"))) {
      key.family = Family::none;
    } else if ((type & (R_KEY_TYPE_SYMMETRIC | R_KEY_TYPE_HMAC)) != 0) {
      key.family = Family::secret;
      if (bits < kLeastSecret * 8) {
        return Error{"a secret must have 32 bytes at least: make one with `openssl rand -hex 32`"};
      }
    } else if ((type & R_KEY_TYPE_PRIVATE) != 0) {
      return Error{"holds a private key: give Skald the public one only"};
    } else if ((type & R_KEY_TYPE_RSA) != 0) {
      key.family = Family::rsa;
      if (bits < 2048) return Error{"an RSA key must have 2048 bits at least"};
    } else if ((type & R_KEY_TYPE_EC) != 0) {
      key.family = Family::curve;
      key.algorithm = algorithm_of_curve(bits);
    }
    if (const char* id = r_jwk_get_property_str(jwk.get(), "kid")) key.id = id;
    if (const char* named = r_jwk_get_property_str(jwk.get(), "alg")) {
      const jwa_alg algorithm = r_str_to_jwa_alg(named);
      const bool other = key.algorithm != R_JWA_ALG_UNKNOWN && key.algorithm != algorithm;
      if (other || family_of(algorithm) != key.family) key.family = Family::none;
      key.algorithm = algorithm;
    }
    key.jwk = std::move(jwk);
    return key;
  }

  bool fits(jwa_alg wanted, std::string_view wanted_id) const {
    return family == family_of(wanted) && family != Family::none &&
           (algorithm == R_JWA_ALG_UNKNOWN || algorithm == wanted) &&
           (id.empty() || wanted_id.empty() || id == wanted_id);
  }
};

KeySet::KeySet() = default;
KeySet::KeySet(KeySet&&) noexcept = default;
KeySet& KeySet::operator=(KeySet&&) noexcept = default;
KeySet::~KeySet() = default;

std::size_t KeySet::size() const { return keys_.size(); }

Result<KeySet> KeySet::of_file(std::string_view text) {
  KeySet set;
  const Json json = parse_json(text);
  const bool is_pem = text.contains(kPemBegin);
  SKALD_RETURN_IF_ERROR(json_is_object(json.get()) ? set.add_json(json.get())
                        : is_pem                   ? set.add_pem(text)
                                                   : set.add_secret(text));
  if (set.keys_.empty()) return Error{kNoUsableKey};
  return set;
}

Result<KeySet> KeySet::published(std::string_view text) {
  const Json json = parse_json(text);
  const json_t* keys = json_object_get(json.get(), "keys");
  if (!json_is_array(keys)) return Error{"is not a JWK set"};
  KeySet set;
  for (std::size_t i = 0; i < json_array_size(keys); ++i) {
    if (!set.add(json_array_get(keys, i)) || set.size() == 0) continue;
    if (set.keys_.back().family != Family::secret) continue;
    set.keys_.pop_back();
    set.digests_.pop_back();
  }
  return set;
}

Status KeySet::add(const json_t* jwk) {
  Result<Key> key = Key::make(Json(json_deep_copy(jwk)));
  SKALD_RETURN_IF_ERROR(key);
  if (key->family == Family::none) return {};
  if (keys_.size() == kMaxKeys) return Error{"holds more than 64 keys"};
  keys_.push_back(std::move(*key));
  digests_.push_back(digest_of_key(jwk));
  return {};
}

Status KeySet::add_json(const json_t* json) {
  const json_t* set = json_object_get(json, "keys");
  if (set == nullptr) return add(json);
  for (std::size_t i = 0; i < json_array_size(set); ++i) {
    SKALD_RETURN_IF_ERROR(add(json_array_get(set, i)));
  }
  return {};
}

Status KeySet::add_pem(std::string_view text) {
  for (std::size_t at = text.find(kPemBegin); at != std::string_view::npos;) {
    const std::size_t next = text.find(kPemBegin, at + 1);
    const std::string_view block = text.substr(at, next - at);
    at = next;
    const Json jwk(json_object());
    const bool certificate = block.starts_with("-----BEGIN CERTIFICATE");
    if (r_jwk_import_from_pem_der(jwk.get(),
                                  certificate ? R_X509_TYPE_CERTIFICATE : R_X509_TYPE_PUBKEY,
                                  R_FORMAT_PEM, bytes_of(block), block.size()) != RHN_OK) {
      return Error{"holds a block in PEM format that is no valid PUBLIC KEY or CERTIFICATE"};
    }
    // Remove the key id. PEM has none, so the library invents one that matches no token.
    json_object_del(jwk.get(), "kid");
    SKALD_RETURN_IF_ERROR(add(jwk.get()));
  }
  return {};
}

Status KeySet::add_secret(std::string_view secret) {
  if (is_public(secret)) {
    return Error{"looks like a public key or its address, but is neither PEM nor a valid JWK set"};
  }
  while (secret.ends_with('\n') || secret.ends_with('\r')) secret.remove_suffix(1);
  if (secret.empty()) return Error{"is empty"};  // the library cannot import it
  const Json jwk(json_object());
  if (r_jwk_import_from_symmetric_key(jwk.get(), bytes_of(secret), secret.size()) != RHN_OK) {
    return Error{"the secret cannot be used"};
  }
  return add(jwk.get());
}

KeySet::Verified KeySet::verify(const std::string& token) const {
  // No critical extension is supported (RFC 7515 4.1.11). `zip` is only for encrypted tokens, but
  // the library would inflate the payload, before it has verified anything.
  const Json header = header_of_token(token);
  if (json_object_get(header.get(), "crit") != nullptr || member_of(header.get(), "zip") != nullptr)
    return {ServiceResult::deny, "the token has extensions that are not known"};
  jws_t* made = nullptr;
  if (r_jws_init(&made) != RHN_OK) return {ServiceResult::deny, "out of memory"};
  const Jws jws(made);
  // R_PARSE_NONE ignores keys embedded in the token's header, and rejects unsigned tokens.
  if (!header || r_jws_advanced_compact_parsen(made, token.data(), token.size(), R_PARSE_NONE,
                                               kNoRequests) != RHN_OK) {
    return {ServiceResult::deny, "the token is damaged or not signed"};
  }
  const jwa_alg algorithm = r_jws_get_alg(made);
  if (family_of(algorithm) == Family::none) {
    return {ServiceResult::deny, "the token's algorithm is not accepted"};
  }
  const std::string_view id = text_of(member_of(header.get(), "kid"));
  const auto signer = std::ranges::find_if(keys_, [&](const Key& key) {
    return key.fits(algorithm, id) &&
           r_jws_verify_signature(made, key.jwk.get(), kNoRequests) == RHN_OK;
  });
  if (signer == keys_.end()) {
    const bool has_key = !id.empty() && std::any_of(keys_.begin(), keys_.end(),
                                                    [&id](const Key& key) { return key.id == id; });
    return {has_key ? ServiceResult::deny : ServiceResult::ignore,
            "the token is not signed with a known key"};
  }
  std::size_t size = 0;
  const auto* payload = reinterpret_cast<const char*>(r_jws_get_payload(made, &size));
  return {ServiceResult::allow, "", std::string(std::string_view(payload, size)),
          digests_[signer - keys_.begin()]};
}

}  // namespace skald::auth
