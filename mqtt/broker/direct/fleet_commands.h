// Sends one direct message to many clients at a rate, or cancels it (docs/guides/commands.md).
//
// A part of the loop's broker. One call works for up to two seconds, and its caller comes again for
// the rest. The receipts are the only state, so any node can go on, and a repeat sends nothing
// twice.
//
// A cancel first gives inbox::kWholeFleet a receipt. A call that sends looks for that before and
// after its work, and takes back its own messages, which the cancel may have missed.
//
// Bounds: the API and the socket limit the calls. Each has about 1 MiB of messages under way.
#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <string>
#include <vector>

#include "mqtt/broker/direct/receipt_calls.h"

namespace skald::broker {

class FleetCommands {
 public:
  struct Order {
    std::string tenant;
    std::vector<std::string> clients;
    ReceiptCalls::Message message;  ///< `%c` in its topics stands for the client id
    std::uint64_t rate = 0;         ///< clients per second; 0 cancels the message instead
  };
  /// For the first `handled` clients.
  struct Counts {
    std::size_t handled = 0;
    std::uint64_t done = 0;
    std::uint64_t repeated = 0;        ///< an earlier message has arrived, or still may
    std::uint64_t unacknowledged = 0;  ///< of those
  };
  using Done = std::function<void(Result<Counts>)>;

  FleetCommands(LoopState& loop, ReceiptCalls& calls) : loop_(loop), calls_(calls) {}

  void run(Order order, Done done);
  void tick();
  bool empty() const { return jobs_.empty(); }

 private:
  struct Job {
    Order order;
    Done done;
    mqtt::TimeMs began_ms = 0;
    Counts counts{};
    std::size_t open = 0;  // calls of ReceiptCalls
    enum class Stage : std::uint8_t { first_look, clients, last_look } stage = Stage::first_look;
    bool is_cancelled = false;
    Status status{};
  };

  ReceiptCalls::Done heard_by(Job& job, std::function<void(const inbox::ReceiptAnswer&)> take);
  void look(Job& job);
  bool has_more(const Job& job) const;
  bool is_early(const Job& job) const;
  void call_clients(Job& job);
  bool is_over(Job& job);

  LoopState& loop_;
  ReceiptCalls& calls_;
  std::list<Job> jobs_;
};

}  // namespace skald::broker
