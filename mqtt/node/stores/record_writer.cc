#include "mqtt/node/stores/record_writer.h"

#include <algorithm>
#include <utility>

#include "kv/timing.h"
#include "mqtt/node/stores/dist_machine.h"

namespace skald::stores {

void RecordWriter::write(records::Changes changes, Done done) {
  if (waiting_.size() >= kWaitingMax) return done(Error{"too many changes wait; try again"});
  waiting_.push_back({{node_, 0, std::move(changes)},
                      std::move(done),
                      clocks_.now_us() + timing::kAwaitCommitsUs});
  if (store_.host() == nullptr) return give_up();
  store_.wake();
  send();
}

void RecordWriter::tick() {
  while (is_busy() && clocks_.now_us() >= waiting_.front().until_us) {
    finish(
        Error{store_.options().alone
                  ? "the disk has not taken the change in time; it may still take effect"
                  : "no majority of the nodes has confirmed the change; it may still take effect"});
  }
  send();
}

void RecordWriter::give_up() {
  while (is_busy()) finish(Error{"this node cannot write; the change may still take effect"});
}

void RecordWriter::send() {
  if (!is_busy() || clocks_.now_us() < send_us_) return;
  if (store_.host() == nullptr || store_.host()->ranges().empty()) return;
  const RangeId id = store_.host()->ranges().begin()->first;
  host::Replica* const replica = store_.replica(id);
  if (replica == nullptr || !replica->has_machine()) return;
  records::Command& command = waiting_.front().command;
  if (command.number == 0) {
    // This node's command numbers must increase, or the range ignores the command. The table alone
    // may not show the last number used, because a command from before a restart may still be in
    // flight. So the wall clock serves as a lower bound, too.
    const auto& table = static_cast<DistMachine&>(replica->range().machine()).records().table();
    command.number = last_number_ =
        std::max({last_number_, records::last_command_of(table, node_), clocks_.wall_us()}) + 1;
  }
  send_us_ = clocks_.now_us() + timing::kRequestTimeoutUs;
  range::DataRequest request{.boundary_ver = replica->range().epoch().boundary_ver,
                             .channel = {},
                             .bytes = records::encode_command(command)};
  store_.request({id, std::move(request)}, [this, number = command.number](const auto& reply) {
    if (is_busy() && waiting_.front().command.number == number) hear(reply);
  });
}

void RecordWriter::hear(const range::Reply& reply) {
  const auto says = [&reply](records::Verdict verdict) {
    return reply.bytes.starts_with(static_cast<char>(verdict));
  };
  if (reply.outcome == range::Outcome::kTooLarge) {
    finish(Error{"the change is too large for one command"});
  } else if (reply.outcome != range::Outcome::kDone) {
    send_us_ = clocks_.now_us() + timing::kRequestRetryUs;
  } else if (says(records::Verdict::done)) {
    finish({});
  } else if (says(records::Verdict::full)) {
    finish(Error{"the cluster has as many records of this kind as it can hold"});
  } else {
    finish(Error{"another command has changed this meanwhile, so nothing was done; try again"});
  }
  send();
}

void RecordWriter::finish(const Status& status) {
  const Done done = std::move(waiting_.front().done);
  waiting_.pop_front();
  send_us_ = 0;
  done(status);
}

}  // namespace skald::stores
