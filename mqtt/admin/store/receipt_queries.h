// The inbox store's part of `skald ctl receipts`, from the ranges that it leads.
#pragma once

#include <string>

#include "mqtt/admin/operations/gathering.h"
#include "mqtt/admin/operations/receipts.h"
#include "mqtt/stores/inbox_replica.h"

namespace skald::admin {

/// Searches whole hash bytes (mqtt/inbox/keys.h), because no split divides one.
inline Part list_receipts(stores::Service& service, const ListReceipts& question,
                          const std::string& resume) {
  constexpr std::size_t kVisitsMax = 2000, kVisitsOfByte = 128;
  ReceiptSum sum;
  std::size_t visits = 0;
  const auto add = [&](std::string client, const inbox::Receipt* receipt) {
    ++visits;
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
      const std::string prefix = inbox::inbox_prefix({question.tenant, id});
      range::Range* const range = placement.led_here(prefix);
      if (range != nullptr && !stores::inbox_of(*range).has_receipt(prefix, question.id))
        add(std::move(id), nullptr);
    }
  }
  for (unsigned byte = resume.empty() ? 0 : static_cast<std::uint8_t>(resume[0]); byte < 256;
       ++byte) {
    const std::string key(1, static_cast<char>(byte));
    if (visits >= kVisitsMax) return {std::move(sum), key};
    range::Range* const range = placement.led_here(key);
    if (range == nullptr) continue;
    visits += kVisitsOfByte;
    sum.searched.push_back(byte);
    stores::inbox_of(*range).visit_receipts(
        static_cast<std::uint8_t>(byte), question.tenant, question.id, !question.prefix.empty(),
        [&](std::string_view prefix, const inbox::Receipt* receipt) {
          add(inbox::name_of(prefix).client_id, receipt);
        });
  }
  return {std::move(sum), {}};
}

}  // namespace skald::admin
