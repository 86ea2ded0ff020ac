#include "actors/operations/audit.h"

#include "actors/operations/descriptor.h"
#include "actors/operations/maintenance.h"
#include "actors/operations/message.h"
#include "config/base/hex.h"
#include "config/keys.h"

namespace skald::admin {

std::string audit_text(Question question) {
  constexpr std::size_t kShownMax = 1024;
  const Descriptor& descriptor = descriptor_of(question);
  const auto* level = question.get_if<RaiseLevel>();
  const bool only_shows_level = level != nullptr && level->to == 0;
  if (!descriptor.is_command() || only_shows_level) return {};
  std::string text = descriptor.name;
  for (const Parameter& one : descriptor.parameters(question)) {
    const auto shown = [&one]<class T>(const T* value) -> std::string {
      if constexpr (std::is_same_v<T, std::string>) {
        if (value->empty()) return {};
        if (one.is_secret || std::string_view(one.name) == "payload") return "(hidden)";
        return config::quoted(value->substr(0, kShownMax)) +
               (value->size() > kShownMax ? "..." : "");
      } else if constexpr (std::is_same_v<T, bool>) {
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
  return text;
}

}  // namespace skald::admin
