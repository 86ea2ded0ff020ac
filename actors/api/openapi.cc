#include "actors/api/openapi.h"

#include <jansson.h>

#include <cstdlib>
#include <memory>
#include <type_traits>

#include "actors/api/operations.h"
#include "actors/api/parameters.h"

namespace skald::api {

namespace {

json_t* text(std::string_view value) { return json_stringn(value.data(), value.size()); }

template <class T>
constexpr bool is_id = false;
template <class Tag>
constexpr bool is_id<Id<Tag>> = !std::is_same_v<Id<Tag>, LifeNumber>;

/// Makes the schema of an answer from its fields, as admin::json_of() prints them.
class SchemaMaker {
 public:
  template <class T>
  void operator()(const char* name, T& value) {
    json_object_set_new(properties_, name, make(value));
    json_array_append_new(required_, json_string(name));
  }

  static json_t* make(bool) { return json_pack("{s:s}", "type", "boolean"); }
  static json_t* make(std::uint64_t) {
    return json_pack("{s:s,s:s,s:i}", "type", "integer", "format", "int64", "minimum", 0);
  }
  static json_t* make(std::string&) { return json_pack("{s:s}", "type", "string"); }
  static json_t* make(LifeNumber life) { return make(life.value); }
  template <class Tag>
  static json_t* make(Id<Tag>) {
    return json_pack("{s:s,s:b,s:s}", "type", "string", "nullable", 1, "pattern", "^[0-9a-f]{16}$");
  }
  template <class T>
  static json_t* make(std::vector<T>&) {
    T item{};
    return json_pack("{s:s,s:o}", "type", "array", "items", make(item));
  }
  template <class T>
  static json_t* make(T& value) {
    SchemaMaker maker;
    admin::fields(maker, value);
    return json_pack("{s:s,s:o,s:o}", "type", "object", "properties", maker.properties_, "required",
                     maker.required_);
  }

 private:
  json_t* properties_ = json_object();
  json_t* required_ = json_array();
};

/// Of a parameter, with its default.
template <class T>
json_t* schema_of(const T& value) {
  T copy = value;
  json_t* const schema = SchemaMaker::make(copy);
  if constexpr (is_id<T>) json_object_del(schema, "nullable");
  if constexpr (std::is_same_v<T, std::uint64_t>) {
    if (value != 0) json_object_set_new(schema, "default", json_integer(static_cast<int>(value)));
  }
  return schema;
}

json_t* query_parameters(const Operation& operation) {
  json_t* const all = json_array();
  admin::Question question = operation.question;
  for_each_parameter(question, [&](const std::string& name, auto& value) {
    json_array_append_new(
        all, json_pack("{s:s,s:s,s:o,s:b,s:o}", "name", name.c_str(), "in", "query", "description",
                       text(about_parameter(name)), "required",
                       static_cast<int>(is_required(operation, name)), "schema", schema_of(value)));
  });
  return all;
}

json_t* body_schema(const Operation& operation) {
  json_t* const properties = json_object();
  json_t* const required = json_array();
  admin::Question question = operation.question;
  for_each_parameter(question, [&](const std::string& name, auto& value) {
    json_t* const schema = schema_of(value);
    json_object_set_new(schema, "description", text(about_parameter(name)));
    json_object_set_new(properties, name.c_str(), schema);
    if (is_required(operation, name)) json_array_append_new(required, text(name));
  });
  return json_pack("{s:s,s:o,s:o}", "type", "object", "properties", properties, "required",
                   required);
}

json_t* json_content(json_t* schema) {
  return json_pack("{s:{s:o}}", "application/json", "schema", schema);
}

json_t* reference_to(const char* kind, std::string_view name) {
  const std::string path = "#/components/" + std::string(kind) + "/" + std::string(name);
  return json_pack("{s:o}", "$ref", text(path));
}

/// Answers have schemas of their own, by the name of their operation; commands share one.
std::string schema_name(const Operation& operation) {
  return operation.is_command() ? "done" : std::string(operation.id);
}

json_t* describe(const Operation& operation) {
  json_t* const responses = json_object();
  const bool is_stream = std::holds_alternative<admin::FollowTopic>(operation.question);
  json_t* const content =
      is_stream ? json_pack("{s:{s:{s:s}}}", "text/event-stream", "schema", "type", "string")
                : json_content(reference_to("schemas", schema_name(operation)));
  json_object_set_new(responses, "200",
                      json_pack("{s:s,s:o}", "description", "the answer", "content", content));
  for (const char* status : {"400", "401", "403", "409", "503"}) {
    json_object_set_new(responses, status, reference_to("responses", "error"));
  }
  const std::string needs =
      "The token needs at least the role " + std::string(config::name_of(operation.role)) + ".";
  json_t* const about =
      json_pack("{s:o,s:o,s:o,s:[s],s:o}", "operationId", text(operation.id), "summary",
                text(operation.summary), "description", text(needs), "tags",
                operation.is_command() ? "commands" : "questions", "responses", responses);
  if (!operation.is_command()) {
    json_object_set_new(about, "parameters", query_parameters(operation));
  } else {
    json_object_set_new(
        about, "requestBody",
        json_pack("{s:b,s:o}", "required", 1, "content", json_content(body_schema(operation))));
  }
  return about;
}

json_t* make_document() {
  json_t* const paths = json_object();
  json_t* const schemas = json_object();
  for (const Operation& operation : operations()) {
    const std::string path = "/api/" + std::string(operation.id);
    const char* const method = operation.is_command() ? "post" : "get";
    json_object_set_new(paths, path.c_str(), json_pack("{s:o}", method, describe(operation)));
    admin::Answer answer = operation.answer;
    json_object_set_new(schemas, schema_name(operation).c_str(),
                        std::visit([](auto& one) { return SchemaMaker::make(one); }, answer));
  }
  json_object_set_new(
      schemas, "error",
      json_pack("{s:s,s:{s:{s:s,s:{s:{s:s},s:{s:s}},s:[s,s]}},s:[s]}", "type", "object",
                "properties", "error", "type", "object", "properties", "code", "type", "string",
                "message", "type", "string", "required", "code", "message", "required", "error"));
  json_t* const error = json_pack("{s:s,s:o}", "description", "what is wrong, in words", "content",
                                  json_content(reference_to("schemas", "error")));
  json_t* const components =
      json_pack("{s:o,s:{s:o},s:{s:{s:s,s:s}}}", "schemas", schemas, "responses", "error", error,
                "securitySchemes", "token", "type", "http", "scheme", "bearer");
  return json_pack("{s:s,s:{s:s,s:s,s:s},s:[{s:[]}],s:o,s:o}", "openapi", "3.0.3", "info", "title",
                   "Skald", "version", SKALD_VERSION, "description",
                   "Questions and commands for a node, and through it for its cluster. `skald "
                   "token` makes a token. Its role is read, watch (also payloads and live "
                   "messages) or operate (also commands).",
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
