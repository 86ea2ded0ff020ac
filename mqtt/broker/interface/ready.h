// The output of a loop's broker: messages for other actors.
//
// The broker's owner calls Broker::take_ready() after every input and at the end of every round. It
// must process the fields in the order of their declaration. Packets for clients are not included,
// because they are written directly to the transports.
#pragma once

#include <cstdint>
#include <utility>
#include <vector>

#include "config/base/notice.h"
#include "mqtt/access/auth/login_queue.h"
#include "mqtt/access/records/command.h"
#include "mqtt/broker/dispatch/back_pressure.h"
#include "mqtt/broker/dispatch/dispatch.h"
#include "mqtt/broker/interface/messages.h"
#include "mqtt/broker/wire/delivery_channel.h"
#include "mqtt/protocol/publication.h"
#include "mqtt/state/inbox/types.h"

namespace skald::setup {
struct FileOutcome;
}

namespace skald::broker {

struct Ready {
  // To the authenticator, in order: passwords to verify, then clients that have stopped waiting.
  std::vector<auth::Login> logins;
  std::vector<ClientLeft> left;
  std::vector<TokenCheck> tokens;
  std::vector<ServiceQuestion> questions;
  std::uint32_t failed_logins = 0;  // logins refused without a password check, for the metrics

  /// To other loops. Sent before `inbox`, which may trigger a will: the will of a connection must
  /// follow all its publishes.
  std::vector<std::pair<std::uint16_t, dispatch::LoopBatch>> batches;
  std::vector<dispatch::Credit> credits;

  /// To loops of other nodes, over the delivery channels. Frames that cannot be sent are retried
  /// later.
  std::vector<wire::DeliveryBatch> delivery_batches;
  std::vector<wire::DeliveryAck> delivery_acks;
  std::vector<wire::HeldList> held_lists;

  /// To the route keeper.
  RouteRequests route_requests;
  /// To the retain range.
  Requests retain;
  std::vector<RetainedRead> retained_reads;
  /// To the inbox store, in order.
  std::vector<InboxRequest> inbox;

  /// Requests to close connections for a takeover. Each goes to Broker::on_inbox_batch() of the
  /// local loop that has the connection.
  std::vector<inbox::Evict> evictions;
  /// Notices for new connections, on any node, that wait to take over a session. Each says that the
  /// old connection has closed and its publishes have been forwarded.
  std::vector<Evicted> gone_for;

  /// To the dist store's RecordWriter. Pass its answer to FileEdits::on_stored().
  records::Changes records;
  records::Changes other_records;  ///< likewise, but the answer does not matter
  /// To the node, for its reloads and problems.
  std::shared_ptr<const setup::FileOutcome> file_outcome;

  /// To the log.
  std::vector<Notice> notices;

  /// If set, the owner must call Broker::feed() to send more retained messages, after it has
  /// handled the input that is already waiting.
  bool feed = false;
  /// If set, call Broker::tick_throttle() once, after inbox::InsertThrottle::kTickUs.
  bool watch_throttle = false;

  bool empty() const {
    return batches.empty() && inbox.empty() && route_requests.route_requests.empty() &&
           retain.empty() && credits.empty() && evictions.empty() && gone_for.empty() && !feed &&
           !watch_throttle && logins.empty() && tokens.empty() && questions.empty() &&
           left.empty() && failed_logins == 0 && delivery_batches.empty() &&
           delivery_acks.empty() && held_lists.empty() && notices.empty() &&
           retained_reads.empty() && records.empty() && other_records.empty() && !file_outcome;
  }
};

}  // namespace skald::broker
