#include "mqtt/connectors/sink/cbor_json.h"

#include <cbor.h>

#include <algorithm>
#include <ranges>

#include "config/base/json_writer.h"
#include "mqtt/access/auth/base64.h"
#include "mqtt/connectors/sink/times.h"

namespace skald::sink {
namespace {

/// One step of libcbor's streaming decoder, which allocates nothing.
struct CborToken {
  enum Kind : std::uint8_t { bad, integer, real, word, text, bytes, array, map, tag, end };

  Kind kind = bad;
  std::string json{};                   // of an integer, a real or a word
  std::optional<std::uint64_t> size{};  // absent: indefinite. For a tag, its number
  const char* data = nullptr;           // of text and bytes
};

void set_token(void* to, CborToken token) { *static_cast<CborToken*>(to) = std::move(token); }

cbor_callbacks token_callbacks() {
  using Token = CborToken;
  const auto set = [](auto function, auto&... callbacks) { ((callbacks = function), ...); };
  cbor_callbacks on{};
  set([](void* to, auto n) { set_token(to, {Token::integer, std::to_string(n)}); }, on.uint8,
      on.uint16, on.uint32, on.uint64);
  set(
      [](void* to, auto n) {
        const std::uint64_t size = std::uint64_t{n} + 1;
        set_token(to, {Token::integer,
                       '-' + (size == 0 ? "18446744073709551616" : std::to_string(size))});
      },
      on.negint8, on.negint16, on.negint32, on.negint64);
  set([](void* to, auto n) { set_token(to, {Token::real, json_number(n)}); }, on.float2, on.float4,
      on.float8);
  on.null = on.undefined = [](void* to) { set_token(to, {Token::word, "null"}); };
  on.boolean = [](void* to, bool is) { set_token(to, {Token::word, is ? "true" : "false"}); };
  on.string = [](void* to, cbor_data data, auto size) {
    set_token(to, {Token::text, {}, size, reinterpret_cast<const char*>(data)});
  };
  on.byte_string = [](void* to, cbor_data data, auto size) {
    set_token(to, {Token::bytes, {}, size, reinterpret_cast<const char*>(data)});
  };
  on.array_start = [](void* to, auto size) { set_token(to, {Token::array, {}, size}); };
  on.map_start = [](void* to, auto size) { set_token(to, {Token::map, {}, size}); };
  on.tag = [](void* to, auto number) { set_token(to, {Token::tag, {}, number}); };
  on.string_start = [](void* to) { set_token(to, {Token::text}); };
  on.byte_string_start = [](void* to) { set_token(to, {Token::bytes}); };
  on.indef_array_start = [](void* to) { set_token(to, {Token::array}); };
  on.indef_map_start = [](void* to) { set_token(to, {Token::map}); };
  on.indef_break = [](void* to) { set_token(to, {Token::end}); };
  return on;
}

void multiply_add(std::string& decimal, unsigned factor, unsigned carry) {
  for (char& digit : decimal | std::views::reverse) {
    carry += (digit - '0') * factor;
    digit = static_cast<char>('0' + carry % 10);
    carry /= 10;
  }
  if (carry > 0) decimal.insert(0, std::to_string(carry));
}

/// Its functions return false for bad input.
class CborWriter {
 public:
  explicit CborWriter(std::string_view bytes) : rest_(bytes) {}

  Result<std::string> run() {
    constexpr int kMaxDepth = 32;
    if (item(next(), kMaxDepth) && rest_.empty()) return std::move(out_);
    return Error{"the bytes are not one item of CBOR that JSON can hold, or are nested too deeply"};
  }

 private:
  using Token = CborToken;

  Token next() {
    if (rest_.empty()) return {};
    const auto* const data = reinterpret_cast<cbor_data>(rest_.data());
    // libcbor refuses the tags 6 to 20, which were assigned later, as to COSE.
    if (*data >= 0xC6 && *data <= 0xD4) {
      rest_.remove_prefix(1);
      return {Token::tag, {}, *data - 0xC0U};
    }
    Token token;
    const cbor_decoder_result result = cbor_stream_decode(data, rest_.size(), &callbacks_, &token);
    if (result.status != CBOR_DECODER_FINISHED || result.read > rest_.size() ||
        (token.data != nullptr && *token.size >= result.read))
      return {};
    rest_.remove_prefix(result.read);
    return token;
  }

  bool item(const Token& token, int levels) {
    if (token.kind == Token::array || token.kind == Token::map)
      return levels > 0 && members(token, levels - 1);
    if (token.kind == Token::tag) return levels > 0 && tagged(*token.size, levels - 1);
    if (std::string whole; token.kind == Token::text || token.kind == Token::bytes) {
      if (!join(token, whole)) return false;
      return json_writer::put_quoted(out_,
                                     token.kind == Token::text ? whole : auth::base64(whole, true));
    }
    out_ += token.json;
    return !token.json.empty();
  }

  bool join(const Token& first, std::string& whole) {
    for (Token chunk = first.size ? first : next(); chunk.kind != Token::end; chunk = next()) {
      if (chunk.kind != first.kind || !chunk.size) return false;
      whole.append(chunk.data, *chunk.size);
      if (first.size) break;
    }
    return true;
  }

  bool members(const Token& head, int levels) {
    const bool is_map = head.kind == Token::map;
    out_ += is_map ? '{' : '[';
    for (std::uint64_t count = 0; count != head.size; ++count) {
      const Token token = next();
      if (token.kind == Token::end && !head.size) break;
      if (count > 0) out_ += ',';
      if (is_map ? !key(token) || !item(next(), levels) : !item(token, levels)) return false;
    }
    out_ += is_map ? '}' : ']';
    return true;
  }

  bool key(const Token& token) {
    if (!token.json.empty()) json_writer::put_quoted(out_, token.json);
    if (token.json.empty() && !item(token, 0)) return false;
    out_ += ':';
    return true;
  }

  /// RFC 8949, 3.4. Any other tag is ignored.
  bool tagged(std::uint64_t tag, int levels) {
    constexpr std::uint64_t kSeconds = 1, kBig = 2, kBigNegative = 3, kDecimal = 4;
    const Token token = next();
    if (tag == kSeconds && (token.kind == Token::integer || token.kind == Token::real)) {
      const double ms = read_number(token.json).value_or(0) * 1000;
      const auto time_us = read_time_us({.kind = Value::Kind::real, .real = ms});
      if (time_us && *time_us >= kEarliestTimeMs * 1000)
        return json_writer::put_quoted(out_, rfc3339_text(*time_us));
    }
    if (std::string digits; (tag == kBig || tag == kBigNegative) && token.kind == Token::bytes) {
      constexpr std::size_t kMaxBytes = 128;  // as much as a double can hold
      if (!join(token, digits) || digits.size() > kMaxBytes) return false;
      std::string number = "0";
      for (const unsigned char digit : digits) multiply_add(number, 256, digit);
      if (tag == kBigNegative) multiply_add(number, 1, 1);
      out_.append(tag == kBig ? "" : "-").append(number);
      return true;
    }
    return tag == kDecimal && token.kind == Token::array ? decimal(token, levels)
                                                         : item(token, levels);
  }

  bool decimal(const Token& head, int levels) {
    const std::size_t begin = out_.size();
    const Token exponent = next();
    if (exponent.kind != Token::integer || !item(next(), levels) ||
        (head.size ? *head.size != 2 : next().kind != Token::end))
      return false;
    // By way of its text, 27315e-2 is exactly 273.15.
    const std::string text = out_.substr(begin) + "e" + exponent.json;
    const std::optional<double> number = read_number(text);
    if (!number) return false;
    out_.resize(begin);
    out_ += keeps_digits(*number, text) ? json_number(*number) : text;
    return true;
  }

  const cbor_callbacks callbacks_ = token_callbacks();
  std::string_view rest_;
  std::string out_;
};

}  // namespace

Result<std::string> cbor_json(std::string_view bytes) { return CborWriter(bytes).run(); }

}  // namespace skald::sink
