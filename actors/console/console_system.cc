#include "actors/console/console_system.h"

#include <caf/io/middleman.hpp>
#include <caf/openssl/manager.hpp>
#include <vector>

namespace skald::actors {

void configure_console(caf::actor_system_config& config, const std::string& certificate) {
  config.set("scheduler.policy", caf::atom("sharing"));
  config.set("scheduler.max-threads", std::size_t{1});
  config.set("middleman.workers", std::size_t{0});
  config.set("middleman.app-identifiers", std::vector<std::string>{"skald-console"});
  config.openssl_certificate = certificate;
  config.openssl_key = certificate;
  config.openssl_cafile = certificate;
  config.load<caf::io::middleman>().load<caf::openssl::manager>();
}

}  // namespace skald::actors
