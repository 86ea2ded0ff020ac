// The byte stream of a client's connection, as ConnectionActor sees it.
//
// Plain TCP uses the socket directly, without a buffer or a virtual call. Every other protocol is a
// Layer between the socket and the session, called once for each read or write of a burst. The
// connection actor owns the socket's events, and follows four rules:
//
// - After read(), it checks has_output(), because a layer may have its own reply to send (a TLS
//   handshake, a pong). If so, it waits until the socket is writable and calls write().
// - It checks has_input() before it waits for the socket, because bytes that a layer has already
//   decrypted raise no event.
// - After write() returns `waiting`, it waits until the socket is writable and calls write() again,
//   even with nothing to send, because a layer may hold unsent bytes.
// - A write never waits for a read. A layer does its handshake in read(), and the broker sends
//   nothing before it has read a CONNECT.
#pragma once

#include <sys/uio.h>

#include <cstddef>
#include <cstdint>
#include <memory>

#include "actors/net/peer.h"

namespace skald::actors::net {

/// The result of one read or write.
struct Io {
  enum class Status : std::uint8_t {
    done,     // `size` bytes were moved; another call may move more
    waiting,  // `size` bytes were moved; continue at the socket's next event
    ended,    // read() only: the client has closed its side
    failed,   // the connection is broken
  };
  Status status = Status::done;
  std::size_t size = 0;

  bool is_over() const { return status == Status::ended || status == Status::failed; }
};

/// A protocol between the socket and MQTT.
class Layer {
 public:
  virtual ~Layer() = default;

  /// See Transport's functions of the same names.
  virtual Io read(char* at, std::size_t size) = 0;
  virtual Io write(const iovec* pieces, std::size_t count) = 0;
  virtual bool has_input() const = 0;
  virtual bool has_output() const = 0;
  virtual void introduce(Introduction& client) const = 0;
  virtual const char* failure() const = 0;
  /// Sends the protocol's closing message, as far as the socket accepts it at once.
  virtual void say_goodbye() = 0;
};

class Transport {
 public:
  /// Takes over the socket, which must be non-blocking. If `layer` is null, the socket is read and
  /// written directly.
  explicit Transport(int fd, std::unique_ptr<Layer> layer = nullptr);

  int fd() const { return fd_; }

  /// Reads up to `size` bytes from the client.
  Io read(char* at, std::size_t size);
  /// Sends the pieces in order. The caller must pass any unsent bytes again.
  Io write(const iovec* pieces, std::size_t count);

  /// True if a layer has buffered input for read(), even if the socket has none.
  bool has_input() const { return layer_ != nullptr && layer_->has_input(); }
  /// True if a layer has buffered output that the socket has not taken yet.
  bool has_output() const { return layer_ != nullptr && layer_->has_output(); }

  /// Adds the facts that the layers have learnt about the client. Call it once CONNECT has arrived.
  void introduce(Introduction& client) const {
    if (layer_ != nullptr) layer_->introduce(client);
  }
  /// True if the client has closed its side, and all its input has been read.
  bool has_ended() const;
  /// The reason why a layer has aborted the connection; empty if none has.
  const char* failure() const { return layer_ == nullptr ? "" : layer_->failure(); }
  /// Lets the layers send their closing messages, if that is possible without blocking.
  void say_goodbye() {
    if (layer_ != nullptr) layer_->say_goodbye();
  }

  /// Sends a TCP ACK now, which the kernel would otherwise delay by 40 ms. A client that writes a
  /// packet in pieces waits for this ACK before it sends the next piece (Nagle's algorithm).
  void acknowledge();
  /// Enables TCP keepalive, for cases where nothing else would detect a vanished client.
  void probe_when_idle();
  /// If the client speaks plain TCP without window scaling, as lwIP does by default, keeps the
  /// kernel from merging any later writes, and returns true.
  bool separate_segments();
  /// The maximum segment size; 0 unless separate_segments() has returned true.
  std::size_t segment_bytes() const { return segment_bytes_; }
  /// Shuts down the sending side. The client may still send.
  void end_output();
  /// Closes the socket and frees the layer. The destructor does not close the socket, because it
  /// may run on any thread.
  void close();

 private:
  std::unique_ptr<Layer> layer_;
  int fd_;
  std::uint32_t segment_bytes_ = 0;
};

}  // namespace skald::actors::net
