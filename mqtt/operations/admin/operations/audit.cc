#include "mqtt/operations/admin/operations/audit.h"

#include "config/base/hex.h"
#include "config/keys.h"
#include "mqtt/operations/admin/operations/catalog.h"
#include "mqtt/operations/admin/operations/descriptor.h"
#include "mqtt/operations/admin/operations/message.h"

namespace skald::admin {

static std::optional<journal::Kind> kind_of(const Question& question) {
  if (is_dry_run(question)) return std::nullopt;
  if (!messages_of(question).empty() || question.is<SendMessage>()) return journal::Kind::publish;
  if (const auto* peek = question.get_if<PeekQueue>(); peek != nullptr && peek->from == UINT64_MAX)
    return std::nullopt;  // it reads only the settings
  if (const auto* many = question.get_if<SendToMany>(); many != nullptr && !many->after.empty())
    return journal::Kind::publish;  // only its first page is an entry of its own
  if (question.is<DiffSetUp>()) return std::nullopt;
  if (const auto* trial = question.get_if<SinkCommand>(); trial != nullptr && !trial->topic.empty())
    return std::nullopt;  // it changes and sends nothing, and the page repeats it while one types
  const Descriptor& descriptor = descriptor_of(question);
  if (descriptor.role == config::Role::watch || question.is<ListRetained>() ||
      question.is<PeekQueue>() || question.is<ShowQueue>() || question.is<ListLatest>())
    return journal::Kind::read;
  if (const auto* level = question.get_if<RaiseLevel>(); level != nullptr && level->to == 0)
    return std::nullopt;
  if (const auto* restart = question.get_if<RestartNode>(); restart != nullptr && restart->now)
    return journal::Kind::command;
  // The last three are too dangerous for the API, so they have no role.
  if (descriptor.is_command() || question.is<RecoverRange>() || question.is<SkipEntry>() ||
      question.is<SetFailPoints>())
    return journal::Kind::command;
  return std::nullopt;
}

std::optional<Audit> audit_of(Question question) {
  constexpr std::size_t kShownMax = 1024;
  // Any request may be the first or the only one of a backup. Equal texts share a line.
  if (const auto* page = question.get_if<CopyRange>(); page != nullptr && !page->closes)
    return Audit{journal::Kind::read, "backup " + hex_id(page->copy)};
  const std::optional<journal::Kind> kind = kind_of(question);
  if (!kind) return std::nullopt;
  // Only the first page is an entry of its own. The others have equal texts, and share a line.
  if (const auto* fill = question.get_if<BackfillSink>(); fill != nullptr && !fill->after.empty())
    return Audit{journal::Kind::read,
                 "sink-backfill goes on, name=" + config::quoted(fill->name.substr(0, kShownMax))};
  // The page repeats this for each open branch of its tree. Equal texts share a line.
  if (const auto* latest = question.get_if<ListLatest>())
    return Audit{*kind,
                 latest->tenant.empty()
                     ? "latest"
                     : "latest tenant=" + config::quoted(latest->tenant.substr(0, kShownMax))};
  const Descriptor& descriptor = descriptor_of(question);
  std::string text = descriptor.name;
  for (const Parameter& one : descriptor.parameters(question)) {
    const auto shown = [&one]<class T>(const T* value) -> std::string {
      if constexpr (std::is_same_v<T, std::string>) {
        if (value->empty()) return {};
        if (one.is_secret || std::string_view(one.name) == "payload") return "(hidden)";
        return config::quoted(value->substr(0, kShownMax)) +
               (value->size() > kShownMax ? "..." : "");
      } else if constexpr (std::is_same_v<T, bool>) {
        if (!*value && (one.word == "--dry-run" || one.word == "--yes")) return {};
        return *value ? "true" : "false";
      } else if constexpr (std::is_same_v<T, std::uint64_t>) {
        return std::to_string(*value);
      } else if constexpr (requires { value->size(); }) {
        return value->empty() ? "" : "(" + std::to_string(value->size()) + ")";
      } else {
        return hex_id(value->value);
      }
    };
    const std::string value = std::visit(shown, one.value);
    if (!value.empty()) text.append(" ").append(one.name).append("=").append(value);
  }
  return Audit{*kind, std::move(text)};
}

}  // namespace skald::admin
