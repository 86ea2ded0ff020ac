#include "tools/local_client.h"

#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <utility>

#include "actors/admin/admin_codec.h"
#include "actors/admin/socket.h"
#include "config/base/coding.h"
#include "mqtt/codec/decoder.h"
#include "mqtt/codec/encoder.h"
#include "mqtt/codec/reasons.h"
#include "tools/ctl.h"

namespace skald::tools {

namespace {

constexpr int kPatienceMs = 60'000;
constexpr codec::Version kSpoken = codec::Version::v5;

Status wait_for(int fd, short events) {
  pollfd wanted{.fd = fd, .events = events, .revents = 0};
  int ready = 0;
  do {
    ready = poll(&wanted, 1, kPatienceMs);
  } while (ready < 0 && errno == EINTR);
  return ready > 0 ? Status() : Status(Error{"the node does not answer"});
}

}  // namespace

LocalClient::~LocalClient() {
  if (fd_ >= 0) close(fd_);
}

/// The node answers, and from then on the connection is a client's.
Status LocalClient::ask_for_mqtt(const std::string& tenant) {
  if (Status sent = send(admin::framed(admin::encode(admin::OpenClient{tenant}))); !sent) {
    return sent;
  }
  for (;;) {
    Reader answer(in_);
    const std::uint32_t size = answer.be32();
    if (answer.ok() && answer.rest().size() >= size) {
      const Result<admin::Answer> said =
          admin::decode_answer(answer.rest().substr(0, size), admin::OpenClient{});
      if (!said) return said.error();
      const auto* refused = std::get_if<admin::Refused>(&*said);
      in_.clear();  // nothing else can have come
      return refused != nullptr ? Status(Error{refused->reason}) : Status();
    }
    if (Status received = receive(); !received) return received;
  }
}

Status LocalClient::connect(const std::string& data_dir, const std::string& tenant,
                            const codec::Connect& packet) {
  const Result<int> fd = connect_to_node(data_dir);
  if (!fd) return fd.error();
  fd_ = *fd;
  if (Status ready = ask_for_mqtt(tenant); !ready) return ready;
  std::string out;
  codec::encode(packet, out);
  if (Status sent = send(out); !sent) return sent;
  const Result<codec::Connack> answer = expect<codec::Connack>(*this);
  if (!answer) return answer.error();
  if (codec::is_error(answer->reason)) {
    return Error{"the node refuses client " + packet.client_id + " with code " +
                 std::to_string(static_cast<unsigned>(answer->reason))};
  }
  session_present_ = answer->session_present;
  return {};
}

Status LocalClient::send(std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t sent = ::send(fd_, bytes.data(), bytes.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
    if (sent > 0) {
      bytes.remove_prefix(static_cast<std::size_t>(sent));
    } else if (errno != EAGAIN && errno != EINTR) {
      return Error{std::string("the node has closed the connection: ") + std::strerror(errno)};
    } else if (Status ready = wait_for(fd_, POLLOUT); !ready) {
      return ready;
    }
  }
  return {};
}

Status LocalClient::receive() {
  in_.erase(0, std::exchange(taken_, 0));
  if (Status ready = wait_for(fd_, POLLIN); !ready) return ready;
  char piece[64 * 1024];
  const ssize_t size = recv(fd_, piece, sizeof piece, 0);
  if (size <= 0) return Error{"the node has closed the connection"};
  in_.append(piece, static_cast<std::size_t>(size));
  return {};
}

Result<codec::ControlPacket> LocalClient::next() {
  for (;;) {
    const codec::FrameResult found =
        codec::next_frame(std::string_view(in_).substr(taken_), codec::kMaxVarint + 5U);
    if (found.status == codec::FrameStatus::need_more) {
      if (const Status received = receive(); !received) return received.error();
      continue;
    }
    if (found.status != codec::FrameStatus::complete) return Error{"the node sends no MQTT"};
    taken_ += found.frame.bytes.size();
    if (found.frame.type() == codec::PacketType::publish) {
      ++publishes_;
      continue;
    }
    auto packet = codec::decode_control(found.frame, kSpoken);
    if (auto* good = std::get_if<codec::ControlPacket>(&packet)) return std::move(*good);
    return Error{std::get<codec::DecodeError>(packet).message};
  }
}

Status LocalClient::disconnect(std::uint32_t session_expiry_s) {
  std::string out;
  codec::encode(codec::Disconnect{.reason = codec::ReasonCode::success,
                                  .session_expiry_s = session_expiry_s,
                                  .reason_string = {},
                                  .server_reference = {},
                                  .user_properties = {}},
                kSpoken, out);
  if (Status sent = send(out); !sent) return sent;
  while (receive()) in_.clear();  // until the node has closed it
  close(std::exchange(fd_, -1));
  return {};
}

}  // namespace skald::tools
