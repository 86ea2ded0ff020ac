// Histories in which the client cannot know when its session ended, so the checker must accept
// them. They are paired with similar histories that leave no such doubt, and that the checker must
// report.
#include <string>

#include "tests/chaos/checker_cases.h"

namespace skald::checker {

namespace {

/// A history in which a session expires at 1100 ms. A reconnect at 500 ms gets no CONNACK, and its
/// connection closes at `closed`.
std::string unanswered_until(const std::string& closed) {
  return "50 connect c=3 id=t exp=1\n51 connack c=3\n52 sub c=3 s=1 f=l q=1\n"
         "53 suback c=3 s=1 rc=1\n100 close c=3\n110 pub c=2 m=1 t=l q=1 p=1\n111 puback c=2 m=1\n"
         "500 connect c=4 id=t exp=600\n" +
         closed + " close c=4\n1200 connect c=5 id=t exp=600\n1201 connack c=5 sp=1\n" +
         "9000 drained c=5 quiet=2000\n";
}

/// A history in which a client with a session expiry of 1 s leaves at 100 ms. It reconnects at
/// `back`, and gets Session Present.
std::string left_while_subscribing(const std::string& answer, const std::string& back) {
  return "50 connect c=3 id=t exp=1\n51 connack c=3\n52 sub c=3 s=1 f=l q=1\n" + answer +
         "100 close c=3\n" + back + " connect c=4 id=t exp=1\n" + back + " connack c=4 sp=1\n";
}

/// A history in which a delivery with packet id 1 arrives just after its node fails (`failure`).
/// The client's next CONNECT gets no answer. The one after that resumes a session, which uses id 1
/// for a different message.
std::string id_again_after(const std::string& failure, const std::string& expiry) {
  return "10 connect c=3 id=t n=1 exp=" + expiry +
         "\n11 connack c=3\n12 sub c=3 s=1 f=l q=1\n13 suback c=3 s=1 rc=1\n"
         "50 pub c=2 m=1 t=l q=1 p=1\n60 " +
         failure +
         "\n74 deliver c=3 m=1 t=l q=1 p=1\n80 close c=3\n"
         "100 connect c=4 id=t exp=600 n=2\n200 close c=4\n"
         "300 connect c=5 id=t exp=600 n=2\n301 connack c=5 sp=1\n"
         "310 sub c=5 s=1 f=l q=1\n311 suback c=5 s=1 rc=1\n"
         "320 pub c=2 m=2 t=l q=1 p=2\n321 deliver c=5 m=2 t=l q=1 p=1\n";
}

const std::vector<Case> kSessionCases = {
    {"an unanswered connect may have come after the expiry",
     "",
     setup(unanswered_until("1050").c_str()),
     {.eps_us = 100'000}},
    {"an unanswered connect was over well before the expiry",
     "I1",
     setup(unanswered_until("950").c_str()),
     {.eps_us = 100'000}},
    {"the expiry begins when the last SUBSCRIBE is done",
     "",
     setup(left_while_subscribing("", "1500").c_str()),
     {.eps_us = 1000, .request_us = 500'000}},
    {"the expiry is later than the last SUBSCRIBE explains",
     "I12",
     setup(left_while_subscribing("", "1700").c_str()),
     {.eps_us = 1000, .request_us = 500'000}},
    {"the expiry is late, and no SUBSCRIBE was open",
     "I12",
     setup(left_while_subscribing("53 suback c=3 s=1 rc=1\n", "1500").c_str()),
     {.eps_us = 1000, .request_us = 500'000}},
    {"a delivery arrives after the kill that ended its session", "",
     setup(id_again_after("kill n=1", "0").c_str())},
    {"a delivery arrives after the standstill that ended its session", "",
     setup(id_again_after("still n=1\n70 awake n=1", "0").c_str())},
    {"a delivery arrives after the DISCONNECT that ended its session", "",
     setup(id_again_after("disconnect c=3", "0").c_str())},
    {"the session survives the kill, and forgets a packet id", "I13",
     setup(id_again_after("kill n=1", "600").c_str())},
    {"a delayed will replaces the birth of a new client id", "I8", setup(R"(
100 connect c=3 id=old n=7 will=9 wt=s wq=1 wr=1
101 connack c=3
200 close c=3 srv=1 rc=156
2000 connect c=4 id=new n=8
2001 connack c=4
2002 pub c=4 m=1 t=s q=1 r=1 p=1
2003 puback c=4 m=1
40000 connect c=5 id=reader
40001 connack c=5
40002 sub c=5 s=1 f=s q=0
40003 suback c=5 s=1 rc=0
40004 deliver c=5 m=9 t=s r=1
)")},
    {"the will of a killed node replaces the birth of a new client id", "I8", setup(R"(
100 connect c=3 id=old n=7 will=9 wt=s wq=1 wr=1
101 connack c=3
200 kill n=7
201 close c=3
300 connect c=4 id=new n=8
301 connack c=4
302 pub c=4 m=1 t=s q=1 r=1 p=1
303 puback c=4 m=1
5000 up n=7
40000 connect c=5 id=reader
40001 connack c=5
40002 sub c=5 s=1 f=s q=0
40003 suback c=5 s=1 rc=0
40004 deliver c=5 m=9 t=s r=1
)")},
    {"a clean session overflows, and stays connected", "I1", R"(
0 connect c=1 id=sub clean=1
1 connack c=1
2 sub c=1 s=1 f=a/# q=1
3 suback c=1 s=1 rc=1
4 connect c=2 id=pub clean=1
5 connack c=2
100 pub c=2 m=1 t=a/b q=1 p=1
101 puback c=2 m=1
102 drop id=sub m=1 why=queue_full
20000 drained c=1 quiet=2000
)"},
};

}  // namespace

const std::vector<Case>& session_cases() { return kSessionCases; }

}  // namespace skald::checker
