// A connection of libpq in pipeline mode, on which no call waits without a limit.
//
// Used by one thread, which it blocks. Sinks and logins share it.
#pragma once

#include <libpq-fe.h>

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "config/url.h"

namespace skald::actors::sql {

/// Keywords of libpq, with their values. It ignores an empty value.
using PostgresqlSettings = std::vector<std::pair<std::string, std::string>>;

class PostgresqlLink {
 public:
  enum class Step : std::uint8_t { done, broken, timed_out };

  /// `may_wait` is asked several times a second during each wait.
  explicit PostgresqlLink(std::function<bool()> may_wait) : may_wait_(std::move(may_wait)) {}
  ~PostgresqlLink() { PQfinish(link_); }
  PostgresqlLink(const PostgresqlLink&) = delete;
  PostgresqlLink& operator=(const PostgresqlLink&) = delete;

  /// Each of the three overrides those before it. Call it once.
  Step open(PostgresqlSettings defaults, const config::Url& url, const PostgresqlSettings& own);
  /// Sends the pending commands, and waits until PQgetResult() will not block.
  Step await_result();
  /// Null before open().
  PGconn* get() const { return link_; }

 private:
  using Clock = std::chrono::steady_clock;

  Step dial(const PostgresqlSettings& all, Clock::time_point until);
  bool await(short events, Clock::time_point until = Clock::time_point::max()) const;

  const std::function<bool()> may_wait_;
  PGconn* link_ = nullptr;
};

}  // namespace skald::actors::sql
