#include "actors/process/fail_points.h"

#include <array>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <iterator>
#include <sstream>
#include <thread>

#include "config/base/fail_point.h"
#include "config/base/guard.h"

namespace skald::actors {
namespace {

constexpr int kPorts = 128;

struct Settings {
  std::array<int, std::size(kFailPointNames)> points{};
  std::array<bool, kGuardNumbers> guards_off{};
  std::array<int, kPorts> dropped{};
  std::array<int, kPorts> delayed{};
};

std::array<int, kPorts> dropped{};
std::array<int, kPorts> delayed{};

/// Parses the numbers after `name`. Returns false if they are invalid.
bool parse_point(const std::string& name, std::istream& in, Settings& to) {
  int first = -1;
  int second = 0;
  if (!(in >> first) || (first < 0 && name != "clock_ms")) return false;
  if (name == "guard") {
    if (first >= kGuardNumbers) return false;
    to.guards_off[first] = true;
    return true;
  }
  if (name == "drop" || name == "delay") {
    if (!(in >> second) || first >= kPorts || second < 0) return false;
    if (name == "drop" && second > 100) return false;
    if (name == "drop") to.dropped[first] = second;
    if (name == "delay") to.delayed[first] = second;
    return true;
  }
  for (std::size_t i = 0; i < std::size(kFailPointNames); ++i) {
    if (name != kFailPointNames[i]) continue;
    to.points[i] = first;
    return true;
  }
  return false;
}

template <class To, class From>
void store_all(To& to, const From& from) {
  for (std::size_t i = 0; i < std::size(from); ++i)
    __atomic_store_n(&to[i], from[i], __ATOMIC_RELAXED);
}

}  // namespace

Status set_fail_points(const std::string& words) {
  Settings settings;
  std::istringstream in(words);
  for (std::string name; in >> name;) {
    if (parse_point(name, in, settings)) continue;
    std::string all = "guard N, drop PORT PERCENT, delay PORT MS";
    for (const char* one : kFailPointNames) all.append(", ").append(one).append(" N");
    return Error{"\"" + name + "\" is not a fail point, or has invalid numbers; there are: " + all +
                 " (see tests/chaos/README.md)"};
  }
  store_all(fail_points, settings.points);
  store_all(guards_off, settings.guards_off);
  store_all(dropped, settings.dropped);
  store_all(delayed, settings.delayed);
  std::fprintf(stderr, "fail points: %s\n", words.empty() ? "none" : words.c_str());
  return {};
}

bool refuses_frame(int port) {
  const int percent = port < kPorts ? __atomic_load_n(&dropped[port], __ATOMIC_RELAXED) : 0;
  if (percent == 0) return false;
  static std::uint32_t frames = 0;
  const std::uint32_t number = __atomic_add_fetch(&frames, 1, __ATOMIC_RELAXED);
  return (number * 2654435761U >> 16) % 100 < static_cast<std::uint32_t>(percent);
}

int delay_ms(int port) {
  return port < kPorts ? __atomic_load_n(&delayed[port], __ATOMIC_RELAXED) : 0;
}

void delay_apply() {
  const int ms = fail_point(FailPoint::apply_ms);
  if (ms > 0) std::this_thread::sleep_for(std::chrono::milliseconds(ms));
}

}  // namespace skald::actors
