#include "mqtt/protocol/websocket/handshake.h"

#include <openssl/evp.h>

#include <algorithm>
#include <optional>

#include "config/base/text.h"
#include "config/url.h"

namespace skald::websocket {

namespace {

constexpr std::string_view kHeadEnd = "\r\n\r\n";
/// The constant that is appended to the client's key to compute Sec-WebSocket-Accept (RFC 6455,
/// 1.3).
constexpr std::string_view kAcceptGuid = "258EAFA5-E914-47DA-95CA-C5AB0DC85B11";

/// Removes and returns the text before `separator`, or all of it if there is no separator.
std::string_view take_until(std::string_view& text, std::string_view separator) {
  const std::size_t end = std::min(text.find(separator), text.size());
  const std::string_view taken = text.substr(0, end);
  text.remove_prefix(std::min(end + separator.size(), text.size()));
  return taken;
}

/// Calls `each` with every value of a header, in order. The header may be repeated, and may hold a
/// comma-separated list.
template <class Each>
void each_value(std::string_view headers, std::string_view name, Each each) {
  while (!headers.empty()) {
    std::string_view value = take_until(headers, "\r\n");
    if (!equal_ignoring_case(take_until(value, ":"), name)) continue;
    do {
      each(trimmed(take_until(value, ",")));
    } while (!value.empty());
  }
}

bool has_value(std::string_view headers, std::string_view name, std::string_view wanted) {
  bool found = false;
  each_value(headers, name,
             [&](std::string_view value) { found = found || equal_ignoring_case(value, wanted); });
  return found;
}

bool has_header(std::string_view headers, std::string_view name) {
  bool found = false;
  each_value(headers, name, [&found](std::string_view) { found = true; });
  return found;
}

std::string last_value(std::string_view headers, std::string_view name) {
  std::string last;
  each_value(headers, name, [&last](std::string_view value) { last = value; });
  return last;
}

std::string accept_key(const std::string& key) {
  const std::string text = key + std::string(kAcceptGuid);
  unsigned char hash[EVP_MAX_MD_SIZE];
  unsigned int size = 0;
  EVP_Digest(text.data(), text.size(), hash, &size, EVP_sha1(), nullptr);
  unsigned char encoded[4 * (EVP_MAX_MD_SIZE / 3 + 1) + 1];
  const int length = EVP_EncodeBlock(encoded, hash, static_cast<int>(size));
  return {reinterpret_cast<const char*>(encoded), static_cast<std::size_t>(length)};
}

/// A valid key is 16 bytes in base64 [RFC 6455, 4.2.1].
bool is_key(std::string_view key) {
  return key.size() == 24 && key.ends_with("==") &&
         std::all_of(key.begin(), key.end() - 2, [](char c) {
           return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
                  c == '+' || c == '/';
         });
}

bool is_listed(std::string_view list, std::string_view wanted) {
  while (!list.empty()) {
    if (equal_ignoring_case(take_until(list, " "), wanted)) return true;
  }
  return false;
}

bool is_relayed(std::string_view headers) {
  constexpr std::string_view kOfProxies[] = {
      "Forwarded", "Via", "X-Forwarded-For", "X-Forwarded-Host", "X-Forwarded-Proto", "X-Real-IP"};
  return std::ranges::any_of(
      kOfProxies, [headers](std::string_view name) { return has_header(headers, name); });
}

/// True for origins like "http://localhost:8080" or "http://127.0.0.1". False for the origin
/// "null", because any web site can make a browser send that.
bool is_local_origin(std::string_view origin) {
  const std::optional<config::Url> url = config::parse_url(std::string(origin));
  if (!url) return false;
  const std::string& host = url->hosts[0].host;
  const std::optional<config::Address> address = config::parse_address(host);
  return address ? address->is_loopback() : equal_ignoring_case(host, "localhost");
}

Answer refuse(const char* status, const char* why, const char* header = "") {
  const std::string body = std::string(why) + "\n";
  return {.status = Answer::Status::refused,
          .size = 0,
          .text = std::string("HTTP/1.1 ") + status + "\r\n" + header +
                  "Connection: close\r\nContent-Type: text/plain\r\nContent-Length: " +
                  std::to_string(body.size()) + "\r\n\r\n" + body,
          .forwarded_for = {},
          .why = why};
}

/// Chooses the subprotocol from those that the client offers: "mqtt" [MQTT-6.0.0-3], or else
/// "mqttv3.1", which MQTT 3.1 clients use. Empty if the client offers neither.
std::string subprotocol(std::string_view headers) {
  std::string chosen;
  each_value(headers, "Sec-WebSocket-Protocol", [&chosen](std::string_view value) {
    if (value == "mqtt" || (value == "mqttv3.1" && chosen.empty())) chosen = value;
  });
  return chosen;
}

/// Validates a complete request and builds the response. `head` holds the request line and the
/// headers, without the final empty line.
Answer answer_head(std::string_view head, const Rules& rules) {
  std::string_view headers = head;
  std::string_view line = take_until(headers, "\r\n");
  const std::string_view method = take_until(line, " ");
  std::string_view target = take_until(line, " ");
  const std::string_view path = take_until(target, "?");
  if (method != "GET" || !line.starts_with("HTTP/1.")) {
    return refuse("400 Bad Request", "not a WebSocket request");
  }
  if (!rules.path.empty() && path != rules.path) {
    return refuse("404 Not Found", "another path is configured for MQTT");
  }
  if (!has_value(headers, "Upgrade", "websocket") || !has_value(headers, "Connection", "upgrade")) {
    return refuse("426 Upgrade Required", "this port speaks MQTT over WebSocket",
                  "Upgrade: websocket\r\n");
  }
  if (!has_value(headers, "Sec-WebSocket-Version", "13")) {
    return refuse("426 Upgrade Required", "unknown version of WebSocket",
                  "Sec-WebSocket-Version: 13\r\n");
  }
  const std::string key = last_value(headers, "Sec-WebSocket-Key");
  if (!is_key(key)) return refuse("400 Bad Request", "malformed Sec-WebSocket-Key");
  const std::string protocol = subprotocol(headers);
  if (protocol.empty()) return refuse("400 Bad Request", "no WebSocket subprotocol mqtt");
  const std::string origin = last_value(headers, "Origin");
  if (!rules.origins.empty() && !origin.empty() && !is_listed(rules.origins, origin)) {
    return refuse("403 Forbidden", "WebSocket origin not allowed");
  }
  return {.status = Answer::Status::accepted,
          .size = head.size() + kHeadEnd.size(),
          .text =
              "HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\n"
              "Connection: Upgrade\r\nSec-WebSocket-Accept: " +
              accept_key(key) + "\r\nSec-WebSocket-Protocol: " + protocol + "\r\n\r\n",
          .forwarded_for = last_value(headers, "X-Forwarded-For"),
          .relayed = is_relayed(headers),
          .foreign_page = rules.origins.empty() && !origin.empty() && !is_local_origin(origin)};
}

}  // namespace

Answer answer_request(std::string_view bytes, const Rules& rules) {
  // HTTP methods begin with a capital letter. Clients of plain MQTT or TLS are refused at once,
  // because they would never complete a request.
  if (!bytes.empty() && (bytes.front() < 'A' || bytes.front() > 'Z')) {
    return refuse("400 Bad Request", "not a WebSocket request");
  }
  const std::size_t end = bytes.substr(0, kRequestMax).find(kHeadEnd);
  if (end == std::string_view::npos) {
    return bytes.size() < kRequestMax
               ? Answer{}
               : refuse("431 Request Header Fields Too Large", "WebSocket request too long");
  }
  const std::string_view head = bytes.substr(0, end);
  Answer answer = answer_head(head, rules);
  // Plain HTTP requests are not logged. A request with only one of these headers does not count as
  // plain, because operators should see it: a misconfigured proxy drops Upgrade but keeps
  // Sec-WebSocket-Key.
  answer.plain_http = !has_header(head, "Upgrade") && !has_header(head, "Sec-WebSocket-Key");
  return answer;
}

std::string client_request(std::string_view host, std::string_view path, std::string_view key) {
  return std::string("GET ")
      .append(path)
      .append(" HTTP/1.1\r\nHost: ")
      .append(host)
      .append("\r\nUpgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Version: 13\r\n")
      .append("Sec-WebSocket-Protocol: mqtt\r\nSec-WebSocket-Key: ")
      .append(key)
      .append(kHeadEnd);
}

std::string fault_of_response(std::string_view head, const std::string& key) {
  std::string_view line = take_until(head, "\r\n");
  const bool is_http = take_until(line, " ").starts_with("HTTP/1.");
  const std::string status(take_until(line, " "));
  if (!is_http || status.size() != 3 || status.find_first_not_of("0123456789") != status.npos)
    return "does not speak HTTP";
  if (status != "101") return "answers " + status + " to the request for a WebSocket";
  const bool is_valid = has_value(head, "Upgrade", "websocket") &&
                        last_value(head, "Sec-WebSocket-Accept") == accept_key(key) &&
                        !has_header(head, "Sec-WebSocket-Extensions");
  return is_valid ? "" : "sends a malformed WebSocket handshake";
}

}  // namespace skald::websocket
