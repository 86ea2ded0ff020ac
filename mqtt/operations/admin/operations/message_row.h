// Shows a stored or queued message to operators.
#pragma once

#include "config/base/wall_time.h"
#include "mqtt/operations/admin/operations/rows.h"
#include "mqtt/protocol/publication.h"

namespace skald::admin {

/// Fills a row of an answer from a message, truncating the payload.
template <class Row>
void describe(const mqtt::Publication& publication, WallTime wall, Row& row) {
  row.topic = publication.topic();
  row.bytes = publication.payload().size();
  row.payload = publication.payload().substr(0, kPayloadShown);
  row.received_ms = wall.of(publication.info().stamp_ms);
  row.expires_ms = wall.of(publication.info().expiry_ms);
}

}  // namespace skald::admin
