// Tests the rules about ends that scripts cannot reach: files, keys, and the bound on devices.
#include "mqtt/operations/problems/ends.h"

#include <boost/test/unit_test.hpp>

#include "mqtt/operations/problems/device_certificates.h"
#include "mqtt/operations/problems/readings.h"

namespace skald::problem::ends_test {
namespace {

using node::Expiry;
using node::kDayS;
using Files = std::vector<Expiry>;
constexpr std::int64_t kNow = 1'800'000'000;

Expiry dated(Expiry::Kind kind, std::int64_t from_days, std::int64_t to_days,
             const char* authority = "") {
  return {"f", kNow + to_days * kDayS, kind, kNow + from_days * kDayS, authority};
}
Expiry own(std::int64_t from, std::int64_t to) {
  return dated(Expiry::Kind::certificate, from, to);
}
Expiry trusted(std::int64_t from, std::int64_t to) {
  return dated(Expiry::Kind::authority, from, to);
}
Expiry list(std::int64_t from, std::int64_t to, const char* of = "a") {
  return dated(Expiry::Kind::revocation_list, from, to, of);
}
Expiry missing(const char* of, bool may_be_needless = false) {
  return {"f", 0, Expiry::Kind::revocation_list, 0, of, may_be_needless};
}
bool refuses(const Files& in_force, const Files& read, std::int64_t in_days = 0) {
  return !node::reload_refusal(in_force, read, kNow + in_days * kDayS).empty();
}

BOOST_AUTO_TEST_SUITE(ends)

BOOST_AUTO_TEST_CASE(a_reload_refuses_only_what_locks_out_more) {
  BOOST_TEST(refuses({own(-9, 9)}, {own(1, 99)}));
  BOOST_TEST(!refuses({own(-9, 9)}, {own(1, 99)}, 1));
  BOOST_TEST(refuses({own(-9, 9)}, {own(-9, 9), own(-9, -1)}));
  BOOST_TEST(!refuses({own(-9, -1)}, {own(-9, -1)}));
  BOOST_TEST(refuses({trusted(-9, 9)}, {trusted(1, 99), trusted(-9, -1)}));
  BOOST_TEST(!refuses({trusted(-9, 9)}, {trusted(1, 99), trusted(-9, -1), trusted(-9, 9)}));
  BOOST_TEST(refuses({list(-9, 9)}, {list(-9, -1)}));
  BOOST_TEST(!refuses({list(-9, 9)}, {list(1, 9)}));
  BOOST_TEST(!refuses({list(-9, -1)}, {list(-9, -1)}));
  BOOST_TEST(refuses({list(-9, -1)}, {list(-9, -1), missing("b")}));
  BOOST_TEST(!refuses({list(-9, 9)}, {list(-9, 9), missing("b", true)}));
  BOOST_TEST(refuses({list(-9, 9)}, {list(-9, 9, "c"), missing("a", true)}));
}

BOOST_AUTO_TEST_CASE(a_file_that_is_renewed_in_time_gives_no_lasting_warning) {
  BOOST_TEST(!own(-5, 2).warns(kNow));
  BOOST_TEST(own(-6, 1).warns(kNow));
  const Files first{own(-60, -15)};
  Files second{own(-30, 15)}, same = first, yearly{own(-340, 25)};
  node::note_renewals(first, second);
  node::note_renewals(first, same);
  node::note_renewals(first, yearly);
  BOOST_TEST(same[0].warns(kNow - 30 * kDayS));
  BOOST_TEST(!second[0].warns(kNow));
  BOOST_TEST(second[0].warns(kNow + 5 * kDayS));
  BOOST_TEST(yearly[0].warns(kNow));
}

BOOST_AUTO_TEST_CASE(known_keys_bridge_a_short_outage) {
  const auto count = [](std::uint64_t failing_ms, bool are_known) {
    Symptoms found;
    add_ends({.keys = {{"auth.token_jwks_url", failing_ms, are_known}}}, found);
    return found.take().size();
  };
  BOOST_TEST(count(0, false) + count(kStaleKeysMs, true) == 0U);
  BOOST_TEST(count(5000, false) + count(kStaleKeysMs + 1, true) == 2U);
}

BOOST_AUTO_TEST_CASE(a_flood_of_devices_displaces_only_its_tenant) {
  DeviceCertificates devices;
  const auto log_in = [&](const char* tenant, const std::string& name) {
    devices.add({tenant, name, name, name, kNow - 300 * kDayS, kNow + 3 * kDayS, 303 * kDayS},
                kNow);
  };
  log_in("quiet", "meter");
  for (int i = 0; i < 9000; ++i) log_in("loud", std::to_string(i) + std::string(900, 'x'));
  BOOST_TEST(devices.bytes() <= DeviceCertificates::kBytesMax);
  BOOST_TEST(devices.forgotten() > 0U);
  Symptoms found;
  BOOST_TEST(devices.look({}, nullptr, kNow, found).size() < 8192U);
  BOOST_TEST(found.take().at(1).detail == "that of \"meter\" expires in 3 days");
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::problem::ends_test
