#include "tests/scripts/runner/case.h"

#include <sqlite3.h>

#include <algorithm>
#include <fstream>

namespace skald::script {

namespace {

/// A command takes this much virtual time, or a multiple. So each ends at a time that does not
/// depend on the seed, and after the node has looked at its records (timing::kClusterTickMs).
constexpr sim::Micros kStep = 250 * sim::kMillisecond;

void write_file(const std::string& name, const std::string& text) {
  if (name.contains('/') || !(std::ofstream(name) << text))
    throw ScriptError("cannot write " + name + "; a name has no folder");
}

void run_sql(const std::string& sql) {
  sqlite3* file = nullptr;
  sqlite3_open("fleet.db", &file);
  const std::string all = "PRAGMA synchronous = OFF; " + sql;
  const bool is_done = sqlite3_exec(file, all.c_str(), nullptr, nullptr, nullptr) == SQLITE_OK;
  const std::string why = sqlite3_errmsg(file);
  sqlite3_close(file);
  if (!is_done) throw ScriptError("sql: " + why);
}

/// Replaces each {TEXT*N} by N times that text.
std::string expanded(std::string text) {
  for (std::size_t star = text.find('*'); star != text.npos; star = text.find('*', star + 1)) {
    const std::size_t begin = text.find_last_of("{}", star);
    const std::size_t end = text.find_first_not_of("0123456789", star + 1);
    if (begin == text.npos || text[begin] != '{' || end == text.npos || end == star + 1 ||
        text[end] != '}')
      continue;
    std::string all;
    for (auto left = Words::number_in(text.substr(star + 1, end - star - 1), 1 << 24); left > 0;
         --left)
      all += text.substr(begin + 1, star - begin - 1);
    text.replace(begin, end + 1 - begin, all);
    star = begin + all.size() - 1;
  }
  return text;
}

/// Drops empty lines and trailing spaces, and counts equal lines that follow each other.
Lines compacted(const Lines& lines) {
  Lines out;
  for (auto at = lines.begin(); at != lines.end();) {
    const auto next = std::find_if(at, lines.end(), [at](const auto& one) { return one != *at; });
    const std::string line = at->substr(0, at->find_last_not_of(' ') + 1);
    const std::string times = next - at == 1 ? "" : "  (" + std::to_string(next - at) + " times)";
    if (!line.empty()) out.push_back(line + times);
    at = next;
  }
  return out;
}

}  // namespace

Lines Case::run(const Step& step) {
  Pipeline line = Pipeline::parse(step.command);
  std::string input = step.input_text();
  for (const auto& [name, value] : variables_) {
    input = replaced(input, name, value);
    for (std::string& word : line.words) word = replaced(word, name, value);
    for (Lines& filter : line.filters) {
      for (std::string& word : filter) word = replaced(word, name, value);
    }
  }
  input = expanded(input);
  for (std::string& word : line.words) word = expanded(word);
  if (line.words.empty()) throw ScriptError("the command is missing");
  const bool takes_time =
      line.words.front() != "file" && line.words.front() != "sql" && line.words.front() != "later";
  const std::optional<Outcome> own = execute(line.words, input, line.waits);
  if (takes_time) is_settled_ = line.waits;
  if (takes_time && line.waits && line.words.front() != "advance") settle();
  if (!late_error_.empty()) throw ScriptError("behind `later`: " + late_error_);
  const Lines of_clients = takes_time && line.waits ? received() : Lines();
  Lines lines = own ? own->lines : of_clients;
  for (const Lines& filter : line.filters) lines = filtered(lines, Words(filter), variables_);
  if (own) {
    lines.push_back(own->status);
    lines.insert(lines.end(), of_clients.begin(), of_clients.end());
  }
  constexpr std::size_t kUniqueBytes = 8;  // a shorter value may occur by chance
  for (const auto& [name, value] : variables_) {
    for (std::string& one : lines)
      one = value.size() < kUniqueBytes ? one : replaced(one, value, name);
  }
  return compacted(lines);
}

Lines Case::finish() {
  if (!is_settled_) settle();
  if (not_yet_due_ > 0) throw ScriptError("the case ends before a command behind `later` is due");
  if (!late_error_.empty()) throw ScriptError("behind `later`: " + late_error_);
  return compacted(received());
}

std::optional<Outcome> Case::execute(Lines all, const std::string& input, bool waits) {
  Words words(std::move(all));
  std::string command = words.next("the command");
  node_name_ = command == "on" ? words.next("the node") : "";
  if (command == "on") command = words.next("the command");
  if (!node_name_.empty() && command != "ctl" && command != "http" && command != "metrics" &&
      command != "connect" && command != "plan")
    throw ScriptError("`on` goes with connect, ctl, http, metrics and plan");
  if (!input.empty() && command != "start" && command != "file" && command != "http" &&
      command != "repeat" && command != "sql")
    throw ScriptError("`" + command + "` takes no input");
  if (command == "ctl") return run_ctl(nodes_, nodes_.named(node_name_), words.rest());
  if (command == "plan") return plans_.run(nodes_, nodes_.named(node_name_), words.rest());
  if (command == "unplanned") return Outcome{plans_.unplanned()};
  if (command == "http") return run_http(nodes_.named(node_name_), words, input);
  if (command == "metrics") {
    nodes_.pass(sim::kSecond);  // for a round of the monitor
    return read_metrics(nodes_.named(node_name_), words.rest());
  }
  if (command == "repeat") return repeat(words, input);
  if (Nodes::knows(command)) {
    if (!input.empty()) write_file("skald.toml", input);
    const Lines errors = nodes_.run(command, words, waits);
    return errors.empty() ? std::nullopt : std::optional(Outcome{errors});
  }
  if (command == "later") {
    later(Words(words.rest()));
  } else if (command == "file") {
    write_file(words.next("the name"), input);
  } else if (command == "sql") {
    run_sql(input);
  } else if (command == "advance") {
    nodes_.pass(Words::duration_in(words.next("the duration")));
  } else if (command == "connect") {
    const std::string name = words.next("the client's name");
    const auto loop = static_cast<std::uint16_t>(clients_.size());
    newest_[name] = &clients_.emplace_back(name, nodes_.named(node_name_), loop, words);
  } else if (Client::knows(command)) {
    client(words.next("the client's name")).run(command, words);
  } else {
    throw ScriptError("unknown command `" + command + "`; see tests/scripts/README.md");
  }
  words.end();
  return std::nullopt;
}

std::optional<Outcome> Case::repeat(Words words, const std::string& input) {
  const std::uint64_t count = Words::number_in(words.next("the number"));
  const Lines command = words.rest();
  std::optional<Outcome> all;
  for (std::uint64_t i = 1; i <= count; ++i) {
    Lines numbered = command;
    for (std::string& word : numbered) word = replaced(word, "{i}", std::to_string(i));
    const auto one = execute(numbered, replaced(input, "{i}", std::to_string(i)), true);
    if (!one) continue;
    if (!all) all.emplace();
    all->lines.insert(all->lines.end(), one->lines.begin(), one->lines.end());
    if (!one->status.empty()) all->status = one->status;
  }
  return all;
}

void Case::later(Words words) {
  const sim::Micros delay = Words::duration_in(words.next("the duration"));
  const Lines command = words.rest();
  const std::string name = command.size() > 2 && command[0] == "on" ? command[2]
                           : command.empty()                        ? ""
                                                                    : command[0];
  if (!Client::knows(name) && name != "connect" && name != "kill" && name != "cut" &&
      name != "heal")
    throw ScriptError("`later` takes the commands of clients, kill, cut and heal");
  ++not_yet_due_;
  nodes_.scheduler().after(delay, [this, command] {
    --not_yet_due_;
    try {
      execute(command, {}, false);
    } catch (const ScriptError& error) {
      late_error_ = error.what();
    }
  });
}

Client& Case::client(const std::string& name) {
  if (!newest_.contains(name))
    throw ScriptError("there is no client " + name + " before `connect`");
  return *newest_.at(name);
}

/// Lets at least one step pass. While bytes flow to clients at its end, more follow.
void Case::settle() {
  constexpr sim::Micros kQuiet = 50 * sim::kMillisecond, kLongest = 30 * sim::kSecond;
  const auto is_active = [this] {
    return std::ranges::count_if(clients_, &Client::take_activity) > 0;
  };
  const sim::Micros began = nodes_.scheduler().now();
  // `ctl` has used a part of its step, unless it took long.
  sim::Micros end = (began + kStep - kQuiet + kStep - 1) / kStep * kStep;
  do {
    nodes_.pass(end - kQuiet - nodes_.scheduler().now());
    is_active();
    nodes_.pass(kQuiet);
    end += kStep;
  } while (is_active() && end < began + kLongest);
}

/// By connection, the oldest first.
Lines Case::received() {
  Lines all;
  for (Client& one : clients_) {
    for (const std::string& line : one.take_lines()) all.push_back(one.name() + " <- " + line);
  }
  return all;
}

}  // namespace skald::script
