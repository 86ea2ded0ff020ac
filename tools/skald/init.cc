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
#include <optional>

#include "config/file.h"
#include "config/keys.h"
#include "config/load.h"
#include "mqtt/operations/api/token_hash.h"
#include "tools/skald/authority_folder.h"
#include "tools/skald/certificates.h"
#include "tools/skald/complaints.h"
#include "tools/skald/files.h"
#include "tools/skald/node_file.h"
#include "tools/skald/token.h"

namespace skald::tools {
namespace {

constexpr const char* kInitMachinesText =
    R"(Copy the files in each new node's folder to /etc/skald on its machine. There, as root:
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

When they are ready, apply the set-up. Until then, devices are refused:
  skald ctl apply set-up.toml

Connect a device:
  skald cert --device meter-7
  mosquitto_pub -h {1} -p 8883 --cafile "$SKALD_CA_FILE" -i meter-7 \
    --cert certificates/clients/meter-7.pem --key certificates/clients/meter-7.key \
    -q 1 -t devices/meter-7/power -m 230

Keep set-up.toml in Git. Keep all *.token and *.key files secret, and out of Git.
)";

Result<config::Options> options_in(const NodeFile& node) {
  config::LoadRequest request;
  request.file = {node.name + "/skald.toml", node.text};
  const auto loaded = config::load(request);
  SKALD_RETURN_IF_ERROR(loaded);
  return loaded->options;
}

bool is_init_word(const std::string& text, std::string_view marks) {
  return !text.empty() && std::ranges::all_of(text, [marks](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0 || marks.contains(c);
  });
}

bool is_init_host(const std::string& text) {
  return is_init_word(text, "-_.:") && std::ranges::count(text, ':') != 1;
}

/// Makes all files in memory first, so that a wrong argument changes nothing. The folder itself is
/// the only record of the set-up, so an operator's edits count.
class InitFolder {
 public:
  explicit InitFolder(const InitArguments& arguments) : arguments_(arguments) {}

  Status make() {
    std::error_code error;
    root_ = std::filesystem::absolute(arguments_.directory, error).lexically_normal();
    if (error) return Error{arguments_.directory + ": " + error.message()};
    Status done = arguments_.add ? read_folder() : begin();
    const bool is_default = arguments_.nodes.empty() && !arguments_.add;
    for (const std::string& word : is_default ? Words{"node1"} : arguments_.nodes) {
      if (done) done = add_node(word);
    }
    for (Node& node : nodes_) {
      if (done) done = complete(node);
      if (done) done = node.is_new() ? certify(node) : add_names(node);
    }
    return done;
  }

  Status write() const {
    for (const auto& [name, text] : new_files_) {
      const std::string top = root_ / name.substr(0, name.find('/'));
      if (struct stat found{}; lstat(top.c_str(), &found) == 0) {
        return Error{top + " is there already, so nothing is written" +
                     (arguments_.add ? "" : "; name another --dir, or extend this one by --add")};
      }
    }
    for (const auto& [name, text] : new_files_) {
      const std::filesystem::path path = root_ / name;
      for (const std::filesystem::path& folder : {root_, path.parent_path()}) {
        if (mkdir(folder.c_str(), 0700) != 0 && errno != EEXIST)
          return Error{folder.string() + ": " + std::strerror(errno)};
      }
      const bool is_public = name.ends_with(".pem") || name == "set-up.toml";
      SKALD_RETURN_IF_ERROR(write_new(path, text, is_public ? 0644 : 0600));
    }
    for (const auto& [name, text] : changed_files_) {
      SKALD_RETURN_IF_ERROR(replace_file(root_ / name, text, 0600));
    }
    return {};
  }

  std::string next_steps() const {
    const Node& first = nodes_.front();
    if (new_files_.empty() && changed_files_.empty()) return "The set-up has all that already.\n";
    std::string text = "The set-up is in " + config::escaped(root_.string()) +
                       ". Run the commands below, and `skald cert`, in that folder.\n\n";
    for (const auto& [name, ignored] : changed_files_) {
      text += name + " has changed: " +
              (first.is_local() ? "" : "copy it over the one in /etc/skald, and ") +
              (name.ends_with(".pem") || !founds_cluster_ ? "the node reloads it\n"
                                                          : "restart the node\n");
    }
    if (!new_files_.empty()) text += first.is_local() ? "Start the nodes:\n" : kInitMachinesText;
    for (const Node& node : nodes_) {
      if (node.is_new() && node.is_local())
        text += fmt::format("  skald node --config {0}/skald.toml 2>>{0}.log &\n", node.name);
    }
    if (!arguments_.add) {
      text += fmt::format(fmt::runtime(kInitNextText), bracketed(first.public_host()),
                          first.public_host());
    }
    return text + notes_;
  }

 private:
  using Words = std::vector<std::string>;
  struct Node : NodeFile {
    std::string old_text;
    std::string old_certificate;  // of its listeners
    bool is_new() const { return old_text.empty(); }
  };
  struct Issuer {
    Certificate signer;
    std::string chain;  // follows each certificate in its file
    std::string authorities, lists;
  };

  Status begin() {
    for (const auto& [file, entry] :
         {std::pair{"admin.token", "admin operate "}, {"metrics.token", "metrics read "}}) {
      const std::string token = new_token_secret();
      if (token.empty()) return Error{"cannot get random bytes"};
      new_files_[file] = token + "\n";
      tokens_.push_back(entry + api::hash_of(token));
    }
    new_files_["set-up.toml"] = kSetUpFile;
    env_ = arguments_.env;
    const Status made = add_authority("certificates/", make_cluster_authority(env_), cluster_);
    return made ? add_authority("certificates/clients/", make_client_authority(), clients_) : made;
  }

  Status add_authority(const std::string& folder, const Result<Certificate>& made, Issuer& issuer) {
    SKALD_RETURN_IF_ERROR(add(folder + "authority", made));
    const Result<std::string> list = make_revocation_list(*made, {}, {});
    SKALD_RETURN_IF_ERROR(list);
    issuer = {*made, "", made->certificate, new_files_[folder + "revoked.pem"] = *list};
    return {};
  }

  Status read_folder() {
    if (arguments_.nodes.empty() && arguments_.names.empty() && !arguments_.passwords &&
        !arguments_.browsers) {
      return Error{"--add needs a node, --name, --passwords or --browsers"};
    }
    std::error_code error;
    std::map<std::pair<std::uint16_t, std::string>, Node> found;  // by admin port and name
    for (const auto& entry : std::filesystem::directory_iterator(root_, error)) {
      if (!std::filesystem::exists(entry.path() / "node.pem", error)) continue;
      Node node;
      const Result<std::uint16_t> port = read_node(entry.path(), node);
      SKALD_RETURN_IF_ERROR(port);
      found[{*port, node.name}] = node;
    }
    if (found.empty())
      return Error{root_.string() + " has no node from `skald init`; name its folder by --dir"};
    for (const auto& [order, node] : found) {
      nodes_.push_back(node);
      if (node.is_local()) nodes_.back().shift = nodes_.size() - 1;
    }
    const Status read = read_authority(AuthorityFolder::Of::nodes, cluster_);
    return read ? read_authority(AuthorityFolder::Of::clients, clients_) : read;
  }

  /// Returns the node's admin port.
  Result<std::uint16_t> read_node(const std::filesystem::path& folder, Node& node) {
    node.name = folder.filename();
    const auto file = config::read_config_file(folder / "skald.toml");
    SKALD_RETURN_IF_ERROR(file);
    node.text = node.old_text = file->text;
    const auto options = options_in(node);
    SKALD_RETURN_IF_ERROR(options);
    const auto certificate = config::read_config_file(folder / "server.pem");
    SKALD_RETURN_IF_ERROR(certificate);
    const auto facts = facts_of(node.old_certificate = certificate->text);
    if (!facts || facts->hosts.empty()) return Error{certificate->name + " names no host"};
    const std::filesystem::path home = std::filesystem::path(options->node.data_dir).parent_path();
    if (home.filename() == node.name) {
      node.folder = home;
    } else {
      node.host = options->cluster.port != 0 ? options->cluster.host : facts->hosts.front();
    }
    Words shared = facts->hosts;
    std::erase_if(shared, [&](const std::string& host) {
      return host == node.public_host() || (names_ && std::ranges::count(*names_, host) == 0);
    });
    names_ = shared;
    return options->admin.port;
  }

  Status read_authority(AuthorityFolder::Of of, Issuer& issuer) {
    const std::string top = root_ / "certificates", path = AuthorityFolder::path_of(top, of);
    const auto folder = AuthorityFolder::open(top, of);
    SKALD_RETURN_IF_ERROR(folder);
    const auto authorities = config::read_config_file(path + "/authority.pem");
    const auto lists = read_if_there(path + "/revoked.pem");
    if (!authorities || !lists) return authorities ? lists.error() : authorities.error();
    if (lists->empty()) return Error{path + "/revoked.pem is missing; copy it from a node"};
    issuer = {folder->signer(), "", authorities->text, *lists};
    if (of == AuthorityFolder::Of::nodes) {
      const Result<std::string> env = folder->env();
      SKALD_RETURN_IF_ERROR(env);
      env_ = *env;
      return {};
    }
    issuer.signer = folder->listeners_signer();
    issuer.chain = folder->listeners_chain();
    for (const Node& node : nodes_) {
      if (folder->read_issued(root_ / node.name / "server")) continue;
      const std::string foreign = node.name + "/server.pem is of another authority";
      if (!arguments_.names.empty()) return Error{foreign + "; ask that one for the new name"};
      if (!arguments_.nodes.empty()) notes_ += foreign + "; new nodes may need such a file, too.\n";
    }
    return {};
  }

  Status add_node(const std::string& word) {
    const std::size_t equals = word.find('=');
    const bool has_host = equals != word.npos;
    Node node;
    node.name = word.substr(0, equals);
    node.host = has_host ? word.substr(equals + 1) : "";
    node.folder = root_ / node.name;
    node.shift = has_host ? 0 : nodes_.size();
    if (word.find_first_not_of("0123456789") == word.npos)
      return Error{word + ": name the nodes, as in `skald init node1 node2 node3`"};
    if (!is_init_word(node.name, "-_") || node.name == "certificates" ||
        (has_host && !is_init_host(node.host))) {
      return Error{
          word +
          ": must be NAME or NAME=HOST, without a port; a name has letters, digits, - and _"};
    }
    for (const Node& other : nodes_) {
      if (other.is_local() == has_host)
        return Error{word + ": give all nodes a host, or none; " + other.name +
                     (has_host ? " has none" : " has one")};
      if (other.name == node.name || (has_host && other.host == node.host))
        return Error{word + ": another node has this name or host"};
    }
    nodes_.empty() ? node.begin(tokens_) : node.copy(nodes_.back());
    nodes_.push_back(node);
    return {};
  }

  /// Adds the tables that the node's file still lacks.
  Status complete(Node& node) {
    const auto before = options_in(node);
    SKALD_RETURN_IF_ERROR(before);
    const auto lacks = [&](config::Protocol protocol) {
      return std::ranges::none_of(before->listeners, [&](const config::Listener& listener) {
        return listener.protocol == protocol && listener.user_from == config::UserFrom::connect &&
               listener.psk_file.empty();
      });
    };
    if (arguments_.passwords && lacks(config::Protocol::tls)) node.add_password_listener();
    if (arguments_.browsers && lacks(config::Protocol::wss)) node.add_browser_listener();
    if (nodes_.size() > 1 && before->cluster.port == 0) {
      Words seeds;
      for (const Node& seed : nodes_) seeds.push_back(seed.seed());
      node.add_cluster(env_, seeds);
      founds_cluster_ |= !node.is_new();
    }
    const auto after = options_in(node);
    SKALD_RETURN_IF_ERROR(after);
    if (node.is_new() && after->node.name != node.name)
      return Error{node.name + ": the last node's file has no line `name =` under [node]"};
    if (node.text != node.old_text)
      (node.is_new() ? new_files_ : changed_files_)[node.name + "/skald.toml"] = node.text;
    return {};
  }

  Status certify(const Node& node) {
    const std::string folder = node.name + "/";
    Words hosts = names_.value_or(Words());
    hosts.insert(hosts.begin(), node.public_host());
    hosts.insert(hosts.end(), arguments_.names.begin(), arguments_.names.end());
    for (const auto& [prefix, issuer] : {std::pair{"", &cluster_}, {"clients-", &clients_}}) {
      new_files_[folder + prefix + "authority.pem"] = issuer->authorities;
      new_files_[folder + prefix + "revoked.pem"] = issuer->lists;
    }
    SKALD_RETURN_IF_ERROR(
        add(folder + "server", make_server_certificate(clients_.signer, hosts, kCertificateDays)));
    new_files_[folder + "server.pem"] += clients_.chain;
    return add(folder + "node",
               make_node_certificate(cluster_.signer, env_, node.name, kCertificateDays));
  }

  /// The key stays, so a running node never sees a pair that does not match.
  Status add_names(const Node& node) {
    const CertificateFacts old = *facts_of(node.old_certificate);
    const auto is_known = [&](const auto& name) { return std::ranges::count(old.hosts, name) > 0; };
    if (std::ranges::all_of(arguments_.names, is_known)) return {};
    const Result<std::string> renewed =
        renew_certificate(clients_.signer, node.old_certificate, old.days, arguments_.names);
    if (!renewed) return Error{node.name + "/server.pem: " + renewed.error().message};
    changed_files_[node.name + "/server.pem"] = *renewed + clients_.chain;
    return {};
  }

  Status add(const std::string& name, const Result<Certificate>& made) {
    if (!made) return Error{name + ".pem: " + made.error().message};
    new_files_[name + ".pem"] = made->certificate;
    new_files_[name + ".key"] = made->key;
    return {};
  }

  const InitArguments& arguments_;
  std::filesystem::path root_;
  std::string env_;
  Words tokens_;
  std::optional<Words> names_;  // that the listeners of all old nodes have, besides their hosts
  Issuer cluster_, clients_;
  std::vector<Node> nodes_;                                       // the old ones first
  std::map<std::string, std::string> new_files_, changed_files_;  // by their path below root_
  bool founds_cluster_ = false;  // an old node has got a [cluster], which needs a restart
  std::string notes_;
};

}  // namespace

CLI::App* add_init_command(CLI::App& app, InitArguments& arguments) {
  CLI::App* init =
      app.add_subcommand("init", "write a safe set-up for one node or several, or extend it");
  init->add_option("--dir", arguments.directory, "directory for the files")->capture_default_str();
  CLI::Option* env =
      init->add_option("--env", arguments.env, "name of the cluster")->capture_default_str();
  init->add_option("node", arguments.nodes,
                   "NAME for each node on this machine, or NAME=HOST for each on its own; "
                   "the default is node1");
  init->add_option("--name", arguments.names,
                   "a further name or address at which clients reach the nodes; may be repeated")
      ->type_name("HOST")
      ->allow_extra_args(false);
  init->add_flag("--passwords", arguments.passwords, "add a TLS listener for passwords");
  init->add_flag("--browsers", arguments.browsers, "add a listener for WebSocket over TLS");
  init->add_flag("--add", arguments.add, "add nodes, names or listeners to the set-up in --dir")
      ->excludes(env);
  return init;
}

int run_init(const InitArguments& arguments) {
  // Otherwise a new node could miss a concurrent revocation.
  const FolderLock nodes(arguments.directory + "/certificates");
  const FolderLock clients(arguments.directory + "/certificates/clients");
  InitFolder folder(arguments);
  Status done = folder.make();
  if (done) done = folder.write();
  if (!done) return complain("skald init: " + done.error().message);
  std::fputs(folder.next_steps().c_str(), stdout);
  return 0;
}

}  // namespace skald::tools
