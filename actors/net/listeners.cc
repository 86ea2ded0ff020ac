#include "actors/net/listeners.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "actors/net/tls_files.h"
#include "config/listeners.h"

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

Result<std::vector<std::string>> check_listeners(const config::Options& options) {
  std::vector<config::Listener> all = options.listeners;
  if (options.admin.port != 0) all.push_back(listener_of(options.admin));
  const auto is_out_of_reach = [](const std::string& file) {
    return !file.empty() && !check_readable("", file);
  };
  std::vector<std::string> warnings;
  for (std::size_t i = 0; i < all.size(); ++i) {
    const config::Listener& one = all[i];
    if (!config::has_tls(one.protocol)) continue;
    const auto read = load_certificates(one);
    if (read) {
      warnings.append_range(read->warnings);
      continue;
    }
    const Error error =
        in_section(i < options.listeners.size() ? "[[listener]]" : "[admin]", read.error());
    const auto files = {one.certificate_file, one.key_file, one.client_ca_file, one.revoked_file};
    if (std::ranges::none_of(files, is_out_of_reach)) return error;
    warnings.push_back(error.message);
  }
  return warnings;
}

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
