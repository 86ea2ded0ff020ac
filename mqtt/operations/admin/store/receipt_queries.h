// The inbox store's part of `skald ctl receipts`, from the ranges that it leads.
#pragma once

#include <string>

#include "mqtt/node/stores/inbox_replica.h"
#include "mqtt/operations/admin/operations/gathering.h"
#include "mqtt/operations/admin/operations/receipts.h"

namespace skald::admin {

/// Searches by hash bytes (mqtt/state/inbox/keys.h), because no split divides one. A position is
/// such a byte, and the position within it.
inline Part list_receipts(stores::Service& service, const ListReceipts& question,
                          const std::string& resume) {
  // A step is the work for one client with short names, which takes about a microsecond.
  constexpr std::size_t kStepsAtOnce = 2000, kStepsOfByte = 128, kBytesOfStep = 512;
  constexpr std::size_t kFiltersOfStep = 8;
  ReceiptSum sum;
  std::int64_t steps = kStepsAtOnce;
  const auto add = [&](std::string client, const inbox::Receipt* receipt) {
    const std::size_t bytes =
        client.size() + (receipt ? receipt->topic.size() + receipt->response_topic.size() : 0);
    steps -= (1 + question.topics.size() / kFiltersOfStep) * (1 + bytes / kBytesOfStep);
    sum.is_cancelled |= client == inbox::kWholeFleet;
    if (client.starts_with(inbox::kOwnClientIds) || !client.starts_with(question.prefix)) return;
    if (receipt != nullptr &&
        !inbox::is_within(question.topics, receipt->topic, receipt->response_topic))
      return void(++sum.beyond_topics);
    ClientState row = state_of(std::move(client), receipt);
    sum.count(row.state, 1);
    sum.answered += receipt != nullptr && receipt->answer;
    const bool fits =
        (question.state.empty() ? row.state != "acknowledged" : row.state == question.state) ||
        (question.missed && receipt != nullptr && receipt->is_missed());
    if (fits && row.client > question.after) sum.clients.push_back(std::move(row));
  };
  const host::Placement& placement = service.store().placement();
  if (resume.empty() && !question.prefix.empty()) {
    for (std::string& id : service.node().in_memory_sessions().clients_of(question.tenant, {})) {
      if (!id.starts_with(question.prefix)) continue;
      const std::string prefix = inbox::inbox_prefix({question.tenant, id});
      range::Range* const range = placement.led_here(prefix);
      if (range != nullptr && !stores::inbox_of(*range).has_receipt(prefix, question.id))
        add(std::move(id), nullptr);
    }
  }
  std::string after = resume.substr(resume.empty() ? 0 : 1);
  for (unsigned byte = resume.empty() ? 0 : static_cast<std::uint8_t>(resume[0]); byte < 256;
       ++byte) {
    const std::string key(1, static_cast<char>(byte));
    if (steps <= 0) return {std::move(sum), key};
    range::Range* const range = placement.led_here(key);
    // A byte that was left halfway is listed twice, so that ListReceipts::finish() refuses the sum.
    if (range == nullptr && !std::exchange(after, {}).empty()) sum.searched.push_back(byte);
    if (range == nullptr) continue;
    steps -= kStepsOfByte;
    if (after.empty()) sum.searched.push_back(byte);
    after = stores::inbox_of(*range).visit_receipts(
        static_cast<std::uint8_t>(byte), question.tenant, question.id, !question.prefix.empty(),
        after, steps, [&](std::string_view prefix, const inbox::Receipt* receipt) {
          add(inbox::name_of(prefix).client_id, receipt);
        });
    if (!after.empty()) return {std::move(sum), key + after};
  }
  return {std::move(sum), {}};
}

}  // namespace skald::admin
