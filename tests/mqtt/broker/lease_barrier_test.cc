// Tests the barrier that holds back frames and wills while the node has no serve lease.
// tests/sim/cases/lease_loss_cases.cc tests it in whole clusters.
#include "mqtt/broker/loop/lease_barrier.h"

#include <boost/test/unit_test.hpp>
#include <string>

#include "kv/timing.h"
#include "mqtt/broker/loop/timing_wheel.h"
#include "mqtt/setup/file.h"

namespace skald::broker::lease_barrier_test {
namespace {

struct Leased final : Shared {
  std::string_view intern(std::string_view tenant) override { return tenant; }
  void set_retained_writes(std::uint16_t, RetainedWrites) override {}
  RetainedWrites retained_writes(std::uint16_t) const override { return {}; }
  std::shared_ptr<const retain::RetainSnapshot> newer_retained(std::uint64_t&) override {
    return nullptr;
  }
  session::Stuck stuck_of(const inbox::Name&, inbox::Incarnation) override { return {}; }
  void ended_behind(const inbox::Name&, inbox::Incarnation, inbox::Seq) override {}
  Leases leases() const override { return {.act_until_us = has_lease ? 1U : 0U}; }
  std::shared_ptr<const setup::File> file() const override {
    return std::make_shared<setup::File>(config::Options{}, **auth::Directory::make({}));
  }
  bool has_file_outcome() const override { return true; }

  bool has_lease = false;
};

inbox::PublishWill due_will(std::uint64_t intent) {
  inbox::PublishWill will;
  will.intent = intent;
  return will;
}

BOOST_AUTO_TEST_CASE(a_held_frame_outlives_its_bytes_and_waits_briefly) {
  Leased node;
  LeaseBarrier barrier(node);
  std::string received = "items";
  wire::DeliveryBatch batch;
  batch.items = received;
  BOOST_TEST(barrier.hold(batch));
  received = "other";
  for (mqtt::TimeMs ms = 0; ms < timing::kHoldFramesMs; ms += TimingWheel::kTickMs) {
    BOOST_TEST(barrier.take_frames().empty());
    barrier.tick();
  }
  BOOST_TEST(barrier.hold(wire::DeliveryAck{}));  // queued behind the first frame
  BOOST_TEST(barrier.frames() == 2U);
  BOOST_TEST(std::get<wire::DeliveryBatch>(barrier.take_frames().at(0)).items == "items");
  BOOST_TEST(!barrier.hold(batch));
}

BOOST_AUTO_TEST_CASE(wills_wait_for_the_lease_each_once_and_in_order) {
  Leased node;
  LeaseBarrier barrier(node);
  for (const std::uint64_t intent : {2U, 1U, 2U})
    BOOST_TEST(barrier.hold(RangeId{7}, due_will(intent)));
  for (int i = 0; i < 1000; ++i) barrier.tick();
  BOOST_TEST(barrier.take_wills().empty());
  BOOST_TEST(barrier.wills() == 2U);
  node.has_lease = true;
  BOOST_TEST(barrier.hold(RangeId{7}, due_will(3)));  // queued behind the others
  std::string order;
  for (const auto& [key, will] : barrier.take_wills()) order += std::to_string(will.intent);
  BOOST_TEST(order == "123");
  BOOST_TEST(!barrier.hold(RangeId{7}, due_will(4)));
}

BOOST_AUTO_TEST_CASE(wills_wait_for_the_routes_of_groups) {
  Leased node;
  node.has_lease = true;
  LeaseBarrier barrier(node);
  barrier.set_lacks_routes(true);
  BOOST_TEST(barrier.hold(RangeId{7}, due_will(1)));
  BOOST_TEST(barrier.take_wills().empty());
  barrier.set_lacks_routes(false);
  BOOST_TEST(barrier.take_wills().size() == 1U);
}

}  // namespace
}  // namespace skald::broker::lease_barrier_test
