#include "mqtt/setup/secrets.h"

#include <algorithm>
#include <span>

#include "config/base/text.h"
#include "config/keys.h"
#include "mqtt/auth/stored_user.h"

namespace skald::setup {
namespace {

using config::kHidden;
using config::text_in;

constexpr std::string_view kReference = "${secret:";
constexpr std::string_view kAddressKeys[] = {"type",       "url",     "addresses", "tls",
                                             "check_host", "ca_file", "ca_dir",    "sasl"};
// The parameters of URLs, and the properties, that hold no secret and name no file or host.
constexpr std::string_view kOfInfluxdb[] = {
    "db", "rp", "org", "orgID", "bucket", "precision", "no_sync", "consistency", "accept_partial"};
constexpr std::string_view kOfLibpq[] = {
    "application_name", "channel_binding",  "connect_timeout",      "dbname",
    "keepalives",       "keepalives_count", "keepalives_idle",      "keepalives_interval",
    "sslmode",          "tcp_user_timeout", "target_session_attrs", "user"};
constexpr std::string_view kOfKafka[] = {
    "client.id",        "client.rack",        "compression.codec", "compression.level",
    "compression.type", "enable.idempotence", "partitioner",       "request.timeout.ms"};

bool has(std::string_view text, std::string_view part) { return text.find(part) != text.npos; }
bool is_path(std::string_view key) { return key.ends_with("_file") || key.ends_with("_dir"); }
/// `pair` is "name=value" or "name: value".
bool is_listed(std::span<const std::string_view> names, std::string_view pair) {
  return std::ranges::count(names, pair.substr(0, pair.find_first_of("=:"))) > 0;
}

/// A URL, or a bridge's address. Each part has its delimiter, so that they add up to the whole.
struct Url {
  explicit Url(std::string_view text) {
    const auto take = [&text](std::size_t size) {
      std::string part(text.substr(0, size));
      text.remove_prefix(part.size());
      return part;
    };
    scheme = take(has(text, "://") ? text.find("://") + 3 : 0);
    login = take(text.rfind('@') + 1);
    hosts = take(text.find_first_of("/?"));
    path = take(text.find('?'));
    query = text;
  }
  std::vector<std::string_view> parameters() const {
    return pieces_of(std::string_view(query).substr(query.empty() ? 0 : 1), '&');
  }

  std::string scheme, login, hosts, path, query;
};

std::string concealed_url(std::string_view type, std::string_view text) {
  Url url(text);
  const bool is_webhook = type.empty(), is_database = type == "postgresql";
  const auto is_public = [&](std::string_view one) {
    return has(one, kReference) ||
           (is_database ? is_listed(kOfLibpq, one) : !is_webhook && is_listed(kOfInfluxdb, one));
  };
  if (!url.login.empty() && !has(url.login, kReference) && (has(url.login, ":") || !is_database))
    url.login = std::string(kHidden) + "@";
  if (is_webhook && url.path.size() > 1 && !has(url.path, kReference))
    url.path.assign("/").append(kHidden);
  if (!std::ranges::all_of(url.parameters(), is_public)) url.query.assign("?").append(kHidden);
  return url.scheme + url.login + url.hosts + url.path + url.query;
}

bool may_be_secret(const Id& id, std::string_view key) {
  const config::Key* row = id.kind >= Kind::sink ? config::find_key(id.section(), key) : nullptr;
  return row != nullptr && key != "addresses" &&
         (is_path(key) || row->secret != config::Secret::no);
}

/// Requires: may_be_secret().
std::string concealed(const Id& id, const Definition& whole, std::string_view key,
                      const std::string& text) {
  if (is_path(key)) return std::string(kHidden);
  if (key == "url") return concealed_url(text_in(whole, "type"), text);
  if (has(text, kReference) || (key == "properties" && is_listed(kOfKafka, text))) return text;
  return config::concealed(text, config::find_key(id.section(), key)->secret);
}

/// Calls `visit(key, text)` for each text that may be a secret or a path, until one call fails.
Status each_secret(const Id& id, Definition& definition, auto visit) {
  for (auto& [key, value] : definition) {
    if (!may_be_secret(id, key)) continue;
    for (std::string& text : value) {
      if (const Status done = visit(key, text); !done)
        return Error{key + ": " + done.error().message};
    }
  }
  return {};
}

bool has_same_address(const Definition& one, const Definition& other) {
  return std::ranges::none_of(config::differing_keys(one, other),
                              [](const std::string& key) { return is_listed(kAddressKeys, key); });
}

/// Replaces `text` by the one that it conceals, which it takes out of `source`.
bool take_from(const Id& id, Definition& source, const std::string& key, std::string& text) {
  config::DefinitionValue& all = source[key];
  const auto found = std::ranges::find_if(
      all, [&](const std::string& one) { return concealed(id, source, key, one) == text; });
  if (found == all.end()) return false;
  text = *found;
  all.erase(found);
  return true;
}

Status check_url(std::string_view type, const std::string& text) {
  const Url url(text);
  const auto is_plain = [](unsigned char c) {
    return std::isalnum(c) != 0 || std::string_view(".-_:,[]").find(char(c)) != std::string::npos;
  };
  // libpq takes an empty host for the socket of this machine, which trusts the node's user.
  const std::string hosts = "," + url.hosts + ",";
  if (!std::ranges::all_of(hosts, is_plain) || has(hosts, ",,") || has(hosts, ",:"))
    return Error{"must name a host; only a node's file can name a socket"};
  // libpq and its server repeat all but the password in their errors.
  if (type == "postgresql" &&
      has(url.login.substr(0, url.login.find(':') + 1) + url.path + url.query, kReference))
    return Error{"can have a named secret only as its password"};
  for (const std::string_view one : url.parameters()) {
    if (type == "postgresql" && !is_listed(kOfLibpq, one))
      return Error{"has a parameter that only a node's file can set"};
  }
  return {};
}

/// Checks a text that neither the cluster nor the node's file has had.
Status check_new(const Definition& whole, const std::string& key, const std::string& text) {
  if (is_path(key)) return Error{"only a node's file can name a file"};
  if (key == "url") return check_url(text_in(whole, "type"), text);
  if (key == "properties" && (!is_listed(kOfKafka, text) || has(text, kReference)))
    return Error{"a command cannot set " + config::escaped(text.substr(0, text.find(':'))) +
                 "; Skald fixes the options for batches and acks, and only a node's file can set "
                 "the others"};
  if (key == "headers" && lower_case(text).starts_with("host:"))
    return Error{"only a node's file can set Host"};
  return {};
}

/// Each as "host" or "host:port".
std::vector<std::string> hosts_of(Definition definition) {
  std::vector<std::string> all;
  for (const char* key : {"url", "addresses"}) {
    for (const std::string& address : definition[key]) {
      const Url url(address);
      for (const std::string_view one : pieces_of(url.hosts, ',')) all.emplace_back(one);
    }
  }
  return all;
}

Status fill_in(std::string& text, const std::vector<std::string>& hosts,
               const std::vector<config::SecretOptions>& secrets) {
  for (std::size_t at = 0; (at = text.find(kReference, at)) != text.npos;) {
    const std::size_t begin = at + kReference.size();
    const std::string name = text.substr(begin, text.find('}', at) - begin);
    const auto secret = std::ranges::find(secrets, name, &config::SecretOptions::name);
    const auto is_bound = [&secret](const std::string& host) {
      return std::ranges::count(secret->hosts, host) > 0 ||
             std::ranges::count(secret->hosts, host.substr(0, host.rfind(':'))) > 0;
    };
    if (secret == secrets.end() || !std::ranges::all_of(hosts, is_bound))
      return Error{"needs a [[secret]] " + config::quoted(name) + " whose `hosts` has its host"};
    text.replace(at, kReference.size() + name.size() + 1, secret->value);
    at += secret->value.size();
  }
  return {};
}

}  // namespace

Definition concealed(const Id& id, Definition definition) {
  std::ignore = each_secret(id, definition, [&](const std::string& key, std::string& text) {
    text = concealed(id, definition, key, text);
    return Status();
  });
  return definition;
}

bool has_own_address(const Id& id, const Definition& stored, const State& own) {
  return own && has_same_address(stored, concealed(id, *own));
}

Result<Definition> admitted(const Id& id, Definition wanted, const State& present,
                            const State& own) {
  Definition old = present.value_or(Definition{});
  Definition mine = own && has_same_address(wanted, *own) ? *own : Definition{};
  std::string kept;
  Status done = each_secret(id, wanted, [&](const std::string& key, std::string& text) -> Status {
    const std::string hidden = concealed(id, wanted, key, text);
    if (std::ranges::count(mine[key], text) > 0) {
      text = hidden;
    } else if (text == hidden && has(text, kHidden)) {
      if (!old[key].empty()) kept = key;
      if (!take_from(id, old, key, text) && present && !has_own_address(id, wanted, own))
        return Error{"is hidden, but the cluster has no such secret to keep; give it in full"};
    } else if (has(text, kHidden)) {
      return Error{"has both a hidden and a new secret; give all of it"};
    } else if (std::ranges::count(old[key], text) == 0) {
      return check_new(wanted, key, text);
    }
    return {};
  });
  if (done && !kept.empty() && !has_same_address(wanted, *present))
    done = Error{kept + ": a new address needs it again"};
  if (!done) return Error{id.title() + ": " + done.error().message};
  return wanted;
}

bool moves_secret(const Id& id, const Definition& before, const Definition& after) {
  return !has_same_address(before, after) && after != concealed(id, after);
}

Result<Definition> revealed(const Id& id, Definition stored, const State& own,
                            const std::vector<config::SecretOptions>& secrets) {
  Definition mine = has_own_address(id, stored, own) ? *own : Definition{};
  const std::vector<std::string> hosts = hosts_of(stored);
  const Status done =
      each_secret(id, stored, [&](const std::string& key, std::string& text) -> Status {
        if (has(text, kHidden) && !take_from(id, mine, key, text))
          return Error{
              "is hidden; give it by a command, or in a node's file with the same address"};
        return fill_in(text, hosts, secrets);
      });
  if (!done) return done.error();
  if (hosts_of(stored) != hosts || !config::checked(id, stored))
    return Error{"a [[secret]] has characters that do not fit into its place"};
  return stored;
}

}  // namespace skald::setup
