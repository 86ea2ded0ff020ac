#include "mqtt/sink/json.h"

#include <algorithm>
#include <charconv>

#include "config/base/hex.h"
#include "config/base/utf8.h"
#include "mqtt/auth/base64.h"

namespace skald::sink {
namespace {

/// The bytes at the head of `text` that stand for themselves in a JSON string.
std::size_t plain_run(std::string_view text) {
  std::size_t at = 0;
  while (at < text.size()) {
    const auto c = static_cast<unsigned char>(text[at]);
    const std::size_t size = c < 0x80 ? 1 : character_at(text.substr(at)).size;
    if (c < 0x20 || c == '"' || c == '\\' || size == 0) break;
    at += size;
  }
  return at;
}

/// False: some bytes were no UTF-8, and have become U+FFFD.
bool put_quoted(std::string& out, std::string_view text) {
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

void put_quoted_base64(std::string& out, std::string_view bytes) {
  out.append("\"").append(auth::base64(bytes, true)).append("\"");
}

class JsonbCheck {
 public:
  explicit JsonbCheck(std::string_view text) : rest_(text) {}
  bool run() { return value(64) && rest_.empty(); }

 private:
  bool take(std::string_view word) {
    if (!rest_.starts_with(word)) return false;
    rest_.remove_prefix(word.size());
    return true;
  }
  void blanks() {
    while (take(" ") || take("\n") || take("\r") || take("\t")) continue;
  }
  std::size_t digits() {
    std::size_t count = 0;
    while (count < rest_.size() && rest_[count] >= '0' && rest_[count] <= '9') ++count;
    rest_.remove_prefix(count);
    return count;
  }
  /// With the blanks around it.
  bool value(int levels) {
    blanks();
    const bool ok = take("\"")  ? string()
                    : take("{") ? members(levels, "}")
                    : take("[") ? members(levels, "]")
                                : take("true") || take("false") || take("null") || number();
    blanks();
    return ok;
  }
  bool members(int levels, std::string_view end) {
    if (levels == 0) return false;
    blanks();
    if (take(end)) return true;
    do {
      blanks();
      if (end == "}" && !(rest_.starts_with('"') && value(0) && take(":"))) return false;
      if (!value(levels - 1)) return false;
    } while (take(","));
    return take(end);
  }
  bool number() {
    const std::size_t before = rest_.size();
    take("-");
    if ((!take("0") && digits() == 0) || (take(".") && digits() == 0)) return false;
    if (take("e") || take("E")) {
      if (!take("+")) take("-");
      if (const std::size_t count = digits(); count == 0 || count > 3) return false;
    }
    return before - rest_.size() <= 1000;
  }
  /// Of \uXXXX; 0: malformed.
  unsigned code_unit() {
    unsigned code = 0;
    if (!take("\\u") || rest_.size() < 4) return 0;
    const char* const end = rest_.data() + 4;
    if (std::from_chars(rest_.data(), end, code, 16).ptr != end) return 0;
    rest_.remove_prefix(4);
    return code;
  }
  bool string() {
    for (;;) {
      rest_.remove_prefix(plain_run(rest_));
      if (take("\"")) return true;
      if (rest_.size() < 2 || rest_[0] != '\\') return false;
      if (std::string_view("\"\\/bfnrt").find(rest_[1]) != std::string_view::npos) {
        rest_.remove_prefix(2);
        continue;
      }
      const unsigned code = code_unit();
      if (code == 0 || (code & 0xFC00) == 0xDC00) return false;
      if ((code & 0xFC00) == 0xD800 && (code_unit() & 0xFC00) != 0xDC00) return false;
    }
  }

  std::string_view rest_;
};

}  // namespace

void put_properties_json(std::string& out, const Message& message) {
  std::string users;
  out += '{';
  for (const Property& one : message.properties) {
    if (one.kind == Property::Kind::user) {
      put_quoted(users.append(users.empty() ? "[" : ",["), one.name);
      put_quoted(users += ',', one.value);
      users += ']';
      continue;
    }
    put_quoted(out, one.name);
    out += ':';
    one.kind == Property::Kind::binary ? put_quoted_base64(out, one.value)
                                       : void(put_quoted(out, one.value));
    out += ',';
  }
  if (!users.empty()) out.append("\"user_properties\":[").append(users).append("]");
  if (out.back() == ',') out.pop_back();
  out += '}';
}

void put_json(std::string& out, const Message& message) {
  put_quoted(out.append("{\"id\":"), message.id);
  out.append(",\"time\":").append(std::to_string(message.time_ms));
  put_quoted(out.append(",\"topic\":"), message.topic);
  put_quoted(out.append(",\"client_id\":"), message.client_id);
  put_quoted(out.append(",\"username\":"), message.user);
  out.append(",\"qos\":").append(std::to_string(message.qos));
  out.append(",\"retain\":").append(message.retain ? "true" : "false");
  put_properties_json(out.append(",\"properties\":"), message);
  const std::size_t before = out.size();
  if (message.payload.find('\0') != std::string_view::npos ||
      !put_quoted(out.append(",\"payload\":"), message.payload)) {
    out.resize(before);
    put_quoted_base64(out.append(",\"payload_base64\":"), message.payload);
  }
  out += '}';
}

bool is_jsonb(std::string_view text) { return JsonbCheck(text).run(); }

}  // namespace skald::sink
