// The one way in. Each publish that may be stored enters here, whatever its origin. It is admitted
// or refused, held until it is retained, and handed out (docs/internals/publish.md).
//
// If the loop cannot tell whether there is room, the publish waits and its publisher is paused: for
// the answers of its queues and sessions, or until measurements have caught up. So one publish of
// each session waits at most, for ReceiverKind::kTimeoutMs.
//
// A part of the loop's broker.
#pragma once

#include <cstdint>
#include <map>

#include "mqtt/broker/publishing/publish_admission.h"

namespace skald::broker {

class Ingress {
 public:
  /// The parts that this class uses; they must outlive it.
  struct Parts {
    PublishAdmission& admission;
    OpenPublishes& open;
    HeldPublishes& held;
    Publishes& publishes;
  };

  Ingress(LoopState& loop, const Parts& parts) : loop_(loop), parts_(parts) {}

  /// The completion may be settled within this call. Returns false if the publish is refused at
  /// once. `publisher` is the session of Publish::session. The caller sends the batches for other
  /// loops (LoopState::send_batches()).
  bool submit(Publish&& publish, session::Session* publisher);
  void tick();

 private:
  struct Waiting {
    Publish publish;
    dispatch::PausePtr pause;
    mqtt::TimeMs until_ms = 0;
    Verdict verdict{};        // the last one
    std::size_t answers = 0;  // still awaited
    bool passes = true;       // no session has answered that it is absent or behind
  };

  void accept(Publish&& publish, session::Session* publisher);
  void copy_birth(const Publish& birth, session::Session& publisher);
  void refuse(Publish& publish, session::Session* publisher, const RefusalRef& why);
  void wait(std::uint64_t id, const Verdict& verdict);
  void judge_again(std::uint64_t id);

  LoopState& loop_;
  const Parts parts_;
  std::map<std::uint64_t, Waiting> waiting_;  // oldest first
  std::uint64_t last_id_ = 0;
};

}  // namespace skald::broker
