#include "tools/operator.h"

#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "actors/admin/answer_views.h"
#include "actors/admin/codec.h"
#include "actors/admin/recovery.h"
#include "actors/admin/views.h"
#include "config/keys.h"
#include "tools/trace.h"

namespace skald::tools {

namespace {

bool is_capital(char c) { return c >= 'A' && c <= 'Z'; }

/// On a terminal the titles of tables are bold: lines in capitals, first or below an empty line.
int print(const std::string& text) {
  const bool plain = isatty(STDOUT_FILENO) == 0 || std::getenv("NO_COLOR") != nullptr;
  const std::string safe = config::escaped_lines(text);
  std::string_view rest = safe;
  for (bool may_be_title = true; !rest.empty();) {
    const std::string_view line = rest.substr(0, std::min(rest.find('\n'), rest.size() - 1) + 1);
    rest.remove_prefix(line.size());
    const bool is_title =
        may_be_title && line.size() > 2 && is_capital(line[0]) && is_capital(line[1]);
    may_be_title = line == "\n";
    const bool bold = is_title && !plain;
    std::printf("%s%.*s%s", bold ? "\033[1m" : "", static_cast<int>(line.size()), line.data(),
                bold ? "\033[0m" : "");
  }
  return 0;
}

int look(const OperatorArguments& arguments, admin::Picture picture) {
  if (arguments.command == "nodes") {
    return print(arguments.json ? admin::json_of(std::move(picture.nodes))
                                : admin::nodes_text(picture));
  }
  if (arguments.command == "ranges") {
    return print(arguments.json ? admin::json_of(std::move(picture.ranges))
                                : admin::ranges_text(picture));
  }
  return print(arguments.json ? admin::json_of(admin::Answer(std::move(picture)))
                              : admin::status_text(picture));
}

using Commands = std::vector<admin::Question>;

/// Asks on the terminal; with --yes, or without a terminal, nobody is asked.
Status confirm(const OperatorArguments& arguments, const std::string& what) {
  std::fputs(what.c_str(), stderr);
  if (arguments.yes) return {};
  if (isatty(STDIN_FILENO) == 0) return Error{"nothing is done without --yes"};
  std::fputs("Type yes to go on: ", stderr);
  char answer[8] = {};
  const bool is_yes =
      std::fgets(answer, sizeof answer, stdin) != nullptr && std::string_view(answer) == "yes\n";
  return is_yes ? Status{} : Status(Error{"nothing was done"});
}

Result<Commands> transfer(const OperatorArguments& arguments, const admin::Picture& picture) {
  const Result<admin::RangeSeen> range = admin::find_range(picture, arguments.range);
  if (!range) return range.error();
  const Result<NodeId> node = admin::find_node(picture, arguments.node);
  if (!node) return node.error();
  if (std::ranges::count(range->voters, *node) == 0) {
    return Error{admin::name_of(picture, *node) + " has no vote in this range, so it cannot lead"};
  }
  if (range->leader == *node) return Error{"it leads the range already"};
  return Commands{
      admin::TransferLeader{range->store, range->id, range->conf_ver, range->boundary_ver, *node}};
}

Result<Commands> split(const OperatorArguments& arguments, const admin::Picture& picture) {
  const Result<admin::RangeSeen> range = admin::find_range(picture, arguments.range);
  if (!range) return range.error();
  if (range->store != "inbox") return Error{"only ranges of the inbox store can be split"};
  return Commands{admin::SplitRange{range->store, range->id, range->conf_ver, range->boundary_ver}};
}

/// The nodes that are left do this together: for each range, the one that has most goes on.
Result<Commands> recover(const OperatorArguments& arguments, const admin::Picture& picture,
                         const Ask& ask) {
  if (admin::is_losing_quorum(picture)) {
    return Error{"nodes have only just gone, and may come back; try again in 3 s"};
  }
  const std::vector<admin::RangeSeen> lost = admin::ranges_without_quorum(picture);
  if (lost.empty()) {
    std::string text = "every range of which this node has a copy can elect a leader";
    for (const std::string& wait : picture.waits) text += "\n" + wait;
    return Error{text};
  }
  const Result<admin::Answer> answer = ask(admin::ListCopies{});
  if (!answer) return answer.error();
  const auto* copies = std::get_if<admin::Copies>(&*answer);
  if (copies == nullptr) return Error{"this node has not started yet"};
  if (const std::vector<NodeId>& silent = copies->scope.silent; !silent.empty()) {
    return Error{"the node " + admin::name_of(picture, silent.front()) +
                 " does not answer: it may have more than this one. Try again, or stop it"};
  }
  Commands commands;
  for (const admin::RecoverRange& one : admin::copies_to_go_on(lost, copies->copies)) {
    commands.push_back(one);
  }
  if (commands.empty()) return Error{"these ranges go on already"};
  admin::Picture shown = picture;
  shown.ranges = lost;
  const Status sure = confirm(
      arguments,
      admin::ranges_text(shown) + "\n" + admin::nodes_text(picture) +
          "\nMost voters of these ranges are gone. They can go on with the copies of the nodes "
          "that are\nleft and connected: for each range, with the one that has most.\nWhat is "
          "lost: all that the other nodes have acknowledged and these have not got yet.\nOnly do "
          "this if those nodes cannot be started again. If some are left that this one\ndoes not "
          "reach, connect or stop them first: each part would go on by itself.\nAfterwards add new "
          "nodes and `remove` the lost ones: until then a range may have only one copy.\n"
          "Ranges of which no node that is left has a copy cannot go on: `status` then says so.\n");
  if (!sure) return sure.error();
  return commands;
}

Result<Commands> skip(const OperatorArguments& arguments, const admin::Picture& picture) {
  const Result<admin::RangeSeen> range = admin::find_range(picture, arguments.range);
  if (!range) return range.error();
  if (range->halted.empty()) return Error{"this node's copy of the range does not stand still"};
  std::string others;
  for (const std::vector<NodeId>& list : {range->voters, range->learners}) {
    for (const NodeId node : list) {
      if (node != picture.self) others += " " + admin::name_of(picture, node);
    }
  }
  std::string what =
      "This node's copy stands still: " + range->halted +
      "\nIt can go on without that entry. What is lost: the change that a client, or "
      "Skald itself,\nwanted to make by it. A later release may be able to apply it.\n";
  if (!others.empty()) what += "Do the same on the other nodes with a copy:" + others + "\n";
  if (const Status sure = confirm(arguments, what); !sure) return sure.error();
  return Commands{admin::SkipEntry{range->store, range->id, range->applied + 1}};
}

Result<Commands> tune(const OperatorArguments& arguments) {
  if (!arguments.setting.empty() && arguments.value.empty() && !arguments.reset) {
    return Error{"a value is missing; for that of the configuration, say --reset"};
  }
  return Commands{admin::TuneBalancer{arguments.balancer, arguments.setting, arguments.value}};
}

/// None: the picture is all that was asked for.
Result<Commands> commands_of(const OperatorArguments& arguments, const admin::Picture& picture,
                             const Ask& ask) {
  if (arguments.command == "transfer") return transfer(arguments, picture);
  if (arguments.command == "split") return split(arguments, picture);
  if (arguments.command == "recover") return recover(arguments, picture, ask);
  if (arguments.command == "skip") return skip(arguments, picture);
  if (arguments.command == "tune") return tune(arguments);
  if (arguments.command == "balancer") {
    return Commands{admin::SwitchBalancer{arguments.balancer, arguments.state == "on"}};
  }
  if (arguments.command != "remove" && arguments.command != "drain") return Commands{};
  const Result<NodeId> node = admin::find_node(picture, arguments.node);
  if (!node) return node.error();
  if (arguments.command == "drain") {
    return Commands{admin::DrainNode{*node, !arguments.off, arguments.rate}};
  }
  return Commands{admin::RemoveNode{*node}};
}

/// A question whose answer is printed as it is; absent: another kind of command.
std::optional<admin::Question> question_of(const OperatorArguments& arguments) {
  const std::string& command = arguments.command;
  const admin::ClientName client{arguments.tenant, arguments.client};
  const std::uint64_t limit = arguments.limit;
  if (command == "clients") {
    admin::ListClients question{arguments.tenant, arguments.client, arguments.address, {}, limit};
    std::string tenant = arguments.after_tenant.empty() ? arguments.tenant : arguments.after_tenant;
    if (tenant.empty()) tenant = "default";
    if (!arguments.after.empty()) question.after = {tenant, arguments.after};
    return question;
  }
  if (command == "client") return admin::ShowClient{client, arguments.after, limit};
  if (command == "queue") return admin::ShowQueue{client, arguments.after_number, limit};
  if (command == "route") return admin::ShowRoute{arguments.tenant, arguments.topic, limit};
  if (command == "retained") {
    return admin::ListRetained{arguments.tenant, arguments.topic, arguments.after, limit};
  }
  if (command == "balancers") return admin::ListBalancers{};
  if (command == "figures") return admin::ListFigures{};
  if (command == "waits") return admin::ListWaits{limit};
  if (command == "disconnect") return admin::Disconnect{client};
  if (command == "end") return admin::EndSession{client};
  if (command == "publish") {
    return admin::Publish{arguments.tenant, arguments.topic, arguments.payload, arguments.qos,
                          arguments.retain};
  }
  if (command == "clear") return admin::Publish{arguments.tenant, arguments.topic, {}, 1, true};
  if (command == "limits") return admin::ListLimits{arguments.tenant};
  if (command == "limit") {
    return admin::SetLimit{arguments.tenant, arguments.setting, arguments.value};
  }
  if (command == "fail") return admin::SetFailPoints{arguments.value};
  if (command == "log") return admin::SetLogLevel{arguments.level};
  return std::nullopt;
}

void add_clients(CLI::App& clients, OperatorArguments& arguments) {
  clients.add_option("prefix", arguments.client, "beginning of the client id");
  clients.add_option("--address", arguments.address, "beginning of the client's address");
  clients
      .add_option("--after-tenant", arguments.after_tenant,
                  "its tenant; that of --tenant if absent")
      ->needs("--after");
}

void add_limit(CLI::App& limit, OperatorArguments& arguments) {
  limit.add_option("tenant", arguments.tenant, "its name")->required();
  limit.add_option("name", arguments.setting, "\"TotalConnections\", say")->required();
  CLI::App* wanted = limit.add_option_group("wanted")->require_option(1);
  wanted->add_option("value", arguments.value, "a number, true or false")
      ->check([](const std::string& value) {
        return value.empty() ? std::string("it is empty; to reset the limit, say --reset")
                             : std::string();
      });
  wanted->add_flag("--reset", arguments.reset, "as in the configuration again");
}

void add_tune(CLI::App& tune, OperatorArguments& arguments) {
  tune.add_option("name", arguments.balancer, "\"inbox.range_split\", say")->required();
  CLI::Option* setting =
      tune.add_option("setting", arguments.setting, "\"max_ranges\", say; without it: show all");
  CLI::Option* value = tune.add_option("value", arguments.value, "a number");
  tune.add_flag("--reset", arguments.reset, "as in the configuration again")
      ->needs(setting)
      ->excludes(value);
}

void add_questions(CLI::App& to, OperatorArguments& arguments) {
  const auto add = [&](const char* name, const char* what) {
    CLI::App* command = to.add_subcommand(name, what);
    command->callback([&arguments, name] { arguments.command = name; });
    return command;
  };
  const auto paged = [&](CLI::App* command, const char* after) {
    command->add_option("--limit", arguments.limit, "rows to show")
        ->check(CLI::Range(1, 1000))
        ->capture_default_str();
    if (after != nullptr) command->add_option("--after", arguments.after, after);
    return command;
  };
  const auto of_tenant = [&](CLI::App* command, const char* what = "\"default\" if absent") {
    command->add_option("--tenant", arguments.tenant, what);
    return command;
  };
  const auto of_client = [&](CLI::App* command) {
    of_tenant(command)->add_option("client", arguments.client, "its id")->required();
    return command;
  };
  add_clients(*of_tenant(paged(add("clients", "clients, and persistent sessions that are away"),
                               "the last client of the page before"),
                         "only of this tenant"),
              arguments);
  paged(of_client(add("client", "one client and its subscriptions")), "a filter");
  paged(of_client(add("queue", "messages that wait for a client")), nullptr)
      ->add_option("--after", arguments.after_number, "the number of a message");
  of_tenant(paged(add("route", "who gets a message on a topic, and by which way"), nullptr))
      ->add_option("topic", arguments.topic, "a topic, without wildcards")
      ->required();
  of_tenant(paged(add("retained", "retained messages"), "a topic"))
      ->add_option("filter", arguments.topic, "all if absent");
  CLI::App* trace = of_tenant(add("trace", "follow a client or a topic live, on all nodes"));
  trace->add_option("subject", arguments.subject, "client or topic")
      ->required()
      ->check(CLI::IsMember({"client", "topic"}));
  trace->add_option("name", arguments.name, "a client id, or a topic filter")->required();
  trace->add_option("--seconds", arguments.seconds, "how long")
      ->check(CLI::Range(1, 86'400))
      ->capture_default_str();
  add("actors", "the actors of a node: their threads, mailboxes and work")
      ->add_option("node", arguments.node, "the node that is asked if absent");
  add("balancers", "the balancers of all nodes, and the last decision of each");
  add("figures", "clients, messages and memory of each node");
  paged(add("waits", "clients, requests and actors that have waited for over a second"), nullptr);
  of_client(add("disconnect", "close the connection of a client; its session stays"));
  of_client(add("end", "close the connection of a client and end its session"));
  CLI::App* publish = of_tenant(add("publish", "publish a message"));
  publish->add_option("topic", arguments.topic, "a topic")->required();
  publish->add_option("payload", arguments.payload, "text")->required();
  publish->add_option("--qos", arguments.qos, "0, 1 or 2")->check(CLI::Range(0, 2));
  publish->add_flag("--retain", arguments.retain, "keep it for those who subscribe later");
  of_tenant(add("clear", "remove the retained message of a topic"))
      ->add_option("topic", arguments.topic, "a topic")
      ->required();
  add("limits", "limits of a tenant, and what the cluster uses of them")
      ->add_option("tenant", arguments.tenant, "without it: what is set for any tenant");
  add_limit(*add("limit", "change a limit of a tenant, on all nodes"), arguments);
  add("fail", "test builds only: give the node these faults, and no others")
      ->add_option("points", arguments.value, "sync_ms 200, say; without them: none")
      ->expected(0, -1)
      ->allow_extra_args()
      ->join(' ');
  add("log", "set the log level of the node, until its next reload")
      ->add_option("level", arguments.level, "error, warning, notice, info or debug")
      ->required();
}

void add_cluster_commands(CLI::App& to, OperatorArguments& arguments) {
  const auto add = [&](const char* name, const char* what) {
    return to.add_subcommand(name, what)->callback([&arguments, name] {
      arguments.command = name;
    });
  };
  add("status", "whether the node serves its clients, and what it waits for");
  add("nodes", "the nodes of the cluster");
  add("ranges", "the ranges: their leaders, their members, this node's copies");
  add("remove", "take a node, dead or alive, out of the cluster for good")
      ->add_option("node", arguments.node, "its name, address or id")
      ->required();
  CLI::App* drain = add("drain", "let a node's clients go to other nodes; it takes no new ones");
  drain->add_option("node", arguments.node, "its name, address or id")->required();
  drain->add_option("--rate", arguments.rate, "clients to ask a second; 0: those there may stay")
      ->check(CLI::Range(0, 100'000))
      ->capture_default_str();
  drain->add_flag("--off", arguments.off, "the node takes clients again")->excludes("--rate");
  const auto add_range = [&](CLI::App* command) {
    command->add_option("range", arguments.range, "its id, or the beginning of it")->required();
    return command;
  };
  add_range(add("transfer", "let another node lead a range"))
      ->add_option("node", arguments.node, "the new leader: name, address or id")
      ->required();
  add_range(add("split", "make two ranges of one, so that two nodes can share its work"));
  CLI::App* balancer = add("balancer", "switch a balancer on or off, on all nodes");
  balancer->add_option("name", arguments.balancer, "\"inbox.range_leader\", say")->required();
  balancer->add_option("state", arguments.state, "on or off")
      ->required()
      ->check(CLI::IsMember({"on", "off"}));
  add_tune(*add("tune", "show or change the settings of a balancer, on all nodes"), arguments);
  const auto add_yes = [&](CLI::App* command) {
    command->add_flag("--yes", arguments.yes, "do not ask");
  };
  add_yes(
      add("recover", "go on with the copies that are left of ranges whose other voters are lost"));
  add_yes(
      add_range(add("skip", "leave out an entry that this node's copy of a range cannot apply")));
}

}  // namespace

void add_operator_commands(CLI::App& to, OperatorArguments& arguments) {
  add_cluster_commands(to, arguments);
  add_questions(to, arguments);
}

int run_operator(const OperatorArguments& arguments, const Ask& ask, const std::string& program) {
  const auto fail = [&program](const std::string& reason) {
    std::fprintf(stderr, "%s%s\n", program.c_str(), config::escaped_lines(reason).c_str());
    return 1;
  };
  const auto show = [&](admin::Question question, const admin::Picture& picture) {
    const Result<admin::Answer> answer = ask(std::move(question));
    if (!answer) return fail(answer.error().message);
    if (const auto* refused = std::get_if<admin::Refused>(&*answer)) return fail(refused->reason);
    return print(arguments.json ? admin::json_of(*answer) : admin::text_of(*answer, picture));
  };
  // Tables have the names of nodes.
  Result<admin::Answer> answer = ask(admin::Look{});
  if (!answer) return fail(answer.error().message);
  if (const auto* refused = std::get_if<admin::Refused>(&*answer)) return fail(refused->reason);
  auto picture = std::get<admin::Picture>(std::move(*answer));
  if (auto question = question_of(arguments)) return show(std::move(*question), picture);
  if (arguments.command == "trace") return run_trace(arguments, picture, ask, program);
  if (arguments.command == "actors") {
    const Result<NodeId> node =
        arguments.node.empty() ? picture.self : admin::find_node(picture, arguments.node);
    return node ? show(admin::ListActors{*node}, picture) : fail(node.error().message);
  }
  const Result<Commands> commands = commands_of(arguments, picture, ask);
  if (!commands) return fail(commands.error().message);
  if (commands->empty()) return look(arguments, std::move(picture));
  int code = 0;
  for (const admin::Question& command : *commands) code |= show(command, picture);
  return code;
}

}  // namespace skald::tools
