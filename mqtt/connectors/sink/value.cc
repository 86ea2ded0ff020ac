#include "mqtt/connectors/sink/value.h"

#include <charconv>
#include <cmath>
#include <limits>

namespace skald::sink {
namespace {

std::string digits_of(auto number) {
  char text[32];
  return {text, std::to_chars(text, text + sizeof text, number).ptr};
}

std::string significant_digits(std::string_view number) {
  std::string digits(number.substr(0, number.find_first_of("eE")));
  std::erase_if(digits, [](char c) { return c < '0' || c > '9'; });
  digits.erase(digits.find_last_not_of('0') + 1);
  return digits.erase(0, digits.find_first_not_of('0'));
}

}  // namespace

std::string Value::text() const {
  if (kind == Kind::integer) return digits_of(integer);
  return kind == Kind::real ? shortest_text(real) : std::string(bytes);
}

std::string shortest_text(double number) {
  // Without this, 100000 would become 1e+05, which many readers refuse for an integer.
  const bool is_whole = std::abs(number) < 1e15 && number == std::trunc(number);
  return is_whole ? digits_of(static_cast<std::int64_t>(number)) : digits_of(number);
}

std::string shortest_text(float number) { return digits_of(number); }

std::optional<double> read_number(std::string_view text) {
  constexpr std::string_view kBlanks(" \t\r\n\0", 5);
  const std::size_t first = text.find_first_not_of(kBlanks);
  if (first == text.npos) return std::nullopt;
  text = text.substr(first, text.find_last_not_of(kBlanks) - first + 1);
  if (text == "true" || text == "false") return text == "true" ? 1 : 0;
  if (text.starts_with('+') && !text.starts_with("+-")) text.remove_prefix(1);
  double number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc{} || end != text.data() + text.size() || !std::isfinite(number))
    return std::nullopt;
  return number;
}

bool keeps_digits(double number, std::string_view text) {
  if (text.size() <= std::numeric_limits<double>::digits10) return true;
  const std::string digits = significant_digits(text);
  if (digits.empty()) return true;
  std::string again(digits.size() + 8, '\0');  // with a sign, a point and an exponent
  std::to_chars(again.data(), again.data() + again.size(), number, std::chars_format::scientific,
                static_cast<int>(digits.size() - 1));
  return significant_digits(again) == digits;
}

std::optional<std::string> from_hex(std::string_view text) {
  if (text.size() % 2 != 0) return std::nullopt;
  std::string bytes;
  for (; !text.empty(); text.remove_prefix(2)) {
    std::uint8_t byte = 0;
    if (std::from_chars(text.data(), text.data() + 2, byte, 16).ptr != text.data() + 2)
      return std::nullopt;
    bytes += static_cast<char>(byte);
  }
  return bytes;
}

}  // namespace skald::sink
