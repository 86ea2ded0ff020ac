// A descriptor set with a field of each kind, for the tests and the fuzzer of protobuf().
#pragma once

#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/struct.pb.h>
#include <google/protobuf/text_format.h>
#include <google/protobuf/timestamp.pb.h>

#include "config/base/assert.h"
#include "mqtt/access/auth/base64.h"

namespace skald::sink {

/// In Base64. It has the message a.B.
inline std::string example_types(bool with_imports = true) {
  namespace pb = google::protobuf;
  pb::FileDescriptorSet set;
  for (const auto* type : {pb::Struct::descriptor(), pb::Timestamp::descriptor()}) {
    if (with_imports) type->file()->CopyTo(set.add_file());
  }
  const char* const file = R"(
    name: "a.proto" package: "a" syntax: "proto3"
    dependency: ["google/protobuf/struct.proto", "google/protobuf/timestamp.proto"]
    enum_type { name: "Mode" value { name: "OFF" number: 0 } }
    message_type { name: "B"
      field { number: 1 name: "part_count" type: TYPE_UINT64 }
      field { number: 2 name: "floats" type: TYPE_FLOAT label: LABEL_REPEATED }
      field { number: 3 name: "mode" type_name: "Mode" }
      field { number: 4 name: "raw" type: TYPE_BYTES }
      field { number: 5 name: "at" type_name: ".google.protobuf.Timestamp" }
      field { number: 6 name: "object" type_name: ".google.protobuf.Struct" }
      field { number: 7 name: "more" type_name: "B" label: LABEL_REPEATED } })";
  SKALD_ASSERT(pb::TextFormat::ParseFromString(file, set.add_file()));
  return auth::base64(set.SerializeAsString(), true);
}

}  // namespace skald::sink
