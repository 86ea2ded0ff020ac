#include "actors/sql/postgresql_link.h"

#include <poll.h>

#include <algorithm>

namespace skald::actors::sql {

/// Returns a list such as "a,b,c", rotated left by `times` entries.
static std::string rotated(std::string list, std::size_t times) {
  for (times %= std::ranges::count(list, ',') + 1; times > 0; --times)
    list = list.substr(list.find(',') + 1) + "," + list.substr(0, list.find(','));
  return list;
}

PostgresqlLink::Step PostgresqlLink::open(PostgresqlSettings all, const config::Url& url,
                                          const PostgresqlSettings& own) {
  all.emplace_back("application_name", "skald");
  // Rotate the list of hosts on each attempt. In non-blocking mode, libpq would wait forever for a
  // first host that does not respond, and never try the others.
  thread_local std::size_t tries = 0;
  for (const auto& [key, value] : url.parameters) {
    const bool is_list = key == "host" || key == "hostaddr" || key == "port";
    all.emplace_back(key, is_list ? rotated(value, tries) : value);
  }
  ++tries;
  all.insert(all.end(), own.begin(), own.end());
  all.emplace_back("client_encoding", "UTF8");
  std::vector<const char*> keys(all.size() + 1), values(all.size() + 1);
  for (std::size_t i = 0; i < all.size(); ++i) {
    keys[i] = all[i].first.c_str();
    values[i] = all[i].second.c_str();
  }
  // With 0, libpq does not parse `dbname` as another URL.
  link_ = PQconnectStartParams(keys.data(), values.data(), 0);
  PQsetNoticeProcessor(link_, [](void*, const char*) {}, nullptr);
  for (auto step = PGRES_POLLING_WRITING; step != PGRES_POLLING_OK; step = PQconnectPoll(link_)) {
    if (PQstatus(link_) == CONNECTION_BAD) return Step::broken;
    if (!await(step == PGRES_POLLING_READING ? POLLIN : POLLOUT)) return Step::timed_out;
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

bool PostgresqlLink::await(short events) const {
  constexpr int kSliceMs = 50;
  for (pollfd socket{PQsocket(link_), events, 0}; may_wait_();) {
    if (socket.fd < 0 || poll(&socket, 1, kSliceMs) > 0) return true;
  }
  return false;
}

}  // namespace skald::actors::sql
