#include "mqtt/state/queue/block.h"

#include <algorithm>
#include <map>

#include "mqtt/protocol/publication_codec.h"
#include "mqtt/state/presence_guards.h"
#include "mqtt/state/queue/queue.h"

namespace skald::queue {

void add_message(Append& append, const mqtt::PublicationView& publication) {
  const std::size_t before = append.block.size();
  mqtt::put_publication(append.block, publication);
  // This hash is stable, and the same on all nodes.
  std::uint64_t hash = mqtt::persistent_epoch({}, publication.topic).node.value;
  // An ordered queue keeps messages with the same hash in order. A client's presence events have
  // different topics but one publisher, so take the hash from the publisher.
  const mqtt::Publisher& publisher = publication.info.publisher;
  if (mqtt::is_presence(publisher) && SKALD_GUARD(presence::Guard::kOrderedByClient))
    hash = publisher.session << 56;
  append.heads.push_back({static_cast<std::uint32_t>(append.block.size() - before),
                          publication.info.qos, static_cast<std::uint8_t>(hash >> 56),
                          publication.info.expiry_ms});
}

std::string_view BlockReader::message(const Queue& queue, Offset offset) {
  const auto look_up = [&]() -> std::string_view {
    const auto at = blocks_.lower_bound(offset);
    if (at == blocks_.end() || offset - at->first >= at->second.messages.size()) return {};
    return at->second.messages[offset - at->first];
  };
  if (const std::string_view kept = look_up(); queue_ == &queue && !kept.empty()) return kept;
  if (std::exchange(queue_, &queue) != &queue || bytes_ > kKeptBytes) {
    blocks_.clear();
    bytes_ = 0;
  }
  const Offset first = queue.backlog().segments().block_of(offset);
  std::optional<std::string> bytes = get_(key_of(queue.prefix(), Tag::block, first));
  if (!bytes) return {};
  Block& block = blocks_[first] = {std::move(*bytes), {}};
  bytes_ += block.bytes.size();
  mqtt::PublicationView publication;
  for (Reader reader(block.bytes); !reader.rest().empty();) {
    const std::string_view rest = reader.rest();
    if (!mqtt::read_publication(reader, publication)) break;
    block.messages.push_back(rest.substr(0, rest.size() - reader.rest().size()));
  }
  return look_up();
}

Claims BlockReader::claims(const Queue& queue, const ConsumerId& id, std::uint64_t from) {
  const Consumer& consumer = queue.consumers().at(id);
  const std::vector<Claim>& open = consumer.claims;
  const Settings& settings = queue.header().settings;
  const bool is_sink = queue.kind() == Kind::sink;
  Claims claims{.consumer = id,
                .from = from,
                .lowest = open.empty() ? consumer.last + 1 : open.front().number,
                .last = consumer.last,
                .ordered = settings.ordered,
                .alone = consumer.is_alone && !open.empty() ? open.front().number : 0,
                .revoked = consumer.revoked,
                .ack_timeout_s = settings.ack_timeout_s,
                .prefetch = settings.prefetch,
                .delays_retries = settings.retry_delay_s != 0};
  if (consumer.member.is_persistent()) {
    const auto member = queue.members().find(rest_of(consumer.member));
    if (member != queue.members().end()) claims.topics = member->second.topics;
  }
  // Under `$share/`, a client gets only what matches the filter that it has subscribed to.
  if (!queue.header().route.filter.empty() && claims.topics.empty() && !consumer.member.by_name)
    claims.topics = topic::topics_of(queue.id());
  auto next = std::ranges::lower_bound(open, from, {}, &Claim::number);
  // The delayed messages of one topic have kClaimsBytes of their own, because they may wait long.
  std::map<unsigned, std::size_t> by_topic;
  std::size_t largest = 0;
  for (; next != open.end() && claims.messages.size() - largest < kClaimsBytes; ++next) {
    const DueOrder::Place place = queue.backlog().segments().place_of(next->offset);
    std::size_t* const of_topic = queue.delays() ? &by_topic[DueOrder::topic_of(place)] : nullptr;
    if (of_topic != nullptr && *of_topic >= kClaimsBytes) continue;
    const std::string_view bytes = message(queue, next->offset);
    if (bytes.empty()) break;
    if (of_topic != nullptr) largest = std::max(largest, *of_topic += bytes.size());
    if (claims.numbers.empty()) {  // expect the others to be like the first
      const std::size_t count =
          std::min<std::size_t>(open.end() - next, kClaimsBytes / bytes.size() + 1);
      claims.numbers.reserve(count);
      claims.messages.reserve(count * bytes.size());
    }
    claims.numbers.push_back(next->number);
    claims.messages.append(bytes);
    // A sink would pass the number of tries on to its target, as a property of the message.
    const Returned* history = queue.backlog().history_of(next->offset);
    if (history != nullptr && (!is_sink || is_transfer(consumer.stage)))
      claims.repeats.push_back({next->number, history->tries, history->reason, history->words});
  }
  claims.to = next == open.end() ? consumer.last + 1 : next->number;
  return claims;
}

}  // namespace skald::queue
