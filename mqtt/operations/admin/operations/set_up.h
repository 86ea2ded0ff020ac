// The operations (operation.h) on the cluster's definitions (docs/guides/set-up.md).
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "config/definition.h"
#include "mqtt/operations/admin/operations/cluster_status.h"
#include "mqtt/operations/admin/operations/operation.h"
#include "mqtt/operations/admin/operations/plan.h"
#include "mqtt/operations/admin/operations/trial.h"

namespace skald::admin {

struct Exported {
  std::string toml;  ///< the definitions, as a TOML file
  SKALD_RECORD(toml)
};

struct ExportSetUp {
  using Answer = Exported;
  static constexpr OperationInfo kInfo{
      .name = "export",
      .help = "print tenants, roles, queues, streams, sinks, bridges and backups as TOML",
      .details = "Secrets and paths are hidden.",
      .role = config::Role::read,
      .handler = {Handler::set_up}};

  static std::string view(const Exported& answer, const ClusterStatus&) { return answer.toml; }
};

/// A row of the key table (config/keys.h), from which the page makes a field of a form.
struct KeyInfo {
  std::string name;                  ///< the key, such as "max_age_s"
  std::string type;                  ///< one of "integer", "boolean", "string", "list" or "choice"
  std::string unit;                  ///< the unit of a number, or the form of a list's items
  std::string help;                  ///< its meaning
  std::vector<std::string> choices;  ///< the words of a choice
  /// The items of a list, or else one value of that `type`.
  std::vector<std::string> default_value;
  bool secret = false;                    ///< its whole value is a secret
  std::vector<std::string> sink_types{};  ///< the types of sinks that have the key; empty: all
  SKALD_RECORD(name, type, unit, help, choices, default_value, secret, sink_types)
};

struct KeyList {
  std::vector<KeyInfo> keys;  ///< the keys that commands can set
  SKALD_RECORD(keys)
};

struct ListKeys {
  using Answer = KeyList;
  static constexpr OperationInfo kInfo{
      .name = "keys",
      .details = "The keys of a kind of definition that commands can set, with types and defaults.",
      .role = config::Role::read,
      .confinement = Confinement::by_function};

  std::string kind;

  Parameters parameters() {
    static constexpr std::string_view kKinds[] = {"queue", "stream", "sink", "bridge"};
    return {{"kind", one_of(&kind, kKinds), {}, "queue, stream, sink or bridge", kRequired}};
  }
  Status check() const { return kind.empty() ? Error{"kind is empty"} : Status(); }
  /// The keys are the same for all tenants.
  Status confine(const std::string&) { return {}; }
  KeyList answer() const;
};

struct KeyValue {
  std::string name;                ///< the key, such as "max_age_s"
  std::vector<std::string> value;  ///< the items of a list, or else one value of that `type`
  std::string type = "string";     ///< one of "integer", "boolean", "string", "list" or "choice"
  SKALD_RECORD(name, value, type)
};

struct DefinitionInfo {
  std::string kind;              ///< one of "sink" or "bridge"
  std::string name;              ///< its name
  std::vector<KeyValue> keys{};  ///< the keys that do not have their defaults; secrets are hidden
  SKALD_RECORD(kind, name, keys)
};

struct DefinitionList {
  std::vector<DefinitionInfo> definitions;  ///< all sinks and bridges
  SKALD_RECORD(definitions)
};

struct ListDefinitions {
  using Answer = DefinitionList;
  static constexpr OperationInfo kInfo{
      .name = "definitions",
      .details = "The keys of all sinks and bridges, as in `export`.",
      .role = config::Role::read,
      .handler = {Handler::set_up}};
};

/// A command that answers with what it has changed, or would change.
struct SetUpCommand {
  using Answer = Differences;
  static constexpr OperationInfo info(const char* command, const char* help,
                                      const char* details = "") {
    return {.name = command,
            .help = help,
            .details = details,
            .role = config::Role::operate,
            .handler = {Handler::set_up}};
  }

  static std::string view(const Differences& answer, const ClusterStatus&) { return answer.text(); }
};

struct DiffSetUp : SetUpCommand {
  static constexpr OperationInfo kInfo{
      .name = "diff",
      .help = "show what `apply` would change; exit code 1 if anything, and 2 for an error",
      .details = "Secrets and paths are compared only for the role operate.",
      .role = config::Role::read,
      .handler = {Handler::set_up},
      .needs_body = true};

  std::string toml;
  std::string file;
  bool prune = false;
  bool compares_secrets = true;  ///< no parameter; the API clears it for a token without `operate`

  Parameters parameters();
};

struct ApplySetUp : DiffSetUp {
  static constexpr OperationInfo kInfo =
      info("apply", "give the cluster the definitions of a TOML file",
           "Nothing changes unless all of them are valid. While `more` is true, send it again.");
};

/// A command for one queue, stream, sink or bridge. Its parameters follow from config::keys_of().
struct EditDefinition {
  /// `replace` adds the definition, or gives its omitted keys their defaults.
  enum Action : std::uint8_t { add, set, pause, resume, remove, replace };

  /// For a queue or stream, which tenants may edit.
  static constexpr OperationInfo own_info(const char* command, const char* help,
                                          const char* details) {
    OperationInfo info = SetUpCommand::info(command, help, details);
    info.confinement = Confinement::by_tenant;
    return info;
  }

  EditDefinition(config::DefinitionKind kind, Action what) : id{kind}, action(what) {}
  Parameters parameters();
  Status check() const;
  /// `present` with the given keys. Without it, a sink's type follows from its URL.
  config::Definition edited(config::Definition present) const;

  config::DefinitionId id;
  Action action;
  std::map<std::string, std::string> texts{};  ///< by key; empty: not given
  config::Definition lists{};
  // A whole queue or stream has these in place of texts, and begins with their defaults.
  std::map<std::string, std::uint64_t> numbers{};
  std::map<std::string, bool> flags{};
  std::vector<std::string> unset{};
  std::vector<std::string> keep{};  ///< the keys that `replace` leaves as they are
  std::vector<std::string> seen{};

 private:
  Parameter parameter_for(const config::Key& key);
};

/// Null unless the command is one.
const EditDefinition* edit_in(const Question& command);

inline constexpr const char* kSinkEdits[][2] = {
    {"sink-add", "add a sink; without a URL it is a rule"},
    {"sink-set", "change some keys of a sink or rule"},
    {"sink-pause", "stop a sink; its queue goes on filling"},
    {"sink-resume", "let a paused sink send again"},
    {"sink-remove", "delete a sink or rule; messages that it has not sent stay in its queue"}};
inline constexpr const char* kBridgeEdits[][2] = {
    {"bridge-add", "add a bridge to another broker"},
    {"bridge-set", "change some keys of a bridge"},
    {"bridge-pause", "disconnect a bridge; both brokers keep its messages"},
    {"bridge-resume", "connect a paused bridge again"},
    {"bridge-remove", "delete a bridge, and the messages that it has not sent"}};

template <EditDefinition::Action kAction>
struct EditSink : EditDefinition, SetUpCommand {
  static constexpr OperationInfo kInfo = info(kSinkEdits[kAction][0], kSinkEdits[kAction][1]);
  EditSink() : EditDefinition(config::DefinitionKind::sink, kAction) {}
};
template <EditDefinition::Action kAction>
struct EditBridge : EditDefinition, SetUpCommand {
  static constexpr OperationInfo kInfo = info(kBridgeEdits[kAction][0], kBridgeEdits[kAction][1]);
  EditBridge() : EditDefinition(config::DefinitionKind::bridge, kAction) {}
};

struct Count {
  std::uint64_t count = 0;
  SKALD_RECORD(count)
};

/// Internal: counts the nodes that do not obey this revision of the records yet.
struct CountBehind {
  using Answer = Count;
  static constexpr OperationInfo kInfo{.name = "count_behind",
                                       .handler = {Handler::parts, Handler::own, Handler::all}};

  std::uint64_t revision = 0;

  Parameters parameters() { return {{"revision", any_number(&revision)}}; }
  void merge(Count& whole, Count& part) const { whole.count += part.count; }
};

inline constexpr Task<ExportSetUp, DiffSetUp, ApplySetUp, ListKeys, ListDefinitions, TryOnTraffic,
                      CountBehind>
    kSetUpTask{"The set-up"};

}  // namespace skald::admin
