// The byte stream of one of the node's own clients, and the shell that makes such streams.
//
// Use both on one thread. actors/client/own_streams.h implements them with socket pairs.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

namespace skald::client {

/// No call blocks. The destructor closes the connection.
class Stream {
 public:
  virtual ~Stream() = default;

  virtual bool is_open() const = 0;
  /// Why it is no longer open.
  virtual const std::string& why() const = 0;
  /// Appends the input that has arrived.
  virtual void read(std::string& in) = 0;
  /// Takes the bytes of `out`, unless some of an earlier call are still unsent().
  virtual void write(std::string& out) = 0;
  virtual std::size_t unsent() const = 0;
  /// Sets whether input causes an event. Call it after each write().
  virtual void watch(bool reading) = 0;
};

class Streams {
 public:
  /// Connects to the local node, as an operator in this tenant. `on_event` is called when the
  /// stream has input, has room, or has ended; but never from a call of the stream.
  virtual std::unique_ptr<Stream> connect(const std::string& tenant,
                                          std::function<void()> on_event) = 0;
  virtual std::uint64_t monotonic_ms() const = 0;

 protected:
  ~Streams() = default;
};

}  // namespace skald::client
