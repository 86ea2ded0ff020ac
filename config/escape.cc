// The functions of keys.h that make text from outside safe to show.
#include <algorithm>

#include "config/base/utf8.h"
#include "config/keys.h"

namespace skald::config {

std::string escaped(std::string_view text) {
  std::string out;
  const auto append_hex = [&out](std::uint32_t number, int digits) {
    while (digits-- > 0) out.push_back("0123456789ABCDEF"[(number >> (4 * digits)) & 15]);
  };
  while (!text.empty()) {
    const char* plain = text.data();
    for (const char* const end = plain + text.size();
         plain != end && *plain >= ' ' && *plain <= '~';)
      ++plain;
    out.append(text.data(), plain);
    if (text.remove_prefix(static_cast<std::size_t>(plain - text.data())); text.empty()) break;
    const Character next = character_at(text);
    if (next.size == 0) {
      out.append("\\x");
      append_hex(static_cast<unsigned char>(text.front()), 2);
    } else if (steers_display(next.code)) {
      out.append("\\u");
      append_hex(next.code, 4);
    } else {
      out.append(text.substr(0, next.size));
    }
    text.remove_prefix(std::max<std::size_t>(next.size, 1));
  }
  return out;
}

std::string escaped_lines(std::string_view text) {
  std::string out;
  for (std::size_t end; (end = text.find('\n')) != std::string_view::npos;) {
    out.append(escaped(text.substr(0, end))).push_back('\n');
    text.remove_prefix(end + 1);
  }
  return out + escaped(text);
}

std::string quoted(std::string_view text) {
  std::string out = "\"";
  for (const char c : text) {
    if (c == '"' || c == '\\') out.push_back('\\');
    out.push_back(c);
  }
  out.push_back('"');
  return escaped(out);
}

std::string shell_word(std::string_view text) {
  constexpr std::string_view kPlain =
      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-./:";
  if (!text.empty() && text.find_first_not_of(kPlain) == text.npos) return std::string(text);
  std::string out = "'";
  for (const char& c : text) out += c == '\'' ? "'\\''" : std::string_view(&c, 1);
  return escaped(out + "'");
}

}  // namespace skald::config
