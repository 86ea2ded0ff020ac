// Runs a client::Publisher for each tenant that operators publish to, each over an MQTT connection
// to the local node. Use it on one loop only.
#pragma once

#include <list>
#include <map>
#include <string>
#include <vector>

#include "actors/client/client_stream.h"
#include "mqtt/client/publisher.h"

namespace skald::actors {

class Publishers {
 public:
  explicit Publishers(event_base* base) : base_(base) {}

  /// See client::Publisher::add(). `done` may be called before this returns.
  void publish(const caf::actor& acceptor, const std::string& tenant,
               std::vector<client::Publisher::Message> messages, bool lingers,
               client::Publisher::Done done);
  /// Call about once a second.
  void tick();

 private:
  struct Link {
    explicit Link(event_base* base) : stream(base, [this] { on_event(); }) {}
    void on_event();
    void write();

    client::Publisher publisher;
    ClientStream stream;
    std::string in;
    std::uint64_t ending_ticks = 0;
  };

  event_base* const base_;
  std::list<Link> links_;                // also those that are ending
  std::map<std::string, Link*> newest_;  // by tenant
};

}  // namespace skald::actors
