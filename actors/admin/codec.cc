#include "actors/admin/codec.h"

#include <jansson.h>

#include <cstdio>
#include <cstdlib>
#include <memory>
#include <utility>

#include "actors/admin/fields.h"
#include "config/base/coding.h"
#include "config/base/hex.h"
#include "config/keys.h"

namespace skald::admin {

namespace {

constexpr std::uint8_t kVersion = 4;
constexpr std::size_t kItemsMax = 200'000;  // of a list; every item takes a byte at least

class Writer {
 public:
  explicit Writer(std::string& out) : out_(out) {}

  template <class T>
  void operator()(const char*, T& value) {
    put(value);
  }

  void put(bool value) { put_u8(out_, value ? 1 : 0); }
  void put(std::uint64_t value) { put_varint(out_, value); }
  void put(std::string& value) { put_bytes(out_, value); }
  template <class Tag>
  void put(Id<Tag> id) {
    put_varint(out_, id.value);
  }
  template <class T>
  void put(std::vector<T>& list) {
    put_varint(out_, list.size());
    for (T& item : list) put(item);
  }
  template <class T>
  void put(T& value) {
    fields(*this, value);
  }

 private:
  std::string& out_;
};

class FieldReader {
 public:
  explicit FieldReader(Reader& in) : in_(in) {}

  template <class T>
  void operator()(const char*, T& value) {
    take(value);
  }

  void take(bool& value) { value = in_.u8() != 0; }
  void take(std::uint64_t& value) { value = in_.varint(); }
  void take(std::string& value) { value = in_.bytes(); }
  template <class Tag>
  void take(Id<Tag>& id) {
    id.value = in_.varint();
  }
  template <class T>
  void take(std::vector<T>& list) {
    const std::uint64_t size = in_.varint();
    if (size > kItemsMax || size > in_.rest().size()) in_.fail();
    for (std::uint64_t i = 0; i < size && in_.ok(); ++i) take(list.emplace_back());
  }
  template <class T>
  void take(T& value) {
    fields(*this, value);
  }

 private:
  Reader& in_;
};

/// Makes a json_t, which the caller owns.
class JsonMaker {
 public:
  template <class T>
  void operator()(const char* name, T& value) {
    json_object_set_new(object_, name, make(value));
  }

  static json_t* make(bool value) { return json_boolean(value); }
  static json_t* make(std::uint64_t value) { return json_integer(static_cast<json_int_t>(value)); }
  static json_t* make(std::string& value) { return make_text(value); }
  static json_t* make(LifeNumber life) { return make(life.value); }
  template <class Tag>
  static json_t* make(Id<Tag> id) {
    return id ? make_text(hex_id(id.value)) : json_null();
  }
  template <class T>
  static json_t* make(std::vector<T>& list) {
    json_t* array = json_array();
    for (T& item : list) json_array_append_new(array, make(item));
    return array;
  }
  template <class T>
  static json_t* make(T& value) {
    JsonMaker maker;
    fields(maker, value);
    return maker.object_;
  }

 private:
  /// A payload is cut at kPayloadShown, which may leave one to three bytes of its last character.
  static json_t* make_text(const std::string& value) {
    const std::size_t loose = value.size() == kPayloadShown ? 3 : 0;
    for (std::size_t cut = 0; cut <= loose; ++cut) {
      json_t* text = json_stringn(value.data(), value.size() - cut);
      if (text != nullptr) return text;
    }
    return json_string("(not UTF-8)");
  }

  json_t* object_ = json_object();
};

template <class Variant>
std::string encode_variant(Variant& value) {
  std::string bytes;
  put_u8(bytes, kVersion);
  put_u8(bytes, static_cast<std::uint8_t>(value.index()));
  std::visit([&bytes](auto& one) { Writer(bytes).put(one); }, value);
  return bytes;
}

/// Reads the alternative of number `index`.
template <class Variant, std::size_t at = 0>
void take_variant(Reader& in, std::size_t index, Variant& value) {
  if constexpr (at == std::variant_size_v<Variant>) {
    in.fail();
  } else if (index == at) {
    FieldReader(in).take(value.template emplace<at>());
  } else {
    take_variant<Variant, at + 1>(in, index, value);
  }
}

template <class Variant>
Result<Variant> decode_variant(std::string_view bytes) {
  Reader in(bytes);
  if (in.version(kVersion) != kVersion) {
    return Error{
        "the node and this program are of different versions of Skald; use the program "
        "that the node runs"};
  }
  Variant value;
  take_variant(in, in.u8(), value);
  if (!in.done()) return Error{"bytes that cannot be understood"};
  return value;
}

std::string print(json_t* owned, std::size_t flags) {
  const std::unique_ptr<char, decltype(&std::free)> text(json_dumps(owned, flags), &std::free);
  json_decref(owned);
  // Jansson escapes only the controls below the space.
  return text ? config::escaped_lines(text.get()) : std::string();
}

std::string print(json_t* owned) { return print(owned, JSON_INDENT(2)) + "\n"; }

}  // namespace

std::string encode(Question question) { return encode_variant(question); }
std::string encode(Answer answer) { return encode_variant(answer); }
Result<Question> decode_question(std::string_view bytes) { return decode_variant<Question>(bytes); }
Result<Answer> decode_answer(std::string_view bytes) { return decode_variant<Answer>(bytes); }

std::string json_of(Answer answer) {
  return std::visit([](auto& one) { return print(JsonMaker::make(one)); }, answer);
}
std::string json_of(std::vector<NodeSeen> nodes) { return print(JsonMaker::make(nodes)); }
std::string json_of(std::vector<RangeSeen> ranges) { return print(JsonMaker::make(ranges)); }
std::string json_line_of(RetainedMessage message) {
  return print(JsonMaker::make(message), JSON_COMPACT);
}

std::string json_line_of(TraceLine line) { return print(JsonMaker::make(line), JSON_COMPACT); }

}  // namespace skald::admin
