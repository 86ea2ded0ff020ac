#include "actors/net/listeners.h"

#include <cstdint>
#include <utility>

namespace skald::actors::net {

namespace {

constexpr std::uint32_t kAdminBacklog = 128;

config::Listener listener_of(const config::AdminOptions& admin) {
  config::Listener listener;
  listener.bind = admin.bind;
  listener.port = admin.port;
  listener.backlog = kAdminBacklog;
  if (!admin.certificate_file.empty()) listener.protocol = config::Protocol::tls;
  listener.certificate_file = admin.certificate_file;
  listener.key_file = admin.key_file;
  return listener;
}

Error in_section(const char* section, const Error& error) {
  return {std::string(section) + " " + error.message};
}

}  // namespace

Status Listeners::make(const config::Options& options) {
  for (const config::Listener& one : options.listeners) {
    auto listener = Listener::make(one);
    if (!listener) return in_section("[[listener]]", listener.error());
    all_.push_back(std::move(*listener));
  }
  if (options.admin.port == 0) return {};
  auto listener = Listener::make(listener_of(options.admin));
  if (!listener) return in_section("[admin]", listener.error());
  admin_ = std::move(*listener);
  all_.push_back(admin_);
  return {};
}

Result<std::vector<ListeningSocket>> Listeners::open() {
  sockets_.clear();
  for (const auto& listener : all_) {
    if (listener == admin_) continue;
    auto opened = open_listener(listener);
    if (!opened) {
      for (const ListeningSocket& socket : std::exchange(sockets_, {})) close_listening(socket);
      return in_section("[[listener]]", opened.error());
    }
    sockets_.insert(sockets_.end(), opened->begin(), opened->end());
  }
  return sockets_;
}

Result<std::optional<ListeningSocket>> Listeners::open_admin() {
  if (!admin_) return admin_socket_;
  auto opened = open_listener(admin_);
  if (!opened) return in_section("[admin]", opened.error());
  admin_socket_ = std::move(opened->front());
  return admin_socket_;
}

Result<std::vector<Certificates>> Listeners::read_certificates() const {
  std::vector<Certificates> all;
  for (const auto& listener : all_) {
    auto read = listener->read_certificates();
    if (!read) return in_section(listener == admin_ ? "[admin]" : "[[listener]]", read.error());
    all.push_back(std::move(*read));
  }
  return all;
}

void Listeners::use(std::vector<Certificates> certificates) {
  for (std::size_t i = 0; i < all_.size(); ++i) all_[i]->use(std::move(certificates[i]));
}

std::vector<Expiry> Listeners::expiries() const {
  std::vector<Expiry> all;
  for (const auto& listener : all_) {
    for (Expiry& one : listener->expiries()) all.push_back(std::move(one));
  }
  return all;
}

}  // namespace skald::actors::net
