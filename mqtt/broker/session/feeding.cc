// The part of Session that puts the retained messages of a new subscription before what comes
// later (P16; docs/internals/delivery.md, "Retained messages come first").
#include <utility>

#include "config/problems/kinds.h"
#include "mqtt/broker/session/persistent.h"
#include "mqtt/broker/session/session.h"

namespace skald::session {

Place Session::place_feed() {
  if (own_queue().feeds() >= limits_->max_subscriptions) step_back_feeds();
  queue_->push_feed(++workspace_->last_place);
  return workspace_->last_place;
}

void Session::end_feeds_before(Place place) {
  if (first_feed() == 0 || first_feed() >= place) return;
  queue_->pop_feeds(place);
  queue_->fed_bytes = 0;
  queue_->feed_waits = false;
  pump(workspace_->now_ms);
}

void Session::step_back_feeds() {
  if (first_feed() == 0) return;
  if (queued() > 0) ++counters_->feeds_stepped_back;
  end_feeds_before(UINT64_MAX);
}

/// A feed steps back long before a publisher would wait for this session, or a message be dropped.
/// It first sends something, so that it ends even if the queue is always crowded.
void Session::step_back_if_crowded() {
  if (!is_feed_next() || queued() == 0) return;
  const auto exceeds = [this](std::size_t part) {
    return queued_bytes() > limits_->max_queued_bytes / part ||
           queue_->size(false).messages > limits_->max_queued_messages / part;
  };
  const bool is_crowded =
      queue_->fed_bytes >= quantum_bytes() ? exceeds(8) : queue_->fed_bytes > 0 && exceeds(4);
  const std::size_t held = waiting_bytes();
  const bool is_tight = queue_->is_tight && held > kAlwaysBytes / 4 &&
                        3 * held > queue_->account().room_for(held, false);
  if (!is_tight && !is_crowded) return;
  workspace_->symptoms.add(problem::Kind::retained_overtaken, tenant_, client_id_,
                           "too many live messages have waited behind its retained ones");
  step_back_feeds();
}

bool Session::takes_retained(codec::QoS qos, std::size_t bytes) {
  const bool needs_slot = qos != codec::QoS::at_most_once;
  if (queue_) {
    queue_->feed_waits = false;
    if (queue_->next() != nullptr || nears_share()) return false;
    queue_->behind_ms = 0;  // QoS 0 waits for the feed, not for the client
  }
  if (awaits_rights_) return false;
  if (persistent_ && needs_slot) {
    if (persistent_->out.next() <= persistent_->retained_up_to) return false;
  } else if (output_.size() > limits_->output_max_bytes ||
             !may_write(Source::retained, limits_->output_high_water_bytes)) {
    return false;
  } else if (needs_slot && !may_take_slot(Source::own)) {
    if (first_feed() != 0) queue_->feed_waits = true;
    return false;
  } else if (scheduler_) {
    scheduler_->wrote(Source::retained, bytes);
  }
  if (first_feed() != 0) queue_->fed_bytes += bytes;
  return true;
}

void Session::stored_retained() { persistent_->retained_up_to = last_stored(); }

bool Session::set_feeding(Feeding feeding) {
  return feeding < std::exchange(feeding_, feeding) && std::exchange(waits_for_feed_, false);
}

/// Blocks the client's input if a packet of this type must wait for its feeds.
bool Session::begins_to_wait_for_feed(codec::PacketType type) {
  const bool is_held = type == codec::PacketType::unsubscribe ||
                       (type == codec::PacketType::publish && feeding_ == Feeding::holds_publish);
  if (!is_held || has_input_ended_) return false;
  if (!publish_blocked()) blocked_ms_ = workspace_->now_ms;
  return waits_for_feed_ = true;
}

}  // namespace skald::session
