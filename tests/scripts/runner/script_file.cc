#include "tests/scripts/runner/script_file.h"

#include <algorithm>
#include <sstream>
#include <utility>

namespace skald::script {

namespace {

constexpr std::string_view kIndent = "    ";

}  // namespace

Lines lines_of(const std::string& text) {
  Lines lines;
  std::istringstream in(text);
  for (std::string line; std::getline(in, line);) lines.push_back(line);
  return lines;
}

std::string text_of(const Lines& lines) {
  std::string text;
  for (const std::string& line : lines) text += line + "\n";
  return text;
}

std::string Step::input_text() const {
  std::string text;
  for (const std::string& one : input)
    text += one.substr(std::min<std::size_t>(2, one.size())) + "\n";
  return text;
}

ScriptFile ScriptFile::parse(const std::string& text) {
  ScriptFile file;
  std::size_t number = 0;
  for (std::string line : lines_of(text)) {
    const auto fail = [&number](const char* why) {
      throw ScriptError("line " + std::to_string(number) + ": " + why);
    };
    ++number;
    if (line.ends_with('\r')) fail("lines end with LF, not with CR LF");
    if (!line.starts_with('>')) line.erase(line.find_last_not_of(' ') + 1);
    if (!line.starts_with('>') && !line.starts_with(kIndent) && line.contains('\t'))
      fail("use spaces, not tabs");
    if (line.starts_with("case ") && std::ranges::count(file.steps, line, &Step::command) > 0)
      fail("another case has this name");
    if (line.empty() || line.starts_with('#')) {
      file.after.push_back(line);
    } else if (!line.starts_with(' ') && !line.starts_with('>')) {
      file.steps.push_back({number, std::exchange(file.after, {}), line});
      if (!file.steps.front().begins_case()) fail("a script begins with `case NAME`");
    } else if (file.steps.empty() || !file.after.empty()) {
      fail("input and output follow their command directly");
    } else if (line == ">" || line.starts_with("> ")) {
      file.steps.back().input.push_back(line);
    } else if (line.starts_with(kIndent)) {
      file.steps.back().output.push_back(line.substr(kIndent.size()));
    } else {
      fail("input begins with `> `, and output with four spaces");
    }
  }
  if (file.steps.empty()) throw ScriptError("the file has no case");
  return file;
}

std::string ScriptFile::text() const {
  std::string all;
  for (const Step& step : steps) {
    all += text_of(step.before) + step.command + "\n" + text_of(step.input);
    for (const std::string& line : step.output) all.append(kIndent).append(line) += '\n';
  }
  return all + text_of(after);
}

}  // namespace skald::script
