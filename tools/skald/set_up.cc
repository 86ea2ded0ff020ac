#include "tools/skald/set_up.h"

#include <unistd.h>

#include <cstdio>

#include "config/file.h"
#include "config/keys.h"

namespace skald::tools {
namespace {

Status read_set_up(admin::DiffSetUp& command) {
  const auto file = config::read_config_file(command.file == "-" ? "/dev/stdin" : command.file);
  if (!file) return file.error();
  command.toml = file->text;
  return {};
}

}  // namespace

Status confirm_at_terminal(const std::string& what) {
  std::fputs(what.c_str(), stderr);
  if (isatty(STDIN_FILENO) == 0) return Error{admin::Refused::kNeedsYes};
  std::fputs("Type yes to go on: ", stderr);
  char answer[8] = {};
  const bool is_yes =
      std::fgets(answer, sizeof answer, stdin) != nullptr && std::string_view(answer) == "yes\n";
  return is_yes ? Status{} : Status(Error{"nothing was done"});
}

Result<admin::Answer> ask_with_consent(admin::Question& question, const Invocation& call) {
  Result<admin::Answer> answer = call.ask(question);
  const auto* refused = answer ? answer->get_if<admin::Refused>() : nullptr;
  if (refused == nullptr || !refused->reason.ends_with(admin::Refused::kNeedsYes)) return answer;
  const std::string losses = refused->reason.substr(0, refused->reason.rfind('\n') + 1);
  if (const Status sure = confirm_at_terminal(config::escaped_lines(losses)); !sure)
    return sure.error();
  for (const admin::Parameter& one : admin::descriptor_of(question).parameters(question)) {
    if (one.word == "--yes") one.field().flag() = true;
  }
  return call.ask(question);
}

Result<admin::Differences> ask_about_file(admin::DiffSetUp diff, const Invocation& call) {
  if (const Status read = read_set_up(diff); !read) return read.error();
  return admin::expect<admin::Differences>(call.ask(diff));
}

Result<admin::Differences> ask_about_file(admin::ApplySetUp apply, const Invocation& call) {
  if (const Status read = read_set_up(apply); !read) return read.error();
  admin::Differences all;
  for (admin::Question question = apply;;) {
    const auto part = admin::expect<admin::Differences>(ask_with_consent(question, call));
    if (!part) return part;
    all.differences.insert(all.differences.end(), part->differences.begin(),
                           part->differences.end());
    all.notes = part->notes;
    if (!part->more) return all;
    std::fprintf(stderr, "%zu changes so far\n", all.differences.size());
  }
}

}  // namespace skald::tools
