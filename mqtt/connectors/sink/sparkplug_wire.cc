#include "mqtt/connectors/sink/sparkplug_wire.h"

#include <zlib.h>

namespace skald::sink {
namespace {

constexpr char kNoSparkplug[] = "the payload is not Sparkplug B";

/// A letter for each field of a message, from tag 1 on: v is a varint, f and d have 32 and 64 bits,
/// b is bytes, and n is repeated varints. A capital is the message of that case below.
constexpr std::string_view sparkplug_fields(char message) {
  switch (message) {
    case 'M':
      return "bvvvvvvbSvvfdvbbDT";  // Metric
    case 'S':
      return "bV";  // PropertySet
    case 'V':
      return "vvvvfdvbSL";  // PropertyValue
    case 'L':
      return "S";  // PropertySetList
    case 'D':
      return "vbnR";  // DataSet
    case 'R':
      return "C";  // Row
    case 'C':
      return "vvfdvb";  // DataSetValue
    case 'T':
      return "bMPbv";  // Template
    case 'P':
      return "bvvvfdvb";  // Parameter
    default:
      return "vMvbb";  // Payload
  }
}

/// Passes on protozero's exceptions.
Status check_wire_types(protozero::pbf_reader reader, char message, int levels) {
  using Wire = protozero::pbf_wire_type;
  if (levels < 0) return Error{"the Sparkplug payload is nested too deeply"};
  const std::string_view fields = sparkplug_fields(message);
  while (reader.next()) {
    const Wire wire = reader.wire_type();
    const char found = wire == Wire::varint    ? 'v'
                       : wire == Wire::fixed32 ? 'f'
                       : wire == Wire::fixed64 ? 'd'
                                               : 'b';
    const char wanted = reader.tag() <= fields.size() ? fields[reader.tag() - 1] : found;
    if (found == wanted || (found == 'v' && wanted == 'n')) {
      found == 'v' ? void(reader.get_uint64()) : reader.skip();
    } else if (found == 'b' && wanted == 'n') {
      for ([[maybe_unused]] const std::uint64_t one : reader.get_packed_uint64()) continue;
    } else if (found != 'b' || wanted > 'Z') {
      return Error{kNoSparkplug};
    } else if (Status inner = check_wire_types(reader.get_message(), wanted, levels - 1); !inner) {
      return inner;
    }
  }
  return {};
}

Status check_sparkplug(std::string_view payload) {
  constexpr int kMaxDepth = 16;
  if (payload.size() > kMaxSparkplugBytes)
    return Error{"the Sparkplug payload has over " + std::to_string(kMaxSparkplugBytes) + " bytes"};
  try {
    return check_wire_types({payload.data(), payload.size()}, 0, kMaxDepth);
  } catch (const protozero::exception&) {
    return Error{kNoSparkplug};
  }
}

/// Reads GZIP and DEFLATE by their headers, because senders may not name the algorithm. It stops
/// once `out` is too large. Returns false if `body` is damaged.
bool inflate_body(std::string_view body, std::string& out) {
  constexpr int kEitherHeader = 32;
  z_stream stream{};
  if (inflateInit2(&stream, MAX_WBITS + kEitherHeader) != Z_OK) return false;
  stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(body.data()));
  stream.avail_in = static_cast<uInt>(body.size());
  int code = Z_OK;
  for (out.clear(); code == Z_OK && out.size() <= kMaxSparkplugBytes;) {
    char piece[16 << 10];
    stream.next_out = reinterpret_cast<Bytef*>(piece);
    stream.avail_out = sizeof piece;
    code = inflate(&stream, Z_NO_FLUSH);
    out.append(piece, sizeof piece - stream.avail_out);
  }
  inflateEnd(&stream);
  return code == Z_OK || code == Z_STREAM_END;
}

}  // namespace

Result<std::string_view> checked_sparkplug(std::string_view payload, std::string& buffer) {
  constexpr std::string_view kCompressed = "SPBV1.0_COMPRESSED";
  SKALD_RETURN_IF_ERROR(check_sparkplug(payload));
  const ProtoFields fields(payload);
  if (fields.text(PayloadTag::uuid) != kCompressed) return payload;
  if (!inflate_body(fields.text(PayloadTag::body), buffer))
    return Error{"the compressed Sparkplug payload is neither GZIP nor DEFLATE"};
  SKALD_RETURN_IF_ERROR(check_sparkplug(buffer));
  if (ProtoFields(buffer).text(PayloadTag::uuid) == kCompressed)
    return Error{"the Sparkplug payload is compressed twice"};
  return std::string_view(buffer);
}

}  // namespace skald::sink
