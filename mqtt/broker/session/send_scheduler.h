// Decides which source of messages may use a client's send window and its output buffer next
// (docs/internals/delivery.md, "Sources take turns").
//
// * The window [MQTT-4.9.0-2]: the sources that wait have equal shares of it. One that has nothing
//   in flight gets a free slot before any source that has sent more recently. So even a window of
//   1 goes round.
// * The output: a source that finds it full waits until those bytes have left. It may then write
//   one quantum, even if other sources have filled the output again.
//
// A pure value, owned by the Session. A session has none until a second source sends, or a source
// finds the output full.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

#include "mqtt/broker/session/delivery.h"

namespace skald::session {

class SendScheduler {
 public:
  /// The present state of the session's window, in messages.
  struct Window {
    std::size_t open = 0;
    std::size_t free = 0;
    bool own_wait = false;  ///< messages of Source::own wait for a slot
  };

  bool may_take_slot(Source source, const Window& window) const {
    const unsigned waiting = waiting_ | (window.own_wait ? bit_of(Source::own) : 0U);
    return window.free > 0 &&
           ((waiting & ~bit_of(source)) == 0 || has_turn(source, waiting, window));
  }
  /// Slots stay free for a source that waits. So its owner must offer it each slot that it may
  /// take, and end the wait first.
  void set_waiting(Source source, bool waits) {
    waiting_ = waits ? waiting_ | bit_of(source) : waiting_ & ~bit_of(source);
  }
  bool is_waiting(Source source) const { return (waiting_ & bit_of(source)) != 0; }
  bool has_waiting() const { return waiting_ != 0; }
  void took_slot(Source source) {
    of(source).last_turn = ++turns_;
    if (source != Source::own) ++of(source).in_flight;
  }
  /// For these two, `source` must not be Source::own, which has the rest of the open slots.
  void released_slot(Source source) { --of(source).in_flight; }
  std::size_t in_flight(Source source) const { return of(source).in_flight; }

  /// For a source that finds `output_bytes` too many. True if its turn has come all the same.
  bool may_write(Source source, std::size_t output_bytes, std::size_t quantum_bytes);
  void wrote(Source source, std::size_t bytes) {
    State& state = of(source);
    state.quantum = state.ahead > 0 || bytes >= state.quantum ? 0 : state.quantum - bytes;
  }
  /// The socket has taken `bytes` of the output.
  void drained(std::size_t bytes);

 private:
  struct State {
    std::uint64_t last_turn = 0;
    std::size_t in_flight = 0;
    std::size_t ahead = 0;    // bytes of output that must leave before its turn
    std::size_t quantum = 0;  // bytes that it may write then; 0: it awaits no turn
  };

  State& of(Source source) { return states_[static_cast<std::size_t>(source)]; }
  const State& of(Source source) const { return states_[static_cast<std::size_t>(source)]; }
  bool has_turn(Source source, unsigned waiting, const Window& window) const;

  std::array<State, kSources> states_{};
  std::uint64_t turns_ = 0;
  unsigned waiting_ = 0;
};

}  // namespace skald::session
