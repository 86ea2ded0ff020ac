#include "mqtt/sink/json.h"

#include <algorithm>
#include <charconv>

#include "config/base/json_writer.h"
#include "mqtt/auth/base64.h"

namespace skald::sink {
namespace {

using json_writer::plain_run;
using json_writer::put_quoted;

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
  /// Parses a value and the white space around it.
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
  /// Parses a \uXXXX escape and returns its value, or 0 if it is malformed.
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
  json_writer::Members json(out += '{');
  for (const Property& one : message.properties) {
    if (one.kind == Property::Kind::user) {
      put_quoted(users.append(users.empty() ? "[[" : ",["), one.name);
      put_quoted(users += ',', one.value);
      users += ']';
    } else if (one.kind == Property::Kind::binary) {
      json.text(one.name, auth::base64(one.value, true));
    } else {
      json.text(one.name, one.value);
    }
  }
  if (!users.empty()) json.raw("user_properties", users += ']');
  json.close();
}

void put_json(std::string& out, const Message& message) {
  json_writer::Members json(out += '{');
  json.text("id", message.id);
  json.number("time", message.time_ms);
  json.text("topic", message.topic);
  json.text("client_id", message.client_id);
  json.text("username", message.user);
  json.number("qos", message.qos);
  json.flag("retain", message.retain);
  put_properties_json(out.append(",\"properties\":"), message);
  const std::size_t before = out.size();
  if (message.payload.find('\0') != std::string_view::npos ||
      !json.text("payload", message.payload)) {
    out.resize(before);
    json.text("payload_base64", auth::base64(message.payload, true));
  }
  json.close();
}

bool is_jsonb(std::string_view text) { return JsonbCheck(text).run(); }

}  // namespace skald::sink
