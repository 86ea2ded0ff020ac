#include "actors/sql/postgresql_link.h"

#include <netdb.h>
#include <poll.h>

#include <algorithm>
#include <array>
#include <memory>

#include "config/base/free_by.h"

namespace skald::actors::sql {

/// One entry for each address of each host, as the values of `host`, `hostaddr` and `port`.
using Addresses = std::vector<std::array<std::string, 3>>;

static Addresses addresses_of(const config::Url& url) {
  Addresses all;
  std::string_view names = url.parameter("host").value_or("");
  for (const auto& [host, number] : url.hosts) {
    const std::string name(names.substr(0, names.find(',')));
    const std::string port = number == 0 ? "" : std::to_string(number);
    names.remove_prefix(std::min(name.size() + 1, names.size()));
    addrinfo hints{};
    hints.ai_socktype = SOCK_STREAM;
    addrinfo* found = nullptr;
    if (getaddrinfo(host.c_str(), nullptr, &hints, &found) != 0) all.push_back({name, "", port});
    const std::unique_ptr<addrinfo, FreeBy<freeaddrinfo>> owned(found);
    for (char text[NI_MAXHOST] = ""; found != nullptr; found = found->ai_next) {
      getnameinfo(found->ai_addr, found->ai_addrlen, text, sizeof text, nullptr, 0, NI_NUMERICHOST);
      all.push_back({name, text, port});
    }
  }
  return all;
}

PostgresqlLink::Step PostgresqlLink::open(PostgresqlSettings all, const config::Url& url,
                                          const PostgresqlSettings& own) {
  all.emplace_back("application_name", "skald");
  all.insert(all.end(), url.parameters.begin(), url.parameters.end());
  all.insert(all.end(), own.begin(), own.end());
  all.emplace_back("client_encoding", "UTF8");
  // In non-blocking mode, libpq ignores `connect_timeout`, and never gets past a silent address.
  // So after a timeout, and only then, the next try begins at the next address.
  thread_local std::size_t timeouts = 0;
  const int timeout_s =
      std::atoi(std::string(url.parameter("connect_timeout").value_or("")).c_str());
  for (;; ++timeouts) {
    const auto addresses = timeouts > 0 ? addresses_of(url) : Addresses{};
    for (std::size_t part = 0; const char* key : {"host", "hostaddr", "port"}) {
      std::string& list = all.emplace_back(key, "").second;  // overrides the URL's, unless empty
      for (std::size_t i = 0; i < addresses.size(); ++i)
        list += (i > 0 ? "," : "") + addresses[(i + timeouts) % addresses.size()][part];
      ++part;
    }
    const Step step = dial(all, timeout_s > 0 ? Clock::now() + std::chrono::seconds(timeout_s)
                                              : Clock::time_point::max());
    if (step == Step::timed_out && may_wait_()) continue;
    timeouts = step == Step::timed_out ? timeouts + 1 : 0;
    return step;
  }
}

PostgresqlLink::Step PostgresqlLink::dial(const PostgresqlSettings& all, Clock::time_point until) {
  std::vector<const char*> keys(all.size() + 1), values(all.size() + 1);
  for (std::size_t i = 0; i < all.size(); ++i) {
    keys[i] = all[i].first.c_str();
    values[i] = all[i].second.c_str();
  }
  // With 0, libpq does not parse `dbname` as another URL.
  PQfinish(std::exchange(link_, PQconnectStartParams(keys.data(), values.data(), 0)));
  PQsetNoticeProcessor(link_, [](void*, const char*) {}, nullptr);
  for (auto step = PGRES_POLLING_WRITING; step != PGRES_POLLING_OK; step = PQconnectPoll(link_)) {
    if (PQstatus(link_) == CONNECTION_BAD) return Step::broken;
    if (!await(step == PGRES_POLLING_READING ? POLLIN : POLLOUT, until)) return Step::timed_out;
  }
  return PQsetnonblocking(link_, 1) == 0 && PQenterPipelineMode(link_) != 0 ? Step::done
                                                                            : Step::broken;
}

PostgresqlLink::Step PostgresqlLink::await_result() {
  for (int unsent; (unsent = PQflush(link_)) != 0 || PQisBusy(link_) != 0;) {
    if (unsent >= 0 && !await(unsent > 0 ? POLLIN | POLLOUT : POLLIN)) return Step::timed_out;
    if (unsent < 0 || PQconsumeInput(link_) == 0) return Step::broken;
  }
  return Step::done;
}

bool PostgresqlLink::await(short events, Clock::time_point until) const {
  constexpr int kSliceMs = 50;
  for (pollfd socket{PQsocket(link_), events, 0}; may_wait_() && Clock::now() < until;) {
    if (socket.fd < 0 || poll(&socket, 1, kSliceMs) > 0) return true;
  }
  return false;
}

}  // namespace skald::actors::sql
