#include "mqtt/connectors/sink/republisher.h"

#include <algorithm>
#include <set>
#include <utility>

#include "mqtt/access/auth/authority.h"
#include "mqtt/protocol/codec/limits.h"
#include "mqtt/protocol/codec/reasons.h"
#include "mqtt/state/queue/dead_letter.h"

namespace skald::sink {

using codec::ReasonCode;

namespace {

/// True if a packet may have these properties, and the row's id (mqtt/protocol/codec/limits.h).
bool fits_with_id(const Properties& properties, std::string_view id) {
  constexpr std::size_t kAroundBytes = 5;
  std::size_t count = 1, bytes = kAroundBytes + Republisher::kIdProperty.size() + id.size();
  for (const Property& one : properties) {
    if (one.kind != Property::Kind::user) continue;
    ++count;
    bytes += kAroundBytes + one.name.size() + one.value.size();
  }
  return count <= codec::kUserPropertiesMax && bytes <= codec::kUserPropertyBytesMax;
}

}  // namespace

void Republisher::connected(std::string_view sink_name) {
  codec::Connect connect;
  connect.version = codec::Version::v5;
  connect.client_id = std::string(auth::kOwnClientIds).append("rule:").append(sink_name);
  client_.connect(connect);
  is_connected_ = true;
  is_accepted_ = false;
}

void Republisher::lost() {
  if (std::exchange(is_connected_, false) && outcome_.kind == Outcome::Kind::taken) {
    outcome_.kind = Outcome::Kind::failed;
    outcome_.why = "its own node has closed the connection";
  }
}

void Republisher::begin(Rows rows, std::uint64_t now_ms) {
  now_ms_ = now_ms;
  rows_ = std::move(rows);
  sent_ = open_ = pinged_ = 0;
  is_hopeless_.assign(rows_.size(), false);
  outcome_ = {.taken = std::vector<bool>(rows_.size())};
  send_more();
}

std::size_t Republisher::received(std::string_view in) {
  std::size_t taken = 0;
  while (is_connected_) {
    const client::Event event = client_.read(in.substr(taken));
    if (event.kind == client::Event::Kind::none) break;
    taken += event.frame.bytes.size();
    on_event(event);
  }
  send_more();
  return taken;
}

void Republisher::on_event(const client::Event& event) {
  using Kind = client::Event::Kind;
  if (event.kind == Kind::accepted) {
    is_accepted_ = true;
  } else if (event.kind == Kind::pong) {
    --open_;
    for (std::size_t i = 0; i < pinged_; ++i) {
      if (rows_[i]->qos == 0 || client_.link.max_qos == codec::QoS::at_most_once)
        outcome_.taken[i] = true;
    }
  } else if (event.kind == Kind::ack && event.id <= sent_) {
    const bool is_refused = codec::is_error(event.reason);
    if (event.frame.type() == codec::PacketType::pubrec && !is_refused)
      return client_.send(codec::PacketType::pubrel, event.id);
    --open_;
    outcome_.taken[event.id - 1] = !is_refused;
    is_hopeless_[event.id - 1] = event.is_final;
    if (is_refused) note_refusal(event.reason, event.remote_text, event.is_final);
  } else if (event.is_end()) {
    if (outcome_.kind == Outcome::Kind::taken) {
      if (event.kind == Kind::closed) note_refusal(event.reason);
      if (outcome_.kind != Outcome::Kind::refused) outcome_.kind = Outcome::Kind::failed;
      outcome_.why = "its own node" + event.full_text();
    }
    is_connected_ = false;
  }
}

void Republisher::send_more() {
  if (!is_connected_ || !is_accepted_) return;
  const client::Link& link = client_.link;
  bool lacks_ack = false;
  std::string properties;
  while (sent_ < rows_.size() && open_ < link.receive_maximum &&
         outcome_.kind == Outcome::Kind::taken) {
    const Row& row = *rows_[sent_];
    if (row.expiry_ms != 0 && row.expiry_ms <= now_ms_) {
      outcome_.taken[sent_++] = true;
      continue;
    }
    Properties passed = row.properties;
    std::erase_if(passed, [](const Property& one) { return one.name == kIdProperty; });
    properties.clear();
    put_properties(properties, passed);
    queue::put_user_property(properties, kIdProperty, row.id);
    codec::PublishHead head;
    head.topic = row.topic;
    head.forward_properties = properties;
    head.packet_id = static_cast<std::uint16_t>(sent_ + 1);
    head.qos = std::min(static_cast<codec::QoS>(row.qos), link.max_qos);
    head.retain = row.retain;
    if (row.expiry_ms != 0)
      head.message_expiry_s = static_cast<std::uint32_t>((row.expiry_ms - now_ms_ + 999) / 1000);
    // The node would close the connection for these, and the acks of earlier rows would be lost.
    if (row.retain && !link.retains) {
      note_refusal(ReasonCode::retain_not_supported);
    } else if (!fits_with_id(passed, row.id)) {
      note_refusal(ReasonCode::quota_exceeded,
                   "with skald-id, it has more than 1,024 user properties, or 256 KiB of them",
                   true);
    } else if (codec::publish_size(head, row.payload.size(), link.version) > link.max_packet) {
      note_refusal(ReasonCode::packet_too_large);
    } else {
      client_.send(head, row.payload);
      ++sent_;
      lacks_ack |= head.qos == codec::QoS::at_most_once;
      if (head.qos != codec::QoS::at_most_once) ++open_;
    }
  }
  if (!lacks_ack) return;
  // QoS 0 has no ack. The answer to a ping shows that the node has read those rows.
  client_.send(codec::Pingreq{});
  ++open_;
  pinged_ = sent_;
}

/// The first refusal decides the outcome.
void Republisher::note_refusal(ReasonCode reason, const std::string& words, bool is_final) {
  constexpr ReasonCode kOfRows[] = {
      ReasonCode::malformed_packet,    ReasonCode::protocol_error,
      ReasonCode::not_authorized,      ReasonCode::topic_name_invalid,
      ReasonCode::packet_too_large,    ReasonCode::payload_format_invalid,
      ReasonCode::retain_not_supported};
  if (outcome_.kind != Outcome::Kind::taken) return;
  is_final |= std::ranges::count(kOfRows, reason) > 0;
  outcome_.kind = is_final ? Outcome::Kind::refused : Outcome::Kind::failed;
  outcome_.concerns_batch = is_final;  // the node judges each row by itself
  // An operator may skip a row that lacks room, but `max_tries` does not count for it.
  outcome_.blame =
      reason == ReasonCode::quota_exceeded ? Outcome::Blame::unclear : Outcome::Blame::none;
  outcome_.why = std::string("its own node refuses a row: ") + codec::name(reason) +
                 (words.empty() ? "" : " (" + words + ")");
}

Outcome Republisher::finish(std::string why_unfinished) {
  if (!is_done()) {
    outcome_.kind = Outcome::Kind::failed;
    outcome_.why = std::move(why_unfinished);
  }
  // A row that has overtaken another of its topic goes again, so that the last one is the newest.
  // One that was refused for good can pass in a retry only if a limit changes meanwhile. So it
  // holds back only the retained rows that it could then replace.
  std::set<std::string_view> behind, behind_retained;
  for (std::size_t i = 0; i < rows_.size() && outcome_.kind != Outcome::Kind::taken; ++i) {
    const Row& row = *rows_[i];
    if (!outcome_.taken[i] && !is_hopeless_[i]) behind.insert(row.topic);
    if (!outcome_.taken[i] && row.retain) behind_retained.insert(row.topic);
    if (behind.contains(row.topic) || (row.retain && behind_retained.contains(row.topic)))
      outcome_.taken[i] = false;
  }
  // After a refusal for lack of room, the node takes no further row from this connection.
  if (outcome_.kind == Outcome::Kind::failed) is_connected_ = false;
  rows_.clear();
  sent_ = pinged_ = 0;
  return std::exchange(outcome_, {});
}

}  // namespace skald::sink
