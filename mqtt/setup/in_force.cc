#include "mqtt/setup/in_force.h"

#include "mqtt/connectors/bridge/former_topics.h"
#include "mqtt/setup/edits.h"
#include "mqtt/setup/secrets.h"

namespace skald::setup {
namespace {

bool is_obeyed_by_nodes(const Id& id) { return id.kind == Kind::tenant || id.kind >= Kind::sink; }

Definitions after_edits(const File& file, const records::Table& table, const Author& author) {
  Definitions all;
  for (const Kind kind : {Kind::tenant, Kind::sink, Kind::bridge, Kind::backup})
    all.merge(all_of(table, kind));
  for (const auto& [id, said] : edited_in(file, table, author)) {
    if (!is_obeyed_by_nodes(id)) continue;
    const Result<Merged> merged = merge(id, said, find(table, id), origin_in(table, id), author,
                                        file.only_implies(id), file.defaults_of(id));
    if (merged) merged->state ? void(all[id] = *merged->state) : void(all.erase(id));
  }
  return all;
}

std::string entry_for(const Id& id) { return "\n" + id.path() + "\n"; }

}  // namespace

config::Options in_force(const File& file, const records::Table& table, const Author& author) {
  config::Options options = file.options;
  options.tenants.clear();
  options.sinks.clear();
  options.bridges.clear();
  options.backup = {};
  for (const auto& [id, one] : after_edits(file, table, author)) {
    const State own = file.own(id);
    if (!is_obeyed_by_nodes(id) || (id.kind == Kind::tenant && one.empty() && !own)) continue;
    const Result<Definition> whole =
        id.kind == Kind::tenant ? one : revealed(id, one, own, file.options.secrets);
    const Status added = config::add_table(options, id, whole ? *whole : one);
    const std::string lacks = !whole ? whole.error().message : !added ? added.error().message : "";
    if (id.kind == Kind::tenant) {
      options.tenants.back().is_of_file = own.has_value();
    } else if (id.kind == Kind::sink) {
      options.sinks.back().lacks = lacks;
      options.sinks.back().is_of_file = has_own_address(id, one, own);
    } else if (id.kind == Kind::bridge) {
      options.bridges.back().lacks = lacks;
      // The file's edit may not be stored yet.
      options.bridges.back().former_topics = bridge::with_change(
          origin_in(table, id).former_topics, find(table, id).value_or(Definition{})["topics"],
          options.bridges.back().topics);
    } else if (id.kind == Kind::backup) {
      options.backup.directory = file.options.backup.directory;
      options.backup.command = file.options.backup.command;
      options.backup.command_timeout_s = file.options.backup.command_timeout_s;
      if (options.backup.directory.empty())
        options.backup.lacks = "it needs a node whose file has a [backup] directory";
    }
  }
  return options;
}

std::map<Id, std::string> lacking_in(const config::Options& options) {
  std::map<Id, std::string> all;
  const auto add = [&all](const Id& id, const auto& one) {
    if (!one.paused && !one.lacks.empty()) all[id] = one.lacks;
  };
  for (const config::SinkOptions& one : options.sinks) add({Kind::sink, {}, one.name}, one);
  for (const config::BridgeOptions& one : options.bridges) add({Kind::bridge, {}, one.name}, one);
  add({Kind::backup}, options.backup);
  return all;
}

std::string Runners::entry_of(const config::Options& options) {
  std::string entry = "\n";
  for (const auto& [id, why] : lacking_in(options)) entry += entry_for(id);
  return entry;
}

NodeId Runners::runner_of(const Id& id, NodeId leader) const {
  const auto found = entries.find(leader);
  const bool lacks =
      found != entries.end() && found->second.find(entry_for(id)) != std::string::npos;
  return lacks && first_able(id) ? first_able(id) : leader;
}

NodeId Runners::first_able(const Id& id) const {
  for (const auto& [node, entry] : entries) {
    if (!entry.empty() && entry.find(entry_for(id)) == std::string::npos) return node;
  }
  return {};
}

}  // namespace skald::setup
