#include "mqtt/state/inbox/receipt_table.h"

#include <algorithm>

#include "mqtt/state/inbox/keys.h"

namespace skald::inbox {

const Receipt* ReceiptTable::find(std::string_view prefix, std::uint64_t number) const {
  const auto client = clients_.find(prefix);
  if (client == clients_.end()) return nullptr;
  const auto found = client->second.by_number.find(number);
  return found == client->second.by_number.end() ? nullptr : &found->second;
}

const Receipt* ReceiptTable::find_queued(std::string_view prefix, Seq seq) const {
  const auto client = clients_.find(prefix);
  if (client == clients_.end()) return nullptr;
  const auto found = client->second.queued.find(seq);
  return found == client->second.queued.end() ? nullptr
                                              : &client->second.by_number.at(found->second);
}

Seq ReceiptTable::first_queued(std::string_view prefix) const {
  const auto client = clients_.find(prefix);
  if (client == clients_.end() || client->second.queued.empty()) return 0;
  return client->second.queued.begin()->first;
}

bool ReceiptTable::is_full(std::string_view prefix) const {
  const auto client = clients_.find(prefix);
  return client != clients_.end() && client->second.by_number.size() >= kMaxPerClient;
}

std::vector<Receipt> ReceiptTable::newest(std::string_view prefix, std::size_t count) const {
  std::vector<const Receipt*> all;
  if (const auto client = clients_.find(prefix); client != clients_.end()) {
    for (const auto& [number, receipt] : client->second.by_number) all.push_back(&receipt);
  }
  const auto end = all.begin() + static_cast<std::ptrdiff_t>(std::min(count, all.size()));
  std::partial_sort(all.begin(), end, all.end(), [](const Receipt* one, const Receipt* other) {
    return std::tie(one->created_ms, one->id) > std::tie(other->created_ms, other->id);
  });
  std::vector<Receipt> found;
  std::size_t bytes = 0;
  for (auto at = all.begin(); at != end && bytes < kListBytes; ++at) {
    if (auto& answer = found.emplace_back(**at).answer) answer->payload.clear();
    bytes += (*at)->id.size() + (*at)->topic.size() + (*at)->response_topic.size();
  }
  return found;
}

/// Takes a receipt out of the indexes and the usage.
void ReceiptTable::unlist(Clients::iterator client, std::uint64_t number) {
  const Receipt& receipt = client->second.by_number.at(number);
  client->second.usage->record_bytes -= bytes_of(client->first, receipt);
  client->second.queued.erase(receipt.seq);
  by_age_.erase({receipt.changed_ms, client->first, number});
}

void ReceiptTable::keep(std::string_view prefix, UsageRef usage, Receipt receipt) {
  const auto client = clients_.try_emplace(std::string(prefix), Client{usage, {}, {}}).first;
  const std::uint64_t number = receipt_number(receipt.id);
  if (client->second.by_number.contains(number)) unlist(client, number);
  usage->record_bytes += bytes_of(prefix, receipt);
  if (receipt.seq != 0) {
    client->second.queued[receipt.seq] = number;
  } else {
    by_age_.insert({receipt.changed_ms, client->first, number});
  }
  client->second.by_number[number] = std::move(receipt);
}

/// Leaves the client, even if it has no more.
void ReceiptTable::erase(Writes& writes, Clients::iterator client, std::uint64_t number) {
  writes.push_back({range::Write::Kind::erase, receipt_key(client->first, number), {}});
  unlist(client, number);
  client->second.by_number.erase(number);
}

std::optional<mqtt::TimeMs> ReceiptTable::next_due_ms() const {
  constexpr mqtt::TimeMs kMinuteMs = 60'000;
  if (by_age_.empty()) return std::nullopt;
  return ((std::get<0>(*by_age_.begin()) + Receipt::kKeepMs) / kMinuteMs + 1) * kMinuteMs;
}

void ReceiptTable::erase_due(Writes& writes, mqtt::TimeMs now_ms, std::size_t limit) {
  for (; limit > 0 && next_due_ms().value_or(UINT64_MAX) <= now_ms; --limit) {
    const auto [changed_ms, prefix, number] = *by_age_.begin();
    erase_one(writes, prefix, number);
  }
}

void ReceiptTable::erase_one(Writes& writes, std::string_view prefix, std::uint64_t number) {
  if (find(prefix, number) == nullptr) return;
  const auto client = clients_.find(prefix);
  erase(writes, client, number);
  if (client->second.by_number.empty()) clients_.erase(client);
}

bool ReceiptTable::erase_of(Writes& writes, std::string_view tenant, mqtt::TimeMs before_ms,
                            std::string& after, std::size_t limit) {
  for (auto client = clients_.upper_bound(after); client != clients_.end();) {
    auto& all = client->second.by_number;
    for (auto next = all.begin(); client->second.usage.tenant() == tenant && next != all.end();) {
      const auto& [number, receipt] = *next++;
      if (receipt.created_ms >= before_ms) continue;
      if (limit == 0) return false;
      --limit;
      erase(writes, client, number);
    }
    after = client->first;
    client = all.empty() ? clients_.erase(client) : std::next(client);
    if (limit-- == 0) return false;
  }
  return true;
}

void ReceiptTable::boundary_changed(const range::Boundary& boundary) {
  for (auto client = clients_.begin(); client != clients_.end();) {
    if (boundary.contains(client->first)) {
      ++client;
      continue;
    }
    for (const auto& [number, receipt] : client->second.by_number) unlist(client, number);
    client = clients_.erase(client);
  }
}

}  // namespace skald::inbox
