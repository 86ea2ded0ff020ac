#include "mqtt/connectors/mosquitto/dynamic_security.h"

#include <algorithm>
#include <cstdlib>
#include <set>
#include <utility>

#include "config/base/text.h"
#include "config/keys.h"
#include "mqtt/access/auth/identity.h"
#include "mqtt/access/auth/json.h"
#include "mqtt/access/auth/role.h"

namespace skald::mosquitto {

namespace {

using auth::member_of;

constexpr const char* kDefaultsRole = "mosquitto-defaults";
constexpr const char* kAnonymousRole = "mosquitto-anonymous";
constexpr const char* kSharedSuffix = "-shared";
/// Maps Mosquitto's rule types to ours. Mosquitto checks literal subscriptions before patterns.
constexpr std::pair<std::string_view, const char*> kAclTypes[] = {
    {"publishClientSend", "publish"},
    {"publishClientReceive", "receive"},
    {"subscribeLiteral", "subscribe-literal"},
    {"subscribePattern", "subscribe-pattern"}};

std::string field_of(const json_t* object, const char* name) {
  return std::string(auth::text_of(member_of(object, name)));
}

/// Converts the item's "priority" (`usual` if it has none) to a sort key, so that the highest
/// priority sorts first.
json_int_t rank_of(const json_t* item, json_int_t usual = -1) {
  const json_t* priority = member_of(item, "priority");
  return ~(json_is_integer(priority) ? json_integer_value(priority) : usual);
}

std::vector<const json_t*> items_of(const json_t* object, const char* name) {
  const json_t* list = member_of(object, name);
  std::vector<const json_t*> items;
  for (std::size_t i = 0; i < json_array_size(list); ++i) items.push_back(json_array_get(list, i));
  return items;
}

std::string hash_of_client(const json_t* client) {
  // Mosquitto 2.1 uses "encoded_password".
  if (field_of(client, "password").empty()) return field_of(client, "encoded_password");
  return "$7$" + std::to_string(json_integer_value(member_of(client, "iterations"))) + "$" +
         field_of(client, "salt") + "$" + field_of(client, "password");
}

/// `all` and `none` are Skald's built-in roles.
std::string role_name_of(const json_t* role) {
  const std::string name = field_of(role, "rolename");
  return name == auth::kRoleAll || name == auth::kRoleNone ? "mosquitto-" + name : name;
}

bool names_share(const json_t* acl) { return field_of(acl, "topic").starts_with("$share/"); }

/// The shared subscriptions that a rule covers in Mosquitto, which compares it with the whole text
/// "$share/GROUP/FILTER". Empty if it covers none.
std::string shared_filter_of(std::string_view type, std::string filter) {
  const bool is_pattern = type == "subscribePattern";
  if (is_pattern && filter.starts_with("+/")) filter = "$share" + filter.substr(1);
  if (is_pattern && (filter == "#" || filter == "$share/#")) return "$share/#";
  if (!type.starts_with("subscribe") || !filter.starts_with("$share/")) return {};
  if (!is_pattern && filter.starts_with("$share/+/")) return {};
  const std::size_t group = filter.find('/') + 1;
  const std::size_t end = filter.find('/', group);
  return end > group && end < filter.size() - 1 ? filter : std::string();
}

/// In Skald a rule about a plain filter also decides its shared subscriptions; in Mosquitto it does
/// not. So if the file names `$share/`, the rules that cover shared subscriptions go into roles of
/// their own. These come first in each list of roles, and end with the default.
class SecurityReader {
 public:
  Result<DynamicSecurity> read(const json_t* file) {
    for (const json_t* role : items_of(file, "roles")) {
      has_shares_ |= std::ranges::any_of(items_of(role, "acls"), names_share);
    }
    if (!has_shares_)
      warnings_.insert("a client that may subscribe to a filter may also join its shared groups");
    add_defaults(member_of(file, "defaultACLAccess"));
    for (const json_t* role : items_of(file, "roles")) {
      if (const Status added = add_role(role); !added) {
        return Error{"role " + config::escaped(field_of(role, "rolename")) + ": " +
                     added.error().message};
      }
    }
    for (const json_t* group : items_of(file, "groups")) {
      for (const json_t* member : items_of(group, "clients")) {
        groups_[field_of(member, "username")][{rank_of(member), field_of(group, "groupname")}] =
            group;
      }
    }
    for (const json_t* client : items_of(file, "clients")) add_client(client);
    if (const Status added = add_anonymous(file); !added)
      return Error{"the anonymous group: " + added.error().message};
    made_.warnings.assign(warnings_.begin(), warnings_.end());
    return std::move(made_);
  }

 private:
  void add_defaults(const json_t* defaults) {
    for (const auto& [name, action] :
         {kAclTypes[0], kAclTypes[1], {"subscribe", "subscribe-pattern"}}) {
      const std::string verb = json_is_true(member_of(defaults, name.data())) ? "allow " : "deny ";
      made_.roles[kDefaultsRole] += verb + action + " #\n" + verb + action + " $SYS/#\n";
      if (!has_shares_ || name != "subscribe") continue;
      made_.roles[std::string(kDefaultsRole) + kSharedSuffix] = verb + action + " $share/#\n";
    }
  }

  Status add_role(const json_t* role) {
    std::vector<const json_t*> acls = items_of(role, "acls");
    std::ranges::stable_sort(acls, {}, [](const json_t* acl) { return rank_of(acl, 0); });
    std::string rules;
    std::string shared;
    for (const auto& [type, action] : kAclTypes) {
      for (const json_t* acl : acls) {
        if (field_of(acl, "acltype") != type) continue;
        const std::string filter = field_of(acl, "topic");
        if (trimmed(filter) != filter || filter.contains('\n')) {
          return Error{"a topic has a line break, or blanks around it"};
        }
        if (filter.contains("${"))
          return Error{"a topic has ${, which begins a placeholder in Skald"};
        if (filter.contains("%c") || filter.contains("%u")) {
          warnings_.insert("%c and %u stand for client id and user, as from Mosquitto 2.1 on");
        }
        const std::string verb = json_is_true(member_of(acl, "allow")) ? "allow " : "deny ";
        if (const std::string covered = shared_filter_of(type, filter);
            has_shares_ && !covered.empty()) {
          shared += verb + action + " " + covered + "\n";
        }
        if (names_share(acl)) continue;
        rules += verb + action + " " + filter + "\n";
        // In Mosquitto, a pattern that begins with a wildcard also covers filters that begin with
        // $.
        if (type == "subscribePattern" && (filter == "#" || filter.starts_with('+'))) {
          rules += verb + action + " $SYS" + (filter == "#" ? "/#" : filter.substr(1)) + "\n";
        }
      }
    }
    for (const json_t* acl : acls) {
      const std::string type = field_of(acl, "acltype");
      if (type.starts_with("unsubscribe")) {
        if (!json_is_true(member_of(acl, "allow")))
          warnings_.insert("clients may always unsubscribe");
      } else if (std::ranges::none_of(kAclTypes,
                                      [&](const auto& one) { return one.first == type; })) {
        return Error{"the acltype " + config::escaped(type) + " is unknown"};
      }
    }
    const std::string name = role_name_of(role);
    if (const std::string old = field_of(role, "rolename"); old != name) {
      warnings_.insert("the role " + old + " is named " + name + " here, because " + old +
                       " is built in");
    }
    if (!rules.empty()) with_plain_.insert(name);
    if (!shared.empty()) with_shared_.insert(name);
    const Status kept = keep_role(name, rules);
    return kept ? keep_role(name + kSharedSuffix, shared) : kept;
  }

  Status keep_role(const std::string& name, const std::string& rules) {
    if (rules.empty()) return {};
    if (const auto parsed = auth::parse_role(rules); !parsed) return parsed.error();
    const bool is_new = made_.roles.emplace(name, rules).second;
    return is_new ? Status() : Error{"the name " + config::escaped(name) + " is taken"};
  }

  /// Returns the roles of these clients and groups, with the defaults. Roles without rules are left
  /// out.
  std::vector<std::string> roles_of(const std::vector<const json_t*>& holders) const {
    std::vector<std::string> names;
    std::vector<std::string> plain;
    for (const json_t* holder : holders) {
      std::map<std::pair<json_int_t, std::string>, std::string> ranked;
      for (const json_t* one : items_of(holder, "roles"))
        ranked[{rank_of(one), field_of(one, "rolename")}] = role_name_of(one);
      for (const auto& [rank, name] : ranked) {
        if (with_shared_.contains(name)) names.push_back(name + kSharedSuffix);
        if (with_plain_.contains(name)) plain.push_back(name);
      }
    }
    if (has_shares_) names.push_back(std::string(kDefaultsRole) + kSharedSuffix);
    names.insert(names.end(), plain.begin(), plain.end());
    names.emplace_back(kDefaultsRole);
    return names;
  }

  /// Joins the group's rules in one role, so that the configuration can name it before the import.
  Status add_anonymous(const json_t* file) {
    const std::string name = field_of(file, "anonymousGroup");
    if (name.empty()) return {};
    std::vector<const json_t*> groups = items_of(file, "groups");
    std::erase_if(groups,
                  [&name](const json_t* one) { return field_of(one, "groupname") != name; });
    std::string rules;
    for (const std::string& role : roles_of(groups)) rules += made_.roles.at(role);
    warnings_.insert("the anonymous group applies only with `[auth] anonymous_role = " +
                     config::quoted(kAnonymousRole) +
                     "` on every node; set that before you allow anonymous clients");
    return keep_role(kAnonymousRole, rules);
  }

  void add_client(const json_t* client) {
    const std::string name = field_of(client, "username");
    if (auth::claims_of_login(name).tenant) {
      warnings_.insert("the client " + name + " is left out: a slash in a name chooses a tenant");
      return;
    }
    std::vector<const json_t*> holders = {client};
    for (const auto& [rank, group] : groups_[name]) holders.push_back(group);
    std::string roles;
    for (const std::string& role : roles_of(holders))
      roles.append(roles.empty() ? "" : ",").append(role);
    const auth::Json user(json_pack("{s:s,s:s,s:s,s:s,s:b}", "name", name.c_str(), "hash",
                                    hash_of_client(client).c_str(), "roles", roles.c_str(),
                                    "client_id", field_of(client, "clientid").c_str(), "disabled",
                                    int{json_is_true(member_of(client, "disabled"))}));
    char* const line = json_dumps(user.get(), JSON_COMPACT);
    made_.users.append(line).append("\n");
    std::free(line);
  }

  DynamicSecurity made_;
  bool has_shares_ = false;
  // The imported roles that have plain rules, and those that have rules for shared subscriptions.
  std::set<std::string> with_plain_;
  std::set<std::string> with_shared_;
  std::set<std::string> warnings_;
  /// The groups of each user, ordered by (rank, group name).
  std::map<std::string, std::map<std::pair<json_int_t, std::string>, const json_t*>> groups_;
};

}  // namespace

Result<DynamicSecurity> read_dynamic_security(std::string_view text) {
  const auth::Json file = auth::parse_json(text);
  if (!json_is_array(member_of(file.get(), "clients"))) {
    return Error{
        "not a file of the dynamic security plug-in: it is not JSON, or has no \"clients\""};
  }
  return SecurityReader().read(file.get());
}

}  // namespace skald::mosquitto
