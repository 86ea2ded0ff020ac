#include "mqtt/operations/admin/operations/admin_codec.h"

#include <kj/debug.h>

#include <algorithm>
#include <bit>
#include <utility>

#include "config/base/release.h"
#include "config/keys.h"
#include "kv/wire/capnp_bytes_codec.h"
#include "mqtt/operations/admin/operations/admin.capnp.h"
#include "mqtt/operations/admin/operations/descriptor.h"

namespace skald::admin {

namespace {

constexpr unsigned kItemsMax = 200'000;  // maximum number of items in a decoded list

void write_value(schema::Value::Builder to, const FieldRef& value) {
  if (!value.name.empty()) to.setName(wire::blob(value.name));
  switch (value.kind) {
    case FieldRef::Kind::text:
      return to.setBytes(wire::blob(value.text()));
    case FieldRef::Kind::flag:
      return to.setNumber(value.flag());
    case FieldRef::Kind::real:
      return to.setNumber(std::bit_cast<std::uint64_t>(value.real()));
    case FieldRef::Kind::number:
    case FieldRef::Kind::id:
      return to.setNumber(value.number());
    case FieldRef::Kind::record:
    case FieldRef::Kind::list:
      const std::vector<FieldRef> items = value.items();
      auto list = to.initItems(static_cast<unsigned>(items.size()));
      for (unsigned i = 0; i < items.size(); ++i) write_value(list[i], items[i]);
  }
}

void read_value(schema::Value::Reader from, const FieldRef& value) {
  switch (value.kind) {
    case FieldRef::Kind::text:
      value.text() = wire::text(from.getBytes());
      return;
    case FieldRef::Kind::flag:
      value.flag() = from.getNumber() != 0;
      return;
    case FieldRef::Kind::number:
    case FieldRef::Kind::id:
      value.number() = from.getNumber();
      return;
    case FieldRef::Kind::real:
      value.real() = std::bit_cast<double>(from.getNumber());
      return;
    case FieldRef::Kind::list: {
      const auto items = from.getItems();
      KJ_REQUIRE(items.size() <= kItemsMax);
      for (const schema::Value::Reader item : items) read_value(item, value.append());
      return;
    }
    case FieldRef::Kind::record:
      std::vector<FieldRef> unread = value.items();  // a repeated list must not exceed kItemsMax
      for (const schema::Value::Reader item : from.getItems()) {
        const auto field = std::ranges::find(unread, wire::text(item.getName()), &FieldRef::name);
        if (field == unread.end()) continue;
        read_value(item, *field);
        unread.erase(field);
      }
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
  for (const Parameter& one : parameters) write_value(items[count++], one.field());
  return wire::to_bytes(message);
}

std::string encode(Answer answer) {
  capnp::MallocMessageBuilder message;
  auto root = message.initRoot<schema::Answer>();
  if (const auto* refused = answer.get_if<Refused>()) {
    root.setRefused(wire::blob(refused->reason));
  } else if (const auto* done = answer.get_if<Done>()) {
    root.setDone(wire::blob(done->text));
  } else {
    write_value(root.initRecord(), answer.record());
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
      if (known != parameters.end()) read_value(item, known->field());
    }
    return question;
  });
}

Result<Answer> decode_answer(std::string_view bytes, const Question& question) {
  return decode_message<schema::Answer, Answer>(bytes, [&](auto root) -> Result<Answer> {
    if (root.isRefused()) return Answer(Refused{std::string(wire::text(root.getRefused()))});
    if (root.isDone()) return Answer(Done{std::string(wire::text(root.getDone()))});
    KJ_REQUIRE(root.isRecord());
    Answer answer = question.consent.dry_run ? Differences{} : descriptor_of(question).answer;
    read_value(root.getRecord(), answer.record());
    return answer;
  });
}

}  // namespace skald::admin
