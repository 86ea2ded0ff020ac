// Question and Answer: copyable values that hold any operation (operation.h), and any answer.
//
// Send one Question to the admin actor and get one Answer: the record that the operation names, or
// Refused. Neither lists its possible types, so code that only passes them on compiles none.
#pragma once

#include <any>
#include <memory>
#include <string>
#include <typeinfo>
#include <utility>
#include <vector>

#include "config/base/assert.h"
#include "config/base/result.h"
#include "mqtt/operations/admin/operations/record.h"

namespace skald::admin {

/// Like std::any, but a test for a type does not compile the copy and destructor of that type.
class AnyValue {
 public:
  const std::type_info& type() const { return value_.type(); }
  template <class T>
  bool is() const {
    return type() == typeid(T);
  }
  /// Returns null if the value has another type.
  template <class T>
  T* get_if() {
    return is<T>() ? static_cast<T*>(address_(value_)) : nullptr;
  }
  template <class T>
  const T* get_if() const {
    return const_cast<AnyValue*>(this)->get_if<T>();
  }
  template <class T>
  T& get() {
    SKALD_ASSERT(is<T>());
    return *get_if<T>();
  }
  template <class T>
  const T& get() const {
    return const_cast<AnyValue*>(this)->get<T>();
  }

 protected:
  AnyValue() = default;
  template <class T>
  AnyValue(std::in_place_t, T value)
      : value_(std::move(value)),
        address_([](std::any& any) -> void* { return std::any_cast<T>(&any); }) {}

 private:
  std::any value_;
  void* (*address_)(std::any&) = nullptr;
};

template <class T>
concept Operation = requires { T::kInfo; };

/// The parameters that every command has beside its own: what to do with its plan (plan.h).
struct Consent {
  bool dry_run = false;  ///< only answer the plan
  bool yes = false;      ///< carry it out in spite of its losses
  std::string plan{};    ///< if set, carry out only the plan of this id
};

class Question : public AnyValue {
 public:
  Question() = default;  ///< holds no operation; CAF needs this for its messages
  template <Operation T>
  Question(T operation) : AnyValue(std::in_place, std::move(operation)) {}

  Consent consent;
};

/// The question was not understood, or cannot be answered.
struct Refused {
  /// A prefix of `reason` which marks a real refusal. It is needed for commands that go to many
  /// actors, because actors that are not responsible for the command answer Refused, too.
  static constexpr const char* kNotDone = "not done: ";
  /// The end of a `reason` that tells what would be lost. The parameter `yes` overrides it.
  static constexpr const char* kNeedsYes = "nothing is done without --yes";

  std::string reason;
  SKALD_RECORD(reason)
};

/// The command has been carried out, or will be.
struct Done {
  std::string text;  ///< tells the operator what the command has done or will do
  SKALD_RECORD(text)
};

struct Difference;

class Answer : public AnyValue {
 public:
  Answer() : Answer(Refused{}) {}
  template <Record T>
  Answer(T record)
      : AnyValue(std::in_place, std::move(record)),
        record_([](Answer& self) { return FieldRef(self.get<T>()); }) {}

  /// The record, for code that walks over any answer.
  FieldRef record() { return record_(*this); }

  /// The changes that the command has made, even if it failed halfway. The node writes them into
  /// the journal, and does not send them to the operator.
  std::shared_ptr<const std::vector<Difference>> effects;

 private:
  FieldRef (*record_)(Answer&);
};

/// Extracts the answer of type `A`. A Refused becomes an Error with its reason.
template <class A>
Result<A> expect(Result<Answer> answer) {
  SKALD_RETURN_IF_ERROR(answer);
  if (auto* expected = answer->get_if<A>()) return std::move(*expected);
  const auto* refused = answer->get_if<Refused>();
  return Error{refused != nullptr ? refused->reason : "the answer belongs to another request"};
}

}  // namespace skald::admin
