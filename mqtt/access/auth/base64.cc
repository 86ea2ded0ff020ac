#include "mqtt/access/auth/base64.h"

#include <openssl/evp.h>

namespace skald::auth {

std::string base64(std::string_view bytes, bool padded) {
  std::string text((bytes.size() + 2) / 3 * 4, '\0');  // OpenSSL also writes the final NUL
  EVP_EncodeBlock(reinterpret_cast<unsigned char*>(text.data()),
                  reinterpret_cast<const unsigned char*>(bytes.data()),
                  static_cast<int>(bytes.size()));
  while (!padded && text.ends_with('=')) text.pop_back();
  return text;
}

std::optional<std::string> from_base64(std::string_view text) {
  std::string padded(text);
  padded.resize((text.size() + 3) / 4 * 4, '=');
  std::string bytes(padded.size(), '\0');
  EVP_DecodeBlock(reinterpret_cast<unsigned char*>(bytes.data()),
                  reinterpret_cast<const unsigned char*>(padded.data()),
                  static_cast<int>(padded.size()));
  bytes.resize(text.substr(0, text.find('=')).size() * 3 / 4);
  // OpenSSL tolerates blanks, misplaced padding and stray bits. To reject them, encode the result
  // again and compare it with the input.
  if (base64(bytes, text.ends_with('=')) != text) return std::nullopt;
  return bytes;
}

std::optional<std::string> from_base64url(std::string text) {
  for (char& c : text) c = c == '-' ? '+' : c == '_' ? '/' : c;
  return from_base64(text);
}

}  // namespace skald::auth
