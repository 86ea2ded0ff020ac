#include "mqtt/operations/admin/store/retained_lists.h"

#include "kv/timing.h"
#include "mqtt/node/stores/retain_service.h"
#include "mqtt/operations/admin/operations/message_row.h"

namespace skald::admin {

namespace {

constexpr std::size_t kStepsAtOnce = 10'000;
constexpr std::size_t kBytesAtOnce = 1 << 20;
/// Once a page has read this much from disk, its further large payloads are not shown.
constexpr std::size_t kBytesOfPage = 64 << 20;

}  // namespace

Part RetainedLists::answer(std::uint64_t number, const ListRetained& question) {
  if (!lists_.contains(number)) {
    auto snapshot = node_.retained();
    if (!snapshot) return {Retained{}, {}};  // none has been published yet
    lists_.emplace(number,
                   List{{std::move(snapshot), question.tenant, question.filter}, store_.now_ms()});
  }
  List& list = lists_.at(number);
  search(list, question);
  if (!list.walk.done()) return {Retained{}, "search"};
  Retained rows = take_rows(list);
  if (!list.page.empty()) return {std::move(rows), "read"};
  lists_.erase(number);
  return {std::move(rows), {}};
}

void RetainedLists::search(List& list, const ListRetained& question) {
  const mqtt::TimeMs now_ms = node_.now_ms();
  const std::size_t most = rows_of(question.limit) + 1;
  for (std::size_t steps = kStepsAtOnce; const retain::Entry* entry = list.walk.next(steps);) {
    const std::string_view topic = (*entry)->topic();
    steps -= std::min(steps, topic.size() / kPayloadShown);  // comparing it takes longer
    const mqtt::TimeMs expiry_ms = (*entry)->info().expiry_ms;
    if (topic <= question.after || (expiry_ms != 0 && expiry_ms <= now_ms)) continue;
    if (list.page.size() == most && topic > list.page.rbegin()->first) continue;
    list.page.emplace(topic, entry);
    if (list.page.size() > most) list.page.erase(std::prev(list.page.end()));
  }
}

Retained RetainedLists::take_rows(List& list) {
  Retained found;
  const auto newest = node_.retained();
  for (std::size_t bytes = 0; !list.page.empty() && bytes < kBytesAtOnce;) {
    const retain::Entry* entry = list.page.extract(list.page.begin()).mapped();
    // The disk has only the newest payload.
    if (const auto* now = newest->find((*entry)->tenant(), (*entry)->topic())) entry = now;
    Result<mqtt::PublicationRef> whole = mqtt::PublicationRef();
    if (list.read_bytes < kBytesOfPage) whole = stores::read_retained(store_, *entry);
    bytes += entry->whole_bytes();
    list.read_bytes += entry->payload_bytes();
    RetainedMessage& row = found.messages.emplace_back();
    describe(whole.ok() && *whole ? **whole : **entry, node_.wall_time(), row);
    row.tenant = (*entry)->tenant();
    row.qos = static_cast<std::uint64_t>((*entry)->info().qos);
    row.bytes = entry->payload_bytes();
    if (list.long_bytes >= kPageBytes) list.page.clear();
    list.long_bytes += bytes_in(row, kPayloadShown);
  }
  return found;
}

void RetainedLists::tick() {
  std::erase_if(lists_, [this](const auto& one) {
    return store_.now_ms() > one.second.since_ms + 2 * timing::kGatherUs / 1000;
  });
}

}  // namespace skald::admin
