#include "mqtt/node/salvage/losses.h"

#include "config/base/coding.h"
#include "kv/range/command.h"
#include "mqtt/access/records/command.h"
#include "mqtt/state/inbox/codec.h"
#include "mqtt/state/inbox/keys.h"
#include "mqtt/state/retain/codec.h"
#include "mqtt/state/retain/record.h"
#include "mqtt/state/stream/names.h"

namespace skald::salvage {
namespace {

Losses::Owner retained_at(std::string_view key) {
  Reader in(key);
  return {in.ordered(), "retained", in.ordered()};
}

void add_operation(const inbox::Operation& operation, Losses& to) {
  if (const auto* insert = std::get_if<inbox::Insert>(&operation)) {
    for (const inbox::Insert::Target& target : insert->targets) ++to.of(target.name).messages;
  } else if (const auto* call = std::get_if<inbox::QueueCall>(&operation)) {
    if (const auto* append = std::get_if<queue::Append>(&call->operation))
      to.of(call->name).messages += append->heads.size();
  } else if (const auto* subscribe = std::get_if<inbox::Subscribe>(&operation)) {
    to.of(subscribe->name).more.insert("a subscription");
  }
}

}  // namespace

Losses::Loss& Losses::of(const inbox::Name& name) {
  if (!queue::is_queue(name.client_id)) return owners[{name.tenant, "session", name.client_id}];
  const char* const kind = stream::partition_named(name.client_id) ? "stream" : "queue";
  return owners[{name.tenant, kind, std::string(queue::name_in(name.client_id))}];
}

/// Queues and streams count their own losses, and routes follow from the subscriptions.
void Losses::add_record(StoreKind store, std::string_view key) {
  if (store == StoreKind::dist) {
    hits_rights |= key.starts_with(records::kStoredPrefix);
  } else if (store == StoreKind::retain) {
    if (retain::is_message_key(key)) owners[retained_at(key)].messages = 1;
  } else if (const auto parsed = inbox::parse_key(key); parsed && !parsed->prefix.empty()) {
    const inbox::Name name = inbox::name_of(parsed->prefix);
    if (parsed->tag == inbox::Tag::message) ++of(name).messages;
    if (parsed->tag == inbox::Tag::session) of(name).more.insert("the session");
    if (parsed->tag == inbox::Tag::subscription) of(name).more.insert("a subscription");
  }
}

void Losses::add_hole(StoreKind store, const store::Interval& keys) {
  const auto bound = [](std::string_view key, const char* word) {
    const Owner at = retained_at(key);
    return at.tenant.empty() ? "" : word + ("'" + at.name + "' of the tenant " + at.tenant);
  };
  if (store == StoreKind::dist) {
    hits_rights |= keys.begin < prefix_end(records::kStoredPrefix);
  } else if (store == StoreKind::retain) {
    const std::string span = bound(keys.begin, " from ") + bound(keys.end.value_or(""), " up to ");
    notes.insert(span.empty() ? "Any or all retained messages may be lost."
                              : "Retained messages may be lost whose topics sort" + span + ".");
  } else {
    notes.insert(
        "Small sessions, queues or streams may be lost without a trace; after the restore, look at "
        "`skald ctl clients`, `queues` and `streams`.");
  }
}

void Losses::add_command(StoreKind store, std::string_view entry) {
  const Result<range::Command> command = range::decode_command(entry);
  const auto* user = command ? std::get_if<range::UserCommand>(&command->body) : nullptr;
  if (user == nullptr) return;
  if (store == StoreKind::inbox) {
    const auto batch = inbox::decode_command(user->bytes);
    if (!batch) return;
    for (const inbox::Operation& one : batch->operations) add_operation(one, *this);
  } else if (store == StoreKind::retain) {
    const auto batch = retain::decode_command(user->bytes);
    if (!batch || !std::holds_alternative<retain::Store>(*batch)) return;
    for (const mqtt::PublicationRef& one : std::get<retain::Store>(*batch).publications)
      owners[{std::string(one->tenant()), "retained", std::string(one->topic())}].more.insert(
          "its last change");
  }
}

}  // namespace skald::salvage
