#include "tools/skald/authority_folder.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>

#include "actors/process/clock.h"
#include "config/file.h"

namespace skald::tools {
namespace {

constexpr const char* kNextKey = "authority.next.key";
constexpr const char* kOldKey = "authority.old.key";
constexpr const char* kCrossFile = "authority.cross.pem";

Error file_error(const std::string& path) { return Error{path + ": " + std::strerror(errno)}; }

/// Sorted, and empty if the directory cannot be read.
std::set<std::filesystem::path> entries_in(const std::filesystem::path& directory) {
  std::set<std::filesystem::path> paths;
  std::error_code error;
  for (std::filesystem::directory_iterator at(directory, error), end; !error && at != end;
       at.increment(error)) {
    paths.insert(at->path().lexically_normal());
  }
  return paths;
}

uid_t folder_owner(const std::string& path) {
  struct stat status{};
  return lstat(path.c_str(), &status) == 0 ? status.st_uid : static_cast<uid_t>(-1);
}

std::string text_or_nothing(const std::string& path) {
  const Result<std::string> text = read_if_there(path);
  return text ? *text : "";
}

}  // namespace

Result<AuthorityFolder> AuthorityFolder::open(const std::string& top, Of of) {
  AuthorityFolder folder;
  folder.of_ = of;
  folder.path_ = path_of(top, of);
  SKALD_RETURN_IF_ERROR(folder.read());
  folder.find_node_folders(top);
  for (Authority* authority : folder.authorities()) {
    SKALD_RETURN_IF_ERROR(folder.read_list(*authority));
  }
  return folder;
}

Status AuthorityFolder::read() {
  const auto trusted = config::read_config_file(file("authority.pem"));
  SKALD_RETURN_IF_ERROR(trusted);
  const auto key = config::read_config_file(file("authority.key"));
  SKALD_RETURN_IF_ERROR(key);
  const auto next_key = read_if_there(file(kNextKey)), old_key = read_if_there(file(kOldKey)),
             cross = read_if_there(file(kCrossFile));
  for (const auto* text : {&next_key, &old_key, &cross}) {
    if (!*text) return text->error();
  }
  cross_ = *cross;
  for (const std::string& block : pem_blocks(trusted->text)) {
    if (is_key_of(key->text, block)) {
      if (signing_.pair.key.empty()) signing_.pair = {block, key->text};
    } else if (is_key_of(*next_key, block)) {
      next_ = Authority{{block, *next_key}, {}};
    } else if (is_key_of(*old_key, block)) {
      old_ = Authority{{block, *old_key}, {}};
    }
  }
  if (!signing_.pair.key.empty()) return {};
  return Error{file("authority.key") + ": is not the key of a certificate in authority.pem"};
}

/// If the list is missing here, a node's copy serves, so that no revocation is forgotten.
Status AuthorityFolder::read_list(Authority& authority) {
  for (const std::string& path : copies_of("revoked.pem")) {
    const Result<std::string> text = read_if_there(path);
    SKALD_RETURN_IF_ERROR(text);
    for (const std::string& block : pem_blocks(*text)) {
      if (has_signed(authority.pair.certificate, block)) authority.list = block;
    }
    if (authority.list.empty() && !text->empty() && &authority == &signing_)
      return Error{path + ": the revocation list is damaged, or of another authority"};
  }
  revoked_.merge(serials_on(authority.list));
  return {};
}

void AuthorityFolder::find_node_folders(const std::string& top) {
  for (const auto& folder : entries_in((std::filesystem::path(top) / "..").lexically_normal())) {
    std::error_code error;
    if (!exists(folder / "skald.toml", error) || equivalent(folder, top, error)) continue;
    // In a shared directory, another user could set up a folder in order to get a node's key.
    if (folder_owner(folder) != folder_owner(top) && folder_owner(folder) != 0) continue;
    const std::string trusted =
        text_or_nothing(folder / (of_ == Of::clients ? "clients-authority.pem" : "authority.pem"));
    if (std::ranges::any_of(authorities(), [&](const Authority* one) {
          return trusted.find(one->pair.certificate) != trusted.npos;
        })) {
      node_folders_.push_back(folder);
    }
  }
}

std::vector<AuthorityFolder::Authority*> AuthorityFolder::authorities() {
  std::vector<Authority*> all = {&signing_};
  if (next_) all.push_back(&*next_);
  if (old_) all.push_back(&*old_);
  return all;
}

/// This folder's own file comes last. So a step counts as done only when all nodes have it.
std::vector<std::string> AuthorityFolder::copies_of(const std::string& name) const {
  std::vector<std::string> paths;
  for (const auto& folder : node_folders_)
    paths.push_back(folder / (of_ == Of::clients ? "clients-" + name : name));
  paths.push_back(file(name));
  return paths;
}

bool AuthorityFolder::listeners_stay_with_old() const {
  if (!old_) return false;
  const CertificateFacts old = *facts_of(old_->pair.certificate);
  return !old.may_cross_sign && std::cmp_greater(old.ends_s, actors::Clock::wall_ms() / 1000);
}

/// A change of the authority must not let a device back in whose time was meant to end.
bool AuthorityFolder::has_run_out(const Issued& one) const {
  return of_ == Of::clients && !one.facts.is_listener &&
         std::cmp_less(one.facts.ends_s, actors::Clock::wall_ms() / 1000) &&
         one.facts.ends_s < facts_of(old_->pair.certificate)->ends_s;
}

const Certificate& AuthorityFolder::listeners_signer() const {
  return listeners_stay_with_old() ? old_->pair : signing_.pair;
}

std::string AuthorityFolder::listeners_chain() const {
  std::string chain, last;
  for (const std::string& block : pem_blocks(cross_)) {
    const std::optional<CertificateFacts> facts = facts_of(block);
    if (!facts || std::cmp_less(facts->ends_s, actors::Clock::wall_ms() / 1000)) break;
    if (last.empty() ? is_key_of(listeners_signer().key, block) : has_signed(block, last))
      chain += last = block;
  }
  return chain;
}

Result<std::string> AuthorityFolder::env() const {
  std::optional<Issued> first;
  for (const Issued& one : valid_certificates()) {
    if (one.facts.env.empty()) continue;
    if (!first) first = one;
    if (one.facts.env != first->facts.env) {
      return Error{first->place + ".pem is for " + first->facts.env + ", but " + one.place +
                   ".pem is for " + one.facts.env + ": remove the wrong one, or give --env"};
    }
  }
  return first ? first->facts.env : facts_of(signing_.pair.certificate)->env;
}

std::string AuthorityFolder::place_of(const std::string& name, bool is_device) const {
  for (const auto& folder : node_folders_) {
    if (!is_device && folder.filename() == name)
      return folder / (of_ == Of::clients ? "server" : "node");
  }
  std::string flat = name;
  std::ranges::replace(flat, '/', '_');
  return file(flat);
}

Result<AuthorityFolder::Issued> AuthorityFolder::read_issued(const std::string& place) const {
  const auto read = config::read_config_file(place + ".pem");
  SKALD_RETURN_IF_ERROR(read);
  const std::optional<CertificateFacts> facts = facts_of(read->text);
  if (facts && !facts->is_authority &&
      (has_signed(signing_.pair.certificate, read->text) ||
       (old_ && has_signed(old_->pair.certificate, read->text)))) {
    return Issued{place, read->text, *facts};
  }
  return Error{place + ".pem: is no certificate of an authority in " + path_};
}

std::vector<AuthorityFolder::Issued> AuthorityFolder::valid_certificates() const {
  std::vector<std::string> places;
  for (const auto& folder : node_folders_) places.push_back(place_of(folder.filename(), false));
  for (const auto& path : entries_in(path_)) {
    if (path.extension() == ".pem") places.push_back(file(path.stem()));
  }
  std::vector<Issued> valid;
  for (const std::string& place : places) {
    if (auto one = read_issued(place); one && !is_revoked(*one)) valid.push_back(std::move(*one));
  }
  return valid;
}

Status AuthorityFolder::write_certificate(const std::string& place, const std::string& text) {
  const CertificateFacts facts = *facts_of(text);
  const std::string path = place + ".pem";
  SKALD_RETURN_IF_ERROR(
      replace_file(path, facts.is_listener ? text + listeners_chain() : text, 0644));
  written_.push_back(path);
  const Certificate& issuer = facts.is_listener ? listeners_signer() : signer();
  if (const std::int64_t ends_s = facts_of(issuer.certificate)->ends_s; ends_s < facts.ends_s)
    cut_short_.emplace_back(path, ends_s);
  return {};
}

/// The key comes first. After an interruption, a later run must not find a certificate without it.
Status AuthorityFolder::put(const std::string& place, const Certificate& made) {
  SKALD_RETURN_IF_ERROR(replace_file(place + ".key", made.key, 0600));
  written_.push_back(place + ".key");
  return write_certificate(place, made.certificate);
}

Status AuthorityFolder::renew(const Issued& one, int days,
                              const std::vector<std::string>& more_hosts) {
  if (one.text.find("PRIVATE KEY") != one.text.npos)
    return Error{one.place + ".pem: move the key to a file of its own, which a renewal keeps"};
  const auto renewed = renew_certificate(one.facts.is_listener ? listeners_signer() : signer(),
                                         one.text, days > 0 ? days : one.facts.days, more_hosts);
  if (!renewed) return Error{one.place + ".pem: " + renewed.error().message};
  const std::string history = file("renewed/" + one.facts.key_id + ".pem");
  const Result<std::string> before = read_if_there(history);
  SKALD_RETURN_IF_ERROR(before);
  mkdir(file("renewed").c_str(), 0700);
  const Status kept = replace_file(
      history, (before->empty() ? pem_blocks(one.text).front() : *before) + *renewed, 0644);
  return kept ? write_certificate(one.place, *renewed) : kept;
}

Status AuthorityFolder::revoke(const std::string& certificate) {
  const Error foreign{"it is no certificate of an authority in " + path_};
  const std::optional<CertificateFacts> facts = facts_of(certificate);
  if (!facts || facts->is_authority) return foreign;
  const Result<std::string> history = read_if_there(file("renewed/" + facts->key_id + ".pem"));
  SKALD_RETURN_IF_ERROR(history);
  bool is_ours = false;
  for (Authority* authority : authorities()) {
    std::string revoked;
    for (const std::string& block : pem_blocks(certificate + "\n" + *history)) {
      const std::optional<CertificateFacts> one = facts_of(block);
      if (one && one->key_id == facts->key_id && has_signed(authority->pair.certificate, block))
        revoked += block;
    }
    if (revoked.empty()) continue;
    const auto list = make_revocation_list(authority->pair, authority->list, revoked);
    SKALD_RETURN_IF_ERROR(list);
    authority->list = *list;
    revoked_.merge(serials_on(*list));
    is_ours = true;
  }
  return is_ours ? publish() : foreign;
}

/// Puts `ours` into each copy of the file `name`, in place of the certificates and lists of this
/// folder's authorities and of `retired`.
Status AuthorityFolder::update(const std::string& name, const std::string& ours,
                               const std::string& retired) {
  for (const std::string& path : copies_of(name)) {
    const Result<std::string> before = read_if_there(path);
    SKALD_RETURN_IF_ERROR(before);
    std::string text = ours;
    for (const std::string& block : pem_blocks(*before)) {
      const auto is_of = [&](const std::string& authority) {
        return block == authority || (!facts_of(block) && has_signed(authority, block));
      };
      const auto is_ours = [&](const Authority* one) { return is_of(one->pair.certificate); };
      if (!is_of(retired) && std::ranges::none_of(authorities(), is_ours)) text += block;
    }
    if (pem_blocks(text) == pem_blocks(*before)) continue;
    SKALD_RETURN_IF_ERROR(replace_file(path, text, 0644));
    written_.push_back(path);
  }
  return {};
}

Status AuthorityFolder::publish_without(const std::string& retired) {
  std::string trusted, lists;
  for (Authority* authority : authorities()) {
    if (authority->list.empty()) {
      const Result<std::string> list = make_revocation_list(authority->pair, {}, {});
      SKALD_RETURN_IF_ERROR(list);
      authority->list = *list;
    }
    trusted += authority->pair.certificate;
    lists += authority->list;
  }
  const Status done = update("revoked.pem", lists, retired);
  return done ? update("authority.pem", trusted, retired) : done;
}

Status AuthorityFolder::add_authority() {
  if (old_) return Error{"the last change is not finished: `--authority retire` comes next"};
  if (next_) return publish();
  const Result<std::string> known = of_ == Of::nodes ? env() : std::string();
  const Result<Certificate> made =
      of_ == Of::clients ? make_client_authority() : make_cluster_authority(known ? *known : "");
  SKALD_RETURN_IF_ERROR(made);
  SKALD_RETURN_IF_ERROR(replace_file(file(kNextKey), made->key, 0600));
  next_ = Authority{*made, {}};
  return publish();
}

Status AuthorityFolder::switch_authority() {
  if (!next_ && !old_) return Error{"there is no new authority: `--authority add` comes first"};
  if (next_) {
    if (of_ == Of::clients && facts_of(signing_.pair.certificate)->may_cross_sign) {
      const Result<std::string> cross = cross_sign(signing_.pair, next_->pair.certificate);
      SKALD_RETURN_IF_ERROR(cross);
      cross_ = *cross + cross_;
      SKALD_RETURN_IF_ERROR(replace_file(file(kCrossFile), cross_, 0644));
    }
    SKALD_RETURN_IF_ERROR(replace_file(file(kOldKey), signing_.pair.key, 0600));
    if (std::rename(file(kNextKey).c_str(), file("authority.key").c_str()) != 0)
      return file_error(file(kNextKey));
    old_ = std::exchange(signing_, *next_);
    next_.reset();
  }
  const bool listeners_stay = listeners_stay_with_old();
  for (const Issued& one : valid_certificates()) {
    if (has_signed(signer().certificate, one.text) || (one.facts.is_listener && listeners_stay))
      continue;
    SKALD_RETURN_IF_ERROR(has_run_out(one) ? Status() : renew(one, 0));
  }
  return publish();
}

Status AuthorityFolder::retire_authority() {
  if (!old_) {
    return Error{next_ ? "the new authority does not sign yet: `--authority switch` comes first"
                       : "there is only one authority: `--authority add` comes first"};
  }
  const std::string retired = old_->pair.certificate;
  std::vector<Issued> left = valid_certificates();
  std::erase_if(
      left, [&](const Issued& one) { return !has_signed(retired, one.text) || has_run_out(one); });
  for (const Issued& one : left) {
    if (!one.facts.is_listener)
      return Error{one.place + ".pem is still of the old authority: repeat `--authority switch`"};
  }
  old_.reset();
  for (const Issued& listener : left) {
    SKALD_RETURN_IF_ERROR(renew(listener, 0));
  }
  SKALD_RETURN_IF_ERROR(publish_without(retired));
  return unlink(file(kOldKey).c_str()) == 0 ? Status() : file_error(file(kOldKey));
}

}  // namespace skald::tools
