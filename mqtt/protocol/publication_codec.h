// The encoding of a publication inside a command or a stored record (see config/base/coding.h):
//   u8 (qos + 4 * retain + 8 * marks) | be64 publisher's node | varint epoch | varint session
//   varint sequence | varint retain_number | varint stamp_ms | varint expiry_ms
//   bytes tenant | bytes topic | bytes properties | bytes payload
// It has no version of its own, because the enclosing command or record has one.
#pragma once

#include <string>

#include "config/base/fields.h"
#include "mqtt/protocol/publication.h"

namespace skald::mqtt {

void put_publication(std::string& out, const Publication& publication);
void put_publication(std::string& out, const PublicationView& publication);

/// Returns null and fails the reader if the input is malformed. The caller must validate tenant and
/// topic.
PublicationRef read_publication(Reader& reader);
/// Like the above, but yields a view into the reader's input instead of a copy. False on failure.
bool read_publication(Reader& reader, PublicationView& publication);

/// These let a field list name a publication. Writing requires that it is not null.
inline void fields(FieldWriter& f, PublicationRef& one) { put_publication(f.stream(), *one); }
inline void fields(FieldReader& f, PublicationRef& one) { one = read_publication(f.stream()); }

}  // namespace skald::mqtt
