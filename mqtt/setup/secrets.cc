#include "mqtt/setup/secrets.h"

#include <algorithm>
#include <span>

#include "config/base/text.h"
#include "config/bridges.h"
#include "config/keys.h"
#include "config/url.h"

namespace skald::setup {
namespace {

using config::kHidden;
using config::text_in;

constexpr std::string_view kReference = "${secret:";
constexpr std::string_view kAddressKeys[] = {"type",       "url",         "addresses", "tls",
                                             "check_host", "ca_file",     "ca_dir",    "sasl",
                                             "psk",        "psk_identity"};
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

bool is_path(std::string_view key) { return key.ends_with("_file") || key.ends_with("_dir"); }
/// `pair` is "name=value" or "name: value".
bool is_listed(std::span<const std::string_view> names, std::string_view pair) {
  return std::ranges::count(names, pair.substr(0, pair.find_first_of("=:"))) > 0;
}

/// Works on the text, because it must also take a URL that is malformed or already concealed. The
/// result is stored, and compared with that of other releases. It never decides about a host.
std::string concealed_url(std::string_view type, std::string_view text) {
  const auto take = [&text](std::size_t size) {
    std::string part(text.substr(0, size));
    text.remove_prefix(part.size());
    return part;
  };
  const std::string scheme = take(text.contains("://") ? text.find("://") + 3 : 0);
  std::string login = take(text.rfind('@') + 1);
  const std::string hosts = take(text.find_first_of("/?"));
  std::string path = take(text.find('?'));
  const std::string before_query = take(1);
  const bool is_webhook = type.empty(), is_database = type == "postgresql";
  const auto is_public = [&](std::string_view one) {
    return one.contains(kReference) ||
           (is_database ? is_listed(kOfLibpq, one) : !is_webhook && is_listed(kOfInfluxdb, one));
  };
  if (!login.empty() && !login.contains(kReference) && (login.contains(":") || !is_database))
    login = std::string(kHidden) + "@";
  if (is_webhook && path.size() > 1 && !path.contains(kReference)) path.assign("/").append(kHidden);
  if (!std::ranges::all_of(pieces_of(text, '&'), is_public)) text = kHidden;
  return scheme + login + hosts + path + before_query + std::string(text);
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
  if (text.contains(kReference) || (key == "properties" && is_listed(kOfKafka, text))) return text;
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
  const std::optional<config::Url> url = config::parse_url(text);
  if (!url) return Error{"is malformed, or has a parameter that only a node's file can set"};
  // libpq takes an empty host for the socket of this machine, which trusts the node's user.
  if (!std::ranges::all_of(url->hosts, config::is_host, &config::Endpoint::host))
    return Error{"must name a host; only a node's file can name a socket"};
  if (type != "postgresql") return {};
  // libpq reports these three also for the parts before the query. In the query, `export` would
  // hide them.
  constexpr std::string_view kBeforeQuery[] = {"host", "port", "password"};
  const bool hides_query = concealed_url(type, text).ends_with("?" + std::string(kHidden));
  for (const auto& [name, value] : url->parameters) {
    // libpq and its server repeat all but the password in their errors. In a user name, libpq
    // splits a reference at its colon.
    if (name != "password" && value.contains(kReference.substr(0, kReference.size() - 1)))
      return Error{"can have a named secret only as its password"};
    if (hides_query || !(is_listed(kOfLibpq, name) || is_listed(kBeforeQuery, name)))
      return Error{"has a parameter that only a node's file can set"};
  }
  return {};
}

/// Checks a text that neither the cluster nor the node's file has had.
Status check_new(const Definition& whole, const std::string& key, const std::string& text) {
  if (is_path(key)) return Error{"only a node's file can name a file"};
  if (key == "url") return check_url(text_in(whole, "type"), text);
  if (key == "properties" && (!is_listed(kOfKafka, text) || text.contains(kReference)))
    return Error{"a command cannot set " + config::escaped(text.substr(0, text.find(':'))) +
                 "; Skald fixes the options for batches and acks, and only a node's file can set "
                 "the others"};
  if (key == "headers" && lower_case(text).starts_with("host:"))
    return Error{"only a node's file can set Host"};
  return {};
}

/// The hosts to which the sink or bridge connects, by the parser that its connection uses. Empty if
/// an address is malformed.
std::vector<config::Endpoint> hosts_of(Definition definition) {
  const std::string url(text_in(definition, "url"));
  if (!url.empty()) return config::parse_url(url).value_or(config::Url{}).hosts;
  std::vector<config::Endpoint> all;
  for (const std::string& text : definition["addresses"]) {
    const auto address = config::parse_bridge_address(text, text_in(definition, "tls") == "true");
    if (!address) return {};
    all.push_back(address->endpoint);
  }
  return all;
}

bool may_go_to(const config::SecretOptions& secret, const std::vector<config::Endpoint>& hosts) {
  return !hosts.empty() && std::ranges::all_of(hosts, [&secret](const config::Endpoint& host) {
    const std::string with_port = config::to_string(host);
    return std::ranges::count(secret.hosts, with_port) > 0 ||
           std::ranges::count(secret.hosts, with_port.substr(0, with_port.rfind(':'))) > 0;
  });
}

Status fill_in(std::string& text, const std::vector<config::Endpoint>& hosts,
               const std::vector<config::SecretOptions>& secrets) {
  for (std::size_t at = 0; (at = text.find(kReference, at)) != text.npos;) {
    const std::size_t begin = at + kReference.size();
    const std::string name = text.substr(begin, text.find('}', at) - begin);
    const auto secret = std::ranges::find(secrets, name, &config::SecretOptions::name);
    if (secret == secrets.end() || !may_go_to(*secret, hosts))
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
    } else if (text == hidden && text.contains(kHidden)) {
      if (!old[key].empty()) kept = key;
      if (!take_from(id, old, key, text) && present && !has_own_address(id, wanted, own))
        return Error{"is hidden, but the cluster has no such secret to keep; give it in full"};
    } else if (text.contains(kHidden)) {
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

Keys assume_secrets(const Id& id, Definition& present, Definition wanted) {
  const Definition shown = present = concealed(id, std::move(present));
  std::ignore = each_secret(id, present, [&](const std::string& key, std::string& text) {
    take_from(id, wanted, key, text);
    return Status();
  });
  return config::differing_keys(shown, present);
}

bool moves_secret(const Id& id, const Definition& before, const Definition& after) {
  return !has_same_address(before, after) && after != concealed(id, after);
}

Result<Definition> revealed(const Id& id, Definition stored, const State& own,
                            const std::vector<config::SecretOptions>& secrets) {
  Definition mine = has_own_address(id, stored, own) ? *own : Definition{};
  Status done = each_secret(id, stored, [&](const std::string& key, std::string& text) -> Status {
    if (!text.contains(kHidden) || take_from(id, mine, key, text)) return {};
    return Error{"is hidden; give it by a command, or in a node's file with the same address"};
  });
  SKALD_RETURN_IF_ERROR(done);
  const std::vector<config::Endpoint> hosts = hosts_of(stored);
  done = each_secret(id, stored, [&](const std::string&, std::string& text) {
    return fill_in(text, hosts, secrets);
  });
  SKALD_RETURN_IF_ERROR(done);
  if (hosts_of(stored) != hosts || !config::checked(id, stored))
    return Error{"a [[secret]] has characters that do not fit into its place"};
  return stored;
}

}  // namespace skald::setup
