#include "tests/scripts/runner/nodes.h"

#include <unistd.h>

#include <algorithm>

#include "actors/sql/sql_connection.h"
#include "config/file.h"
#include "mqtt/access/auth/load_directory.h"
#include "tools/skald/program.h"

namespace skald::script {

namespace {

using sim::kSecond;
using sim::MqttNode;

constexpr sim::Micros kLongestWait = 60 * kSecond;

Result<MqttNode::Files> read_files(const std::string& name, std::uint64_t version) {
  const std::string own = name + ".toml";
  config::LoadRequest request{.file = {},
                              .environment = {},
                              .overrides = {{"the script", "node", "name", name},
                                            {"the script", "node", "data_dir", "data"}},
                              .port = {}};
  if (auto file = config::read_config_file(access(own.c_str(), F_OK) == 0 ? own : "skald.toml"))
    request.file = std::move(*file);
  Result<config::Loaded> loaded = tools::load_checked(request);
  if (!loaded) return loaded.error();
  const auto users = auth::load_directory(loaded->options, config::read_account_file, 1, version);
  if (!users) return users.error();
  return MqttNode::Files{std::move(loaded->options), *users};
}

void change_clock(const std::string& command, MqttNode& node, const std::string& value) {
  sim::MachineClock& clock = node.machine_clock();
  const bool is_back = value.starts_with('-');
  const auto with_sign = [is_back](std::uint64_t size) {
    return static_cast<std::int64_t>(size) * (is_back ? -1 : 1);
  };
  if (command == "uptime") {
    clock.step_boot(Words::duration_in(value));
  } else if (command == "drift") {
    clock.drift(with_sign(Words::number_in(value.substr(is_back), 500'000)));
  } else if (value == "right" || value == "unset") {
    node.set_clock(value == "right" ? clock.true_us() : 10 * kSecond);
  } else {
    node.step_clock(with_sign(Words::duration_in(value.substr(is_back)) / 1000));
  }
}

}  // namespace

bool Nodes::knows(std::string_view command) {
  constexpr std::string_view kAll[] = {"start", "add",      "stop",     "kill",  "freeze",
                                       "cut",   "heal",     "clock",    "drift", "uptime",
                                       "disk",  "snapshot", "rollback", "clone"};
  return std::ranges::count(kAll, command) > 0;
}

Lines Nodes::run(const std::string& command, Words& words, bool waits) {
  if (command == "start" && !cluster_) return found(words, waits);
  if (command == "start") {
    const bool trusts_clock = words.flag("--trust-clock");
    const std::vector<MqttNode*> nodes = take_nodes(words, false);
    for (MqttNode* one : nodes) one->trusts_clock = trusts_clock;
    return start(nodes, waits);
  }
  if (command == "add") {
    words.end();
    prepare(cluster().add([](config::Options&) {}));
    return start({cluster().nodes.back().get()}, waits);
  }
  if (command == "stop") stop(take_nodes(words, true), waits);
  if (command == "kill") {
    for (MqttNode* one : take_nodes(words, true)) one->crash();
  }
  if (command == "snapshot") snapshot(words);
  if (command == "rollback") roll_back(words);
  if (command == "clone") clone(words);
  if (command == "cut") cut(words);
  if (command == "heal") cluster().links.calm();
  if (command == "clock" || command == "uptime" || command == "drift") {
    MqttNode& node = named(words.next("the node"));
    change_clock(command, node, words.next("the amount"));
  }
  if (command == "freeze" || command == "disk") {
    MqttNode& node = named(words.next("the node"));
    const std::string value = words.next(command == "disk" ? "the size" : "the duration");
    if (command == "freeze") node.pause(Words::duration_in(value));
    if (command == "disk") node.capacity.disk = Words::number_in(value);
  }
  words.end();
  return {};
}

/// The ranges have their voters from the start: the first three nodes.
Lines Nodes::found(Words& words, bool waits) {
  sim::MqttNodeOptions options{
      .loops = words.number<std::uint16_t>("--loops", 8).value_or(2),
      .nodes = words.number<std::uint32_t>("--nodes", 9).value_or(1),
      .balances = words.flag("--balancers"),
      .socket_bytes = words.number("--socket-buffer").value_or(64 << 10),
      .flush_bytes = 1 << 20,
      .delivery_bytes = words.number("--delivery-memory").value_or(256 << 20),
      .connections_max = words.number("--connections").value_or(10'000),
      .has_admin = true};
  capacity_ = {words.number("--disk").value_or(10ULL << 30),
               words.number("--memory").value_or(1 << 30)};
  words.end();
  if (options.nodes == 0 || options.loops == 0) throw ScriptError("--nodes and --loops begin at 1");
  options.voters = std::min(options.nodes, 3U);
  cluster_.emplace(options, sim::NetworkOptions{.half_open_one_in = 0}, scheduler_, trace_,
                   Random(seed_));
  for (const auto& one : cluster_->nodes) prepare(*one);
  return start(cluster_->in_use(), waits);
}

void Nodes::prepare(MqttNode& node) {
  node.capacity = capacity_;
  node.on_begin_anew = [] {};
  node.on_rebuild = [this, &node](MqttNode& blank) {
    node.crash();
    std::swap(node.is_retired, blank.is_retired);
    prepare(blank);
    blank.start();
  };
  node.read_files = [this, &node] { return read_files(node.address, ++reads_); };
  node.ask_database = [](const auth::Lookup& lookup) {
    return actors::sql::Connection().read(lookup);
  };
}

Lines Nodes::start(const std::vector<MqttNode*>& nodes, bool waits) {
  for (MqttNode* one : nodes) {
    if (const auto files = one->read_files(); !files) return lines_of(files.error().message);
  }
  for (MqttNode* one : nodes) one->start();
  if (!waits) return {};
  // It ends a whole number of seconds after the start, and at least one after the nodes are ready.
  // So the monitors have had a round, and times hardly depend on the seed.
  const sim::Micros end = scheduler_.now() + kLongestWait;
  const auto serves = [this](const MqttNode* one) { return named(one->address).serves(); };
  for (pass(cluster().nodes.size() == 1 ? kSecond : 4 * kSecond);
       !std::ranges::all_of(nodes, serves); pass(kSecond)) {
    if (scheduler_.now() >= end) return {"a node does not serve after a minute"};
  }
  pass(kSecond);
  return {};
}

void Nodes::stop(const std::vector<MqttNode*>& nodes, bool waits) {
  for (MqttNode* one : nodes) one->state().has_loops() ? one->stop() : one->crash();
  const sim::Micros end = scheduler_.now() + kLongestWait;
  while (waits && std::ranges::any_of(nodes, &MqttNode::is_up)) {
    if (scheduler_.now() >= end) throw ScriptError("a node has not stopped after a minute");
    pass(kSecond);
  }
}

void Nodes::snapshot(Words& words) {
  const std::string name = words.next("the name of the snapshot");
  for (MqttNode* one : take_nodes(words, std::nullopt))
    snapshots_[{name, one->address}] = {one, one->copy_disk()};
}

/// A node that has rebuilt itself since gets its former identity back.
void Nodes::roll_back(Words& words) {
  const std::string name = words.next("the name of the snapshot");
  for (MqttNode* one : take_nodes(words, false)) {
    const auto found = snapshots_.find({name, one->address});
    if (found == snapshots_.end()) throw ScriptError(one->address + " has no snapshot " + name);
    std::swap(one->is_retired, found->second.of->is_retired);
    found->second.put_back();
  }
}

void Nodes::clone(Words& words) {
  const std::string what = words.next("start, stop or stray");
  if (clones_.has_value() == (what == "start"))
    throw ScriptError("`clone start` comes first, and only once");
  if (what == "start") {
    clones_.emplace(cluster(), scheduler_);
  } else if (what == "stop") {
    clones_->stop();
  } else if (what == "stray") {
    const MqttNode& original = named(words.next("the node"));
    if (clones_->of(original).is_up()) throw ScriptError("that clone is up");
    clones_->stray(original);
  } else {
    throw ScriptError("`clone` takes start, stop or stray");
  }
}

void Nodes::cut(Words& words) {
  const auto machine = [](const MqttNode& one) {
    return static_cast<sim::Machine>(one.id().value);
  };
  const MqttNode& one = named(words.next("the node"));
  const auto second = words.next();
  for (const MqttNode* other : second ? std::vector{&named(*second)} : cluster().in_use()) {
    if (other == &one) continue;
    cluster().links.network().cut(machine(one), machine(*other));
    cluster().links.network().cut(machine(*other), machine(one));
  }
}

sim::MqttCluster& Nodes::cluster() {
  if (!cluster_) throw ScriptError("there is no node before `start`");
  return *cluster_;
}

MqttNode& Nodes::named(const std::string& name) {
  for (MqttNode* one : cluster().in_use()) {
    if (name.empty() ? one->is_up() : one->address == name) return *one;
  }
  if (name.empty()) return *cluster().nodes.front();
  throw ScriptError("there is no node " + name + "; they are called n1, n2 and so on");
}

std::vector<MqttNode*> Nodes::take_nodes(Words& words, std::optional<bool> are_up) {
  const auto is_other = [are_up](const MqttNode* one) { return are_up && one->is_up() != *are_up; };
  std::vector<MqttNode*> all;
  while (const auto name = words.next()) {
    if (is_other(all.emplace_back(&named(*name))))
      throw ScriptError(*name + (*are_up ? " is down" : " is up"));
  }
  if (!all.empty()) return all;
  all = cluster().in_use();
  std::erase_if(all, is_other);
  return all;
}

void Nodes::pass(sim::Micros time) {
  cluster().run_until([] { return false; }, time);
}

}  // namespace skald::script
