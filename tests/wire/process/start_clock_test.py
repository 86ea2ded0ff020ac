"""Real nodes start with a clock that is ten years ahead.

tests/scripts/cluster/start_clock.txt has the rules."""
import json
import shutil
import sys

from tests.wire.clocks import DAY, wrong_clock
from tests.wire.harness import brokers, main, on_one_and_three, preloaded, slow
from tests.wire.messages import gets, leave, subscribe_all
from tests.wire.sessions.backlog import Site
from tools.testbed import ctl, equal, run, until
from tools.testbed.packets import prop, puback, publish


def reader_of(site):
    return site.nodes[-1].client("reader", clean=False, properties=prop(0x11, 60 * DAY))


def leave_things(site):
    """A session of 60 days, a stream of 90, a delay of 45, and a ban."""
    reader = reader_of(site)
    subscribe_all(reader, ("a", 1), codes=[1])
    leave(reader)
    ctl(site.data(0), "stream", "add", "past", "a", "--max-age-s", str(90 * DAY))
    writer = site.nodes[0].client()
    writer.exchange(publish("a", "x", 1, 1), puback(1))
    writer.exchange(publish(f"$delayed/{45 * DAY}/b", "later", 1, 2), puback(2))
    ctl(site.data(0), "ban", "client", "noisy", "--seconds", str(50 * DAY))


def has_things(site):
    reader = reader_of(site)
    equal(reader.connack.present, 1, "session present")
    gets(reader, b"x")
    equal(len(site.ask("history", "a", "--since", "5000d")["messages"]), 1, "history")
    equal(len(site.ask("peek", "$delayed")["messages"]), 1, "delayed messages")
    equal(len(site.ask("bans")["bans"]), 1, "bans")


def start_ahead(site, *arguments):
    variables = wrong_clock("+10y")
    with preloaded(variables.pop("LD_PRELOAD"), FAKETIME_DONT_FAKE_MONOTONIC="1", **variables):
        site.start(0, *arguments)


def in_doubt(site):
    listed = json.loads(run("ctl", "--data", site.data(0), "--json", "problems")[1])["problems"]
    return [one["subject"] for one in listed if one["kind"] == "clock_in_doubt"]


@slow
@on_one_and_three
def test_a_clock_that_is_ten_years_ahead_after_a_power_cut_ends_nothing(count):
    with Site(count) as site:
        leave_things(site)
        for _ in range(2):
            for index in range(count):
                site.kill(index)
            start_ahead(site)
            for index in range(1, count):
                site.start(index)
            site.wait()
        site.wait_until_ready()
        has_things(site)
        until(lambda: in_doubt(site) == ["node1"], "the problem names the node")


@slow
@brokers(None)
def test_a_restore_obeys_the_same_rule_and_an_operator_is_a_witness():
    with Site(1) as site:
        file = site.folder.name + "/backup"
        leave_things(site)
        ctl(site.data(0), "backup", file)

        def restore(*arguments):
            site.stop()
            shutil.rmtree(site.data(0))
            start_ahead(site, "--restore", file, *arguments)
            site.wait()

        restore()
        has_things(site)
        until(lambda: in_doubt(site), "the problem")
        restore("--trust-clock")
        equal(reader_of(site).connack.present, 0, "session present")


@slow
@brokers(None)
def test_the_log_tells_the_true_difference_of_a_corrected_clock():
    with Site(1) as site:
        leave_things(site)
        site.stop()
        start_ahead(site)
        site.wait()
        site.nodes[0].wait_for_log(r"36\d\d d \d+ h of them do not count")
        site.stop()
        site.start(0)
        site.wait()
        site.nodes[0].wait_for_log("the clock is (1 d 0 h|23 h .*) behind the newest stored time")


@slow
@brokers(None)
def test_an_operator_is_a_witness_for_one_start():
    with Site(1) as site:
        leave_things(site)
        site.stop()
        start_ahead(site, "--trust-clock")
        site.wait()
        equal(reader_of(site).connack.present, 0, "session present")
        equal(in_doubt(site), [], "clocks in doubt")


if __name__ == "__main__":
    sys.exit(main(globals()))
