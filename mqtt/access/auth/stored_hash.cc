#include "mqtt/access/auth/stored_hash.h"

#include <string>
#include <utility>

#include "mqtt/access/auth/foreign_hash.h"
#include "mqtt/access/auth/hash_fields.h"
#include "mqtt/access/auth/password_functions.h"

namespace skald::auth {

namespace {

constexpr std::pair<std::size_t, const char*> kDigestsBySize[] = {
    {16, "md5"}, {20, "sha1"}, {28, "sha224"}, {32, "sha256"}, {48, "sha384"}, {64, "sha512"}};

std::string_view without_padding(std::string_view column) {
  return column.substr(0, column.find_last_not_of(' ') + 1);
}

Result<PasswordHash> read_pbkdf2(std::string_view algorithm, std::string_view salt,
                                 std::string_view key) {
  const std::vector<std::string_view> words = hash_fields::split(algorithm, ':');
  if (words.size() != 3 || words[0] != "pbkdf2")
    return Error{"the algorithms are salted, unsalted, plain, and like pbkdf2:sha256:4096"};
  return PasswordHash::parse(
      pbkdf2_text(words[1] == "sha" ? "sha1" : words[1], words[2], salt, key));
}

}  // namespace

Status check_hash_algorithm(std::string_view algorithm) {
  if (algorithm.empty() || algorithm == "salted" || algorithm == "unsalted" || algorithm == "plain")
    return {};
  const Result<PasswordHash> sample = read_pbkdf2(algorithm, {}, std::string(16, '\0'));
  return sample ? Status() : sample.error();
}

Result<PasswordHash> read_stored_hash(std::string_view stored, std::string_view salt,
                                      std::string_view algorithm) {
  SKALD_RETURN_IF_ERROR(check_hash_algorithm(algorithm));
  salt = algorithm == "unsalted" ? "" : without_padding(salt);
  stored = algorithm == "plain" ? plain_password(stored, salt) : without_padding(stored);
  if (stored.empty()) return Error{"the password is empty"};
  if (algorithm == "plain") {
    std::string digest;
    if (!password_functions::digest_both(password_functions::kSha256, stored, {}, digest))
      return Error{"cannot hash the password"};
    return PasswordHash::parse(salted_text("sha256", {}, digest));
  }
  const std::string raw = hash_fields::bytes_of_hex(stored);
  if (raw.empty()) return PasswordHash::parse(stored);
  if (algorithm.starts_with("pbkdf2")) return read_pbkdf2(algorithm, salt, raw);
  for (const auto& [size, digest] : kDigestsBySize) {
    if (size == raw.size()) return PasswordHash::parse(salted_text(digest, salt, raw));
  }
  return Error{"password hash: no digest has this length; for PBKDF2, name the algorithm"};
}

std::string_view plain_password(std::string_view stored, std::string_view salt) {
  if (stored.starts_with(salt)) return stored.substr(salt.size());
  return stored.substr(0, stored.size() - (stored.ends_with(salt) ? salt.size() : 0));
}

}  // namespace skald::auth
