"""The machine's clock is set while nodes run: sinks, logs, backups and the data directory.

tests/scripts/cluster/set_clock.txt and times_of_day.txt have the rules."""
import contextlib
import json
import re
import shutil
import sys
import time

from tests.mqtt.connectors.sink.real.cases import Sinking, send
from tests.mqtt.connectors.sink.real.targets import Http
from tests.wire.clocks import DAY, WallClock
from tests.wire.harness import brokers, folder, main, on_one_and_three, preloaded, slow
from tests.wire.messages import gets
from tests.wire.sessions.backlog import Site
from tools.testbed import check, ctl, equal, run, write_file
from tools.testbed.packets import prop, puback, publish


@contextlib.contextmanager
def wrong_by(seconds, count):
    """Nodes that have started with a wrong clock, and that clock."""
    with folder() as place:
        clock = WallClock(place)
        clock.step(seconds)
        with preloaded(clock.library, WALL_STEP=clock.file), Site(count) as site:
            yield site, clock


def set_right(site, clock):
    clock.step(0)
    for node in filter(None, site.nodes):
        node.wait_for_log("the machine's clock is 2 d 0 h")


def leave_things(site):
    """A session with a message, a job, a retained message and a ban. None lasts two days."""
    site.away("reader", "a")
    ctl(site.data(0), "declare", "jobs", "a")
    site.nodes[0].client().exchange(
        publish("a", "x", 1, 1, retain=True, properties=prop(0x02, DAY)), puback(1))
    ctl(site.data(0), "ban", "client", "noisy", "--seconds", str(DAY))


def is_about(ms, in_s, what):
    off = ms / 1000 - time.time() - in_s
    check(abs(off) < 600, f"{what} is wrong by {off:.0f} s")


def has_things(site):
    reader = site.back("reader")
    equal(reader.connack.present, 1, "session present")
    for client in (reader, site.nodes[-1].subscriber(("$queue/jobs", 1)),
                   site.nodes[-1].subscriber(("a", 1))):
        gets(client, b"x")
    is_about(site.ask("bans")["bans"][0]["until_ms"], DAY, "the end of the ban")


@brokers(None)
def test_a_sink_tells_wall_time():
    with folder() as place, Http() as target:
        clock = WallClock(place)
        clock.step(-2 * DAY)
        with preloaded(clock.library, WALL_STEP=clock.file), \
                Sinking(target, format="lines") as node:
            clock.step(0)
            node.wait_for_log("the machine's clock is 2 d 0 h")
            send(node, [b"x"])
            node.until(delivered=1)
        got = json.loads(target.requests()[0][1])
        is_about(got["time"], 0, "the time")
        is_about(int(got["id"].replace("-", "")[:12], 16), 0, "the time in the id")


@brokers(None)
def test_history_finds_earlier_messages_at_their_own_time():
    """The node starts with the time of its stop, and NTP answers later."""
    with wrong_by(-2 * DAY, 1) as (site, clock):
        def found(*times):
            return len(site.ask("history", "s/a", *times)["messages"])

        ctl(site.data(0), "stream", "add", "past", "s/#")
        writer = site.nodes[0].client()
        for number in range(1, 21):
            writer.exchange(publish("s/a", "x", 1, number), puback(number))
        site.stop()
        site.start_all()
        set_right(site, clock)
        equal(found("--since", "49h", "--until", "47h"), 20, "messages at their own time")
        equal(found("--since", "1h"), 0, "messages of the last hour")


@slow
@brokers(None)
def test_a_node_that_was_down_meanwhile_expires_nothing_at_a_cold_start():
    with wrong_by(-2 * DAY, 3) as (site, clock):
        leave_things(site)
        site.kill(2)
        clock.step(0)
        site.stop()
        site.start(2)
        site.start(0)  # neither can serve before it has heard the other
        site.wait()
        has_things(site)
        site.nodes[2].wait_for_log("clock of this node is (2 d 0|1 d 23) h ahead")


@slow
@on_one_and_three
def test_a_restore_expires_nothing(count):
    with wrong_by(-2 * DAY, count) as (site, clock):
        file = site.folder.name + "/backup"
        set_right(site, clock)
        leave_things(site)
        ctl(site.data(0), "backup", file)
        site.stop()
        for index in range(count):
            shutil.rmtree(site.data(index))
            site.start(index, *(("--restore", file) if index == 0 else ()))
        site.wait()
        site.wait_until_ready()
        has_things(site)


@brokers(None)
def test_a_directory_remembers_the_clock_and_notices_damage_to_that():
    with wrong_by(-2 * DAY, 1) as (site, clock):
        set_right(site, clock)
        start = re.search(r"\nprocess_start_time_seconds (\S+)", site.endpoint(0).metrics_page())[1]
        is_about(float(start) * 1000, 0, "the start of the process")
        leave_things(site)
        site.kill(0)
        site.start_all()
        has_things(site)
        site.stop()
        write_file(site.data(0) + "/CLOCK", "0", "a")
        code, out, error = run("node", "--config", site.config(0))
        check(code == 1 and "CLOCK: damaged" in out + error, out + error)


if __name__ == "__main__":
    sys.exit(main(globals()))
