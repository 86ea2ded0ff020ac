#include "mqtt/operations/api/arguments.h"

#include <jansson.h>

#include <algorithm>
#include <charconv>
#include <memory>
#include <utility>

#include "config/base/units.h"
#include "config/keys.h"
#include "mqtt/connectors/sink/readings.h"
#include "mqtt/operations/admin/operations/message.h"
#include "mqtt/operations/admin/operations/queues.h"

namespace skald::api {

namespace {

constexpr int kHex = 16;
constexpr int kDecimal = 10;
/// Each argument and each JSON value takes many times its bytes in memory.
constexpr std::size_t kArgumentsMax = 1000, kValuesMax = 1 << 19;

template <class Number>
bool read_number(std::string_view text, Number& value, int base) {
  const char* const end = text.data() + text.size();
  const auto [stop, error] = std::from_chars(text.data(), end, value, base);
  return error == std::errc() && stop == end && !text.empty();
}

/// URL-decodes `text`. Fails on a % without two hexadecimal digits after it.
Result<std::string> decoded(std::string_view text) {
  std::string out;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] != '%') {
      out.push_back(text[i] == '+' ? ' ' : text[i]);
      continue;
    }
    unsigned char byte = 0;
    if (i + 2 >= text.size() || !read_number(text.substr(i + 1, 2), byte, kHex)) {
      return Error{"the query has a % without two hexadecimal digits"};
    }
    out.push_back(static_cast<char>(byte));
    i += 2;
  }
  return out;
}

bool read(const std::string& text, std::string& value) {
  value = text;
  return true;
}
bool read(const std::string& text, std::uint64_t& value) {
  return read_number(text, value, kDecimal);
}
bool read(const std::string& text, bool& value) {
  value = text == "true";
  return value || text == "false";
}
template <class Tag>
bool read(const std::string& text, Id<Tag>& id) {
  return text.size() == kHex && read_number(text, id.value, kHex);
}

template <class T>
const char* kind_of(const T&) {
  if (std::is_same_v<T, std::string>) return "text";
  if (std::is_same_v<T, bool>) return "true or false";
  return std::is_same_v<T, std::uint64_t> ? "a number" : "an id of 16 hexadecimal digits";
}

std::string quoted(std::string_view name) { return "\"" + config::escaped(name) + "\""; }

/// Sets a number from a size or duration with its unit. False if the text or the field is none.
bool read_quantity(std::string_view text, const admin::FieldRef& to) {
  if (to.kind != admin::FieldRef::Kind::number) return false;
  const std::optional<std::int64_t> number = quantity_in(text, unit_in_name(to.name));
  if (number) to.number() = static_cast<std::uint64_t>(*number);
  return number.has_value();
}

/// Reads a list of records, or a value within one. The error continues the name of the value, as in
/// `[2].qos must be a number`.
Status read_json(json_t* from, const admin::FieldRef& to) {
  using Kind = admin::FieldRef::Kind;
  if (to.kind == Kind::text) {
    if (!json_is_string(from)) return Error{" must be text"};
    to.text().assign(json_string_value(from), json_string_length(from));
  } else if (to.kind == Kind::flag) {
    if (!json_is_boolean(from)) return Error{" must be true or false"};
    to.flag() = json_is_true(from);
  } else if (to.kind == Kind::list) {
    if (!json_is_array(from)) return Error{" must be a JSON array"};
    for (std::size_t i = 0; i < json_array_size(from); ++i) {
      if (const Status item = read_json(json_array_get(from, i), to.append()); !item)
        return Error{"[" + std::to_string(i) + "]" + item.error().message};
    }
  } else if (to.kind == Kind::record) {
    if (!json_is_object(from)) return Error{" must be an object"};
    const std::vector<admin::FieldRef> fields = to.items();
    const char* name = nullptr;
    json_t* value = nullptr;
    json_object_foreach(from, name, value) {
      const auto known = std::ranges::find(fields, std::string_view(name), &admin::FieldRef::name);
      if (known == fields.end()) return Error{" has the unknown member " + quoted(name)};
      if (json_is_null(value) && std::string_view(name) != "payload") continue;
      if (const Status field = read_json(value, *known); !field)
        return Error{"." + std::string(name) + field.error().message};
    }
  } else if (!json_is_string(from) || !read_quantity(json_string_value(from), to)) {
    if (!json_is_integer(from) || json_integer_value(from) < 0) return Error{" must be a number"};
    to.number() = static_cast<std::uint64_t>(json_integer_value(from));
  }
  return {};
}

std::shared_ptr<json_t> parse(std::string_view text) {
  return {json_loadb(text.data(), text.size(), JSON_REJECT_DUPLICATES | JSON_ALLOW_NUL, nullptr),
          &json_decref};
}

template <class T>
Status take(const Argument& argument, T& value) {
  if (!argument.list && read(argument.text, value)) return {};
  return Error{std::string(" must be ") + kind_of(value)};
}
/// In a query, a list is written as JSON.
template <class T>
Status take(const Argument& argument, std::vector<T>& list) {
  return read_json((argument.list ? argument.list : parse(argument.text)).get(), list);
}

}  // namespace

Status add_query(std::string_view query, Arguments& to) {
  while (!query.empty()) {
    const std::string_view pair = query.substr(0, query.find('&'));
    query.remove_prefix(std::min(query.size(), pair.size() + 1));
    const std::size_t equals = std::min(pair.find('='), pair.size());
    const Result<std::string> name = decoded(pair.substr(0, equals));
    SKALD_RETURN_IF_ERROR(name);
    Result<std::string> value = decoded(pair.substr(std::min(equals + 1, pair.size())));
    SKALD_RETURN_IF_ERROR(value);
    if (to.size() > kArgumentsMax) return Error{"the query has too many parameters"};
    if (!name->empty()) to.insert_or_assign(*name, std::move(*value));
  }
  return {};
}

Status add_json(std::string_view body, Arguments& to) {
  if (body.size() > kValuesMax && sink::values_in(body) > kValuesMax)
    return Error{"the body has more than 524288 values"};
  const std::shared_ptr<json_t> object = parse(body);
  if (!json_is_object(object.get())) return Error{"the body must be a JSON object"};
  const char* name = nullptr;
  json_t* value = nullptr;
  json_object_foreach(object.get(), name, value) {
    if (json_is_array(value)) {
      to.insert_or_assign(name, std::shared_ptr<json_t>(object, value));
      continue;
    }
    if (json_is_null(value)) {
      if (const auto [at, is_new] = to.try_emplace(name, ""); is_new) at->second.is_null = true;
      continue;
    }
    std::string text;
    if (json_is_string(value)) {
      text.assign(json_string_value(value), json_string_length(value));
    } else if (json_is_integer(value)) {
      text = std::to_string(json_integer_value(value));
    } else if (json_is_boolean(value)) {
      text = json_is_true(value) ? "true" : "false";
    } else {
      return Error{quoted(name) + " must be text, an integer, true, false or an array"};
    }
    to.insert_or_assign(name, std::move(text));
  }
  return {};
}

Result<admin::Question> question_of(const admin::Descriptor& operation,
                                    const Arguments& arguments) {
  admin::Question question = operation.question;
  std::string wrong;
  std::size_t known = 0;
  std::string names;
  const admin::Parameters parameters = operation.parameters(question);
  // An empty condition, as from a script's unset variable, would widen a deletion.
  const bool deletes_in_bulk = operation.planned_by == admin::PlannedBy::itself;
  for (const admin::Parameter& one : parameters) {
    names.append(names.empty() ? "" : ", ").append(one.name);
    const auto found = arguments.find(one.name);
    if (found == arguments.end()) {
      if (one.required) wrong = quoted(one.name) + " is missing";
      continue;
    }
    ++known;
    if (deletes_in_bulk && found->second.text.empty() && !found->second.list)
      wrong = quoted(one.name) + " is empty";
    if (found->second.is_null) {
      // An absent payload clears a retained message, and an absent tenant or role widens a right.
      const bool is_harmless = !operation.is_command() || operation.role == config::Role::publish ||
                               std::string_view(operation.name).starts_with("send");
      if (one.required || !is_harmless || std::string_view(one.name) == "payload")
        wrong = quoted(one.name) + " must not be null";
      continue;
    }
    // For the other edits, an empty text is an omitted one.
    if (auto* set = question.get_if<admin::SetQueue>();
        set && set->texts.contains(one.name) && found->second.text.empty())
      set->unset.emplace_back(one.name);
    if (read_quantity(found->second.text, one.field())) continue;
    const Status taken = std::visit([&](auto* to) { return take(found->second, *to); }, one.value);
    if (!taken) wrong = quoted(one.name) + taken.error().message;
  }
  if (!wrong.empty()) return Error{wrong};
  if (known < arguments.size()) {
    return Error{names.empty() ? "this operation has no parameters"
                               : "unknown parameter; valid ones are: " + names};
  }
  return question;
}

}  // namespace skald::api
