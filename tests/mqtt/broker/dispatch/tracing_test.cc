// Tests that the trace of a topic shows its packets, and the reason why a client did not get a
// message.
#include <boost/test/unit_test.hpp>

#include "mqtt/broker/trace/tracer.h"
#include "mqtt/protocol/codec/reasons.h"
#include "tests/mqtt/broker/dispatch/core.h"

namespace skald::dispatch::tracing_test {
namespace {

using codec::QoS;
using session::testing::Lines;
using testing::Core;
using testing::Receiver;

constexpr QoS kQoS1 = QoS::at_least_once;

/// Traces a topic filter on the first loop of `core`.
struct Follower {
  Follower(Core& core, std::string filter) : subject{"t", "", std::move(filter)} {
    read();
    core.client().session.workspace().tracer = &tracer;
  }
  /// Returns the trace lines added since the last call, each as "event PACKET: reason".
  Lines read() {
    const trace::Tracer::Answer answer = tracer.read(subject, after);
    after = answer.last;
    Lines lines;
    for (const trace::Record& line : answer.lines) {
      std::string text = trace::name(line.what);
      if (line.packet != codec::PacketType::reserved) text += std::string(" ") + name(line.packet);
      lines.push_back(text + (line.reason.empty() ? "" : ": " + line.reason));
    }
    return lines;
  }

  mqtt::TimeMs now_ms = testing::kNowMs;
  trace::Tracer tracer{now_ms};
  trace::Subject subject;
  std::uint64_t after = 0;
};

struct NoRights : InboxRights {
  bool may_receive(std::string_view, std::string_view user, std::string_view,
                   std::string_view) override {
    return user != "stranger";
  }
};

dist::InboxReceiver inbox_of(const char* client, const char* user) {
  dist::InboxReceiver inbox;
  inbox.inbox = client;
  inbox.incarnation = 1;
  inbox.qos = kQoS1;
  inbox.user = user;
  return inbox;
}

BOOST_AUTO_TEST_SUITE(traced)

BOOST_AUTO_TEST_CASE(nobody_has_subscribed) {
  Core core;
  Receiver& from = core.client();
  core.subscribe(core.client(), "b", {});
  Follower follower(core, "a");
  core.publish(from, "b");
  core.publish(from, "a");
  BOOST_TEST(follower.read() == Lines{"dropped: nobody has subscribed to this topic"});
}

BOOST_AUTO_TEST_CASE(a_message_that_arrives) {
  Core core;
  Receiver& from = core.client();
  core.subscribe(core.client(), "a", {.qos = kQoS1});
  Follower follower(core, "a");
  core.publish(from, "a", kQoS1);
  BOOST_TEST(follower.read() == Lines{"sent PUBLISH"});
}

BOOST_AUTO_TEST_CASE(no_local) {
  Core core;
  Receiver& self = core.client();
  core.subscribe(self, "a", {.qos = kQoS1, .no_local = true});
  Follower follower(core, "a");
  core.publish(self, "a", kQoS1);
  BOOST_TEST(follower.read() == Lines{std::string("dropped: ") + kNoLocal});
  core.subscribe(self, "+", {});
  core.publish(self, "a", kQoS1);
  BOOST_TEST(follower.read() == Lines{"sent PUBLISH"});
}

BOOST_AUTO_TEST_CASE(persistent_sessions_without_the_right) {
  Core core;
  NoRights rights;
  core.dispatch().authorize_inboxes(&rights);
  Receiver& from = core.client();
  core.add_route("a", inbox_of("friend", "alice"));
  core.add_route("a", inbox_of("spy", "stranger"));
  core.add_route("b", inbox_of("spy", "stranger"));
  Follower follower(core, "#");
  const std::string barred = std::string("dropped: ") + session::kNotAuthorized.words;
  core.publish(from, "a", kQoS1);
  BOOST_TEST(follower.read() == Lines{barred});
  core.publish(from, "b", kQoS1);
  BOOST_TEST((follower.read() ==
              Lines{barred, "dropped: no subscriber has permission to receive this topic"}));
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::dispatch::tracing_test
