// Messages to a loop actor from other loops, the monitor and the admin actor.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "mqtt/broker/dispatch/dispatch.h"
#include "mqtt/broker/interface/messages.h"
#include "mqtt/state/journal/entry.h"

namespace skald::actors {

using broker::SysUpdate;

/// Loop actor -> itself: call Broker::feed() once the messages already in the mailbox have been
/// handled.
struct FeedMore {};

/// Loop actor -> loop actor: a batch of publications for the subscribers on the receiving loop.
struct Handover {
  std::shared_ptr<const dispatch::LoopBatch> batch;
};

/// Loop actor -> loop actor: gives flow-control credit back to a loop that has sent Handover
/// batches, so that it can send more.
struct CreditReturn {
  std::vector<dispatch::Credit> credits;
};

/// Admin -> first loop actor: store these entries of the journal. Answered by JournalWritten.
struct WriteJournal {
  journal::Batch batch;
};
struct JournalWritten {
  bool is_stored = false;
};

/// Monitor -> first loop actor: publish the start or end of a problem in `admin.tenant`.
struct Announce {
  std::string topic;
  std::string payload;
};

/// Bridge -> first loop actor: see DeclaredQueues::add_dead_letter().
struct StoreDeadLetter {
  std::string queue;
  mqtt::PublicationRef message;
  std::string reason;
  std::function<void(bool)> done;
};

}  // namespace skald::actors
