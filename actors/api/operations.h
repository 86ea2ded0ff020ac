// The operations of the HTTP API: one table, from which both the dispatch (desk.h) and the OpenAPI
// document (openapi.h) are made.
//
// An operation is a question or command of actors/admin/questions.h, under the name that it has in
// `skald ctl`. Its parameters are the fields of that question, so they are named nowhere else.
#pragma once

#include <span>
#include <string_view>

#include "actors/admin/answers.h"
#include "config/api_token.h"

namespace skald::api {

struct Operation {
  std::string_view id;       ///< operationId, and behind "/api/" the path
  config::Role role;         ///< the least that a token needs
  admin::Question question;  ///< with the defaults of its parameters
  admin::Answer answer;      ///< of this kind
  std::string_view summary;
  std::string_view required{};  ///< parameters, separated by spaces

  bool is_command() const { return role == config::Role::operate; }
  std::string_view method() const { return is_command() ? "POST" : "GET"; }
};

std::span<const Operation> operations();
/// Null: there is none.
const Operation* find_operation(std::string_view id);
bool is_required(const Operation& operation, std::string_view parameter);

/// A description for the OpenAPI document.
std::string_view about_parameter(std::string_view name);

}  // namespace skald::api
