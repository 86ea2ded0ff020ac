#include "actors/operations/admin_codec.h"

#include <kj/debug.h>

#include <type_traits>
#include <utility>

#include "actors/operations/admin.capnp.h"
#include "actors/operations/descriptor.h"
#include "config/base/release.h"
#include "config/keys.h"
#include "kv/wire/capnp_bytes_codec.h"

namespace skald::admin {

namespace {

constexpr unsigned kItemsMax = 200'000;  // maximum number of items in a decoded list

template <class T>
void write_value(schema::Value::Builder to, std::string_view name, T& value) {
  if (!name.empty()) to.setName(wire::blob(name));
  unsigned count = 0;
  if constexpr (Record<T>) {
    value.each_field([&](std::string_view, auto&) { ++count; });
    auto items = to.initItems(std::exchange(count, 0));
    value.each_field(
        [&](std::string_view field, auto& one) { write_value(items[count++], field, one); });
  } else if constexpr (List<T>) {
    auto items = to.initItems(static_cast<unsigned>(value.size()));
    for (auto& one : value) write_value(items[count++], {}, one);
  } else if constexpr (std::is_same_v<T, std::string>) {
    to.setBytes(wire::blob(value));
  } else if constexpr (std::is_integral_v<T>) {
    to.setNumber(value);
  } else {
    to.setNumber(value.value);
  }
}

template <class T>
void read_value(schema::Value::Reader from, T& value) {
  if constexpr (Record<T>) {
    for (const schema::Value::Reader item : from.getItems()) {
      value.each_field(
          [&item, name = wire::text(item.getName())](std::string_view field, auto& one) {
            if (field == name) read_value(item, one);
          });
    }
  } else if constexpr (List<T>) {
    for (const schema::Value::Reader item : from.getItems()) {
      KJ_REQUIRE(value.size() < kItemsMax);
      read_value(item, value.emplace_back());
    }
  } else if constexpr (std::is_same_v<T, std::string>) {
    value = wire::text(from.getBytes());
  } else if constexpr (std::is_integral_v<T>) {
    value = static_cast<T>(from.getNumber());
  } else {
    value.value = from.getNumber();
  }
}

/// Decodes a message. For corrupt bytes it returns our own error text, because Cap'n Proto's would
/// not help an operator.
template <class Schema, class T>
Result<T> decode_message(std::string_view bytes, auto read) {
  Result<Result<T>> found = wire::read_message<Schema>(
      bytes, [&read](typename Schema::Reader from) { return Result<Result<T>>(read(from)); });
  if (found) return std::move(*found);
  return Error{"the message cannot be decoded; use the same skald program as the node"};
}

}  // namespace

std::string encode(Question question) {
  const Descriptor& descriptor = descriptor_of(question);
  const Parameters parameters = descriptor.parameters(question);
  capnp::MallocMessageBuilder message;
  auto root = message.initRoot<schema::Question>();
  root.setName(wire::blob(descriptor.name));
  auto items = root.initParameters(static_cast<unsigned>(parameters.size()));
  unsigned count = 0;
  for (const Parameter& one : parameters) {
    std::visit([&](auto* value) { write_value(items[count++], one.name, *value); }, one.value);
  }
  return wire::to_bytes(message);
}

std::string encode(Answer answer) {
  capnp::MallocMessageBuilder message;
  auto root = message.initRoot<schema::Answer>();
  if (const auto* refused = std::get_if<Refused>(&answer)) {
    root.setRefused(wire::blob(refused->reason));
  } else if (const auto* done = std::get_if<Done>(&answer)) {
    root.setDone(wire::blob(done->text));
  } else {
    std::visit([&root](auto& record) { write_value(root.initRecord(), {}, record); }, answer);
  }
  return wire::to_bytes(message);
}

Result<Question> decode_question(std::string_view bytes) {
  return decode_message<schema::Question, Question>(bytes, [](auto root) -> Result<Question> {
    const std::string_view asked = wire::text(root.getName());
    const Descriptor* const descriptor = find_descriptor(asked);
    if (descriptor == nullptr) {
      return Error{std::string("the node runs Skald ") + kRelease.version +
                   ", which does not know " + config::quoted(asked)};
    }
    Question question = descriptor->question;
    const Parameters parameters = descriptor->parameters(question);
    for (const schema::Value::Reader item : root.getParameters()) {
      const auto known =
          std::ranges::find(parameters, wire::text(item.getName()), &Parameter::name);
      if (known == parameters.end()) continue;
      std::visit([&item](auto* value) { read_value(item, *value); }, known->value);
    }
    return question;
  });
}

Result<Answer> decode_answer(std::string_view bytes, const Question& question) {
  return decode_message<schema::Answer, Answer>(bytes, [&](auto root) -> Result<Answer> {
    if (root.isRefused()) return Answer(Refused{std::string(wire::text(root.getRefused()))});
    if (root.isDone()) return Answer(Done{std::string(wire::text(root.getDone()))});
    KJ_REQUIRE(root.isRecord());
    Answer answer = descriptor_of(question).answer;
    std::visit([&root](auto& record) { read_value(root.getRecord(), record); }, answer);
    return answer;
  });
}

}  // namespace skald::admin
