#include <string>
#include <vector>

#include "tests/chaos/checker_cases.h"

namespace skald::checker {

namespace {

const std::vector<Case> kGoodCases = {
    {"the kept value is repeated beside QoS 2", "", race("200 deliver c=1 m=2 t=a/b")},
    {"a retained will is repeated after the value that it has replaced", "", setup(R"(
6 connect c=3 id=device will=2 wt=a/b wq=1 wr=1
7 connack c=3
100 pub c=2 m=1 t=a/b q=1 r=1 p=1
100 close c=3
101 puback c=2 m=1
102 deliver c=1 m=2 t=a/b q=1 p=1
103 deliver c=1 m=1 t=a/b q=1 p=2
200 deliver c=1 m=2 t=a/b
)")},
    {"of two messages the first copies came while the receiver subscribed, and one was for it", "",
     setup(R"(
10 connect c=3 id=t exp=600
11 connack c=3
12 sub c=3 s=1 f=l q=1
20 pub c=2 m=1 t=l q=1 p=1
21 pub c=2 m=2 t=l q=1 p=2
30 suback c=3 s=1 rc=1
40 close c=2
50 connect c=4 id=pub exp=600
51 connack c=4 sp=1
52 repub c=4 m=1 p=1
53 repub c=4 m=2 p=2
60 deliver c=3 m=2 t=l q=1 p=1
61 puback c=4 m=1
62 puback c=4 m=2
70 deliver c=3 m=1 t=l q=1 p=2
71 deliver c=3 m=2 t=l q=1 p=3
)")},
    {"no matching subscribers, the last one having expired", "", std::string(kSetup) + R"(
100 connect c=3 id=short exp=1
101 connack c=3
102 sub c=3 s=9 f=b/# q=1
103 suback c=3 s=9 rc=1
104 close c=3
2000000 pub c=2 m=1 t=b/c q=1 p=1
2000001 puback c=2 m=1 rc=16
)"},
    {"no matching subscribers, the last one having expired before its client begins anew", "",
     std::string(kSetup) + R"(
100 connect c=3 id=short exp=1
101 connack c=3
102 sub c=3 s=9 f=b/# q=1
103 suback c=3 s=9 rc=1
104 close c=3
2000000 pub c=2 m=1 t=b/c q=1 p=1
2000001 puback c=2 m=1 rc=16
3000000 connect c=4 id=short clean=1
3000001 connack c=4
)"},
    {"unknown outcomes may vanish", "", setup(R"(
100 pub c=2 m=1 t=a/b q=1 p=1
101 pub c=2 m=2 t=a/b q=2 p=2
102 close c=2
)")},
    {"unknown outcomes may come", "", setup(R"(
100 pub c=2 m=1 t=a/b q=1 p=1
101 close c=2
9000 deliver c=1 m=1 t=a/b q=1 p=1
)")},
    {"QoS 2 in brokers that promise by PUBCOMP",
     "",
     setup(R"(
100 pub c=2 m=1 t=a/b q=2 p=1
101 pubrec c=2 m=1
102 close c=2
)"),
     {.promise_at_pubcomp = true}},
    {"redelivery with DUP after a reconnect, QoS 1 and 2", "", setup(R"(
100 pub c=2 m=1 t=a/b q=1 p=1
101 pub c=2 m=2 t=a/b q=2 p=2
102 puback c=2 m=1
103 pubrec c=2 m=2
104 deliver c=1 m=1 t=a/b q=1 p=1
105 deliver c=1 m=2 t=a/b q=2 p=2
106 rec c=1 p=2
107 close c=1
200 connect c=3 id=sub exp=600
201 connack c=3 sp=1
202 deliver c=3 m=1 t=a/b q=1 p=1 d=1
203 deliver c=3 m=2 t=a/b q=2 p=2 d=1
204 ack c=3 p=1
205 rec c=3 p=2
206 rel c=3 p=2
207 comp c=3 p=2
)")},
    {"QoS 1 twice after the publisher resent it", "", setup(R"(
100 pub c=2 m=1 t=a/b q=1 p=1
101 pub c=2 m=2 t=a/b q=1 p=2
102 deliver c=1 m=1 t=a/b q=1 p=1
103 deliver c=1 m=2 t=a/b q=1 p=2
104 ack c=1 p=1
104 ack c=1 p=2
105 close c=2
106 connect c=3 id=pub exp=600
107 connack c=3 sp=1
108 repub c=3 m=1 p=1
109 repub c=3 m=2 p=2
110 deliver c=1 m=1 t=a/b q=1 p=3
111 deliver c=1 m=2 t=a/b q=1 p=4
112 puback c=3 m=1
113 puback c=3 m=2
)")},
    {"sent again for a new subscriber, behind what was sent later", "", setup(R"(
10 connect c=3 id=late exp=600
11 connack c=3
50 pub c=2 m=1 t=l q=1 p=1
60 sub c=3 s=1 f=l q=1
61 suback c=3 s=1 rc=1
70 pub c=2 m=2 t=l q=1 p=2
71 deliver c=3 m=2 t=l q=1 p=1
72 close c=2
80 connect c=4 id=pub exp=600
81 connack c=4 sp=1
82 repub c=4 m=1 p=1
83 repub c=4 m=2 p=2
84 deliver c=3 m=1 t=l q=1 p=2
85 deliver c=3 m=2 t=l q=1 p=3
)")},
    {"the same for a client whose earlier session had subscribed", "", setup(R"(
10 connect c=3 id=late
11 connack c=3
12 sub c=3 s=1 f=l q=1
13 suback c=3 s=1 rc=1
20 close c=3
50 pub c=2 m=1 t=l q=1 p=1
51 pub c=2 m=2 t=l q=1 p=2
55 connect c=5 id=late
56 connack c=5
57 sub c=5 s=1 f=l q=1
58 deliver c=5 m=2 t=l q=1 p=1
59 suback c=5 s=1 rc=1
72 close c=2
80 connect c=4 id=pub exp=600
81 connack c=4 sp=1
82 repub c=4 m=1 p=1
83 repub c=4 m=2 p=2
84 deliver c=5 m=1 t=l q=1 p=2
85 deliver c=5 m=2 t=l q=1 p=3
)")},
    {"two copies that the publisher's resending made, in order", "", setup(R"(
100 pub c=2 m=1 t=a/b q=1 p=1
101 pub c=2 m=2 t=a/b q=1 p=2
102 close c=1
103 close c=2
106 connect c=3 id=pub exp=600
107 connack c=3 sp=1
108 repub c=3 m=1 p=1
109 repub c=3 m=2 p=2
112 puback c=3 m=1
113 puback c=3 m=2
200 connect c=4 id=sub exp=600
201 connack c=4 sp=1
202 deliver c=4 m=1 t=a/b q=1 p=1 d=1
203 deliver c=4 m=2 t=a/b q=1 p=2 d=1
204 deliver c=4 m=1 t=a/b q=1 p=3 d=1
205 deliver c=4 m=2 t=a/b q=1 p=4 d=1
)")},
    {"a transient session ended by the death of its node", "", setup(R"(
10 connect c=3 id=there n=2
11 connack c=3
12 sub c=3 s=1 f=b q=1
13 suback c=3 s=1 rc=1
50 kill n=2
51 close c=3
60 up n=2
100 pub c=2 m=1 t=b q=1 p=1
101 puback c=2 m=1
200 connect c=4 id=there n=2
201 connack c=4
9000 drained c=4 quiet=2000
)")},
    {"a DISCONNECT that a killed broker cannot have read", "", setup(R"(
100 connect c=3 id=w v=5 exp=30 will=9 wt=a/b wq=1
101 connack c=3
200 kill
350 disconnect c=3
351 close c=3
352 close c=1
353 close c=2
400 up
500 connect c=4 id=sub exp=600
501 connack c=4 sp=1
900 deliver c=4 m=9 t=a/b q=1 p=1
)")},
    {"message expiry in the queue", "", setup(R"(
50 close c=1
100 pub c=2 m=1 t=a/b q=1 p=1 x=3
101 puback c=2 m=1
9000 connect c=3 id=sub exp=600
9001 connack c=3 sp=1
20000 drained c=3 quiet=2000
)")},
    {"the first copy expired in the queue, the second came behind a later message", "", setup(R"(
50 close c=1
100 pub c=2 m=1 t=a/b q=1 p=1 x=3
101 pub c=2 m=2 t=a/b q=1 p=2
200 close c=2
2000 connect c=3 id=pub exp=600
2001 connack c=3 sp=1
2002 repub c=3 m=1 p=1
2003 repub c=3 m=2 p=2
3500 connect c=4 id=sub exp=600
3501 connack c=4 sp=1
3502 deliver c=4 m=2 t=a/b q=1 p=1
3503 deliver c=4 m=1 t=a/b q=1 p=2 x=2
3504 deliver c=4 m=2 t=a/b q=1 p=3
)")},
    {"a delivery begun before the expiry may end after it", "", setup(R"(
100 pub c=2 m=1 t=a/b q=1 p=1 x=3
101 puback c=2 m=1
200 close c=1
9000 connect c=3 id=sub exp=600
9001 connack c=3 sp=1
9002 deliver c=3 m=1 t=a/b q=1 p=1 d=1
)")},
    {"overflow, each drop reported",
     "",
     setup(R"(
100 pub c=2 m=1 t=a/b q=1 p=1
101 puback c=2 m=1
102 pub c=2 m=2 t=a/b q=1 p=2
103 puback c=2 m=2
104 pub c=2 m=3 t=a/b q=1 p=3
105 puback c=2 m=3
200 drop id=sub m=1
201 drops n=1 id=sub
202 drops n=1
)"),
     {.has_limits = true}},
    {"a drop that MQTT demands", "", setup(R"(
100 pub c=2 m=1 t=a/b q=1 p=1
101 puback c=2 m=1
200 drop id=sub m=1 why=too_large
)")},
    {"refused for quota", "", setup(R"(
100 pub c=2 m=1 t=a/b q=1 p=1
101 puback c=2 m=1 rc=151
)")},
    {"will delay with return in time", "", setup(R"(
50 connect c=3 id=w exp=60 will=1 wt=a/w wq=1 wd=5
51 connack c=3
100 close c=3
1000 connect c=4 id=w exp=60
1001 connack c=4 sp=1
)")},
    {"will delay cut short by the end of the session", "", setup(R"(
50 connect c=3 id=w exp=60 will=1 wt=a/w wq=1 wd=30
51 connack c=3
100 close c=3
1000 connect c=4 id=w clean=1
1001 connack c=4
1002 deliver c=1 m=1 t=a/w q=1 p=1
)")},
    {"no will of a client that came back after its node had stopped", "", setup(R"(
50 connect c=3 id=w exp=60 will=1 wt=a/w wq=1
51 connack c=3
100 close c=3 srv=1 rc=139
5000 connect c=4 id=w exp=60
5001 connack c=4 sp=1
90000 drained c=1 quiet=2000
)")},
    {"a drain cancels the retained will of a transient session", "", setup(R"(
100 connect c=3 id=d will=9 wt=a/b wq=1 wr=1
101 connack c=3
200 close c=3 srv=1 rc=156
300 connect c=4 id=d
301 connack c=4
)")},
    {"a will replaces a message from within its own delay", "", setup(R"(
100 connect c=3 id=old n=7 will=9 wt=s wq=1 wr=1 exp=60 wd=5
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
    {"a late will replaces a message of an older client, which has replaced the birth", "",
     setup(R"(
100 connect c=3 id=old n=7 will=9 wt=s wq=1 wr=1
101 connack c=3
200 close c=3 srv=1 rc=156
2000 connect c=4 id=new n=8
2001 connack c=4
2002 pub c=4 m=1 t=s q=1 r=1 p=1
2003 puback c=4 m=1
3000 pub c=2 m=2 t=s q=1 r=1 p=1
3001 puback c=2 m=2
40000 connect c=5 id=reader
40001 connack c=5
40002 sub c=5 s=1 f=s q=0
40003 suback c=5 s=1 rc=0
40004 deliver c=5 m=9 t=s r=1
)")},
    {"a late will follows a birth that has expired", "", setup(R"(
100 connect c=3 id=old n=7 will=9 wt=s wq=1 wr=1
101 connack c=3
200 close c=3 srv=1 rc=156
2000 connect c=4 id=new n=8
2001 connack c=4
2002 pub c=4 m=1 t=s q=1 r=1 p=1 x=5
2003 puback c=4 m=1
40000 connect c=5 id=reader
40001 connack c=5
40002 sub c=5 s=1 f=s q=0
40003 suback c=5 s=1 rc=0
40004 deliver c=5 m=9 t=s r=1
)")},
    {"a will replaces a birth, because the epoch of its node may have ended much later", "",
     setup(R"(
100 connect c=3 id=old n=7 will=9 wt=s wq=1 wr=1
101 connack c=3
200 kill n=7
201 close c=3
300 connect c=4 id=new n=8
301 connack c=4
302 pub c=4 m=1 t=s q=1 r=1 p=1
303 puback c=4 m=1
15000 up n=7
40000 connect c=5 id=reader
40001 connack c=5
40002 sub c=5 s=1 f=s q=0
40003 suback c=5 s=1 rc=0
40004 deliver c=5 m=9 t=s r=1
)")},
    {"no will of a client whose end may have crossed the stop of its node", "", setup(R"(
49 stop n=2
50 connect c=3 id=w exp=60 n=2 will=1 wt=a/w wq=1
51 connack c=3
100 close c=3
4000 up n=2
5000 connect c=4 id=w exp=60
5001 connack c=4 sp=1
90000 drained c=1 quiet=2000
)")},
    {"QoS 2 again after a kill to a transient client that was persistent once", "", setup(R"(
8 connect c=6 id=t exp=600 n=1
9 connack c=6
9 close c=6
10 connect c=3 id=t clean=1 n=1
11 connack c=3
12 sub c=3 s=1 f=q q=2
13 suback c=3 s=1 rc=2
50 pub c=2 m=1 t=q q=2 p=1
51 deliver c=3 m=1 t=q q=2 p=1
52 rec c=3 p=1
53 rel c=3 p=1
54 comp c=3 p=1
60 kill n=1
61 close c=3 srv=1
62 close c=2 srv=1
65 up n=1
70 connect c=4 id=t clean=1 n=1
71 connack c=4
72 sub c=4 s=1 f=q q=2
73 suback c=4 s=1 rc=2
80 connect c=5 id=pub exp=600
81 connack c=5 sp=1
82 repub c=5 m=1 p=1
83 deliver c=4 m=1 t=q q=2 p=2
)")},
    {"QoS 2 again to the next session of a client whose node was cut off", "", setup(R"(
10 connect c=3 id=t n=1
11 connack c=3
12 sub c=3 s=1 f=q q=2
13 suback c=3 s=1 rc=2
50 pub c=2 m=1 t=q q=2 p=1
51 deliver c=3 m=1 t=q q=2 p=1
52 rec c=3 p=1
53 rel c=3 p=1
54 comp c=3 p=1
55 still n=1
60 awake n=1
61 close c=3 srv=1
62 close c=2 srv=1
70 connect c=4 id=t n=1
71 connack c=4
72 sub c=4 s=1 f=q q=2
73 suback c=4 s=1 rc=2
80 connect c=5 id=pub exp=600
81 connack c=5 sp=1
82 repub c=5 m=1 p=1
83 deliver c=4 m=1 t=q q=2 p=1
)")},
    {"the will of a client whose node stands still", "", setup(R"(
50 connect c=3 id=w exp=60 will=1 wt=a/w wq=1 n=7
51 connack c=3
1000 still n=7
4200 deliver c=1 m=1 t=a/w q=1 p=1
4201 ack c=1 p=1
9000 awake n=7
9100 close c=3 srv=1 rc=139
)")},
    {"will by DISCONNECT 4, and by takeover", "", setup(R"(
50 connect c=3 id=w will=1 wt=a/w wq=1
51 connack c=3
100 disconnect c=3 rc=4
101 close c=3
102 deliver c=1 m=1 t=a/w q=1 p=1
110 connect c=4 id=w exp=60 will=2 wt=a/w wq=1
111 connack c=4
120 connect c=5 id=w exp=60
121 deliver c=1 m=2 t=a/w q=1 p=2
122 connack c=5 sp=1
123 close c=4 srv=1 rc=142
)")},
    {"a clean disconnect that a kill may have swallowed", "", setup(R"(
50 connect c=3 id=w will=1 wt=a/w wq=1
51 connack c=3
100 disconnect c=3
100 kill
101 close c=1
102 close c=2
103 close c=3
200 up
300 connect c=4 id=sub exp=600
301 connack c=4 sp=1
3400 deliver c=4 m=1 t=a/w q=1 p=1
)")},
    {"a will that waits over a kill, the client back at an unlucky moment", "", setup(R"(
50 connect c=3 id=w exp=60 will=1 wt=a/w wq=1 wd=5
51 connack c=3
100 kill
101 close c=1
102 close c=2
103 close c=3
200 up
300 connect c=5 id=sub exp=600
301 connack c=5 sp=1
7000 connect c=4 id=w exp=60
7001 connack c=4 sp=1
40000 drained c=5 quiet=2000
)")},
    {"a weak broker loses a transient session's will by a kill",
     "",
     setup(R"(
50 connect c=3 id=w will=1 wt=a/w wq=1
51 connack c=3
100 kill
101 close c=1
102 close c=2
103 close c=3
200 up
300 connect c=4 id=sub exp=600
301 connack c=4 sp=1
20000 drained c=4 quiet=2000
)"),
     {.weak_wills = true}},
    {"late ack after a takeover", "", setup(R"(
100 pub c=2 m=1 t=x q=1 p=1
101 connect c=3 id=pub exp=600
102 connack c=3 sp=1
103 puback c=2 m=1
104 close c=2 srv=1 rc=142
)")},
    {"a session that a clean start of unknown outcome may have ended", "", setup(R"(
50 close c=1
60 connect c=3 id=sub clean=1
70 close c=3
100 pub c=2 m=1 t=a/b q=1 p=1
101 puback c=2 m=1
3000 connect c=4 id=sub exp=600
3001 connack c=4
20000 drained c=4 quiet=2000
)")},
    {"a transient session ends with its connection", "", setup(R"(
50 connect c=3 id=tr
51 connack c=3
52 sub c=3 s=1 f=a/b q=1
53 suback c=3 s=1 rc=1
100 pub c=2 m=1 t=a/b q=1 p=1
101 puback c=2 m=1
102 deliver c=1 m=1 t=a/b q=1 p=1
103 close c=3
200 connect c=4 id=tr
201 connack c=4
9000 drained c=4 quiet=2000
)")},
    {"a clean start without an answer began the session that is there", "", setup(R"(
50 connect c=3 id=s exp=600
51 connack c=3
52 sub c=3 s=1 f=b q=2
53 suback c=3 s=1 rc=2
54 pub c=2 m=1 t=b q=1 p=1
55 deliver c=3 m=1 t=b q=1 p=1
56 close c=3
60 connect c=4 id=s clean=1 exp=600
61 close c=4
70 connect c=5 id=s exp=600
71 connack c=5 sp=1
72 sub c=5 s=1 f=b q=2
73 suback c=5 s=1 rc=2
74 pub c=2 m=2 t=b q=1 p=2
75 deliver c=5 m=2 t=b q=1 p=1
)")},
    {"a connect without an answer came after the session had expired", "", setup(R"(
50 connect c=3 id=short exp=1
51 connack c=3
52 sub c=3 s=1 f=b q=1
53 suback c=3 s=1 rc=1
54 pub c=2 m=1 t=b q=1 p=1
55 close c=3
56 puback c=2 m=1
1070 connect c=4 id=short exp=1
1080 close c=4
1500 connect c=5 id=short exp=600
1501 connack c=5 sp=1
20000 drained c=5 quiet=2000
)")},
    {"unsubscribed before the queue was drained", "", setup(R"(
100 pub c=2 m=1 t=a/b q=1 p=1
101 puback c=2 m=1
102 unsub c=1 s=2 f=a/#
103 unsuback c=1 s=2
)")},
    {"queued before the unsubscribe, delivered after", "", setup(R"(
100 pub c=2 m=1 t=a/b q=1 p=1
101 puback c=2 m=1
102 unsub c=1 s=2 f=a/#
103 unsuback c=1 s=2
104 deliver c=1 m=1 t=a/b q=1 p=1
)")},
    {"nothing drained, nothing judged", "", std::string(kSetup) + R"(
100 pub c=2 m=1 t=a/b q=1 p=1
101 puback c=2 m=1
)"},
    {"overlapping subscriptions: two copies at QoS 2", "", setup(R"(
10 sub c=1 s=2 f=a/b q=2
11 suback c=1 s=2 rc=2
100 pub c=2 m=1 t=a/b q=2 p=1
101 deliver c=1 m=1 t=a/b q=2 p=1
102 deliver c=1 m=1 t=a/b q=2 p=2
)")},
    {"a retained write of unknown outcome, a concurrent clear", "", setup(R"(
100 pub c=2 m=1 t=r q=1 r=1
101 puback c=2 m=1
102 pub c=2 m=2 t=r q=1 r=1
103 close c=2
110 sub c=1 s=2 f=r q=1
111 suback c=1 s=2 rc=1
112 deliver c=1 m=1 t=r q=1 r=1 p=1
113 ack c=1 p=1
2000 readend c=1 s=2
2100 sub c=1 s=3 f=r q=1
2111 suback c=1 s=3 rc=1
2112 deliver c=1 m=2 t=r q=1 r=1 p=1
4000 readend c=1 s=3
)")},
    {"a client ended its session, and its next one got what the publisher sent again", "", setup(R"(
10 connect c=3 id=t exp=600
11 connack c=3
12 sub c=3 s=1 f=l q=2
13 suback c=3 s=1 rc=2
20 pub c=2 m=1 t=l q=2 p=1
21 deliver c=3 m=1 t=l q=2 p=1
22 disconnect c=3 exp=0
23 close c=3
24 close c=2
30 connect c=4 id=t exp=600
31 connack c=4 sp=0
32 sub c=4 s=1 f=l q=2
33 suback c=4 s=1 rc=2
40 connect c=5 id=pub exp=600
41 connack c=5 sp=1
42 repub c=5 m=1 p=1
43 pubrec c=5 m=1
44 deliver c=4 m=1 t=l q=2 p=1
)")},
    {"a retained message expires", "", setup(R"(
100 pub c=2 m=1 t=r q=1 r=1 x=3
101 puback c=2 m=1
3200 sub c=1 s=2 f=r q=1
3201 suback c=1 s=2 rc=1
5200 readend c=1 s=2
)")},
    {"skipped by the retained feed, for it came live", "", setup(R"(
100 pub c=2 m=1 t=r q=1 r=1
101 puback c=2 m=1
110 sub c=1 s=2 f=r q=1
111 suback c=1 s=2 rc=1
112 pub c=2 m=2 t=r q=1 r=1
113 deliver c=1 m=2 t=r q=1 p=1
114 puback c=2 m=2
5200 readend c=1 s=2
)")},
    {"a group member dies with a message", "", setup(R"(
50 connect c=3 id=m1 exp=600
51 connack c=3
52 sub c=3 s=1 f=$share/g/s q=1
53 suback c=3 s=1 rc=1
60 connect c=4 id=m2 exp=600
61 connack c=4
62 sub c=4 s=1 f=$share/g/s q=1
63 suback c=4 s=1 rc=1
100 pub c=2 m=1 t=s q=1 p=1
101 puback c=2 m=1
102 deliver c=3 m=1 t=s q=1 p=1
103 close c=3
104 deliver c=4 m=1 t=s q=1 p=1
)")},
    {"equal names in two tenants", "", setup(R"(
50 connect c=3 id=sub tn=t2 exp=600
51 connack c=3
52 sub c=3 s=1 f=a/# q=1
53 suback c=3 s=1 rc=1
100 pub c=2 m=1 t=a/b q=1 p=1
101 puback c=2 m=1
102 deliver c=1 m=1 t=a/b q=1 p=1
9000 drained c=3 quiet=2000
)")},
};

}  // namespace

const std::vector<Case>& good_cases() { return kGoodCases; }

}  // namespace skald::checker
