#include "mqtt/broker/wire/delivery_channel.h"

#include <boost/test/unit_test.hpp>
#include <deque>
#include <set>
#include <sstream>

#include "config/base/random.h"
#include "kv/timing.h"
#include "mqtt/broker/wire/earlier_epoch.h"
#include "mqtt/broker/wire/loop_codec.h"

namespace skald::delivery_channel_test {
using wire::DeliveryAck;
using wire::DeliveryBatch;
using wire::DeliveryReceiver;
using wire::DeliverySender;

namespace {

const LivenessEpoch kSender{NodeId{1}, EpochNumber{10}};
const LivenessEpoch kReceiver{NodeId{2}, EpochNumber{20}};
constexpr auto kHeard = [](NodeId) { return std::uint64_t{0}; };
constexpr auto kSilent = [](NodeId) { return timing::kSilentUs; };

std::string item(std::uint64_t number, std::size_t bytes = 0, const wire::Member& member = {}) {
  mqtt::PublicationInfo info;
  info.sequence = number;
  const auto publication = mqtt::Publication::make(info, "t", "a", {}, std::string(bytes, 'x'));
  std::string encoded;
  wire::ItemWriter().put(encoded, mqtt::PublicationView::of(publication), 0, member);
  return encoded;
}

tenant::Budget plenty;

bool add(DeliverySender& sender, LivenessEpoch to, const std::string& item, std::uint64_t waiter) {
  return sender.add(to, "t", item, 1, waiter);
}

/// Passes a batch to the receiver, and returns its ack. Appends the sequence numbers of the
/// messages to `got`, skipping duplicates.
DeliveryAck hand(DeliveryReceiver& receiver, const DeliveryBatch& batch,
                 std::vector<std::uint64_t>& got) {
  const std::size_t skip = receiver.accept(batch);
  wire::ItemReader reader(batch.items);
  wire::DeliveryItemView item;
  for (std::size_t i = 0; reader.next(item); ++i) {
    if (i >= skip) got.push_back(item.publication.info.sequence);
  }
  BOOST_TEST(reader.ok());
  DeliveryAck ack;
  BOOST_TEST(receiver.answer(batch, ack));
  return ack;
}

/// A PUBLISH packet of QoS 0 and its view. Only the sizes of its fixed header are right.
struct Packet {
  Packet(const mqtt::PublicationInfo& info, std::size_t topic, std::size_t payload)
      : bytes("head" + std::string(topic, 't') + std::string(payload, 'p')) {
    view.info = info;
    view.tenant = "tenant";
    view.frame = bytes;
    view.topic = view.frame.substr(4, topic);
    view.payload = view.frame.substr(4 + topic);
  }

  const std::string bytes;
  mqtt::PublicationView view;
};

/// Encodes `count` consecutive publishes of one client.
std::string burst(std::uint64_t count) {
  std::string bytes;
  wire::ItemWriter writer;
  for (std::uint64_t i = 1; i <= count; ++i)
    writer.put(bytes, Packet({.publisher = {}, .sequence = i}, 1, i).view);
  return bytes;
}

/// Describes every field of an item.
std::string text_of(const wire::DeliveryItemView& item) {
  const auto& [info, tenant, topic, properties, payload, frame, id_offset, is_v5, shared] =
      item.publication;
  std::ostringstream out;
  for (const std::uint64_t number : std::initializer_list<std::uint64_t>{
           info.publisher.epoch.node.value, info.publisher.epoch.number.value,
           info.publisher.session, info.sequence, info.stamp_ms, info.expiry_ms, info.retain_number,
           info.retain, static_cast<std::uint64_t>(info.qos), item.sender, item.member.session}) {
    out << number << ' ';
  }
  out << tenant << ' ' << topic << ' ' << properties << ' ' << payload << ' ' << frame;
  return out.str();
}

std::vector<std::string> texts_of(std::string_view items) {
  std::vector<std::string> texts;
  wire::ItemReader reader(items);
  for (wire::DeliveryItemView item; reader.next(item);) texts.push_back(text_of(item));
  if (!reader.ok()) texts.emplace_back("malformed");
  return texts;
}

}  // namespace

BOOST_AUTO_TEST_CASE(a_waiter_is_done_when_the_other_node_has_answered) {
  DeliverySender sender(kSender, 0, plenty);
  DeliveryReceiver receiver(kReceiver);
  BOOST_TEST(add(sender, kReceiver, item(1), 7));
  BOOST_TEST(add(sender, kReceiver, item(2), 0));
  const auto batches = sender.take_batches();
  BOOST_REQUIRE(batches.size() == 1U);
  BOOST_TEST(sender.take_batches().empty());
  BOOST_TEST(!sender.has_done());
  std::vector<std::uint64_t> got;
  sender.on_ack(hand(receiver, batches[0], got));
  BOOST_TEST(got == (std::vector<std::uint64_t>{1, 2}));
  BOOST_TEST(sender.take_done() == std::vector<std::uint64_t>{7});
  BOOST_TEST(sender.waiting_bytes() == 0U);
}

BOOST_AUTO_TEST_CASE(for_a_node_that_is_cut_off_nobody_is_silent) {
  BOOST_TEST(wire::certain_silence_us(600'000, 100'000) == 600'000U);
  // This node has not heard from a majority for 550 ms, so it may be the one that is cut off. It
  // must not blame a peer that has been silent for longer, because that peer may just have been
  // idle at first.
  BOOST_TEST(wire::certain_silence_us(900'000, 550'000) == 0U);
  BOOST_TEST(wire::certain_silence_us(5'000'000, 4'950'000) == 0U);
  BOOST_TEST(wire::certain_silence_us(~std::uint64_t{0}, 550'000) == ~std::uint64_t{0});
}

BOOST_AUTO_TEST_CASE(a_silent_node_holds_up_nobody_and_gets_everything_later) {
  DeliverySender sender(kSender, 0, plenty);
  DeliveryReceiver receiver(kReceiver);
  sender.tick(0, kHeard);
  add(sender, kReceiver, item(1), 7);
  static_cast<void>(sender.take_batches());  // these batches are lost
  sender.tick(100'000, kHeard);
  BOOST_TEST(!sender.has_done());
  sender.tick(600'000, kSilent);
  BOOST_TEST(sender.take_done() == std::vector<std::uint64_t>{7});
  add(sender, kReceiver, item(2), 8);
  BOOST_TEST(sender.take_done() == std::vector<std::uint64_t>{8});
  // Even a long silence must not end the delivery channel, because other nodes may still reach the
  // peer. The channel ends only with the peer's liveness epoch, which Raft decides.
  sender.tick(60'000'000, kSilent);
  sender.connected(kReceiver.node);
  sender.tick(60'100'000, kHeard);
  std::vector<std::uint64_t> got;
  for (const DeliveryBatch& batch : sender.take_batches())
    sender.on_ack(hand(receiver, batch, got));
  BOOST_TEST(got == (std::vector<std::uint64_t>{1, 2}));
  BOOST_TEST(sender.waiting_bytes() == 0U);
}

BOOST_AUTO_TEST_CASE(a_full_channel_refuses) {
  tenant::Budget memory(700);
  DeliverySender sender(kSender, 0, memory, {.passing_bytes = 1000});
  BOOST_TEST(add(sender, kReceiver, item(1, 500), 0));
  BOOST_TEST(add(sender, kReceiver, item(2, 500), 0));
  BOOST_TEST(!add(sender, kReceiver, item(3, 500), 0));
  BOOST_TEST(sender.add(kReceiver, "neighbour", item(4), 1, 0));
  sender.end(kReceiver);
  BOOST_TEST(memory.held() == 0U);
}

BOOST_AUTO_TEST_CASE(a_full_batch_leaves_before_the_end_of_the_round) {
  DeliverySender sender(kSender, 0, plenty, {.batch_bytes = 1000});
  add(sender, kReceiver, item(1, 600), 0);
  BOOST_TEST(!sender.has_full_batch());
  BOOST_TEST(sender.take_batches(true).empty());
  add(sender, kReceiver, item(2, 600), 0);
  add(sender, kReceiver, item(3, 600), 0);
  BOOST_TEST(sender.has_full_batch());
  const auto full = sender.take_batches(true);
  BOOST_REQUIRE(full.size() == 1U);
  BOOST_TEST(full[0].count == 2U);
  BOOST_TEST(!sender.has_full_batch());
  const auto rest = sender.take_batches();
  BOOST_REQUIRE(rest.size() == 1U);
  BOOST_TEST(rest[0].first == 3U);
}

BOOST_AUTO_TEST_CASE(publishers_wait_for_a_node_that_takes_its_messages_and_for_no_other) {
  DeliverySender sender(kSender, 0, plenty, {.crowded_bytes = 1000});
  DeliveryReceiver receiver(kReceiver);
  sender.tick(0, kHeard);
  add(sender, kReceiver, item(1, 600), 0);
  BOOST_TEST(!sender.take_crowded());
  BOOST_TEST(sender.room() < 400U);
  add(sender, kReceiver, item(2, 600), 0);
  BOOST_TEST(sender.take_crowded());
  BOOST_TEST(!sender.take_crowded());
  BOOST_TEST(sender.room() == 0U);
  std::vector<std::uint64_t> got;
  sender.on_ack(hand(receiver, sender.take_batches().at(0), got));
  BOOST_TEST(sender.room() == 1000U);
  // The node answers pings, but its loop is stuck.
  add(sender, kReceiver, item(3, 2000), 0);
  BOOST_TEST(sender.take_crowded());
  sender.tick(timing::kStuckUs, kHeard);
  BOOST_TEST(sender.room() == 1000U);
  add(sender, kReceiver, item(4), 0);
  BOOST_TEST(!sender.take_crowded());
  // Publishers are not blocked by a node that has stopped responding.
  DeliverySender other(kSender, 0, plenty, {.crowded_bytes = 1000});
  add(other, kReceiver, item(1, 2000), 0);
  other.tick(timing::kSilentUs, kSilent);
  BOOST_TEST(other.room() == 1000U);
}

BOOST_AUTO_TEST_CASE(the_first_tick_takes_no_batch_for_lost_and_no_node_for_stuck) {
  DeliverySender sender(kSender, 0, plenty, {.crowded_bytes = 1000});
  add(sender, kReceiver, item(1, 2000), 0);
  BOOST_TEST(sender.take_batches().size() == 1U);
  sender.tick(3'600'000'000, kHeard);
  BOOST_TEST(sender.take_batches().empty());
  BOOST_TEST(sender.room() == 0U);
}

BOOST_AUTO_TEST_CASE(the_end_of_an_epoch_ends_its_waits) {
  DeliverySender sender(kSender, 0, plenty);
  add(sender, kReceiver, item(1), 7);
  sender.end({kReceiver.node, EpochNumber{19}});
  BOOST_TEST(!sender.has_done());
  sender.end(kReceiver);
  BOOST_TEST(sender.take_done() == std::vector<std::uint64_t>{7});
  // For a while, stale routes may still address the receiver's old liveness epoch. The sender
  // refuses such messages.
  BOOST_TEST(!add(sender, kReceiver, item(2), 8));
  const LivenessEpoch next{kReceiver.node, EpochNumber{21}};
  BOOST_TEST(add(sender, next, item(3), 9));
  const auto batches = sender.take_batches();
  BOOST_REQUIRE(batches.size() == 1U);
  BOOST_TEST(batches[0].first == 1U);
  DeliveryReceiver old_epoch(kReceiver);
  BOOST_TEST(old_epoch.accept(batches[0]) == 1U);  // the batch is for another epoch
}

BOOST_AUTO_TEST_CASE(a_sender_learns_of_a_new_epoch_from_its_answer) {
  DeliverySender sender(kSender, 0, plenty);
  add(sender, kReceiver, item(1), 7);
  const DeliveryBatch batch = sender.take_batches().at(0);
  DeliveryReceiver next({kReceiver.node, EpochNumber{21}});
  BOOST_TEST(next.accept(batch) == 1U);
  DeliveryAck ack;
  BOOST_REQUIRE(next.answer(batch, ack));
  sender.on_ack(ack);
  BOOST_TEST(sender.take_done() == std::vector<std::uint64_t>{7});
}

BOOST_AUTO_TEST_CASE(a_node_that_starts_ends_only_the_channel_to_its_earlier_epoch) {
  DeliverySender sender(kSender, 0, plenty);
  add(sender, kReceiver, item(1), 7);
  const DeliveryAck over = wire::epoch_is_over(sender.take_batches().at(0));
  sender.on_ack(over);
  BOOST_TEST(sender.take_done() == std::vector<std::uint64_t>{7});
  add(sender, over.to, item(2), 8);  // over.to is the lowest epoch that the receiver can have next
  sender.on_ack(over);               // a late duplicate
  BOOST_TEST(!sender.has_done());
  BOOST_TEST(sender.take_batches().size() == 1U);
}

BOOST_AUTO_TEST_CASE(a_new_epoch_of_the_sender_begins_anew) {
  DeliveryReceiver receiver(kReceiver);
  DeliverySender first(kSender, 0, plenty);
  add(first, kReceiver, item(1), 0);
  const DeliveryBatch late = first.take_batches().at(0);
  DeliverySender second({kSender.node, EpochNumber{11}}, 0, plenty);
  add(second, kReceiver, item(2), 0);
  std::vector<std::uint64_t> got;
  hand(receiver, second.take_batches().at(0), got);
  BOOST_TEST(receiver.accept(late) == 1U);
  BOOST_TEST(got == std::vector<std::uint64_t>{2});
}

// The network loses, repeats, delays and reorders batches and answers alike.
BOOST_AUTO_TEST_CASE(each_publication_arrives_once_and_in_order_over_any_network) {
  for (std::uint64_t seed = 1; seed <= 300; ++seed) {
    Random random(seed);
    DeliverySender sender(kSender, 3, plenty, {.window_bytes = 2000, .batch_bytes = 500});
    DeliveryReceiver receiver(kReceiver);
    std::deque<DeliveryBatch> batches;
    std::deque<DeliveryAck> acks;
    std::vector<std::uint64_t> got;
    std::set<std::uint64_t> done;
    std::uint64_t sent = 0;
    const bool bad = seed % 3 != 0;
    const auto lose = [&] { return bad && random.one_in(4); };
    for (std::uint64_t now = 0; got.size() < 200 || sender.waiting_bytes() > 0; now += 10'000) {
      BOOST_REQUIRE(now < 10'000'000'000);
      for (; sent < 200 && !random.one_in(3); ++sent) {
        add(sender, kReceiver, item(sent + 1), sent + 1);
      }
      if (bad && random.one_in(50)) sender.connected(kReceiver.node);
      sender.tick(now, kHeard);
      for (DeliveryBatch& batch : sender.take_batches()) {
        if (bad && random.one_in(5)) batches.push_back(batch);
        if (!lose()) batches.push_back(std::move(batch));
      }
      if (bad && batches.size() > 1 && random.one_in(5)) std::swap(batches[0], batches[1]);
      for (; !batches.empty() && !random.one_in(3); batches.pop_front()) {
        const DeliveryAck ack = hand(receiver, batches.front(), got);
        if (!lose()) acks.push_back(ack);
      }
      for (; !acks.empty() && !random.one_in(3); acks.pop_front()) sender.on_ack(acks.front());
      for (const std::uint64_t waiter : sender.take_done()) {
        BOOST_REQUIRE(waiter <= got.size());  // a message is reported as done only after delivery
        BOOST_REQUIRE(done.insert(waiter).second);
      }
    }
    BOOST_REQUIRE(got.size() == 200U);
    for (std::size_t i = 0; i < got.size(); ++i) BOOST_REQUIRE(got[i] == i + 1);
    BOOST_REQUIRE(done.size() == 200U);
    if (!bad) BOOST_REQUIRE(sender.repeats() == 0U);
  }
}

BOOST_AUTO_TEST_CASE(batches_and_answers_come_back_from_bytes) {
  DeliverySender sender(kSender, 3, plenty);
  add(sender, kReceiver, item(1, 100, {.session = 5, .group = UINT64_MAX, .loop = 1}), 0);
  add(sender, kReceiver, item(2), 0);
  const DeliveryBatch batch = sender.take_batches().at(0);
  const std::string bytes = wire::encode(batch);
  const auto decoded = wire::decode_loop_frame(bytes);
  BOOST_REQUIRE(decoded.ok());
  const auto& back = std::get<DeliveryBatch>(*decoded);
  BOOST_TEST(wire::encode(back) == bytes);
  BOOST_TEST(
      (back.from == kSender && back.to == kReceiver && back.channel == 3 && back.first == 1));
  BOOST_TEST(back.count == 2U);
  wire::ItemReader reader(back.items);
  wire::DeliveryItemView read;
  BOOST_REQUIRE(reader.next(read));
  BOOST_TEST(read.publication.payload == std::string(100, 'x'));
  BOOST_TEST(
      (read.member.session == 5 && read.member.group == UINT64_MAX && read.member.loop == 1));
  BOOST_REQUIRE(reader.next(read));
  BOOST_TEST(read.member.session == 0U);
  BOOST_TEST((!reader.next(read) && reader.ok()));
  const auto ack =
      wire::decode_loop_frame(wire::encode(DeliveryAck{kSender, kReceiver, 3, 7, true}));
  BOOST_REQUIRE(ack.ok());
  BOOST_TEST((std::get<DeliveryAck>(*ack).through == 7 && std::get<DeliveryAck>(*ack).gap));
  const auto held = wire::decode_loop_frame(
      wire::encode(wire::HeldList{kSender, kReceiver, 3, 1, {5, 1U << 30}}));
  BOOST_REQUIRE(held.ok());
  BOOST_TEST((std::get<wire::HeldList>(*held).sessions == std::vector<std::uint64_t>{5, 1U << 30}));
  const auto read_all = [](std::string_view frame) {
    const auto any = wire::decode_loop_frame(frame);
    if (!any || any->index() != 0) return;
    wire::ItemReader items(std::get<DeliveryBatch>(*any).items);
    wire::DeliveryItemView one;
    while (items.next(one)) {
    }
  };
  Random random(1);
  for (int round = 0; round < 20'000; ++round) {
    std::string damaged = bytes;
    damaged[random.below(damaged.size())] = static_cast<char>(random.below(256));
    read_all(damaged);
  }
  for (std::size_t size = 0; size < bytes.size(); ++size) {
    read_all(std::string_view(bytes).substr(0, size));
  }
}

BOOST_AUTO_TEST_CASE(a_packet_that_can_be_forwarded_travels_as_it_is) {
  const std::string packet(
      "\x32\x07\x00\x01"
      "a"
      "\x00\x07"
      "xy",
      9);
  mqtt::PublicationView sent;
  sent.info.publisher = {{NodeId{5}, EpochNumber{0}}, 6};
  sent.info.sequence = 7;
  sent.info.stamp_ms = 8;
  sent.info.qos = codec::QoS::at_least_once;
  sent.info.retain = true;
  sent.tenant = "t";
  sent.frame = packet;
  sent.frame_packet_id_offset = 5;
  sent.topic = sent.frame.substr(4, 1);
  sent.payload = sent.frame.substr(7);
  const auto check = [&](const mqtt::PublicationView& got) {
    BOOST_TEST((got.info.publisher == sent.info.publisher && got.info.sequence == 7 &&
                got.info.stamp_ms == 8 && got.info.expiry_ms == sent.info.expiry_ms));
    BOOST_TEST((got.info.qos == sent.info.qos && got.info.retain));
    BOOST_TEST((got.tenant == "t" && got.topic == "a" && got.payload == "xy"));
    BOOST_TEST(got.properties.empty());
  };
  std::string bytes;
  wire::ItemWriter().put(bytes, sent);
  sent.info.expiry_ms = 9;
  wire::ItemWriter().put(bytes, sent);
  sent.frame = {};
  wire::ItemWriter().put(bytes, sent);
  wire::ItemReader reader(bytes);
  wire::DeliveryItemView item;
  for (const std::uint64_t expiry_ms : {0, 9, 9}) {
    sent.info.expiry_ms = expiry_ms;
    BOOST_REQUIRE(reader.next(item));
    check(item.publication);
  }
  BOOST_TEST(item.publication.frame.empty());
  BOOST_TEST((!reader.next(item) && reader.ok()));
  wire::ItemReader again(bytes);
  BOOST_REQUIRE(again.next(item));
  BOOST_TEST(item.publication.frame == packet);
  BOOST_TEST(item.publication.frame_packet_id_offset == 5U);
  BOOST_TEST(!item.publication.frame_is_v5);
}

BOOST_AUTO_TEST_CASE(the_next_publish_of_a_client_takes_nine_bytes_besides_its_packet) {
  BOOST_TEST(burst(3).size() - burst(2).size() == 9 + Packet({}, 1, 3).bytes.size());
  const std::string alone = burst(2).substr(burst(1).size());
  BOOST_TEST(texts_of(alone) == std::vector<std::string>{"malformed"});
}

BOOST_AUTO_TEST_CASE(whatever_differs_from_the_item_before_arrives) {
  Random random(1);
  const auto seldom = [&random](std::uint64_t value) { return random.one_in(20) ? value : 0; };
  std::string bytes;
  std::vector<std::string> sent;
  wire::ItemWriter writer;
  for (std::uint64_t sequence = 1; sent.size() < 2000; sequence += 1 + seldom(1)) {
    const Packet packet({.publisher = {{NodeId{1 + seldom(1)}, EpochNumber{seldom(1)}}, seldom(1)},
                         .sequence = sequence,
                         .retain_number = seldom(1),
                         .stamp_ms = seldom(1),
                         .expiry_ms = seldom(1),
                         .retain = random.one_in(2)},
                        255 + seldom(1), random.one_in(50) ? 65'536 : random.below(300));
    wire::DeliveryItemView item{packet.view, seldom(1), {.session = seldom(1)}};
    if (random.one_in(20)) item.publication.tenant = "other";
    if (random.one_in(20)) item.publication.frame = {};
    writer.put(bytes, item.publication, item.sender, item.member);
    sent.push_back(text_of(item));
  }
  BOOST_TEST((texts_of(bytes) == sent));
}

BOOST_AUTO_TEST_CASE(damaged_short_items_are_read_within_their_bytes) {
  Random random(1);
  for (int round = 0; round < 20'000; ++round) {
    std::string damaged = burst(4);
    damaged[random.below(damaged.size())] = static_cast<char>(random.below(256));
    BOOST_REQUIRE(!texts_of(damaged).empty());
  }
}

}  // namespace skald::delivery_channel_test
