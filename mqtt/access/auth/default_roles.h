// The roles of clients that have no rules of their own, as the configuration sets them.
//
// A plain value. Each setting is a comma-separated list of roles, and empty if it is not set.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include "config/options.h"
#include "mqtt/access/auth/identity.h"

namespace skald::auth {

struct DefaultRoles {
  std::vector<std::string> listeners{};  ///< one for each listener
  std::string token{};
  std::string service{};
  std::string anonymous{};
  std::string others{};
  std::string database{};

  static DefaultRoles of(const config::Options& options) {
    const config::AuthOptions& auth = options.auth;
    DefaultRoles roles{
        {}, auth.token_role, auth.http_role, auth.anonymous_role, auth.default_role, auth.sql_role};
    for (const config::Listener& one : options.listeners)
      roles.listeners.push_back(one.default_role);
    return roles;
  }

  /// The setting of the client's listener, or else that of its source of identity, or else
  /// `others`. For a client that `has_rows` of rights in the database, `database` takes the place
  /// of `others`.
  std::string_view of(const Identity& identity, bool has_rows) const {
    if (!identity.listener_role.empty()) return identity.listener_role;
    if (identity.user.empty() && !anonymous.empty()) return anonymous;
    if (identity.credential == kByToken && !token.empty()) return token;
    if (identity.credential == kByService && !service.empty()) return service;
    return has_rows || (identity.credential == kByDatabase && !database.empty()) ? database
                                                                                 : others;
  }
  bool depend_on_listener() const { return !std::ranges::all_of(listeners, std::ranges::empty); }
  /// True if some setting applies to every client.
  bool are_complete() const {
    return !others.empty() ||
           (!listeners.empty() && std::ranges::none_of(listeners, std::ranges::empty));
  }
  /// The roles of all settings as one list, which is empty if nothing is set.
  std::string joined() const {
    std::string all;
    const auto add = [&all](const std::string& one) {
      all.append(one).append(one.empty() ? "" : ",");
    };
    std::ranges::for_each(listeners, add);
    for (const std::string* one : {&token, &service, &anonymous, &others, &database}) add(*one);
    return all;
  }
};

}  // namespace skald::auth
