#include "mqtt/state/stream/cursor.h"

#include <utility>

#include "mqtt/protocol/publication_codec.h"
#include "mqtt/state/stream/guards.h"

namespace skald::stream {

void Cursor::hear(Fetched fetched) {
  is_asked = false;
  if (std::exchange(ignores_answer_, false) && SKALD_GUARD(Guard::kDroppedFetchedAgain)) return;
  is_postponed = fetched.result == Fetched::Result::failed;
  if (is_postponed) return;
  window_ = fetched.rest;
  was_overtaken_ |= fetched.was_overtaken;
  needs_ = fetched.needs;
  needs_ms_ = fetched.needs_ms;
  state_ = fetched.result == Fetched::Result::beyond ? State::beyond
           : fetched.at_end                          ? State::at_end
                                                     : State::behind;
  if (fetched.messages.empty()) return;
  buffer_ = empty() ? std::move(fetched.messages) : buffer_.substr(front_at_) + fetched.messages;
  at_ = 0;
  pop();
}

void Cursor::pop() {
  Reader reader(std::string_view(buffer_).substr(front_at_ = at_));
  offset_ = reader.varint();
  if (mqtt::read_publication(reader, front_)) {
    stamp_ = queue::take_stamp(front_);
    at_ = buffer_.size() - reader.rest().size();
    return;
  }
  std::string().swap(buffer_);
  front_at_ = at_ = 0;
}

void Cursor::drop() {
  ignores_answer_ = is_asked;
  if (empty()) return;
  window_.start_at(position(), backward_);
  state_ = State::behind;
  needs_ = 0;
  at_ = buffer_.size();
  pop();
}

Offset Cursor::position() const {
  if (backward_) return empty() ? window_.to.offset : offset_ + 1;
  return empty() ? window_.from.offset : offset_;
}

}  // namespace skald::stream
