#include "actors/net/expiries.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <tuple>
#include <utility>

namespace skald::actors::net {

namespace {

constexpr std::int64_t kDayS = 24 * 60 * 60;
constexpr std::int64_t kWarnedAheadS = 30 * kDayS;

}  // namespace

void Expiries::set(std::vector<Expiry> all) {
  std::ranges::sort(all, {}, [](const Expiry& one) { return std::tie(one.file, one.at_s); });
  const auto same_file = [](const Expiry& a, const Expiry& b) { return a.file == b.file; };
  all.erase(std::unique(all.begin(), all.end(), same_file), all.end());
  warned_s_ = 0;
  const std::lock_guard lock(mutex_);
  all_ = std::move(all);
}

std::vector<Expiry> Expiries::all() const {
  const std::lock_guard lock(mutex_);
  return all_;
}

void Expiries::warn(std::int64_t now_s) {
  if (now_s - warned_s_ < kDayS) return;
  warned_s_ = now_s;
  for (const Expiry& one : all()) {
    if (one.at_s <= now_s) {
      spdlog::error("{}: the certificate has expired; new connections fail", one.file);
    } else if (one.at_s - now_s < kWarnedAheadS) {
      spdlog::warn("{}: the certificate expires in {} days", one.file, (one.at_s - now_s) / kDayS);
    }
  }
}

}  // namespace skald::actors::net
