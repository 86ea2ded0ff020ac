#include "tools/skald/init.h"

#include <spdlog/fmt/fmt.h>
#include <sys/stat.h>

#include <algorithm>
#include <cctype>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <map>

#include "actors/api/token_hash.h"
#include "config/keys.h"
#include "config/load.h"
#include "tools/skald/authority_folder.h"
#include "tools/skald/certificates.h"
#include "tools/skald/token.h"

namespace skald::tools {
namespace {

constexpr const char* kInitNodeText = R"([node]
name = "{name}"
data_dir = "{data}"

# A client needs a certificate from `skald cert --device`, which gives it its user name.
[[listener]]
bind = "{bind}"
port = {mqtt}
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

[[role]]
name = "device"
rules = ["allow client-id %u", "allow publish devices/%u/#", "allow subscribe commands/%u/#"]

[admin]
bind = "{bind}"
port = {admin}
certificate_file = "{home}/server.pem"
key_file = "{home}/server.key"
public_metrics = false
tokens = ["admin operate {hash}"]

# Add a `command` that sends each backup to another machine.
[backup]
directory = "{backups}"
)";

constexpr const char* kInitClusterText = R"(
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

constexpr const char* kInitMachinesText =
    R"(Copy the files in each node's folder to /etc/skald on its machine. There, as root:
  chown -R root:skald /etc/skald && chmod -R g+rX /etc/skald
  install -d -o skald -g skald -m 700 /var/backups/skald
  systemctl edit skald    # add ReadWritePaths=/var/backups/skald under [Service]
  systemctl restart --no-block skald
)";

constexpr const char* kInitNextText = R"(
Look at the nodes. The page is at the same address, and takes the same token:
  export SKALD_URL=https://{0}:9883 SKALD_TOKEN=$(cat admin.token)
  export SKALD_CA_FILE=$PWD/certificates/clients/authority.pem
  skald ctl status

Connect a device:
  skald cert --device meter-7
  mosquitto_pub -h {1} -p 8883 --cafile "$SKALD_CA_FILE" -i meter-7 \
    --cert certificates/clients/meter-7.pem --key certificates/clients/meter-7.key \
    -q 1 -t devices/meter-7/power -m 230

Keep admin.token and all *.key files secret, and out of Git.
)";

/// Makes all files in memory first, so that a wrong argument leaves nothing behind.
class FirstSetUp {
 public:
  explicit FirstSetUp(const InitArguments& arguments) : arguments_(arguments) {}

  Status make() {
    std::error_code error;
    root_ = std::filesystem::absolute(arguments_.directory, error).lexically_normal();
    if (error) return Error{arguments_.directory + ": " + error.message()};
    for (const std::string& word : arguments_.nodes) {
      if (Status read = read_node(word); !read) return read;
    }
    if (token_.empty()) return Error{"cannot get random bytes"};
    files_["admin.token"] = token_ + "\n";
    const auto cluster = make_cluster_authority(arguments_.env), clients = make_client_authority();
    Status done = add_authority("certificates/", "", cluster);
    if (done) done = add_authority("certificates/clients/", "clients-", clients);
    for (const Node& node : nodes_) {
      if (done) done = add_configuration(node);
      if (done)
        done = add(node.name + "/server",
                   make_server_certificate(*clients, {node.public_host()}, days_));
      if (done)
        done = add(node.name + "/node",
                   make_node_certificate(*cluster, arguments_.env, node.name, days_));
    }
    return done;
  }

  Status write() const {
    for (const auto& [name, text] : files_) {
      const std::string top = root_ / name.substr(0, name.find('/'));
      if (struct stat found{}; lstat(top.c_str(), &found) == 0)
        return Error{top + " is there already, so nothing is written; name another --dir"};
    }
    for (const auto& [name, text] : files_) {
      const std::filesystem::path path = root_ / name;
      for (const std::filesystem::path& folder : {root_, path.parent_path()}) {
        if (mkdir(folder.c_str(), 0700) != 0 && errno != EEXIST)
          return Error{folder.string() + ": " + std::strerror(errno)};
      }
      if (Status written = write_new(path, text, name.ends_with(".pem") ? 0644 : 0600); !written)
        return written;
    }
    return {};
  }

  std::string next_steps() const {
    const Node& first = nodes_.front();
    std::string text = "The set-up is in " + config::escaped(root_.string()) + "; go on there.\n\n";
    text += first.is_local() ? "Start the nodes:\n" : kInitMachinesText;
    for (const Node& node : nodes_) {
      if (node.is_local())
        text += fmt::format("  skald node --config {0}/skald.toml 2>>{0}.log &\n", node.name);
    }
    return text + fmt::format(fmt::runtime(kInitNextText), bracketed(first.public_host()),
                              first.public_host());
  }

 private:
  struct Node {
    std::string name;
    std::string host;       // empty: this machine
    std::size_t shift = 0;  // added to the ports, because nodes on this machine share its address

    bool is_local() const { return host.empty(); }
    std::string public_host() const { return is_local() ? "localhost" : host; }
    std::string cluster_host() const { return is_local() ? "127.0.0.1" : host; }
    std::size_t cluster_port() const { return 7883 + shift; }
  };

  static std::string bracketed(const std::string& host) {
    return host.find(':') == host.npos ? host : "[" + host + "]";
  }
  static bool is_word(const std::string& text, std::string_view marks) {
    return !text.empty() && std::ranges::all_of(text, [marks](char c) {
      return std::isalnum(static_cast<unsigned char>(c)) != 0 || marks.find(c) != marks.npos;
    });
  }

  Status read_node(const std::string& word) {
    const std::size_t equals = word.find('=');
    const bool has_host = equals != word.npos;
    const Node node{word.substr(0, equals), has_host ? word.substr(equals + 1) : "",
                    has_host ? 0 : nodes_.size()};
    if (word.find_first_not_of("0123456789") == word.npos)
      return Error{word + ": name the nodes, as in `skald init node1 node2 node3`"};
    if (!is_word(node.name, "-_") || node.name == "certificates" ||
        (has_host && !is_word(node.host, "-_.:")) || std::ranges::count(node.host, ':') == 1)
      return Error{
          word +
          ": must be NAME or NAME=HOST, without a port; a name has letters, digits, - and _"};
    for (const Node& other : nodes_) {
      if (other.is_local() == has_host) return Error{word + ": give all nodes a host, or none"};
      if (other.name == node.name || (has_host && other.host == node.host))
        return Error{word + ": another node has this name or host"};
    }
    nodes_.push_back(node);
    seeds_.push_back(bracketed(node.cluster_host()) + ":" + std::to_string(node.cluster_port()));
    return {};
  }

  Status add(const std::string& name, const Result<Certificate>& made) {
    if (!made) return Error{name + ".pem: " + made.error().message};
    files_[name + ".pem"] = made->certificate;
    files_[name + ".key"] = made->key;
    return {};
  }

  /// Each node gets copies of the public files, whose names begin with `prefix`.
  Status add_authority(const std::string& folder, const char* prefix,
                       const Result<Certificate>& made) {
    if (Status added = add(folder + "authority", made); !added) return added;
    const Result<std::string> list = make_revocation_list(*made, {}, {});
    if (!list) return list.error();
    files_[folder + "revoked.pem"] = *list;
    for (const Node& node : nodes_) {
      files_[node.name + "/" + prefix + "authority.pem"] = made->certificate;
      files_[node.name + "/" + prefix + "revoked.pem"] = *list;
    }
    return {};
  }

  Status add_configuration(const Node& node) {
    using fmt::arg;
    const bool is_local = node.is_local();
    const std::string folder = config::quoted((root_ / node.name).string());
    const std::string home = is_local ? folder.substr(1, folder.size() - 2) : "/etc/skald";
    const char* const any = node.host.find(':') == std::string::npos ? "0.0.0.0" : "::";
    const std::string model =
        std::string(kInitNodeText) + (nodes_.size() > 1 ? kInitClusterText : "");
    config::LoadRequest request;
    request.file.emplace();
    request.file->name = node.name + "/skald.toml";
    request.file->text = files_[request.file->name] =
        fmt::format(fmt::runtime(model), arg("name", node.name), arg("home", home),
                    arg("data", is_local ? home + "/data" : "/var/lib/skald"),
                    arg("backups", is_local ? home + "/backups" : "/var/backups/skald"),
                    arg("bind", is_local ? "127.0.0.1" : any), arg("mqtt", 8883 + node.shift),
                    arg("admin", 9883 + node.shift), arg("hash", api::hash_of(token_)),
                    arg("env", config::quoted(arguments_.env)), arg("host", node.cluster_host()),
                    arg("port", node.cluster_port()), arg("seeds", config::list_text(seeds_)));
    const auto loaded = config::load(request);
    return loaded ? Status() : Status(loaded.error());
  }

  const InitArguments& arguments_;
  const int days_ = kCertificateDays;
  const std::string token_ = new_token_secret();
  std::filesystem::path root_;
  std::vector<Node> nodes_;
  std::vector<std::string> seeds_;
  std::map<std::string, std::string> files_;  // by their path below root_
};

}  // namespace

CLI::App* add_init_command(CLI::App& app, InitArguments& arguments) {
  CLI::App* init = app.add_subcommand("init", "write a safe set-up for one node or several");
  init->add_option("--dir", arguments.directory, "directory for the files")->capture_default_str();
  init->add_option("--env", arguments.env, "name of the cluster")->capture_default_str();
  init->add_option("node", arguments.nodes,
                   "NAME for each node on this machine, or NAME=HOST for each on its own")
      ->capture_default_str();
  return init;
}

int run_init(const InitArguments& arguments) {
  FirstSetUp set_up(arguments);
  Status done = set_up.make();
  if (done) done = set_up.write();
  if (!done) {
    std::fprintf(stderr, "skald init: %s\n", config::escaped_lines(done.error().message).c_str());
    return 1;
  }
  std::fputs(set_up.next_steps().c_str(), stdout);
  return 0;
}

}  // namespace skald::tools
