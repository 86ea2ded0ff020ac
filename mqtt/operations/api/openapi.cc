#include "mqtt/operations/api/openapi.h"

#include <jansson.h>

#include <boost/core/demangle.hpp>
#include <cctype>
#include <cstdlib>
#include <memory>
#include <utility>

#include "config/base/assert.h"
#include "config/base/release.h"
#include "mqtt/operations/admin/operations/descriptor.h"
#include "mqtt/operations/admin/operations/json.h"
#include "mqtt/operations/admin/operations/streams.h"
#include "mqtt/operations/api/exchange.h"
#include "mqtt/operations/api/field_comments.h"

namespace skald::api {

namespace {

using admin::FieldRef;
using Holds = admin::BoundedField::Holds;

/// The parts of the document that follow from no operation.
constexpr const char* kFrame = R"({
"openapi": "3.0.3",
"info": {"title": "Skald", "version": "", "description":
  "The REST API of the MQTT broker Skald. Any node answers for its whole cluster."},
"security": [{"token": []}], "tags": [], "paths": {},
"components": {
  "securitySchemes": {"token": {"type": "http", "scheme": "bearer", "description":
    "From `skald token`, or from the operation `token-add`."}},
  "responses": {
    "Error": {"description": "The request is refused.",
      "content": {"application/json": {"schema": {"$ref": "#/components/schemas/Error"}}}},
    "Excess": {"description": "The request is too large, or too many large ones are under way.",
      "content": {"text/plain": {"schema": {"type": "string"}}}}},
  "schemas": {"Error": {"type": "object", "required": ["error"], "properties": {"error": {
    "type": "object", "description": "The refusal", "required": ["code", "message"], "properties": {
      "code": {"type": "string", "description": "Its kind, for programs",
        "enum": ["bad_request", "unauthorized", "forbidden", "no_tokens", "not_found",
                 "method_not_allowed", "refused", "too_large", "busy", "no_majority"]},
      "message": {"type": "string", "description": "Its reason, for people"}}}}}}}})";

json_t* text(std::string_view value) { return json_stringn(value.data(), value.size()); }

json_t* sentence(std::string_view words) {
  std::string all(words);
  if (!all.empty()) all[0] = static_cast<char>(std::toupper(all[0]));
  return text(all);
}

json_t* typed(const char* type) { return json_pack("{s:s}", "type", type); }
json_t* any_scalar() {
  return json_pack("{s:[o,o,o]}", "oneOf", typed("integer"), typed("boolean"), typed("string"));
}
json_t* content(const char* type, json_t* schema) {
  return json_pack("{s:{s:o}}", type, "schema", schema);
}
json_t* reference_to(const char* kind, std::string_view name) {
  const std::string path = "#/components/" + std::string(kind) + "/" + std::string(name);
  return json_pack("{s:o}", "$ref", text(path));
}

json_t* object_schema(json_t* properties, json_t* required) {
  json_t* const schema =
      json_pack("{s:s,s:o,s:o}", "type", "object", "properties", properties, "required", required);
  if (json_array_size(required) == 0)
    json_object_del(schema, "required");  // OpenAPI 3.0 forbids []
  return schema;
}

/// The word, or the quoted words, after "such as"; empty if there are none.
std::string_view example_in(std::string_view help) {
  constexpr std::string_view kMark = "such as ";
  if (!help.contains(kMark)) return {};
  help.remove_prefix(help.find(kMark) + kMark.size());
  if (help.starts_with('"') || help.starts_with('`'))
    return help.substr(1, help.find(help[0], 1) - 1);
  return help.substr(0, help.find_first_of(" ,;"));
}

/// Gives a schema its description, and a text its closed set of values or else its example.
json_t* described(json_t* schema, std::string_view help, admin::Words words) {
  if (json_object_get(schema, "$ref") != nullptr)  // OpenAPI 3.0 ignores all beside a reference
    schema = json_pack("{s:[o]}", "allOf", schema);
  if (!help.empty()) json_object_set_new(schema, "description", sentence(help));
  const char* const type = json_string_value(json_object_get(schema, "type"));
  if (!words.empty()) {
    json_t* const all = json_array();
    for (const std::string_view word : words) json_array_append_new(all, text(word));
    json_object_set_new(schema, "enum", all);
  } else if (type != nullptr && type == std::string_view("string") && !example_in(help).empty()) {
    json_object_set_new(schema, "example", text(example_in(help)));
  }
  return schema;
}

class Document {
 public:
  /// The caller owns the result.
  json_t* make() && {
    SKALD_ASSERT(root_ != nullptr);
    json_object_set_new(json_object_get(root_, "info"), "version", text(kRelease.version));
    std::string_view task;
    for (const admin::Descriptor& one : admin::descriptors()) {
      if (!one.role) continue;
      if (std::exchange(task, one.task) != one.task)
        json_array_append_new(json_object_get(root_, "tags"), json_pack("{s:s}", "name", one.task));
      json_object_set_new(
          json_object_get(root_, "paths"), (std::string("/api/") + one.name).c_str(),
          json_pack("{s:o}", one.method() == "POST" ? "post" : "get", describe(one)));
    }
    return root_;
  }

 private:
  /// The schema of `value` as admin::json_of() prints it. Adds an item to each list, to learn its
  /// type. A record becomes a component with the name of its struct.
  json_t* schema_of(const FieldRef& value) {
    switch (value.kind) {
      case FieldRef::Kind::text:
        return typed("string");
      case FieldRef::Kind::flag:
        return typed("boolean");
      case FieldRef::Kind::number:
        return json_pack("{s:s,s:s,s:i}", "type", "integer", "format", "int64", "minimum", 0);
      case FieldRef::Kind::real:
        return json_pack("{s:s,s:s}", "type", "number", "format", "double");
      case FieldRef::Kind::id:
        return json_pack("{s:s,s:b,s:s,s:s}", "type", "string", "nullable", 1, "pattern",
                         "^[0-9a-f]{16}$", "example", "1dfcd6f59ac64c95");
      case FieldRef::Kind::list:
        return json_pack("{s:s,s:o}", "type", "array", "items", schema_of(value.append()));
      case FieldRef::Kind::record:
        break;
    }
    std::string name = boost::core::demangle(value.type->name());
    name.erase(0, name.rfind(':') + 1);
    if (json_object_get(schemas_, name.c_str()) == nullptr) {
      admin::Message message;  // only requests have one
      json_object_set_new(schemas_, name.c_str(),
                          *value.type == typeid(message) ? body_schema(message.parameters())
                                                         : record_schema(name, value));
    }
    return reference_to("schemas", name);
  }

  json_t* record_schema(std::string_view name, const FieldRef& record) {
    json_t* const properties = json_object();
    json_t* const required = json_array();
    for (const FieldRef& field : record.items()) {
      json_t* schema = schema_of(field);
      if (admin::is_key_value(record, field)) json_object_set_new(schema, "items", any_scalar());
      for (const FieldComment& one : comments_) {
        if (one.record == name && one.field == field.name)
          schema = described(schema, one.text, one.words);
      }
      json_object_set_new(properties, std::string(field.name).c_str(), schema);
      json_array_append_new(required, text(field.name));
    }
    return object_schema(properties, required);
  }

  /// The schema of a parameter, including its default and its bounds. Those of texts are in bytes.
  json_t* parameter_schema(const admin::Parameter& parameter) {
    const admin::BoundedField::Bounds& bounds = parameter.value.bounds;
    if (bounds.holds == Holds::setting) return described(any_scalar(), parameter.help, {});
    std::uint64_t number = 0;
    bool flag = false;
    const FieldRef field = bounds.holds == Holds::number ? FieldRef(number)
                           : bounds.holds == Holds::flag ? FieldRef(flag)
                                                         : parameter.field();
    json_t* const schema = schema_of(field);
    json_object_del(schema, "nullable");
    const auto set = [schema](const char* name, std::uint64_t value) {
      if (value != 0 && value <= INT64_MAX)
        json_object_set_new(schema, name, json_integer(static_cast<json_int_t>(value)));
    };
    if (field.kind == FieldRef::Kind::number) {
      set("default", field.number());
      set("minimum", bounds.least);
      set("maximum", bounds.most);
    } else if (field.kind == FieldRef::Kind::list) {
      set("maxItems", bounds.most);
      set("x-maxBytes", bounds.bytes);
    } else if (field.kind == FieldRef::Kind::text) {
      set("maxLength", bounds.bytes);
      // Generated clients send the defaults, but that of `tenant` depends on the token.
      const std::string_view usual = field.text().empty() ? parameter.if_empty : field.text();
      if (!usual.empty() && field.name != "tenant")
        json_object_set_new(schema, "default", text(usual));
    } else if (field.kind == FieldRef::Kind::flag && field.flag()) {
      json_object_set_new(schema, "default", json_true());
    }
    return described(schema, parameter.help, bounds.words);
  }

  /// Beside a binary body, the query has all parameters but the payload. They are optional there,
  /// because a JSON body has them, too.
  json_t* query_parameters(const admin::Parameters& parameters, bool is_beside_body) {
    json_t* const all = json_array();
    for (const admin::Parameter& one : parameters) {
      if (is_beside_body && one.name == std::string_view("payload")) continue;
      json_t* const schema = parameter_schema(one);
      if (is_beside_body) json_object_del(schema, "default");
      const bool is_json = one.field().kind == FieldRef::Kind::list;
      json_array_append_new(
          all, json_pack("{s:s,s:s,s:o,s:b,s:o}", "name", one.name, "in", "query", "description",
                         sentence(one.help), "required", int{one.required && !is_beside_body},
                         is_json ? "content" : "schema",
                         is_json ? content("application/json", schema) : schema));
    }
    return all;
  }

  json_t* body_schema(const admin::Parameters& parameters) {
    json_t* const properties = json_object();
    json_t* const required = json_array();
    for (const admin::Parameter& one : parameters) {
      json_object_set_new(properties, one.name, parameter_schema(one));
      if (one.required) json_array_append_new(required, text(one.name));
    }
    json_t* const schema = object_schema(properties, required);
    json_object_set_new(schema, "additionalProperties", json_false());
    return schema;
  }

  json_t* success(const admin::Descriptor& operation) {
    const bool is_stream = operation.handler.way == admin::Handler::stream;
    json_t* schema =
        is_stream ? typed("string") : schema_of(admin::Answer(operation.answer).record());
    const bool has_plan = operation.planned_by != admin::PlannedBy::nobody &&
                          operation.planned_by != admin::PlannedBy::itself &&
                          !operation.answer.is<admin::Differences>();
    if (admin::Differences plan; has_plan)
      schema = json_pack("{s:[o,o]}", "oneOf", schema, schema_of(plan));
    json_t* const types = content(is_stream ? "text/event-stream" : "application/json", schema);
    json_t* const response = json_pack(
        "{s:s,s:o}", "description",
        has_plan ? "The result; or with `dry_run`, the plan." : "The answer.", "content", types);
    if (!operation.answer.is<admin::History>()) return response;
    for (const char* type : std::span(admin::kHistoryTypes).subspan(1))
      json_object_update_new(types, content(type, typed("string")));
    json_object_set_new(response, "headers",
                        json_pack("{s:{s:s,s:o}}", "Skald-Next", "description",
                                  "With jsonl or csv, if there are more: pass it as `after`.",
                                  "schema", typed("string")));
    return response;
  }

  json_t* describe(const admin::Descriptor& operation) {
    json_t* const responses = json_pack("{s:o}", "200", success(operation));
    for (const char* status : {"400", "401", "403", "409", "503"})
      json_object_set_new(responses, status, reference_to("responses", "Error"));
    for (const char* status : {"413", "429", "431"})
      json_object_set_new(responses, status, reference_to("responses", "Excess"));
    const std::string_view details = operation.details;
    const std::string description =
        std::string(details) + (details.empty() ? "" : "\n\n") +
        "The token needs at least the role " + std::string(config::name_of(*operation.role)) +
        (operation.confine ? ". A tenant's token reaches only its tenant."
                           : ". A tenant's token is refused.");
    json_t* const about = json_pack(
        "{s:s,s:o,s:o,s:[s],s:o}", "operationId", operation.name, "summary",
        sentence(operation.help.empty() ? details.substr(0, details.find('.')) : operation.help),
        "description", text(description), "tags", operation.task, "responses", responses);
    admin::Question defaults = operation.question;
    const admin::Parameters parameters = operation.parameters(defaults);
    if (operation.method() == "GET") {
      json_object_set_new(about, "parameters", query_parameters(parameters, false));
      return about;
    }
    json_t* const types = content("application/json", body_schema(parameters));
    json_object_set_new(about, "requestBody",
                        json_pack("{s:b,s:o}", "required", 1, "content", types));
    if (std::ranges::count(parameters, std::string_view("payload"), &admin::Parameter::name) > 0) {
      json_object_update_new(
          types,
          content(kBytesType, json_pack("{s:s,s:s,s:s}", "type", "string", "format", "binary",
                                        "description", "The payload; the query has the rest")));
      json_object_set_new(about, "parameters", query_parameters(parameters, true));
    }
    return about;
  }

  const std::vector<FieldComment> comments_ = field_comments();
  json_t* const root_ = json_loads(kFrame, 0, nullptr);
  json_t* const schemas_ = json_object_get(json_object_get(root_, "components"), "schemas");
};

std::string print(json_t* owned) {
  const std::unique_ptr<char, decltype(&std::free)> out(json_dumps(owned, JSON_INDENT(2)),
                                                        &std::free);
  json_decref(owned);
  return std::string(out.get()) + "\n";
}

}  // namespace

const std::string& openapi_document() {
  static const std::string kDocument = print(Document().make());
  return kDocument;
}

}  // namespace skald::api
