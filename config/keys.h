// The table that describes every key. All code that handles keys is derived from it.
//
// Pure data. The default of a key is its field's initial value in config/options.h, its type that
// of the field. Numbers are integers in [min, max]; text may be any UTF-8 of at most `max` bytes.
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

/// A choice is stored as its index in Key::choices, in an enum of one byte.
struct ChoiceField {
  unsigned char* value = nullptr;
};

/// The field of Options that holds a key's value.
using Field = std::variant<bool*, std::uint16_t*, std::uint32_t*, std::int32_t*, std::uint64_t*,
                           std::string*, std::vector<std::string>*, ChoiceField>;

/// The step that puts a new value of a key in force.
enum class Needs : std::uint8_t {
  restart,
  reload,
  reload_within_tls,  ///< a restart only if it switches TLS between nodes on or off
};

struct Key {
  std::string_view section;
  std::string_view name;
  /// `listener` is an index, for keys of repeated sections; other keys ignore it.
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
inline constexpr std::string_view kSinkSection = "sink";
/// Holds the sections "store.dist", "store.inbox" and "store.retain".
inline constexpr std::string_view kStoreSection = "store";
/// A listener's address that stands for 127.0.0.1 and, if it exists, ::1. Clients may find either
/// of them under that name.
inline constexpr std::string_view kLocalhost = "localhost";
/// These sections are not in the table; see config/accounts.h.
inline constexpr std::string_view kUserSection = "user";
inline constexpr std::string_view kTenantSection = "tenant";

/// All keys, section by section.
std::span<const Key> keys();

/// Null when there is none.
const Key* find_key(std::string_view section, std::string_view name);
bool is_section(std::string_view section);
/// True for sections that may appear more than once, such as `[[listener]]`.
bool is_repeated(std::string_view section);
/// How many of them there are; 1 for other sections.
std::size_t count_of(const Options& options, std::string_view section);
/// "[mqtt]", "[[listener]]".
std::string title_of(std::string_view section);

/// "integer", "boolean", "string", "list" or "choice".
std::string_view type_name(const Key& key);
/// "an integer from 1 to 65535 (ms)", for errors and the reference.
std::string allowed(const Key& key);
/// The strings as a TOML array.
std::string list_text(const std::vector<std::string>& list);
/// The key's value in `options`, written as TOML, without the part that is secret.
std::string value_text(const Key& key, const Options& options, std::size_t listener);
/// True if the key has the same value in both, secrets included.
bool has_same_value(const Key& key, const Options& a, const Options& b, std::size_t listener);
/// The reference of all keys: one Markdown table a section (docs/configuration.md holds it).
std::string reference();

/// `text` as one line that is safe on a terminal: characters for which steers_display() holds as
/// \uXXXX, bytes that are not UTF-8 as \xXX. A second call changes nothing.
std::string escaped(std::string_view text);
/// Likewise, but line breaks stay. JSON stays JSON with the same meaning.
std::string escaped_lines(std::string_view text);
/// `text` as a TOML basic string.
std::string quoted(std::string_view text);

}  // namespace skald::config
