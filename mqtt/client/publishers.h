// Runs a Publisher for each tenant that operators publish to, each over an MQTT connection
// to the local node. Use it on one loop only.
#pragma once

#include <list>
#include <map>
#include <string>
#include <vector>

#include "mqtt/client/publisher.h"
#include "mqtt/client/stream.h"

namespace skald::client {

class Publishers {
 public:
  explicit Publishers(Streams& streams) : streams_(streams) {}

  /// See Publisher::add(). `done` may be called before this returns.
  void publish(const std::string& tenant, std::vector<Publisher::Message> messages, bool lingers,
               Publisher::Done done);
  /// Call about once a second.
  void tick();
  /// Closes all connections. Their open requests get no answer.
  void close() {
    newest_.clear();
    links_.clear();
  }

 private:
  struct Link {
    void on_event();
    void write();

    Publisher publisher;
    std::unique_ptr<Stream> stream;
    std::string in;
    std::uint64_t ending_ticks = 0;
  };

  Streams& streams_;
  std::list<Link> links_;                // also those that are ending
  std::map<std::string, Link*> newest_;  // by tenant
};

}  // namespace skald::client
