#include "config/secret.h"

#include <algorithm>

#include "config/base/text.h"

namespace skald::config {
namespace {

std::string concealed_url(std::string_view url) {
  constexpr std::string_view kLetters = "abcdefghijklmnopqrstuvwxyz";
  const std::size_t scheme = std::min(url.find_first_not_of(kLetters), url.size());
  std::string out(url.substr(scheme).starts_with("://") ? url.substr(0, scheme + 3) : "");
  url.remove_prefix(out.size());
  const std::size_t query = std::min(url.find_first_of("?#"), url.size());
  // Use the last @, because a password may contain @ or a slash.
  const std::size_t at = url.rfind('@');
  if (at == std::string_view::npos) {
    out.append(url.substr(0, query));
  } else if (at < query) {
    out.append(kHidden).append(url.substr(at, query - at));
  } else {
    return out.append(kHidden);
  }
  return query == url.size() ? out : out.append("?").append(kHidden);
}

}  // namespace

std::string concealed(std::string_view text, Secret secret) {
  if (secret == Secret::no || text.empty()) return std::string(text);
  if (secret == Secret::in_url) return concealed_url(text);
  const std::size_t name = text.find(':');
  if (secret == Secret::in_header && name != std::string_view::npos) {
    return std::string(text.substr(0, name)).append(": ").append(kHidden);
  }
  return std::string(kHidden);
}

bool looks_secret(std::string_view text) {
  static constexpr std::string_view kWords[] = {"pass",  "pwd",        "secret",
                                                "token", "credential", "key"};
  const std::string lower = lower_case(text);
  return std::any_of(std::begin(kWords), std::end(kWords),
                     [&lower](std::string_view word) { return lower.contains(word); });
}

}  // namespace skald::config
