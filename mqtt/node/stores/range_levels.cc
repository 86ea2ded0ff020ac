#include "mqtt/node/stores/range_levels.h"

#include <algorithm>
#include <string>

#include "kv/timing.h"

namespace skald::stores {

void RangeLevels::raise(std::uint32_t level, std::function<void(const Status&)> done) {
  const auto& ranges = store_.placement().known().ranges();
  if (store_.host() == nullptr || ranges.empty()) {
    return done(Error{"this node cannot write now; ask another one"});
  }
  store_.wake();
  const auto& [id, first] = *ranges.begin();
  const auto answer = [this, level, done](const range::Reply& reply) {
    if (reply.outcome != range::Outcome::kDone) {
      return done(Error{std::string("the new level is not confirmed (") +
                        range::describe(reply.outcome) +
                        "), but may still take effect; repeat the command"});
    }
    node_.merge_level(level);
    done({});
  };
  store_.request({id, range::ManageRequest{0, first.epoch, range::SetLevel{level}}}, answer);
}

void RangeLevels::tick() {
  std::uint32_t level = kOldestLevel;
  for (const auto& [id, range] : store_.placement().known().ranges()) {
    level = std::max(level, range.level);
  }
  level = node_.merge_level(level);
  if (store_.now_ms() < retry_ms_) return;
  for (const auto& [id, range] : store_.host()->ranges()) {
    if (!range->initialised() || range->descriptor().level >= level) continue;
    if (!range->leads_up_to_date()) continue;
    retry_ms_ = store_.now_ms() + timing::kRequestTimeoutUs / 1000;
    store_.request_here({id, range::ManageRequest{0, range->epoch(), range::SetLevel{level}}},
                        [](const range::Reply&) {});
  }
}

}  // namespace skald::stores
