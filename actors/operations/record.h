// Reflection for the structs in answers (records): their fields can be visited by name.
//
// JSON, the OpenAPI document and the messages between nodes are all derived from this reflection.
// So field names are a public interface: operators' scripts and other releases of Skald rely on
// them.
#pragma once

#include <string_view>
#include <type_traits>
#include <vector>

/// Use inside a struct to list all its fields; leaving one out is a compile error. Adds
/// `each_field(visit)`, which calls `visit(name, field)` for each. A field is a bool, a
/// std::uint64_t, a std::string, an Id, a record, or a std::vector of these.
#define SKALD_RECORD(...)                                           \
  void each_field(auto visit) {                                     \
    ::skald::admin::visit_fields(visit, #__VA_ARGS__, __VA_ARGS__); \
    [[maybe_unused]] auto& [__VA_ARGS__] = *this;                   \
  }

namespace skald::admin {

/// Calls `visit(name, field)` for each field. `names` lists the field names as "a, b, c".
void visit_fields(auto& visit, std::string_view names, auto& first, auto&... rest) {
  const std::string_view name = names.substr(0, names.find(','));
  visit(name, first);
  if constexpr (sizeof...(rest) > 0) visit_fields(visit, names.substr(name.size() + 2), rest...);
}

template <class T>
concept Record = requires(T& record, void (*visit)()) {
  record.each_field(visit);
};
template <class T>
concept List = std::is_same_v<T, std::vector<typename T::value_type>>;

}  // namespace skald::admin
