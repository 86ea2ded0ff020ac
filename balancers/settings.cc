#include "balancers/settings.h"

#include <charconv>
#include <string>

namespace skald::balancers {

std::vector<const config::Key*> settings_of(std::string_view balancer) {
  const std::size_t dot = balancer.find('.');
  if (dot == std::string_view::npos) return {};
  std::string section("store.");
  section.append(balancer.substr(0, dot)).append(".balancer").append(balancer.substr(dot));
  std::vector<const config::Key*> found;
  for (const config::Key& key : config::keys()) {
    if (key.section == section && key.name != "enabled") found.push_back(&key);
  }
  return found;
}

Status change_setting(config::Options& options, const config::Key& key, std::string_view value) {
  std::uint32_t number = 0;
  const char* const end = value.data() + value.size();
  const auto [rest, error] = std::from_chars(value.data(), end, number);
  if (error != std::errc() || rest != end || number < key.min || number > key.max) {
    return Error{std::string(key.name) + " must be " + config::allowed(key)};
  }
  *std::get<std::uint32_t*>(key.field(options, 0)) = number;
  return {};
}

}  // namespace skald::balancers
