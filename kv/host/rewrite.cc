#include "kv/host/rewrite.h"

#include <algorithm>

namespace skald::host {

void Rewrite::order(std::uint64_t number) {
  if (is_under_way() || awaits_log_ || number <= done_) return;
  number_ = number;
  stage_ = Stage::catch_up;
  catch_up_ = std::make_shared<CatchUp>();
}

void Rewrite::give_up() {
  stage_ = Stage::none;
  erased_to_.clear();
  submitted_ = synced_ = 0;
}

bool Rewrite::has_caught_up(range::StoreHost& host, const route::RouteTable& known,
                            const Read& read) {
  const auto ask = [&](RangeId range, Done done) {
    read(range, [kept = catch_up_, done](const range::Reply& reply) { done(reply); });
  };
  // A replica that was removed while this node was away never catches up. It is soon destroyed.
  const auto is_removed = [&](const auto& one) {
    const range::Descriptor* const range = known.range(one.first);
    return one.second->initialised() && (range == nullptr || range->on(host.store()) == nullptr);
  };
  return catch_up_->step(host, known, ask) && std::ranges::none_of(host.ranges(), is_removed);
}

void Rewrite::step(range::StoreHost& host, const route::RouteTable& known, const Read& read) {
  switch (stage_) {
    case Stage::none:
      return;
    case Stage::catch_up:
      if (!has_caught_up(host, known, read)) return;
      for (const auto& [id, range] : host.ranges()) {
        if (const auto applied = data_.applied(id)) erased_to_[id] = applied->index;
      }
      maintenance_.flush_soon();
      stage_ = Stage::cut_logs;
      return;
    case Stage::cut_logs:
      std::erase_if(erased_to_, [&host](const auto& one) {
        const range::Range* const range = host.find(one.first);
        return range == nullptr || !range->initialised() || range->first_held_index() > one.second;
      });
      if (cuts_logs()) return;
      maintenance_.rewrite();
      stage_ = Stage::data;
      return;
    case Stage::data:
      cuts_in_ = submitted_;
      if (!maintenance_.is_rewriting()) stage_ = Stage::log;
      return;
    case Stage::log:
      if (synced_ >= cuts_in_ && !awaits_log_) ready_.rewrite_log = awaits_log_ = true;
  }
}

void Rewrite::log_rewritten(bool is_complete) {
  awaits_log_ = false;
  if (!is_complete || stage_ != Stage::log) return;
  done_ = number_;
  stage_ = Stage::none;
}

}  // namespace skald::host
