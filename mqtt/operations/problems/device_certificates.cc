#include "mqtt/operations/problems/device_certificates.h"

#include <algorithm>
#include <cstdlib>
#include <map>

#include "config/base/fields.h"
#include "config/problems/kinds.h"
#include "mqtt/access/auth/stored_user.h"
#include "mqtt/operations/problems/ends.h"

namespace skald::problem {
namespace {

constexpr Format kCertificatesFormat{1, "certificates of a node's devices"};
constexpr std::size_t kNamedMax = 5;

/// Names the ones that end first.
std::string detail_of(std::vector<const auth::ShownCertificate*>& all, std::int64_t now_s) {
  const auto named = all.begin() + std::min(all.size(), kNamedMax);
  std::ranges::partial_sort(all, named, {},
                            [](const auto* one) { return std::tie(one->ends_s, one->client_id); });
  std::string text = all.size() == 1 ? "" : "it affects " + std::to_string(all.size()) + ": ";
  for (auto at = all.begin(); at != named; ++at) {
    const auth::ShownCertificate& one = **at;
    text += (at == all.begin() ? "that of " : "; that of ") + shown(one.client_id);
    if (!one.user.empty() && one.user != one.client_id) text += ", user " + shown(one.user) + ",";
    text += " " + node::expires_text(one.ends_s - now_s);
  }
  return text;
}

}  // namespace

void DeviceCertificates::Dates::fields(auto& f) {
  f(holder);
  for (std::int64_t* time : {&issued_s, &ends_s, &valid_s}) {
    auto bits = static_cast<std::uint64_t>(*time);
    f(bits);
    if (f.reads()) *time = static_cast<std::int64_t>(bits);
  }
}

void DeviceCertificates::add(auth::ShownCertificate shown, std::int64_t now_s) {
  const std::uint64_t holder = Reader(auth::digest_of(shown.tenant + "/" + shown.holder)).be64();
  Known next{std::move(shown), holder, now_s};
  if (const Known* old = pool_.find(holder)) {
    if (next.dates() < old->dates()) return;
    if (next.dates() > old->dates()) note_renewal(*old, next.shown.valid_s);
  }
  const std::string tenant = next.shown.tenant;
  const std::size_t bytes = next.shown.bytes();
  forgotten_ += pool_.put(holder, {tenant}, std::move(next), bytes).size();
}

void DeviceCertificates::note_renewal(const Known& old, std::int64_t valid_s) {
  if (std::max(old.shown.valid_s, valid_s) <= node::kQuarterS && renewing_.size() < kTenantsMax)
    renewing_.insert(old.shown.tenant);
}

/// Until a tenant has renewed a short-lived certificate, one may well have been made by hand, and
/// gets at least three days. A connected device may have renewed that of a week long ago, so it
/// then counts only if the device still logs in with it near its end.
std::int64_t DeviceCertificates::warns_s(const Known& one) const {
  const std::int64_t ends_s = one.shown.ends_s, valid_s = one.shown.valid_s;
  if (one.is_elsewhere || valid_s < kFleetingS) return INT64_MAX;
  const bool renews = valid_s <= node::kQuarterS && renewing_.contains(one.shown.tenant);
  const std::int64_t from_s = ends_s - node::notice_s(valid_s, renews);
  if (!renews) return std::min(from_s, ends_s - 3 * node::kDayS);
  return valid_s > node::kWeekS || one.login_s >= from_s ? from_s : INT64_MAX;
}

std::string DeviceCertificates::look(const std::vector<std::string_view>& reports,
                                     const records::Table* records, std::int64_t now_s,
                                     Symptoms& to) {
  Report own;
  for (const std::string_view bytes : reports) {
    Report heard;
    if (bytes.empty() || !kCertificatesFormat.read(bytes, heard)) continue;
    for (const Dates& one : heard.asked) {
      const Known* known = pool_.find(one.holder);
      if (known != nullptr && known->dates() > one) own.answers.push_back(known->dates());
    }
    for (const Dates& one : heard.answers) {
      Known* known = pool_.find(one.holder);
      if (known == nullptr || known->dates() >= one) continue;
      note_renewal(*known, one.valid_s);
      std::tie(known->shown.issued_s, known->shown.ends_s, known->shown.valid_s,
               known->is_elsewhere) = std::tuple(one.issued_s, one.ends_s, one.valid_s, true);
    }
  }
  if (pool_.entries().size() <= kAskedMax || std::abs(now_s - walked_s_) >= kWalkS)
    walk(records, now_s);
  for (const auto& [tenant, detail] : due_)
    to.add(Kind::certificate_expires, tenant, kDevicesSubject, detail);
  own.asked = asked_;
  const bool is_empty = own.asked.empty() && own.answers.empty();
  return is_empty ? std::string() : kCertificatesFormat.encode(kNoLevel, own);
}

/// It asks from a day before the warning, so that the answer comes first.
void DeviceCertificates::walk(const records::Table* records, std::int64_t now_s) {
  walked_s_ = now_s;
  const auto is_near = [&](const Known& one) {
    return now_s + node::kDayS >= warns_s(one) && now_s < one.shown.ends_s + kAfterEndS;
  };
  pool_.erase_if([&](const Known& one) {
    if (records == nullptr || !is_near(one)) return false;
    const auto user = auth::find_user(*records, one.shown.tenant, one.shown.user);
    return user && user->disabled;
  });
  std::map<std::string_view, std::vector<const auth::ShownCertificate*>> by_tenant;
  std::vector<Dates> near;
  for (const auto& [holder, entry] : pool_.entries()) {
    const Known& one = entry.item;
    if (!is_near(one)) continue;
    near.push_back(one.dates());
    if (now_s >= warns_s(one)) by_tenant[one.shown.tenant].push_back(&one.shown);
  }
  if (near.size() > kAskedMax && !asked_.empty())
    std::rotate(near.begin(), std::ranges::upper_bound(near, asked_.back()), near.end());
  near.resize(std::min(near.size(), kAskedMax));
  asked_ = std::move(near);
  due_.clear();
  for (auto& [tenant, all] : by_tenant) due_.emplace_back(tenant, detail_of(all, now_s));
}

}  // namespace skald::problem
