#include "config/api_token.h"

#include <algorithm>

namespace skald::config {

namespace {

constexpr std::size_t kNameMax = 64;
constexpr std::size_t kHashDigits = 64;

/// Returns the text before the first space, and removes both from `rest`.
std::string_view take_word(std::string_view& rest) {
  const std::string_view word = rest.substr(0, rest.find(' '));
  rest.remove_prefix(std::min(rest.size(), word.size() + 1));
  return word;
}

bool is_plain(char c) { return c > ' ' && c < 0x7f; }
bool is_digit(char c) { return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'f'); }

}  // namespace

Result<ApiToken> read_api_token(std::string_view entry) {
  std::string_view rest = entry;
  const std::string_view name = take_word(rest);
  const std::string_view role = take_word(rest);
  const bool is_name =
      !name.empty() && name.size() <= kNameMax && std::ranges::all_of(name, is_plain);
  if (!is_name) return Error{"must begin with a name without spaces"};
  const auto named = std::ranges::find(kRoleNames, role);
  if (named == kRoleNames.end()) {
    return Error{"the role of \"" + std::string(name) + "\" must be read, watch or operate"};
  }
  if (rest.size() != kHashDigits || !std::ranges::all_of(rest, is_digit)) {
    return Error{"\"" + std::string(name) + "\" needs the hash that `skald token` prints"};
  }
  return ApiToken{std::string(name), static_cast<Role>(named - kRoleNames.begin()),
                  std::string(rest)};
}

}  // namespace skald::config
