// Runs scripts for simulated nodes: ./dev script --help. The last line counts their cases.
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <span>

#include "config/file.h"
#include "tests/scripts/runner/case.h"

namespace skald::script {
namespace {

namespace fs = std::filesystem;

constexpr const char* kUsage = R"(usage: ./dev script [OPTION...] [FILE or FOLDER...]
Runs the scripts of tests/scripts, or the named ones. tests/scripts/README.md explains them.
  --rewrite    replaces the expected output in the files by the real one
  --case TEXT  only the cases whose name has this text
  --seed N     other delays inside and between the nodes; by default 1
  --seeds N    runs each case with so many seeds, from --seed on; all must give the same output
)";

struct Options {
  bool rewrites = false;
  std::string text;
  std::uint64_t first_seed = 1;
  std::uint64_t seeds = 1;
};

/// For an assertion that fails. Standard error may be taken by `ctl` just then.
std::string place_now;
int real_error = STDERR_FILENO;

void on_crash(int signal) {
  char taken[4096];
  const ssize_t size = pread(STDERR_FILENO, taken, sizeof taken, 0);
  std::ignore = write(real_error, taken, std::max<ssize_t>(size, 0));
  std::ignore = write(real_error, place_now.data(), place_now.size());
  std::signal(signal, SIG_DFL);
  std::raise(signal);
}

/// Makes a new folder the working directory, for the files of one case.
class Workplace {
 public:
  Workplace() {
    SKALD_ASSERT(mkdtemp(path_.data()) != nullptr);
    fs::current_path(path_);
  }
  ~Workplace() {
    fs::current_path(before_);
    fs::remove_all(path_);
  }

 private:
  const fs::path before_ = fs::current_path();
  std::string path_ = fs::temp_directory_path() / "skald-script-XXXXXX";
};

void print_lines(const char* title, const Lines& lines) {
  constexpr std::size_t kShownMax = 40;
  std::printf("  %s%s\n", title, lines.empty() ? " nothing" : "");
  for (std::size_t i = 0; i < std::min(lines.size(), kShownMax); ++i)
    std::printf("    %s\n", lines[i].c_str());
  if (lines.size() > kShownMax) std::printf("    and %zu more lines\n", lines.size() - kShownMax);
}

/// Keeps --rewrite from deleting a command or a comment that is indented by mistake.
void check_indentation(const Lines& old_output, const Lines& output) {
  for (const std::string& line : old_output) {
    const std::string word = line.substr(0, line.find(' '));
    const bool is_command = Client::knows(word) || Nodes::knows(word) || word == "connect" ||
                            word == "ctl" || word == "advance" || word == "#";
    // Output may begin with such a word, too, as `add queue jobs` does.
    const auto is_alike = [&word](const std::string& one) { return one.starts_with(word); };
    if (is_command && std::ranges::none_of(output, is_alike))
      throw ScriptError("`" + line + "` is indented, as only output is");
  }
}

/// `steps` begin with `case`. Stops at the first output that differs, unless it `rewrites`.
bool run_case(const std::string& path, std::span<Step> steps, std::uint64_t seed, bool rewrites) {
  const Workplace workplace;
  Case world(seed);
  for (Step& step : steps.subspan(1)) {
    const std::string place = path + ":" + std::to_string(step.line) + ": " + step.command +
                              "\n  in " + steps[0].command + ", seed " + std::to_string(seed) +
                              "\n";
    place_now = place;
    try {
      Lines output = world.run(step);
      for (const std::string& line : &step == &steps.back() ? world.finish() : Lines())
        output.push_back(line);
      if (rewrites) check_indentation(step.output, output);
      if (rewrites) step.output = output;
      if (step.output == output) continue;
      std::fputs(place.c_str(), stdout);
      print_lines("expected:", step.output);
      print_lines("got:", output);
    } catch (const ScriptError& error) {
      std::printf("%s  %s\n", place.c_str(), error.what());
    }
    return false;
  }
  if (steps.size() == 1) std::printf("%s:%zu: the case is empty\n", path.c_str(), steps[0].line);
  return steps.size() > 1;
}

struct Counts {
  std::size_t passed = 0;
  std::size_t failed = 0;
};

void run_file(const std::string& path, const Options& options, Counts& counts) {
  const auto began = std::chrono::steady_clock::now();
  const Result<std::string> text = config::read_account_file(path);
  if (!text) throw ScriptError(text.error().message);
  ScriptFile file = ScriptFile::parse(*text);
  for (auto first = file.steps.begin(); first != file.steps.end();) {
    const auto next = std::find_if(first + 1, file.steps.end(), std::mem_fn(&Step::begins_case));
    bool has_passed = true;
    if (first->command.contains(options.text)) {
      for (std::uint64_t i = 0; has_passed && i < options.seeds; ++i)
        has_passed =
            run_case(path, {first, next}, options.first_seed + i, options.rewrites && i == 0);
      ++(has_passed ? counts.passed : counts.failed);
    }
    first = next;
  }
  const bool has_changed = options.rewrites && file.text() != *text;
  if (has_changed) std::ofstream(path) << file.text();
  const std::chrono::duration<double> took = std::chrono::steady_clock::now() - began;
  std::printf("%s: %.2f s%s\n", path.c_str(), took.count(), has_changed ? ", rewritten" : "");
}

Lines scripts_in(const Lines& places) {
  Lines all;
  for (const std::string& place : places) {
    if (!fs::is_directory(place)) {
      all.push_back(place);
      continue;
    }
    for (const auto& one : fs::recursive_directory_iterator(place)) {
      if (one.path().extension() == ".txt") all.push_back(one.path());
    }
  }
  std::ranges::sort(all);
  return all;
}

int run(Words words) {
  if (words.flag("--help")) return std::fputs(kUsage, stdout) < 0;
  const Options options{words.flag("--rewrite"), words.option("--case").value_or(""),
                        words.number("--seed").value_or(1), words.number("--seeds").value_or(1)};
  if (options.seeds == 0) throw ScriptError("--seeds begins at 1");
  Lines places;
  while (const auto place = words.next()) places.push_back(*place);
  Counts counts;
  for (const std::string& path : scripts_in(places.empty() ? Lines{"tests/scripts"} : places)) {
    try {
      run_file(path, options, counts);
    } catch (const ScriptError& error) {
      std::printf("%s: %s\n", path.c_str(), error.what());
      ++counts.failed;
    }
  }
  if (counts.passed + counts.failed == 0) std::puts("found no such case");
  std::printf("%zu passed, %zu failed\n", counts.passed, counts.failed);
  return counts.failed > 0 || counts.passed == 0;
}

}  // namespace
}  // namespace skald::script

int main(int argc, char** argv) {
  using namespace skald::script;
  // So the output of `ctl` keeps its order, and `ctl` never asks for a confirmation.
  std::setvbuf(stdout, nullptr, _IONBF, 0);
  if (std::freopen("/dev/null", "r", stdin) == nullptr) return 1;
  real_error = dup(STDERR_FILENO);
  std::signal(SIGABRT, on_crash);
  try {
    return run(Words(Lines(argv + 1, argv + argc)));
  } catch (const ScriptError& error) {
    std::printf("%s\n%s", error.what(), kUsage);
    return 2;
  }
}
