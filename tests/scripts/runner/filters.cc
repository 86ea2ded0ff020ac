#include "tests/scripts/runner/filters.h"

#include <jansson.h>
#include <regex.h>

#include <algorithm>
#include <cstdlib>
#include <memory>
#include <sstream>

namespace skald::script {

namespace {

/// An extended regular expression of POSIX, as in `grep -E`.
class Pattern {
 public:
  struct Match {
    std::size_t at = 0;
    std::size_t size = 0;
  };

  explicit Pattern(const std::string& text) {
    if (regcomp(&compiled_, text.c_str(), REG_EXTENDED) != 0)
      throw ScriptError("`" + text + "` is no regular expression");
  }
  ~Pattern() { regfree(&compiled_); }
  Pattern(const Pattern&) = delete;

  std::optional<Match> find(const std::string& line, std::size_t from = 0) const {
    regmatch_t found;
    if (regexec(&compiled_, line.c_str() + from, 1, &found, from == 0 ? 0 : REG_NOTBOL) != 0)
      return std::nullopt;
    return Match{from + found.rm_so, static_cast<std::size_t>(found.rm_eo - found.rm_so)};
  }

 private:
  regex_t compiled_;
};

Lines grep(const Lines& lines, Words& words) {
  const bool inverts = words.flag("-v"), shows_match = words.flag("-o");
  const Pattern pattern(words.next("the pattern"));
  Lines kept;
  for (const std::string& line : lines) {
    const auto match = pattern.find(line);
    if (match.has_value() != inverts)
      kept.push_back(match && shows_match ? line.substr(match->at, match->size) : line);
  }
  return kept;
}

Lines replace(Lines lines, Words& words) {
  const Pattern pattern(words.next("the pattern"));
  const std::string by = words.next("its replacement");
  for (std::string& line : lines) {
    for (auto one = pattern.find(line); one && one->size > 0;
         one = pattern.find(line, one->at + by.size()))
      line.replace(one->at, one->size, by);
  }
  return lines;
}

/// Two spaces or more part the cells of a table.
Lines cells_of(const std::string& row) {
  Lines cells;
  for (std::size_t at = row.find_first_not_of(' '); at < row.size();) {
    const std::size_t end = std::min(row.find("  ", at), row.size());
    cells.push_back(row.substr(at, end - at));
    at = row.find_first_not_of(' ', end);
  }
  return cells;
}

/// Keeps these columns of the first table that has them all, and the remarks below it. An output
/// without a table stays, such as an error.
Lines columns(const Lines& lines, const Lines& names) {
  const auto head = std::ranges::find_if(lines, [&names](const std::string& line) {
    const Lines cells = cells_of(line);
    return std::ranges::all_of(names, [&](auto& name) { return std::ranges::count(cells, name); });
  });
  if (head == lines.end() && !lines.empty() && cells_of(lines.front()).size() > 2)
    throw ScriptError("no table has these columns in:\n" + text_of(lines));
  if (head == lines.end()) return lines;
  const Lines titles = cells_of(*head);
  const auto end = std::find(head, lines.end(), "");
  const auto below =
      std::find_if(head + 1, end, [](auto& one) { return cells_of(one).size() < 2; });
  Lines rows(below - head);
  for (const std::string& name : names) {
    const auto index = static_cast<std::size_t>(std::ranges::find(titles, name) - titles.begin());
    std::size_t width = 0;
    for (std::size_t i = 0; i < rows.size(); ++i) {
      if (const Lines cells = cells_of(head[i]); index < cells.size()) rows[i] += cells[index];
      width = std::max(width, rows[i].size());
    }
    for (std::string& row : rows) row.resize(width + 2, ' ');
  }
  for (std::string& row : rows) row.erase(row.find_last_not_of(' ') + 1);
  rows.insert(rows.end(), below, end);
  return rows;
}

/// The values at a path such as "clients.name.id". It passes through each item of a list, unless
/// its next part is a number.
void collect(json_t* value, const std::string& path, std::vector<json_t*>& to) {
  const std::string key = path.substr(0, path.find('.'));
  const std::string rest = path.substr(std::min(key.size() + 1, path.size()));
  const bool is_index = !key.empty() && key.find_first_not_of("0123456789") == key.npos;
  if (json_is_array(value) && is_index) {
    if (json_t* item = json_array_get(value, std::stoul(key))) collect(item, rest, to);
  } else if (json_is_array(value)) {
    for (std::size_t i = 0; i < json_array_size(value); ++i)
      collect(json_array_get(value, i), path, to);
  } else if (key.empty()) {
    to.push_back(value);
  } else if (json_t* field = json_object_get(value, key.c_str())) {
    collect(field, rest, to);
  } else {
    throw ScriptError("the JSON has no field `" + key + "`");
  }
}

std::string shown(json_t* value, bool quotes) {
  const std::string text = json_is_string(value) ? json_string_value(value) : "";
  if (!text.empty() && text.find_first_of(quotes ? " \n," : "\n") == text.npos) return text;
  const std::unique_ptr<char, decltype(&std::free)> dump(
      json_dumps(value, JSON_ENCODE_ANY | JSON_COMPACT), &std::free);
  return dump.get();
}

/// Lines without JSON stay, such as an error. The error of the HTTP API is shown whole.
Lines json(const Lines& lines, Words& words) {
  const std::string path = words.next("the path");
  const Lines fields = words.rest();
  const std::string text = text_of(lines);
  Lines out;
  for (std::size_t at = 0; at < text.size();) {
    json_error_t error;
    const std::unique_ptr<json_t, decltype(&json_decref)> root(
        json_loads(text.c_str() + at, JSON_DISABLE_EOF_CHECK | JSON_ALLOW_NUL, &error),
        &json_decref);
    const std::size_t end = text.find('\n', root ? at + error.position : at);
    if (!root) out.push_back(text.substr(at, end - at));
    at = end + 1;
    if (!root) continue;
    const bool is_error = json_is_object(json_object_get(root.get(), "error"));
    std::vector<json_t*> values;
    collect(root.get(), is_error && !path.starts_with("error") ? "error.message" : path, values);
    for (json_t* value : values) {
      std::string line = fields.empty() || !json_is_object(value) ? shown(value, false) : "";
      for (const std::string& field : line.empty() ? fields : Lines()) {
        std::vector<json_t*> found;
        collect(value, field, found);
        line += (line.empty() ? "" : " ") + field + "=";
        for (std::size_t i = 0; i < found.size(); ++i)
          line += (i == 0 ? "" : ",") + shown(found[i], true);
      }
      out.push_back(line);
    }
  }
  return out;
}

}  // namespace

std::string replaced(std::string text, const std::string& what, const std::string& by) {
  for (std::size_t at = text.find(what); at != text.npos; at = text.find(what, at + by.size()))
    text.replace(at, what.size(), by);
  return text;
}

Lines filtered(Lines lines, Words words, Variables& variables) {
  const std::string name = words.next("the filter after `|`");
  if (name == "grep") {
    lines = grep(lines, words);
  } else if (name == "replace") {
    lines = replace(std::move(lines), words);
  } else if (name == "columns") {
    lines = columns(lines, words.rest());
  } else if (name == "json") {
    lines = json(lines, words);
  } else if (name == "head" || name == "tail") {
    const auto kept =
        std::min<std::size_t>(Words::number_in(words.next("the number")), lines.size());
    lines = name == "head" ? Lines(lines.begin(), lines.begin() + kept)
                           : Lines(lines.end() - kept, lines.end());
  } else if (name == "sort") {
    std::ranges::sort(lines);
  } else if (name == "uniq") {
    lines.erase(std::unique(lines.begin(), lines.end()), lines.end());
  } else if (name == "count") {
    lines = {std::to_string(lines.size())};
  } else if (name == "set") {
    if (lines.size() != 1) throw ScriptError("`set` takes one line, and gets:\n" + text_of(lines));
    variables["{" + words.next("the name") + "}"] = std::exchange(lines, {}).front();
  } else {
    throw ScriptError("unknown filter `" + name + "`");
  }
  words.end();
  return lines;
}

}  // namespace skald::script
