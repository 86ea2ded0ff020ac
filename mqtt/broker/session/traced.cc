// Reports the packets that a session sends and receives to the tracer (mqtt/broker/trace/tracer.h).
//
// Called only while a trace is active. It decodes packets a second time, so that untraced sessions
// pay nothing.
#include <string>
#include <utility>

#include "mqtt/broker/session/session.h"
#include "mqtt/broker/trace/event.h"
#include "mqtt/broker/trace/tracer.h"
#include "mqtt/protocol/codec/reasons.h"

namespace skald::session {

using codec::ReasonCode;
using trace::What;

namespace {

// Maximum number of reason codes shown for a SUBACK or UNSUBACK.
constexpr std::size_t kCodesShown = 10;

std::string words_of(ReasonCode reason) {
  return reason == ReasonCode::success ? std::string() : codec::name(reason);
}

std::string words_of(const std::vector<ReasonCode>& reasons) {
  std::string words;
  for (std::size_t i = 0; i < std::min(reasons.size(), kCodesShown); ++i) {
    words += (i == 0 ? "" : ", ") + std::string(codec::name(reasons[i]));
  }
  return reasons.size() > kCodesShown ? words + ", ..." : words;
}

/// Traces a packet as one event, or as one event for each filter.
class PacketTracer {
 public:
  PacketTracer(const Session& session, trace::Event event) : session_(session), event_(event) {}

  void operator()(const codec::Subscribe& packet) {
    event_.packet_id = packet.packet_id;
    event_.is_filter = true;
    for (const codec::Subscribe::Entry& entry : packet.entries) {
      event_.message = {entry.filter, entry.options.qos};
      event_.reason = entry.options.no_local ? "No Local" : "";
      session_.tell_tracer(event_);
    }
  }
  void operator()(const codec::Unsubscribe& packet) {
    event_.packet_id = packet.packet_id;
    event_.is_filter = true;
    for (const std::string& filter : packet.filters) {
      event_.message = {filter, codec::QoS::at_most_once};
      session_.tell_tracer(event_);
    }
  }
  template <class Packet>
  void operator()(const Packet& packet) {
    std::string words;
    if constexpr (requires { packet.packet_id; }) event_.packet_id = packet.packet_id;
    if constexpr (requires { packet.reason; }) words = words_of(packet.reason);
    if constexpr (requires { packet.reasons; }) words = words_of(packet.reasons);
    if constexpr (requires { packet.reason_string; }) {
      if (packet.reason_string && event_.what == What::received) {
        event_.remote_text = *packet.reason_string;
      } else if (packet.reason_string) {
        words += ": " + *packet.reason_string;
      }
    }
    event_.reason = words;
    session_.tell_tracer(event_);
  }

 private:
  const Session& session_;
  trace::Event event_;
};

}  // namespace

void Session::tell_tracer(trace::Event event) const {
  event.tenant = tenant_;
  event.client = client_id_;
  workspace_->tracer->tell(event);
}

/// Traces the CONNECT late, because the client's identity was unknown when it arrived.
void Session::trace_connect() const {
  tell_tracer({.what = What::received,
               .packet = codec::PacketType::connect,
               .reason = clean_start_ ? "clean start" : ""});
}

void Session::trace_control(bool received, std::string_view packets) const {
  if (tenant_.empty()) return;
  for (std::string_view rest = packets; !rest.empty();) {
    const codec::FrameResult found = codec::next_frame(rest, rest.size());
    if (found.status != codec::FrameStatus::complete) return;
    rest.remove_prefix(found.frame.bytes.size());
    const auto decoded = codec::decode_control(found.frame, version_);
    const auto* packet = std::get_if<codec::ControlPacket>(&decoded);
    if (packet == nullptr) continue;  // malformed: the disconnect event gives the reason
    std::visit(PacketTracer(*this, {.what = received ? What::received : What::sent,
                                    .packet = found.frame.type()}),
               *packet);
  }
}

void Session::trace_publish(const codec::PublishView& publish) const {
  tell_tracer({.what = What::received,
               .packet = codec::PacketType::publish,
               .packet_id = publish.packet_id,
               .message = publish,
               .reason = publish.retain ? "to be retained" : ""});
}

void Session::trace_delivery(const mqtt::PublicationView& publication, const Delivery& delivery,
                             codec::QoS qos, std::uint16_t packet_id) const {
  trace::Message message = publication;
  message.qos = qos;
  std::string words = delivery.dup ? "repeated" : "";
  if (delivery.group != nullptr) words = "as a member of the group " + *delivery.group;
  tell_tracer({.what = What::sent,
               .packet = codec::PacketType::publish,
               .packet_id = packet_id,
               .message = message,
               .reason = words});
}

}  // namespace skald::session
