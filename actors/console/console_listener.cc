#include "actors/console/console_listener.h"

#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <caf/function_view.hpp>
#include <caf/io/basp_broker.hpp>
#include <caf/io/middleman.hpp>
#include <caf/io/middleman_actor_impl.hpp>
#include <caf/io/network/default_multiplexer.hpp>
#include <caf/io/network/doorman_impl.hpp>
#include <caf/io/network/stream_impl.hpp>
#include <caf/openssl/session.hpp>
#include <caf/scoped_actor.hpp>
#include <exception>
#include <list>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "actors/process/clock.h"

namespace skald::actors {

namespace {

namespace network = caf::io::network;
using Poller = network::default_multiplexer;
using caf::openssl::session_ptr;

constexpr std::uint64_t kSecondUs = 1'000'000;

class ConsoleConnection;

/// The open connections, oldest first.
using Connections = std::list<ConsoleConnection*>;

/// The policy class that CAF uses to read and write a TLS connection.
class Tls {
 public:
  explicit Tls(session_ptr session) : session_(std::move(session)) {}

  network::rw_state read_some(std::size_t& n, int fd, void* to, std::size_t size) {
    return session_->read_some(n, fd, to, size);
  }
  network::rw_state write_some(std::size_t& n, int fd, const void* from, std::size_t size) {
    return session_->write_some(n, fd, from, size);
  }
  bool must_read_more(int fd, std::size_t threshold) {
    return session_->must_read_more(fd, threshold);
  }

 private:
  session_ptr session_;
};

/// One TLS connection to the console port.
class ConsoleConnection final : public caf::io::scribe {
 public:
  ConsoleConnection(Poller& poller, int fd, session_ptr session,
                    std::shared_ptr<Connections> connections)
      : scribe(network::conn_hdl_from_socket(fd)),
        stream_(poller, fd, std::move(session)),
        connections_(std::move(connections)) {
    connections_->push_back(this);
  }
  ~ConsoleConnection() override { connections_->remove(this); }

  bool is_stranger() const { return is_stranger_; }
  /// Shuts the socket down. The poller then notices that the connection has ended.
  void turn_out() {
    is_stranger_ = false;
    ::shutdown(stream_.fd(), SHUT_RDWR);
  }

  /// Marks the peer as authenticated. Data can only arrive after the TLS handshake, in which the
  /// peer had to present our certificate.
  bool consume(caf::execution_unit* unit, const void* data, std::size_t size) override {
    is_stranger_ = false;
    return scribe::consume(unit, data, size);
  }
  void configure_read(caf::io::receive_policy::config config) override {
    stream_.configure_read(config);
    if (std::exchange(is_started_, true)) return;
    stream_.start(this);
    stream_.force_empty_write(this);  // the handshake may have something to write
  }
  void ack_writes(bool enable) override { stream_.ack_writes(enable); }
  std::vector<char>& wr_buf() override { return stream_.wr_buf(); }
  std::vector<char>& rd_buf() override { return stream_.rd_buf(); }
  void flush() override { stream_.flush(this); }
  /// Closes the connection at once. By default, CAF waits for the peer to close it, which would
  /// delay the shutdown of the actor system.
  void graceful_shutdown() override {
    stream_.graceful_shutdown();
    ::shutdown(stream_.fd(), SHUT_RDWR);
    detach(&stream_.backend(), false);
  }
  std::string addr() const override { return "127.0.0.1"; }
  std::uint16_t port() const override { return 0; }
  void add_to_loop() override { stream_.activate(this); }
  void remove_from_loop() override { stream_.passivate(); }

 private:
  network::stream_impl<Tls> stream_;
  std::shared_ptr<Connections> connections_;
  bool is_started_ = false;
  bool is_stranger_ = true;
};

class Doorman final : public network::doorman_impl {
 public:
  Doorman(Poller& poller, int fd, admin::SocketCounters& counters)
      : network::doorman_impl(poller, fd), counters_(counters) {}

  bool new_connection() override {
    if (detached()) return false;
    const int fd = acceptor_.accepted_socket();
    session_ptr session = is_welcome() ? greet(fd) : nullptr;
    if (session == nullptr) {
      ++counters_.displaced;
      ::close(fd);
      return true;
    }
    auto connection = caf::make_counted<ConsoleConnection>(acceptor_.backend(), fd,
                                                           std::move(session), connections_);
    const caf::io::connection_handle handle = connection->hdl();
    parent()->add_scribe(std::move(connection));
    return doorman::new_connection(&acceptor_.backend(), handle);
  }

 private:
  /// Returns true if a new connection may be accepted. Makes room if necessary, by closing the
  /// oldest unauthenticated connection.
  bool is_welcome() {
    const std::uint64_t now_us = Clock::monotonic_us();
    if (now_us - second_us_ > kSecondUs) {
      second_us_ = now_us;
      strangers_ = 0;
    }
    if (++strangers_ > ConsoleListener::kStrangersPerSecond) return false;
    if (connections_->size() < ConsoleListener::kConnectionsMax) return true;
    const auto oldest = std::ranges::find_if(
        *connections_, [](const ConsoleConnection* one) { return one->is_stranger(); });
    if (oldest == connections_->end()) return false;
    ++counters_.displaced;
    (*oldest)->turn_out();
    return true;
  }

  session_ptr greet(int fd) {
    network::nonblocking(fd, true);
    try {
      return caf::openssl::make_session(parent()->system(), fd, true);
    } catch (const std::exception&) {
      return nullptr;  // the certificate cannot be read any more
    }
  }

  admin::SocketCounters& counters_;
  std::shared_ptr<Connections> connections_ = std::make_shared<Connections>();
  std::uint64_t second_us_ = 0;
  std::uint32_t strangers_ = 0;  // connection attempts in the second that began at second_us_
};

class Middleman final : public caf::io::middleman_actor_impl {
 public:
  Middleman(caf::actor_config& config, caf::actor basp, admin::SocketCounters* counters)
      : caf::io::middleman_actor_impl(config, std::move(basp)), counters_(*counters) {}

 protected:
  caf::expected<caf::io::doorman_ptr> open(std::uint16_t port, const char* address,
                                           bool reuse) override {
    auto fd = network::new_tcp_acceptor_impl(port, address, reuse);
    if (!fd) return std::move(fd.error());
    auto& poller = static_cast<Poller&>(system().middleman().backend());
    return caf::make_counted<Doorman>(poller, *fd, counters_);
  }

 private:
  admin::SocketCounters& counters_;
};

}  // namespace

ConsoleListener::ConsoleListener(caf::actor_system& system, admin::SocketCounters& counters)
    : system_(system) {
  const caf::actor basp = system.middleman().named_broker<caf::io::basp_broker>(caf::atom("BASP"));
  middleman_ = caf::actor_cast<caf::strong_actor_ptr>(
      system.spawn<Middleman, caf::detached + caf::hidden>(basp, &counters));
}

ConsoleListener::~ConsoleListener() {
  caf::scoped_actor self(system_, true);
  self->send_exit(middleman_, caf::exit_reason::kill);
  self->wait_for(caf::actor_cast<caf::actor>(middleman_));
}

Result<std::uint16_t> ConsoleListener::open(const caf::actor& actor) {
  auto ask = caf::make_function_view(caf::actor_cast<caf::io::middleman_actor>(middleman_));
  auto port =
      ask(caf::publish_atom::value, std::uint16_t{0}, caf::actor_cast<caf::strong_actor_ptr>(actor),
          std::set<std::string>(), std::string("127.0.0.1"), true);
  if (!port) return Error{"no port for the console: " + system_.render(port.error())};
  return *port;
}

}  // namespace skald::actors
