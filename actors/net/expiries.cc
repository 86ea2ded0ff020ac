#include "actors/net/expiries.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "actors/process/log.h"

namespace skald::actors::net {

void Expiries::set(std::vector<Expiry> all) {
  std::ranges::sort(all, {}, [](const Expiry& one) { return std::tie(one.file, one.at_s); });
  warned_s_ = 0;
  const std::lock_guard lock(mutex_);
  node::note_renewals(all_, all);
  all_ = std::move(all);
}

std::vector<Expiry> Expiries::all() const {
  const std::lock_guard lock(mutex_);
  return all_;
}

node::ExpiryWarnings Expiries::warnings(std::int64_t now_s) const {
  const std::lock_guard lock(mutex_);
  return node::expiry_warnings(all_, now_s);
}

void Expiries::warn(std::int64_t now_s) {
  node::ExpiryWarnings now = warnings(now_s);
  const bool is_known =
      now.expired == warned_.expired && now.expiring.size() == warned_.expiring.size();
  if (is_known && now_s - warned_s_ < node::kDayS) return;
  warned_s_ = now_s;
  warned_ = std::move(now);
  for (const std::string& line : warned_.expired) log_error("{}", line);
  for (const std::string& line : warned_.expiring) log_warning("{}", line);
}

}  // namespace skald::actors::net
