#include <map>

#include "mqtt/node/salvage/holes.h"
#include "mqtt/state/inbox/keys.h"
#include "mqtt/state/inbox/record.h"

namespace skald::salvage {
namespace {

/// Takes the records of sessions in key order.
class Sessions {
 public:
  explicit Sessions(const Mending& mending) : mending_(mending) {}

  /// False if the record cannot stay. Without its session, nobody knows who may read a message.
  bool keeps(const inbox::ParsedKey& key, std::string_view value) {
    using inbox::Tag;
    if (key.tag == Tag::intent || key.tag == Tag::receipt) return true;
    if (key.tag == Tag::session) {
      const auto session = inbox::read_session(value);
      if (!session || !session->quota) return session.has_value();
      persistent_ = key.prefix;
      if (mending_.records.has_hole(under(key.prefix)))
        note(key, "perhaps messages or subscriptions");
      return true;
    }
    if (key.prefix != persistent_) {
      note(key, "the session");
      return false;
    }
    const auto queued = key.tag == Tag::message ? inbox::read_queued(value) : std::nullopt;
    if (!queued || queued->payload == 0) return true;
    const auto [at, is_new] =
        payloads_.try_emplace(inbox::payload_key({inbox::hash_byte(key.hash), queued->payload}));
    if (is_new) at->second = mending_.records.get(at->first).has_value();
    return at->second;
  }
  bool refer_to(const std::string& payload) const { return payloads_.contains(payload); }

 private:
  void note(const inbox::ParsedKey& key, const char* what) {
    mending_.losses.of(inbox::name_of(key.prefix)).more.insert(what);
  }

  const Mending& mending_;
  std::string persistent_;                // the prefix of the last such session
  std::map<std::string, bool> payloads_;  // those that messages refer to, and whether they exist
};

}  // namespace

void close_holes(const Mending& mending) {
  Records& records = mending.records;
  if (!records.is_hit({})) return;
  Sessions sessions(mending);
  std::vector<std::string> payloads;
  std::string last;
  records.each({}, [&](std::string_view bytes, std::string_view value) {
    const auto key = inbox::parse_key(bytes);
    if (!key) return records.set(bytes, std::nullopt);
    if (key->is_ended_epoch) return;
    if (key->tag == inbox::Tag::payload) {
      payloads.emplace_back(bytes);
    } else if (key->is_of_queue() || key->is_of_stream()) {
      if (std::exchange(last, key->prefix) == key->prefix || !records.is_hit(under(last))) return;
      key->is_of_queue() ? close_holes_of_queue(mending, last)
                         : close_holes_of_partition(mending, last);
    } else if (!sessions.keeps(*key, value)) {
      mending.losses.add_record(StoreKind::inbox, bytes);
      records.set(bytes, std::nullopt);
    }
  });
  for (const std::string& key : payloads) {
    if (!sessions.refer_to(key)) records.set(key, std::nullopt);
  }
}

}  // namespace skald::salvage
