#include "mqtt/connectors/sink/partial_write.h"

#include <algorithm>
#include <charconv>
#include <numeric>
#include <string>

namespace skald::sink {
namespace {

/// The name or number that follows these words, without its quotes.
std::string_view word_after(std::string_view text, std::string_view words) {
  const std::size_t at = text.rfind(words);
  if (at == text.npos) return {};
  text.remove_prefix(std::min(text.find_first_not_of("\\\"", at + words.size()), text.size()));
  return text.substr(0, text.find_first_of("\\\" ,\n"));
}

std::uint64_t number_after(std::string_view text, std::string_view words) {
  const std::string_view digits = word_after(text, words);
  std::uint64_t number = 0;
  std::from_chars(digits.data(), digits.data() + digits.size(), number);
  return number;
}

/// A LineWriter writes plain names, and gives a field the same type in each line.
bool has_field(std::string_view line, std::string_view measurement, std::string_view field) {
  const std::string key = std::string(field) + "=";
  return line.substr(0, line.find_first_of(", ")) == measurement &&
         (line.find(" " + key) != line.npos || line.find("," + key) != line.npos);
}

}  // namespace

std::vector<std::size_t> refused_lines(std::string_view answer, const Rows& lines) {
  const auto says = [answer](std::string_view words) { return answer.contains(words); };
  const std::uint64_t dropped = number_after(answer, " dropped=");
  if (!says("partial write") || dropped > lines.size()) return {};
  std::vector<std::size_t> all(lines.size());
  std::iota(all.begin(), all.end(), 0);
  if (says("field type conflict")) {
    const auto measurement = word_after(answer, " on measurement ");
    const auto field = word_after(answer, "input field ");
    std::erase_if(all,
                  [&](std::size_t i) { return !has_field(lines[i]->payload, measurement, field); });
    if (all.size() <= dropped) return all;
  } else if (says("points beyond retention policy") || says("Retention Policy Lower Bound")) {
    std::ranges::sort(all, {},
                      [&lines](std::size_t i) { return number_after(lines[i]->payload, " "); });
    all.resize(dropped);
    if (!says("Upper Bound")) return all;
  }
  return {};
}

}  // namespace skald::sink
