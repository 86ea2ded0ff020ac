// Samples of the formats that release 1.2.0 has added. See pinned_bytes_test.cc.
#include "balancers/cluster/scrubs.h"
#include "mqtt/access/auth/stored_user.h"
#include "mqtt/access/records/notes.h"
#include "mqtt/connectors/sink/metric_names.h"
#include "mqtt/operations/problems/watch.h"
#include "mqtt/setup/stored.h"
#include "mqtt/state/dist/codec.h"
#include "mqtt/state/dist/keys.h"
#include "mqtt/state/inbox/codec.h"
#include "mqtt/state/inbox/peer_messages.h"
#include "mqtt/state/inbox/record.h"
#include "mqtt/state/journal/entry.h"
#include "mqtt/state/stream/records.h"
#include "tests/upgrade/pins.h"

namespace skald::pinned_bytes_test {
namespace {

void pin_queues_and_sessions() {
  using namespace queue;
  for (const Operation& one :
       std::vector<Operation>{Join{kConsumer, member(), qos(), 1, 2, true, "user", "topics"},
                              Settle{kConsumer, {}, 1, {{301, "words"}}}, Bar{member(), flag(1)}})
    pin_fields("level3.operation", one, 3);
  pin_fields("level3.declare", Operation{Declare{{}, flag(1), "filter", 301}}, 3);
  pin_fields("level3.queue_route", Route{301, flag(1), "dead", "filter", "previous"}, 3);
  pin_fields("level3.stream",
             stream::Declaration{1, 2, 3, flag(1), {"filter"}, "first", "previous"}, 3);
  pin_fields(
      "level3.origin",
      setup::Origin{1,
                    {{2, 3}},
                    {{NodeId{4}, 5, setup::digests_of(setup::Definition{{"key", {"value"}}})}},
                    flag(1),
                    {"topic"}},
      3);
  pin_fields("level3.member", Membership{1, {}, "user", "topics", flag(1)}, 3);
  pin_fields(
      "level3.returned",
      Returned{1, false, {}, 2, Returned::Awaits::dead_letters, 3, Reason::rejected, "words"}, 3);
  pin("level3.node_route", dist::route_value({"t", "f", dist::NodeReceiver{kEpoch, flag(1)}}, 3));
  inbox::SessionRecord record;
  record.quota = kQuota;
  record.routed_after = 301;
  pin("level3.inbox.session", encoded(record, 3));
  pin_fields(
      "level3.inbox.state",
      inbox::SessionState{.subscriptions = {}, .accepted = {}, .received = {}, .routed_after = 301},
      3);
  Claims pushed = claims();
  pushed.topics = "topics";
  pin_fields("level3.claims", pushed, 3);
  const stream::Cut cut{301, 302, 303, 304};
  pin("level3.command", inbox::encode_command({{},
                                               {inbox::StreamCall{kName, stream::Trim{305, cut}},
                                                inbox::Probe{.name = kName, .share = kNoShare}}},
                                              3));
  pin("level3.stream.header",
      stream::kFormat.encode(3, stream::Header{{}, 1, 2, 3, 4, 305, cut, 306, 307}));
}

void pin_journal() {
  using namespace journal;
  pin("journal.event", journal::kFormat.encode(kNoLevel, Event{up_to(Kind::gap), "text", "by",
                                                               "tenant", 201, 202, "node"}));
  pin("journal.minute",
      journal::kFormat.encode(kNoLevel,
                              Minute{NodeId{201}, 202, 203, {204, 205, 206, 207, 208, 209}, 210}));
}

void pin_erasure() {
  using namespace inbox;
  for (const Erase& one :
       {Erase{kName, queue::Blank{301, 302, {{303, "block", {304}}}}},
        Erase{kName, Erase::OfSession{301}}, Erase{kName, Erase::OfWill{301}},
        Erase{kName, Erase::OfMessage{301, 302, flag(1)}}, Erase{kName, Erase::OfReceipt{301}}})
    pin("level3.erase", encode_command({{}, {one}}, 3));
  pin_each<PeerMessage>("level3.inbox.peer",
                        {SearchQuestion{301,
                                        "tenant",
                                        {{"client"}, "user", {"f/#"}},
                                        up_to(SearchQuestion::For::blocks),
                                        flag(1),
                                        "from"},
                         SearchAnswer{301,
                                      flag(1),
                                      maybe<std::string>(2, "next"),
                                      302,
                                      303,
                                      304,
                                      305,
                                      306,
                                      {"client"},
                                      {"words"}}},
                        OF(encode_peer_message(v, 3)), decode_peer_message);
  pin_fields("level3.header", queue::Header{301, {}, settings(), 1, 2, 3, {}, {}, 302, 303}, 3);
}

void pin_commands_to_many() {
  using namespace inbox;
  SendDirect send{kName, "id", message(), false, false, {301, 302}, kOwner};
  Receipt receipt{"id", "a/b", {}, 301, 302, 303, 304, false, {}};
  send.is_for_many = flag(1);
  send.response_topic = receipt.response_topic = "answers";
  pin("level3.send", encode_command({{}, {send}}, 3));
  pin("level3.receipt", kReceiptFormat.encode(3, ReceiptAnswer{{}, {receipt}}));
}

void pin_sink_state() {
  using namespace queue;
  for (const Operation& one :
       std::vector<Operation>{Describe{}, PutState{"key", "value"}, ReadState{"key"}})
    pin_fields("level3.operation", one, 3);
  pin_fields("level3.answer", Answer{.settings = maybe(1, settings()), .state = {{"k", "v"}}}, 3);
  pin("level3.state_key", key_of("prefix", Tag::state, "key"));
  pin_fields("level3.metric_names", sink::MetricNames({{"a/b", 2, maybe(1, 301UL), 3}}), 3);
}

void pin_records_and_reports() {
  pin("level3.user",
      auth::StoredUser{
          false, "hash", "digest", "roles", "client", 301, "print", {"a", "b", "c"}, 302},
      OF(v.encode(3)), OF(std::optional(auth::StoredUser::decode(v))));
  pin("level3.access_token", auth::fingerprint_of_access_token("token"));
  using enum records::Kind;
  pin_enum("level3.records.kind", definition, origin, listed, fingerprint, note);
  for (const std::string& key :
       {records::rewrite_key(), records::rewritten_key(kEpoch.node), records::token_use_key("t")})
    pin("level3.note", key + "=" + records::note(key, 301).value);
  pin_fields("level3.disk_report",
             cluster::DiskReport{
                 "damage", {301, flag(1)}, 302, 33, flag(2), NodeId{304}, 305, NodeId{306}},
             3);
}

void pin_problems() {
  using namespace problem;
  Watch watch(NodeId{1}, "node", 301);
  Symptoms symptoms;
  symptoms.add(Kind::messages_dropped, "tenant", "subject", "detail");
  watch.add(symptoms.take());
  watch.look({.now = {302'000, 303'000},
              .state = {.phase = node::Phase::serving},
              .has_lease = flag(1),
              .clients = {{"tenant", 304}},
              .settings = std::make_shared<const Digests>(Digests{{"key", "digest"}})});
  PinnedGossip cluster{3};
  watch.gossip_with(cluster);
}

}  // namespace

void pin_level_3() {
  for (const auto samples :
       {pin_queues_and_sessions, pin_journal, pin_erasure, pin_commands_to_many, pin_sink_state,
        pin_records_and_reports, pin_problems})
    samples();
}

}  // namespace skald::pinned_bytes_test
