// Keys and their values as text; see keys.h.
#include "config/accounts.h"
#include "config/keys.h"
#include "config/sinks.h"

namespace skald::config {
namespace {

std::string number_text(const Field& field) {
  if (auto* const* v = std::get_if<std::uint16_t*>(&field)) return std::to_string(**v);
  if (auto* const* v = std::get_if<std::uint32_t*>(&field)) return std::to_string(**v);
  if (auto* const* v = std::get_if<std::int32_t*>(&field)) return std::to_string(**v);
  if (auto* const* v = std::get_if<std::int64_t*>(&field)) return std::to_string(**v);
  return std::to_string(*std::get<std::uint64_t*>(field));
}

std::string text_of(const Key& key, const Options& options, std::size_t listener, Secret secret) {
  Options defaults;  // Key::field changes nothing but by adding a table that is missing
  const bool exists = listener < count_of(options, key.section);
  Options& source = exists ? const_cast<Options&>(options) : defaults;
  if (!exists) listener = 0;
  const Field field = key.field(source, listener);
  if (secret == Secret::in_url && key.section == kSinkSection &&
      source.sinks[listener].type == SinkType::http) {  // the path of a webhook is a secret, too
    std::string url = concealed(source.sinks[listener].url, secret);
    const std::size_t end = std::min(url.find('?'), url.size());
    if (const std::size_t path = url.find('/', url.find("://") + 3); path < end && path + 1 < end)
      url.replace(path + 1, end - path - 1, kHidden);
    return config::quoted(url);
  }
  if (auto* const* v = std::get_if<bool*>(&field)) return **v ? "true" : "false";
  if (auto* const* v = std::get_if<std::string*>(&field)) return quoted(concealed(**v, secret));
  if (const auto* v = std::get_if<ChoiceField>(&field)) return quoted(key.choices[*v->value]);
  if (auto* const* v = std::get_if<std::vector<std::string>*>(&field)) {
    std::vector<std::string> list = **v;
    for (std::string& one : list) one = concealed(one, secret);
    return list_text(list);
  }
  return number_text(field);
}

}  // namespace

std::string title_of(std::string_view section) {
  const std::string name(section);
  return is_repeated(section) ? "[[" + name + "]]" : "[" + name + "]";
}

std::string_view type_name(const Key& key) {
  if (!key.choices.empty()) return "choice";
  Options options;
  const Field field = key.field(options, 0);
  if (std::holds_alternative<bool*>(field)) return "boolean";
  if (std::holds_alternative<std::vector<std::string>*>(field)) return "list";
  return std::holds_alternative<std::string*>(field) ? "string" : "integer";
}

std::string allowed(const Key& key) {
  const std::string_view type = type_name(key);
  if (type == "boolean") return "true or false";
  if (type == "choice") {
    std::string text = "one of";
    for (const std::string_view choice : key.choices) {
      if (!choice.empty()) text.append(" ").append(quoted(choice));  // "" stands for no choice
    }
    return text;
  }
  if (type == "list") {
    return "a list of at most " + std::to_string(key.max) + " strings (" + std::string(key.unit) +
           ")";
  }
  const std::string range = std::to_string(key.min) + " to " + std::to_string(key.max);
  if (type == "string") return "a string of " + range + " bytes";
  std::string text = key.min == key.max ? std::to_string(key.min) : "an integer from " + range;
  if (!key.unit.empty()) text.append(" (").append(key.unit).append(")");
  return text;
}

std::string list_text(const std::vector<std::string>& list) {
  std::string text = "[";
  for (const std::string& one : list) text.append(text.size() > 1 ? ", " : "").append(quoted(one));
  return text + "]";
}

std::string value_text(const Key& key, const Options& options, std::size_t listener) {
  return text_of(key, options, listener, key.secret);
}

bool has_same_value(const Key& key, const Options& a, const Options& b, std::size_t listener) {
  return text_of(key, a, listener, Secret::no) == text_of(key, b, listener, Secret::no);
}

std::string reference() {
  Options defaults;
  defaults.node.data_dir = kDefaultDataDir;
  std::string out;
  std::string_view section;
  for (const Key& key : keys()) {
    if (key.section != section) {
      section = key.section;
      out.append(out.empty() ? "" : "\n").append("### `" + title_of(section) + "`\n\n");
      out.append("| key | default | allowed | what it does |\n|---|---|---|---|\n");
    }
    out.append("| `").append(key.name).append("` | `").append(value_text(key, defaults, 0));
    out.append("` | ").append(allowed(key)).append(" | ").append(key.doc).append(" |\n");
  }
  return out + account_reference();
}

}  // namespace skald::config
