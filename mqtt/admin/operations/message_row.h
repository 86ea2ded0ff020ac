// Shows a stored or queued message to operators.
#pragma once

#include "actors/process/clock.h"
#include "mqtt/admin/operations/rows.h"
#include "mqtt/publication.h"

namespace skald::actors {

/// Fills a row of an answer from a message, truncating the payload.
template <class Row>
void describe(const mqtt::Publication& publication, Row& row) {
  row.topic = publication.topic();
  row.bytes = publication.payload().size();
  row.payload = publication.payload().substr(0, admin::kPayloadShown);
  row.received_ms = Clock::wall_time().of(publication.info().stamp_ms);
  row.expires_ms = Clock::wall_time().of(publication.info().expiry_ms);
}

}  // namespace skald::actors
