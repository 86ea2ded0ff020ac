// The socket through which a sink's thread is a client of its own node.
#pragma once

#include <string>

namespace skald::actors {

class NodeSocket {
 public:
  /// Takes over `fd`, which must not block.
  explicit NodeSocket(int fd) : fd_(fd) {}
  NodeSocket(const NodeSocket&) = delete;
  NodeSocket& operator=(const NodeSocket&) = delete;
  ~NodeSocket();

  /// Sends as much of `out` as the socket takes, and removes that.
  void write(std::string& out) const;
  /// Waits until the socket can do one of the two, or for `timeout_ms`. Returns false if the node
  /// has closed it.
  bool wait(bool reads, bool writes, int timeout_ms) const;
  /// Appends up to 64 KiB to `in`. Returns false if there was nothing to read.
  bool read();
  /// Sends the last bytes, and waits briefly for the node to close its end. If we closed first, the
  /// node could get a write error and miss our last acks.
  void hang_up(std::string& out) const;

  /// The bytes that have been read. The owner removes those that it has handled.
  std::string in;

 private:
  const int fd_;
};

}  // namespace skald::actors
