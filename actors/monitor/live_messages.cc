#include "actors/monitor/live_messages.h"

#include <event2/buffer.h>

#include <utility>
#include <vector>

#include "actors/admin/json.h"
#include "actors/clock.h"
#include "actors/entropy.h"
#include "config/base/assert.h"

namespace skald::actors {

namespace {

constexpr std::uint64_t kSilentTicks = 10;

}  // namespace

struct LiveMessages::Stream {
  LiveMessages* owner = nullptr;
  std::uint64_t number = 0;
  bufferevent* events = nullptr;
  admin::Follower follower;
  std::string token_hash;
  std::uint64_t left_out = 0;

  ~Stream() { bufferevent_free(events); }

  void send_output() {
    const std::string out = follower.take_output();
    if (!out.empty()) bufferevent_write(events, out.data(), out.size());
  }
  void tell(const std::string& event, const std::string& data) {
    const std::string head = event.empty() ? "" : "event: " + event + "\n";
    if (!owner->server_.stream(number, head + "data: " + data + "\n\n")) ++left_out;
  }
};

LiveMessages::LiveMessages(event_base* base, http::Server& server) : base_(base), server_(server) {}

LiveMessages::~LiveMessages() { streams_.clear(); }

void LiveMessages::begin(std::uint64_t number, int fd, const admin::FollowTopic& question,
                         const config::ApiToken& token) {
  auto fresh = std::unique_ptr<Stream>(
      new Stream{this, number, bufferevent_socket_new(base_, fd, BEV_OPT_CLOSE_ON_FREE),
                 admin::Follower(question, random_u64()), token.hash, 0});
  SKALD_ASSERT(fresh->events != nullptr);
  Stream& stream = *fresh;
  streams_[number] = std::move(fresh);
  bufferevent_setcb(stream.events, &LiveMessages::on_read, nullptr, &LiveMessages::on_end, &stream);
  bufferevent_enable(stream.events, EV_READ | EV_WRITE);
  stream.send_output();
  server_.begin_stream(number,
                       {.type = "text/event-stream",
                        .text = std::make_shared<const std::string>(": messages follow\n\n"),
                        .headers = api::role_header(token.role)},
                       [this, number] { streams_.erase(number); });
}

void LiveMessages::end_revoked(const api::Desk& desk) {
  std::vector<std::uint64_t> revoked;
  for (const auto& [number, stream] : streams_) {
    if (!desk.grants(stream->token_hash, config::Role::watch)) revoked.push_back(number);
  }
  for (const std::uint64_t number : revoked) server_.end_stream(number);
}

void LiveMessages::on_read(bufferevent* events, void* self) noexcept {
  auto& stream = *static_cast<Stream*>(self);
  evbuffer* const input = bufferevent_get_input(events);
  std::string bytes(evbuffer_get_length(input), '\0');
  evbuffer_remove(input, bytes.data(), bytes.size());
  stream.follower.received(bytes, Clock::wall_ms());
  stream.send_output();
  for (admin::RetainedMessage& message : stream.follower.take_messages()) {
    stream.tell({}, admin::json_line_of(std::move(message)));
  }
  if (!stream.follower.refusal().empty()) stream.owner->server_.end_stream(stream.number);
}

/// The node closes the connection: it stops, or an operator has disconnected the client.
void LiveMessages::on_end(bufferevent*, short, void* self) noexcept {
  const auto& stream = *static_cast<Stream*>(self);
  stream.owner->server_.end_stream(stream.number);
}

void LiveMessages::tick() {
  const bool is_time = ++ticks_ % kSilentTicks == 0;
  for (const auto& [number, stream] : streams_) {
    const std::uint64_t left_out =
        stream->follower.take_left_out() + std::exchange(stream->left_out, 0);
    if (left_out > 0) stream->tell("left_out", std::to_string(left_out));
    if (!is_time) continue;
    server_.stream(number, ": still here\n\n");
    stream->follower.ping();
    stream->send_output();
  }
}

}  // namespace skald::actors
