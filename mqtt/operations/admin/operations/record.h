// Reflection for the structs in answers (records): their fields can be visited by name.
//
// JSON, the OpenAPI document and the messages between nodes are all derived from this reflection.
// So field names are a public interface: operators' scripts and other releases of Skald rely on
// them.
//
// The comment of each field is its description in the OpenAPI document, so write it for callers of
// the API. mqtt/operations/api/field_comments.h tells how it names an example, or a closed set of
// values.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>
#include <typeinfo>
#include <vector>

#include "config/base/ids.h"

/// Use inside a struct to list all its fields; leaving one out is a compile error. Adds `fields()`,
/// which returns a FieldRef for each. It is a template, so that it is compiled only where needed.
#define SKALD_RECORD(...)                           \
  template <class Ref = ::skald::admin::FieldRef>   \
  std::vector<Ref> fields() {                       \
    auto& [__VA_ARGS__] = *this;                    \
    return Ref::named(#__VA_ARGS__, {__VA_ARGS__}); \
  }

namespace skald::admin {

template <class T>
concept Record = requires(T& record) { record.fields(); };

/// A reference to a record or to any value within one. The value must outlive it.
class FieldRef {
 public:
  enum class Kind : std::uint8_t { text, flag, number, real, id, record, list };

  FieldRef(std::string& text) : kind(Kind::text), at_(&text) {}
  FieldRef(bool& flag) : kind(Kind::flag), at_(&flag) {}
  FieldRef(std::uint64_t& number) : kind(Kind::number), at_(&number) {}
  FieldRef(double& real) : kind(Kind::real), at_(&real) {}  ///< finite; only in answers
  FieldRef(EpochNumber& epoch) : FieldRef(epoch.value) {}
  template <class Tag>
  FieldRef(Id<Tag>& id) : kind(Kind::id), at_(&id.value) {}
  template <Record T>
  FieldRef(T& record) : kind(Kind::record), type(&typeid(T)), at_(&record) {
    items_ = [](void* at) { return static_cast<T*>(at)->fields(); };
  }
  template <class T>
  FieldRef(std::vector<T>& list) : kind(Kind::list), at_(&list) {
    items_ = [](void* at) {
      std::vector<FieldRef> all;
      for (T& item : *static_cast<std::vector<T>*>(at)) all.push_back(FieldRef(item));
      return all;
    };
    append_ = [](void* at) {
      return FieldRef(static_cast<std::vector<T>*>(at)->emplace_back(T{}));
    };
  }

  /// Gives the fields their names, which are listed as "a, b, c".
  static std::vector<FieldRef> named(std::string_view names,
                                     std::initializer_list<FieldRef> fields) {
    std::vector<FieldRef> all(fields);
    for (FieldRef& one : all) {
      one.name = names.substr(0, names.find(','));
      if (one.name != names) names.remove_prefix(one.name.size() + 2);
    }
    return all;
  }

  // Each requires a value of its kind. An id is a number, too.
  std::string& text() const { return *static_cast<std::string*>(at_); }
  bool& flag() const { return *static_cast<bool*>(at_); }
  std::uint64_t& number() const { return *static_cast<std::uint64_t*>(at_); }
  double& real() const { return *static_cast<double*>(at_); }
  /// Adds an item with default values to a list.
  FieldRef append() const { return append_(at_); }
  /// The fields of a record, or the items of a list. Other kinds have none.
  std::vector<FieldRef> items() const { return items_ ? items_(at_) : std::vector<FieldRef>(); }

  Kind kind;
  std::string_view name;                 ///< empty unless this is a field of a record
  const std::type_info* type = nullptr;  ///< of a record

 private:
  void* at_;
  std::vector<FieldRef> (*items_)(void*) = nullptr;
  FieldRef (*append_)(void*) = nullptr;
};

}  // namespace skald::admin
