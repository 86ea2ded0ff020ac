#include "actors/store/node_directory.h"

#include <filesystem>
#include <system_error>

#include "actors/process/entropy.h"
#include "actors/process/log.h"
#include "config/keys.h"
#include "kv/store/files.h"

namespace skald::actors {

Status NodeDirectory::inspect() {
  store::OverlayFileSystem overlay;
  const auto view = store::DataDirectory::open_damaged(overlay, path(), NodeId{1});
  SKALD_RETURN_IF_ERROR(view);
  Result<stores::Inspection> found = stores::inspect(**view);
  SKALD_RETURN_IF_ERROR(found);
  inspection_ = std::move(*found);
  return inspection_.lets_start(node_.options.cluster.port != 0) ? Status() : inspection_.soundness;
}

Status NodeDirectory::open() {
  if (std::error_code failed; !path().starts_with('/')) {
    const auto absolute = std::filesystem::weakly_canonical("./" + path(), failed);
    if (!failed)
      log_info("data_dir {} means {}", config::escaped(path()), config::escaped(absolute.string()));
  }
  SKALD_RETURN_IF_ERROR(files_.exists(path()) ? inspect() : Status());
  node_.disk.note(inspection_.soundness);
  const NodeId fresh{random_u64()};
  auto opened = inspection_.lacks_log
                    ? store::DataDirectory::open_damaged(overlay_.emplace(), path(), fresh)
                    : store::DataDirectory::open(files_, path(), fresh);
  SKALD_RETURN_IF_ERROR(opened);
  directory_ = std::move(*opened);
  node_.epoch.node = inspection_.lacks_log ? inspection_.node : directory_->node();
  return {};
}

void NodeDirectory::look_at_rollback(const host::DiskHealth& health) {
  const Finding& found = health.rollback;
  if (std::exchange(logged_, found.standing) != found.standing && health.is_apart())
    log_error("{} {}", config::escaped(path()), config::escaped(found.describe()));
  const std::string aside = path() + store::kSetAside;
  if (files_.exists(aside) == health.set_aside_bytes.has_value()) return;
  std::optional<std::uint64_t> bytes;
  if (!health.set_aside_bytes) bytes = store::size_of_tree(files_, aside);
  node_.disk.with([bytes](host::DiskHealth& shared) { shared.set_aside_bytes = bytes; });
}

void NodeDirectory::look() {
  if (!directory_) return;
  if (node_.state().has_epoch()) scrubber_.look(*directory_, node_.clock.now_ms());
  const host::DiskHealth health = node_.disk.get();
  look_at_rollback(health);
  if (!health.is_damaged() || std::exchange(has_logged_, true)) return;
  log_error(
      "{}. {}", config::escaped(health.damage),
      heals() || inspection_.lacks_log
          ? "This node rebuilds itself once the cluster can do without it; see `skald ctl problems`"
          : "Stop this node soon, and run `skald salvage " + config::shell_word(path()) + " FILE`");
}

Error NodeDirectory::with_choices(Error error) const {
  if (!error.is_damage) return error;
  error.message +=
      ". Choices: put the original file back; or save what can be read by `skald salvage " +
      config::shell_word(path()) +
      " FILE`, and start with `--restore FILE` and an empty data directory";
  if (inspection_.has_peers)
    error.message +=
        "; or, if the other nodes serve without this one, just start it with an empty data "
        "directory";
  return error;
}

NodeDirectory::Permit NodeDirectory::permit(NodeId successor, ClusterId cluster) const {
  const host::DiskHealth health = node_.disk.get();
  return {path(),
          successor,
          cluster,
          node_.clock.now_ms(),
          health.is_apart(),
          health.is_apart() ? "outdated data, which is now in " + path() + store::kSetAside
                            : health.damage};
}

Status NodeDirectory::rebuild(const Permit& permit) {
  store::PosixFileSystem files;
  const auto directory = store::DataDirectory::open_damaged(files, permit.path, permit.successor);
  SKALD_RETURN_IF_ERROR(directory);
  SKALD_RETURN_IF_ERROR(permit.sets_aside ? (*directory)->set_aside() : Status());
  return (*directory)->rebuild(permit.successor, permit.cluster, permit.now_ms);
}

}  // namespace skald::actors
