#include "mqtt/connectors/sink/protobuf_json.h"

#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/dynamic_message.h>
#include <google/protobuf/io/coded_stream.h>

#include <map>

#include "config/base/json_writer.h"
#include "config/keys.h"
#include "mqtt/access/auth/base64.h"
#include "mqtt/connectors/sink/times.h"

namespace skald::sink {
namespace {

namespace pb = google::protobuf;

class ProtobufWriter {
 public:
  std::string out;
  /// The library takes a field of the wrong wire type for an unknown one, and reports no error.
  bool is_other_type = false;

  void message(const pb::Message& one) {
    if (out.size() > ProtobufTypes::kMaxJsonBytes) return;
    check_unknown_fields(one);
    if (well_known(one)) return;
    const pb::Descriptor& type = *one.GetDescriptor();
    out += '{';
    for (int i = 0; i < type.field_count(); ++i) {
      const Field* const field = type.field(i);
      if (field->has_presence() && !one.GetReflection()->HasField(one, field)) continue;
      if (!out.ends_with('{')) out += ',';
      json_writer::put_quoted(out, field->json_name());
      out += ':';
      whole_field(one, field);
    }
    out += '}';
  }

 private:
  using Field = pb::FieldDescriptor;

  void check_unknown_fields(const pb::Message& one) {
    const pb::UnknownFieldSet& unknown = one.GetReflection()->GetUnknownFields(one);
    for (int i = 0; i < unknown.field_count(); ++i) {
      const Field* const field = one.GetDescriptor()->FindFieldByNumber(unknown.field(i).number());
      // In proto2, a new value of an enum is an unknown field, too.
      is_other_type |=
          field != nullptr && (field->enum_type() == nullptr ||
                               unknown.field(i).type() != pb::UnknownField::TYPE_VARINT);
    }
  }

  /// Returns false for other types. It trusts no name, because the set brings its own definitions.
  bool well_known(const pb::Message& one) {
    using Type = pb::Descriptor;
    const Type& type = *one.GetDescriptor();
    const pb::Reflection& access = *one.GetReflection();
    const Type::WellKnownType kind = type.well_known_type();
    const auto has = [&type](int at, Field::CppType wanted) {
      return at < type.field_count() && type.field(at)->cpp_type() == wanted &&
             !type.field(at)->is_repeated();
    };
    if (kind == Type::WELLKNOWNTYPE_UNSPECIFIED) return false;
    if (type.field_count() == 1) {  // Struct, ListValue and the wrappers
      whole_field(one, type.field(0));
    } else if (kind == Type::WELLKNOWNTYPE_VALUE) {
      std::vector<const Field*> present;
      access.ListFields(one, &present);
      present.empty() || present[0]->enum_type() != nullptr ? void(out += "null")
                                                            : whole_field(one, present[0]);
    } else if (has(0, Field::CPPTYPE_INT64) && has(1, Field::CPPTYPE_INT32)) {
      const auto seconds = static_cast<double>(access.GetInt64(one, type.field(0)));
      const std::int32_t nanos = access.GetInt32(one, type.field(1));
      const auto time_us = read_time_us({.kind = Value::Kind::real, .real = seconds * 1000});
      out += kind == Type::WELLKNOWNTYPE_DURATION ? json_number(seconds + nanos / 1e9)
             : time_us && nanos >= 0 ? '"' + rfc3339_text(*time_us + nanos / 1000) + '"'
                                     : "null";
    } else {
      return false;
    }
    return true;
  }

  void whole_field(const pb::Message& one, const Field* field) {
    if (!field->is_repeated()) return element(one, field, -1);
    if (field->is_map()) return map(one, field);
    out += '[';
    for (int i = 0, size = one.GetReflection()->FieldSize(one, field); i < size; ++i) {
      if (i > 0) out += ',';
      element(one, field, i);
    }
    out += ']';
  }

  /// Sorted by key, so that a retry gives the same rows.
  void map(const pb::Message& one, const Field* field) {
    std::map<std::string, const pb::Message*> entries;
    for (int i = 0, size = one.GetReflection()->FieldSize(one, field); i < size; ++i) {
      const pb::Message& entry = one.GetReflection()->GetRepeatedMessage(one, field, i);
      ProtobufWriter key;
      key.element(entry, field->message_type()->map_key(), -1);
      entries[key.out.starts_with('"') ? key.out : '"' + key.out + '"'] = &entry;
    }
    out += '{';
    for (const auto& [key, entry] : entries) {
      out.append(out.ends_with('{') ? "" : ",").append(key).append(":");
      element(*entry, field->message_type()->map_value(), -1);
    }
    out += '}';
  }

  /// `index` is -1 unless the field is repeated.
  void element(const pb::Message& one, const Field* field, int index) {
    using R = pb::Reflection;
    const R& access = *one.GetReflection();
    const auto get = [&](auto single, auto repeated) {
      return index < 0 ? (access.*single)(one, field) : (access.*repeated)(one, field, index);
    };
    const auto put = [this](std::string_view json) { out += json; };
    switch (field->cpp_type()) {
      case Field::CPPTYPE_INT32:
        return put(std::to_string(get(&R::GetInt32, &R::GetRepeatedInt32)));
      case Field::CPPTYPE_INT64:
        return put(std::to_string(get(&R::GetInt64, &R::GetRepeatedInt64)));
      case Field::CPPTYPE_UINT32:
        return put(std::to_string(get(&R::GetUInt32, &R::GetRepeatedUInt32)));
      case Field::CPPTYPE_UINT64:
        return put(std::to_string(get(&R::GetUInt64, &R::GetRepeatedUInt64)));
      case Field::CPPTYPE_FLOAT:
        return put(json_number(get(&R::GetFloat, &R::GetRepeatedFloat)));
      case Field::CPPTYPE_DOUBLE:
        return put(json_number(get(&R::GetDouble, &R::GetRepeatedDouble)));
      case Field::CPPTYPE_BOOL:
        return put(get(&R::GetBool, &R::GetRepeatedBool) ? "true" : "false");
      case Field::CPPTYPE_ENUM: {
        const int number = get(&R::GetEnumValue, &R::GetRepeatedEnumValue);
        const auto* const named = field->enum_type()->FindValueByNumber(number);
        return put(named == nullptr ? std::to_string(number) : '"' + named->name() + '"');
      }
      case Field::CPPTYPE_STRING: {
        const std::string text = get(&R::GetString, &R::GetRepeatedString);
        is_other_type |= !json_writer::put_quoted(
            out, field->type() == Field::TYPE_BYTES ? auth::base64(text, true) : text);
        return;
      }
      case Field::CPPTYPE_MESSAGE:
        if (index < 0 && !access.HasField(one, field)) return put("null");
        return message(index < 0 ? access.GetMessage(one, field)
                                 : access.GetRepeatedMessage(one, field, index));
    }
  }
};

/// The library parses the text of such an option recursively, without a limit. protoc leaves none.
bool has_uncompiled_option(const pb::Message& one) {
  if (one.GetDescriptor() == pb::UninterpretedOption::descriptor()) return true;
  const pb::Reflection& access = *one.GetReflection();
  std::vector<const pb::FieldDescriptor*> present;
  access.ListFields(one, &present);
  for (const pb::FieldDescriptor* field : present) {
    if (field->message_type() == nullptr) continue;
    if (!field->is_repeated() && has_uncompiled_option(access.GetMessage(one, field))) return true;
    for (int i = 0; field->is_repeated() && i < access.FieldSize(one, field); ++i) {
      if (has_uncompiled_option(access.GetRepeatedMessage(one, field, i))) return true;
    }
  }
  return false;
}

class DescriptorSet final : public ProtobufTypes, pb::DescriptorPool::ErrorCollector {
 public:
  Status add(const pb::FileDescriptorProto& file) {
    if (pool_.BuildFileCollectingErrors(file, this) != nullptr) return {};
    return Error{"is wrong, or was made without --include_imports: " + error_};
  }

  Result<std::string> json(std::string_view bytes, std::string_view name) override {
    const pb::LogSilencer silence;
    const pb::Descriptor* const type = pool_.FindMessageTypeByName(std::string(name));
    if (type == nullptr)
      return Error{"`descriptor_set` has no message " + config::quoted(name) +
                   "; write PACKAGE.NAME"};
    if (bytes.size() > kMaxMessageBytes)
      return Error{"the protobuf message has over " + std::to_string(kMaxMessageBytes) + " bytes"};
    const std::unique_ptr<pb::Message> message(factory_.GetPrototype(type)->New());
    pb::io::CodedInputStream in(reinterpret_cast<const std::uint8_t*>(bytes.data()),
                                static_cast<int>(bytes.size()));
    in.SetRecursionLimit(kMaxDepth);
    if (!message->ParseFromCodedStream(&in) || !in.ConsumedEntireMessage())
      return Error{"the bytes are no " + type->full_name() + ", or are nested too deeply"};
    ProtobufWriter writer;
    writer.message(*message);
    std::vector<const pb::FieldDescriptor*> present;
    message->GetReflection()->ListFields(*message, &present);
    // Otherwise a message with only unknown fields would become a row of zeros.
    if (writer.is_other_type ||
        (present.empty() && !message->GetReflection()->GetUnknownFields(*message).empty()))
      return Error{"the bytes are no " + type->full_name()};
    if (writer.out.size() > kMaxJsonBytes)
      return Error{"its JSON has over " + std::to_string(kMaxJsonBytes) + " bytes"};
    return std::move(writer.out);
  }

 private:
  void AddError(const std::string& file, const std::string&, const pb::Message*, ErrorLocation,
                const std::string& words) override {
    if (error_.empty()) error_ = file + ": " + words;
  }

  pb::DescriptorPool pool_;
  pb::DynamicMessageFactory factory_;
  std::string error_;
};

}  // namespace

Result<std::unique_ptr<ProtobufTypes>> ProtobufTypes::read(std::string_view base64) {
  const pb::LogSilencer silence;
  std::string text(base64);
  std::erase_if(text, [](char c) { return c == '\n' || c == '\r' || c == ' '; });
  const std::optional<std::string> bytes = auth::from_base64(text);
  pb::FileDescriptorSet files;
  if (!bytes || !files.ParseFromString(*bytes) || files.file().empty() ||
      has_uncompiled_option(files))
    return Error{"is not the output of `protoc --include_imports -o` in Base64"};
  auto set = std::make_unique<DescriptorSet>();
  for (const pb::FileDescriptorProto& file : files.file()) {
    SKALD_RETURN_IF_ERROR(set->add(file));
  }
  return std::unique_ptr<ProtobufTypes>(std::move(set));
}

}  // namespace skald::sink
