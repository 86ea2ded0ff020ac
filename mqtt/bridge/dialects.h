// Finds the newest way of speaking MQTT that the other broker takes.
//
// Pure. The dialects are tried in rounds, from the newest on. A broker may refuse one in any way:
// with a CONNACK of another version, by closing, or by silence. But a proxy whose broker is down
// closes, too, and an older dialect loses properties and RETAIN. So only a CONNACK rules a dialect
// out. After any other failure the newer dialect gets another try, when the older one has shown
// that the broker is there.
#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "config/options.h"
#include "mqtt/codec/types.h"

namespace skald::bridge {

/// A way to speak with the other broker.
struct Dialect {
  codec::Version version = codec::Version::v5;
  /// Tells a 3.1.1 broker that this is a bridge: it sends nothing back that came from the bridge,
  /// and leaves RETAIN as it was. Brokers other than Mosquitto and Skald may refuse it.
  bool bridge_bit = false;
};

class Dialects {
 public:
  explicit Dialects(config::BridgeProtocol protocol);

  /// For the next CONNECT, and for the connection that it begins.
  const Dialect& current() const { return all_[at_]; }

  /// The CONNECT has failed; `ruled_out`: the broker has said that it does not speak this dialect.
  /// True: an older one is to be tried at once. False: the round is over.
  bool failed(bool ruled_out);
  /// The broker has accepted the CONNECT. False: leave, and try the newer dialects again.
  bool accepted();
  /// The next CONNECT begins a round.
  void rewind() { at_ = first_; }
  /// The next CONNECT may reach another broker.
  void forget();

 private:
  std::vector<Dialect> all_;  // from the newest on
  std::size_t first_ = 0;     // those before it are ruled out
  std::size_t at_ = 0;
  std::optional<std::size_t> last_accepted_;
};

}  // namespace skald::bridge
