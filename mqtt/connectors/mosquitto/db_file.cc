#include "mqtt/connectors/mosquitto/db_file.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "mqtt/protocol/codec/decoder.h"
#include "mqtt/protocol/codec/encoder.h"
#include "mqtt/protocol/topic/topic.h"

namespace skald::mosquitto {
namespace {

using namespace std::string_view_literals;

constexpr std::uint32_t kOldest = 5;
constexpr std::uint32_t kNewest = 6;

enum class Chunk : std::uint32_t { settings = 1, message, queued, retained, subscription, client };

/// States of a queued message, as Mosquitto numbers them.
constexpr unsigned kWaitForPuback = 3;
constexpr unsigned kWaitForPubrec = 5;
constexpr unsigned kResendPubrel = 6;
constexpr unsigned kWaitForPubcomp = 9;

/// Reads values in sequence. A read past the end returns zero and sets `failed`.
class Bytes {
 public:
  explicit Bytes(std::string_view text) : rest_(text) {}

  std::string_view take(std::size_t size) {
    if (size > rest_.size()) {
      failed_ = true;
      rest_ = {};
      return {};
    }
    const std::string_view taken = rest_.substr(0, size);
    rest_.remove_prefix(size);
    return taken;
  }
  unsigned u8() { return static_cast<unsigned>(big(1)); }
  std::uint16_t u16() { return static_cast<std::uint16_t>(big(2)); }
  std::uint32_t u32() { return static_cast<std::uint32_t>(big(4)); }
  std::uint64_t native() {
    std::uint64_t value = 0;
    const std::string_view taken = take(8);
    for (std::size_t i = taken.size(); i > 0; --i) {
      value = value << 8 | static_cast<unsigned char>(taken[i - 1]);
    }
    return value;
  }
  std::string_view rest() const { return rest_; }
  bool failed() const { return failed_; }

 private:
  std::uint64_t big(std::size_t size) {
    std::uint64_t value = 0;
    for (const char c : take(size)) value = value << 8 | static_cast<unsigned char>(c);
    return value;
  }

  std::string_view rest_;
  bool failed_ = false;
};

}  // namespace

/// Reuses the packet decoder, by wrapping the properties in a PUBLISH and decoding that.
std::optional<Properties> read_properties(std::string_view topic, std::string_view encoded) {
  if (topic.empty() || topic.size() > 0xFFFF) return std::nullopt;
  std::string body;
  codec::put_u16(static_cast<std::uint16_t>(topic.size()), body);
  body.append(topic).append(encoded.empty() ? "\0"sv : encoded);
  const codec::Frame frame{.bytes = body,
                           .body = body,
                           .first = static_cast<std::uint8_t>(codec::PacketType::publish) << 4};
  codec::PublishView view;
  std::string scratch;
  std::vector<std::uint32_t> ids;
  codec::DecodeError error;
  if (!codec::decode_server_publish(frame, codec::Version::v5, view, scratch, ids, error)) {
    return std::nullopt;
  }
  return Properties{std::string(view.forward_properties), ids.empty() ? 0 : ids.front()};
}

std::optional<codec::Subscribe> read_subscription(std::string filter, unsigned options,
                                                  std::uint32_t id) {
  const unsigned qos = options & 0x03U;
  // Validate it as a plain filter, because `$queue/` is not special to Mosquitto. Skald may refuse
  // such a filter later, but it must not count as damage to the file.
  if (qos > 2 || topic::check_plain_filter(filter) != topic::Refusal::none) return std::nullopt;
  codec::Subscribe subscribe;
  subscribe.subscription_id = id;
  subscribe.entries.push_back({std::move(filter),
                               {.qos = static_cast<codec::QoS>(qos),
                                .no_local = (options & 0x04U) != 0,
                                .retain_as_published = (options & 0x08U) != 0,
                                .retain_handling = codec::RetainHandling::do_not_send}});
  return subscribe;
}

Progress progress_of(unsigned state) {
  if (state == kResendPubrel || state == kWaitForPubcomp) return Progress::received;
  if (state == kWaitForPuback || state == kWaitForPubrec) return Progress::begun;
  return Progress::waiting;
}

namespace {

class DatabaseReader {
 public:
  explicit DatabaseReader(std::uint32_t version) : version_(version) {}

  /// Reads one chunk. Returns false if it is malformed.
  bool chunk(Chunk type, Bytes in) {
    switch (type) {
      case Chunk::settings:
        return true;
      case Chunk::message:
        return message(in);
      case Chunk::queued:
        return queued(in);
      case Chunk::retained:
        made.retained.push_back(in.native());
        return !in.failed();
      case Chunk::subscription:
        return subscription(in);
      case Chunk::client:
        return client(in);
    }
    return false;
  }

  /// Removes references to missing messages.
  void finish() {
    const auto missing = [this](std::uint64_t key) { return !made.messages.contains(key); };
    made.skipped += std::erase_if(made.retained, missing);
    for (auto& [id, session] : made.sessions) {
      for (auto* list : {&session.queue, &session.incoming}) {
        made.skipped += std::erase_if(
            *list, [&missing](const QueuedMessage& one) { return missing(one.message); });
      }
    }
  }

  Database made;

 private:
  bool message(Bytes in) {
    const std::uint64_t key = in.native();
    StoredMessage message;
    message.expires_s = static_cast<std::int64_t>(in.native());
    const std::uint32_t payload_size = in.u32();
    in.u16();  // packet id of its publisher
    const std::size_t publisher_size = in.u16();
    const std::size_t user_size = in.u16();
    const std::size_t topic_size = in.u16();
    in.u16();  // port
    const unsigned qos = in.u8();
    message.retain = in.u8() != 0;
    in.take(publisher_size + user_size);
    message.topic = in.take(topic_size);
    message.payload = in.take(payload_size);
    const auto properties = read_properties(message.topic, in.rest());
    if (in.failed() || qos > 2 || !properties) return false;
    message.qos = static_cast<codec::QoS>(qos);
    message.properties = properties->forward;
    made.messages[key] = std::move(message);
    return true;
  }

  bool client(Bytes in) {
    StoredSession session;
    session.expires_at_s = static_cast<std::int64_t>(in.native());
    session.expiry_s = in.u32();
    in.u16();  // last packet id
    const std::size_t id_size = in.u16();
    std::size_t user_size = 0;
    if (version_ >= 6) {
      session.port = in.u16();
      user_size = in.u16();
      in.take(4);  // padding
    }
    const std::string_view id = in.take(id_size);
    session.user = in.take(user_size);
    // For a client without a user name, Mosquitto 2.0 writes leftover bytes of an earlier client.
    if (session.user.contains('\0')) session.user.clear();
    if (in.failed() || id.empty()) return false;
    made.sessions[std::string(id)] = std::move(session);
    return true;
  }

  StoredSession* session_of(std::string_view id) {
    const auto found = made.sessions.find(id);
    return found == made.sessions.end() ? nullptr : &found->second;
  }

  bool queued(Bytes in) {
    QueuedMessage queued;
    queued.message = in.native();
    queued.packet_id = in.u16();
    const std::size_t id_size = in.u16();
    const unsigned qos = in.u8();
    const unsigned state = in.u8();
    in.u8();  // RETAIN and DUP
    const bool incoming = in.u8() == 0;
    StoredSession* session = session_of(in.take(id_size));
    const auto properties = read_properties("x", in.rest());
    if (in.failed() || qos > 2 || session == nullptr || !properties) return false;
    queued.qos = static_cast<codec::QoS>(qos);
    queued.subscription_id = properties->subscription_id;
    queued.progress = progress_of(state);
    (incoming ? session->incoming : session->queue).push_back(queued);
    return true;
  }

  bool subscription(Bytes in) {
    const std::uint32_t subscription_id = in.u32();
    const std::size_t id_size = in.u16();
    const std::size_t filter_size = in.u16();
    const unsigned qos = in.u8();
    const unsigned options = in.u8();
    in.take(2);  // padding
    StoredSession* session = session_of(in.take(id_size));
    auto subscribe = read_subscription(std::string(in.take(filter_size)),
                                       (options & ~0x03U) | std::min(qos, 3U), subscription_id);
    if (in.failed() || session == nullptr || !subscribe) return false;
    session->subscriptions.push_back(std::move(*subscribe));
    return true;
  }

  std::uint32_t version_;
};

}  // namespace

Result<Database> read_database(std::string_view text) {
  Bytes in(text);
  if (in.take(kMagic.size()) != kMagic) return Error{"this is not a Mosquitto database"};
  in.u32();  // a checksum that is never set
  const std::uint32_t version = in.u32();
  if (in.failed() || version < kOldest || version > kNewest) {
    return Error{"version " + std::to_string(version) +
                 " of the format cannot be read; let Mosquitto 2.0 write the file anew: start it, "
                 "and stop it"};
  }
  DatabaseReader reader(version);
  while (!in.rest().empty()) {
    const std::size_t at = text.size() - in.rest().size();
    const std::uint32_t type = in.u32();
    const std::uint32_t length = in.u32();
    const std::string_view content = in.take(length);
    if (in.failed() || type < 1 || type > 6) {
      reader.made.damage = "byte " + std::to_string(at) + " of " + std::to_string(text.size()) +
                           ": " + (in.failed() ? "the file ends there" : "no chunk begins there");
      break;
    }
    if (!reader.chunk(static_cast<Chunk>(type), Bytes(content))) ++reader.made.skipped;
  }
  reader.finish();
  return std::move(reader.made);
}

}  // namespace skald::mosquitto
