// Finds the newest MQTT dialect that the other broker accepts.
//
// Dialects (protocol versions) are tried from newest to oldest. A broker may refuse one with a
// CONNACK, by closing the connection, or by not answering. The last two also happen when the broker
// is simply down, and a needless downgrade would lose properties and RETAIN. So only a CONNACK
// rules a dialect out. After any other failure, the newer dialect gets a second try once an older
// one has connected.
#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "config/options.h"
#include "mqtt/protocol/codec/types.h"

namespace skald::bridge {

/// A protocol variant for the connection to the other broker.
struct Dialect {
  codec::Version version = codec::Version::v5;
  /// Tells a 3.1.1 broker that this client is a bridge. The broker then does not echo the bridge's
  /// messages, and preserves RETAIN. Brokers other than Mosquitto and Skald may refuse the bit.
  bool bridge_bit = false;
};

class Dialects {
 public:
  explicit Dialects(config::BridgeProtocol protocol);

  /// The dialect of the next CONNECT, and of the connection that it begins.
  const Dialect& current() const { return all_[at_]; }

  /// Call this when the CONNECT has failed. `ruled_out`: the broker has rejected the dialect
  /// explicitly. Returns true if an older dialect should be tried at once, and false if none is
  /// left.
  bool failed(bool ruled_out);
  /// Call this when the broker has accepted the CONNECT. If it returns false, disconnect and try
  /// the newer dialects again.
  bool accepted();
  /// Makes the next CONNECT start over with the newest dialect that is not ruled out.
  void rewind() { at_ = first_; }
  /// Forgets which dialects are ruled out, because the next CONNECT may reach another broker.
  void forget();

 private:
  std::vector<Dialect> all_;  // newest first
  std::size_t first_ = 0;     // dialects before this index are ruled out
  std::size_t at_ = 0;
  std::optional<std::size_t> last_accepted_;
};

}  // namespace skald::bridge
