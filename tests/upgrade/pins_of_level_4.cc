// Samples of the formats that release 2.0.0 has added. See pinned_bytes_test.cc.
#include <filesystem>

#include "actors/net/serial_number.h"
#include "balancers/cluster/cluster.h"
#include "kv/store/data_directory.h"
#include "kv/store/files.h"
#include "mqtt/access/auth/creations.h"
#include "mqtt/access/auth/password.h"
#include "mqtt/access/auth/stored_user.h"
#include "mqtt/access/records/notes.h"
#include "mqtt/connectors/bridge/topic_map.h"
#include "mqtt/operations/problems/watch.h"
#include "mqtt/protocol/publication_codec.h"
#include "mqtt/setup/stored.h"
#include "mqtt/state/dist/codec.h"
#include "mqtt/state/dist/keys.h"
#include "mqtt/state/inbox/codec.h"
#include "mqtt/state/inbox/keys.h"
#include "mqtt/state/inbox/peer_messages.h"
#include "mqtt/state/inbox/record.h"
#include "mqtt/state/queue/due_order.h"
#include "mqtt/state/retain/codec.h"
#include "mqtt/state/stream/journal.h"
#include "mqtt/state/stream/records.h"
#include "mqtt/state/tombstones.h"
#include "tests/upgrade/pins.h"

namespace skald::pinned_bytes_test {
namespace {

void pin_mounts_and_late_wills() {
  using namespace inbox;
  Attach attach;
  attach.name = kName, attach.quota = kQuota, attach.mount = 401;
  Detach detach;
  detach.name = kName, detach.closed_ms = 401;
  for (const Operation& one : std::vector<Operation>{attach, detach})
    pin("level4.inbox.command", Command{{}, {one}}, OF(encode_command(v, 4)), decode_command);
  SessionRecord record;
  record.quota = maybe(1, kQuota);
  record.routed_after = 301, record.mount = 401;
  pin_fields("level4.inbox.session", record, 4);
  pin("level4.inbox.intent", Effect{PublishWill{1, kName, "user", message(), 401, flag(1)}},
      OF(intent_value(v, 4)), OF(read_intent(1, inbox_prefix(kName), v)));
  pin("level4.retain.command",
      retain::Command{retain::Store{{message()}, {}, {203, 204}, {{0, 401}}}},
      OF(retain::encode_command(v, 4)), retain::decode_command);
}

void pin_searches_and_rivals() {
  using namespace inbox;
  pin_each<PeerMessage>("level4.inbox.peer",
                        {PreviousGone{kOwner, "address", 201, 401},
                         SearchQuestion{.target = {{}, "user", {}, flag(1)}, .problems_of = "of"}},
                        OF(encode_peer_message(v, 4)), decode_peer_message);
}

void pin_members_and_tombstones() {
  using namespace dist;
  const SessionMember member{kEpoch, 201, 202, 203, qos(), flag(1), 401, 402, flag(2)};
  const Route route{"tenant", "f/+", GroupReceiver{"group", member}};
  pin("level4.dist.route", route, OF(route_value(v, 4)), OF(decode_route(route_key(route), v)));
  pin("level4.dist.command", Command{ChangeRoutes{{{RouteChange::Kind::add, route}}}},
      OF(encode_command(v, 4)), decode_command);

  mqtt::Tombstones tombstones, loaded;
  std::vector<range::Write> writes;
  tombstones.add("key", 201, {}, 401);
  tombstones.take_writes(writes);
  pin("level4.tombstone", writes.at(0).value);
  BOOST_CHECK(loaded.load({"key", writes[0].value}).ok());
  for (const std::uint64_t now_ms : {400, 401}) {
    loaded.expire(now_ms);
    BOOST_CHECK(loaded.outdates("key", 201) == (now_ms < 401));
  }
}

void pin_delayed_messages() {
  using namespace queue;
  const Append::Head head{204, qos(), 205, flag(1) ? 206'000U : 0U, 401, 402, 403};
  for (const Operation& one :
       std::vector<Operation>{Append{1, 2, 3, {}, {head, head}, {}, "block"}, Wake{401}})
    pin_fields("level4.operation", one, 4);
  Segment segment{1, 2, 3, "mark", {201}, {}, {DueOrder::place_of(head)}, {402, 403}};
  if (flag(1)) segment.sizes = {202};
  pin_fields("level4.segment", segment, 4);
  pin("level4.line", std::to_string(DueOrder::line_of(0xf1e2d3c4b5a69788, 0x1122334455667788)));
}

void pin_skews() {
  using namespace stream;
  const auto pin_value = []<class T>(const std::string& name, const T& value) {
    pin("level4.stream." + name, value, OF(stream::kFormat.encode(4, v)),
        OF(stream::kFormat.decode<T>(v)));
  };
  const Chunk chunk{1, 2, 3, 4, 5, 6, 7, 8, maybe(1, Skew{-401, 402})};
  pin_value("chunk", chunk);
  pin_value("tail", Tail{chunk, "entries"});
  pin_value("fetch", Fetch{1, "f/+", {}, 2, false, true, maybe(1, Period{401, 402})});
  pin("level4.journal.surplus", std::to_string(kJournalSurplus));
}

void pin_users_and_notes() {
  auth::StoredUser user{.old_until_ms = 301, .old_until_wall_ms = 401};
  user.keeps_old_until_end = flag(1);
  pin("level4.user", user, OF(v.encode(4)), OF(std::optional(auth::StoredUser::decode(v))));
  pin("level4.fingerprint", auth::confined_fingerprint("print", "tenant"));
  pin_fields("level4.origin",
             setup::Origin{1, {}, {{NodeId{2}, 3, {}, maybe(1, setup::Keys{"a", "b"})}}}, 4);
  for (const char* name : {"", "user"}) {
    records::Changes changes;
    auth::set_creation({}, "tenant", name, {401, flag(1)}, changes);
    for (const records::Change& one : changes) pin("level4.creation", one.key + "=" + one.value);
  }
  for (const std::string& key : {records::rewrite_time_key(), records::earlier_rewrite_key(),
                                 records::erasing_key("tenant"), records::own_data_key()})
    pin("level4.note", key);
}

/// A user's record has the text() of its hash.
void pin_password_hashes() {
  const std::string rest = "$c2FsdHNhbHQ$aGFzaGhhc2hoYXNoaGFzaGhhc2hoYXNoaGFzaGhhc2g";
  for (const std::string& text : std::vector<std::string>{
           "$argon2i$v=19$m=64,t=1,p=1" + rest, "$scrypt$ln=4,r=8,p=1" + rest,
           "$1$abcdefgh$0pZjuMUNd1pffQU4kdhTI/",
           "bcrypt_sha256$$2b$12$g6HzwC88k.5sHiO42FViGur3m0ayydjlB4g8vY0CCfGBMcgAqdfby",
           "*20F32773EF8C004AE18ADD0B07FBCC0222B018F4",
           "PBKDF2$sha256$1000$UjHvZH0Jbj6CYvaP$S2NEt12S1DyKcAxleaXzaPwRv4VlhfqrL3dbwilqUeo="}) {
    const Result<auth::PasswordHash> hash = auth::PasswordHash::parse(text);
    BOOST_REQUIRE_MESSAGE(hash.ok() && hash->level() == 4, text);
    pin("level4.hash", *hash, OF(v.text()), auth::PasswordHash::parse);
  }
}

/// Queued messages keep a bridge's subscription identifiers, and devices their certificates.
void pin_identifiers() {
  config::BridgeOptions options;
  options.topics = {"up/# out 1 here/ there/"};
  pin("level4.bridge_id",
      std::to_string(bridge::TopicMap(options, 4).first_id(bridge::Side::local)));

  const std::unique_ptr<X509, decltype(&X509_free)> certificate(X509_new(), X509_free);
  actors::net::set_serial_number(certificate.get(), 401, 402);
  const ASN1_INTEGER* const number = X509_get0_serialNumber(certificate.get());
  pin("level4.serial_number", {reinterpret_cast<const char*>(ASN1_STRING_get0_data(number)),
                               static_cast<std::size_t>(ASN1_STRING_length(number))});
  BOOST_CHECK(actors::net::time_in_serial_number(certificate.get()) == 401U);
}

void pin_clock_file() {
  std::string path = std::filesystem::temp_directory_path() / "skald-pins-XXXXXX";
  BOOST_REQUIRE(mkdtemp(path.data()) != nullptr);
  store::PosixFileSystem files;
  const auto directory = store::DataDirectory::open(files, path, NodeId{1});
  const store::StoredClock clock{-401, 402, 403};
  BOOST_CHECK((*directory)->write_clock(clock).ok() && *(*directory)->read_clock() == clock);
  pin("level4.clock_file", *store::read_file(files, path + "/CLOCK"));
  std::filesystem::remove_all(path);
}

/// A question has the format of its answer, which repeats the first two numbers.
void pin_comparison_of_clocks() {
  struct : cluster::Environment {
    std::uint64_t now_us() const override { return 1; }
    std::uint64_t wall_us() const override { return 1; }
    gossip::TimeReading time() const override { return {403, 404, 1, 405, true}; }
    std::uint64_t silent_us(NodeId) const override { return 0; }
    std::string refusal() const override { return {}; }
    bool is_refused_as_removed() const override { return false; }
    std::uint32_t level() const override { return 4; }
  } environment;
  const config::Options options;
  cluster::Start start;
  start.self.node = NodeId{1};
  cluster::Cluster node(start, options, environment);
  const std::string question = Format{1, "question"}.encode(kNoLevel, 401U, 402U, 0U, 0U, 0U);
  BOOST_CHECK(node.clocks().hear(NodeId{2}, question).ok());
  pin("level4.clocks", node.take_ready().clock_frames.at(0).second);
}

void pin_refutations_and_devices() {
  using namespace problem;
  Watch watch(NodeId{1}, "node", 301);
  watch.add({Symptom{.key = {Kind::filter_misses, "tenant", "subject"}, .refutes = true}});
  watch.add({auth::ShownCertificate{"tenant", "client", "user", "holder", -401, 402, 40'000'003}});
  watch.look({.now = {302'000, 303'000}, .settings = std::make_shared<const Digests>()});
  PinnedGossip cluster{4};
  watch.gossip_with(cluster);
}

}  // namespace

void pin_level_4() {
  for (const auto samples :
       {pin_mounts_and_late_wills, pin_searches_and_rivals, pin_members_and_tombstones,
        pin_delayed_messages, pin_skews, pin_users_and_notes, pin_password_hashes, pin_identifiers,
        pin_clock_file, pin_comparison_of_clocks, pin_refutations_and_devices})
    samples();
}

}  // namespace skald::pinned_bytes_test
