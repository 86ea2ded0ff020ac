// Decides when each request to the HTTP API may run, so that a burst of them waits instead of
// failing.
//
// A pure value, owned by the monitor. Places are shared by auth::has_place(). A free place goes to
// the tenant with the fewest running requests, and within a tenant to the oldest request. The
// number of waiting requests is bounded, because each needs an HTTP connection of its own.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace skald::api {

class Turns {
 public:
  static constexpr std::uint64_t kWaitUs = 10'000'000;

  explicit Turns(std::size_t places) : places_(places) {}

  /// `tenant` is the tenant to which the request's token is confined, or empty.
  void add(std::uint64_t number, const std::string& tenant, std::uint64_t now_us);
  /// Returns a request that may begin now. It keeps its place until finish().
  std::optional<std::uint64_t> next();
  void finish(const std::string& tenant);
  /// Removes and returns the requests that have waited for kWaitUs.
  std::vector<std::uint64_t> take_overdue(std::uint64_t now_us);
  std::size_t waiting() const;

 private:
  struct Waiting {
    std::uint64_t number = 0;
    std::uint64_t since_us = 0;
  };
  struct Line {
    std::deque<Waiting> waiting;
    std::size_t running = 0;
  };

  const std::size_t places_;
  std::size_t running_ = 0;
  std::map<std::string, Line> lines_;  // by tenant
};

}  // namespace skald::api
