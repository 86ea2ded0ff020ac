#include "tools/skald/cert.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <ctime>
#include <filesystem>

#include "config/file.h"
#include "config/keys.h"
#include "tools/skald/authority_folder.h"
#include "tools/skald/complaints.h"

namespace skald::tools {
namespace {

bool exists(const std::string& path) { return access(path.c_str(), F_OK) == 0; }

class CertCommand {
 public:
  explicit CertCommand(const CertArguments& arguments) : arguments_(arguments) {}

  Status run() {
    const bool changes_all = arguments_.renew || !arguments_.hosts.empty();
    if (arguments_.names.empty() && !changes_all && arguments_.revoke.empty() &&
        arguments_.step.empty()) {
      return Error{"name the nodes, listeners or devices, or use --renew, --revoke or --authority"};
    }
    SKALD_RETURN_IF_ERROR(open_folder());
    if (!arguments_.revoke.empty()) return revoke();
    if (!arguments_.step.empty()) return change_authority();
    if (arguments_.names.empty()) return renew_all();
    for (const std::string& name : arguments_.names) {
      SKALD_RETURN_IF_ERROR(certify(name));
    }
    return {};
  }

  /// Also after a failure, the operator must know which files have changed.
  void report(bool has_succeeded) const {
    if (!folder_) return;
    for (const std::string& path : folder_->written()) std::printf("wrote %s\n", path.c_str());
    if (has_succeeded && !advice_.empty()) std::printf("\n%s\n", advice_.c_str());
    for (const auto& [path, ends_s] : folder_->cut_short()) {
      char date[16];
      std::tm parts{};
      const std::time_t time = ends_s;
      std::strftime(date, sizeof date, "%F", gmtime_r(&time, &parts));
      std::fprintf(stderr,
                   "warning: %s ends early, on %s, with its authority. Change that in time, "
                   "beginning with `%s --authority add`\n",
                   path.c_str(), date, command().c_str());
    }
  }

 private:
  using Of = AuthorityFolder::Of;

  std::string command() const { return of_ == Of::clients ? "skald cert --device" : "skald cert"; }
  int days() const { return arguments_.days > 0 ? arguments_.days : kCertificateDays; }

  Status open_folder() {
    const bool may_create = !arguments_.names.empty() && !arguments_.renew;
    if (!exists(path_ + "/authority.pem")) {
      const std::string inner = arguments_.directory + "/certificates";
      if (exists(inner + "/authority.pem"))
        return Error{arguments_.directory + " has its authorities in a folder: use --dir " +
                     config::shell_word(inner)};
      if (!may_create) {
        return Error{path_ + "/authority.pem is missing: run this in the folder of `skald init`, " +
                     "or name the folder of the certificates by --dir"};
      }
    }
    for (const std::string& path : {arguments_.directory, path_}) {
      if (may_create && mkdir(path.c_str(), 0700) != 0 && errno != EEXIST)
        return Error{path + ": " + std::strerror(errno)};
    }
    lock_.emplace(path_);  // otherwise one of two concurrent revocations would be lost
    const bool is_new = may_create && !exists(path_ + "/authority.pem");
    SKALD_RETURN_IF_ERROR(is_new ? create_authority() : Status());
    Result<AuthorityFolder> opened = AuthorityFolder::open(arguments_.directory, of_);
    SKALD_RETURN_IF_ERROR(opened);
    folder_ = std::move(*opened);
    if (exists(path_ + "/revoked.pem")) return {};
    if (!is_new) {
      std::fprintf(stderr,
                   "warning: %s/revoked.pem was missing. If the nodes have a list of this "
                   "authority, copy that here: a new one would undo all revocations\n",
                   path_.c_str());
    }
    return folder_->publish();
  }

  Status create_authority() {
    const Result<Certificate> made =
        of_ == Of::clients ? make_client_authority() : make_cluster_authority(arguments_.env);
    SKALD_RETURN_IF_ERROR(made);
    const std::string place = path_ + "/authority";
    Status done = write_new(place + ".key", made->key, 0600);
    if (done) done = write_new(place + ".pem", made->certificate, 0644);
    if (!done) return done;
    std::printf("%s had no authority, so this makes a new one\n", path_.c_str());
    std::printf("wrote %s.key: keep it secret, no node needs it\nwrote %s.pem\n", place.c_str(),
                place.c_str());
    return {};
  }

  Status revoke() {
    std::string file = arguments_.revoke;
    if (std::error_code ignored; !std::filesystem::is_regular_file(file, ignored)) {
      const std::string named = folder_->place_of(file, arguments_.device) + ".pem";
      if (exists(named)) file = named;
    }
    const auto certificate = config::read_config_file(file);
    SKALD_RETURN_IF_ERROR(certificate);
    if (const Status done = folder_->revoke(certificate->text); !done)
      return Error{file + " is not revoked: " + done.error().message};
    advice_ = file + " is refused once each node has the new list as " +
              (of_ == Of::clients ? "[[listener]]" : "[cluster]") + " revoked_file.";
    return {};
  }

  Status change_authority() {
    const bool of_clients = of_ == Of::clients;
    if (arguments_.step == "add") {
      advice_ =
          "Both authorities are trusted; the old one still signs. Once every node has these "
          "files, run `" +
          command() + " --authority switch`.";
      return folder_->add_authority();
    }
    if (arguments_.step == "switch") {
      advice_ = std::string("The new authority signs. Once every node has its files") +
                (of_clients ? ", and every device its new certificate and authority.pem" : "") +
                ", run `" + command() + " --authority retire`.";
      return folder_->switch_authority();
    }
    advice_ = "Once a node has these files, it refuses all certificates of the old authority.";
    return folder_->retire_authority();
  }

  Status renew_all() {
    std::vector<AuthorityFolder::Issued> all = folder_->valid_certificates();
    std::erase_if(all, [&](const auto& one) { return !is_of_its_kind(one); });
    if (all.empty()) return Error{path_ + ": there is no such certificate to renew"};
    for (const auto& one : all) {
      SKALD_RETURN_IF_ERROR(renew(one));
    }
    return {};
  }

  bool is_of_its_kind(const AuthorityFolder::Issued& one) const {
    return one.facts.is_listener == arguments_.listener;
  }

  Status renew(const AuthorityFolder::Issued& one) {
    if (folder_->is_revoked(one))
      return Error{one.place + ".pem is revoked: without --renew, it gets a new key"};
    if (!is_of_its_kind(one))
      return Error{one.place + ".pem is of a " + (one.facts.is_listener ? "listener" : "device")};
    advice_ = "Give each certificate to its holder, whose key stays the same.";
    return folder_->renew(one, arguments_.days, arguments_.hosts);
  }

  Status certify(const std::string& name) {
    if (name.empty() || name == "revoked" || name == "authority" ||
        name.starts_with("authority.") ||
        name.find_first_of(arguments_.device ? "+#" : "/") != name.npos) {
      return Error{name + ": cannot be the name of a certificate"};
    }
    const std::string place = folder_->place_of(name, arguments_.device);
    const Result<AuthorityFolder::Issued> before = folder_->read_issued(place);
    const bool is_revoked = before && folder_->is_revoked(*before) && is_of_its_kind(*before);
    if (arguments_.renew || (before && !is_revoked && !arguments_.hosts.empty()))
      return before ? renew(*before) : before.error();
    for (const char* ending : {".key", ".pem"}) {
      if (is_revoked || !exists(place + ending)) continue;
      return Error{place + ending + " is there already" +
                   (before ? ": use --renew, or revoke it for a new key"
                           : ", but without a certificate of a present authority: for a new one, "
                             "delete its .key and .pem files")};
    }
    const Result<Certificate> made =
        arguments_.device     ? make_device_certificate(folder_->signer(), name, days())
        : arguments_.listener ? for_listener(name, is_revoked ? &before->facts : nullptr)
                              : for_node(name, place);
    return made ? folder_->put(place, *made) : made.error();
  }

  Result<Certificate> for_listener(const std::string& name, const CertificateFacts* revoked) const {
    std::vector<std::string> hosts = revoked ? revoked->hosts : std::vector{name};
    hosts.insert(hosts.end(), arguments_.hosts.begin(), arguments_.hosts.end());
    return make_server_certificate(folder_->listeners_signer(), hosts, days());
  }

  Result<Certificate> for_node(const std::string& name, const std::string& place) {
    if (env_.empty()) {
      const Result<std::string> known = folder_->env();
      SKALD_RETURN_IF_ERROR(known);
      env_ = known->empty() ? "Test" : *known;
    }
    if (advice_.empty() && place.starts_with(path_ + "/")) {
      advice_ = "On each node, with its own name:\n[node]\nname = \"" + name +
                "\"\n[cluster]\nenv = \"" + env_ + "\"\ncertificate_file = \"" + name +
                ".pem\"\nkey_file = \"" + name +
                ".key\"\nauthority_file = \"authority.pem\"\nrevoked_file = \"revoked.pem\"";
    }
    return make_node_certificate(folder_->signer(), env_, name, days());
  }

  const CertArguments& arguments_;
  const Of of_ = arguments_.device || arguments_.listener ? Of::clients : Of::nodes;
  const std::string path_ = AuthorityFolder::path_of(arguments_.directory, of_);
  std::string env_ = arguments_.env;
  std::optional<FolderLock> lock_;
  std::optional<AuthorityFolder> folder_;
  std::string advice_;
};

}  // namespace

CLI::App* add_cert_command(CLI::App& app, CertArguments& arguments) {
  CLI::App* cert = app.add_subcommand(
      "cert", "create, renew or revoke TLS certificates for nodes, listeners and devices");
  cert->add_option("--dir", arguments.directory,
                   "directory for the certificates and the authority's key")
      ->capture_default_str();
  CLI::Option* env = cert->add_option(
      "--env", arguments.env, "[cluster] env of the nodes; default: as so far in DIR, or Test");
  CLI::Option* days = cert->add_option("--days", arguments.days,
                                       "how long they are valid; default: 3650, or as before")
                          ->check(CLI::Range(1, 36500));
  CLI::Option* names =
      cert->add_option("name", arguments.names, "the name of each node, listener or device");
  CLI::Option* device =
      cert->add_flag("--device", arguments.device,
                     "for devices, named USER or TENANT/USER; their authority is in DIR/clients")
          ->excludes(env);
  CLI::Option* listener =
      cert->add_flag("--listener", arguments.listener,
                     "for listeners, named by their host, or by a node's folder of `skald init`")
          ->excludes(env, device);
  CLI::Option* hosts =
      cert->add_option("--name", arguments.hosts,
                       "a further DNS name or address of the named listeners, or of all")
          ->type_name("HOST")
          ->allow_extra_args(false)
          ->needs(listener);
  CLI::Option* renew =
      cert->add_flag("--renew", arguments.renew,
                     "renew the named certificates, or all; their keys and names stay")
          ->excludes(env);
  CLI::Option* revoke = cert->add_option("--revoke", arguments.revoke,
                                         "add this certificate and all its renewals to revoked.pem")
                            ->type_name("NAME|FILE")
                            ->excludes(env, days, names, hosts, renew);
  cert->add_option("--authority", arguments.step, "change the authority, in these three steps")
      ->check(CLI::IsMember({"add", "switch", "retire"}))
      ->excludes(env, days, names, hosts, renew, revoke);
  return cert;
}

int run_cert(const CertArguments& arguments) {
  CertCommand command(arguments);
  const Status done = command.run();
  command.report(done.ok());
  return conclude(done, "skald cert: ");
}

}  // namespace skald::tools
