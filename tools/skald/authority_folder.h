// The folder of one certificate authority, and its copies in the nodes' folders that `skald init`
// has written beside it (docs/guides/node-certificates.md).
//
//   certificates/          nodes               NODE/node.pem, authority.pem, revoked.pem
//   certificates/clients/  listeners, devices  NODE/server.pem, clients-authority.pem, ...
//
//   authority.pem        all trusted authorities, the signing one first
//   revoked.pem          a revocation list of each
//   authority.key        the key of the signing authority
//   authority.next.key   during a change: of the one that is trusted, but does not sign yet
//   authority.old.key    during a change: of the one that is trusted, but signs no longer
//   authority.cross.pem  the signing authority, certified by its predecessors; listeners show it
//   renewed/KEY.pem      all certificates of a key that was renewed, for its revocation
//
// Each file is replaced atomically, and a step that was interrupted can be repeated.
#pragma once

#include <filesystem>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "config/base/result.h"
#include "tools/skald/certificates.h"
#include "tools/skald/files.h"

namespace skald::tools {

class AuthorityFolder {
 public:
  enum class Of { nodes, clients };
  struct Issued {
    std::string place;
    std::string text;
    CertificateFacts facts;
  };

  /// `top` is `certificates/`, also for clients. Fails if the authority or its key is missing.
  static Result<AuthorityFolder> open(const std::string& top, Of of);
  static std::string path_of(const std::string& top, Of of) {
    return of == Of::clients ? top + "/clients" : top;
  }

  /// The authority for new certificates of nodes and devices.
  const Certificate& signer() const { return signing_.pair; }
  /// The authority for listeners. During a change it is the old one, if that cannot cross-sign.
  const Certificate& listeners_signer() const;
  /// The certificates that follow a listener's own one in its file.
  std::string listeners_chain() const;
  /// The `env` of the nodes that have certificates, or else of the authority; empty if unknown.
  /// Fails if the nodes differ.
  Result<std::string> env() const;

  /// The *place* of a certificate is its path without ".pem" or ".key". That of a node or listener
  /// is in the node's folder, if there is one.
  std::string place_of(const std::string& name, bool is_device) const;
  /// The certificate at `place`. Fails if it is missing, or of no authority of this folder.
  Result<Issued> read_issued(const std::string& place) const;
  /// All that read_issued() accepts here and in the nodes' folders, except revoked ones.
  std::vector<Issued> valid_certificates() const;
  bool is_revoked(const Issued& one) const { return revoked_.contains(one.facts.serial); }

  /// Writes a certificate with a new key, in place of any other.
  Status put(const std::string& place, const Certificate& made);
  /// Replaces a certificate by one of the present signer. With 0 `days` it lasts as long as before.
  Status renew(const Issued& one, int days, const std::vector<std::string>& more_hosts = {});
  /// Revokes `certificate` and all renewals of its key, each on the list of its authority.
  Status revoke(const std::string& certificate);
  /// Writes the authorities and their lists here and to the nodes' folders. Those of other
  /// authorities stay in the files.
  Status publish() { return publish_without({}); }

  /// The three steps of a change. Each fails, and names the right step, if it is not the next one.
  Status add_authority();
  Status switch_authority();
  Status retire_authority();

  /// The files that this object has written, except those that only this folder needs.
  const std::vector<std::string>& written() const { return written_; }
  /// The certificates among them whose authority ends first, and that end in seconds since 1970.
  const std::vector<std::pair<std::string, std::int64_t>>& cut_short() const { return cut_short_; }

 private:
  struct Authority {
    Certificate pair;
    std::string list;  // empty: none yet
  };

  Status read();
  Status read_list(Authority& authority);
  void find_node_folders(const std::string& top);
  std::vector<Authority*> authorities();
  std::vector<std::string> copies_of(const std::string& name) const;
  std::string file(const std::string& name) const { return path_ + "/" + name; }
  bool listeners_stay_with_old() const;
  bool has_run_out(const Issued& one) const;  // requires old_
  Status write_certificate(const std::string& place, const std::string& text);
  Status update(const std::string& name, const std::string& ours, const std::string& retired);
  Status publish_without(const std::string& retired);

  Of of_ = Of::nodes;
  std::string path_;
  std::vector<std::filesystem::path> node_folders_;
  Authority signing_;
  std::optional<Authority> next_, old_;
  std::string cross_;
  std::set<std::string> revoked_;  // serial numbers
  std::vector<std::string> written_;
  std::vector<std::pair<std::string, std::int64_t>> cut_short_;
};

}  // namespace skald::tools
