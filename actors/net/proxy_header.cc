#include "actors/net/proxy_header.h"

#include <algorithm>
#include <charconv>
#include <string>

#include "config/endpoint.h"

namespace skald::actors::net {

namespace {

constexpr std::string_view kTextStart = "PROXY ";
constexpr std::size_t kTextMax = 107;  // maximum length of a version 1 header, including CR LF
constexpr std::string_view kBinaryStart{"\r\n\r\n\0\r\nQUIT\n", 12};
// Size of the fixed part of a version 2 header: signature, version and command, address family, and
// length.
constexpr std::size_t kBinaryHead = 16;

ProxyHeader invalid(const char* why) {
  return {.status = ProxyHeader::Status::invalid, .size = 0, .peer = {}, .why = why};
}

ProxyHeader complete(std::size_t size, std::optional<Peer> peer) {
  return {.status = ProxyHeader::Status::complete, .size = size, .peer = std::move(peer)};
}

/// Takes the next word; words are separated by exactly one space.
std::string_view next_word(std::string_view& line) {
  const std::size_t end = std::min(line.find(' '), line.size());
  const std::string_view word = line.substr(0, end);
  line.remove_prefix(std::min(end + 1, line.size()));
  return word;
}

std::optional<std::uint16_t> port_of(std::string_view word) {
  std::uint16_t port = 0;
  const auto [end, error] = std::from_chars(word.data(), word.data() + word.size(), port);
  const bool sound = error == std::errc() && end == word.data() + word.size() &&
                     (word.size() == 1 || word.front() != '0');
  return sound ? std::optional(port) : std::nullopt;
}

/// Parses "PROXY TCP4 source destination source-port destination-port", or a line that begins with
/// "PROXY UNKNOWN".
ProxyHeader read_text(std::string_view bytes) {
  const std::size_t end = bytes.substr(0, kTextMax).find("\r\n");
  if (end == std::string_view::npos) {
    return bytes.size() < kTextMax ? ProxyHeader{} : invalid("PROXY line too long");
  }
  std::string_view line = bytes.substr(kTextStart.size(), end - kTextStart.size());
  const std::string_view family = next_word(line);
  if (family == "UNKNOWN") return complete(end + 2, std::nullopt);
  if (family != "TCP4" && family != "TCP6") return invalid("PROXY line of an unknown family");
  const auto source = config::parse_address(next_word(line));
  const auto destination = config::parse_address(next_word(line));
  const auto port = port_of(next_word(line));
  const auto destination_port = port_of(next_word(line));
  const bool is_four = family == "TCP4";
  const bool sound = source && source->is_dotted == is_four && destination &&
                     destination->is_dotted == is_four && port && destination_port &&
                     line.empty() && bytes[end - 1] != ' ';
  if (!sound) return invalid("PROXY line with a malformed address");
  return complete(end + 2, is_four ? peer_of_ipv4(source->ipv4(), *port)
                                   : peer_of_ipv6(source->bits.data(), *port));
}

std::uint16_t number_at(std::string_view bytes, std::size_t at) {
  return static_cast<std::uint16_t>(static_cast<unsigned char>(bytes[at]) << 8 |
                                    static_cast<unsigned char>(bytes[at + 1]));
}

ProxyHeader read_binary(std::string_view bytes) {
  if (bytes.size() < kBinaryHead) return {};
  const auto version_and_command = static_cast<unsigned char>(bytes[12]);
  const auto family = static_cast<unsigned char>(bytes[13]);
  const std::size_t size = kBinaryHead + number_at(bytes, 14);
  if (version_and_command >> 4 != 2) return invalid("PROXY header of an unknown version");
  if (size > kProxyHeaderMax) return invalid("PROXY header too long");
  const unsigned command = version_and_command & 15U;
  if (command > 1) return invalid("PROXY header with an unknown command");
  if (bytes.size() < size) return {};
  if (command == 0) return complete(size, std::nullopt);  // LOCAL: ignore the addresses
  const std::string_view addresses = bytes.substr(kBinaryHead, size - kBinaryHead);
  constexpr std::size_t kIpv4Size = 12;
  constexpr std::size_t kIpv6Size = 36;
  switch (family) {
    case 0x11:  // TCP over IPv4
      if (addresses.size() < kIpv4Size) return invalid("PROXY header without its addresses");
      return complete(size, peer_of_ipv4(addresses.data(), number_at(addresses, 8)));
    case 0x21:  // TCP over IPv6
      if (addresses.size() < kIpv6Size) return invalid("PROXY header without its addresses");
      return complete(size, peer_of_ipv6(addresses.data(), number_at(addresses, 32)));
    default:  // a unix socket, or unspecified
      return complete(size, std::nullopt);
  }
}

}  // namespace

ProxyHeader read_proxy_header(std::string_view bytes) {
  const auto may_start_with = [bytes](std::string_view start) {
    return bytes.substr(0, start.size()) == start.substr(0, bytes.size());
  };
  if (may_start_with(kBinaryStart)) return read_binary(bytes);
  if (!may_start_with(kTextStart)) return invalid("no PROXY header");
  return bytes.size() < kTextStart.size() ? ProxyHeader{} : read_text(bytes);
}

}  // namespace skald::actors::net
