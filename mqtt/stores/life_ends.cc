#include "mqtt/stores/life_ends.h"

#include "mqtt/broker/guards.h"
#include "mqtt/dist/codec.h"
#include "mqtt/inbox/codec.h"

namespace skald::stores {

namespace {

lives::EndLifeDriver::Tables table_of(StoreKind kind, const route::RouteTable& known) {
  return {{static_cast<store::StoreNumber>(kind), &known}};
}

}  // namespace

/// The command that ends a life in the state machines of this kind of store.
std::string LifeEnds::command(Life life) const {
  if (kind_ == StoreKind::dist) return dist::encode_command(dist::EndLife{life, sweep_});
  if (kind_ != StoreKind::inbox) return {};
  inbox::Command command;
  command.operations.emplace_back(inbox::EndLife{life});
  return inbox::encode_command(command);
}

std::vector<LifeEnds::Ask> LifeEnds::tick(std::uint64_t now_us, const route::RouteTable& known) {
  std::vector<Ask> asks;
  for (const auto& due : driver_.tick(now_us, table_of(kind_, known))) {
    asks.push_back({due.life, due.range,
                    range::ManageRequest{0, {}, range::EndLife{due.life, command(due.life)}}});
  }
  return asks;
}

std::optional<LifeEnds::Ask> LifeEnds::answered(Life life, RangeId id, const range::Reply& reply,
                                                const route::RouteTable& known) {
  const range::Descriptor* range = known.range(id);
  const bool done =
      reply.outcome == range::Outcome::kDone || !SKALD_GUARD(broker::Guard::kEndsDone);
  if (!done || range == nullptr) return std::nullopt;
  if (kind_ == StoreKind::dist && SKALD_GUARD(broker::Guard::kSweptWhole)) {
    const auto decoded = dist::decode_reply(reply.bytes);
    if (decoded && decoded->more) {
      return Ask{
          life, id,
          range::DataRequest{
              .boundary_ver = range->epoch.boundary_ver, .lane = {}, .bytes = command(life)}};
    }
  }
  driver_.on_done(life, static_cast<store::StoreNumber>(kind_), range->boundary);
  return std::nullopt;
}

std::vector<Life> LifeEnds::take_ended(const route::RouteTable& known) {
  std::vector<Life> ended = driver_.complete(table_of(kind_, known));
  for (const Life life : ended) driver_.close(life);
  return ended;
}

}  // namespace skald::stores
