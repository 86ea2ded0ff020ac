#include "mqtt/node/stores/epoch_ends.h"

#include "mqtt/broker/loop/guards.h"
#include "mqtt/state/dist/codec.h"
#include "mqtt/state/inbox/codec.h"

namespace skald::stores {

namespace {

liveness::EndEpochDriver::Tables table_of(StoreKind kind, const route::RouteTable& known) {
  return {{static_cast<store::StoreNumber>(kind), &known}};
}

}  // namespace

/// The command that ends a liveness epoch in the state machines of this kind of store.
std::string EpochEnds::command(LivenessEpoch epoch, const range::Descriptor* range) const {
  const std::uint32_t level = range == nullptr ? kOldestLevel : range->level;
  if (kind_ == StoreKind::dist) return dist::encode_command(dist::EndEpoch{epoch, sweep_}, level);
  if (kind_ != StoreKind::inbox) return {};
  inbox::Command command;
  command.operations.emplace_back(inbox::EndEpoch{epoch});
  return inbox::encode_command(command, level);
}

std::vector<EpochEnds::EndRequest> EpochEnds::tick(std::uint64_t now_us,
                                                   const route::RouteTable& known) {
  std::vector<EndRequest> end_requests;
  for (const auto& due : driver_.tick(now_us, table_of(kind_, known))) {
    end_requests.push_back(
        {due.epoch, due.range,
         range::ManageRequest{
             0, {}, range::EndEpoch{due.epoch, command(due.epoch, known.range(due.range))}}});
  }
  return end_requests;
}

std::optional<EpochEnds::EndRequest> EpochEnds::answered(LivenessEpoch epoch, RangeId id,
                                                         const range::Reply& reply,
                                                         const route::RouteTable& known) {
  const range::Descriptor* range = known.range(id);
  const bool done =
      reply.outcome == range::Outcome::kDone || !SKALD_GUARD(broker::Guard::kEndsDone);
  if (!done || range == nullptr) return std::nullopt;
  if (kind_ == StoreKind::dist && SKALD_GUARD(broker::Guard::kSweptWhole)) {
    const auto decoded = dist::decode_reply(reply.bytes);
    if (decoded && decoded->more) {
      return EndRequest{epoch, id,
                        range::DataRequest{.boundary_ver = range->epoch.boundary_ver,
                                           .channel = {},
                                           .bytes = command(epoch, range),
                                           .level = range->level}};
    }
  }
  // The range may have split before it applied the command, and `known` may not show that yet.
  if (!reply.descriptors.empty()) range = &reply.descriptors.front();
  driver_.on_done(epoch, static_cast<store::StoreNumber>(kind_), range->boundary);
  return std::nullopt;
}

std::vector<LivenessEpoch> EpochEnds::take_ended(const route::RouteTable& known) {
  std::vector<LivenessEpoch> ended = driver_.complete(table_of(kind_, known));
  for (const LivenessEpoch epoch : ended) driver_.close(epoch);
  return ended;
}

}  // namespace skald::stores
