// Each origin of a message, with each kind of receiver, in each state. A second subscriber, the
// witness, is always healthy.
//
// The switches have no default, so a new broker::Origin, queue::Kind or session::Source does not
// compile until it has its cells. MatrixWorld plays one cell.
#include <boost/test/unit_test.hpp>

#include "tests/mqtt/broker/matrix_world.h"

namespace skald::broker::matrix {
namespace {

/// A group of six letters for each Receiver, and in it one letter for each State: healthy, slow,
/// full, tenant full, forbidden, deleted meanwhile. For the letters, see Fate; `-` cannot happen.
/// A persistent session without the right is not matched at all, so nothing is counted for it.
const char* row_of(Origin origin) {
  // clang-format off
  switch (origin) {  //               clean  inbox  group  queue  sink   stream retain delay
    case Origin::client:      return "DLCDCG DLCRGG DLCRCG DLRRLG DLRR-G DLLRLG D-RRL- D--R-C";
    case Origin::bridge:      return "DLCDCG DLCRGG DLCRCG DLRRLG DLRR-G DLLRLG D-RRL- D--R-C";
    case Origin::rule:        return "DLCDCG DLCLGG DLCLCG DLRLLG DLRL-G DLLLLG D-FDL- ------";
    case Origin::delayed:     return "DLCDCG DLCLGG DLCLCG DLWLLG DLWL-G DLLLLG D-WWL- ------";
    case Origin::will:        return "DLCDCG DLCLGG DLCLCG DLCLLG DLCL-G DLLLLG D-CDL- ------";
    case Origin::presence:    return "DLCDCG DLCLGG DLCLCG DLCLLG DLCL-G DLLLLG D-DDL- ------";
    case Origin::birth_copy:  return "DLCDCG DLCLGG DLCLCG DLCLLG DLCL-G DLLLLG D-CDL- ------";
    case Origin::direct:      return "DLLRRR DLRRRR ------ ------ ------ ------ ------ ------";
    case Origin::retained:    return "DLLDGG DLLDGG ------ ------ ------ ------ ------ ------";
  }
  return nullptr;
}
/// A client's publish of QoS 0.
constexpr const char* kAtQos0 =      "DDDDCG DDDGGG DDDCCC DLCCLG DLCC-G DDLCLG D-CCL- D--C-C";
// clang-format on

Receiver column_of(queue::Kind kind) {
  switch (kind) {
    case queue::Kind::group:
      return Receiver::group;
    case queue::Kind::sink:
      return Receiver::sink;
    case queue::Kind::delayed:
      return Receiver::delayed;
    case queue::Kind::stream:
      return Receiver::stream;
  }
  return Receiver::count_;
}

std::pair<Origin, Receiver> cell_of(session::Source source) {
  switch (source) {
    case session::Source::own:
      return {Origin::client, Receiver::transient};
    case session::Source::direct:
      return {Origin::direct, Receiver::transient};
    case session::Source::groups:
      return {Origin::client, column_of(queue::Kind::group)};
    case session::Source::streams:
      return {Origin::client, column_of(queue::Kind::stream)};
    case session::Source::retained:
      return {Origin::retained, Receiver::persistent};
  }
  return {};
}

constexpr std::size_t kColumn = static_cast<std::size_t>(State::count_) + 1;

void expect_row(Origin origin, QoS qos, const std::string& row) {
  BOOST_REQUIRE_EQUAL(row.size() + 1, kColumn * static_cast<std::size_t>(Receiver::count_));
  std::string found = row;
  for (std::size_t i = 0; i < row.size(); ++i) {
    if (i % kColumn == kColumn - 1) continue;
    const Cell cell{origin, qos, static_cast<Receiver>(i / kColumn),
                    static_cast<State>(i % kColumn)};
    found[i] = cell.can_happen() ? static_cast<char>(MatrixWorld(cell).play()) : '-';
  }
  BOOST_TEST(found == row, "origin " << static_cast<int>(origin) << "\n  is     " << found
                                     << "\n  wanted " << row);
}

BOOST_AUTO_TEST_CASE(each_cell_has_its_outcome) {
  for (std::uint8_t origin = 0; row_of(Origin{origin}) != nullptr; ++origin)
    expect_row(Origin{origin}, QoS::at_least_once, row_of(Origin{origin}));
  expect_row(Origin::client, QoS::at_most_once, kAtQos0);
}

BOOST_AUTO_TEST_CASE(each_source_has_a_cell_that_delivers) {
  for (std::uint8_t source = 0; source < session::kSources; ++source) {
    const auto [origin, receiver] = cell_of(session::Source{source});
    BOOST_TEST(row_of(origin)[kColumn * static_cast<std::size_t>(receiver)] == 'D');
  }
}

}  // namespace
}  // namespace skald::broker::matrix
