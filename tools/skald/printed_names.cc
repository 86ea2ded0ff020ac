#include "tools/skald/printed_names.h"

#include <absl/strings/escaping.h>
#include <fmt/format.h>

#include <algorithm>
#include <span>

#include "mqtt/operations/admin/operations/catalog.h"

namespace skald::tools {
namespace {

using admin::ClientName;
using admin::Question;

/// The names of the first four kinds may be printed with their tenant. The node splits a user's.
enum class NameKind : std::uint8_t {
  client,
  banned_client,
  declared,  // a queue that need not exist
  queue,
  banned,
  user,
  retained,
  text,
  none
};

NameKind kind_of(const Question& question, const admin::Parameter& parameter) {
  using enum NameKind;
  const admin::Descriptor& operation = admin::descriptor_of(question);
  const std::string_view name = parameter.name, task = operation.task;
  const std::string key = fmt::format("{} {}", operation.name, name);
  if (parameter.is_client || key == "trace id" || key == "erase clients" || name == "after_id")
    return client;
  if (key == "ban name") return question.get<admin::Ban>().kind == "client" ? client : user;
  if (key == "unban name")
    return question.get<admin::Unban>().kind == "client" ? banned_client : banned;
  if (key == "clients user") return queue;  // it may be printed with its tenant, too
  if (key == "declare name") return declared;
  if (key == "stream-add name") return none;
  if ((task == admin::kQueuesTask.title || task == admin::kStreamsTask.title) &&
      (name == "name" || name == "prefix" || name == "stream" || key.ends_with("s after")))
    return queue;
  if (key == "kick name" || (key.starts_with("user-") && name == "name")) return user;
  if (key == "clear filter" || key == "retained filter") return retained;
  return !operation.is_command() || name == "subject" || key == "unsubscribe filter" ? text : none;
}

/// Returns a question whose answer has some text if the thing exists.
Question lookup_of(NameKind kind, const ClientName& name) {
  using enum NameKind;
  if (kind == client) return admin::ShowClient{name, {}};
  if (kind == queue || kind == declared)
    return admin::PeekQueue{name.tenant, name.id, 1, UINT64_MAX};
  if (kind == retained) return admin::ListRetained{name.tenant, name.id, {}};
  if (kind == user) return admin::ListUsers{{{name.id}}};
  return admin::ListBans{{kind == banned ? auth::claims_of_login(name.id).user : name.id}};
}

/// Reverses config::escaped(). \u005C is a backslash that begins no escape.
std::string unescaped(std::string text) {
  for (std::size_t at = 0; (at = text.find("\\u", at)) != std::string::npos; ++at) {
    const std::string escape = text.substr(at, 6);
    std::string character;
    if (absl::CUnescape(escape, &character) &&
        (config::escaped(character) == escape || character == "\\"))
      text.replace(at, 6, character);
  }
  return text;
}

/// `changes` is true for a command, which must not guess while a node is silent.
Result<ClientName> resolve_name(NameKind kind, const ClientName& typed, bool changes,
                                const AskFunction& ask) {
  if (kind == NameKind::text) return ClientName{typed.tenant, unescaped(typed.id)};
  std::vector<ClientName> readings{typed};
  const auth::Claims split = auth::claims_of_login(typed.id);
  const std::string tenant = split.tenant.value_or("");
  if (kind <= NameKind::queue && typed.tenant.empty() && auth::is_tenant_name(tenant)) {
    if (kind == NameKind::queue) readings.clear();  // only a group has a slash, and begins with $
    readings.push_back({tenant, split.user});
  }
  for (const ClientName& one : std::vector(readings)) {
    if (unescaped(one.id) != one.id) readings.push_back({one.tenant, unescaped(one.id)});
  }
  const ClientName first = readings.front();
  if (readings.size() == 1) return first;
  std::erase_if(readings, [&](const ClientName& one) {
    Result<admin::Answer> found = ask(lookup_of(kind, one));
    if (!found || found->is<admin::Refused>()) return one != first;
    const auto* client = found->get_if<admin::ClientDetail>();
    const bool may_be_hidden =
        changes && one == first && client != nullptr && !client->scope.silent.empty();
    return admin::bytes_in(found->record()) == 0 && !may_be_hidden;
  });
  if (readings.size() <= 1) return readings.empty() ? first : readings.front();
  if (readings[0].tenant == readings[1].tenant) {
    return Error{typed.id +
                 " is ambiguous; type the control character itself, or \\u005C for a backslash"};
  }
  return Error{fmt::format("{0} is ambiguous; write `--tenant {1} {2}` or `--tenant default {0}`",
                           config::shell_word(typed.id), tenant, config::shell_word(split.user))};
}

}  // namespace

Status resolve_names(Question& question, const AskFunction& ask) {
  const admin::Descriptor& operation = admin::descriptor_of(question);
  const admin::Parameters all = operation.parameters(question);
  for (const admin::Parameter& one : all) {
    const NameKind kind = kind_of(question, one);
    if (kind == NameKind::none) continue;
    const std::string_view of_tenant = one.word == "--after" ? "after_tenant" : "tenant";
    const auto found = std::ranges::find(all, of_tenant, &admin::Parameter::name);
    std::string unused;
    std::string& tenant = found == all.end() ? unused : found->field().text();
    const std::string given = tenant;
    const std::vector<admin::FieldRef> words = one.field().kind == admin::FieldRef::Kind::text
                                                   ? std::vector{one.field()}
                                                   : one.field().items();
    for (const admin::FieldRef& word : words) {
      if (word.kind != admin::FieldRef::Kind::text) continue;
      const auto name = resolve_name(kind, {given, word.text()}, operation.is_command(), ask);
      SKALD_RETURN_IF_ERROR(name);
      if (&word != &words.front() && name->tenant != tenant)
        return Error{"the clients belong to several tenants; give one command for each"};
      tenant = name->tenant;
      word.text() = name->id;
    }
  }
  return {};
}

}  // namespace skald::tools
