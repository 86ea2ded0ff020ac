#include "config/mosquitto/logins.h"

#include <algorithm>

namespace skald::config::mosquitto {
namespace {

std::string rest_of(const OldListener& listener, std::string_view name) {
  const Line* line = find_line(listener.options, name);
  return line == nullptr ? "" : line->rest;
}

/// The value of `anonymous` that admits the same clients as Mosquitto, without granting extra
/// rights.
std::string anonymous_of(const AccountFiles& files, const OldLogins& listener) {
  if (!listener.anonymous) return {};
  if (listener.is_free() && !(files.acl_file + files.database).empty()) return "unrestricted";
  return listener.password_file == files.password_file ? "allow" : "always";
}

}  // namespace

OldLogins logins_of(const OldBroker& broker, const OldListener& listener, bool first_version) {
  OldLogins logins;
  logins.password_file = rest_of(listener, "password_file");
  logins.acl_file = rest_of(listener, "acl_file");
  if (listener.go_auth) logins.database = listener.go_auth->keys.text();
  const bool tls = listener.options.contains("psk_hint") ||
                   (listener.options.contains("certfile") && listener.options.contains("keyfile"));
  logins.certified = tls && is_on(find_line(listener.options, "use_identity_as_username"));
  if (logins.certified) {
    logins.password_file.clear();
    return logins;
  }
  if (listener.go_auth) return logins;  // it refuses clients without a name
  const Line* told = find_line(listener.options, "listener_allow_anonymous");
  if (told == nullptr) told = find_line(listener.options, "allow_anonymous");
  const bool has_users = !logins.password_file.empty() || listener.options.contains("psk_file");
  const bool by_default = broker.local_only || (first_version && !has_users);
  logins.anonymous = told == nullptr ? by_default : is_on(told);
  return logins;
}

AccountFiles files_of(std::vector<OldLogins> listeners) {
  AccountFiles files;
  for (const OldLogins& one : listeners) {
    if (files.database.empty()) files.database = one.database;
  }
  std::erase_if(listeners, [&](const OldLogins& one) { return one.database != files.database; });
  for (const OldLogins& one : listeners) {
    if (files.acl_file.empty()) files.acl_file = one.acl_file;
  }
  // Skald supports only one password file. Prefer the file of a listener that restricts access. A
  // listener that lets anonymous clients do everything (is_free) can do without its file.
  for (const bool of_free : {false, true}) {
    for (const OldLogins& one : listeners) {
      const bool fits = one.acl_file == files.acl_file || (one.acl_file.empty() && !of_free);
      if (files.password_file.empty() && one.is_free() == of_free && fits) {
        files.password_file = one.password_file;
      }
    }
  }
  return files;
}

std::string conflict(const AccountFiles& files, const OldLogins& listener) {
  const auto other = [](std::string_view kind, const std::string& own, const std::string& shared) {
    return "its " + std::string(kind) + " is " + own + ", and Skald has one for all listeners, " +
           shared + "; import it from a file of its own, for a node of its own";
  };
  if (listener.database != files.database && !listener.is_free()) {
    return "another listener has a database that this one lacks, and Skald has one for all "
           "listeners; import it from a file of its own, for a node of its own";
  }
  if (!listener.acl_file.empty() && listener.acl_file != files.acl_file) {
    return other("ACL file", listener.acl_file, files.acl_file);
  }
  const bool needs_passwords = !listener.password_file.empty() && !listener.is_free();
  if (needs_passwords && listener.password_file != files.password_file) {
    return other("password file", listener.password_file, files.password_file);
  }
  return {};
}

AnonymousKeys anonymous_keys(const OldBroker& broker, const AccountFiles& files,
                             const std::vector<OldLogins>& listeners) {
  AnonymousKeys keys{.of_listener = std::vector<std::string>(listeners.size())};
  const auto alike = [&files](const OldLogins& one) {
    return one.certified || anonymous_of(files, one) == "allow";
  };
  const auto is_anonymous = [](const OldLogins& one) { return one.anonymous; };
  if (std::none_of(listeners.begin(), listeners.end(), is_anonymous)) return keys;
  if (broker.local_only && files.password_file.empty()) return keys;  // this is Skald's default
  // Use `[mqtt] allow_anonymous` if all listeners agree. Avoid it for a local-only broker, because
  // it would also admit anonymous clients on public listeners that are added later.
  keys.everywhere = !broker.local_only && std::all_of(listeners.begin(), listeners.end(), alike);
  for (std::size_t i = 0; i < listeners.size() && !keys.everywhere; ++i) {
    keys.of_listener[i] = anonymous_of(files, listeners[i]);
  }
  return keys;
}

}  // namespace skald::config::mosquitto
