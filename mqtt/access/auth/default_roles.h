// The roles of clients that have no rules of their own.
//
// A plain value. Each setting is a comma-separated list of roles, and empty if it is not set.
// Where none is set, one record of the cluster decides. Without it, the role is `all`. The first
// role or ACL makes it `none`, for good. Below Feature::closed_role the record has no effect, but
// nodes note in it what they do, so that the raise of the level takes no right away.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include "config/base/release.h"
#include "config/options.h"
#include "mqtt/access/auth/identity.h"
#include "mqtt/access/auth/role.h"
#include "mqtt/access/records/command.h"

namespace skald::auth {

struct DefaultRoles {
  std::vector<std::string> listeners{};  ///< one for each listener
  std::string token{};
  std::string service{};
  std::string anonymous{};
  std::string others{};
  std::string database{};
  bool has_acl_file = false;
  bool has_rules = false;  ///< the node's files have a role, or a user with rules

  static DefaultRoles of(const config::Options& options) {
    const config::AuthOptions& auth = options.auth;
    DefaultRoles roles{
        {}, auth.token_role, auth.http_role, auth.anonymous_role, auth.default_role, auth.sql_role};
    for (const config::Listener& one : options.listeners)
      roles.listeners.push_back(one.default_role);
    roles.has_acl_file = !auth.acl_file.empty();
    roles.has_rules = !options.roles.empty();
    for (const config::UserOptions& user : options.users)
      roles.has_rules |= user.publish || user.subscribe || user.receive;
    return roles;
  }

  /// The default role that the cluster should store. A node applies it before it is stored.
  std::string_view wanted_in(const records::Table& table) const {
    const std::string_view stored = table.find(records::default_role_key());
    if (stored.empty() && !has_acl_file && !has_rules && table.count(records::Kind::role) == 0)
      return {};
    if (!allows(table.level, Feature::closed_role) && !has_acl_file && others.empty())
      return kRoleAll;
    return stored.empty() ? kRoleNone : stored;
  }
  /// Appends the change of that record, if one is due.
  void store(const records::Table& table, records::Changes& changes) const {
    const std::string_view role = wanted_in(table);
    if (table.level != 0 && role != table.find(records::default_role_key()))
      changes.push_back({records::default_role_key(), std::string(role)});
  }
  /// `others`, or else the cluster's role. Empty means `none` with an ACL file, and else `all`.
  std::string_view others_in(const records::Table& table) const {
    const bool is_closed = others.empty() && !has_acl_file &&
                           allows(table.level, Feature::closed_role) &&
                           wanted_in(table) == kRoleNone;
    return is_closed ? kRoleNone : others;
  }

  /// The setting of the client's listener, or else that of its source of identity, or else
  /// `others`. For a client that `has_rows` of rights in the database, `database` takes the place
  /// of `others`.
  std::string_view of(const Identity& identity, bool has_rows, const records::Table& table) const {
    if (!identity.listener_role.empty()) return identity.listener_role;
    if (identity.user.empty() && !anonymous.empty()) return anonymous;
    if (identity.credential == kByToken && !token.empty()) return token;
    if (identity.credential == kByService && !service.empty()) return service;
    return has_rows || (identity.credential == kByDatabase && !database.empty()) ? database
                                                                                 : others_in(table);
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
