#include "tools/skald/import_users.h"

#include <algorithm>
#include <cstdio>

#include "actors/process/entropy.h"
#include "config/file.h"
#include "config/keys.h"
#include "mqtt/connectors/mosquitto/dynamic_security.h"
#include "mqtt/operations/admin/operations/accounts.h"
#include "mqtt/operations/admin/operations/overview.h"
#include "tools/skald/complaints.h"
#include "tools/skald/ctl.h"
#include "tools/skald/set_up.h"

namespace skald::tools {

Result<std::string> read_user_lines(const std::string& file, const admin::ImportUsers& model,
                                    const auth::EmqxOptions& emqx) {
  Result<std::string> text = config::read_account_file(file);
  if (!text) return text;
  if (!auth::is_emqx_file(*text)) {
    if (emqx.algorithm.empty() && emqx.superuser_roles.empty()) return text;
    return Error{file + " is not a file of EMQX, so --algorithm and --superuser-roles have no use"};
  }
  if (model.generate) return Error{file + " is a file of EMQX; --generate takes a list of names"};
  auto read = auth::read_emqx_users(*text, emqx);
  if (!read) return Error{file + ": " + read.error().message + "\nNothing is imported."};
  if (model.roles.empty()) {
    read->notes.emplace_back(
        "EMQX's rules are not in this file: without --roles, new users may do everything until the "
        "first role or ACL, and then nothing");
  }
  if (const auto clear = std::ranges::count(read->users, std::string(), &auth::EmqxUser::hash)) {
    read->notes.push_back("clear passwords to hash, about 30 a second: " + std::to_string(clear));
  }
  for (const std::string& note : read->notes) complain("note: " + config::escaped(note));
  std::string lines;
  std::size_t number = 1;
  for (auth::EmqxUser& user : read->users) {
    if (user.hash.empty()) {
      admin::UserFields fields;
      fields.password = user.password;
      SKALD_RETURN_IF_ERROR(admin::hash_password(fields, actors::random_u64));
      user.hash = fields.hash;
    }
    lines.append(user.number - number, '\n').append(user.line());
    number = user.number;
  }
  return lines;
}

/// Gives `batch` the next of `lines`, and takes them from there. Returns false if there are none.
static bool next_batch(std::string_view& lines, admin::ImportUsers& batch) {
  // Keep each batch small, because it goes into the Raft log, and each node holds the last thousand
  // log entries in memory.
  constexpr std::size_t kPieceBytes = 10 << 10;
  std::size_t size = 0;
  for (std::uint64_t count = 0;
       size < std::min(lines.size(), kPieceBytes) && count < admin::kRowsMax; ++count) {
    size = std::min(lines.find('\n', size), lines.size() - 1) + 1;
  }
  batch.first_line += std::ranges::count(batch.lines, '\n');
  batch.lines = lines.substr(0, size);
  lines.remove_prefix(size);
  return size > 0;
}

Result<admin::Differences> plan_import(std::string_view lines, admin::ImportUsers model,
                                       Invocation call) {
  admin::Differences all;
  while (next_batch(lines, model)) {
    const auto part = admin::expect<admin::Differences>(ask_with_consent(model, call));
    if (!part) return part;
    all.differences.insert(all.differences.end(), part->differences.begin(),
                           part->differences.end());
    all.notes.insert(all.notes.end(), part->notes.begin(), part->notes.end());
  }
  return all;
}

Status import_users(std::string_view lines, admin::ImportUsers model, const AskFunction& ask,
                    const std::function<void(const admin::Saved&)>& saved) {
  while (next_batch(lines, model)) {
    const auto answer = admin::expect<admin::Saved>(ask(model));
    if (!answer) {
      return Error{answer.error().message + "\nThe first " + std::to_string(model.first_line - 1) +
                   " lines are imported."};
    }
    for (const std::string& name : answer->left_out) {
      complain("note: " + config::escaped(name) +
               " was deleted, and is left out; `user add` brings it back");
    }
    for (const std::string& note : answer->notes) complain("note: " + note);
    saved(*answer);
  }
  return {};
}

Status import_dynamic_security(std::string_view text, const std::string& data_dir) {
  const auto file = mosquitto::read_dynamic_security(text);
  SKALD_RETURN_IF_ERROR(file);
  const AskFunction ask = [&data_dir](admin::Question question) {
    return ask_by_socket(data_dir, std::move(question));
  };
  if (const auto seen = ask(admin::ShowStatus{}); !seen) return seen.error();
  for (const auto& [name, rules] : file->roles) {
    const auto done = admin::expect<admin::Done>(ask(admin::SetRole{name, rules}));
    if (!done) return Error{"role " + config::escaped(name) + ": " + done.error().message};
  }
  SKALD_RETURN_IF_ERROR(import_users(file->users, {}, ask, [](const auto&) {}));
  for (const std::string& line : file->warnings) warn(line);
  std::fprintf(stderr, "Imported: %td users, %zu roles\n", std::ranges::count(file->users, '\n'),
               file->roles.size());
  return {};
}

}  // namespace skald::tools
