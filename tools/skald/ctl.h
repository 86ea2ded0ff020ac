// `skald ctl`: asks a running node about its cluster, and tells it what to do.
#pragma once

#include <CLI/CLI.hpp>
#include <string>
#include <string_view>

#include "config/base/result.h"
#include "mqtt/operations/admin/operations/question.h"
#include "tools/skald/operator.h"
#include "tools/skald/remote_node.h"
#include "tools/skald/restart.h"

namespace skald::tools {

inline constexpr const char* kCtlHelp = "inspect and control a running node and its cluster";

struct CtlArguments {
  std::string data;
  RemoteNode remote;                    ///< used instead of `data` if it has a URL
  std::string word;                     ///< the name of the command
  std::string verified;                 ///< the file of `verify`, which needs no node
  std::string backup;                   ///< the file that `backup` writes
  std::uint64_t backup_megabytes = 32;  ///< maximum speed of `backup`, in megabytes per second
  std::uint64_t rebalance_rate = 100;   ///< clients that `rebalance` moves per second
  RestartOptions restart;
  OperatorArguments command;
};

/// `words` follow `skald ctl`, and have passed rewrite_habits().
CLI::App* add_ctl_command(CLI::App& app, CtlArguments& arguments,
                          const std::vector<std::string>& words);
/// The exit code for `words` of `skald ctl` that cannot be parsed.
int code_of_wrong_words(const std::vector<std::string>& words);
/// Runs `skald ctl`, and returns the exit code.
int run_ctl(const CtlArguments& arguments);

/// Connects to the admin socket (actors/net/admin_socket.h) of the node that uses the data
/// directory `data`. Returns the file descriptor.
Result<int> connect_to_node(const std::string& data);
/// Blocks until all bytes are sent. Returns false if the connection closes, or accepts no data for
/// a minute.
bool send_all(int fd, std::string_view bytes);
/// Sends the question to the node that runs with this data directory.
Result<admin::Answer> ask_by_socket(const std::string& data, admin::Question question);

}  // namespace skald::tools
