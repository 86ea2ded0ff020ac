#include "actors/monitor/live_messages.h"

#include <utility>
#include <vector>

#include "actors/process/clock.h"
#include "mqtt/access/auth/confinement.h"
#include "mqtt/operations/admin/operations/json.h"

namespace skald::actors {

namespace {

constexpr std::uint64_t kSilentTicks = 10;

}  // namespace

bool LiveMessages::has_room(const config::ApiToken& token) const {
  return auth::has_place_for(token.tenant, streams_, kStreamsMax);
}

void LiveMessages::begin(std::uint64_t number, const admin::FollowTopic& question,
                         const config::ApiToken& token) {
  const std::string tenant(question.tenant.empty() ? auth::kDefaultTenant : question.tenant);
  const auto show = [this, number, tenant](const codec::PublishView& message) {
    admin::RetainedMessage row;
    row.tenant = tenant;
    row.topic = message.topic;
    row.qos = static_cast<std::uint64_t>(message.qos);
    row.bytes = message.payload.size();
    row.payload = message.payload.substr(0, admin::kPayloadShown);
    row.received_ms = Clock::wall_ms();
    tell(number, "", admin::json_line_of(std::move(row)));
  };
  const client::OperatorTask::Follow request{question.filter, show};
  streams_[number] = {
      std::make_unique<client::OperatorClient>(own_streams_, tenant, request, nullptr), token.hash,
      token.tenant};
  server_.begin_stream(number,
                       {.type = "text/event-stream",
                        .text = std::make_shared<const std::string>(": messages follow\n\n"),
                        .headers = api::token_headers(token)},
                       [this, number] { streams_.erase(number); });
}

void LiveMessages::tell(std::uint64_t number, const std::string& head, const std::string& data) {
  if (!server_.stream(number, head + "data: " + data + "\n\n")) ++streams_.at(number).left_out;
}

void LiveMessages::end_revoked(const api::ApiHandler& handler) {
  std::vector<std::uint64_t> revoked;
  for (const auto& [number, stream] : streams_) {
    if (!handler.may_watch(stream.token_hash, stream.tenant)) revoked.push_back(number);
  }
  for (const std::uint64_t number : revoked) server_.end_stream(number);
}

/// Sends keep-alives, and closes each stream whose internal MQTT client has ended, for example
/// because an operator has disconnected it.
void LiveMessages::tick() {
  const bool is_time = ++ticks_ % kSilentTicks == 0;
  std::vector<std::uint64_t> ended;
  for (auto& [number, stream] : streams_) {
    if (!stream.client->tick()) ended.push_back(number);
    const std::uint64_t left_out =
        stream.client->task().take_left_out() + std::exchange(stream.left_out, 0);
    if (left_out > 0) tell(number, "event: left_out\n", std::to_string(left_out));
    if (is_time) server_.stream(number, ": still here\n\n");
  }
  for (const std::uint64_t number : ended) server_.end_stream(number);
}

}  // namespace skald::actors
