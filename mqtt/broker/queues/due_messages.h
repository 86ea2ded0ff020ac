// Publishes delayed messages that are due, by the rules of a client's publishes: each needs its
// admission, and receivers that are behind pause the others. For that, each tenant's messages have
// a session without a connection as their publisher (Session::stand_in()).
//
// A part of the loop's broker. It loses nothing by forgetting a message, whose claim stays open.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "mqtt/broker/publishing/publish_admission.h"

namespace skald::broker {

class DueMessages {
 public:
  /// Gets Outcome::done, or Outcome::rejected if nobody has the message for lack of room. Absent:
  /// it was not published within ReceiverKind::kTimeoutMs, so its queue may have another leader.
  using Told = std::function<void(std::optional<queue::Outcome>)>;

  /// All arguments must outlive this object.
  DueMessages(LoopState& loop, PublishAdmission& admission, HeldPublishes& held)
      : loop_(loop), admission_(admission), held_(held) {}

  /// `stored` is the message as its queue has it, and `lowest` the lowest claim that is open. Call
  /// go_on() after the last one.
  void add(mqtt::PublicationView stored, std::uint64_t claim, std::uint64_t lowest, Told told);
  /// Publishes as many as may go now. Call it also when a stand-in is no longer paused.
  void go_on();
  void tick();
  bool empty() const { return publishers_.empty(); }

 private:
  struct Due {
    mqtt::PublicationRef message;
    QueueAppends::Author author;
    std::uint64_t lowest = 0;
    mqtt::TimeMs until_ms = 0;
    Told told;
  };
  struct Publisher {
    explicit Publisher(session::Workspace& workspace) : session(workspace) {}

    session::Session session;
    std::deque<Due> due;
    bool awaits_admission = false;  // for the first of `due`
    mqtt::TimeMs used_ms = 0;
  };

  void go_on(Publisher& publisher);
  void publish_first(Publisher& publisher, bool is_admitted);

  LoopState& loop_;
  PublishAdmission& admission_;
  HeldPublishes& held_;
  std::map<std::string, Publisher> publishers_;                   // by tenant
  std::map<std::uint64_t, std::function<void(bool)>> under_way_;  // see DelayedPublish
  std::uint64_t last_number_ = 0;
};

}  // namespace skald::broker
