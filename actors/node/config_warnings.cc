#include "actors/node/config_warnings.h"

#include <algorithm>
#include <sstream>

#include "actors/process/log.h"
#include "config/changes.h"
#include "config/keys.h"
#include "config/listeners.h"

namespace skald::actors {

void log_errors(std::string_view before, const std::string& text) {
  std::istringstream lines(text);
  for (std::string line; std::getline(lines, line);) {
    log_error("{}{}", before, config::escaped(line));
  }
}

void log_warnings(const std::vector<std::string>& lines) {
  for (const std::string& line : lines) log_warning("{}", config::escaped(line));
}

void log_waiting_for_restart(const config::Options& running, const config::Options& wanted) {
  for (const std::string& change : config::waiting_for_restart(running, wanted)) {
    log_warning("reload: needs a restart: {}", change);
  }
}

void log_who_is_let_in(const auth::Directory& users, const config::Options& options) {
  const bool only_here =
      std::all_of(options.listeners.begin(), options.listeners.end(),
                  [](const auto& listener) { return config::is_loopback(listener.bind); });
  if (only_here && users.size() > 0) {
    log_warning(
        "there are users, but only clients on this machine can connect: to serve others, "
        "set bind = \"0.0.0.0\" in [[listener]]");
  }
  const char* elsewhere = "";
  for (const config::Listener& listener : options.listeners) {
    if (listener.anonymous == config::Anonymous::standard) continue;
    const bool is_free = listener.anonymous == config::Anonymous::unrestricted;
    log_info("anonymous clients may connect to {}:{}{}: [[listener]] anonymous", listener.bind,
             listener.port, is_free ? " and do everything" : "");
    elsewhere = "elsewhere, ";
  }
  if (users.admits_anonymous(false)) {
    log_info("anonymous clients may connect from anywhere: [mqtt] allow_anonymous = true");
  } else if (users.admits_anonymous(true)) {
    log_info("{}anonymous clients may connect from this machine only: there are no users",
             elsewhere);
  } else {
    log_info("{}anonymous clients are refused, from this machine, too: there are {} users{}",
             elsewhere, users.size(),
             users.has_database_logins() ? " beside those of the database" : "");
  }
}

void log_how_to_let_in(const auth::Directory& users, const config::Options& options) {
  if (users.size() > 0 || users.admits_unlisted() || users.admits_anonymous(false)) return;
  const auto refuses_all = [](const config::Listener& listener) {
    return !config::is_loopback(listener.bind) && listener.anonymous == config::Anonymous::standard;
  };
  if (std::ranges::none_of(options.listeners, refuses_all)) return;
  log_warning(
      "clients of other machines are refused, because there is no user yet. To add one, run `skald "
      "ctl user add NAME` where this node runs; for a container: `docker exec -it CONTAINER skald "
      "ctl user add NAME`");
}

}  // namespace skald::actors
