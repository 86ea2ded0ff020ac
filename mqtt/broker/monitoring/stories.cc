#include "mqtt/broker/monitoring/stories.h"

#include <algorithm>
#include <tuple>

#include "config/base/utf8.h"
#include "mqtt/broker/monitoring/end_reason.h"

namespace skald::broker {

namespace {

/// The approximate memory of a client besides its id and episodes: the list's node, and the index.
constexpr std::size_t kClientBytes = 128;
/// make_room() frees this part of a holder at once, so that it seldom has to find the largest.
constexpr std::size_t kFreedPart = 32;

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
  Holder& holder = holders_[{std::string(tenant), episode.refusals > 0}];
  if (const auto known = holder.by_id.find(client_id); known != holder.by_id.end()) {
    holder.clients.splice(holder.clients.end(), holder.clients, known->second);
  } else {
    const auto added = holder.clients.insert(holder.clients.end(), {std::string(client_id), {}});
    holder.by_id.emplace(added->id, added);
  }
  Client& client = holder.clients.back();
  std::vector<Episode>& all = client.episodes;
  if (!all.empty() && repeats(all.back(), episode)) {
    episode.began_ms = all.back().began_ms;
    episode.refusals += all.back().refusals;
    all.pop_back();
  }
  if (all.size() == kPerClient) all.erase(all.begin());
  all.push_back(std::move(episode));
  charge(holder, client, bytes_of(client));
  while (bytes_ > bytes_max_) make_room();
}

std::size_t Stories::bytes_of(const Client& client) {
  const std::vector<Episode>& all = client.episodes;
  if (all.empty()) return 0;
  std::size_t bytes = kClientBytes + client.id.size() + all.capacity() * sizeof(Episode);
  for (const Episode& one : all) bytes += one.address.size() + one.user.size() + one.detail.size();
  return bytes;
}

void Stories::charge(Holder& holder, Client& client, std::size_t bytes) {
  const std::size_t before = std::exchange(client.bytes, bytes);
  holder.bytes = holder.bytes - before + bytes;
  bytes_ = bytes_ - before + bytes;
}

void Stories::make_room() {
  const auto largest =
      std::ranges::max_element(holders_, {}, [](const auto& one) { return one.second.bytes; });
  Holder& holder = largest->second;
  const std::size_t left = holder.bytes - holder.bytes / kFreedPart;
  do {
    charge(holder, holder.clients.front(), 0);
    holder.by_id.erase(holder.clients.front().id);
    holder.clients.pop_front();
    ++forgotten_;
  } while (holder.bytes > left);
  if (holder.clients.empty()) holders_.erase(largest);
}

void Stories::forget(absl::FunctionRef<bool(std::string_view)> is_gone) {
  std::erase_if(holders_, [&](const auto& one) {
    if (!is_gone(one.first.first)) return false;
    bytes_ -= one.second.bytes;
    return true;
  });
}

void Stories::forget(const std::string& tenant, const std::set<std::string>& ids,
                     const std::string& user) {
  for (const bool refused : {false, true}) {
    const auto found = holders_.find({tenant, refused});
    if (found == holders_.end()) continue;
    Holder& holder = found->second;
    holder.clients.remove_if([&](Client& one) {
      std::erase_if(one.episodes, [&](const Episode& episode) {
        return ids.contains(one.id) || (!user.empty() && episode.user == user);
      });
      charge(holder, one, bytes_of(one));
      if (!one.episodes.empty()) return false;
      holder.by_id.erase(one.id);
      return true;
    });
    if (holder.clients.empty()) holders_.erase(found);
  }
}

std::vector<Episode> Stories::of(std::string_view tenant, std::string_view client_id) const {
  std::vector<Episode> found;
  for (const bool refused : {false, true}) {
    const auto holder = holders_.find({std::string(tenant), refused});
    if (holder == holders_.end()) continue;
    const auto known = holder->second.by_id.find(client_id);
    if (known == holder->second.by_id.end()) continue;
    found.insert(found.end(), known->second->episodes.begin(), known->second->episodes.end());
  }
  return found;
}

}  // namespace skald::broker
