#include "mqtt/broker/monitoring/stories.h"

#include <algorithm>
#include <tuple>

#include "config/base/utf8.h"
#include "mqtt/access/auth/failure_limiter.h"
#include "mqtt/broker/monitoring/end_reason.h"

namespace skald::broker {

namespace {

bool repeats(const Episode& a, const Episode& b) {
  return a.refusals > 0 && a.refusals < UINT32_MAX &&
         std::tie(a.end, a.address, a.user, a.detail) ==
             std::tie(b.end, b.address, b.user, b.detail);
}

}  // namespace

std::string_view Episode::reason() const {
  using session::End;
  if (refusals > 0 && end == End::bad_credentials) return "bad_credentials";
  if (end == End::client_id_invalid) return "client_id_invalid";
  if (end == End::server_busy) return "server_busy";
  return inbox::word_for(reason_of(end));
}

void Stories::add(std::string_view tenant, std::string_view client_id, Episode episode) {
  if (episode.user.size() > kUserMax) {
    episode.user.resize(whole_characters(episode.user, kUserMax).size());
    episode.user.shrink_to_fit();
  }
  const Key key(tenant, client_id, episode.refusals > 0);
  std::vector<Episode> all = pool_.take(key).value_or(std::vector<Episode>());
  if (!all.empty() && repeats(all.back(), episode)) {
    episode.began_ms = all.back().began_ms;
    episode.refusals += all.back().refusals;
    all.pop_back();
  }
  if (all.size() == kPerClient) all.erase(all.begin());
  all.push_back(std::move(episode));
  put(key, std::move(all));
}

void Stories::put(const Key& key, std::vector<Episode> all) {
  const auto& [tenant, id, is_refused] = key;
  const std::string source =
      (is_refused ? "" : all.back().user + '\0') + auth::network_of(all.back().address);
  std::size_t bytes =
      3 * tenant::kHolderBytes + id.size() + source.size() + all.capacity() * sizeof(Episode);
  for (const Episode& one : all) bytes += one.address.size() + one.user.size() + one.detail.size();
  forgotten_ +=
      pool_.put(key, {tenant, is_refused ? "refused" : "", source}, std::move(all), bytes).size();
}

void Stories::forget(const std::string& tenant, const std::set<std::string>& ids,
                     const std::string& user) {
  const auto is_users = [&user](const Episode& one) { return !user.empty() && one.user == user; };
  std::vector<Key> keys;
  for (const auto& [key, entry] : pool_.entries_from(Key(tenant, "", false))) {
    if (std::get<0>(key) != tenant) break;
    if (ids.contains(std::get<1>(key)) || std::ranges::any_of(entry.item, is_users))
      keys.push_back(key);
  }
  for (const Key& key : keys) {
    std::vector<Episode> all = pool_.take(key).value_or(std::vector<Episode>());
    std::erase_if(all, is_users);
    if (!all.empty() && !ids.contains(std::get<1>(key))) put(key, std::move(all));
  }
}

std::vector<Episode> Stories::of(std::string_view tenant, std::string_view client_id) const {
  std::vector<Episode> found;
  for (const bool refused : {false, true}) {
    if (const auto* all = pool_.find(std::tuple(tenant, client_id, refused)))
      found.insert(found.end(), all->begin(), all->end());
  }
  return found;
}

}  // namespace skald::broker
