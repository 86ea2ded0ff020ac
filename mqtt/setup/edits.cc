#include "mqtt/setup/edits.h"

#include "config/own_settings.h"

namespace skald::setup {

std::map<Id, State> edited_in(const File& file, const records::Table& table, const Author& author) {
  std::map<Id, State> all;
  for (const auto& [id, said] : file.definitions) {
    if (!is_merged(said, origin_in(table, id), author, file.defaults_of(id))) all[id] = said;
  }
  for (const Id& id : removed_from(file, table, author.node)) all[id];
  return all;
}

Step step_of(const Id& id, const State& present, const Merged& merged) {
  return {id, present,
          id.kind == Kind::tenant && present ? merged.state.value_or(Definition{}) : merged.state};
}

std::vector<Step> steps_of(const File& file, const records::Table& table, const Author& author,
                           const Definitions& declared, std::vector<std::string>& notes) {
  std::vector<Step> steps;
  for (const auto& [id, said] : edited_in(file, table, author)) {
    const State present = declared.contains(id) ? declared.at(id) : find(table, id);
    const Result<Merged> merged = merge(id, said, present, origin_in(table, id), author,
                                        file.only_implies(id), file.defaults_of(id));
    if (!merged) {
      notes.push_back("no effect: " + merged.error().message);
      continue;
    }
    steps.push_back(step_of(id, present, *merged));
    if (steps.back().changes() || file.only_implies(id)) continue;
    const std::string why = said ? conflict_of(id, *said, merged->state, file.defaults_of(id))
                            : merged->state ? "it leaves the file, but stays in the cluster"
                                            : "";
    if (!why.empty()) notes.push_back("no effect: " + id.title() + ": " + why);
  }
  return steps;
}

std::vector<std::string> own_edits(const File& before, const File& after) {
  auto lines = config::own_changes({before.options, before.options}, after.options);
  for (const auto& [id, table] : after.tables) {
    for (const std::string& line : Step{id, before.own(id).value_or(table), table}.lines()) {
      if (line.ends_with(", a new one")) lines.push_back(id.title() + ": " + line);
    }
  }
  return lines;
}

}  // namespace skald::setup
