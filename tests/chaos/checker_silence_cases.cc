// Histories that are correct only because nodes were frozen or partitioned (Options::silences).
// Each is paired with the same history without that silence, which the checker must report. Shared
// groups must keep their promises even during a silence.
#include <deque>
#include <string>

#include "tests/chaos/checker_cases.h"

namespace skald::checker {

namespace {

/// Two unacknowledged publishes are resent after a SUBSCRIBE. The subscriber gets the second one
/// first.
const std::string kMatchedLate = R"(
10 connect c=3 id=late exp=600
11 connack c=3
50 pub c=2 m=1 t=l q=1 p=1
51 pub c=2 m=2 t=l q=1 p=2
52 close c=2
60 sub c=3 s=1 f=l q=1
70 suback c=3 s=1 rc=1
100 connect c=4 id=pub exp=600
101 connack c=4 sp=1
102 repub c=4 m=1 p=1
102 repub c=4 m=2 p=2
103 puback c=4 m=1
103 puback c=4 m=2
110 deliver c=3 m=2 t=l q=1 p=1
111 deliver c=3 m=1 t=l q=1 p=2
)";

/// A member of a group leaves, and its node dies before another member has the message.
const char* const kLeftBefore = R"(
10 connect c=3 id=t exp=0 n=1
11 connack c=3
12 sub c=3 s=1 f=$share/g/l q=1
13 suback c=3 s=1 rc=1
14 connect c=4 id=u exp=0 n=2
15 connack c=4
16 sub c=4 s=1 f=$share/g/l q=1
17 suback c=4 s=1 rc=1
44 close c=4
46 connect c=6 id=u exp=0 clean=1 n=1
47 connack c=6
50 pub c=2 m=1 t=l q=1 p=1
60 puback c=2 m=1
62 kill n=2
9000 up n=2
20000 drained c=3 quiet=2000
20000 drained c=6 quiet=2000
)";

/// The session expires one second after its connection ends, so the client gets a new session when
/// it reconnects.
const char* const kExpiredAfterStandstill = R"(
10 connect c=3 id=t exp=600 n=1
11 connack c=3
20 still n=1
30 awake n=1
1500 sub c=3 s=1 f=l q=1
1501 suback c=3 s=1 rc=1
1600 pub c=2 m=1 t=l q=1 p=1
1610 puback c=2 m=1
1620 disconnect c=3 exp=1
1621 close c=3
3700 connect c=4 id=t exp=1 n=1
3701 connack c=4
9000 drained c=4 quiet=2000
)";

/// The node dies just after the connection has closed, so the will's delay starts again after the
/// restart.
const char* const kDiedAfterClose = R"(
10 connect c=3 id=w exp=600 will=9 wt=a/w wq=1 wr=0 wd=2 n=1
11 connack c=3
100 close c=3
101 kill n=1
3600 up n=1
)";
/// The connection ends while its node is frozen.
const char* const kStillAtClose = R"(
10 connect c=3 id=w exp=600 will=9 wt=a/w wq=1 wr=0 wd=2 n=1
11 connack c=3
90 still n=1
100 close c=3
3600 awake n=1
)";
/// The links between nodes turn bad while a client with a delayed will is connected.
const std::string kApart = R"(
10 connect c=3 id=w exp=600 will=9 wt=a/w wq=1 wr=0 wd=2 n=1
11 connack c=3
90 apart
)";
const char* const kBack = R"(
3601 connect c=4 id=w exp=600 n=1
3700 connack c=4 sp=1
)";

/// A group member leaves, and another member gets the message. Then the first member's node dies,
/// and the message is wrongly delivered again, to a third member.
const char* const kPassedOn = R"(
10 connect c=3 id=t exp=0 n=1
11 connack c=3
12 sub c=3 s=1 f=$share/g/l q=1
13 suback c=3 s=1 rc=1
14 connect c=4 id=u exp=0 n=2
15 connack c=4
16 sub c=4 s=1 f=$share/g/l q=1
17 suback c=4 s=1 rc=1
18 connect c=5 id=v exp=0 n=1
19 connack c=5
20 sub c=5 s=1 f=$share/g/l q=1
21 suback c=5 s=1 rc=1
50 pub c=2 m=1 t=l q=1 p=1
52 close c=4
55 deliver c=3 m=1 t=l q=1 p=1
56 puback c=2 m=1
62 kill n=2
3500 deliver c=5 m=1 t=l q=1 p=1
9000 up n=2
)";

const char* const kLateQos0 = R"(
10 connect c=3 id=t exp=600
11 connack c=3
12 sub c=3 s=1 f=l q=1
13 suback c=3 s=1 rc=1
50 pub c=2 m=1 t=l q=0
60 close c=2
70 connect c=4 id=pub exp=600
71 connack c=4 sp=1
80 pub c=4 m=2 t=l q=0
90 deliver c=3 m=2 t=l q=0
700 deliver c=3 m=1 t=l q=0
)";

/// A message is refused after a long wait, yet delivered after a later message.
const char* const kRefusedLate = R"(
10 connect c=3 id=t
11 connack c=3
12 sub c=3 s=1 f=l q=1
13 suback c=3 s=1 rc=1
50 pub c=2 m=1 t=l q=1 p=1
5600 puback c=2 m=1 rc=151
5620 pub c=2 m=2 t=l q=1 p=2
5621 puback c=2 m=2
5630 deliver c=3 m=2 t=l q=1 p=1
5900 deliver c=3 m=1 t=l q=1 p=2
)";

/// The node of c=3 is cut off during a SUBSCRIBE. The client moves to another node.
const char* const kLateSubscription = R"(
10 connect c=3 id=t exp=600 n=2
11 connack c=3
12 sub c=3 s=1 f=l q=1
40 close c=3
41 connect c=4 id=t exp=600 n=1
42 connack c=4 sp=1
43 unsub c=4 s=1 f=l
44 unsuback c=4 s=1
800 pub c=2 m=1 t=l q=1 p=1
801 puback c=2 m=1
810 deliver c=4 m=1 t=l q=1 p=1
)";

/// c=3 stays connected to a cut-off node for longer than its session expiry.
std::string expired_elsewhere(const std::string& until) {
  return R"(
10 connect c=3 id=t exp=3 n=1
11 connack c=3
40 still n=1
)" + until +
         R"( awake n=1
8000 close c=3 srv=1 rc=139
8010 connect c=4 id=t exp=3 n=2
8011 connack c=4
)";
}

/// A transient session that begins only after its node has woken from a freeze.
const char* const kStillBefore = R"(
20 still n=1
30 awake n=1
40 connect c=3 id=t clean=1 exp=0 n=1
41 connack c=3
42 sub c=3 s=1 f=l q=1
43 suback c=3 s=1 rc=1
50 pub c=2 m=1 t=l q=1 p=1
51 close c=3
52 puback c=2 m=1
60 connect c=4 id=t exp=600 n=1
61 connack c=4
9000 drained c=4 quiet=2000
)";

/// A publisher moves to another node, and the receiver gets the earlier message last.
const char* const kOtherWay = R"(
10 connect c=3 id=t
11 connack c=3
12 sub c=3 s=1 f=l q=1
13 suback c=3 s=1 rc=1
50 pub c=2 m=1 t=l q=1 p=1
600 puback c=2 m=1
601 close c=2
610 connect c=4 id=pub exp=600
611 connack c=4 sp=1
620 pub c=4 m=2 t=l q=1 p=2
630 deliver c=3 m=2 t=l q=1 p=1
900 deliver c=3 m=1 t=l q=1 p=2
)";

/// A session with an expiry of 1 s still exists 5 s after its connection has ended.
std::string outlives(const std::string& kill) {
  return "50 connect c=3 id=short exp=1 n=1\n51 connack c=3\n100 close c=3\n" + kill +
         "\n5000 up n=1\n5100 connect c=4 id=short exp=1\n5101 connack c=4 sp=1\n";
}

/// Two messages are published at QoS 1, and delivered in reverse order at the QoS `qos`.
std::string swapped(const std::string& qos) {
  return "10 connect c=3 id=t exp=600\n11 connack c=3\n12 sub c=3 s=1 f=l q=" + qos +
         "\n13 suback c=3 s=1 rc=" + qos +
         "\n60 pub c=2 m=1 t=l q=1 p=1\n70 pub c=2 m=2 t=l q=1 p=2\n"
         "80 deliver c=3 m=2 t=l p=1 q=" +
         qos + "\n90 deliver c=3 m=1 t=l p=2 q=" + qos + "\n";
}

const char* const kTwoMembers = R"(
50 connect c=3 id=m1
51 connack c=3
52 sub c=3 s=1 f=$share/g/s q=1
53 suback c=3 s=1 rc=1
60 connect c=4 id=m2
61 connack c=4
62 sub c=4 s=1 f=$share/g/s q=1
63 suback c=4 s=1 rc=1
100 pub c=2 m=1 t=s q=1 p=1
102 deliver c=3 m=1 t=s q=1 p=1
700 deliver c=4 m=1 t=s q=1 p=1
701 puback c=2 m=1
)";

/// kTwoMembers followed by `more`, with both members on node 1.
std::string two_members_and(const std::string& more) {
  std::string text = kTwoMembers + more;
  for (const char* id : {"id=m1", "id=m2"}) text.insert(text.find(id), "n=1 ");
  return text;
}

/// The publisher's node dies after the ack, and a subscriber on another node misses the message.
const char* const kLostWithNode = R"(
10 connect c=3 id=t n=2
11 connack c=3
12 sub c=3 s=1 f=l q=1
13 suback c=3 s=1 rc=1
20 connect c=4 id=w n=1
21 connack c=4
50 pub c=4 m=1 t=l q=1 p=1
600 puback c=4 m=1
610 kill n=1
611 close c=4
900 up n=1
9000 drained c=3 quiet=2000
)";

/// A client moves to another node while its old node is frozen. The old node then writes its
/// pending messages.
const std::string& left_behind(const char* still, const char* awake) {
  static std::deque<std::string> kept;
  return kept.emplace_back(std::string(R"(
10 connect c=3 id=t exp=600 n=1
11 connack c=3
12 sub c=3 s=1 f=l q=2
13 suback c=3 s=1 rc=2
)") + still + R"(
50 pub c=2 m=1 t=l q=2 p=1
60 connect c=4 id=t exp=600 n=2
600 connack c=4 sp=1
610 deliver c=4 m=1 t=l q=2 p=1
611 pubrec c=2 m=1
612 rec c=4 p=1
613 rel c=4 p=1
614 comp c=4 p=1
)" + awake + R"(
8000 deliver c=3 m=1 t=l q=2 p=1
8010 close c=3 srv=1 rc=142
)");
}

/// DISCONNECT is sent to a frozen node. The other nodes publish the will.
const char* const kUnread = R"(
10 connect c=3 id=w n=1 will=9 wt=a/w wq=1
11 connack c=3
20 still n=1
30 disconnect c=3
31 close c=3
2000 deliver c=1 m=9 t=a/w q=1 p=1
9000 awake n=1
)";

/// A subscriber on one node gets the new retained message. Later, a subscriber on another node gets
/// the old one. If `acked` is set, the publisher gets its ack between the two reads.
std::string read_at_two_nodes(bool acked) {
  return std::string(kSetup) + R"(
90 pub c=2 m=1 t=r q=1 r=1
91 puback c=2 m=1
100 pub c=2 m=2 t=r q=1 r=1
110 connect c=3 id=near n=1
111 connack c=3
112 sub c=3 s=1 f=r q=0
113 suback c=3 s=1 rc=0
114 deliver c=3 m=2 t=r r=1
115 readend c=3 s=1
)" + (acked ? "116 puback c=2 m=2\n" : "") +
         R"(
120 connect c=4 id=far n=2
121 connack c=4
122 sub c=4 s=1 f=r q=0
123 suback c=4 s=1 rc=0
124 deliver c=4 m=1 t=r r=1
125 readend c=4 s=1
)" + (acked ? "" : "200 puback c=2 m=2\n") +
         kDrained;
}

/// The only member of a group is on node 2, and the publisher on node 1. Then `node` dies.
std::string only_member_and_kill(const std::string& node) {
  return "10 connect c=3 id=t n=2\n11 connack c=3\n12 sub c=3 s=1 f=$share/g/l q=1\n"
         "13 suback c=3 s=1 rc=1\n20 connect c=4 id=w n=1\n21 connack c=4\n"
         "50 pub c=4 m=1 t=l q=1 p=1\n600 puback c=4 m=1\n610 kill n=" +
         node + "\n900 up n=" + node + "\n9000 drained c=3 quiet=2000\n";
}

const std::vector<Case> kSilenceCases = {
    {"a write that is not acked yet is at one node, and not yet at another", "",
     read_at_two_nodes(false)},
    {"after the ack, another node has an old retained message", "I4", read_at_two_nodes(true)},
    {"late messages over a connection that the client has left", "",
     setup(left_behind("40 still n=1", "7990 awake n=1").c_str())},
    {"the same without a standstill", "I2 I6", setup(left_behind("", "").c_str())},
    {"nobody reads the DISCONNECT", "", setup(kUnread)},
    {"links were cut, and two members", "I9",
     setup((std::string("90 apart") + kTwoMembers + "800 joined\n").c_str())},
    {"the receiver's node was silent", "", setup(kOtherWay), {.silences = {{50'000, 900'000}}}},
    {"no silence, and another order", "I3", setup(kOtherWay)},
    {"an earlier silence, and another order",
     "I3",
     setup(kOtherWay),
     {.silences = {{10'000, 49'000}}}},
    {"a later silence, and another order",
     "I3",
     setup(kOtherWay),
     {.silences = {{901'000, 2'000'000}}}},
    {"a member left, and its node died with a message for it",
     "I9",
     setup(kLeftBefore),
     {.eps_us = 5000, .weak_transients = true}},
    {"the same where no node may lose messages", "I9", setup(kLeftBefore), {.eps_us = 5000}},
    {"a member left, and its node died after it had passed a message on",
     "I9",
     setup(kPassedOn),
     {.weak_transients = true}},
    {"the same with one node, which knows what it has passed on", "I9", setup(kPassedOn)},
    {"a session expires after a standstill that it survived", "", setup(kExpiredAfterStandstill)},
    {"the client is back before its node has heard of its end", "",
     setup((std::string(kDiedAfterClose) + kBack).c_str())},
    {"its node hears of it and says nothing", "I8", setup(kDiedAfterClose)},
    {"the client is back when its node has just woken up", "",
     setup((std::string(kStillAtClose) + kBack).c_str())},
    {"its node wakes up and says nothing", "I8", setup(kStillAtClose)},
    {"the client is back when the links have just recovered", "",
     setup((kApart + "100 close c=3\n3600 joined" + kBack).c_str())},
    {"the links recover, and the will never comes", "I8",
     setup((kApart + "100 close c=3\n3600 joined\n").c_str())},
    {"the client is back a whole delay after they have recovered", "I8",
     setup((kApart + "100 close c=3\n500 joined" + kBack).c_str())},
    {"they have recovered before the close", "I8",
     setup((kApart + "95 joined\n100 close c=3" + kBack).c_str())},
    {"QoS 0 to a kept session, late because its node was silent",
     "",
     setup(kLateQos0),
     {.silences = {{50'000, 900'000}}}},
    {"QoS 0 to a kept session, late for no reason", "I3", setup(kLateQos0)},
    {"refused because nodes were silent, and delivered late",
     "",
     setup(kRefusedLate),
     {.silences = {{50'000, 5'700'000}}}},
    {"refused for another reason, and delivered late", "I3", setup(kRefusedLate)},
    {"a subscription whose node was cut off takes effect late",
     "I7",
     setup(kLateSubscription),
     {.silences = {{20'000, 900'000}}}},
    {"a subscription is back for no reason", "I7", setup(kLateSubscription)},
    {"a session expires while its node is cut off", "", setup(expired_elsewhere("7990").c_str())},
    {"the node stood still before the connection began", "", setup(kStillBefore)},
    {"its node was back long before",
     "I7",
     setup(expired_elsewhere("50").c_str()),
     {.kill_grace_us = 1'000'000}},
    {"the first member's node was silent",
     "I9",
     setup(kTwoMembers),
     {.silences = {{101'000, 2'000'000}}}},
    {"two members while a node stops",
     "I9",
     setup(two_members_and("90 stop n=7\n900 up n=7\n").c_str()),
     {.eps_us = 1000, .weak_transients = true}},
    {"two members after a node has started again",
     "I9",
     setup(two_members_and("70 stop n=7\n90 up n=7\n").c_str()),
     {.eps_us = 1000, .weak_transients = true}},
    {"its node dies before the end of a connection is committed", "",
     setup(outlives("200 kill n=1").c_str())},
    {"its node dies when the session has long expired", "I12",
     setup(outlives("4000 kill n=1").c_str())},
    {"a delivery of QoS 0 is late during a silence",
     "",
     setup(swapped("0").c_str()),
     {.silences = {{50'000, 900'000}}}},
    {"a delivery of QoS 1 is late during a silence",
     "I3",
     setup(swapped("1").c_str()),
     {.silences = {{50'000, 900'000}}}},
    {"a first copy is matched late, and the second one follows", "",
     setup((kMatchedLate + "112 deliver c=3 m=2 t=l q=1 p=3\n20000 drained c=3 quiet=2000\n")
               .c_str())},
    {"second copies are swapped, during a silence",
     "I3",
     setup((kMatchedLate + "20000 drained c=3 quiet=2000\n").c_str()),
     {.silences = {{40'000, 900'000}}}},
    {"no silence, and two members", "I9", setup(kTwoMembers), {.eps_us = 1000}},
    {"a later silence, and two members",
     "I9",
     setup(kTwoMembers),
     {.eps_us = 1000, .silences = {{701'000, 2'000'000}}}},
    {"a silent node's ack was not awaited, and the only copy died",
     "",
     setup(kLostWithNode),
     {.weak_transients = true, .silences = {{100'000, 800'000}}}},
    {"acked without a silence, and lost with the publisher's node",
     "I1",
     setup(kLostWithNode),
     {.weak_transients = true}},
    {"silent only after the ack, and lost with the publisher's node",
     "I1",
     setup(kLostWithNode),
     {.weak_transients = true, .silences = {{605'000, 800'000}}}},
    {"the only member's node was silent, and the only copy died",
     "I9",
     setup(only_member_and_kill("1").c_str()),
     {.weak_transients = true, .silences = {{100'000, 800'000}}}},
    {"the only member's node was silent, and a third node died",
     "I9",
     setup(only_member_and_kill("3").c_str()),
     {.weak_transients = true, .silences = {{100'000, 800'000}}}},
    {"the publisher's node only stood still, and a third node died",
     "I9",
     setup(("605 still n=1\n700 awake n=1\n" + only_member_and_kill("3")).c_str()),
     {.weak_transients = true, .silences = {{100'000, 800'000}}}},
    {"the only member's node was not silent, and the publisher's died",
     "I9",
     setup(only_member_and_kill("1").c_str()),
     {.weak_transients = true}},
};

}  // namespace

const std::vector<Case>& silence_cases() { return kSilenceCases; }

}  // namespace skald::checker
