#include "actors/http/server.h"

#include <event2/buffer.h>
#include <event2/bufferevent.h>
#include <event2/bufferevent_ssl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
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
#include <vector>

#include "config/base/assert.h"
#include "mqtt/access/auth/confinement.h"

namespace skald::actors::http {

namespace beast = boost::beast::http;

namespace {

constexpr const char* kTooManyLarge = "too many large requests are under way; try again\n";

Response plain(int status, const std::string& words) {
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
  enum class Stage : std::uint8_t {
    idle,      // between two requests
    head,      // reading the head of a request
    body,      // reading a body whose head was accepted
    asked,     // the owner prepares the response, or streams it
    answered,  // the response is in the output buffer
    closing,   // the response is sent, and we wait for the peer to close
  };

  Server* owner = nullptr;
  std::uint64_t number = 0;
  int fd = -1;
  event* first_byte = nullptr;    // waits for the first byte, to detect TLS
  bufferevent* events = nullptr;  // used after the first byte; owns the socket
  event* deadline = nullptr;
  net::Peer peer;
  Stage stage = Stage::head;
  std::optional<beast::request_parser<beast::string_body>> parser;
  bool keeps_alive = false;  // the current request is trusted, and has not asked to close
  bool is_head = false;
  std::size_t body_max = 0;
  std::string holder;          // see admit_longer(); empty unless the body is longer than kBodyMax
  std::string headers;         // see set_headers()
  std::function<void()> sent;  // see answer()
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
    if (sent) sent();
  }

  void begin_request() {
    stage = Stage::head;
    keeps_alive = is_head = false;
    parser.emplace();
    parser->header_limit(kHeadMax);
    parser->body_limit(UINT64_MAX);  // until take_head(), before which it reads no body
    body_max = kBodyMax;
    holder.clear();
    headers.clear();
    evtimer_add(deadline, &kTimeout);
  }
  /// The request without its body. Requires: the parser has read the head.
  Request head() const {
    const auto& message = parser->get();
    const auto text = [](auto view) { return std::string(view.data(), view.size()); };
    const std::string target = text(message.target());
    const std::size_t end = std::min(target.find('?'), target.size());
    std::vector<std::pair<std::string, std::string>> headers;
    for (const auto& one : message)
      headers.emplace_back(text(one.name_string()), text(one.value()));
    return {.method = text(message.method_string()),
            .path = target.substr(0, end),
            .query = target.substr(std::min(end + 1, target.size())),
            .authorization = text(message[beast::field::authorization]),
            .content_type = text(message[beast::field::content_type]),
            .body = {},
            .from = peer.address,
            .headers = std::move(headers),
            .is_exposed = is_exposed()};
  }
  bool is_exposed() const {
    return !peer.loopback && bufferevent_openssl_get_ssl(events) == nullptr;
  }

  static void on_first_byte(evutil_socket_t, short, void* self) noexcept {
    auto* connection = static_cast<Connection*>(self);
    connection->owner->begin(*connection);
  }
  static void on_read(bufferevent*, void* self) noexcept {
    auto* connection = static_cast<Connection*>(self);
    connection->owner->read(*connection);
  }
  static void on_written(bufferevent*, void* self) noexcept {
    auto* connection = static_cast<Connection*>(self);
    connection->owner->written(*connection);
  }
  static void on_end(bufferevent*, short what, void* self) noexcept {
    if ((what & BEV_EVENT_CONNECTED) != 0) return;  // the handshake is over
    auto* connection = static_cast<Connection*>(self);
    connection->owner->close(connection->number);
  }
  static void on_deadline(evutil_socket_t, short, void* self) noexcept {
    auto* connection = static_cast<Connection*>(self);
    if (connection->stage != Stage::closing && connection->stage != Stage::idle)
      ++connection->owner->counters_.timeouts;
    connection->owner->close(connection->number);
  }
};

Server::Server(event_base* base, net::ListeningSocket socket, std::size_t connections_max,
               Screen screen, Asked asked)
    : base_(base),
      connections_max_(connections_max),
      screen_(std::move(screen)),
      asked_(std::move(asked)),
      socket_(std::move(socket)),
      accept_event_(event_new(base, socket_.fd, EV_READ | EV_PERSIST, &Server::on_accept, this)) {
  SKALD_ASSERT(accept_event_ != nullptr);
  tick();
}

Server::~Server() {
  while (!connections_.empty()) close(connections_.begin()->first);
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

/// At the connection limit, finds the address with the most untrusted connections, and closes the
/// oldest of them. So a flood from one address evicts only its own connections.
void Server::make_room() {
  if (connections_.size() < connections_max_) return;
  ++counters_.displaced;
  std::map<std::string_view, std::vector<std::uint64_t>> strangers;
  for (const auto& [number, one] : connections_) {
    if (!trusted_.contains(number)) strangers[one->peer.address].push_back(number);
  }
  SKALD_ASSERT(!strangers.empty());
  const auto most_and_oldest = [](const auto& one) {
    return std::pair(one.second.size(), ~one.second.front());
  };
  const std::uint64_t victim =
      std::ranges::max_element(strangers, {}, most_and_oldest)->second.front();
  close(victim);
}

void Server::add(int fd, net::Peer peer) {
  make_room();
  auto& connection = *connections_.emplace(++last_, std::make_unique<Connection>()).first->second;
  connection.owner = this;
  connection.number = last_;
  const int yes = 1;  // otherwise the end of a response may wait for the peer's delayed ACK
  setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &yes, sizeof yes);
  connection.fd = fd;
  connection.peer = std::move(peer);
  connection.first_byte = event_new(base_, fd, EV_READ, &Connection::on_first_byte, &connection);
  connection.deadline = evtimer_new(base_, &Connection::on_deadline, &connection);
  SKALD_ASSERT(connection.first_byte != nullptr && connection.deadline != nullptr);
  event_add(connection.first_byte, nullptr);
  connection.begin_request();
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
  using Stage = Connection::Stage;
  evbuffer* input = bufferevent_get_input(connection.events);
  const std::size_t size = evbuffer_get_length(input);
  if (connection.stage == Stage::closing || connection.stream_ended) {
    evbuffer_drain(input, size);
    return;
  }
  if (size == 0 || connection.stage > Stage::body) return;
  if (connection.stage == Stage::idle) connection.begin_request();
  boost::system::error_code error;
  const auto parse = [&] {
    const boost::asio::const_buffer bytes(evbuffer_pullup(input, -1), evbuffer_get_length(input));
    evbuffer_drain(input, connection.parser->put(bytes, error));
  };
  parse();
  if (!error && !connection.parser->eager() && connection.parser->is_header_done()) {
    take_head(connection);
    if (connection.stage > Stage::body) return;
    if (!connection.parser->is_done() && evbuffer_get_length(input) > 0) parse();
  }
  if (!admits_body(connection)) {
    ++counters_.refused;
    connection.keeps_alive = false;
    return send(connection, plain(429, kTooManyLarge));
  }
  if (error == beast::error::need_more || (!error && !connection.parser->is_done())) {
    if (connection.stage == Stage::head && connection.parser->is_header_done())
      await_body(connection);
    return;
  }
  if (!error) return requested(connection);
  ++counters_.refused;
  connection.keeps_alive = false;
  send(connection, refusal(error));
}

/// Lets the parser go on to the body, or refuses the length that the head declares.
void Server::take_head(Connection& connection) {
  const std::uint64_t length = connection.parser->content_length().value_or(0);
  connection.parser->eager(true);
  connection.parser->body_limit(std::max<std::uint64_t>(length, kBodyMax));
  if (length <= kBodyMax) return;
  await_body(connection);
  if (connection.stage != Connection::Stage::body) return;
  const auto is_of_holder = [&connection](const auto& one) {
    return one.second->holder == connection.holder;
  };
  if (length <= connection.body_max && std::ranges::count_if(connections_, is_of_holder) == 1) {
    evtimer_add(connection.deadline, &kIdleTimeout);
    return;
  }
  ++counters_.refused;
  connection.keeps_alive = false;
  connection.holder.clear();
  send(connection, length <= connection.body_max
                       ? plain(429, kTooManyLarge)
                       : plain(413, "the body of this request must have at most " +
                                        std::to_string(connection.body_max) + " bytes\n"));
}

void Server::admit_longer(std::uint64_t number, std::size_t bytes, const std::string& holder) {
  Connection& connection = *connections_.at(number);
  if (connection.parser->content_length().value_or(0) <= kBodyMax) return;
  connection.body_max = bytes;
  connection.holder = holder;
}

void Server::set_headers(std::uint64_t number, std::string headers) {
  connections_.at(number)->headers = std::move(headers);
}

bool Server::admits_body(const Connection& connection) {
  const std::uint64_t number = connection.number;
  if (connection.parser->get().body().size() <= kSmallBody || large_.contains(number)) return true;
  const auto holder = trusted_.find(number);
  return holder != trusted_.end() &&
         auth::has_place_for(holder->second.tenant, large_, kLargeMax) &&
         large_.insert(*holder).second;
}

void Server::await_body(Connection& connection) {
  connection.stage = Connection::Stage::body;
  std::optional<Response> refusal = refusal_in_clear(connection);
  if (!refusal) refusal = screen_(connection.number, connection.head());
  if (refusal) {
    ++counters_.requests;
    connection.keeps_alive = false;  // the body is still to come
    return send(connection, *refusal);
  }
  // Without this reply, curl waits a second before it sends a large body.
  if (connection.parser->get()[beast::field::expect] != "" &&
      connection.parser->content_length().value_or(0) <= connection.body_max)
    evbuffer_add_printf(bufferevent_get_output(connection.events), "HTTP/1.1 100 Continue\r\n\r\n");
}

std::optional<Response> Server::refusal_in_clear(const Connection& connection) {
  if (!connection.is_exposed() || !socket_.listener->has_tls()) return std::nullopt;
  ++counters_.refused;
  return plain(400, "this port speaks HTTPS: use https://\n");
}

void Server::requested(Connection& connection) {
  ++counters_.requests;
  Request request = connection.head();
  request.body = std::move(connection.parser->get().body());
  connection.stage = Connection::Stage::asked;
  connection.is_head = request.method == "HEAD";
  bufferevent_disable(connection.events, EV_READ);
  evtimer_add(connection.deadline, &kAnswerTimeout);
  std::optional<Response> response = refusal_in_clear(connection);
  if (!response) response = asked_(connection.number, request);
  if (response) send(connection, *response);
}

void Server::trust(std::uint64_t number, const std::string& tenant) {
  const auto found = connections_.find(number);
  if (found == connections_.end()) return;
  if (!trusted_.contains(number)) {
    const std::size_t most = connections_max_ - connections_max_ / kUntrustedPart;
    if (!auth::has_place_for(tenant, trusted_, most)) return;
    trusted_[number] = {tenant};
  }
  found->second->keeps_alive = found->second->parser->keep_alive();
}

void Server::answer(std::uint64_t number, const Response& response, std::function<void()> sent) {
  const auto found = connections_.find(number);
  if (found == connections_.end()) return sent ? sent() : void();
  found->second->sent = std::move(sent);
  send(*found->second, response);
}

void Server::begin_stream(std::uint64_t number, const Response& response,
                          std::function<void()> ended) {
  const auto found = connections_.find(number);
  if (found == connections_.end()) return ended();
  Connection& connection = *found->second;
  connection.stream_ended = std::move(ended);
  connection.keeps_alive = false;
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
                      "Connection: %s\r\n%s%s\r\n",
                      response.status, static_cast<int>(phrase.size()), phrase.data(),
                      response.type.c_str(), length.c_str(),
                      connection.keeps_alive ? "keep-alive" : "close", response.headers.c_str(),
                      connection.headers.c_str());
}

void Server::send(Connection& connection, const Response& response) {
  const std::string& text = *response.text;
  send_head(connection, response, "Content-Length: " + std::to_string(text.size()) + "\r\n");
  connection.stage = Connection::Stage::answered;
  bufferevent_disable(connection.events, EV_READ);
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
  close(number);
}

/// After the last response, lets the peer close first, because closing with unread input could lose
/// the response.
void Server::written(Connection& connection) {
  if (connection.stream_ended) evtimer_add(connection.deadline, &kStreamTimeout);
  if (connection.stage != Connection::Stage::answered) return;
  if (connection.keeps_alive) large_.erase(connection.number);
  connection.holder.clear();
  connection.stage = connection.keeps_alive ? Connection::Stage::idle : Connection::Stage::closing;
  bufferevent_enable(connection.events, EV_READ);
  if (connection.sent) std::exchange(connection.sent, nullptr)();
  if (connection.keeps_alive) {
    evtimer_add(connection.deadline, &kIdleTimeout);
    return read(connection);  // the peer may have sent its next request already
  }
  say_goodbye(connection.events);
  shutdown(connection.fd, SHUT_WR);
  read(connection);
}

/// Takes the connection out of the map before it is destroyed, because its callbacks may use the
/// server.
void Server::close(std::uint64_t number) {
  trusted_.erase(number);
  large_.erase(number);
  connections_.extract(number);
}

}  // namespace skald::actors::http
