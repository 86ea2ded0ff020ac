#include "mqtt/state/inbox/arrival.h"

namespace skald::inbox {

Arrival::Next Arrival::ask() {
  stage_ = Stage::asking;
  is_gone_ = is_settled_ = false;
  return Next::attach;
}

Arrival::Next Arrival::enter() {
  stage_ = Stage::entered;
  return Next::enter;
}

Arrival::Next Arrival::wait_in(Stage stage) {
  stage_ = stage;
  return Next::wait;
}

Arrival::Next Arrival::attached(const OperationResult& result) {
  if (result.result == Result::occupied) {
    displaces_ = true;
    return late_ || lapsed_ || is_gone_ ? ask() : wait_in(Stage::occupied);
  }
  return late_ || is_settled_ || !result.unsettled ? enter() : wait_in(Stage::unsettled);
}

Arrival::Next Arrival::previous_gone() {
  is_gone_ |= stage_ == Stage::asking;
  return stage_ == Stage::occupied ? ask() : Next::wait;
}

Arrival::Next Arrival::previous_lapsed() {
  lapsed_ = true;
  return stage_ == Stage::occupied ? ask() : Next::wait;
}

Arrival::Next Arrival::settled() {
  is_settled_ |= stage_ == Stage::asking;
  return stage_ == Stage::unsettled ? enter() : Next::wait;
}

Arrival::Next Arrival::tick(mqtt::TimeMs now_ms) {
  if (late_ || now_ms < deadline_ms_) return Next::wait;
  late_ = true;
  if (stage_ == Stage::occupied) return ask();
  return stage_ == Stage::unsettled ? enter() : Next::wait;
}

}  // namespace skald::inbox
