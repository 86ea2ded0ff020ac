#include "config/mosquitto/file.h"

#include <algorithm>
#include <utility>

#include "config/base/text.h"
#include "config/keys.h"
#include "config/limits.h"
#include "config/mosquitto/options.h"

namespace skald::config::mosquitto {
namespace {

constexpr std::size_t kMaxFiles = 1000;

class LineReader {
 public:
  explicit LineReader(const Include& include) : include_(include) {}

  void file(const ConfigFile& file, bool included) {
    const std::size_t index = files_++;
    std::string_view rest = file.text;
    for (std::size_t number = 1; !rest.empty(); ++number) {
      const std::size_t end = rest.find('\n');
      const std::string_view text = rest.substr(0, end);
      rest.remove_prefix(end == std::string_view::npos ? rest.size() : end + 1);
      if (text.starts_with('#') || trimmed(text).empty()) continue;
      line(file.name + ":" + std::to_string(number), index, trimmed(text), included);
    }
  }

  Result<std::vector<Line>> take() {
    if (errors_.empty()) return std::move(lines_);
    std::string message;
    for (std::size_t i = 0; i < std::min(errors_.size(), kMaxReportedErrors); ++i) {
      message.append(message.empty() ? "" : "\n").append(escaped(errors_[i]));
    }
    return Error{message};
  }

 private:
  void line(const std::string& place, std::size_t file, std::string_view text, bool included) {
    const std::size_t end = text.find(' ');  // a tab does not end a name
    Line line{place, file, std::string(text.substr(0, end)), {}};
    if (end != std::string_view::npos) line.rest = trimmed(text.substr(end));
    if (line.name == "include_dir") {
      if (!included) folder(line);  // Mosquitto ignores a nested include_dir
    } else if (find_option(line.name) == nullptr) {
      const std::string shown = line.name.substr(0, kMaxShownBytes);
      errors_.push_back(
          place + ": " + shown + ": unknown option, which might restrict access to any listener" +
          (!shown.contains('\t') ? "" : "; put a space instead of the tab behind its name"));
    } else if (line.rest.empty()) {
      errors_.push_back(place + ": " + line.name + " has no value");
    } else {
      lines_.push_back(std::move(line));
    }
  }

  void folder(const Line& line) {
    const Result<std::vector<ConfigFile>> files = include_(line.rest);
    if (!files) {
      errors_.push_back(line.place + ": include_dir: " + files.error().message);
      return;
    }
    for (const ConfigFile& one : *files) {
      if (files_ < kMaxFiles) file(one, true);
    }
    if (files_ == kMaxFiles) errors_.push_back(line.place + ": too many files");
  }

  const Include& include_;
  std::size_t files_ = 0;
  std::vector<Line> lines_;
  std::vector<std::string> errors_;
};

}  // namespace

void sort_included(std::vector<std::string>& names) {
  std::sort(names.begin(), names.end(), [](const std::string& a, const std::string& b) {
    return std::pair(lower_case(a), a) < std::pair(lower_case(b), b);
  });
}

Result<std::vector<Line>> read_lines(const ConfigFile& file, const Include& include) {
  LineReader reader(include);
  reader.file(file, false);
  return reader.take();
}

}  // namespace skald::config::mosquitto
