// A value in a column of `select`, or in a JSON payload.
#pragma once

#include <cmath>
#include <concepts>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace skald::sink {

/// It does not own its bytes.
struct Value {
  enum class Kind : std::uint8_t {
    null,
    integer,
    real,  ///< always finite
    text,
    json,  ///< a text for which is_jsonb() holds, and that is meant as JSON
    blob,
  };

  Kind kind = Kind::null;
  std::string_view bytes{};
  std::int64_t integer = 0;
  double real = 0;

  bool is_number() const { return kind == Kind::integer || kind == Kind::real; }
  /// Requires: is_number().
  double number() const { return kind == Kind::real ? real : static_cast<double>(integer); }
  /// The bytes, or the digits of a number. Empty for null.
  std::string text() const;
};

/// The shortest text that reads back as the same number.
std::string shortest_text(double number);
std::string shortest_text(float number);
/// The same as JSON, which has null for NaN and infinity.
std::string json_number(std::floating_point auto number) {
  return std::isfinite(number) ? shortest_text(number) : "null";
}

/// Reads a decimal number, `true` (1) or `false` (0), and ignores white space and NULs around it.
/// Absent for any other text, and for a number that is not finite.
std::optional<double> read_number(std::string_view text);

/// True if `number`, which was read from `text`, has kept each of its digits.
bool keeps_digits(double number, std::string_view text);

/// Absent unless `text` is an even number of hexadecimal digits.
std::optional<std::string> from_hex(std::string_view text);

}  // namespace skald::sink
