#include "mqtt/connectors/sink/json.h"

#include <algorithm>
#include <array>
#include <charconv>

#include "config/base/json_writer.h"
#include "mqtt/access/auth/base64.h"
#include "mqtt/connectors/sink/times.h"

namespace skald::sink {
namespace {

using json_writer::plain_run;
using json_writer::put_quoted;

void put_character(std::string& out, unsigned code) {
  constexpr unsigned kFirstByte[] = {0, 0xC0, 0xE0, 0xF0};
  int more = code < 0x80 ? 0 : code < 0x800 ? 1 : code < 0x10000 ? 2 : 3;
  out += static_cast<char>(kFirstByte[more] | code >> (6 * more));
  while (more-- > 0) out += static_cast<char>(0x80 | (code >> (6 * more) & 0x3F));
}

/// Checks a text, and tells its leaves to the visitor, if there is one.
class JsonWalk {
 public:
  JsonWalk(std::string_view text, bool is_lenient, std::string_view prefix = {},
           const LeafVisitor* visit = nullptr)
      : rest_(text), is_lenient_(is_lenient), path_(prefix), visit_(visit) {}
  bool run() {
    if (is_lenient_) take("\xEF\xBB\xBF");
    return value(64) && rest_.empty();
  }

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
    const bool ok = take("{") ? members(levels, "}") : take("[") ? members(levels, "]") : leaf();
    blanks();
    return ok;
  }
  bool leaf() {
    if (take("null")) return true;
    const char* const begin = rest_.data();
    const bool is_string = take("\"");
    if (is_string ? !string()
                  : !take("true") && !take("false") && !(is_lenient_ && no_number()) && !number())
      return false;
    if (visit_ == nullptr) return true;
    (*visit_)(path_, is_string ? Value{Value::Kind::text, text_}
                               : Value{Value::Kind::json, {begin, rest_.data()}});
    return true;
  }
  /// As Python, C and Arduino print them.
  bool no_number() {
    return std::ranges::any_of(
        std::array{"NaN", "nan", "-nan", "Infinity", "-Infinity", "inf", "-inf", "ovf"},
        [this](const char* word) { return take(word); });
  }
  bool members(int levels, std::string_view end) {
    if (levels == 0) return false;
    blanks();
    if (take(end)) return true;
    const std::size_t outer = path_.size();
    std::size_t index = 0;
    do {
      if (end == "}" && !key()) return false;
      if (visit_ != nullptr)
        path_.append(outer > 0 ? "_" : "").append(end == "}" ? text_ : std::to_string(index++));
      if (!value(levels - 1)) return false;
      path_.resize(outer);
    } while (take(","));
    return take(end);
  }
  bool key() {
    blanks();
    if (!take("\"") || !string()) return false;
    blanks();
    return take(":");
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
    constexpr std::string_view kEscapes = "\"\\/bfnrt", kEscaped = "\"\\/\b\f\n\r\t";
    for (text_.clear();;) {
      const std::size_t run = plain_run(rest_);
      if (visit_ != nullptr) text_.append(rest_.substr(0, run));
      rest_.remove_prefix(run);
      if (take("\"")) return true;
      if (is_lenient_ && !rest_.empty() && (rest_[0] != '\\' || rest_.starts_with("\\u0000"))) {
        if (visit_ != nullptr) text_ += rest_[0] == '\\' ? '\0' : rest_[0];
        rest_.remove_prefix(rest_[0] == '\\' ? 6 : 1);
        continue;
      }
      if (rest_.size() < 2 || rest_[0] != '\\') return false;
      unsigned code = 0;
      if (const std::size_t at = kEscapes.find(rest_[1]); at != kEscapes.npos) {
        code = static_cast<unsigned>(kEscaped[at]);
        rest_.remove_prefix(2);
      } else {
        code = code_unit();
      }
      if (code == 0 || (code & 0xFC00) == 0xDC00) return false;
      if ((code & 0xFC00) == 0xD800) {
        const unsigned low = code_unit();
        if ((low & 0xFC00) != 0xDC00) return false;
        code = 0x10000 + ((code & 0x3FF) << 10 | (low & 0x3FF));
      }
      if (visit_ != nullptr) put_character(text_, code);
    }
  }

  std::string_view rest_;
  const bool is_lenient_;
  std::string path_;
  const LeafVisitor* const visit_;
  std::string text_;  // the last string, without its escapes; only for a visitor
};

}  // namespace

void put_member(std::string& out, std::string_view name, const Value& value) {
  json_writer::Members json(out);
  if (value.kind == Value::Kind::text || value.kind == Value::Kind::blob) {
    const std::size_t before = out.size();
    if (value.kind == Value::Kind::text && !value.bytes.contains('\0') &&
        json.text(name, value.bytes))
      return;
    out.resize(before);
    json.text(std::string(name) + "_base64", auth::base64(value.bytes, true));
    return;
  }
  put_quoted(out.ends_with('{') ? out : out += ',', name);
  const auto before = std::ssize(out += ':');
  out += value.kind == Value::Kind::null ? "null" : value.text();
  // In JSON, a line break can only be white space.
  std::replace_if(
      out.begin() + before, out.end(), [](char c) { return c == '\n' || c == '\r'; }, ' ');
}

void put_time_member(std::string& out, const queue::Envelope& row,
                     const config::SinkOptions& options) {
  json_writer::Members json(out);
  if (options.time_format == config::SinkTimeFormat::ms) return json.number("time", row.time_ms);
  json.text("time", rfc3339_text(row.time_us()));
}

void put_payload_member(std::string& out, std::string_view payload,
                        const config::SinkOptions& options) {
  const bool is_embedded = options.embed_json && is_jsonb(payload);
  put_member(out, "payload", {is_embedded ? Value::Kind::json : Value::Kind::text, payload});
}

void put_json(std::string& out, const Row& row, const config::SinkOptions& options) {
  json_writer::Members json(out += '{');
  json.text("id", row.id);
  put_time_member(out, row, options);
  json.text("topic", row.topic);
  json.text("client_id", row.client_id);
  json.text("username", row.user);
  json.number("qos", row.qos);
  json.flag("retain", row.retain);
  put_properties_json(out.append(",\"properties\":"), row.properties);
  put_payload_member(out, row.payload, options);
  json.close();
}

bool is_jsonb(std::string_view text) { return JsonWalk(text, false).run(); }

bool is_json_of_device(std::string_view text) { return JsonWalk(text, true).run(); }

void visit_leaves(std::string_view json, std::string_view prefix, const LeafVisitor& visit) {
  JsonWalk(json, true, prefix, &visit).run();
}

}  // namespace skald::sink
