// The commands of operators, the same for `skald ctl` and `skald console`: from words to questions,
// and from answers to text.
#pragma once

#include <CLI/CLI.hpp>
#include <cstdint>
#include <functional>
#include <string>

#include "actors/admin/answers.h"
#include "config/base/result.h"

namespace skald::tools {

struct OperatorArguments {
  bool json = false;
  bool yes = false;
  std::string command;
  std::string node;
  std::string range;
  std::string balancer;
  std::string state;  ///< "on" or "off"
  std::string tenant;
  std::string client;  ///< its id, or the beginning of it
  std::string address;
  std::string topic;    ///< or a filter
  std::string subject;  ///< of a trace: "client" or "topic"
  std::string name;     ///< of the subject
  std::string payload;
  std::string level;
  std::string after;
  std::string after_tenant;        ///< empty: `tenant`, or the default tenant
  std::uint64_t after_number = 0;  ///< of a queued message
  std::uint64_t limit = 100;
  std::uint64_t qos = 1;
  bool retain = false;
  std::string setting;  ///< its name: a limit of a tenant, or a setting of a balancer
  std::string value;
  bool reset = false;  ///< of the setting
  bool off = false;    ///< ends a drain
  std::uint64_t rate = admin::DrainNode{}.rate;
  std::uint64_t seconds = 60;
};

/// Adds all commands below `to`, each of which sets OperatorArguments::command.
void add_operator_commands(CLI::App& to, OperatorArguments& arguments);

/// Takes a question to the node, and brings its answer back.
using Ask = std::function<Result<admin::Answer>(admin::Question)>;

/// Prints the answer. Returns the exit code. `program`: for complaints.
int run_operator(const OperatorArguments& arguments, const Ask& ask, const std::string& program);

}  // namespace skald::tools
