#include "mqtt/operations/admin/shared_users.h"

#include <set>

#include "mqtt/access/auth/stored_user.h"
#include "mqtt/operations/admin/operations/plan.h"
#include "mqtt/operations/admin/operations/users.h"

namespace skald::admin {
namespace {

/// The changed users whose old credential ends at the first use of the new one.
FindUsersInUse renewed_by(const records::Changes& changes) {
  FindUsersInUse renewed;
  for (const records::Change& one : changes) {
    if (!one.key.starts_with(records::key_of(records::Kind::user)) || one.value.empty()) continue;
    const auth::StoredUser user = auth::StoredUser::decode(one.value);
    if (user.old_until_ms != 0 && !user.keeps_old_until_end)
      renewed.users.push_back(one.key.substr(1));
  }
  return renewed;
}

void advise(const UsersInUse& found, std::vector<std::string>& notes) {
  std::set<std::string_view> seen;
  for (const std::string& user : found.users) {
    if (seen.insert(user).second) continue;
    notes.push_back("several clients use " + config::escaped(user) +
                    ", and the first with the new secret locks out the others; before you hand it "
                    "out, repeat this with --until-end");
  }
}

}  // namespace

Async<> advise_on_shared_users(const records::Changes& changes, Answer& answer,
                               const Context& context) {
  const KeepOld* keep = context.command.get_if<ChangeUser>();
  if (keep == nullptr) keep = context.command.get_if<ImportUsers>();
  if (keep == nullptr || keep->keep_old.empty() || answer.is<Refused>()) co_return {};
  const FindUsersInUse renewed = renewed_by(changes);
  if (renewed.users.empty()) co_return {};
  if (const Result<UsersInUse> found = co_await attempt(context.ask(renewed)))
    advise(*found,
           answer.is<Saved>() ? answer.get<Saved>().notes : answer.get<Differences>().notes);
  co_return {};
}

}  // namespace skald::admin
