#include "kv/liveness/liveness_messages.h"

#include "config/base/coding.h"

namespace skald::liveness {
namespace {

constexpr std::uint8_t kVersion = 1;
constexpr std::uint8_t kRenewal = 0;
constexpr std::uint8_t kAnswer = 1;
constexpr std::uint8_t kLapsed = 2;

void put_liveness_epoch(std::string& out, LivenessEpoch epoch) {
  put_be64(out, epoch.node.value);
  put_be64(out, epoch.number.value);
}

LivenessEpoch read_liveness_epoch(Reader& reader) {
  LivenessEpoch epoch;
  epoch.node.value = reader.be64();
  epoch.number.value = reader.be64();
  return epoch;
}

}  // namespace

std::string encode_liveness_message(const LivenessMessage& message) {
  std::string out;
  put_u8(out, kVersion);
  if (const auto* renewal = std::get_if<Renewal>(&message)) {
    put_u8(out, kRenewal);
    put_liveness_epoch(out, renewal->epoch);
    put_be64(out, renewal->number);
  } else if (const auto* lapsed = std::get_if<Lapsed>(&message)) {
    put_u8(out, kLapsed);
    for (const LivenessEpoch epoch : lapsed->epochs) put_liveness_epoch(out, epoch);
  } else {
    const auto& answer = std::get<RenewalAnswer>(message);
    put_u8(out, kAnswer);
    put_be64(out, answer.number);
    put_be64(out, answer.duration_us);
    put_u8(out, answer.ended ? 1 : 0);
  }
  return out;
}

Result<LivenessMessage> decode_liveness_message(std::string_view bytes) {
  Reader reader(bytes);
  reader.version(kVersion);
  const std::uint8_t kind = reader.u8();
  LivenessMessage message;
  if (kind == kRenewal) {
    Renewal renewal;
    renewal.epoch = read_liveness_epoch(reader);
    renewal.number = reader.be64();
    message = renewal;
  } else if (kind == kLapsed) {
    Lapsed lapsed;
    while (reader.ok() && !reader.done()) lapsed.epochs.push_back(read_liveness_epoch(reader));
    message = std::move(lapsed);
  } else {
    RenewalAnswer answer;
    answer.number = reader.be64();
    answer.duration_us = reader.be64();
    answer.ended = reader.u8() != 0;
    message = answer;
  }
  if (!reader.done() || kind > kLapsed)
    return Error{"liveness: a message of a peer cannot be read"};
  return message;
}

}  // namespace skald::liveness
