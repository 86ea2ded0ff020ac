#include "config/listener_changes.h"

#include <algorithm>

#include "config/base/text.h"
#include "config/keys.h"
#include "config/listeners.h"

namespace skald::config {
namespace {

using Kind = ListenerChange::Kind;

/// True if the list `wanted` has all entries of `old`.
bool extends(std::string_view wanted, std::string_view old) {
  return !old.empty() && std::ranges::all_of(words_of(old), [wanted](std::string_view word) {
    return std::ranges::contains(words_of(wanted), word);
  });
}

/// Listeners with port 0 may have the same address, so the most similar ones are paired first.
constexpr int kEqual = 4;
int likeness(const Listener& old, const Listener& wanted) {
  if (address_of(old) != address_of(wanted)) return 0;
  return 1 + (old.protocol == wanted.protocol) + keeps_clients(old, wanted) + (old == wanted);
}

void compare(const Listener& old, ListenerChange& change) {
  Options before;
  Options after;
  before.listeners = {old};
  after.listeners = {change.listener};
  for (const Key& key : keys()) {
    if (key.section == kListenerSection && !has_same_value(key, before, after, 0))
      change.keys.append(change.keys.empty() ? "" : ", ").append(key.name);
  }
  change.kind = old == change.listener ? Kind::kept : Kind::changed;
  if (!keeps_clients(old, change.listener)) change.why_closed = kListenerChanged;
}

}  // namespace

std::string address_of(const Listener& one) {
  return is_socket_path(one.bind) ? one.bind : one.bind + ":" + std::to_string(one.port);
}

/// A change of a key that is not named here closes them, which is the safe choice for a future key.
bool keeps_clients(Listener old, Listener wanted) {
  old.port = wanted.port;  // a unix socket ignores it
  old.backlog = wanted.backlog;
  old.certificate_file = wanted.certificate_file;
  old.key_file = wanted.key_file;
  old.psk_hint = wanted.psk_hint;
  old.auto_subscribe = wanted.auto_subscribe;
  // Each client is judged by the content of these files.
  old.revoked_file = wanted.revoked_file;
  old.psk_format = wanted.psk_format;
  for (const auto file : {&Listener::client_ca_file, &Listener::psk_file}) {
    if ((old.*file).empty() == (wanted.*file).empty()) old.*file = wanted.*file;
  }
  // These changes only admit further clients.
  for (Listener* one : {&old, &wanted}) std::ranges::replace(one->proxy_from, ',', ' ');
  for (const auto list : {&Listener::proxy_from, &Listener::origins}) {
    if (extends(wanted.*list, old.*list)) old.*list = wanted.*list;
  }
  if (wanted.path.empty()) old.path.clear();
  if (wanted.socket_access == SocketAccess::everyone) old.socket_access = wanted.socket_access;
  if (wanted.anonymous == Anonymous::allow && old.anonymous == Anonymous::standard)
    old.anonymous = wanted.anonymous;
  return old == wanted;
}

std::string ListenerChange::text() const {
  const std::string what = " the listener " + address_of(listener);
  if (kind == Kind::opened) return "opened" + what;
  if (kind == Kind::closed) return "closed" + what + " and its clients";
  return "changed " + keys + " of" + what +
         (why_closed != nullptr ? ", and closed its clients" : ", and kept its clients");
}

std::vector<ListenerChange> listener_changes(const std::vector<Listener>& running,
                                             const std::vector<Listener>& wanted) {
  std::vector<ListenerChange> changes;
  changes.reserve(wanted.size());
  for (const Listener& one : wanted) changes.push_back({.listener = one});
  std::vector<bool> is_paired(running.size());
  for (int level = kEqual; level > 0; --level) {
    for (ListenerChange& change : changes) {
      for (std::size_t i = 0; i < running.size() && change.kind == Kind::opened; ++i) {
        if (is_paired[i] || likeness(running[i], change.listener) != level) continue;
        is_paired[i] = true;
        change.running = i;
        compare(running[i], change);
      }
    }
  }
  for (std::size_t i = 0; i < running.size(); ++i) {
    if (!is_paired[i]) changes.push_back({Kind::closed, running[i], i, {}, kListenerClosed});
  }
  return changes;
}

}  // namespace skald::config
