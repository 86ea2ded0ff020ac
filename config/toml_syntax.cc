#include "config/toml_syntax.h"

#include <algorithm>
#include <sstream>

#include "config/base/text.h"
#include "config/keys.h"
#include "config/limits.h"
#include "config/nearest.h"

namespace skald::config {
namespace {

struct LinePlace {
  std::string line;
  std::string section;
  bool secret = false;  // the line may hold a password
};

/// The last part of the key that the line assigns to; empty if it does not begin with a key.
std::string_view key_of(std::string_view line) {
  const std::size_t end = line.find_first_of(" \t=:");
  if (end == std::string_view::npos || line.starts_with('"') || line.starts_with('\'')) return {};
  const std::string_view name = line.substr(0, end);
  const bool assigns = trimmed(line.substr(end)).starts_with('=');
  if (!assigns && likely_secret(name) == Secret::no) return {};
  return name.substr(name.rfind('.') + 1);
}

LinePlace find_place(const std::string& text, std::uint32_t line_number) {
  std::istringstream lines(text);
  LinePlace at;
  for (std::uint32_t i = 1; i <= line_number && std::getline(lines, at.line); ++i) {
    at.line = std::string(trimmed(at.line));
    // A secret may continue in the lines after its key, in an array or a multi-line string.
    const std::string_view name = key_of(at.line);
    if (!name.empty()) at.secret = likely_secret(name) != Secret::no;
    if (at.line.starts_with('[')) at.secret = false;
    at.secret = at.secret || looks_secret(at.line);
    if (i == line_number || at.line.empty() || at.line.front() != '[') continue;
    const std::size_t first = at.line.find_first_not_of('[');
    at.section = at.line.substr(std::min(first, at.line.size()));
    at.section = at.section.substr(0, at.section.find(']'));
  }
  return at;
}

/// Describes a common mistake in `value`; empty if none is recognised.
std::string_view usual_mistake(std::string_view value) {
  if (value.empty()) return "the value is missing";
  const char first = value.front();
  if (first == '"' || first == '\'') {
    const bool closed = value.find(first, 1) != std::string_view::npos;
    return closed ? std::string_view{} : "the closing quote is missing";
  }
  if (first == '[' || first == '{') return {};
  const std::string_view word = value.substr(0, value.find_first_of(" \t#"));
  if (word == "True" || word == "False" || word == "yes" || word == "no") {
    return "write true or false";
  }
  const bool is_number = word.find_first_not_of("+-0123456789_") == std::string_view::npos;
  return is_number ? std::string_view{} : "put the value in quotes";
}

}  // namespace

std::string about_syntax(const std::string& text, std::uint32_t line_number,
                         std::string_view description) {
  const LinePlace at = find_place(text, line_number);
  if (at.line.empty()) return std::string(description);
  const std::size_t equals = at.line.find('=');
  const bool assigns = equals != std::string::npos && !at.line.starts_with('[');
  std::string about(assigns ? usual_mistake(trimmed(at.line.substr(equals + 1))) : "");
  const bool usual = !about.empty();
  if (!usual) about = description;
  about += at.secret ? " in a line that may hold a password"
                     : " in: " + at.line.substr(0, kMaxShownBytes);
  // Add the key's allowed values, which the parser cannot know. A number beyond 64 bits, for
  // example, is a syntax error in TOML.
  const Key* key = assigns ? find_key(at.section, trimmed(at.line.substr(0, equals))) : nullptr;
  if (key != nullptr && !(at.secret && key->secret != Secret::no))
    about += "; " + std::string(key->name) + " must be " + allowed(*key);
  return about;
}

bool blank_line(std::string& text, std::uint32_t line_number) {
  std::size_t begin = 0;
  for (std::uint32_t i = 1; i < line_number; ++i) {
    begin = text.find('\n', begin);
    if (begin == std::string::npos) return false;
    ++begin;
  }
  const std::size_t end = std::min(text.find('\n', begin), text.size());
  const std::string_view line = trimmed(std::string_view(text).substr(begin, end - begin));
  const std::size_t equals = line.find('=');
  if (equals == std::string::npos || line.starts_with('[')) return false;
  const std::string_view value = trimmed(line.substr(equals + 1));
  const bool goes_on = value.starts_with("\"\"\"") || value.starts_with("'''") ||
                       value.starts_with('[') || value.starts_with('{');
  if (goes_on) return false;
  std::fill(text.begin() + static_cast<std::ptrdiff_t>(begin),
            text.begin() + static_cast<std::ptrdiff_t>(end), ' ');
  return true;
}

}  // namespace skald::config
