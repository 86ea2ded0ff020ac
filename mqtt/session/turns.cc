// The part of Session that applies its SendScheduler to the window and the output.
#include "mqtt/session/persistent.h"
#include "mqtt/session/session.h"

namespace skald::session {

namespace {

/// Up to this many retained messages wait among the own messages of a transient session.
constexpr std::size_t kQueuedRetainedMax = 128;

}  // namespace

SendScheduler& Session::scheduler() {
  if (!scheduler_) scheduler_ = std::make_unique<SendScheduler>();
  return *scheduler_;
}

bool Session::may_take_slot(Source source) const {
  SendScheduler::Window window;
  if (persistent_) {
    window = {persistent_->out.open(), persistent_->out.free(), persistent_->out.behind()};
  } else {
    window = {window_.open(), window_.free(), queue_ && !queue_->messages.empty()};
  }
  window.own_wait &= !awaits_rights_;
  return scheduler_ ? scheduler_->may_take_slot(source, window) : window.free > 0;
}

/// True if the output has at most `full_bytes`, or the source has its turn.
bool Session::may_write(Source source, std::size_t full_bytes) {
  if (is_output_held_) return false;
  return output_.size() <= full_bytes ||
         scheduler().may_write(source, output_.size(), quantum_bytes());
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
  return output_.size() > stored_output_bytes() ||
         (qos != codec::QoS::at_most_once &&
          (persistent_ ? persistent_->out.free() == 0 : window_.is_shut()));
}

bool Session::takes_retained(codec::QoS qos, std::size_t bytes) {
  const bool needs_slot = qos != codec::QoS::at_most_once;
  if (awaits_rights_ || (queue_ && nears_share())) return false;
  if (persistent_ && needs_slot) return persistent_->out.next() > persistent_->retained_up_to;
  if (output_.size() > limits_->output_max_bytes || (!needs_slot && slow() && behind(true)) ||
      !may_write(Source::retained, limits_->output_high_water_bytes))
    return false;
  if (needs_slot && (queued() > 0 || !may_take_slot(Source::own)) && !queues_retained(bytes))
    return false;
  if (scheduler_) scheduler_->wrote(Source::retained, bytes);
  return true;
}

/// A retained message that cannot leave at once stays with its feed, which skips it if it is
/// replaced. Only if other messages wait, too, does it need a place in the queue to get its turn.
bool Session::queues_retained(std::size_t bytes) const {
  const std::size_t retained = queue_ ? queue_->retained : 0;
  if (queued() == retained && !(scheduler_ && scheduler_->has_waiting())) return false;
  // The last quarter of the queue is for live messages that are under way, which cannot wait.
  if (queued_bytes() + bytes + sizeof(Queued) > limits_->max_queued_bytes / 4 * 3) return false;
  return retained == 0 ||
         (retained < kQueuedRetainedMax && queue_->retained_bytes < quantum_bytes());
}

void Session::stored_retained() { persistent_->retained_up_to = last_stored(); }

inbox::Seq Session::last_stored() const { return persistent_ ? persistent_->out.last_known() : 0; }

}  // namespace skald::session
