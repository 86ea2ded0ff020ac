#include "actors/operations/receipts.h"

#include "actors/operations/units.h"
#include "actors/operations/views.h"
#include "config/keys.h"
#include "mqtt/auth/base64.h"
#include "mqtt/codec/utf8.h"
#include "mqtt/inbox/receipt.h"

namespace skald::admin {

namespace {

/// The state and the reason, by inbox::Receipt::Outcome.
constexpr std::pair<const char*, const char*> kOutcomeWords[] = {
    {"queued", "the client is offline"},
    {"unknown", "it may have been sent, and has no ack yet"},
    {"acknowledged", "the client has received it"},
    {"refused", "the client has answered with an error"},
    {"unknown", "it may have been sent, and no ack can come any more"},
    {"refused", "the client has no right to the topic"},
    {"refused", "it exceeds the client's Maximum Packet Size"},
    {"expired", "it has expired unsent"},
    {"cancelled", "it was taken back unsent"},
    {"session_ended", "the session has ended before it was sent"},
    {"refused", "the client has no matching subscription of QoS 1 or 2"},
    {"refused", "too many messages wait for the client"}};
static_assert(std::size(kOutcomeWords) ==
              1 + static_cast<std::size_t>(highest(inbox::Receipt::Outcome{})));

}  // namespace

Receipts receipts_of(const inbox::ReceiptAnswer& answer, WallTime wall) {
  Receipts all{{}, answer.result == inbox::ReceiptAnswer::Result::repeated};
  for (const inbox::Receipt& one : answer.receipts) {
    const auto [state, reason] = kOutcomeWords[static_cast<std::size_t>(one.outcome)];
    const auto [payload, bytes] = one.answer.value_or(inbox::Receipt::Answer{});
    const bool is_text = is_plain_text(payload, "\n\r\t");
    all.receipts.push_back(
        {one.id, one.topic, state, one.is_final(), reason, wall.of(one.created_ms),
         wall.of(one.changed_ms), wall.of(one.expiry_ms), one.answer.has_value(),
         is_text ? payload : auth::base64(payload, true), is_text ? "text" : "base64", bytes});
  }
  return all;
}

Parameters OneReceipt::of_client() {
  return {tenant_parameter(client.tenant),
          {"client", &client.id, "client", "client id", kRequired, {}, {}, true}};
}

Parameter AwaitedReceipt::wait_parameter() {
  return {"wait_s",      &wait_s,
          "--wait",      "seconds to wait for the ack, and for the answer if one was asked for",
          !kRequired,    {},
          {0, kMaxWaitS}};
}

Status OneReceipt::check() const {
  if (client.id.empty() || client.id.size() > UINT16_MAX)
    return Error{"a client id has 1 to 65535 bytes"};
  if (id.size() > inbox::Receipt::kMaxIdBytes || !codec::is_utf8(id))
    return Error{"id must be text of at most 128 bytes"};
  return {};
}

Status AwaitedReceipt::check() const {
  return wait_s > kMaxWaitS ? Error{"wait_s must be 10 at most; ask for the receipt to wait longer"}
                            : OneReceipt::check();
}

std::string OneReceipt::view(const Receipts& answer, const ClusterStatus&) {
  if (answer.receipts.empty()) return "This client has no receipt.\n";
  Rows rows = {{"ID", "STATE", "SINCE (UTC)", "TOPIC", "REASON"}};
  for (const ReceiptInfo& one : answer.receipts) {
    rows.push_back({config::escaped(one.id), one.state, time_text(one.changed_ms),
                    config::escaped(one.topic),
                    one.reason + (one.answered ? "; it has answered" : "")});
  }
  std::string text = table(rows);
  if (const ReceiptInfo& one = answer.receipts.front(); !one.payload.empty())
    text += (one.encoding == "text" ? "answer: " : "answer in Base64: ") +
            config::escaped(one.payload) + "\n";
  return text + (answer.repeated ? "This id was used before, so nothing was sent now.\n" : "");
}

Parameters SendMessage::parameters() {
  Parameters all = of_client();
  all.insert(all.end(),
             {{"topic", &topic, "topic", "a topic to which the client has subscribed", kRequired},
              {"payload", &payload, "payload", "text"},
              {"id", &id, "--id", "your own name for it; a new one if absent"},
              {"qos", &qos, "--qos", "1 or 2", !kRequired, {}, {1, 2}},
              {"expiry_s", &expiry_s, "--expiry-s", "after this time it is not sent any more"},
              {"response_topic", &response_topic, "--response-topic",
               "where the client publishes its answer"},
              wait_parameter()});
  return all;
}

Status SendMessage::check() const {
  const auto is_name = [](const std::string& text) {
    return topic::check_name(text) == topic::Refusal::none && codec::is_utf8(text);
  };
  if (!is_name(topic)) return Error{"topic must be a topic name, without wildcards"};
  if (!response_topic.empty() && !is_name(response_topic))
    return Error{"response_topic must be a topic name, without wildcards"};
  if (qos != 1 && qos != 2) return Error{"qos must be 1 or 2, because QoS 0 has no ack"};
  if (expiry_s == 0 || expiry_s > UINT32_MAX) return Error{"expiry_s must be from 1 to 4294967295"};
  return AwaitedReceipt::check();
}

Parameters ShowReceipt::parameters() {
  Parameters all = of_client();
  all.insert(all.end(), {{"id", &id, "[id]", "id of the message; the newest ones if absent"},
                         wait_parameter()});
  return all;
}

Parameters CancelMessage::parameters() {
  Parameters all = of_client();
  all.push_back({"id", &id, "id", "id of the message", kRequired});
  return all;
}

}  // namespace skald::admin
