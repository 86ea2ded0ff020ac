// The newest certificate of each device that has logged in at this node, to warn before it ends.
//
// Owned by the Watch, which gossips its report. A device may bring its new certificate to another
// node. So a report has the certificates that are nearly due, and the answers to those of other
// nodes: newer ones of the same holders. It names holders only by a digest.
//
// Bounds: kBytesMax, of which the largest tenant gives way; kAskedMax questions in a report, which
// take turns. Times are wall time, in seconds since 1970.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "config/problems/symptoms.h"
#include "mqtt/access/auth/shown_certificate.h"
#include "mqtt/access/records/table.h"
#include "mqtt/access/tenant/fair_pool.h"

namespace skald::problem {

class DeviceCertificates {
 public:
  static constexpr std::size_t kBytesMax = 16 << 20;
  static constexpr std::size_t kAskedMax = 256;
  /// The pause between two walks over all certificates, if there are more than kAskedMax.
  static constexpr std::int64_t kWalkS = 10;

  void add(auth::ShownCertificate shown, std::int64_t now_s);
  /// Call it each second, with the reports of all nodes. Returns this node's next report. It
  /// forgets the devices whose user is disabled or deleted in `records`, which may be null.
  std::string look(const std::vector<std::string_view>& reports, const records::Table* records,
                   std::int64_t now_s, Symptoms& to);
  /// Forgets the certificates for which `is_gone(auth::ShownCertificate)` holds.
  void forget_if(const auto& is_gone) {
    pool_.erase_if([&](const Known& one) { return is_gone(one.shown); });
    std::erase_if(renewing_, [&](const std::string& tenant) {
      return is_gone(auth::ShownCertificate{tenant});
    });
    walked_s_ = 0;
    due_.clear();
  }

  std::size_t bytes() const { return pool_.held(); }
  std::uint64_t forgotten() const { return forgotten_; }

 private:
  struct Dates {
    std::uint64_t holder = 0;  // a digest
    std::int64_t issued_s = 0;
    std::int64_t ends_s = 0;
    std::int64_t valid_s = 0;

    auto operator<=>(const Dates&) const = default;
    void fields(auto& f);
  };
  struct Known {
    auth::ShownCertificate shown;
    std::uint64_t holder = 0;
    std::int64_t login_s = 0;
    bool is_elsewhere = false;  // it has shown this certificate only to another node

    Dates dates() const { return {holder, shown.issued_s, shown.ends_s, shown.valid_s}; }
  };
  struct Report {
    std::vector<Dates> asked, answers;
    void fields(auto& f) { f(asked, answers); }
  };

  std::int64_t warns_s(const Known& one) const;
  void note_renewal(const Known& old, std::int64_t valid_s);
  void walk(const records::Table* records, std::int64_t now_s);

  tenant::FairPool<std::uint64_t, Known> pool_{tenant::GivesWay::oldest, kBytesMax, 1024};
  std::set<std::string> renewing_;  // the tenants that have renewed a short-lived certificate
  std::uint64_t forgotten_ = 0;
  // The results of the last walk.
  std::int64_t walked_s_ = 0;
  std::vector<std::pair<std::string, std::string>> due_;  // tenant and detail
  std::vector<Dates> asked_;
};

}  // namespace skald::problem
