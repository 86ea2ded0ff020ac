#include "mqtt/broker/room/refusal.h"

#include <utility>

#include "config/base/utf8.h"
#include "config/keys.h"
#include "mqtt/state/queue/names.h"

namespace skald::broker {

namespace {

/// Clients choose names of up to 64 KB, and each refused publish would repeat one.
std::string holder_of(const char* kind, std::string_view name) {
  constexpr std::size_t kNameBytes = 100;
  return kind + config::escaped(whole_characters(name, kNameBytes));
}

}  // namespace

RefusalRef refusal(std::string why, Refusal::Kind kind) {
  return std::make_shared<const Refusal>(Refusal{std::move(why), kind});
}

RefusalRef refusal_by(std::string_view limit, std::string_view holder, bool is_final) {
  if (!is_final) return refusal(std::string(holder).append(" has reached its ").append(limit));
  return refusal(
      std::string("the message does not fit within ").append(limit).append(" of ").append(holder),
      Refusal::Kind::final);
}

RefusalRef refusal_by(config::TenantKey limit, std::string_view tenant, bool is_final) {
  return refusal_by(config::tenant_rows()[static_cast<std::size_t>(limit)].name,
                    tenant_holder(tenant), is_final);
}

RefusalRef refusal_by_share(std::string_view holder) {
  return refusal(std::string(holder) + " has used up its share of disk or memory");
}

RefusalRef refusal_by_failed_disk() {
  return refusal("the disk refuses writes", Refusal::Kind::failure);
}

RefusalRef timeout_of(std::string_view holder) {
  return refusal("the publish has timed out: " + std::string(holder) +
                     " does not answer; its range has no leader, or a disk is slow",
                 Refusal::Kind::timeout);
}

std::string tenant_holder(std::string_view tenant) { return holder_of("the tenant ", tenant); }

std::string user_holder(std::string_view user) {
  return user.empty() ? "the anonymous user" : holder_of("the user ", user);
}

std::string session_holder(std::string_view client_id) {
  return holder_of("the session ", client_id);
}

std::string queue_holder(std::string_view id) {
  const bool is_stream = queue::kind_of(id) == queue::Kind::stream;
  return holder_of(is_stream ? "the stream " : "the queue ", queue::name_in(id));
}

}  // namespace skald::broker
