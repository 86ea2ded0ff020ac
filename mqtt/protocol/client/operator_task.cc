#include "mqtt/protocol/client/operator_task.h"

#include <string_view>

#include "mqtt/protocol/codec/reasons.h"

namespace skald::client {

OperatorTask::OperatorTask(Request request, std::uint64_t now_ms)
    : request_(std::move(request)), deadline_ms_(now_ms + kTimeoutMs) {
  codec::Connect packet;  // without a client id, the node assigns one
  packet.version = codec::Version::v5;
  if (const auto* end = std::get_if<EndSession>(&request_)) {
    packet.client_id = end->client_id;
    if (!end->note.empty()) packet.session_expiry_s = UINT32_MAX;
  } else {
    packet.maximum_packet_size = kPacketMax;
  }
  client_.connect(packet);
}

void OperatorTask::received(std::string& in, std::uint64_t now_ms) {
  std::string_view rest = in;
  while (!result_) {
    const Event event = client_.read(rest);
    if (event.kind == Event::Kind::none) break;
    rest.remove_prefix(event.frame.bytes.size());
    // The session's own client may return at once.
    if (event.is_end() && event.reason == codec::ReasonCode::session_taken_over &&
        std::holds_alternative<EndSession>(request_))
      on_done(codec::ReasonCode::success);
    if (event.is_end()) finish(Error{"the node" + event.full_text()});
    if (event.kind == Event::Kind::accepted) begin();
    if (event.kind == Event::Kind::done) on_done(event.reason);
    if (event.kind == Event::Kind::message) on_message(event, now_ms);
  }
  in.erase(0, result_ ? in.size() : in.size() - rest.size());
}

bool OperatorTask::tick(std::uint64_t now_ms) {
  const bool is_overdue = deadline_ms_ && now_ms >= *deadline_ms_;
  if (is_overdue) finish(Error{"the node does not answer"});
  bool heard = false;
  if (client_.is_ping_due(now_ms, heard)) client_.ping();
  return !is_overdue && (!result_ || result_->ok());
}

void OperatorTask::begin() {
  const auto* end = std::get_if<EndSession>(&request_);
  if (end != nullptr && end->note.empty())
    return finish("client " + end->client_id + " has no session any more");
  codec::Subscribe packet;
  packet.entries = {{end != nullptr ? end->note : std::get<Follow>(request_).filter,
                     {.retain_handling = codec::RetainHandling::do_not_send}}};
  client_.request(std::move(packet));
}

void OperatorTask::on_done(codec::ReasonCode reason) {
  if (codec::is_error(reason)) {
    return finish(Error{std::string("the node refuses it: ") + codec::name(reason)});
  }
  if (const auto* end = std::get_if<EndSession>(&request_))
    return finish("the session " + end->client_id + " is emptied, and goes on collecting");
  deadline_ms_.reset();
}

void OperatorTask::on_message(const Event& event, std::uint64_t now_ms) {
  if (std::exchange(second_, now_ms / 1000) != now_ms / 1000) shown_ = 0;
  const auto* follow = std::get_if<Follow>(&request_);
  codec::PublishView message;
  codec::DecodeError error;
  if (++shown_ > kShownPerSecond) {
    ++left_out_;
  } else if (follow != nullptr && client_.decode(event, message, error)) {
    follow->show(message);
  }
}

void OperatorTask::finish(Result<std::string> result) {
  if (result_) return;
  result_ = std::move(result);
  client_.disconnect();
}

}  // namespace skald::client
