#include "mqtt/api/openapi.h"

#include <jansson.h>

#include <cctype>
#include <cstdlib>
#include <memory>

#include "config/base/release.h"
#include "mqtt/admin/operations/descriptor.h"

namespace skald::api {

namespace {

json_t* text(std::string_view value) { return json_stringn(value.data(), value.size()); }

json_t* object_schema(json_t* properties, json_t* required) {
  json_t* const schema =
      json_pack("{s:s,s:o,s:o}", "type", "object", "properties", properties, "required", required);
  if (json_array_size(required) == 0)
    json_object_del(schema, "required");  // OpenAPI 3.0 forbids []
  return schema;
}

/// The schema of `value` as admin::json_of() prints it.
/// Adds an item to each list, to learn its type.
json_t* schema_of(const admin::FieldRef& value) {
  using Kind = admin::FieldRef::Kind;
  switch (value.kind) {
    case Kind::text:
      return json_pack("{s:s}", "type", "string");
    case Kind::flag:
      return json_pack("{s:s}", "type", "boolean");
    case Kind::number:
      return json_pack("{s:s,s:s,s:i}", "type", "integer", "format", "int64", "minimum", 0);
    case Kind::real:
      return json_pack("{s:s,s:s}", "type", "number", "format", "double");
    case Kind::id:
      return json_pack("{s:s,s:b,s:s}", "type", "string", "nullable", 1, "pattern",
                       "^[0-9a-f]{16}$");
    case Kind::list:
      return json_pack("{s:s,s:o}", "type", "array", "items", schema_of(value.append()));
    case Kind::record:
      break;
  }
  json_t* const properties = json_object();
  json_t* const required = json_array();
  for (const admin::FieldRef& field : value.items()) {
    json_object_set_new(properties, std::string(field.name).c_str(), schema_of(field));
    json_array_append_new(required, text(field.name));
  }
  return object_schema(properties, required);
}

/// In a request, the members of a list's records have defaults, so none is required.
void make_optional(json_t* schema) {
  json_t* const record = json_object_get(schema, "items");
  if (record == nullptr) return;
  json_object_del(record, "required");
  const char* name = nullptr;
  json_t* member = nullptr;
  json_object_foreach(json_object_get(record, "properties"), name, member) make_optional(member);
}

/// The schema of a parameter, including its default and its bounds. Those of texts are in bytes.
json_t* parameter_schema(const admin::Parameter& parameter) {
  json_t* const schema = schema_of(parameter.field());
  make_optional(schema);
  json_object_del(schema, "nullable");
  if (auto* const* number = std::get_if<std::uint64_t*>(&parameter.value);
      number && **number != 0) {
    json_object_set_new(schema, "default", json_integer(static_cast<int>(**number)));
  }
  const auto bound = [schema](const char* name, std::uint64_t value) {
    if (value != 0 && value <= INT64_MAX)
      json_object_set_new(schema, name, json_integer(static_cast<json_int_t>(value)));
  };
  const bool is_list = parameter.field().kind == admin::FieldRef::Kind::list;
  bound("minimum", parameter.value.bounds.least);
  bound(is_list ? "maxItems" : "maximum", parameter.value.bounds.most);
  bound(is_list ? "x-maxBytes" : "maxLength", parameter.value.bounds.bytes);
  return schema;
}

json_t* query_parameters(const admin::Parameters& parameters) {
  json_t* const all = json_array();
  for (const admin::Parameter& one : parameters) {
    json_array_append_new(
        all, json_pack("{s:s,s:s,s:s,s:b,s:o}", "name", one.name, "in", "query", "description",
                       one.help, "required", int{one.required}, "schema", parameter_schema(one)));
  }
  return all;
}

json_t* body_schema(const admin::Parameters& parameters) {
  json_t* const properties = json_object();
  json_t* const required = json_array();
  for (const admin::Parameter& one : parameters) {
    json_t* const schema = parameter_schema(one);
    json_object_set_new(schema, "description", text(one.help));
    json_object_set_new(properties, one.name, schema);
    if (one.required) json_array_append_new(required, text(one.name));
  }
  return object_schema(properties, required);
}

json_t* json_content(json_t* schema) {
  return json_pack("{s:{s:o}}", "application/json", "schema", schema);
}

json_t* reference_to(const char* kind, std::string_view name) {
  const std::string path = "#/components/" + std::string(kind) + "/" + std::string(name);
  return json_pack("{s:o}", "$ref", text(path));
}

/// Returns the name of the answer's schema. All commands that answer Done share the schema "done".
/// Every other schema is named after its operation.
std::string schema_name(const admin::Descriptor& operation) {
  return operation.answer.is<admin::Done>() && operation.is_command() ? "done"
                                                                      : std::string(operation.name);
}

json_t* answer_schema(const admin::Descriptor& operation) {
  json_t* const usual = reference_to("schemas", schema_name(operation));
  if (operation.planned_by != admin::PlannedBy::planning &&
      operation.planned_by != admin::PlannedBy::records)
    return usual;
  return json_pack("{s:[o,o]}", "oneOf", usual, reference_to("schemas", "plan"));
}

json_t* describe(const admin::Descriptor& operation) {
  json_t* const responses = json_object();
  const bool is_stream = operation.handler.way == admin::Handler::stream;
  json_t* const content =
      is_stream ? json_pack("{s:{s:{s:s}}}", "text/event-stream", "schema", "type", "string")
                : json_content(answer_schema(operation));
  json_object_set_new(responses, "200",
                      json_pack("{s:s,s:o}", "description", "the answer", "content", content));
  for (const char* status : {"400", "401", "403", "409", "503"}) {
    json_object_set_new(responses, status, reference_to("responses", "error"));
  }
  const std::string needs = "The token needs at least the role " +
                            std::string(config::name_of(*operation.role)) +
                            (operation.confine ? ". A tenant's token reaches only its tenant."
                                               : ". A tenant's token is refused.");
  std::string summary(operation.help);
  if (!operation.details.empty())
    summary.append(summary.empty() ? "" : ". ").append(operation.details);
  summary[0] = static_cast<char>(std::toupper(summary[0]));
  json_t* const about =
      json_pack("{s:o,s:o,s:o,s:[s],s:o}", "operationId", text(operation.name), "summary",
                text(summary), "description", text(needs), "tags",
                operation.is_command() ? "commands" : "questions", "responses", responses);
  admin::Question defaults = operation.question;
  const admin::Parameters parameters = operation.parameters(defaults);
  if (operation.method() == "GET") {
    json_object_set_new(about, "parameters", query_parameters(parameters));
  } else {
    json_object_set_new(
        about, "requestBody",
        json_pack("{s:b,s:o}", "required", 1, "content", json_content(body_schema(parameters))));
  }
  return about;
}

json_t* make_document() {
  json_t* const paths = json_object();
  json_t* const schemas = json_object();
  for (const admin::Descriptor& operation : admin::descriptors()) {
    if (!operation.role) continue;
    const std::string path = "/api/" + std::string(operation.name);
    const char* const method = operation.method() == "POST" ? "post" : "get";
    json_object_set_new(paths, path.c_str(), json_pack("{s:o}", method, describe(operation)));
    json_object_set_new(schemas, schema_name(operation).c_str(),
                        schema_of(admin::Answer(operation.answer).record()));
  }
  json_object_set_new(schemas, "plan", schema_of(admin::Answer(admin::Differences{}).record()));
  json_object_set_new(
      schemas, "error",
      json_pack("{s:s,s:{s:{s:s,s:{s:{s:s},s:{s:s}},s:[s,s]}},s:[s]}", "type", "object",
                "properties", "error", "type", "object", "properties", "code", "type", "string",
                "message", "type", "string", "required", "code", "message", "required", "error"));
  json_t* const error = json_pack("{s:s,s:o}", "description", "a description of the error",
                                  "content", json_content(reference_to("schemas", "error")));
  json_t* const components =
      json_pack("{s:o,s:{s:o},s:{s:{s:s,s:s}}}", "schemas", schemas, "responses", "error", error,
                "securitySchemes", "token", "type", "http", "scheme", "bearer");
  return json_pack(
      "{s:s,s:{s:s,s:s,s:s},s:[{s:[]}],s:o,s:o}", "openapi", "3.0.3", "info", "title", "Skald",
      "version", kRelease.version, "description",
      "Queries and commands for a node and its cluster. `skald token` creates a token. Its role is "
      "read, watch (adds payloads and live messages), operate (adds commands) or publish (only "
      "publishes).",
      "security", "token", "paths", paths, "components", components);
}

std::string print(json_t* owned) {
  const std::unique_ptr<char, decltype(&std::free)> out(json_dumps(owned, JSON_INDENT(2)),
                                                        &std::free);
  json_decref(owned);
  return std::string(out.get()) + "\n";
}

}  // namespace

const std::string& openapi_document() {
  static const std::string kDocument = print(make_document());
  return kDocument;
}

}  // namespace skald::api
