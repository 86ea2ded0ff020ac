// Tests parsing PROXY protocol headers: valid ones as HAProxy and other proxies send them, and
// malicious ones.
#include "actors/net/proxy_header.h"

#include <boost/test/unit_test.hpp>
#include <string>

namespace skald::actors::net::proxy_header_test {
namespace {

using Status = ProxyHeader::Status;

const std::string kStart("\r\n\r\n\0\r\nQUIT\n", 12);

/// Builds a binary (version 2) PROXY header with the given command, address family and body.
std::string binary(unsigned char command, unsigned char family, const std::string& body) {
  return kStart +
         std::string{static_cast<char>(command), static_cast<char>(family),
                     static_cast<char>(body.size() >> 8), static_cast<char>(body.size() & 0xFF)} +
         body;
}

const std::string kIpv4Body{"\xC0\x00\x02\x07\x0A\x00\x00\x01\xDD\xD5\x07\x5B", 12};

std::string shown(const ProxyHeader& header) {
  if (header.status == Status::incomplete) return "incomplete";
  if (header.status == Status::invalid) return header.why;
  if (!header.peer) return std::to_string(header.size) + " no address";
  return std::to_string(header.size) + " " + header.peer->address + " " +
         std::to_string(header.peer->port) + (header.peer->loopback ? " loopback" : "");
}

BOOST_AUTO_TEST_SUITE(proxy_header)

BOOST_AUTO_TEST_CASE(headers) {
  const std::string ipv6_body = std::string("\x20\x01\x0D\xB8", 4) + std::string(11, '\0') +
                                std::string("\x01") + std::string(16, '\0') + "\x12\x34\x07\x5B";
  const struct {
    std::string bytes;
    std::string result;
  } kCases[] = {
      {"PROXY TCP4 192.0.2.7 10.0.0.1 56789 1883\r\n\x10", "42 192.0.2.7 56789"},
      {"PROXY TCP6 2001:db8::1 ::1 4660 1883\r\n", "38 2001:db8::1 4660"},
      {"PROXY TCP4 127.0.0.1 127.0.0.1 1 2\r\n", "36 127.0.0.1 1 loopback"},
      {"PROXY UNKNOWN\r\n", "15 no address"},
      {"PROXY UNKNOWN anything at all\r\n", "31 no address"},
      {binary(0x21, 0x11, kIpv4Body) + "\x10", "28 192.0.2.7 56789"},
      {binary(0x21, 0x11, kIpv4Body + std::string("\x03\x00\x04crc!", 7)), "35 192.0.2.7 56789"},
      {binary(0x21, 0x21, ipv6_body), "52 2001:db8::1 4660"},
      {binary(0x21, 0x00, ""), "16 no address"},
      {binary(0x20, 0x11, kIpv4Body), "28 no address"},  // LOCAL: a health check

      {"\x10\x0C", "no PROXY header"},
      {"GET / HTTP/1.1\r\n", "no PROXY header"},
      {"PROXY TCP4 192.0.2.7 10.0.0.1 56789 1883 \r\n", "PROXY line with a malformed address"},
      {"PROXY TCP4  192.0.2.7 10.0.0.1 56789 1883\r\n", "PROXY line with a malformed address"},
      {"PROXY TCP4 192.0.2.7 10.0.0.1 56789 65536\r\n", "PROXY line with a malformed address"},
      {"PROXY TCP4 192.0.2.7 10.0.0.1 056 1883\r\n", "PROXY line with a malformed address"},
      {"PROXY TCP4 ::1 ::1 1 2\r\n", "PROXY line with a malformed address"},
      {"PROXY UDP4 192.0.2.7 10.0.0.1 56789 1883\r\n", "PROXY line of an unknown family"},
      {"PROXY " + std::string(101, 'x'), "PROXY line too long"},
      {"PROXY UNKNOWN" + std::string(93, 'x') + "\r\n", "PROXY line too long"},
      {binary(0x11, 0x11, kIpv4Body), "PROXY header of an unknown version"},
      {binary(0x22, 0x11, kIpv4Body), "PROXY header with an unknown command"},
      {binary(0x21, 0x11, kIpv4Body.substr(1)), "PROXY header without its addresses"},
      {binary(0x21, 0x21, kIpv4Body), "PROXY header without its addresses"},
      {binary(0x21, 0x11, std::string(kProxyHeaderMax, 'x')), "PROXY header too long"},
  };
  for (const auto& one : kCases) {
    BOOST_TEST(shown(read_proxy_header(one.bytes)) == one.result, one.bytes);
  }
}

BOOST_AUTO_TEST_CASE(every_beginning_is_incomplete) {
  for (const std::string& whole : {std::string("PROXY TCP4 192.0.2.7 10.0.0.1 56789 1883\r\n"),
                                   binary(0x21, 0x11, kIpv4Body), binary(0x20, 0, "")}) {
    for (std::size_t size = 0; size < whole.size(); ++size) {
      BOOST_TEST(shown(read_proxy_header(whole.substr(0, size))) == "incomplete");
    }
    BOOST_TEST((read_proxy_header(whole).status == Status::complete));
  }
}

BOOST_AUTO_TEST_CASE(the_loopback_of_a_far_proxy_is_not_ours) {
  const Peer here{"127.0.0.1", 1, true};
  const Peer far{"192.0.2.7", 2, false};
  BOOST_TEST((client_behind(here, here) == here));
  BOOST_TEST((client_behind(here, far) == far));
  BOOST_TEST((client_behind(far, here) == Peer{"127.0.0.1", 1, false}));
  BOOST_TEST((client_behind(here, std::nullopt) == Peer{"127.0.0.1", 1, false}));
}

BOOST_AUTO_TEST_CASE(forwarded_addresses) {
  const auto shown_peer = [](std::string_view text) {
    const std::optional<Peer> peer = peer_of_text(text);
    return peer ? peer->address + " " + std::to_string(peer->port) : "none";
  };
  BOOST_TEST(shown_peer("192.0.2.7") == "192.0.2.7 0");
  BOOST_TEST(shown_peer("192.0.2.7:80") == "192.0.2.7 80");
  BOOST_TEST(shown_peer("2001:db8::1") == "2001:db8::1 0");
  BOOST_TEST(shown_peer("[2001:db8::1]:80") == "2001:db8::1 80");
  BOOST_TEST(shown_peer("[2001:db8::1]") == "2001:db8::1 0");
  for (const char* text : {"", ":", "[", "]", "[]", "unknown", "192.0.2.7:", "192.0.2.7:x", "[::1",
                           "192.0.2.7:65536", "_hidden"}) {
    BOOST_TEST(shown_peer(text) == "none", text);
  }
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::actors::net::proxy_header_test
