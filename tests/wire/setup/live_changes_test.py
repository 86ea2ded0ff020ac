"""A sink to PostgreSQL and a bridge to Mosquitto are managed by `--url`, under load."""
import concurrent.futures
import threading

from tests.mqtt.connectors.sink.real.targets import PASSWORD, Postgresql
from tests.wire.admin.api_site import remote
from tests.wire.bridges.ends import Mosquitto, client, deliver, subscriber, take
from tests.wire.harness import OWN, folder, main, memory, slow
from tests.wire.setup.site import SetUpSite
from tools.testbed import check, equal, until
from tools.testbed.packets import publish


def load(device, acked, done):
    while not done.is_set():
        equal(device.ask(publish("in/a", str(len(acked)), 1, 1)).reason, 0, "PUBACK")
        acked.append(str(len(acked)))


def change_under_load(site, acked):
    for command in ("sink set table --filter +/a --batch-messages 7", "sink pause table",
                    "bridge pause far", "sink resume table", "bridge resume far", "kill",
                    "sink set table --filter in/+", "bridge set far --keep-alive-s 1m"):
        site.kill(0) if command == "kill" else until(
            lambda: site.api.answer("GET", "export", site.tokens["read"])[0] == 200
            and remote(site, "operate", *command.split()), command)
        wanted = len(acked) + 100
        until(lambda: len(acked) >= wanted, f"acks after {command}")


@slow
@OWN
@memory(200)
def test_nothing_is_lost():
    with (Postgresql() as target, folder() as place, SetUpSite(3) as site,
          Mosquitto(place, "allow_anonymous true\nmax_queued_messages 0") as far):
        target.clear()
        there = subscriber(far.port, 5, ("in/#", 1))
        remote(site, "operate", "sink", "add", "table", "--filter", "in/#", "--user", "skald",
               "--url", target.keys["url"], "--password", PASSWORD)
        remote(site, "operate", "bridge", "add", "far", "--addresses", f"127.0.0.1:{far.port}",
               "--topics", "in/# out 1")
        acked, done = [], threading.Event()
        with concurrent.futures.ThreadPoolExecutor() as pool:
            work = pool.submit(load, site.nodes[1].client(), acked, done)
            try:
                change_under_load(site, acked)
            finally:
                done.set()
                work.result()
        missing = set(acked)
        while missing:
            missing.discard(take(there)[1])
        until(lambda: site.held().get("sink:table") == 0, "the sink has caught up")
        equal(sorted((row[2] for row in target.rows()), key=int), acked)
        print(f"{len(acked)} acknowledged, all in PostgreSQL once, and at Mosquitto")
        for noun, name in (("sink", "table"), ("bridge", "far")):
            remote(site, "operate", noun, "remove", name)
        equal((site.ctl("export"), site.held(), site.ask("bridges")["bridges"]), ("", {}, []))


@slow
@OWN
def test_a_removed_line_ends_although_the_bridge_has_lost_its_session():
    with folder() as place, Mosquitto(place) as far, SetUpSite(1) as site:
        sender, here = client(far.port), site.node.subscriber(("#", 1))
        site.ctl("bridge", "add", "far", "--addresses", f"127.0.0.1:{far.port}",
                 "--topics", "old in 1", "--topics", "new in 1")
        deliver(sender, "old", "1", 1)
        equal(take(here)[0], "old")
        site.ctl("bridge", "pause", "far")
        check("paused" in site.ctl("bridges"), "its state")
        site.ctl("erase", "--client", "$bridge/far", "--yes")
        site.ctl("bridge", "set", "far", "--topics", "new in 1", "--paused", "false")
        until(lambda: sender.ask(publish("old", "2", 1, 1)).reason == 0x10, "no subscriber")


if __name__ == "__main__":
    raise SystemExit(main(globals()))
