#include "actors/net/listeners.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "actors/net/tls_files.h"
#include "config/listeners.h"

namespace skald::actors::net {

namespace {

using Kind = config::ListenerChange::Kind;
using Sockets = std::vector<ListeningSocket>;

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
  if (options.admin.port != 0) admin_ = std::make_shared<Listener>(listener_of(options.admin));
  auto plan = read(options.listeners);
  SKALD_RETURN_IF_ERROR(plan);
  use(std::move(*plan));
  return {};
}

Status Listeners::open() {
  Sockets all;
  for (const auto& listener : all_) {
    if (listener == admin_) continue;
    auto opened = open_listener(listener);
    if (!opened) {
      std::ranges::for_each(all, close_listening);
      return in_section("[[listener]]", opened.error());
    }
    all.append_range(*opened);
  }
  sockets_.publish(std::make_shared<const Sockets>(std::move(all)));
  return {};
}

Result<std::optional<ListeningSocket>> Listeners::open_admin() {
  if (!admin_) return admin_socket_;
  auto opened = open_listener(admin_);
  if (!opened) return in_section("[admin]", opened.error());
  admin_socket_ = std::move(opened->front());
  return admin_socket_;
}

Result<Listeners::Plan> Listeners::read(const std::vector<config::Listener>& wanted) const {
  std::vector<config::Listener> running;
  for (const auto& listener : all_) {
    if (listener != admin_) running.push_back(listener->options());
  }
  Plan plan;
  for (const config::ListenerChange& change : config::listener_changes(running, wanted)) {
    Step& step = plan.emplace_back(change);
    if (change.kind != Kind::opened) step.old = all_[change.running];
    if (change.kind == Kind::kept) {
      step.listener = step.old;
    } else if (change.kind != Kind::closed) {
      step.listener = std::make_shared<Listener>(
          change.listener, change.why_closed == nullptr ? step.old.get() : nullptr);
    }
  }
  if (admin_) plan.push_back({{Kind::kept, admin_->options()}, admin_, admin_});
  for (Step& step : plan) {
    if (!step.listener) continue;
    auto files = (step.old ? step.old : step.listener)->read_certificates(step.change.listener);
    if (!files)
      return in_section(step.listener == admin_ ? "[admin]" : "[[listener]]", files.error());
    step.certificates = std::move(*files);
  }
  return plan;
}

Status Listeners::bind(Plan& plan) const {
  Sockets leaving;
  for (const ListeningSocket& socket : sockets()) {
    Step& step = *std::ranges::find(plan, socket.listener, &Step::old);
    step.sockets.push_back(socket);
    if (!step.listener) leaving.push_back(socket);
  }
  Sockets added;
  const auto undo = [&added](const Error& error) {
    std::ranges::for_each(added, close_listening);
    return in_section("[[listener]]", error);
  };
  for (Step& step : plan) {
    if (step.old) continue;
    const auto opened = open_listener(step.listener, leaving);
    if (!opened) return undo(opened.error());
    added.append_range(step.sockets = *opened);
  }
  for (Step& step : plan) {
    for (ListeningSocket& socket : step.sockets) {
      step.change.listener.port = socket.port;  // in place of 0
      if (step.change.kind != Kind::changed) continue;
      if (const Status done = adjust(socket, step.change.listener); !done)
        return undo(done.error());
      socket.listener = step.listener;
    }
  }
  return {};
}

std::vector<std::string> Listeners::use(Plan plan) {
  std::vector<std::string> lines;
  Sockets all;
  all_.clear();
  for (Step& step : plan) {
    if (step.change.kind != Kind::kept) lines.push_back(step.change.text());
    if (step.old && step.old != step.listener) retired_.push_back(step.old);
    if (step.change.why_closed != nullptr) step.old->close(step.change.why_closed);
    if (!step.listener) continue;
    step.listener->use(std::move(step.certificates));
    all_.push_back(step.listener);
    all.append_range(step.sockets);
  }
  sockets_.publish(std::make_shared<const Sockets>(std::move(all)));
  return lines;
}

std::vector<Expiry> Listeners::expiries() const {
  std::vector<Expiry> all;
  for (const auto& listener : all_) {
    const auto certificates = listener->certificates();
    all.append_range(certificates->expiries);
  }
  return all;
}

}  // namespace skald::actors::net
