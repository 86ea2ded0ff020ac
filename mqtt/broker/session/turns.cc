// The part of Session that applies its SendScheduler to the window and the output.
#include <algorithm>

#include "mqtt/broker/session/persistent.h"
#include "mqtt/broker/session/session.h"

namespace skald::session {

SendScheduler& Session::scheduler() {
  if (!scheduler_) scheduler_ = std::make_unique<SendScheduler>();
  return *scheduler_;
}

bool Session::may_take_slot(Source source) const {
  SendScheduler::Window window;
  if (persistent_) {
    window = {persistent_->out.open(), persistent_->out.free(), persistent_->out.behind()};
  } else {
    window = {window_.open(), window_.free(),
              queue_ && (queue_->has_next_with_id() || queue_->feed_waits)};
  }
  window.own_wait &= !awaits_rights_;
  return scheduler_ ? scheduler_->may_take_slot(source, window) : window.free > 0;
}

/// True if the output has room and at most `full_bytes`, or the source has its turn.
bool Session::may_write(Source source, std::size_t full_bytes) {
  if (is_output_held()) return false;
  // Messages from an inbox follow the QoS 0 that is queued, unless that waits for a feed.
  const std::size_t ahead =
      output_.size() + (source == Source::own && first_feed() == 0 ? qos0_bytes() : 0);
  if (ahead > full_bytes) return scheduler().may_write(source, ahead, quantum_bytes());
  if (ahead == output_.size() && !is_output_full()) return true;
  // Memory is tight, so a turn must fit into the buffer that every session may have.
  return scheduler().may_write(source, ahead, std::min(quantum_bytes(), kAlwaysBytes / 2));
}

bool Session::request_turn(Source source, codec::QoS qos) {
  if (state_ != State::connected || !may_write(source, stored_output_bytes())) return false;
  if (qos == codec::QoS::at_most_once) return true;
  SendScheduler& turns = scheduler();
  if (may_take_slot(source)) return true;
  turns.set_waiting(source, true);
  return false;
}

bool Session::is_full_for(codec::QoS qos) const {
  return output_.size() > stored_output_bytes() || is_output_full() ||
         (qos != codec::QoS::at_most_once &&
          (persistent_ ? persistent_->out.free() == 0 : window_.is_shut()));
}

inbox::Seq Session::last_stored() const { return persistent_ ? persistent_->out.last_known() : 0; }

}  // namespace skald::session
