#include "tools/skald/console.h"

#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <map>
#include <memory>
#include <set>
#include <sstream>
#include <thread>
#include <utility>
#include <vector>

#include "actors/console/console_client.h"
#include "config/keys.h"
#include "mqtt/operations/admin/operations/clients.h"
#include "mqtt/operations/admin/operations/debugging.h"
#include "mqtt/operations/admin/operations/overview.h"
#include "mqtt/operations/admin/operations/tenants.h"
#include "mqtt/operations/admin/operations/topics.h"
#include "mqtt/operations/admin/operations/views.h"
#include "tools/skald/complaints.h"
#include "tools/skald/ctl.h"
#include "tools/skald/empty_values.h"
#include "tools/skald/habits.h"
#include "tools/skald/line_reader.h"

namespace skald::tools {

namespace {

// Maximum number of attempts to connect. An attempt may fail if somebody is flooding the console's
// port.
constexpr int kTries = 5;
constexpr std::chrono::milliseconds kTryAgain{500};
constexpr int kRefreshMs = 2000;
constexpr std::size_t kBusiest = 12;
constexpr std::uint64_t kCompletions = 50;

/// The connection to a node. It is opened on demand, because the node closes it after a while.
class Connection {
 public:
  explicit Connection(std::string data) : data_(std::move(data)) {}

  Result<admin::Answer> ask(admin::Question question) {
    if (client_ == nullptr || client_->lost()) {
      SKALD_RETURN_IF_ERROR(connect());
    }
    Result<admin::Answer> answer = client_->ask(question);
    if (answer || !client_->lost()) return answer;
    // The connection was lost before the answer came. Retry only the read-only status query
    // (ShowStatus), because a command may already have been carried out.
    if (!question.is<admin::ShowStatus>()) return answer;
    SKALD_RETURN_IF_ERROR(connect());
    return client_->ask(std::move(question));
  }

 private:
  Status connect() {
    Status last;
    for (int i = 0; i < kTries; ++i) {
      if (i > 0) std::this_thread::sleep_for(kTryAgain);
      const auto at = admin::expect<admin::ConsoleOpen>(ask_by_socket(data_, admin::OpenConsole{}));
      SKALD_RETURN_IF_ERROR(at);
      auto client = actors::ConsoleClient::connect(*at);
      if (client) {
        client_ = std::move(*client);
        return {};
      }
      last = client.error();
    }
    return last;
  }

  const std::string data_;
  std::unique_ptr<actors::ConsoleClient> client_;
};

/// Shows what a node is busy with, and refreshes the display until Enter is pressed. Without a
/// terminal, the display is printed only once.
class Top {
 public:
  explicit Top(const AskFunction& ask) : ask_(ask) {}

  int run() {
    const bool refreshes = isatty(STDOUT_FILENO) == 1 && isatty(STDIN_FILENO) == 1;
    for (;;) {
      Result<std::string> text = page();
      if (!text) return complain(text.error().message);
      std::printf("%s%s", refreshes ? "\033[H\033[2J" : "", config::escaped_lines(*text).c_str());
      if (!refreshes) return 0;
      std::printf("\nPress Enter to stop.\n");
      std::fflush(stdout);
      pollfd key{STDIN_FILENO, POLLIN, 0};
      if (poll(&key, 1, kRefreshMs) == 0) continue;
      char rest[256];
      return read(STDIN_FILENO, rest, sizeof rest) < 0 ? 1 : 0;
    }
  }

 private:
  Result<std::string> page() {
    const auto status = fetch(ask_, admin::ShowStatus{});
    SKALD_RETURN_IF_ERROR(status);
    std::string text = admin::status_text(*status) + "\n";
    const auto actors = fetch(ask_, admin::ListActors{});
    if (actors) text += busiest(*actors) + "\n";
    const admin::ListWaits question{kBusiest};
    const auto waits = fetch(ask_, question);
    if (!waits) return text + waits.error().message + "\n";
    return text + admin::descriptor_of(question).view(*waits, *status);
  }

  std::string busiest(const admin::Actors& all) {
    const auto now = std::chrono::steady_clock::now();
    const double seconds = std::chrono::duration<double>(now - at_).count();
    const bool is_first = handled_.empty();
    std::map<std::string, std::uint64_t> before = std::exchange(handled_, {});
    std::map<std::string, int> alike;
    std::vector<std::pair<std::uint64_t, const admin::ActorInfo*>> rates;
    for (const admin::ActorInfo& one : all.actors) {
      std::string key = one.thread + "/" + one.kind;
      key += "/" + std::to_string(alike[key]++);
      handled_[key] += one.handled;
      const auto had = before.find(key);
      const std::uint64_t base = is_first || had == before.end() ? 0 : had->second;
      const auto fresh = static_cast<double>(one.handled - std::min(base, one.handled));
      rates.emplace_back(is_first ? one.handled : static_cast<std::uint64_t>(fresh / seconds),
                         &one);
    }
    at_ = now;
    std::ranges::stable_sort(rates, std::greater(), &decltype(rates)::value_type::first);
    rates.resize(std::min(rates.size(), kBusiest));
    admin::Rows rows = {
        {"THREAD", "ACTOR", is_first ? "HANDLED" : "HANDLED/S", "WAITING", "STATE"}};
    for (const auto& [rate, one] : rates) {
      rows.push_back({one->thread, one->kind, std::to_string(rate), std::to_string(one->waiting),
                      one->state.empty() ? "-" : one->state});
    }
    return admin::table(rows);
  }

  const AskFunction& ask_;
  // The number of messages that each actor had handled at the previous refresh. The key consists of
  // the actor's thread, kind and number.
  std::map<std::string, std::uint64_t> handled_;
  std::chrono::steady_clock::time_point at_;
};

int run_top(const Invocation& call) {
  return call.json ? call.fail("top has no --json; use status, actors or waits")
                   : Top(call.ask).run();
}

void add_commands(CLI::App& to, OperatorArguments& arguments) {
  add_operator_commands(to, arguments);
  to.add_subcommand("top", "what the node is busy with, refreshed every two seconds")
      ->group(admin::kOverviewTask.title)
      ->callback([&arguments] { arguments.run = run_top; });
}

std::string first_word(const std::string& line) {
  const std::size_t begin = std::min(line.find_first_not_of(' '), line.size());
  return line.substr(begin, line.find(' ', begin) - begin);
}

void add_line_commands(CLI::App& to, OperatorArguments& arguments) {
  to.require_subcommand(1);
  to.add_flag("--json", arguments.json, "print JSON");
  to.fallthrough();
  add_commands(to, arguments);
  to.add_subcommand("help", "list the commands; COMMAND --help gives details")->group("Console");
  to.add_subcommand("quit", "leave the console (or press Ctrl-D)")->group("Console");
  reject_empty_values(to);
}

/// Runs one input line, and stores its exit code in `result`.
void run_line(std::string line, bool json, const AskFunction& ask, int& result) {
  std::vector<std::string> head(2);
  std::string tail;
  std::istringstream typed(line);
  std::getline(typed >> head[0] >> head[1], tail);
  rewrite_habits(head);
  if (head.size() == 1) line = head[0] + tail;
  OperatorArguments arguments;
  CLI::App commands("", "");
  add_line_commands(commands, arguments);
  const std::string word = first_word(line);
  if (word == "help") {
    std::fputs(commands.help().c_str(), stdout);
    return;
  }
  const auto is_meant = [&word](const CLI::App* one) { return one->get_name() == word; };
  if (commands.get_subcommands(is_meant).empty()) {
    std::fprintf(stderr, "%s: there is no such command; `help` lists them\n", word.c_str());
    result = 1;
    return;
  }
  try {
    commands.parse(line, false);
  } catch (const CLI::ParseError& error) {
    result = commands.exit(error) == 0 ? 0 : 1;
    return;
  }
  arguments.json |= json;
  if (arguments.run) result = run_operator(arguments, ask, "");
}

/// Returns tab completions for the commands that manage limits. For the first argument, offers the
/// tenants that have limits. For the second, offers the names of the limits if `takes_limit` is
/// set.
std::vector<std::string> limit_words(const std::string& before, bool takes_limit,
                                     const AskFunction& ask) {
  std::istringstream all(before);
  std::string command, tenant;
  all >> command >> tenant;
  const auto found = fetch(ask, admin::ListLimits{tenant});
  if (!found || (!takes_limit && !tenant.empty())) return {};
  std::set<std::string> words;
  if (tenant.empty()) words.insert("default");
  for (const admin::LimitInfo& one : found->limits) {
    words.insert(tenant.empty() ? one.tenant : one.name);
  }
  return {words.begin(), words.end()};
}

/// Candidates for tab completion: command names for the first word, and names fetched from the node
/// (clients, nodes, tenants) for arguments.
std::vector<std::string> next_words(const std::string& before, const std::string& word,
                                    const AskFunction& ask) {
  std::vector<std::string> words;
  const std::string command = first_word(before);
  if (command.empty()) {
    OperatorArguments none;
    CLI::App commands("", "");
    add_line_commands(commands, none);
    for (const CLI::App* one : commands.get_subcommands([](const CLI::App*) { return true; })) {
      words.push_back(one->get_name());
    }
  }
  const admin::Descriptor* const descriptor = admin::find_descriptor(command);
  if (descriptor == nullptr) return words;
  admin::Question question = descriptor->question;
  if (question.is<admin::ReadTrace>()) return {"client", "topic"};
  if (question.is<admin::ListLimits>()) return limit_words(before, false, ask);
  if (question.is<admin::SetLimit>()) return limit_words(before, true, ask);
  for (const admin::Parameter& parameter : descriptor->parameters(question)) {
    if (parameter.is_client) {
      const auto found = fetch(ask, admin::ListClients{{}, word, {}, {}, kCompletions});
      if (!found) break;
      for (const admin::ClientInfo& one : found->clients)
        words.push_back(before.contains("--tenant") ? one.name.id : admin::full_name(one.name));
    } else if (std::holds_alternative<NodeId*>(parameter.value) && !parameter.word.empty()) {
      const auto status = fetch(ask, admin::ShowStatus{});
      if (!status) break;
      for (const admin::NodeInfo& one : status->nodes) words.push_back(one.name);
    }
  }
  return words;
}

std::vector<std::string> completions(const std::string& before, const std::string& word,
                                     const AskFunction& ask) {
  std::vector<std::string> words = next_words(before, word, ask);
  // Keep the candidates that start with `word` and need no escaping. The line editor prints them
  // and inserts them raw, and a client could put terminal control codes or options into its id.
  std::erase_if(words, [&word](const std::string& one) {
    return !one.starts_with(word) || config::escaped(one) != one || one.contains(' ') ||
           one.find_first_of("-'\"`") == 0;
  });
  return words;
}

/// Reads and runs commands until `quit`, `exit` or the end of input, and returns the exit code.
/// With `json`, all answers are printed as JSON.
int run_lines(bool json, const AskFunction& ask) {
  const auto status = fetch(ask, admin::ShowStatus{});
  if (!status) return complain("skald console: " + status.error().message);
  const char* const home = std::getenv("HOME");
  LineReader lines(home == nullptr ? "" : std::string(home) + "/.skald_history",
                   [&ask](const std::string& before, const std::string& word) {
                     return completions(before, word, ask);
                   });
  const std::string prompt = admin::name_of(*status, status->self) + "> ";
  if (isatty(STDIN_FILENO) == 1) std::fputs(admin::status_text(*status).c_str(), stdout);
  int result = 0;
  while (const std::optional<std::string> line = lines.next(prompt)) {
    const std::string word = first_word(*line);
    if (word == "quit" || word == "exit") break;
    if (!word.empty()) run_line(*line, json, ask, result);
    std::fflush(stdout);
  }
  return result;
}

}  // namespace

CLI::App* add_console_command(CLI::App& app, ConsoleArguments& arguments) {
  CLI::App* console = app.add_subcommand("console", kConsoleHelp);
  console->require_subcommand(0, 1);
  console->add_option("--data", arguments.data,
                      "data directory of a node on this machine; by default taken from "
                      "SKALD_NODE__DATA_DIR or SKALD_CONFIG");
  console->add_flag("--json", arguments.command.json, "print JSON");
  console->fallthrough();  // --json may follow the command
  add_commands(*console, arguments.command);
  return console;
}

int run_console(const ConsoleArguments& arguments) {
  const auto connection = std::make_shared<Connection>(arguments.data);
  const AskFunction ask = [connection](admin::Question question) {
    return connection->ask(std::move(question));
  };
  const int code = !arguments.command.run ? run_lines(arguments.command.json, ask)
                                          : run_operator(arguments.command, ask, "skald console: ");
  std::fflush(stdout);
  // Exit without destructors, because CAF's threads may still wait for a hung node.
  std::_Exit(code);
}

}  // namespace skald::tools
