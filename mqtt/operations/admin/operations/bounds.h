// The greatest sizes of parameters. A parameter (operation.h) without one does not compile.
//
// check_bounds() enforces them before any actor gets the question, and the OpenAPI document shows
// them. Choose the smallest that refuses no valid value. The work of each step of the operation
// must stay small at that size.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "config/base/ids.h"

namespace skald::admin {

struct Message;
struct UserProperty;

using Words = std::span<const std::string_view>;

/// A pointer to a field of a question, with its bounds. Flags and ids need none. For the other
/// types, the functions below make it.
struct BoundedField
    : std::variant<std::string*, std::uint64_t*, bool*, NodeId*, RangeId*, std::vector<Message>*,
                   std::vector<UserProperty>*, std::vector<std::string>*> {
  /// A number or flag that may be left out is a text in the question, and between nodes. Callers of
  /// the API see its real type. That of a `setting` depends on another parameter.
  enum class Holds : std::uint8_t { text, number, flag, setting };
  struct Bounds {
    std::uint64_t least = 0;  ///< of a number
    std::uint64_t most = 0;   ///< the greatest number, or the most items of a list
    std::uint64_t bytes = 0;  ///< of a text, or of all texts in a list together
    Words words{};            ///< if any, a text is one of these, or empty
    Holds holds = Holds::text;
  };

  BoundedField(bool* flag) : variant(flag) {}
  template <class Tag>
  BoundedField(Id<Tag>* id) : variant(id) {}
  BoundedField(variant field, Bounds its) : variant(field), bounds(its) {}

  Bounds bounds;
};

inline constexpr std::uint64_t kDataBytes = 1 << 20;

inline BoundedField text_up_to(std::string* text, std::uint64_t bytes) {
  return {text, {.bytes = bytes}};
}
/// A short name, a time, or the id of a plan.
inline BoundedField as_word(std::string* text) { return text_up_to(text, 256); }
inline BoundedField one_of(std::string* text, Words words) {
  return {text, {.bytes = 256, .words = words}};
}
inline BoundedField holding(std::string* text,
                            BoundedField::Holds what = BoundedField::Holds::number) {
  return {text, {.bytes = 256, .holds = what}};
}
/// The name of a tenant, stream, sink or file; a short note.
inline BoundedField as_name(std::string* text) { return text_up_to(text, 1024); }
/// Anything that MQTT carries as a string, such as a client id, user name, topic or filter.
inline BoundedField as_string(std::string* text) { return text_up_to(text, UINT16_MAX); }
/// The position at which a page begins, which may hold such a string and more.
inline BoundedField as_cursor(std::string* text) { return text_up_to(text, 96 << 10); }
/// A payload, or lines of data.
inline BoundedField as_data(std::string* text) { return text_up_to(text, kDataBytes); }

inline BoundedField between(std::uint64_t* number, std::uint64_t least, std::uint64_t most) {
  return {number, {least, most}};
}
/// A number that names something or sets a limit, and causes no work.
inline BoundedField any_number(std::uint64_t* number) { return between(number, 0, UINT64_MAX); }
inline BoundedField any_32_bits(std::uint64_t* number) { return between(number, 0, UINT32_MAX); }

template <class T>
BoundedField list_up_to(std::vector<T>* list, std::uint64_t items, std::uint64_t bytes) {
  return {list, {.most = items, .bytes = bytes}};
}
/// A list that only nodes make, from a command that has bounds of its own.
inline BoundedField derived_list(std::vector<std::string>* list) {
  return list_up_to(list, 200'000, 256 << 20);
}

}  // namespace skald::admin
