"""Dead letters on a real node, and the commands for the single messages of a sink. The rules of
retries are in tests/scripts/queues."""
from tests.wire.admin.queues import seen, table
from tests.wire.harness import OWN, main, slow
from tests.wire.messages import publish_many, work
from tests.wire.tenants.helpers import Lasting
from tools.testbed import ask, ctl, equal, free_ports, until

FAILED = 0x80
QUEUES = "[[queue]]\nname = 'failed'\n" + table(more="max_deliveries = 3\ndead_letters = 'failed'")


@OWN
def test_a_negative_ack_under_share_makes_a_dead_letter_at_once():
    with Lasting(QUEUES) as broker:
        worker = broker.subscriber(("$share/jobs/jobs/#", 1))
        member = broker.subscriber(("$share/plain/jobs/#", 1))
        publish_many(broker.client(), "jobs/a", [b"bad"])
        work(worker, 1, FAILED)
        work(member, 1, FAILED)
        letter = broker.subscriber(("$share/failed/jobs/#", 1)).next()
        equal(dict(letter.properties[0x26]),
              {b"dead-letter-reason": b"rejected", b"dead-letter-queue": b"jobs"})
        until(lambda: seen(broker.data, "$share/plain/jobs/#")["dropped"]["rejected"] == 1,
              "a group counts it")


@slow
@OWN
def test_a_message_that_a_sink_holds_is_rejected_moved_back_and_dropped():
    def payloads(name):
        shown = ask(broker.data, "peek", name)
        return {one["payload"]: str(one["seq"]) for one in shown["held"] + shown["messages"]}

    with Lasting("[[sink]]\nname = 'hook'\nfilter = 'a'\ntype = 'http'\n"
                 f"url = 'http://127.0.0.1:{free_ports(1)[0]}/'\n") as broker:
        publish_many(broker.client(), "a", [b"one", b"two"])
        for command, name, then in (("reject", "sink:hook", "dead:hook"),
                                    ("retry", "dead:hook", "sink:hook")):
            ctl(broker.data, command, name, payloads(name)["one"])
            until(lambda: "one" in payloads(then) and "one" not in payloads(name), command)
        ctl(broker.data, "drop", "sink:hook", payloads("sink:hook")["one"])
        equal(list(payloads("sink:hook")), ["two"])


if __name__ == "__main__":
    raise SystemExit(main(globals()))
