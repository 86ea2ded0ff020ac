// One thread of the load generator. It serves its connections in an edge-triggered epoll loop. The
// connections share large buffers, so that a message costs only a few tens of nanoseconds apart
// from system calls.
//
// Reading has priority over writing: a turn of the loop that has read a lot publishes nothing. So
// receivers never fall behind because their own process is busy sending.
#pragma once

#include <sys/socket.h>

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "tools/bench/control.h"
#include "tools/bench/frames.h"
#include "tools/bench/histogram.h"
#include "tools/bench/options.h"
#include "tools/bench/payload.h"
#include "tools/bench/plan.h"
#include "tools/bench/publisher.h"
#include "tools/bench/receiver.h"

namespace skald::bench {

/// The address of the broker, and the local addresses to connect from.
struct Addresses {
  sockaddr_storage broker{};
  socklen_t broker_size = 0;
  std::vector<sockaddr_storage> sources;
};

class Worker {
 public:
  /// Creates the worker with the number `index`, which runs the clients that the plan assigns to
  /// it. All referenced objects must outlive the worker.
  Worker(const Options& options, const Plan& plan, const PayloadFormat& format,
         const Addresses& addresses, Control& control, std::uint32_t index);
  ~Worker();
  Worker(const Worker&) = delete;
  Worker& operator=(const Worker&) = delete;

  /// The thread's body; returns after Phase::stop.
  void run();

  // The following results are valid after run() has returned.
  const std::vector<std::unique_ptr<Publisher>>& publishers() const { return publishers_; }
  /// The receivers, indexed like Plan::receivers. Those of other workers are null.
  const std::vector<std::unique_ptr<Receiver>>& receivers() const { return receivers_; }
  /// Deliveries to each client that has a receiver, in the plan's order.
  std::vector<std::uint64_t> deliveries_by_client() const;
  const Histogram& delivery_latency() const { return delivery_latency_; }
  const Histogram& ack_latency() const { return ack_latency_; }
  const Histogram& connect_latency() const { return connect_latency_; }

 private:
  enum class State : std::uint8_t { unopened, opening, connecting, subscribing, ready, closed };

  struct Client {
    const ClientPlan* plan = nullptr;
    int fd = -1;
    State state = State::unopened;
    bool writable = false;
    bool ending = false;       // the broker has closed its side, so read until EOF
    bool in_readable = false;  // listed in readable_
    bool in_sendable = false;  // listed in sendable_
    Publisher* publisher = nullptr;
    Receiver* receiver = nullptr;
    std::int64_t opened_ns = 0;
    std::int64_t last_sent_ns = 0;
    std::uint64_t delivered = 0;
    std::uint32_t more_sent = 0;  // extra filters sent so far (see ClientPlan::more)
    std::uint32_t more_acked = 0;
    std::uint32_t left = 0;            // number of times the client has left in order to reconnect
    std::string out;                   // output that the kernel has not accepted yet
    std::string partial;               // the start of an incomplete frame
    std::vector<std::string> aliases;  // the topics of the broker's aliases, indexed by alias - 1
  };

  // The loop.
  void enter(Phase phase);
  void wait();
  void read_round();
  void write_round();
  void make_due();
  void ping_idle();

  // Connections.
  void open_more();
  void open(Client& client);
  void on_opened(Client& client);
  void on_connack(Client& client, std::string_view body);
  void on_suback(Client& client, std::string_view body);
  void subscribe_more(Client& client);
  void settle_down(Client& client);
  void become_ready(Client& client);
  void fail(Client& client, const std::string& why);
  void shut(Client& client);

  // Traffic.
  void read(Client& client);
  std::size_t parse(Client& client, const char* begin, const char* end);
  void on_publish(Client& client, std::uint8_t first, std::string_view body);
  bool resolve_alias(Client& client, IncomingPublish& publish);
  void on_other(Client& client, std::uint8_t first, std::string_view body);
  void on_ack(Client& client, codec::PacketType type, std::string_view body);
  void list_readable(Client& client);
  void list_sendable(Client& client);
  std::size_t send_to(Client& client);

  bool publishing() const { return phase_ == Phase::warm_up || phase_ == Phase::measure; }

  const Options& options_;
  const Plan& plan_;
  const PayloadFormat& format_;
  const Addresses& addresses_;
  Control& control_;
  const std::uint32_t index_;

  int epoll_fd_ = -1;
  Phase phase_ = Phase::connect;
  std::int64_t now_ns_ = 0;
  Totals totals_{};
  std::vector<Client> clients_;
  std::vector<std::unique_ptr<Publisher>> publishers_;
  std::vector<Client*> publishing_clients_;  // the client of each entry in publishers_
  std::vector<std::unique_ptr<Receiver>> receivers_;
  std::uint8_t expected_qos_ = 0;

  std::vector<Client*> readable_;
  std::vector<Client*> sendable_;
  std::vector<Client*> turn_;  // the clients being served, taken from readable_ or sendable_
  std::vector<char> in_;
  std::vector<char> out_;
  std::size_t read_this_turn_ = 0;

  std::size_t next_open_ = 0;
  std::uint32_t opening_ = 0;
  std::int64_t first_open_ns_ = 0;
  std::int64_t next_ping_ns_ = 0;
  bool started_ = false;  // publishing has begun
  Pace pace_;
  std::size_t due_cursor_ = 0;   // the publisher whose message is due next
  std::uint64_t due_round_ = 0;  // the sequence of the message that is due next

  Histogram delivery_latency_;
  Histogram ack_latency_;
  Histogram connect_latency_;
};

}  // namespace skald::bench
