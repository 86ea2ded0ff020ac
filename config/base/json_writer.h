// Appends JSON to a string, for code that runs for each message or connection.
//
// Jansson, which Skald uses elsewhere, would allocate a node for each value.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "config/base/hex.h"
#include "config/base/utf8.h"

namespace skald::json_writer {

/// Counts the leading bytes of `text` that need no escaping in a JSON string.
inline std::size_t plain_run(std::string_view text) {
  std::size_t at = 0;
  while (at < text.size()) {
    const auto c = static_cast<unsigned char>(text[at]);
    const std::size_t size = c < 0x80 ? 1 : character_at(text.substr(at)).size;
    if (c < 0x20 || c == '"' || c == '\\' || size == 0) break;
    at += size;
  }
  return at;
}

/// Appends `text` as a JSON string. Returns false if it has replaced invalid UTF-8 by U+FFFD.
inline bool put_quoted(std::string& out, std::string_view text) {
  bool is_text = true;
  for (out += '"';; text.remove_prefix(1)) {
    const std::size_t run = plain_run(text);
    out.append(text.substr(0, run));
    text.remove_prefix(run);
    if (text.empty()) break;
    const auto c = static_cast<unsigned char>(text[0]);
    is_text &= c < 0x80;
    if (c < 0x20) {
      out.append("\\u00").append(hex_text(text.substr(0, 1)));
    } else {
      out.append(c == '"' ? "\\\"" : c == '\\' ? "\\\\" : "\xEF\xBF\xBD");
    }
  }
  out += '"';
  return is_text;
}

/// Appends members to a JSON object. The caller writes the opening brace; `out` outlives this.
class Members {
 public:
  explicit Members(std::string& out) : out_(out) {}

  /// Appends a member whose value is already encoded as JSON. `name` is written verbatim, so it
  /// must not need escaping. The same holds for number(), flag() and open().
  void raw(std::string_view name, std::string_view json) {
    separate();
    out_.append("\"").append(name).append("\":").append(json);
  }
  void number(std::string_view name, std::uint64_t value) { raw(name, std::to_string(value)); }
  void flag(std::string_view name, bool value) { raw(name, value ? "true" : "false"); }
  /// Appends a string member. Returns false if invalid UTF-8 in `value` had to be replaced.
  bool text(std::string_view name, std::string_view value) {
    separate();
    put_quoted(out_, name);
    return put_quoted(out_ += ':', value);
  }
  void open(std::string_view name) { raw(name, "{"); }
  void close() { out_ += '}'; }

 private:
  void separate() {
    if (!out_.ends_with('{')) out_ += ',';
  }

  std::string& out_;
};

}  // namespace skald::json_writer
