"""Scenes that provoke a problem on real nodes, and then end its cause.

These kinds need disks, threads, sockets or files; tests/scripts/problems has the others.
The scenes mostly wait, so problems_test.py runs several at a time.
"""
import contextlib
import ctypes
import glob
import http.server
import json
import os
import pathlib
import re
import resource
import shutil
import subprocess
import threading

from tests.wire.admin.api_site import Site
from tests.wire.auth.databases import Sqlite, recipe
from tests.wire.certificates import Authority
from tests.wire.clocks import wrong_clock
from tests.wire.cluster.snapshots import counter_of, reset_all, roll_back, snapshot
from tests.wire.harness import folder
from tools.testbed import (Client, Cluster, Configured, Node, WireError, check, ctl, elapse, equal,
                           free_ports, run, until)
from tools.testbed.damage import flip, largest, zero_end
from tools.testbed.links import Links
from tools.testbed.packets import connect, publish


class Witness:
    """The list of one node. Kinds are given as keywords, with a pattern for "SUBJECT: DETAIL"."""

    shown = set()  # the kinds that have come and gone

    def __init__(self, data):
        self.data, self.seen = data, set()

    def lines(self):
        code, out, _ = run("ctl", "--data", self.data, "--json", "problems")
        if not out:
            return ["no answer"]
        found = json.loads(out)["problems"]
        equal(code, any(one["severity"] == "error" for one in found), "exit code")
        return [f"{one['kind']} {one['subject']}: {one['detail']}" for one in found]

    def wait(self, lacking, patience):
        """`lacking` takes the lines, and returns what is not right yet."""
        def is_right():
            elapse(0.5)
            return not lacking(self.lines())
        try:
            until(is_right, "the list", patience)
        except WireError:
            raise WireError(f"wrong: {lacking(self.lines())}; listed: {self.lines()}") from None

    def sees(self, patience=60, **kinds):
        self.wait(lambda lines: [kind for kind, pattern in kinds.items() if not any(
            re.match(f"{kind} {pattern}", line) for line in lines)], patience)
        self.seen.update(kinds)

    def sees_none(self, *kinds):
        """Of these kinds, or of any."""
        self.wait(lambda lines: [one for one in lines if one.startswith(kinds or "")], 180)
        Witness.shown.update(self.seen.intersection(kinds or self.seen))


@contextlib.contextmanager
def repeated(action, pause=0.2):
    """Calls it in a thread meanwhile."""
    done = threading.Event()

    def work():
        while not done.wait(pause):
            with contextlib.suppress(WireError, OSError):
                action()
    thread = threading.Thread(target=work)
    thread.start()
    try:
        yield
    finally:
        done.set()
        thread.join()


def attempt(node, packet):
    """Connects, and returns the answer to one packet."""
    with contextlib.closing(Client(node.port)) as client:
        client.send(packet)
        return client.receive()


def send(client, topic, payload=b"x", count=1):
    client.send(*(publish(topic, payload, 1, 1 + n) for n in range(count)))
    return [client.next().reason for _ in range(count)]


def beside_the_program(name):
    return os.path.join(os.path.dirname(Node.program), "tests/wire", name)


def preloading(**variables):
    return {**os.environ, **variables,
            "ASAN_OPTIONS": os.environ.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0"}


def with_slow_disk(file):
    return preloading(LD_PRELOAD=beside_the_program("slow_disk.so"), SLOW_DISK_FILE=str(file))


def metric(site, name):
    return sum(site.api.samples(name))


def scene_of_damage_in_a_cluster():
    with Site(3) as site:
        witness = Witness(site.data(0))
        site.kill(2)
        flip(site.data(1) + "/NODE")
        ctl(site.data(0), "scrub", "--no-wait")
        witness.sees(disk_damaged="node2: .*/NODE", rebuild_waits="node2: .*no quorum without it")
        site.start(2)
        witness.sees_none("disk_damaged", "rebuild_waits")
        until(lambda: site.has_voters(3), "all nodes vote", 120)


def scene_of_one_snapshot():
    with Site(3) as site:
        witness = Witness(site.data(0))
        until(lambda: counter_of(site, 2, at=0) >= 2, "it has counted")
        site.kill(2)
        snapshot(site, 2)
        site.start(2).wait_until_it_serves(60)
        until(lambda: counter_of(site, 2, at=0) >= 3, "it has counted again")
        site.kill(1)
        site.kill(2)
        roll_back(site, 2)
        site.start(2)
        witness.sees(directory_outdated="node3: .*has seen this node with a newer one")
        site.start(1)
        witness.sees(data_set_aside="node3: .*/outdated holds")
        shutil.rmtree(site.data(2) + "/outdated")
        witness.sees_none("directory_outdated", "data_set_aside")
        until(lambda: site.has_voters(3), "all nodes vote", 120)


def scene_of_two_older_snapshots():
    with Site(3) as site:
        witness = Witness(site.data(0))
        reset_all(site, without_counters=(0, 1, 2))
        site.start(2)
        witness.sees(directory_ahead="node3: .*which its leader lacks")
        site.kill(2)
        shutil.rmtree(site.data(2))
        site.start(2).wait_until_it_serves(60)
        witness.sees_none("directory_ahead")


def scene_of_a_lost_end_and_a_salvage():
    with Site(1) as site:
        data, witness = site.data(0), Witness(site.data(0))
        for number in range(40):
            site.ctl("role", "set", f"role{number}", "allow publish " + "x" * 200)
        site.kill(0)
        zero_end(largest(data, "log/*.log"))
        equal(run("salvage", data, data + ".backup")[0], 0)
        site.start_all()
        witness.sees(data_lost="node1: .*may have been acknowledged")
        site.stop()
        os.rename(data, data + ".damaged")
        site.start(0, "--restore", data + ".backup")
        witness.sees(salvage_unconfirmed="cluster")
        site.ctl("confirm")
        witness.sees_none("data_lost", "salvage_unconfirmed")


def scene_of_a_hung_disk():
    with Cluster(3, loops=1, start=False) as cluster:
        delays = [pathlib.Path(cluster.data(index) + ".ms") for index in range(3)]
        for index, file in enumerate(delays):
            cluster.start(index, environment=with_slow_disk(file))
        until(lambda: cluster.has_voters(3), "all nodes vote", 120)
        cluster.wait()
        leader = int(re.search(r"retain .*?node(\d)", ctl(cluster.data(0), "ranges"))[1]) - 1
        witness, writer = Witness(cluster.data(leader - 1)), cluster.nodes[leader].client()
        with repeated(lambda: writer.send(publish("kept", b"x", retain=True))):
            delays[leader].write_text("600000")
            try:
                witness.sees(disk_hangs=f"node{leader + 1}: the disk of {cluster.data(leader)}")
                elapse(50)
                for node in cluster.nodes:
                    node.wait_for_log(f'error problem: error disk_hangs "node{leader + 1}"')
                    equal(node.logged(r"\brecover\b"), [], "advice that loses data")
            finally:
                delays[leader].unlink()
        witness.sees_none()


@contextlib.contextmanager
def frozen_thread(node, name):
    seize, interrupt, detach, of_threads = 0x4206, 0x4207, 17, 0x40000000
    thread = next(int(path.split("/")[4]) for path in glob.glob(f"/proc/{node.pid}/task/*/comm")
                  if name in pathlib.Path(path).read_text())
    ptrace = ctypes.CDLL(None).ptrace
    equal([ptrace(what, thread, None, None) for what in (seize, interrupt)], [0, 0], "ptrace")
    os.waitpid(thread, of_threads)
    try:
        yield
    finally:
        ptrace(detach, thread, None, None)


def scene_of_a_bad_machine():
    with folder() as place, Site(1, environment=with_slow_disk(f"{place}/ms"),
                                 wrapper=("env", "--ignore-signal=XFSZ")) as site:
        witness, node, delay = Witness(site.data(0)), site.node, pathlib.Path(place, "ms")
        site.ctl("declare", "jobs", "jobs")
        with frozen_thread(node, "loop"):
            witness.sees(thread_hangs="node1: loop 0")
        send(node.client("device"), "jobs")
        writer, ids = node.client("writer"), iter(range(1, 65536))
        with repeated(lambda: writer.send(publish("kept", b"x", 1, next(ids), retain=True))):
            delay.write_text("400")
            witness.sees(disk_slow="node1")
            delay.write_text("12000")
            node.clients[0].send(*(publish("jobs", b"x", 1, next(ids)) for _ in range(9)))
            witness.sees(disk_hangs="node1", publishes_time_out='.*jobs.*"device"')
            delay.unlink()
            resource.prlimit(node.pid, resource.RLIMIT_FSIZE, (0, resource.RLIM_INFINITY))
            witness.sees(disk_fails="node1")
            resource.prlimit(node.pid, resource.RLIMIT_FSIZE, (resource.RLIM_INFINITY,) * 2)
        witness.sees_none()


def scene_of_a_long_and_thin_link():
    cluster = Cluster(2, loops=1, start=False, hosts=Links.HOSTS)
    with Links(cluster) as links, cluster:
        cluster.start_all()
        witness = Witness(cluster.data(0))
        links.delay(1, 0.04)
        witness.sees(node_far="node1 and node2")
        links.delay(1, 0)
        writer = cluster.nodes[0].client("writer")
        cluster.nodes[1].subscriber("video")
        links.between[0, 1].bytes_per_s = 50_000
        with repeated(lambda: writer.send(publish("video", bytes(20_000))), 0.1):
            witness.sees(link_crowded="node1 and node2")
        links.between[0, 1].bytes_per_s = 0
        cluster.nodes[1].forget_clients()
        witness.sees_none("link_crowded", "node_far")


def scene_of_failed_handshakes_and_logins():
    with Site(1, '[auth]\ndefault_role = "none"\n') as site:
        witness, node = Witness(site.data(0)), site.node
        site.ctl("role", "set", "device", "allow client-id %u:*")
        logins = {name: {"user_name": name, "password": site.add("user", name, "--roles", "device")}
                  for name in ("disabled", "misnamed")}
        site.ctl("user", "disable", "disabled")
        for name in 5 * list(logins):
            attempt(node, connect(name, **logins[name]))
            attempt(node, b"GET / HTTP/1.0\r\n\r\n")
        witness.sees(handshakes_fail=f"port {node.port}")
        until(lambda: metric(site, "skald_login_failures_total") == 10, "ten failed logins")
        witness.sees_none()


def scene_of_targets():
    class Slow(http.server.BaseHTTPRequestHandler):
        delay_s = 0.5

        def do_POST(self):
            self.rfile.read(int(self.headers["Content-Length"]))
            elapse(Slow.delay_s)
            self.send_response_only(204)
            self.end_headers()
    web, far = free_ports(2)
    with Site(1, f'[[sink]]\nname = "out"\ntype = "http"\nfilter = "t"\nbatch_messages = 1\n'
                 f'url = "http://127.0.0.1:{web}/"\n[[bridge]]\nname = "cloud"\n'
                 f'addresses = ["127.0.0.1:{far}"]\ntopics = ["t out 1"]\n') as site:
        witness, writer = Witness(site.data(0)), site.node.client()
        with repeated(lambda: send(writer, "t"), 1):
            witness.sees(sink_failing="out", bridge_failing="cloud")
        with http.server.HTTPServer(("127.0.0.1", web), Slow) as target, \
                Node(1, arguments=("--port", str(far))):
            target.timeout = 0.5
            with repeated(target.handle_request, 0):
                with repeated(lambda: send(writer, "t")):
                    witness.sees_none("sink_failing")
                    witness.sees(sink_lags="out: .*the oldest has waited")
                    equal(site.ask("sinks")["sinks"][0]["state"], "lagging", "state")
                Slow.delay_s = 0
                witness.sees_none()


def scene_of_sparkplug():
    with Site(1, '[[sink]]\nname = "plant"\ntype = "mqtt"\nfilter = "spBv1.0/#"\n'
                 'sparkplug = "metrics"\n') as site:
        witness = Witness(site.data(0))
        send(site.node.client(), "spBv1.0/works/NDATA/press", bytes.fromhex("1206100750fbff03"))
        witness.sees(birth_missing="plant: .*spBv1.0/works/NDATA/press")
        witness.sees_none("birth_missing")


def scene_of_files():
    with Site(3) as site:
        witness, config = Witness(site.data(0)), site.configs[2]
        usual, place = config.preamble, site.folder.name

        def change(more):
            config.write(preamble=usual + more)
            run("ctl", "--data", config.data, "reload", "--yes")
        backup = '[backup]\ninterval_s = 60\ndirectory = "%s"\n'
        role = '[[role]]\nname = "r"\nrules = ["deny all #"]\n'
        site.ctl("role", "set", "r", "allow all #")
        site.ctl("sink", "add", "hook", "--filter", "a", "--url", "http://localhost/${secret:x}")
        change(backup % "s3://x" + role + "[mqtt]\nmax_inflight = 50\n"
               "[store]\ncommit_interval_ms = 7\n")
        witness.sees(90, backup_failed="node3: .*s3://x", restart_needed="node3: .*commit_interval",
                     settings_differ="mqtt.max_inflight: .*node3", cannot_run="sink hook: url",
                     file_conflicts="role r: on node3, .*rules")
        site.ctl("sink", "remove", "hook")
        witness.sees_none("cannot_run")
        status = ctl(witness.data, "status")
        check('backup_failed "node3"' in status.splitlines()[0], f"the error is first: {status}")
        change("nonsense")
        witness.sees(reload_failed="node3: .*node3.toml")
        change(backup % place)  # on one node only, as the guide offers
        site.ctl("role", "delete", "r")
        witness.sees_none()


def scene_of_a_database():
    with Sqlite() as database, Configured(
            "[[listener]]\nport = 0\n" + recipe("emqx", database), data=True) as node:
        witness = Witness(node.data)
        witness.sees(database_fails="skald: sql_url: .*unable to open")
        database.clear()
        witness.sees_none()


def scene_of_certificates():
    with folder() as place:
        authority = Authority(place)
        certificate, key = authority.sign("localhost", days=365)
        revoked = authority.revoke(valid=(-86400, 30))
        with Site(1, f'[[listener]]\nport = 0\nprotocol = "tls"\nclient_certificate = "required"\n'
                     f'certificate_file = "{certificate}"\nkey_file = "{key}"\n'
                     f'client_ca_file = "{authority.file}"\nrevoked_file = "{revoked}"\n') as site:
            witness = Witness(site.data(0))
            witness.sees(certificate_expires=revoked)
            witness.sees(certificate_expired=revoked)
            authority.revoke(valid=(0, 365 * 86400))
            site.ctl("reload")
            witness.sees_none()


def scene_of_a_missing_disk():
    with folder() as place, Site(1, f"[backup]\ndirectory = '{place}'\n") as site:
        site.node.wait_for_log("and verified")
        site.kill(0)
        os.rename(site.data(0), f"{place}/disk")
        site.start(0)
        witness = Witness(site.data(0))
        witness.sees(data_missing=f"node1: .* lacks the data of {place}/node1-")
        site.ctl("confirm")
        witness.sees_none()


def scene_of_a_restart():
    with folder() as place:
        data = f"{place}/data"
        arguments, witness = ("--port", "0", "--data", data), Witness(data)
        with Node(1, arguments=arguments) as node:
            ctl(data, "declare", "jobs", "jobs")
            send(node.client(), "jobs")
        subprocess.run([beside_the_program("spoil_log"), data], check=True)
        later = preloading(**wrong_clock("+20m"), FAKETIME_DONT_FAKE_MONOTONIC="1")
        with Node(1, arguments=arguments, wait=False, environment=later):
            witness.sees(replica_halted="")
            ctl(data, "skip", re.search(r"halted (\w+)", str(witness.lines()))[1], "--yes")
            witness.sees(queue_stands="jobs")
            ctl(data, "purge", "jobs", "--yes")
            witness.sees_none()
