#include "tests/scripts/runner/words.h"

#include <algorithm>
#include <cctype>
#include <cstdlib>
#include <map>
#include <utility>

namespace skald::script {

namespace {

/// Reads the rest of a quoted piece. Only double quotes know \n, \xNN, \" and \\.
std::string unquoted(const std::string& line, std::size_t& at) {
  const char quote = line[at];
  std::string piece;
  for (++at; at < line.size(); ++at) {
    if (line[at] == quote) return piece;
    if (line[at] != '\\' || quote == '\'' || at + 1 == line.size()) {
      piece += line[at];
    } else if (line[++at] == 'x') {
      piece += static_cast<char>(Words::number_in("0x" + line.substr(at + 1, 2)));
      at += 2;
    } else if (line[at] == 'n' || line[at] == '"' || line[at] == '\\') {
      piece += line[at] == 'n' ? '\n' : line[at];
    } else {
      throw ScriptError(R"(double quotes know \n, \xNN, \" and \\; use single ones for a pattern)");
    }
  }
  throw ScriptError("a quote is not closed");
}

std::uint64_t with_unit(const std::string& text,
                        const std::map<std::string, std::uint64_t>& units) {
  char* end = nullptr;
  const std::uint64_t count = std::strtoull(text.c_str(), &end, text.starts_with("0x") ? 16 : 10);
  if (end == text.c_str() || text.starts_with('-') || !units.contains(end)) {
    std::string known;
    for (const auto& one : units) known += one.first.empty() ? "" : " " + one.first;
    throw ScriptError("`" + text + "` must be a number" + (units.contains("") ? ", perhaps" : "") +
                      " with one of the units" + known);
  }
  return count * units.at(end);
}

}  // namespace

Pipeline Pipeline::parse(const std::string& line) {
  Pipeline all;
  for (std::size_t at = 0; at < line.size(); ++at) {
    if (line[at] == ' ') continue;
    if (!all.waits) throw ScriptError("`&` must be the last word");
    const std::size_t begin = at;
    std::string word;
    for (; at < line.size() && line[at] != ' '; ++at)
      word += line[at] == '\'' || line[at] == '"' ? unquoted(line, at) : line.substr(at, 1);
    if (line.compare(begin, 2, "{\"") == 0) throw ScriptError("put JSON in single quotes");
    if (line.compare(begin, 2, "# ") == 0 && std::isalnum(static_cast<unsigned char>(line[at + 1])))
      throw ScriptError("a comment needs its own line; write the topic filter as '#'");
    const char sign = at - begin == 1 ? line[begin] : ' ';
    if (sign == '|') {
      all.filters.emplace_back();
    } else if (sign == '&') {
      all.waits = false;
    } else {
      (all.filters.empty() ? all.words : all.filters.back()).push_back(word);
    }
  }
  return all;
}

bool Words::has(std::string_view name) const { return std::ranges::count(words_, name) > 0; }

bool Words::flag(std::string_view name) { return std::erase(words_, name) > 0; }

std::optional<std::string> Words::option(std::string_view name) {
  const auto at = std::ranges::find(words_, name);
  if (at == words_.end()) return std::nullopt;
  if (at + 1 == words_.end()) throw ScriptError(std::string(name) + " needs a value");
  const std::string value = at[1];
  words_.erase(at, at + 2);
  return value;
}

Lines Words::options(std::string_view name) {
  Lines all;
  while (const auto one = option(name)) all.push_back(*one);
  return all;
}

std::optional<std::string> Words::next() {
  if (words_.empty()) return std::nullopt;
  const std::string word = words_.front();
  if (word.starts_with("--")) throw ScriptError("unknown option " + word);
  words_.erase(words_.begin());
  return word;
}

std::string Words::next(std::string_view what) {
  if (const auto word = next()) return *word;
  throw ScriptError(std::string(what) + " is missing");
}

void Words::end() const {
  if (!words_.empty()) throw ScriptError("unexpected word " + words_.front());
}

std::uint64_t Words::number_in(const std::string& text, std::uint64_t most) {
  const std::uint64_t number = with_unit(text, {{"", 1},
                                                {"KiB", 1 << 10},
                                                {"MiB", 1 << 20},
                                                {"GiB", 1 << 30},
                                                {"s", 1},
                                                {"m", 60},
                                                {"h", 3600},
                                                {"d", 86'400}});
  if (number > most) throw ScriptError(text + " is more than " + std::to_string(most));
  return number;
}

sim::Micros Words::duration_in(const std::string& text) {
  constexpr std::uint64_t kHour = 3'600'000, kDay = 24 * kHour, kYear = 365 * kDay;
  return sim::kMillisecond *
         with_unit(
             text,
             {{"ms", 1}, {"s", 1000}, {"m", 60'000}, {"h", kHour}, {"d", kDay}, {"y", kYear}});
}

}  // namespace skald::script
