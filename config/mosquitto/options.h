// Every option of mosquitto.conf, and its counterpart in Skald.
//
// Pure data. `skald import`, the reference and the errors about unknown keys are derived from this
// table. It has the options of Mosquitto 2.1, plus those that exist only in older versions.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

namespace skald::config::mosquitto {

/// The part of mosquitto.conf that an option belongs to.
enum class Group : std::uint8_t {
  broker,
  login,     // broker-wide, or per listener with `per_listener_settings true`
  listener,  // belongs to the preceding `listener`, or else to the default listener
  tls,       // a TLS option; it belongs to a listener by the same rule as `listener`
  bridge,    // belongs to the preceding `connection`
};

enum class Rule : std::uint8_t {
  taken,
  other,     // Skald has it under another name or with another meaning
  needless,  // Skald does it anyway, or has no use for it
  missing,   // unsupported, but omitting it grants no extra access
  guards,    // unsupported and may restrict access, so its listener or bridge is left out
};

struct Option {
  std::string_view name;
  Group group = Group::broker;
  Rule rule = Rule::guards;
  std::string_view section;  // Skald's section, such as "mqtt"; empty if no single key matches
  std::string_view key;
  std::string_view note;  // explains how Skald differs, or what to do instead
  /// The value to use in Skald if the option is set to 0, which means "no limit" in Mosquitto.
  std::int64_t for_zero = 0;
  /// Only for unsupported options that may restrict access (Rule::guards). Lists the values
  /// that restrict nothing and can safely be ignored, separated by spaces.
  std::string_view harmless{};
};

std::span<const Option> options();
/// Returns null for an unknown option. `plugin_opt_x` is found as `plugin_opt_`.
const Option* find_option(std::string_view name);
/// True if Skald does not support the option and this value may restrict access, so ignoring it
/// would be unsafe. Unknown values count as restricting.
bool protects(const Option& option, std::string_view value);
/// True if Mosquitto 1.x did not have the option, or this value of it.
bool needs_version_2(std::string_view name, std::string_view value);

/// The option's note without Markdown links, for a terminal.
std::string note_of(const Option& option);
/// The whole table in Markdown; docs/reference/mosquitto-options.md holds it.
std::string reference();
/// The hint for a Mosquitto option found in skald.toml: "; Mosquitto's max_inflight_messages: write
/// max_inflight of [mqtt]". Empty for unknown options, options within a bridge, and generic names
/// such as `user`.
std::string hint(std::string_view name);

}  // namespace skald::config::mosquitto
