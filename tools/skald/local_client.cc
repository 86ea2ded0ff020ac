#include "tools/skald/local_client.h"

#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <utility>

#include "actors/net/admin_socket.h"
#include "config/base/coding.h"
#include "mqtt/operations/admin/operations/admin_codec.h"
#include "mqtt/protocol/codec/reasons.h"
#include "tools/skald/ctl.h"

namespace skald::tools {

using Kind = client::Event::Kind;

LocalClient::LocalClient(const std::string& data_dir, const admin::OpenClient& as,
                         const codec::Connect& packet) {
  const Result<int> fd = connect_to_node(data_dir);
  if (fd) fd_ = *fd;
  status_ = fd ? ask_for_mqtt(as) : fd.error();
  client_.connect(packet);
  await(Kind::accepted);
}

LocalClient::~LocalClient() {
  if (fd_ >= 0) close(fd_);
}

/// Asks the node to switch this admin connection to MQTT, and waits for the answer.
Status LocalClient::ask_for_mqtt(const admin::OpenClient& as) {
  SKALD_RETURN_IF_ERROR(send(admin::framed(admin::encode(as))));
  for (;;) {
    Reader answer(in_);
    const std::uint32_t size = answer.be32();
    if (answer.ok() && answer.rest().size() >= size) {
      const Result<admin::Answer> said =
          admin::decode_answer(answer.rest().substr(0, size), admin::OpenClient{});
      SKALD_RETURN_IF_ERROR(said);
      const auto* refused = said->get_if<admin::Refused>();
      in_.clear();  // the node sends nothing more before our CONNECT
      return refused != nullptr ? Status(Error{refused->reason}) : Status();
    }
    SKALD_RETURN_IF_ERROR(receive());
  }
}

Status LocalClient::send(const std::string& bytes) {
  return send_all(fd_, bytes) ? Status() : Error{"the node has stopped reading"};
}

Status LocalClient::receive() {
  in_.erase(0, std::exchange(taken_, 0));
  char piece[64 * 1024];
  const ssize_t size = recv(fd_, piece, sizeof piece, 0);
  if (size > 0) in_.append(piece, static_cast<std::size_t>(size));
  if (size > 0 || (size < 0 && errno == EINTR)) return {};
  const bool is_silent = size < 0 && errno == EAGAIN;
  return Error{is_silent ? "the node does not answer" : "the node has closed the connection"};
}

client::Event LocalClient::await(Kind kind) {
  while (status_ && (status_ = send(std::exchange(client_.output(), {})))) {
    client::Event event = client_.read(std::string_view(in_).substr(taken_));
    taken_ += event.frame.bytes.size();
    if (event.kind == Kind::done && codec::is_error(event.reason)) ++refused_;
    if (event.kind == kind) return event;
    if (event.is_end()) status_ = Error{"the node" + event.full_text()};
    if (event.kind == Kind::none) status_ = receive();
  }
  client_.output().clear();
  return {};
}

void LocalClient::await_room(std::size_t open) {
  if (status_) status_ = send(client_.output());
  client_.output().clear();
  while (status_ && client_.open() > open) await(Kind::done);
}

/// Sends a PINGREQ before disconnecting. The PINGRESP shows that the node has also processed the
/// messages that get no ack.
Status LocalClient::finish(std::uint32_t session_expiry_s) {
  await_room(0);
  client_.send(codec::Pingreq{});
  await(Kind::pong);
  client_.disconnect(codec::ReasonCode::success, session_expiry_s);
  if (status_) status_ = send(client_.output());
  while (status_ && receive()) taken_ = in_.size();
  return status_;
}

}  // namespace skald::tools
