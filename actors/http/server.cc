#include "actors/http/server.h"

#include <event2/buffer.h>
#include <event2/bufferevent.h>
#include <event2/bufferevent_ssl.h>
#include <openssl/err.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <boost/asio/buffer.hpp>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/status.hpp>
#include <boost/beast/http/string_body.hpp>
#include <cerrno>
#include <utility>

#include "config/base/assert.h"

namespace skald::actors::http {

namespace beast = boost::beast::http;

namespace {

Response plain(int status, const char* words) {
  return {.status = status, .text = std::make_shared<const std::string>(words)};
}

/// The response to an oversized or malformed request.
Response refusal(const boost::system::error_code& error) {
  if (error == beast::error::header_limit)
    return plain(431, "the head of the request is too large\n");
  if (error == beast::error::body_limit)
    return plain(413, "the body of the request is too large\n");
  return plain(400, "no HTTP/1.1 request\n");
}

/// Sends the TLS alert close_notify, without which a client treats the close as an error.
void say_goodbye(bufferevent* events) {
  SSL* const tls = bufferevent_openssl_get_ssl(events);
  if (tls == nullptr || SSL_is_init_finished(tls) == 0) return;
  ERR_clear_error();
  SSL_shutdown(tls);
  ERR_clear_error();
}

}  // namespace

/// A connection from accept to close. Except for streams, no input is read while a response is
/// prepared or written.
struct Server::Connection {
  Server* owner = nullptr;
  std::uint64_t number = 0;
  int fd = -1;
  event* first_byte = nullptr;    // waits for the first byte, to detect TLS
  bufferevent* events = nullptr;  // used after the first byte; owns the socket
  event* deadline = nullptr;
  net::Peer peer;
  beast::request_parser<beast::string_body> parser;
  bool told_to_go_on = false;
  bool trusted = false;
  bool is_head = false;
  bool answered = false;               // the response is in the output buffer
  bool closing = false;                // the response is sent, and we wait for the peer to close
  std::function<void()> stream_ended;  // called when the stream ends; unset if not a stream

  ~Connection() {
    event_free(first_byte);
    event_free(deadline);
    if (events == nullptr) {
      ::close(fd);
    } else {
      bufferevent_free(events);
    }
    if (stream_ended) stream_ended();
  }

  static void on_first_byte(evutil_socket_t, short, void* self) noexcept {
    auto* connection = static_cast<Connection*>(self);
    connection->owner->begin(*connection);
  }
  static void on_read(bufferevent*, void* self) noexcept {
    auto* connection = static_cast<Connection*>(self);
    connection->owner->read(*connection);
  }
  /// Called when all output is written. Lets the peer close first, because closing with unread
  /// input could lose the response.
  static void on_written(bufferevent* events, void* self) noexcept {
    auto* connection = static_cast<Connection*>(self);
    if (connection->stream_ended) evtimer_add(connection->deadline, &kAnswerTimeout);
    if (!connection->answered || std::exchange(connection->closing, true)) return;
    say_goodbye(events);
    shutdown(bufferevent_getfd(events), SHUT_WR);
    bufferevent_enable(events, EV_READ);
  }
  static void on_end(bufferevent*, short what, void* self) noexcept {
    if ((what & BEV_EVENT_CONNECTED) != 0) return;  // the handshake is over
    auto* connection = static_cast<Connection*>(self);
    connection->owner->close(connection->number);
  }
  static void on_deadline(evutil_socket_t, short, void* self) noexcept {
    auto* connection = static_cast<Connection*>(self);
    if (!connection->closing) ++connection->owner->counters_.timeouts;
    connection->owner->close(connection->number);
  }
};

Server::Server(event_base* base, net::ListeningSocket socket, Asked asked)
    : base_(base),
      asked_(std::move(asked)),
      socket_(std::move(socket)),
      accept_event_(event_new(base, socket_.fd, EV_READ | EV_PERSIST, &Server::on_accept, this)) {
  SKALD_ASSERT(accept_event_ != nullptr);
  tick();
}

Server::~Server() {
  connections_.clear();
  event_free(accept_event_);
  ::close(socket_.fd);
}

void Server::tick() { event_add(accept_event_, nullptr); }

void Server::on_accept(evutil_socket_t listener, short, void* self) noexcept {
  auto& server = *static_cast<Server*>(self);
  for (int i = 0; i < kAcceptsAtOnce; ++i) {
    sockaddr_storage from{};
    socklen_t size = sizeof from;
    const int fd =
        accept4(listener, reinterpret_cast<sockaddr*>(&from), &size, SOCK_NONBLOCK | SOCK_CLOEXEC);
    if (fd >= 0) {
      server.add(fd, net::peer_of(from));
    } else {
      const bool nobody = errno == EAGAIN || errno == ECONNABORTED || errno == EINTR;
      // Out of descriptors or memory: pause until the next tick.
      if (!nobody) event_del(server.accept_event_);
      return;
    }
  }
}

/// At the connection limit, finds the address with the most unauthenticated connections, and closes
/// the oldest of them. So a flood from one address evicts only its own connections.
void Server::make_room() {
  if (connections_.size() < kConnectionsMax) return;
  ++counters_.displaced;
  std::map<std::string_view, std::size_t> strangers;
  for (const auto& [_, one] : connections_) strangers[one->peer.address] += one->trusted ? 0 : 1;
  std::uint64_t victim = connections_.begin()->first;
  std::size_t most = 0;
  for (const auto& [number, one] : connections_) {
    const std::size_t count = one->trusted ? 0 : strangers[one->peer.address];
    if (count <= most) continue;
    most = count;
    victim = number;
  }
  close(victim);
}

void Server::add(int fd, net::Peer peer) {
  make_room();
  auto& connection = *connections_.emplace(++last_, std::make_unique<Connection>()).first->second;
  connection.owner = this;
  connection.number = last_;
  connection.parser.header_limit(kHeadMax);
  connection.parser.body_limit(kBodyMax);
  connection.parser.eager(true);
  connection.fd = fd;
  connection.peer = std::move(peer);
  connection.first_byte = event_new(base_, fd, EV_READ, &Connection::on_first_byte, &connection);
  connection.deadline = evtimer_new(base_, &Connection::on_deadline, &connection);
  SKALD_ASSERT(connection.first_byte != nullptr && connection.deadline != nullptr);
  event_add(connection.first_byte, nullptr);
  evtimer_add(connection.deadline, &kTimeout);
}

void Server::begin(Connection& connection) {
  constexpr char kHandshake = 0x16;
  char first = 0;
  recv(connection.fd, &first, 1, MSG_PEEK | MSG_DONTWAIT);
  if (const auto certificates = socket_.listener->context(); certificates && first == kHandshake) {
    SSL* const tls = SSL_new(certificates.get());
    SKALD_ASSERT(tls != nullptr);  // fails only when out of memory
    connection.events = bufferevent_openssl_socket_new(
        base_, connection.fd, tls, BUFFEREVENT_SSL_ACCEPTING, BEV_OPT_CLOSE_ON_FREE);
  } else {
    connection.events = bufferevent_socket_new(base_, connection.fd, BEV_OPT_CLOSE_ON_FREE);
  }
  SKALD_ASSERT(connection.events != nullptr);
  bufferevent_setcb(connection.events, &Connection::on_read, &Connection::on_written,
                    &Connection::on_end, &connection);
  bufferevent_setwatermark(connection.events, EV_READ, 0, 2 * kHeadMax);
  bufferevent_enable(connection.events, EV_READ);
}

void Server::read(Connection& connection) {
  evbuffer* input = bufferevent_get_input(connection.events);
  const std::size_t size = evbuffer_get_length(input);
  if (connection.closing || connection.stream_ended) {
    evbuffer_drain(input, size);
    return;
  }
  boost::system::error_code error;
  const std::size_t used =
      connection.parser.put(boost::asio::const_buffer(evbuffer_pullup(input, -1), size), error);
  evbuffer_drain(input, used);
  const auto& message = connection.parser.get();
  if (error == beast::error::need_more || (!error && !connection.parser.is_done())) {
    // Send "100 Continue" if the request has an Expect header. Without that reply, curl waits a
    // second before it sends a large body.
    const bool waits = connection.parser.is_header_done() && message[beast::field::expect] != "";
    if (waits && !std::exchange(connection.told_to_go_on, true)) {
      evbuffer_add_printf(bufferevent_get_output(connection.events),
                          "HTTP/1.1 100 Continue\r\n\r\n");
    }
    return;
  }
  bufferevent_disable(connection.events, EV_READ);
  if (!error) return requested(connection);
  ++counters_.refused;
  send(connection, refusal(error));
}

void Server::requested(Connection& connection) {
  auto message = connection.parser.release();
  ++counters_.requests;
  const auto text = [](auto view) { return std::string(view.data(), view.size()); };
  const std::string target = text(message.target());
  const std::size_t end = std::min(target.find('?'), target.size());
  Request request;
  request.method = text(message.method_string());
  request.path = target.substr(0, end);
  request.query = target.substr(std::min(end + 1, target.size()));
  request.authorization = text(message[beast::field::authorization]);
  request.content_type = text(message[beast::field::content_type]);
  request.body = std::move(message.body());
  request.from = connection.peer.address;
  connection.is_head = request.method == "HEAD";
  evtimer_add(connection.deadline, &kAnswerTimeout);
  const bool in_clear = bufferevent_openssl_get_ssl(connection.events) == nullptr;
  if (in_clear && socket_.listener->has_tls() && !connection.peer.loopback) {
    ++counters_.refused;
    return send(connection, plain(400, "this port speaks HTTPS: use https://\n"));
  }
  if (const auto response = asked_(connection.number, request)) send(connection, *response);
}

void Server::trust(std::uint64_t number) {
  const auto found = connections_.find(number);
  if (found != connections_.end()) found->second->trusted = true;
}

void Server::answer(std::uint64_t number, const Response& response) {
  const auto found = connections_.find(number);
  if (found != connections_.end()) send(*found->second, response);
}

void Server::begin_stream(std::uint64_t number, const Response& response,
                          std::function<void()> ended) {
  const auto found = connections_.find(number);
  if (found == connections_.end()) return ended();
  Connection& connection = *found->second;
  connection.stream_ended = std::move(ended);
  send_head(connection, response, {});
  bufferevent_write(connection.events, response.text->data(), response.text->size());
  bufferevent_enable(connection.events, EV_READ);  // to notice when the peer closes
}

bool Server::stream(std::uint64_t number, std::string_view piece) {
  const auto found = connections_.find(number);
  if (found == connections_.end()) return false;
  bufferevent* const events = found->second->events;
  if (evbuffer_get_length(bufferevent_get_output(events)) > kStreamMax) return false;
  return bufferevent_write(events, piece.data(), piece.size()) == 0;
}

void Server::send_head(const Connection& connection, const Response& response,
                       const std::string& length) {
  const auto phrase = beast::obsolete_reason(static_cast<beast::status>(response.status));
  evbuffer_add_printf(bufferevent_get_output(connection.events),
                      "HTTP/1.1 %d %.*s\r\n"
                      "Content-Type: %s\r\n%s"
                      "Cache-Control: no-store\r\nX-Content-Type-Options: nosniff\r\n"
                      "Connection: close\r\n%s\r\n",
                      response.status, static_cast<int>(phrase.size()), phrase.data(),
                      response.type.c_str(), length.c_str(), response.headers.c_str());
}

void Server::send(Connection& connection, const Response& response) {
  const std::string& text = *response.text;
  send_head(connection, response, "Content-Length: " + std::to_string(text.size()) + "\r\n");
  connection.answered = true;
  evtimer_add(connection.deadline, &kTimeout);
  if (connection.is_head || text.empty()) return;
  const auto free = [](const void*, std::size_t, void* kept) {
    delete static_cast<std::shared_ptr<const std::string>*>(kept);
  };
  auto kept = std::make_unique<std::shared_ptr<const std::string>>(response.text);
  evbuffer_add_reference(bufferevent_get_output(connection.events), text.data(), text.size(), free,
                         kept.release());
}

void Server::end_stream(std::uint64_t number) {
  const auto found = connections_.find(number);
  if (found == connections_.end()) return;
  say_goodbye(found->second->events);
  connections_.erase(found);
}

void Server::close(std::uint64_t number) { connections_.erase(number); }

}  // namespace skald::actors::http
