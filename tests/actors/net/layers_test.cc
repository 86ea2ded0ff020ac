// Tests the TLS and WebSocket layers over a pair of sockets, calling them as a loop does.
#include <fcntl.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>
#include <sys/socket.h>
#include <unistd.h>

#include <boost/test/unit_test.hpp>
#include <memory>
#include <string>

#include "actors/net/proxy_layer.h"
#include "actors/net/tls_layer.h"
#include "actors/net/websocket_layer.h"

namespace skald::actors::net::layers_test {
namespace {

using Context = std::unique_ptr<SSL_CTX, decltype(&SSL_CTX_free)>;

/// A context with a P-256 key and a self-signed certificate.
Context server_context() {
  Context context(SSL_CTX_new(TLS_server_method()), &SSL_CTX_free);
  EVP_PKEY* key = EVP_EC_gen("P-256");
  X509* certificate = X509_new();
  X509_gmtime_adj(X509_getm_notBefore(certificate), 0);
  X509_gmtime_adj(X509_getm_notAfter(certificate), 3600);
  X509_set_pubkey(certificate, key);
  X509_sign(certificate, key, EVP_sha256());
  SSL_CTX_use_certificate(context.get(), certificate);
  SSL_CTX_use_PrivateKey(context.get(), key);
  SSL_CTX_set_num_tickets(context.get(), 0);
  X509_free(certificate);
  EVP_PKEY_free(key);
  return context;
}

/// The two ends of a connection. Unread bytes wait in the kernel.
struct Sockets {
  int server = -1;
  int client = -1;

  Sockets() {
    int both[2];
    BOOST_REQUIRE(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, both) == 0);
    server = both[0];
    client = both[1];
  }
  ~Sockets() {
    if (client >= 0) close(client);
  }
  void say(const std::string& bytes) const {
    BOOST_REQUIRE(write(client, bytes.data(), bytes.size()) == std::ssize(bytes));
  }
  std::string hear() const {
    std::string bytes(1 << 20, '\0');
    const ssize_t n = read(client, bytes.data(), bytes.size());
    bytes.resize(n > 0 ? static_cast<std::size_t>(n) : 0);
    return bytes;
  }
};

/// Reads all input that is available now, in reads of `at_once` bytes.
std::string read_all(Transport& transport, std::size_t at_once, Io::Status* last = nullptr) {
  std::string all;
  std::string buffer(at_once, '\0');
  for (;;) {
    const Io io = transport.read(buffer.data(), buffer.size());
    BOOST_REQUIRE(io.size <= at_once);
    all.append(buffer, 0, io.size);
    if (io.size == 0) {
      if (last != nullptr) *last = io.status;
      return all;
    }
  }
}

Io write(Transport& transport, const std::string& bytes) {
  const iovec piece{const_cast<char*>(bytes.data()), bytes.size()};
  return transport.write(&piece, 1);
}

/// A TLS connection after its handshake.
struct Encrypted {
  Context context = server_context();
  Context client_context{SSL_CTX_new(TLS_client_method()), &SSL_CTX_free};
  Sockets sockets;
  Transport server{sockets.server,
                   std::make_unique<TlsLayer>(Transport(sockets.server), context.get(),
                                              config::UserFrom::connect)};
  std::unique_ptr<SSL, decltype(&SSL_free)> client{SSL_new(client_context.get()), &SSL_free};

  Encrypted() {
    SSL_set_fd(client.get(), sockets.client);
    for (int i = 0; i < 10 && SSL_connect(client.get()) != 1; ++i) {
      BOOST_TEST(read_all(server, 100).empty());
    }
    BOOST_REQUIRE(SSL_is_init_finished(client.get()) == 1);
    BOOST_TEST(read_all(server, 100).empty());  // consumes the client's last handshake message
  }
  ~Encrypted() { server.close(); }

  std::string client_hears(std::size_t size) const {
    std::string bytes(size, '\0');
    std::size_t n = 0;
    SSL_read_ex(client.get(), bytes.data(), bytes.size(), &n);
    bytes.resize(n);
    return bytes;
  }
};

std::string numbered(std::size_t size) {
  std::string bytes;
  while (bytes.size() < size) bytes += std::to_string(bytes.size()) + " ";
  return bytes;
}

BOOST_AUTO_TEST_SUITE(layers)

BOOST_AUTO_TEST_CASE(tls_gives_what_it_has_without_an_event) {
  Encrypted pair;
  const std::string sent = numbered(40'000);
  BOOST_REQUIRE(SSL_write(pair.client.get(), sent.data(), static_cast<int>(sent.size())) ==
                std::ssize(sent));
  char first[10];
  const Io io = pair.server.read(first, sizeof first);
  BOOST_TEST(io.size == sizeof first);
  BOOST_TEST(pair.server.has_input());
  Io::Status last = Io::Status::done;
  BOOST_TEST((std::string(first, sizeof first) + read_all(pair.server, 777, &last) == sent));
  BOOST_TEST((last == Io::Status::waiting));
  BOOST_TEST(!pair.server.has_input());
}

BOOST_AUTO_TEST_CASE(tls_keeps_what_the_socket_does_not_take) {
  Encrypted pair;
  const std::string wanted = numbered(3'000'000);
  std::string sent = wanted;
  std::string heard;
  bool waited = false;
  while (!sent.empty() || pair.server.has_output()) {
    const Io io = write(pair.server, sent);
    sent.erase(0, io.size);
    BOOST_REQUIRE((io.status != Io::Status::failed));
    if (io.status == Io::Status::done) continue;
    waited = true;
    for (std::string more = "x"; !more.empty(); heard += more) more = pair.client_hears(1 << 16);
  }
  for (std::string more = "x"; !more.empty(); heard += more) more = pair.client_hears(1 << 16);
  BOOST_TEST(waited);
  BOOST_TEST((heard == wanted));
}

BOOST_AUTO_TEST_CASE(tls_tells_the_end_behind_the_last_bytes) {
  Encrypted pair;
  SSL_write(pair.client.get(), "bye", 3);
  SSL_shutdown(pair.client.get());  // sends close_notify, but leaves the socket open
  char bytes[100];
  BOOST_TEST(pair.server.read(bytes, sizeof bytes).size == 3U);
  // The end of the stream must count as pending input, because the socket triggers no further
  // event.
  BOOST_TEST(pair.server.has_input());
  BOOST_TEST((pair.server.read(bytes, sizeof bytes).status == Io::Status::ended));
  pair.server.end_output();
  char byte = 0;
  BOOST_TEST(SSL_get_error(pair.client.get(), SSL_read(pair.client.get(), &byte, 1)) ==
             SSL_ERROR_ZERO_RETURN);
}

BOOST_AUTO_TEST_CASE(tls_refuses_other_bytes) {
  const Context context = server_context();
  const Sockets sockets;
  Transport server(sockets.server,
                   std::make_unique<TlsLayer>(Transport(sockets.server), context.get(),
                                              config::UserFrom::connect));
  sockets.say("GET / HTTP/1.1\r\n\r\n");
  Io::Status last = Io::Status::done;
  BOOST_TEST(read_all(server, 1000, &last).empty());
  BOOST_TEST((last == Io::Status::failed));
  BOOST_TEST(server.failure() == std::string("http request"));
  server.close();
}

const std::string kRequest =
    "GET / HTTP/1.1\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
    "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\nSec-WebSocket-Protocol: mqtt\r\n"
    "Sec-WebSocket-Version: 13\r\n\r\n";

/// Builds a masked WebSocket frame, as a client sends it. `first` is the frame's first byte.
std::string frame(unsigned char first, std::string payload) {
  const std::string mask = "m\x80\x01k";
  for (std::size_t i = 0; i < payload.size(); ++i) {
    payload[i] = static_cast<char>(payload[i] ^ mask[i % 4]);
  }
  std::string head{static_cast<char>(first)};
  if (payload.size() < 126) {
    head += static_cast<char>(0x80 | payload.size());
  } else if (payload.size() <= 0xFFFF) {
    head += static_cast<char>(0xFE);
    for (int shift : {8, 0}) head += static_cast<char>(payload.size() >> shift & 0xFF);
  } else {
    head += static_cast<char>(0xFF);
    for (int shift = 56; shift >= 0; shift -= 8) {
      head += static_cast<char>(payload.size() >> shift & 0xFF);
    }
  }
  return head + mask + payload;
}

struct Upgraded {
  websocket::Rules rules;
  Sockets sockets;
  Transport server{sockets.server,
                   std::make_unique<WebSocketLayer>(Transport(sockets.server), rules)};

  explicit Upgraded(const std::string& behind = "") {
    sockets.say(kRequest + behind);
    if (behind.empty()) BOOST_TEST(read_all(server, 65536).empty());
    if (behind.empty()) BOOST_TEST(sockets.hear().starts_with("HTTP/1.1 101 "));
  }
  ~Upgraded() { server.close(); }
};

BOOST_AUTO_TEST_CASE(websocket_frames_are_one_stream) {
  const std::string large = numbered(70'000);
  const std::string all = frame(0x02, "ab") + frame(0x00, "") + frame(0x89, "ping") +
                          frame(0x80, "cd") + frame(0x8A, "") + frame(0x82, large) +
                          frame(0x82, std::string(126, 'x'));
  // Send the frames in pieces of various sizes. Then send them all at once, directly after the
  // upgrade request.
  for (const std::size_t piece : {1UL, 7UL, 1000UL, 65536UL}) {
    Upgraded pair;
    std::string got;
    for (std::size_t at = 0; at < all.size(); at += piece) {
      pair.sockets.say(all.substr(at, piece));
      got += read_all(pair.server, 65536);
    }
    BOOST_TEST((got == "abcd" + large + std::string(126, 'x')));
    BOOST_TEST(pair.sockets.hear() == "\x8A\x04ping");
  }
  Upgraded pair(all);
  BOOST_TEST((read_all(pair.server, 65536) == "abcd" + large + std::string(126, 'x')));
}

BOOST_AUTO_TEST_CASE(websocket_refuses_what_is_no_frame_of_mqtt) {
  const struct {
    std::string bytes;
    std::string answer;
    std::string why;
  } kCases[] = {
      {std::string("\x82\x01x", 3), "\x03\xEA", "unmasked WebSocket frame"},
      {frame(0x81, "text"), "\x03\xEB", "WebSocket text frame"},
      {frame(0xC2, "x"), "\x03\xEA", "WebSocket frame of an unknown extension"},
      {frame(0x80, "x"), "\x03\xEA", "WebSocket frame out of order"},
      {frame(0x02, "x") + frame(0x82, "x"), "\x03\xEA", "WebSocket frame out of order"},
      {frame(0x83, "x"), "\x03\xEA", "WebSocket frame out of order"},
      {frame(0x8B, ""), "\x03\xEA", "unknown WebSocket frame"},
      {frame(0x09, ""), "\x03\xEA", "malformed WebSocket frame"},
      {frame(0x89, std::string(126, 'x')), "\x03\xEA", "malformed WebSocket frame"},
      {std::string("\x82\xFF\x80\0\0\0\0\0\0\0mask", 14), "\x03\xEA", "malformed WebSocket frame"},
  };
  for (const auto& one : kCases) {
    Upgraded pair;
    pair.sockets.say(one.bytes);
    Io::Status last = Io::Status::done;
    read_all(pair.server, 65536, &last);
    BOOST_TEST((last == Io::Status::failed), one.why);
    BOOST_TEST(pair.server.failure() == one.why);
    BOOST_TEST(pair.sockets.hear() == "\x88\x02" + one.answer, one.why);
  }
}

BOOST_AUTO_TEST_CASE(websocket_close_is_answered) {
  Upgraded pair;
  pair.sockets.say(frame(0x82, "last") + frame(0x88, "\x03\xE8"));
  char bytes[100];
  BOOST_TEST(pair.server.read(bytes, sizeof bytes).size == 4U);
  BOOST_TEST(pair.server.has_input());
  BOOST_TEST((pair.server.read(bytes, sizeof bytes).status == Io::Status::ended));
  BOOST_TEST(pair.sockets.hear() == "\x88\x02\x03\xE8");
  pair.server.end_output();  // does not send a second Close frame
  BOOST_TEST(pair.sockets.hear().empty());
}

BOOST_AUTO_TEST_CASE(websocket_frames_to_the_client) {
  Upgraded pair;
  const std::string small = "small";
  BOOST_TEST(write(pair.server, small).size == small.size());
  BOOST_TEST(pair.sockets.hear() == "\x82\x05small");
  const std::string large(40'000, 'x');
  BOOST_TEST(write(pair.server, large).size == large.size());
  BOOST_TEST((pair.sockets.hear() == "\x82\x7E\x9C\x40" + large));
}

BOOST_AUTO_TEST_CASE(proxy_header_in_pieces) {
  const Sockets sockets;
  Transport server(sockets.server, std::make_unique<ProxyLayer>(Transport(sockets.server)));
  std::string got;
  for (const std::string piece : {"PRO", "XY TCP4 192.0.2.7 10.0.0.1 567 1883\r", "\nhello", "!"}) {
    sockets.say(piece);
    got += read_all(server, 100);
  }
  BOOST_TEST(got == "hello!");
  Introduction client{.peer = {"127.0.0.1", 1, true}, .from_proxy = true, .user = {}};
  server.introduce(client);
  BOOST_TEST((client.peer == Peer{"192.0.2.7", 567, false}));
  server.close();
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::actors::net::layers_test
