#include "mqtt/access/auth/bans.h"

#include "config/base/fields.h"
#include "config/keys.h"
#include "config/networks.h"

namespace skald::auth {

namespace {

constexpr Format kBan{1, "ban"};

std::string networks_key() { return records::key_of(records::Kind::ban, "a"); }

std::string network_key(const config::Networks::Bits& address, unsigned prefix) {
  std::string key = networks_key() + static_cast<char>(prefix);
  for (const unsigned char byte : address) {
    const unsigned kept = std::min(prefix, 8U);
    key.push_back(static_cast<char>(byte & (0xff00U >> kept)));
    prefix -= kept;
  }
  return key;
}

bool has_ban(const records::Table& table, const std::string& key, std::uint64_t now_ms) {
  const std::string_view value = table.find(key);
  return !value.empty() && Ban::decode(value).holds(now_ms);
}

}  // namespace

std::string ban_key(std::string_view kind, std::string_view tenant, std::string_view name) {
  return records::key_of(records::Kind::ban, kind.substr(0, 1))
      .append(tenant)
      .append("/")
      .append(name);
}

Ban Ban::decode(std::string_view value) {
  Ban ban;
  return kBan.read(value, ban) ? ban : Ban{};
}

std::string Ban::encode(std::uint32_t level) const { return kBan.encode(level, *this); }

Result<std::string> Ban::key() const {
  if (name.empty()) return Error{"a ban needs a name"};
  if (kind == "client" || kind == "user") return ban_key(kind, tenant, name);
  if (kind != "address") return Error{"the kind of a ban is client, user or address"};
  const Result<config::Networks> parsed = config::Networks::parse(name);
  if (!parsed || parsed->all().size() != 1) {
    return Error{config::escaped(name) + " is neither an address nor a network like 192.0.2.0/24"};
  }
  return network_key(parsed->all()[0].first, parsed->all()[0].prefix);
}

bool is_address_banned(const records::Table& table, std::string_view address,
                       std::uint64_t now_ms) {
  if (table.count(records::Kind::ban) == 0) return false;
  const auto parsed = config::Networks::parse(address.substr(0, address.find('%')));
  if (!parsed || parsed->all().empty()) return false;
  constexpr unsigned kNone = 129;
  for (unsigned prefix = 0; prefix < kNone; ++prefix) {
    const std::string from = networks_key() + static_cast<char>(std::exchange(prefix, kNone));
    table.scan(networks_key(), from, [&prefix](std::string_view name, std::string_view) {
      prefix = static_cast<unsigned char>(name[1]);
      return false;
    });
    if (has_ban(table, network_key(parsed->all()[0].first, prefix), now_ms)) return true;
  }
  return false;
}

bool is_client_banned(const records::Table& table, std::string_view tenant, std::string_view user,
                      std::string_view client_id, std::uint64_t now_ms) {
  return table.count(records::Kind::ban) > 0 &&
         (has_ban(table, ban_key("client", tenant, client_id), now_ms) ||
          has_ban(table, ban_key("user", tenant, user), now_ms));
}

}  // namespace skald::auth
