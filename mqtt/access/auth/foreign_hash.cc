#include "mqtt/access/auth/foreign_hash.h"

#include <algorithm>
#include <bit>
#include <optional>

#include "mqtt/access/auth/base64.h"
#include "mqtt/access/auth/hash_fields.h"

namespace skald::auth {

namespace {

using hash_fields::bytes_of_hex;
using hash_fields::split;
using Translation = std::optional<std::string>;  // nothing: not of this program

/// Empty if the text is not base64, so that the hash is refused as incomplete.
std::string bytes_of_base64(std::string_view text) { return from_base64(text).value_or(""); }

std::string with_salt_and_hash(std::string start, std::string_view salt, std::string_view hash) {
  return start.append("$").append(base64(salt, false)).append("$").append(base64(hash, false));
}

std::string scrypt_text(std::uint32_t log2_n, std::string_view r, std::string_view p,
                        std::string_view salt, std::string_view hash) {
  std::string start = "$scrypt$ln=" + std::to_string(log2_n);
  return with_salt_and_hash(start.append(",r=").append(r).append(",p=").append(p), salt, hash);
}

/// 0, which is refused, unless the text is a power of two.
std::uint32_t log2_of(std::string_view text) {
  const std::uint32_t n = hash_fields::number(text, UINT32_MAX).value_or(0);
  return std::has_single_bit(n) ? static_cast<std::uint32_t>(std::countr_zero(n)) : 0;
}

/// Django's salts are text.
Translation from_django(std::string_view text) {
  const std::vector<std::string_view> parts = split(text, '$');
  const std::string_view name = parts[0];
  if (text.starts_with("argon2$argon2") || text.starts_with("bcrypt$$2"))
    return std::string(text.substr(text.find(name == "argon2" ? "$a" : "$2")));
  if (name.starts_with("pbkdf2_") && parts.size() == 4)
    return pbkdf2_text(name.substr(7), parts[1], parts[2], bytes_of_base64(parts[3]));
  if (name == "scrypt" && parts.size() == 6)
    return scrypt_text(log2_of(parts[1]), parts[3], parts[4], parts[2], bytes_of_base64(parts[5]));
  if ((name == "md5" || name == "sha1") && parts.size() == 3)
    return salted_text(name, parts[1], bytes_of_hex(parts[2]));
  return std::nullopt;
}

/// "METHOD$salt$hex", with the salt as text.
Translation from_werkzeug(std::string_view text) {
  const std::vector<std::string_view> parts = split(text, '$');
  if (parts.size() != 3) return std::nullopt;
  const std::vector<std::string_view> method = split(parts[0], ':');
  if (method[0] == "pbkdf2" && method.size() == 3)
    return pbkdf2_text(method[1], method[2], parts[1], bytes_of_hex(parts[2]));
  if (method[0] == "scrypt" && method.size() == 4)
    return scrypt_text(log2_of(method[1]), method[2], method[3], parts[1], bytes_of_hex(parts[2]));
  return std::nullopt;
}

/// Base64 of a version byte, of three big-endian words in version 3, and of salt and key. It is
/// never hexadecimal: version 2 ends with "==", and version 3 begins with "AQ".
Translation from_asp_net(std::string_view text) {
  constexpr std::string_view kFunctions[] = {"sha1", "sha256", "sha512"};
  constexpr std::size_t kHeadBytes = 13;
  const std::string all = bytes_of_base64(text);
  if (all.size() == 49 && all[0] == 0 && text.ends_with('='))
    return pbkdf2_text("sha1", "1000", all.substr(1, 16), all.substr(17));
  if (all.size() < kHeadBytes || all[0] != 1) return std::nullopt;
  const auto word = [&all](std::size_t at) {
    std::size_t value = 0;
    for (const unsigned char byte : all.substr(at, 4)) value = value << 8 | byte;
    return value;
  };
  if (word(1) >= std::size(kFunctions) || word(9) > all.size() - kHeadBytes) return std::nullopt;
  return pbkdf2_text(kFunctions[word(1)], std::to_string(word(5)), all.substr(kHeadBytes, word(9)),
                     all.substr(kHeadBytes + word(9)));
}

/// "{ID}hash". The id implies the parameters of PBKDF2.
Translation from_spring(std::string_view text) {
  constexpr std::string_view kNewer = "@SpringSecurity_v5_8";
  const std::size_t end = text.find('}');
  if (!text.starts_with('{') || end == std::string_view::npos) return std::nullopt;
  std::string_view id = text.substr(1, end - 1);
  const bool is_newer = id.ends_with(kNewer);
  if (is_newer) id.remove_suffix(kNewer.size());
  text.remove_prefix(end + 1);
  if ((id == "bcrypt" && text.starts_with("$2")) || (id == "argon2" && text.starts_with("$argon2")))
    return std::string(text);
  if (id == "pbkdf2") {
    const std::string all = bytes_of_hex(text);
    const std::size_t salt = std::min<std::size_t>(is_newer ? 16 : 8, all.size());
    return pbkdf2_text(is_newer ? "sha256" : "sha1", is_newer ? "310000" : "185000",
                       all.substr(0, salt), all.substr(salt));
  }
  // "$COST$salt$hash". The cost is a hexadecimal number with a byte each for log2 N, r and p.
  const std::vector<std::string_view> parts = split(text, '$');
  if (id != "scrypt" || parts.size() != 4) return std::nullopt;
  const std::string cost = bytes_of_hex(std::string(parts[1].size() % 2, '0').append(parts[1]));
  const auto salt = from_base64(parts[2]);
  if (cost.size() != 3 || !salt) return std::nullopt;
  const auto byte = [&cost](std::size_t at) { return static_cast<unsigned char>(cost[at]); };
  return scrypt_text(byte(0), std::to_string(byte(1)), std::to_string(byte(2)), *salt,
                     bytes_of_base64(parts[3]));
}

/// passlib writes "." for "+", and does not name SHA-1.
Translation from_passlib(std::string_view text) {
  if (!text.starts_with("$pbkdf2")) return std::nullopt;
  std::string own(text);
  std::ranges::replace(own, '.', '+');
  return own.starts_with("$pbkdf2$") ? own.insert(7, "-sha1") : own;
}

/// A salt that is not padded base64 can only be text.
Translation from_go_auth(std::string_view text) {
  const std::vector<std::string_view> parts = split(text, '$');
  if (parts[0] != "PBKDF2" || parts.size() != 5) return std::nullopt;
  if (parts[3].size() % 4 == 0 && from_base64(parts[3])) return std::nullopt;
  return pbkdf2_text(parts[1], parts[2], parts[3], bytes_of_base64(parts[4]));
}

}  // namespace

Result<std::string> translate_hash(std::string_view text) {
  if (text.starts_with('!'))
    return Error{"password hash: it begins with !, which means that no password is valid"};
  for (const auto from :
       {from_django, from_werkzeug, from_asp_net, from_spring, from_passlib, from_go_auth}) {
    if (Translation own = from(text)) return std::move(*own);
  }
  return std::string(text);
}

std::string pbkdf2_text(std::string_view digest, std::string_view iterations, std::string_view salt,
                        std::string_view hash) {
  return with_salt_and_hash(std::string("$pbkdf2-").append(digest).append("$").append(iterations),
                            salt, hash);
}

std::string salted_text(std::string_view digest, std::string_view salt, std::string_view hash) {
  return with_salt_and_hash(std::string("$salted-").append(digest), salt, hash);
}

}  // namespace skald::auth
