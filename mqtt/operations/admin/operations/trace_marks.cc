#include "mqtt/operations/admin/operations/trace_marks.h"

#include <algorithm>
#include <charconv>

#include "config/base/hex.h"

namespace skald::admin {

namespace {

constexpr int kHex = 16;
constexpr int kDecimal = 10;

/// Parses the number at the start of `text`, and removes it and the separator after it.
bool take(std::string_view& text, std::uint64_t& number, int base) {
  const char* const end = text.data() + text.size();
  const auto [stop, error] = std::from_chars(text.data(), end, number, base);
  if (error != std::errc()) return false;
  text.remove_prefix(static_cast<std::size_t>(stop - text.data()) + (stop == end ? 0 : 1));
  return true;
}

}  // namespace

TraceMarks::TraceMarks(std::string_view text) {
  std::uint64_t node = 0, loop = 0, number = 0;
  while (take(text, node, kHex) && take(text, loop, kDecimal) && take(text, number, kDecimal)) {
    numbers_[{node, loop}] = number;
  }
}

std::uint64_t TraceMarks::of(NodeId node, std::uint64_t loop) const {
  const auto found = numbers_.find({node.value, loop});
  return found == numbers_.end() ? 0 : found->second;
}

void TraceMarks::set(NodeId node, std::uint64_t loop, std::uint64_t number) {
  numbers_[{node.value, loop}] = number;
}

void TraceMarks::add(const TraceMarks& others) {
  for (const auto& [where, number] : others.numbers_) {
    numbers_[where] = std::max(numbers_[where], number);
  }
}

std::string TraceMarks::text() const {
  std::string text;
  for (const auto& [where, number] : numbers_) {
    text += (text.empty() ? "" : "_") + hex_id(where.first) + "." + std::to_string(where.second) +
            "." + std::to_string(number);
  }
  return text;
}

}  // namespace skald::admin
