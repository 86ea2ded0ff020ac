// Compares every binary format, except those of Cap'n Proto, with the bytes of the released levels:
// pinned_bytes.txt, whose lines are `NAME HEX`. Each sample must encode to its line, and must
// encode to it again after decoding. Never change a line. A new sample fails and prints the line to
// add.
#include <boost/test/unit_test.hpp>
#include <fstream>
#include <set>

#include "gossip/members.h"
#include "kv/liveness/liveness_messages.h"
#include "kv/range/applier.h"
#include "kv/range/backup_file.h"
#include "kv/range/command.h"
#include "kv/range/snapshot_sender.h"
#include "kv/range/tombstone.h"
#include "kv/store/catalog.h"
#include "kv/store/log_codec.h"
#include "mqtt/access/auth/bans.h"
#include "mqtt/access/auth/stored_user.h"
#include "mqtt/access/records/state.h"
#include "mqtt/access/tenant/node_use.h"
#include "mqtt/broker/wire/delivery_item.h"
#include "mqtt/protocol/publication_codec.h"
#include "mqtt/state/dist/codec.h"
#include "mqtt/state/dist/keys.h"
#include "mqtt/state/inbox/codec.h"
#include "mqtt/state/inbox/keys.h"
#include "mqtt/state/inbox/peer_messages.h"
#include "mqtt/state/inbox/record.h"
#include "mqtt/state/queue/codec.h"
#include "mqtt/state/queue/dead_letter.h"
#include "mqtt/state/queue/envelope.h"
#include "mqtt/state/queue/records.h"
#include "mqtt/state/retain/codec.h"
#include "mqtt/state/retain/record.h"
#include "mqtt/state/stream/records.h"
#include "mqtt/state/tombstones.h"
#include "tests/upgrade/pins.h"

namespace skald::pinned_bytes_test {
namespace {

void pin_enums() {
  {
    using enum inbox::Result;
    pin_enum("inbox.result", done, full, no_inbox, fenced, foreign, absent, wrong_range, invalid,
             over_total, pressed, no_place, occupied, late);
  }
  {
    using enum queue::Answer::Result;
    pin_enum("queue.result", done, no_queue, full, resigned, invalid, fenced);
  }
  {
    using enum queue::Outcome;
    using enum queue::Stage;
    using enum queue::WhenFull;
    using enum queue::Append::Room;
    using enum queue::Reroute::Change;
    pin_enum("queue.outcome", done, expired, passed, rejected, unsent, in_doubt);
    pin_enum("queue.stage", active, retired, lost, hands_over, dead_letters, moves_back);
    pin_enum("queue.when_full", refuse, drop_newest, drop_oldest);
    pin_enum("queue.room", any, passing, none);
    pin_enum("queue.change", declared, undeclared, ended);
  }
  {
    using enum queue::Tag;
    pin_enum("queue.tag", header, member, segment, returned, consumer, recent, block);
  }
  using enum inbox::Detach::Why;
  using enum range::Replica::Role;
  using enum records::Verdict;
  using enum store::log_codec::Tag;
  pin_enum("inbox.why", clean, broken, drain);
  pin_enum("range.role", kVoter, kLearner, kIncoming, kOutgoing, kDemoting);
  pin_enum("records.verdict", done, conflict, full);
  pin_enum("log.tag", kBase, kEntry, kGarbage, kHardState, kMeta, kSequence, kRecord);
  std::string words;
  for (int i = 0; i <= 12; ++i) words += word_for(static_cast<inbox::EndReason>(i));
  pin("enum.inbox.end_reason", words);
}

void pin_inbox_commands() {
  using namespace inbox;
  const std::vector<Operation> operations = {
      Attach{kName, kOwner, "user", flag(1), flag(2), 201, maybe(3, Will{message(), 202}), kQuota,
             flag(4), flag(5), flag(6), 203, 204,
             maybe(7, Presence{"origin", "details", flag(10)})},
      Detach{kName, 201, up_to(Detach::Why::drain), maybe(1, 202U), 203, reason(), "details"},
      Subscribe{kName, 201, "f/+", options(), 202, flag(1)},
      Unsubscribe{kName, 201, "f/+"},
      Accept{kName, 201, 202, 203},
      HandedOut{kName, 201, 202, 203},
      inbox::Release{kName, 201, 202},
      Insert{201,
             flag(1),
             202,
             flag(2),
             flag(3),
             flag(5) ? queue::kNoShare : queue::Share{},
             {},
             {target(), {}},
             flag(4)},
      Finish{kName, 201, {202, 203}},
      Received{kName, 201, 202},
      Tick{201},
      EndEpoch{kEpoch},
      OutboxDone{{201, 202}, {203}},
      Fed{kName, 201, "f/+", 202},
      QueueCall{kName, queue::Resign{member()}},
      HandOver{kName, "f/+", 201, kConsumer, 202, 203, message()},
      SetQuota{kName, 201, kQuota}};
  const auto encode = OF(encode_command(v, 1));
  for (const Operation& one : operations)
    pin("inbox.command." + std::to_string(one.index()), Command{{}, {one}}, encode, decode_command);
  pin("inbox.command", Command{{message(), message()}, {Tick{1}, Tick{2}}}, encode, decode_command);
  const OperationResult result{201,
                               202,
                               up_to(inbox::Result::late),
                               flag(1),
                               flag(2),
                               203,
                               204,
                               maybe(3, kOwner),
                               flag(5) ? "user" : "",
                               flag(4),
                               flag(7) ? "answer" : ""};
  pin("inbox.reply", Reply{{result, {}}}, OF(encode_reply(v, 1)), decode_reply);

  const SessionState state{
      202, 203, {{"f/+", {options(), 204, 205, flag(1)}}}, {{206, 207, flag(2)}}, {208, 209}, 210,
      211, 212};
  const Deliver deliver{kOwner,  201,   202,     message(),      qos(),
                        flag(1), {203}, flag(2), {204, 205, 206}};
  pin_each<PeerMessage>(
      "inbox.peer",
      {StateQuestion{201, kName, 202}, StateAnswer{201, maybe(7, state)},
       FetchQuestion{201, kName, 202, 203, 204},
       FetchAnswer{201, {{202, message(), qos(), flag(1), {203}, "g", "f"}}, 204, flag(2), flag(3)},
       PassOnQos0{{{message(), target()}}}, CarriedOut{201, {202, 203}},
       PeerBatch{
           {deliver}, {{kOwner, kOther, 207, 208}}, {{kOther}}, {{kOwner, 209, 210}}, {claims()}},
       PeerBatch{}, PreviousGone{kOwner, "address", 201}, ClaimsQuestion{kName, kConsumer, 201}},
      OF(encode_peer_message(v, 1)), decode_peer_message);
}

/// Encodes the session that has the contents of `record`.
std::string encode_session(const inbox::SessionRecord& record) {
  struct {
    inbox::Session session;
    char user[8];
  } memory{};
  inbox::Session& session = memory.session;
  session.user_size = static_cast<std::uint16_t>(record.user.copy(memory.user, sizeof memory.user));
  session.incarnation = record.incarnation;
  session.birth = record.birth;
  session.will = record.will;
  session.will_due_us = record.will_due_us;
  session.will_delay_s = record.will_delay_s;
  session.expiry_s = record.expiry_s;
  session.drained = record.drained;
  session.has_state = record.has_state;
  session.reason = record.reason;
  session.left_ms = record.left_ms;
  if (record.origin) session.origin = std::make_unique<std::string>(*record.origin);
  if (record.quota) {
    session.inbox = std::make_unique<inbox::Inbox>(inbox::UsageRef());
    session.inbox->quota = &*record.quota;
    session.inbox->end_due_us = record.end_due_us;
  }
  return session_value(session, record.owner, 1);
}

void pin_session() {
  inbox::SessionRecord record;
  record.incarnation = 201;
  record.birth = 202;
  record.expiry_s = 203;
  record.drained = flag(2);
  record.user = "user";
  record.owner = maybe(1, kOwner);
  record.quota = maybe(3, kQuota);
  record.end_due_us = 204;
  if (flag(5)) record.will = message();
  record.will_delay_s = 205;
  record.will_due_us = 206;
  if (flag(7)) record.reason = reason();
  record.left_ms = 207;
  if (flag(9)) record.origin = "origin";
  record.has_state = flag(4);
  pin("inbox.session", record, encode_session, inbox::read_session);
}

void pin_inbox_records() {
  using namespace inbox;
  const std::string prefix = inbox_prefix(kName);
  for (const std::string& key :
       {session_key(prefix), queue_key(prefix), subscription_key(prefix, "f/+"),
        message_key(prefix, 201), accepted_key(prefix, 202), received_key(prefix, 203),
        publisher_key(prefix, {kEpoch, 204}), intent_key(prefix, 205), event_key(prefix, 206),
        ended_epoch_key(207, kEpoch), payload_key({208, 209})}) {
    pin("inbox.key", key);
    BOOST_CHECK(parse_key(key).ok());
  }
  pin("inbox.queue", std::pair(201U, 202U), OF(queue_value(v.first, v.second, 1)), read_queue);
  pin("inbox.subscription", Subscription{options(), 201, 202, flag(1)},
      OF(subscription_value(v, 1)), read_subscription);
  pin("inbox.accepted", Accepted{201, 202, flag(1)}, OF(accepted_value(v, 1)), read_accepted);
  pin("inbox.received", received_value());
  BOOST_CHECK(is_received(received_value()));
  pin("inbox.publisher", Seen{201, 202, {203, 500}}, OF(publisher_value(v, 1)), read_publisher);
  pin("inbox.ended_epoch", 201U, ended_epoch_value, read_ended_epoch);
  pin_each<Effect>(
      "inbox.intent",
      {PublishWill{1, kName, "user", message()}, RemoveRoutes{1, kName, {{"a", 201}, {"b", 202}}},
       Evict{kOwner, kOther, 1, 2}, queue::Reroute{1, prefix, up_to(queue::Reroute::Change::ended)},
       PresenceEvent{1, kName, up_to(PresenceEvent::Kind::disconnected),
                     flag(1) ? PresenceEvent::State::set : PresenceEvent::State::clear, reason(),
                     201, "user", "origin", "details"}},
      OF(intent_value(v, 1)), OF(read_intent(1, prefix, v)));

  const mqtt::PublicationRef content = message();
  pin("inbox.payload", payload_value(*content));
  const std::string value =
      message_value(target(), {201, 202, flag(1), flag(3) ? 203U : 0U}, *content, 1);
  pin("inbox.message", value);
  const Message read = *decode_message({message_key(prefix, 1), value}, [&](const std::string&) {
    return std::optional(payload_value(*content));
  });
  const Insert::Target to{
      {}, 0, read.qos, read.retain, read.subscription_ids, read.shared_group, read.shared_filter};
  BOOST_CHECK(message_value(to, read_queued(value).value(), *read.publication, 1) == value);
}

void pin_of_queue(const std::string& name, const auto& value) {
  pin_fields("queue." + name, value, 1);
}

void pin_queues() {
  using namespace queue;
  const std::vector<Operation> operations = {
      Append{201,
             202,
             203,
             up_to(Append::Room::none),
             {{204, qos(), 205}},
             {{206, {kEpoch, 207}, 208, 209}},
             "block"},
      Join{kConsumer, member(), qos(), 201, 202, flag(1)},
      Settle{kConsumer, {{201, 202, up_to(Outcome::in_doubt)}}, 203},
      Leave{kConsumer, 201, flag(1)},
      Resign{member()},
      Declare{settings(), flag(1)},
      Undeclare{},
      Purge{},
      MoveBack{}};
  for (const Operation& one : operations)
    pin_of_queue("operation." + std::to_string(one.index()), one);
  pin_of_queue("answer",
               Answer{up_to(Answer::Result::fenced), {201, flag(1)}, 202, {203}, flag(2)});
  pin_of_queue("claims", claims());
  pin_of_queue("header", Header{201,
                                {202, flag(1)},
                                settings(),
                                203,
                                204,
                                205,
                                {206, 207},
                                {1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 214}});
  pin_of_queue("member", std::uint64_t{201});
  pin_of_queue("segment", Segment{201, 202, 203, "mark"});
  pin_of_queue("returned", Returned{201, flag(1), {kConsumer}});
  pin_of_queue(
      "consumer",
      Consumer{
          up_to(Stage::moves_back), member(), qos(), 201, 202, 203, 204, {{205, 300}, {207, 206}}});
  pin_of_queue("recent", Recent{201, {{202, 203}, {204, 205}}});
  pin("queue.key", key_of("prefix", Tag::segment, 201));
  pin("queue.key", key_of("prefix", Tag::member, rest_of(member())));
  pin("queue.key", with_id(key_of("prefix", Tag::consumer), kEpoch, 201));
  pin("queue.dead_letter", Origin{"queue", "\1\1", "reason"},
      OF(as_dead_letter(v.properties, v.name, v.reason)), origin_of);
}

template <class T>
void pin_at_level_2(const std::string& name, const T& value) {
  pin_fields("level2." + name, value, 2);
}

/// The fields, operations and enum values that level 2 has added to the formats of queues.
void pin_queues_at_level_2() {
  using namespace queue;
  Settings all = settings();
  all.retry_delay_s = 201, all.ack_timeout_s = 202, all.prefetch = 203;
  Passed passed;
  for (const Offset offset : {201, 202, 300}) passed.add(offset);
  const Route route{201, flag(1), "dead"};
  const Reason why = up_to(Reason::by_operator);
  const Append::Head head{204, qos(), 205, flag(1) ? 206U : 0U};
  for (const Operation& one : std::vector<Operation>{
           Append{201, 202, 203, up_to(Append::Room::admitted), {head}, {}, "block", 207},
           Settle{kConsumer, {{201, 202, Outcome::discarded}}, 203},
           Leave{kConsumer, 201, flag(1), up_to(Leave::Blame::none)}, Declare{all, flag(1)},
           Remove{201, up_to(Remove::To::origin)}})
    pin_at_level_2("operation", one);
  pin_at_level_2("answer", Answer{up_to(Answer::Result::no_dead_letters),
                                  route,
                                  202,
                                  {},
                                  false,
                                  maybe(2, Fill{203, 204, 205, flag(1)})});
  pin_at_level_2(
      "queue.claims",
      Claims{kConsumer, 1, 2, 3, 4, false, {}, {}, {{201, 202, why}}, 203, 204, 205, 206, flag(1)});
  pin_at_level_2("header", Header{1, route, all, 2, 3, 4, {}, {.dropped_rejected = 205}, 206});
  pin_at_level_2("member", Membership{201, passed});
  pin_at_level_2("segment", Segment{1, 2, 3, "mark", {201, 202}, {203, 204}});
  pin_at_level_2("returned",
                 Returned{1, false, {}, 201, up_to(Returned::Awaits::dead_letters), 202, why});
  pin_at_level_2("consumer",
                 Consumer{Stage::releases, member(), qos(), 1, 2, 3, 4, {}, passed, flag(1), 201});
  pin_at_level_2("reroute", Reroute{1, {}, Reroute::Change::declared, "dead"});
}

/// The same for the other formats.
void pin_others_at_level_2() {
  using namespace inbox;
  const Selection selection{up_to(Selection::Cause::tenant_deleted), "t", "p", "u", maybe(1, 9U)};
  for (const Operation& one : std::vector<Operation>{
           Insert{1, false, 2, false, true, {201, 202}, {}, {target()}, false},
           Clean{selection, flag(2), 201, {202, "key"}}, LimitExpiry{kName, 201}, Probe{kName}})
    pin("level2.inbox.command", Command{{}, {one}}, OF(encode_command(v, 2)), decode_command);
  pin_at_level_2("inbox.cleaned", Cleaned{201, {202, "key"}, 203, 204, flag(1), flag(2), flag(3)});
  pin_at_level_2("inbox.remove_routes", RemoveRoutes{1, {}, {{"a", 201}}, flag(1)});
  pin_each<PeerMessage>("level2.inbox.peer",
                        {StateAnswer{1, SessionState{.subscriptions = {},
                                                     .accepted = {},
                                                     .received = {},
                                                     .positions = {{"f", {201, {202}}}}}},
                         StreamQuestion{kOwner, kName, {}}, StreamAnswer{kOwner, {}}},
                        OF(encode_peer_message(v, 2)), decode_peer_message);
  SessionRecord record;
  record.hides_expired = flag(1);
  record.has_fenced = flag(2);
  pin("level2.inbox.session", queue::encoded(record, 2));
  pin_at_level_2("dist.member", dist::SessionMember{{}, 0, 201, 202, qos(), flag(1)});
  pin_at_level_2("dist.queue", dist::QueueReceiver{{}, 201, true, "dead"});
  pin("level2.retain.command", retain::Command{retain::Clear{"t", {{"a/b", 201, 202}}}},
      OF(retain::encode_command(v, 2)), retain::decode_command);
  range::SnapshotHead head;
  head.descriptor.level = 2;
  head.bytes = 201;
  pin("level2.range.snapshot_head", encode(head));
}

void pin_streams() {
  using namespace stream;
  const auto pin_value = []<class T>(const std::string& name, const T& value) {
    pin("stream." + name, kFormat.encode(2, value));
  };
  const Declaration declaration{201, 202, 203, flag(1), {"f/+", 8, 2, {204, 205, 206}}};
  const Chunk chunk{201, 202, 203, 204, 205, 206, 207, 208};
  const Window window{{201, 202}, {203, 204}, 205, 206};
  for (const Operation& one : std::vector<Operation>{Declare{declaration.settings, flag(1)},
                                                     Change{201, maybe(1, 202U), 203}, Purge{},
                                                     Delete{}, Follow{declaration}}) {
    pin("stream.command", inbox::encode_command({{}, {inbox::StreamCall{kName, one}}}, 2));
  }
  pin("stream.command",
      inbox::encode_command({{}, {inbox::Advance{kName, 201, "f", {202, {203}}}}}, 2));
  pin("stream.position", inbox::position_key("prefix", "f") + inbox::position_value({201, {202}}));
  pin("stream.key", record_key("prefix", Tag::block, Offset{201}));
  pin("stream.route",
      dist::route_value(
          {"t", "f", dist::QueueReceiver{"$stream/s/f", 201, true, {}, declaration.layout()}}, 2));
  pin("stream.hash", std::to_string(declaration.layout().key_of("a/b/c").hash));
  pin_value("header", Header{declaration, 207, 208, 209, 210});
  pin_value("tail", Tail{chunk, "entries"});
  pin_value("block", Block{201, 202, 203, "messages"});
  pin_value("answer", Answer{up_to(Answer::Result::fenced), declaration});
  pin_value("fetch", Fetch{207, "f/+", window, 208, flag(1), flag(2)});
  pin_value("fetched", Fetched{up_to(Fetched::Result::beyond), window, flag(1), flag(2), 207, 208,
                               "messages"});
}

void pin_receipts() {
  using namespace inbox;
  const Receipt::Outcome outcome = up_to(Receipt::Outcome::no_room);
  const Receipt::Answer answer{"answer", 201};
  for (const Operation& one : std::vector<Operation>{
           SendDirect{kName, "id", message(), flag(1), flag(2), {201, 202}, maybe(3, kOwner)},
           AskReceipt{kName, "id", flag(1)},
           ReportDirect{kName, 201, maybe(1, outcome), maybe(2, answer)},
           Finish{kName, 201, {202}, std::vector<Unacknowledged>{{202, outcome}}}})
    pin("receipt.command", encode_command({{}, {one}}, 2));
  const Receipt receipt{"id", "a/b", outcome, 201, 202, 203, 204, flag(1), maybe(2, answer)};
  pin("receipt.key", receipt_key("prefix", receipt_number("id")));
  pin("receipt.answer",
      kReceiptFormat.encode(2, ReceiptAnswer{up_to(ReceiptAnswer::Result::too_late), {receipt}}));
}

void pin_routes() {
  using namespace dist;
  ChangeRoutes all;
  for (const Receiver& receiver : std::vector<Receiver>{
           NodeReceiver{kEpoch},
           InboxReceiver{"client", 201, qos(), flag(1), flag(2), 202, flag(3) ? "user" : ""},
           GroupReceiver{"group", {kEpoch, 201, 202, 203, qos()}},
           QueueReceiver{"queue", 201, flag(1)}}) {
    const Route route{"tenant", "f/+", receiver};
    const std::string kind = std::to_string(receiver.index());
    pin("dist.key." + kind, route, route_key, decode_route_key);
    pin("dist.route." + kind, route, OF(route_value(v, 1)), OF(decode_route(route_key(route), v)));
    all.changes.push_back({up_to(RouteChange::Kind::remove), route, flag(1)});
  }
  // A removal names no user.
  all.changes.push_back({RouteChange::Kind::remove, {"t", "f", InboxReceiver{"client", 201}}});
  pin_each<Command>("dist.command", {all, EndEpoch{kEpoch, 201}}, OF(encode_command(v, 1)),
                    decode_command);
  using enum RouteResult;
  pin("dist.reply",
      Reply{{unchanged, done, newer_present, wrong_range, invalid, foreign_epoch, full}, flag(1)},
      OF(encode_reply(v, 1)), decode_reply);
  pin("dist.tombstone_prefix", tombstone_prefix());
}

void pin_retained() {
  using namespace retain;
  pin_each<Command>("retain.command",
                    {Store{{message(), message()}, {{"t", 201, 202}}, {203, 204}}, Expire{201}},
                    OF(encode_command(v, 1)), decode_command);
  using enum StoreResult;
  pin("retain.reply", Reply{{quota, done, wrong_range, invalid}, flag(1), 201},
      OF(encode_reply(v, 1)), decode_reply);
  for (const std::string& key :
       {record_key("t", "a/b"), tombstone_key(*message(), 201), number_key()})
    pin("retain.key", key);
  pin("retain.record", message(), OF(record_value(*v, 1)),
      OF(decode_record(record_key("t", "a/b"), v)));
  pin("retain.number", 201U, number_value, decode_number);

  mqtt::Tombstones tombstones, loaded;
  std::vector<range::Write> writes;
  tombstones.add("key", 201, {});
  tombstones.take_writes(writes);
  pin("tombstone", writes.at(0).value);
  BOOST_CHECK(loaded.load({"key", writes[0].value}).ok() && loaded.outdates("key", 201) &&
              !loaded.outdates("key", 202));
}

void pin_operators_records() {
  const std::string key = auth::stored_user_key("tenant", "user");
  const records::Command command{
      kEpoch.node, 201, {{key, "value", maybe<std::string>(1, "old")}, {key + "2"}}};
  pin("records.command", command, OF(encode_command(v)), records::decode_command);
  std::vector<range::Write> writes;
  records::State().apply(command, writes);
  for (const range::Write& write : writes) pin("records.write", write.key + "=" + write.value);
  pin("records.user", auth::StoredUser{flag(1), "hash", "digest", "roles", "client"},
      OF(v.encode(1)), OF(std::optional(auth::StoredUser::decode(v))));
  for (const char* kind : {"client", "user", "address"}) {
    const auth::Ban ban{201, kind, "tenant", "192.0.2.0/24", "reason"};
    pin("records.ban", ban, OF(v.encode(1)), OF(std::optional(auth::Ban::decode(v))));
    pin("records.ban_key", *ban.key());
  }
}

void pin_node_messages() {
  using namespace liveness;
  pin_each<LivenessMessage>("liveness",
                            {Renewal{kEpoch, 201}, RenewalAnswer{201, 202, flag(1)},
                             Lapsed{{kEpoch, kOther.epoch}}, Lapsed{}},
                            OF(encode_liveness_message(v, 1)), decode_liveness_message);
  pin("gossip.nodes", gossip::Nodes{kEpoch.node, NodeId{201}}, OF(gossip::encode(v)),
      OF(std::optional(gossip::decode_nodes(v))));
  using Key = config::TenantKey;
  pin("tenant.use",
      tenant::NodeUse{
          {"a", {{Key::total_connections, 201, 202}, {Key::total_queue_bytes, ~0ULL, 203}}},
          {"b", {}}},
      OF(tenant::encode(v)), tenant::decode_node_use);

  std::string items, again, envelope;
  wire::ItemWriter writer, rewriter;
  mqtt::PublicationView view = mqtt::PublicationView::of(message());
  writer.put(items, view, 201, {202, 203, 204});
  view.frame = std::string_view("\x30\x09\0\3a/bload", 11);
  view.topic = view.frame.substr(4, 3);
  view.properties = {};
  view.payload = view.frame.substr(7);
  view.info = {.publisher = {{kEpoch.node, {}}, 205}, .sequence = 206, .stamp_ms = 207};
  for (; view.info.sequence < 208; ++view.info.sequence) writer.put(items, view, 201);
  pin("delivery_items", items);
  wire::ItemReader reader(items);
  for (wire::DeliveryItemView item; reader.next(item);)
    rewriter.put(again, item.publication, item.sender, item.member);
  BOOST_CHECK(again == items);

  queue::put_envelope(envelope,
                      {queue::Id(201, 202, 203).text(), 204, 2, flag(1), "client", "user"});
  pin("sink.envelope", envelope);
}

void pin_ranges() {
  using namespace range;
  const auto any = OF(encode(v));
  const Boundary boundary{"a", maybe<std::string>(3, "z")};
  const Descriptor descriptor{RangeId{201},
                              boundary,
                              {202, 203},
                              {{StoreId{204}, ReplicaId{205}, up_to(Replica::Role::kDemoting)},
                               {StoreId{206}, ReplicaId{207}}},
                              1};
  pin("range.descriptor", descriptor, any, decode_descriptor);
  pin("range.tombstone", Tombstone{ReplicaId{208}, descriptor}, any, decode_tombstone);
  pin("range.tombstone_key", tombstone_key(RangeId{201}));
  pin("range.birth", Birth{RangeId{201}, ReplicaId{202}, 203}, any, decode_birth);
  pin("range.snapshot_head", SnapshotHead{{208, 209, {}}, descriptor}, any, decode_head);
  pin("range.snapshot_checksum",
      std::to_string(checksum({RangeId{201},
                               {},
                               {},
                               0,
                               202,
                               203,
                               static_cast<store::DataSnapshot::Part>(flag(1)),
                               flag(2),
                               "head",
                               {{"key", "value"}}})));
  for (const Command& command : {Command{1, 201, UserCommand{{kEpoch, 202}, 203, 204, "bytes"}},
                                 Command{1, 201, EndEpochCommand{kEpoch, "bytes"}},
                                 Command{1, 201, SplitCommand{{202, 203}, "key", RangeId{204}}},
                                 Command{2, 201, SetLevelCommand{202}}})
    pin("range.command", command, any, OF(decode_command(v, 2)));
  pin("range.config_context", ConfigContext{{{ReplicaId{201}, StoreId{202}}}, flag(1)}, any,
      decode_config_context);
  raft::ConfigEntry entry{{}, "context"};
  entry.config.voters = {ReplicaId{201}, ReplicaId{202}};
  entry.config.outgoing = {ReplicaId{203}};
  entry.config.learners = {ReplicaId{204}};
  pin("raft.config", entry, OF(raft::encode(v)), raft::decode_config_entry);
  pin("range.stamp", stamp_record(201).first + "=" + stamp_record(201).second);

  CommandChannels channels, loaded;
  channels.end_epoch(kOther.epoch);
  for (const unsigned seq : {1, 2}) channels.record({kEpoch, 201}, seq, "reply");
  for (const auto& [key, value] : channels.pieces()) {
    pin("range.channel", key + "=" + value);
    BOOST_CHECK(loaded.load(key, value).ok());
  }
  BOOST_CHECK(loaded == channels);

  BackupRecords records{201, {}};
  put_record(records.records, {"key", "value"});
  BOOST_CHECK(read_records(records.records)->at(0).value == "value");
  const BackupBlock blocks[] = {BackupRange{201, "inbox", boundary, 202, 1}, records};
  BackupWriter writer;
  std::string file;
  for (const BackupBlock& block : blocks) file += writer.add(block);
  pin("backup", file += writer.end());
  std::size_t at = 0;
  BackupReader reader(
      [&](std::size_t size) { return file.substr(std::exchange(at, at + size), size); });
  for (const BackupBlock& block : blocks) BOOST_CHECK(*reader.next() == block);
  BOOST_CHECK(!reader.next()->has_value());
}

void pin_stores() {
  using namespace store;
  using namespace log_codec;
  const ReplicaKey who{201, RangeId{202}, ReplicaId{203}};
  for (const std::string& key : {replica_key(Tag::kBase, who), entry_key(who, 204),
                                 garbage_key(who, 205), record_key(206, "key")})
    pin("log.key", key);
  pin("log.sequence", 201U, encode_sequence, decode_sequence);
  pin("log.base", BaseRecord{{201, 202}, 203}, encode_base, decode_base);
  pin("log.hard_state", HardState{201, ReplicaId{202}, 203}, encode_hard_state, decode_hard_state);
  pin("log.garbage", GarbageEntries{201, 202}, encode_garbage, decode_garbage);
  pin("log.entry", LogEntry{201, 202, 203, "data"}, encode_entry, OF(decode_entry(201, v)));

  Catalog catalog, loaded;
  const Interval interval{"a", maybe<std::string>(1, "z")};
  DataBatch batch;
  batch.replicas = {{who.range,
                     who.replica,
                     catalog.allocate_space(),
                     {{interval, catalog.allocate_space()}},
                     "config"}};
  batch.applied = {{who.range, {204, 205}}};
  batch.garbage = {{206, interval}};
  catalog.allocate_space();
  catalog.apply(batch);
  for (const auto& [key, value] : catalog.changes()) {
    if (!value) continue;
    pin("catalog", key + "=" + *value);
    BOOST_CHECK(loaded.load(key.substr(sizeof(Space)), *value).ok());
  }
  BOOST_CHECK(loaded.replicas() == catalog.replicas() && loaded.applied() == catalog.applied() &&
              loaded.garbage() == catalog.garbage() &&
              loaded.allocate_space() == catalog.allocate_space());
}

BOOST_AUTO_TEST_CASE(all_formats_have_their_pinned_bytes) {
  for (round = 0; round < 4; ++round) {
    for (const auto samples :
         {pin_enums, pin_inbox_commands, pin_session, pin_inbox_records, pin_queues, pin_routes,
          pin_retained, pin_operators_records, pin_node_messages, pin_ranges, pin_stores,
          pin_queues_at_level_2, pin_others_at_level_2, pin_streams, pin_receipts, pin_level_3,
          pin_level_4})
      samples();
  }
  const auto& suite = boost::unit_test::framework::master_test_suite();
  BOOST_REQUIRE_MESSAGE(suite.argc == 2, "usage: pinned_bytes_test -- pinned_bytes.txt");
  std::ifstream file(suite.argv[1]);
  for (std::string line; std::getline(file, line);)
    BOOST_CHECK_MESSAGE(written.erase(line) == 1, "pinned, but not written: " + line);
  for (const std::string& line : written) BOOST_ERROR("written, but not pinned: " + line);
}

}  // namespace
}  // namespace skald::pinned_bytes_test
