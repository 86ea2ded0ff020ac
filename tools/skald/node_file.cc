#include "tools/skald/node_file.h"

#include <spdlog/fmt/fmt.h>

#include <cstdlib>
#include <sstream>

#include "config/keys.h"

namespace skald::tools {
namespace {

constexpr const char* kSingleNodeText = R"([node]
name = "{name}"
data_dir = "{data}"

# A client needs a certificate from `skald cert --device`, which gives it its user name.
# It is refused until the role exists: `skald ctl apply set-up.toml`.
[[listener]]
bind = "{bind}"
port = {port}
protocol = "tls"
certificate_file = "{home}/server.pem"
key_file = "{home}/server.key"
client_certificate = "required"
client_ca_file = "{home}/clients-authority.pem"
revoked_file = "{home}/clients-revoked.pem"
user_from = "common_name"
default_role = "device"

[auth]
default_role = "none"

[admin]
bind = "{bind}"
port = {admin}
certificate_file = "{home}/server.pem"
key_file = "{home}/server.key"
public_metrics = false
tokens = {tokens}

# Add a `command` that sends each backup to another machine.
[backup]
directory = "{backups}"
)";

constexpr const char* kLoginListenerText = R"(
# For {clients}. A client needs a user with a role: `skald ctl user add`.
[[listener]]
bind = "{bind}"
port = {port}
protocol = "{protocol}"
certificate_file = "{home}/server.pem"
key_file = "{home}/server.key"
)";

constexpr const char* kClusterTableText = R"(
[cluster]
env = {env}
host = "{host}"
bind = "{bind}"
port = {port}
seed_endpoints = {seeds}
certificate_file = "{home}/node.pem"
key_file = "{home}/node.key"
authority_file = "{home}/authority.pem"
revoked_file = "{home}/revoked.pem"
)";

constexpr std::size_t kInitClusterPort = 7883;

/// Where the node finds its files, as it stands within a TOML string.
std::string home_of(const NodeFile& node) {
  const std::string folder = config::quoted(node.is_local() ? node.folder : "/etc/skald");
  return folder.substr(1, folder.size() - 2);
}

std::string bind_of(const NodeFile& node) {
  if (node.is_local()) return "127.0.0.1";
  return !node.host.contains(':') ? "0.0.0.0" : "::";
}

std::string cluster_host_of(const NodeFile& node) {
  return node.is_local() ? "127.0.0.1" : node.host;
}

template <class... Arguments>
void add_table(NodeFile& node, const char* model, std::size_t port, const Arguments&... more) {
  node.text +=
      fmt::format(fmt::runtime(model), fmt::arg("home", home_of(node)),
                  fmt::arg("bind", bind_of(node)), fmt::arg("port", port + node.shift), more...);
}

void replace_each(std::string& text, const std::string& old, const std::string& fresh) {
  for (std::size_t at = 0; (at = text.find(old, at)) != text.npos; at += fresh.size())
    text.replace(at, old.size(), fresh);
}

}  // namespace

const char* const kSetUpFile =
    R"(# The cluster's definitions. Keep this file in Git, and run
# `skald ctl apply set-up.toml` after each change.
# Add roles, tenants, queues, streams, sinks and bridges here.

# The role of each client with a certificate, unless it has a user with other roles.
[[role]]
name = "device"
rules = ["allow client-id %u", "allow publish devices/%u/#", "allow subscribe commands/%u/#"]

[backup]
at = "00:00"  # UTC
keep = 7
)";

std::string bracketed(const std::string& host) {
  return !host.contains(':') ? host : "[" + host + "]";
}

std::string NodeFile::seed() const {
  return bracketed(cluster_host_of(*this)) + ":" + std::to_string(kInitClusterPort + shift);
}

void NodeFile::begin(const std::vector<std::string>& tokens) {
  using fmt::arg;
  add_table(*this, kSingleNodeText, 8883, arg("name", name), arg("admin", 9883 + shift),
            arg("data", is_local() ? home_of(*this) + "/data" : "/var/lib/skald"),
            arg("backups", is_local() ? home_of(*this) + "/backups" : "/var/backups/skald"),
            arg("tokens", config::list_text(tokens)));
}

void NodeFile::copy(const NodeFile& model) {
  std::istringstream lines(model.text);
  std::string table;
  for (std::string line; std::getline(lines, line);) {
    std::string word;  // the key, or the heading of a table
    std::istringstream(line.substr(0, line.find_first_of("=#"))) >> word;
    if (word.starts_with('[')) table = word;
    const std::string key = table + word;
    if (table == "[[role]]" || key == "[node]zone" || key == "[node]role" ||
        key == "[node]public_address" || key == "[cluster]bootstrap") {
      continue;
    }
    if (key == "[node]name") line = "name = " + config::quoted(name);
    if (key == "[cluster]host") line = "host = " + config::quoted(cluster_host_of(*this));
    if (word == "port" && is_local()) {
      const long port = std::strtol(line.c_str() + line.find('=') + 1, nullptr, 10);
      if (port != 0) line = "port = " + std::to_string(port + 1);
    }
    text += line + "\n";
  }
  replace_each(text, home_of(model) + "/", home_of(*this) + "/");
  for (const std::string& address : {bind_of(model), model.host})
    replace_each(text, "bind = " + config::quoted(address),
                 "bind = " + config::quoted(address == model.host ? host : bind_of(*this)));
}

void NodeFile::add_cluster(const std::string& env, const std::vector<std::string>& seeds) {
  add_table(*this, kClusterTableText, kInitClusterPort, fmt::arg("env", config::quoted(env)),
            fmt::arg("host", cluster_host_of(*this)), fmt::arg("seeds", config::list_text(seeds)));
}

void NodeFile::add_password_listener() {
  add_table(*this, kLoginListenerText, 8983, fmt::arg("clients", "passwords"),
            fmt::arg("protocol", "tls"));
}

void NodeFile::add_browser_listener() {
  add_table(*this, kLoginListenerText, 8443, fmt::arg("clients", "browsers"),
            fmt::arg("protocol", "wss"));
}

}  // namespace skald::tools
