// Test histories with shared groups. Each history that the checker must tolerate is paired with a
// similar one that it must report.
#include <string>

#include "tests/chaos/checker_cases.h"

namespace skald::checker {
namespace {

/// A history in which two messages to a shared group are acked, followed by `then`. The group has
/// two transient members: connection 3 with Receive Maximum 1, and connection 4, which stays
/// connected.
std::string group(const std::string& filter, const std::string& qos, const std::string& then) {
  const std::string sub = " s=1 f=" + filter + " q=" + qos;
  const std::string ack = qos == "1" ? "puback" : "pubrec";
  std::string text =
      "10 connect c=3 id=t rm=1\n11 connack c=3\n10 connect c=4 id=u\n11 connack c=4";
  text += "\n12 sub c=3" + sub + "\n13 suback c=3 s=1 rc=" + qos;
  text += "\n12 sub c=4" + sub + "\n13 suback c=4 s=1 rc=" + qos;
  text += "\n50 pub c=2 m=1 t=l p=1 q=" + qos + "\n51 pub c=2 m=2 t=l p=2 q=" + qos;
  text += "\n52 " + ack + " c=2 m=1\n53 " + ack + " c=2 m=2\n" + then;
  return setup((text + "20000 drained c=4 quiet=2000\n").c_str());
}

const char* const kPlain = "$share/g/l";
const char* const kOrdered = "$oshare/g/l";
const std::string kStays = "20000 drained c=3 quiet=2000\n";
const std::string kEnds =
    "90 close c=3\n100 connect c=5 id=t clean=1\n101 connack c=5\n20000 drained c=5 quiet=2000\n";
const std::string kSecond1 = "60 deliver c=4 m=2 t=l q=1 p=9\n";
const std::string kSecond2 = "60 deliver c=4 m=2 t=l q=2 p=9\n";
const std::string kFirst1 = "70 deliver c=3 m=1 t=l q=1 p=1\n";
const std::string kFirst2 = "70 deliver c=3 m=1 t=l q=2 p=1\n";
const std::string kAgain = "4000 deliver c=4 m=1 t=l q=1 p=1\n";
const std::string kDrop = "52 drop id=$share/g/l m=1 why=group_full\n";
const Options kLimited{.has_limits = true};

/// A history in which the group member on connection 3 leaves at 5 s, and a new member gets its
/// SUBACK at `time`.
std::string relieved(const std::string& time) {
  return setup((R"(
10 connect c=3 id=t
11 connack c=3
12 sub c=3 s=1 f=$share/g/l q=1
13 suback c=3 s=1 rc=1
50 pub c=2 m=1 t=l q=1 p=1
51 puback c=2 m=1
60 connect c=4 id=u
61 connack c=4
62 sub c=4 s=1 f=$share/g/l q=1
5000 unsub c=3 s=2 f=$share/g/l
20000 drained c=4 quiet=2000
)" + kStays + time +
                " suback c=4 s=1 rc=1\n")
                   .c_str());
}

/// A history in which a client resumes its session and gets a new message under a packet id that it
/// has not acknowledged yet.
std::string id_again(const std::string& filter) {
  return setup(("10 connect c=3 id=t exp=600\n11 connack c=3\n12 sub c=3 s=1 q=1 f=" + filter + R"(
13 suback c=3 s=1 rc=1
50 pub c=2 m=1 t=l q=1 p=1
51 pub c=2 m=2 t=l q=1 p=2
60 deliver c=3 m=1 t=l q=1 p=7
70 close c=3
80 connect c=4 id=t exp=600
81 connack c=4 sp=1
90 deliver c=4 m=2 t=l q=1 p=7
)")
                   .c_str());
}

const std::vector<Case> kGroupCases = {
    {"QoS 1 is lost with a session", "I9", group(kPlain, "1", kSecond1 + kEnds)},
    {"the same in another broker", "", group(kPlain, "1", kSecond1 + kEnds), {.weak_groups = true}},
    {"one window of QoS 2 is lost with a session", "", group(kPlain, "2", kSecond2 + kEnds)},
    {"more than a window", "I9", group(kPlain, "2", kEnds)},
    {"QoS 2 is lost, and no session has ended", "I9", group(kPlain, "2", kSecond2 + kStays)},
    {"a drop is named", "", group(kPlain, "1", kSecond1 + kStays + kDrop), kLimited},
    {"the same without a limit", "I9", group(kPlain, "1", kSecond1 + kStays + kDrop)},
    {"that of another message", "I9", group(kPlain, "1", kStays + kDrop), kLimited},
    {"that of another group", "I9", group(kOrdered, "1", kSecond1 + kStays + kDrop), kLimited},
    {"drops of a member are not those of its group", "I9",
     group(kPlain, "1", kSecond1 + kStays + "52 drops id=t n=1\n"), kLimited},
    {"named, and delivered", "I1b", group(kPlain, "1", kSecond1 + kFirst1 + kDrop), kLimited},
    {"lost while one member relieves another", "I9", relieved("63")},
    {"the group may have ended in between", "", relieved("5010")},
    {"a second copy, and the first member hears late of its end", "",
     group(kPlain, "1", kSecond1 + kFirst1 + kAgain + "80 apart\n8000 joined\n8100 close c=3\n")},
    {"the same without a silence", "I9",
     group(kPlain, "1", kSecond1 + kFirst1 + kAgain + "8100 close c=3\n")},
    {"a second copy on one connection", "I9",
     group(kPlain, "1", kSecond1 + "70 deliver c=4 m=1 t=l q=1 p=2\n" + kAgain)},
    {"QoS 2 goes to a second member", "I9",
     group(kPlain, "2", kSecond2 + kFirst2 + kEnds + "200 deliver c=4 m=1 t=l q=2 p=1\n")},
    {"a plain group has no order", "", group(kPlain, "1", kSecond1 + kFirst1)},
    {"an ordered one has", "I3", group(kOrdered, "1", kSecond1 + kFirst1 + kEnds)},
    {"also at QoS 2", "I3", group(kOrdered, "2", kSecond2 + kFirst2), {.eps_us = 1000}},
    {"but QoS 2 stays with a member that leaves", "",
     group(kOrdered, "2", kSecond2 + kFirst2 + kEnds)},
    {"QoS 1 has returned to its group, and its id is free", "", id_again(kPlain)},
    {"that of an own subscription is not", "I13", id_again("l")},
};

}  // namespace

const std::vector<Case>& group_cases() { return kGroupCases; }

}  // namespace skald::checker
