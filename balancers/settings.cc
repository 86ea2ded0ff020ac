#include "balancers/settings.h"

#include <charconv>
#include <string>

namespace skald::balancers {

std::vector<const config::Key*> settings_of(std::string_view balancer) {
  const std::size_t dot = balancer.find('.');
  if (dot == std::string_view::npos) return {};
  const std::string store = std::string("store.").append(balancer.substr(0, dot));
  const std::string section = (store + ".balancer").append(balancer.substr(dot));
  const bool has_counts = balancer.substr(dot) == ".replica_cnt";
  std::vector<const config::Key*> found;
  for (const config::Key& key : config::keys()) {
    if (key.min == key.max) continue;
    if (key.section == store ? has_counts && is_count(key)
                             : key.section == section && key.name != "enabled")
      found.push_back(&key);
  }
  return found;
}

Status change_setting(config::Options& options, const config::Key& key, std::string_view value) {
  std::int32_t number = 0;
  const char* const end = value.data() + value.size();
  const auto [rest, error] = std::from_chars(value.data(), end, number);
  if (error != std::errc() || rest != end || number < key.min || number > key.max) {
    return Error{std::string(key.name) + " must be " + config::allowed(key)};
  }
  if (key.name == "voter_count" && number != 0 && number % 2 == 0)
    return Error{"voter_count must be odd, or 0 for automatic"};
  const config::Field field = key.field(options, 0);
  if (auto* const* with_sign = std::get_if<std::int32_t*>(&field)) {
    **with_sign = number;
  } else {
    *std::get<std::uint32_t*>(field) = static_cast<std::uint32_t>(number);
  }
  return {};
}

}  // namespace skald::balancers
