// The table that describes every key. All code that handles keys is derived from it.
//
// Pure data. Each key takes its type and default value from its field in config/options.h. Numbers
// are integers in [min, max]. Text may be any UTF-8 of at most `max` bytes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "config/options.h"
#include "config/secret.h"

namespace skald::config {

/// The field of a key that takes one of several fixed words. It is a one-byte enum whose value is
/// the word's index in Key::choices.
struct ChoiceField {
  unsigned char* value = nullptr;
};

/// The field of Options that holds a key's value.
using Field = std::variant<bool*, std::uint16_t*, std::uint32_t*, std::int32_t*, std::int64_t*,
                           std::uint64_t*, std::string*, std::vector<std::string>*, ChoiceField>;

/// The action that is needed for a key's new value to take effect.
enum class Needs : std::uint8_t {
  restart,
  reload,
  reload_within_tls,  ///< a reload, unless the change switches TLS between nodes on or off
};

struct Key {
  std::string_view section;
  std::string_view name;
  /// Returns the key's field in `options`. For a repeated section such as `[[listener]]` or
  /// `[[bridge]]`, `listener` is the index of the table; otherwise it is ignored.
  Field (*field)(Options& options, std::size_t listener);
  std::int64_t min = 0;
  std::int64_t max = 0;
  std::string_view unit;
  std::string_view doc;
  std::span<const std::string_view> choices;
  Needs needs = Needs::restart;
  Secret secret = Secret::no;
};

inline constexpr std::string_view kListenerSection = "listener";
inline constexpr std::string_view kBridgeSection = "bridge";
inline constexpr std::string_view kQueueSection = "queue";
inline constexpr std::string_view kStreamSection = "stream";
inline constexpr std::string_view kSinkSection = "sink";
inline constexpr std::string_view kRoleSection = "role";
inline constexpr std::string_view kSecretSection = "secret";
/// The parent of the sections "store.dist", "store.inbox" and "store.retain".
inline constexpr std::string_view kStoreSection = "store";
/// A listener with this address binds to 127.0.0.1, and also to ::1 if available, because clients
/// may resolve "localhost" to either.
inline constexpr std::string_view kLocalhost = "localhost";
/// The sections for users and tenants. Their keys are not in keys(); see config/accounts.h.
inline constexpr std::string_view kUserSection = "user";
inline constexpr std::string_view kTenantSection = "tenant";

/// Calls `visit(section, tables)` for each repeatable section whose tables have a name and a place.
void each_named_section(auto& options, auto visit) {
  visit(kBridgeSection, options.bridges);
  visit(kQueueSection, options.queues);
  visit(kStreamSection, options.streams);
  visit(kSinkSection, options.sinks);
  visit(kRoleSection, options.roles);
  visit(kSecretSection, options.secrets);
}

/// All keys, section by section.
std::span<const Key> keys();

/// Returns null if there is no such key.
const Key* find_key(std::string_view section, std::string_view name);
bool is_section(std::string_view section);
/// True for the key table's repeatable sections, such as `[[listener]]`.
bool is_repeated(std::string_view section);
/// The number of tables in a repeated section such as `[[listener]]`; 1 for other sections.
std::size_t count_of(const Options& options, std::string_view section);
/// The section's TOML header, such as "[mqtt]" or "[[listener]]".
std::string title_of(std::string_view section);

/// "integer", "boolean", "string", "list" or "choice".
std::string_view type_name(const Key& key);
/// Describes the key's allowed values, for example "an integer from 1 to 65535 (ms)".
std::string allowed(const Key& key);
/// The strings as a TOML array.
std::string list_text(const std::vector<std::string>& list);
/// The key's value in `options`, written as TOML, without the part that is secret.
std::string value_text(const Key& key, const Options& options, std::size_t listener);
/// True if the key has the same value in `a` and `b`. Secret parts are compared too.
bool has_same_value(const Key& key, const Options& a, const Options& b, std::size_t listener);
/// The reference of all keys for docs/reference/configuration.md: one Markdown table per section.
std::string reference();

/// Makes `text` a single line that is safe on a terminal. Characters that match steers_display()
/// become \uXXXX, and bytes that are not UTF-8 become \xXX. Idempotent.
std::string escaped(std::string_view text);
/// Like escaped(), but keeps line breaks. JSON stays valid and keeps its meaning.
std::string escaped_lines(std::string_view text);
/// `text` as a TOML basic string.
std::string quoted(std::string_view text);
/// `text` as one word of a command that an operator may paste into a shell. Also escaped().
std::string shell_word(std::string_view text);

}  // namespace skald::config
