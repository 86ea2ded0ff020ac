// Encodes and decodes the operations, answers and records of queues. The encoding is a version byte
// (1), followed by the fields as varints and length-prefixed strings (config/base/coding.h).
// Decoding treats its input as untrusted.
//
// In the templates below, T may be Operation, Answer, Claims, a record type from records.h, or
// std::uint64_t.
#pragma once

#include <string>
#include <string_view>

#include "config/base/coding.h"

namespace skald::queue {

template <class T>
void encode(std::string& out, const T& value);
/// Fails the reader if the bytes do not encode a T.
template <class T>
void decode(Reader& reader, T& value);

template <class T>
std::string encoded(const T& value) {
  std::string out;
  encode(out, value);
  return out;
}
/// False if the bytes are not exactly one T.
template <class T>
bool decode(std::string_view bytes, T& value) {
  Reader reader(bytes);
  decode(reader, value);
  return reader.done();
}

}  // namespace skald::queue
