// Decodes protobuf messages into JSON, for protobuf() in `select` (docs/guides/rules.md).
//
// It follows protobuf's own mapping, except where that loses readings: 64-bit integers and
// durations are numbers, NaN is null, and a field that cannot tell zero from absent is written.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "config/base/result.h"

namespace skald::sink {

/// The message types of one descriptor set. One thread at a time may use it.
class ProtobufTypes {
 public:
  /// A parsed message can take hundreds of times as much memory.
  static constexpr std::size_t kMaxMessageBytes = 256 << 10;
  static constexpr std::size_t kMaxJsonBytes = 1 << 20;
  static constexpr int kMaxDepth = 30;

  /// `base64` is a FileDescriptorSet with all its imports, and may have line breaks. The error is a
  /// sentence without its subject.
  static Result<std::unique_ptr<ProtobufTypes>> read(std::string_view base64);
  virtual ~ProtobufTypes() = default;

  /// `type` is the full name of a message. Fails at a limit, and if the bytes do not fit the type.
  virtual Result<std::string> json(std::string_view bytes, std::string_view type) = 0;
};

}  // namespace skald::sink
