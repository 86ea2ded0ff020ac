"""Real programs as workers of a declared queue: those of docs/guides/queues.md, on the libraries of
apt, and those of docs/reference/clients.md#workers, which `./dev clients` installs. One that is not
there is a visible skip.

A job is the text `KIND NUMBER MILLISECONDS`. A worker prints `began JOB` and works for that time.
Then it prints `done JOB` for the kind `good`, fails for `bad`, and exits for `fatal`.
"""
import contextlib
import json
import os
import subprocess
import sys

from tests.wire.admin.queues import example, names, seen, table
from tests.wire.clients.stock import BUILT, SOURCES, installed, modules_of_apt, modules_of_npm
from tests.wire.harness import OWN, from_registries, have, main, slow
from tests.wire.tenants.helpers import Lasting
from tools.testbed import LONG, ROOT, Server, check, equal, until
from tools.testbed.packets import puback, publish

RETRIES = "ack_timeout_s = 2\nmax_deliveries = 3\n"
FAILED = "\ndead_letters = 'failed'\n[[queue]]\nname = 'failed'\n"


# -- the workers. Each function takes a port and a keep-alive, and returns command and environment.


def from_the_guide(language, changes):
    text = example(language)
    for old, new in changes.items():
        equal(text.count(old), 1, f"{old} in the guide's worker")
        text = text.replace(old, new)
    return text


def paho(python, port, keep_alive):
    text = from_the_guide("python", {
        "print(message.payload.decode(), flush=True)": "handle(message.payload.decode())",
        "keepalive=60": f"keepalive={keep_alive}", "1883": str(port)})
    head = "from tests.wire.clients.workers.handler import handle\n"
    return [python, "-c", head + text], {"PYTHONPATH": ROOT}


def mqtt_js(modules, port, keep_alive):
    handle = f"require({json.dumps(os.path.join(SOURCES, 'handler.js'))})"
    text = from_the_guide("js", {
        "console.log(": f"await {handle}(",
        "keepalive: 60": f"keepalive: {keep_alive}", "1883": str(port)})
    return [have("node"), "-e", text], {"NODE_PATH": modules}


def paho_of_apt(*arguments):
    installed("/usr/lib/python3/dist-packages/paho")
    return paho("/usr/bin/python3", *arguments)


def paho_of_pypi(*arguments):
    return paho(installed(BUILT, "python", "bin", "python"), *arguments)


def mqtt_js_of_apt(*arguments):
    return mqtt_js(modules_of_apt(), *arguments)


def mqtt_js_of_npm(*arguments):
    return mqtt_js(modules_of_npm(), *arguments)


def faststream(*arguments):
    return [installed(BUILT, "python", "bin", "python"), "-m",
            "tests.wire.clients.workers.faststream_worker", *arguments], {"PYTHONPATH": ROOT}


def paho_for_go(*arguments):
    return [installed(BUILT, "go-worker"), *arguments], {}


def node_red(*arguments):
    return ([have("node"), os.path.join(SOURCES, "node_red.js"), *arguments],
            {"NODE_PATH": modules_of_npm()})


class Team(contextlib.ExitStack):
    """A node with the queues `jobs` and `failed`, and workers of one kind that share a log."""

    def __init__(self, worker, settings, size=1, keep_alive=60):
        super().__init__()
        worker(0, 0)  # skips before anything has started
        self.broker = self.enter_context(Lasting(table(more=settings + FAILED)))
        self.command, self.variables = worker(str(self.broker.port), str(keep_alive))
        self.workers, self.starts = [], 0
        self.callback(self.kill)
        try:
            until(lambda: len(names(self.broker.data)) == 2, "the queues exist")
            self.workers += [self.start() for _ in range(size)]
            self.wait(lambda: self.queue()["consumers"] == size, "the workers have subscribed")
        except BaseException:
            self.close()
            raise

    def start(self):
        self.starts += 1
        return Server(list(map(str, self.command)), log_file=self.broker.path("printed"),
                      environment={**os.environ, **self.variables}, cwd=self.broker.place)

    def kill(self):
        for worker in self.workers:
            worker.kill()

    def wait(self, condition, what):
        """Meanwhile it starts workers again that have ended, as a supervisor does."""
        def supervised():
            self.workers = [one if one.alive() else self.start() for one in self.workers]
            return condition()
        try:
            until(supervised, what, LONG)
        except Exception:
            print(self.queue(), "".join(self.workers[0].log[-20:]), sep="\n")
            raise

    def queue(self, name="jobs"):
        return seen(self.broker.data, name)

    def is_empty(self):
        queue = self.queue()
        return queue["waiting"] + queue["claimed"] == 0

    def printed(self, word):
        return [line.strip().removeprefix(f"{word} ")
                for line in self.workers[0].logged(rf"^{word} \w+ \d+ \d+\n")]

    def publish(self, jobs):
        client = self.broker.client()
        client.send(*(publish("jobs/a", job, 1, number) for number, job in enumerate(jobs, 1)))
        equal([client.next().reason for _ in jobs], [0] * len(jobs))

    def take_dead_letters(self):
        count = self.queue("failed")["waiting"]
        reader = self.broker.subscriber(("$share/failed/jobs/#", 1))
        jobs = []
        for _ in range(count):
            message = reader.next()
            reader.send(puback(message.packet_id))
            jobs.append(message.payload.decode())
        return jobs


def thousand_jobs(kinds, milliseconds=5):
    return [f"{kinds.get(number, 'good')} {number} {milliseconds}" for number in range(1000)]


def good(jobs):
    return {job for job in jobs if job.startswith("good")}


# -- workers that acknowledge after the work

def nothing_is_lost(worker, settings=""):
    """Three workers get 1,000 jobs. Two jobs always fail, one ends its worker, and four times a
    worker is stopped or killed during the work."""
    jobs = thousand_jobs({20: "bad", 120: "fatal", 270: "bad"})
    with Team(worker, RETRIES + settings, size=3) as team:
        for turn, first in enumerate(range(0, 1000, 250)):
            team.publish(jobs[first:first + 250])
            team.wait(lambda: len(set(team.printed("done"))) > first + 20, "the work goes on")
            victim = team.workers[turn % 3]
            victim.stop() if turn % 2 else victim.kill()
        team.wait(team.is_empty, "the queue is empty")
        done = team.printed("done")
        equal(good(jobs) - set(done), set(), "lost jobs")
        equal(sorted(team.take_dead_letters()), sorted(set(jobs) - good(jobs)), "dead letters")
        print(f"{worker.__name__}: {len(set(done))} done, {len(done) - len(set(done))} repeats, "
              f"{team.starts - 3} restarts; the 3 others are dead letters")


@slow
@OWN
def test_paho_of_apt_loses_nothing():
    nothing_is_lost(paho_of_apt)


@slow
@OWN
def test_mqtt_js_of_apt_loses_nothing():
    nothing_is_lost(mqtt_js_of_apt, "prefetch = 10")


@OWN
@from_registries
def test_paho_of_pypi_loses_nothing():
    nothing_is_lost(paho_of_pypi, "prefetch = 1")


@OWN
@from_registries
def test_mqtt_js_of_npm_loses_nothing():
    nothing_is_lost(mqtt_js_of_npm)


@OWN
@from_registries
def test_faststream_loses_nothing():
    nothing_is_lost(faststream, "prefetch = 10")


@OWN
@from_registries
def test_paho_for_go_loses_nothing():
    nothing_is_lost(paho_for_go, "prefetch = 4")


def slow_jobs_run_once(*workers):
    """The keep-alive is 3 s, so the node waits 4.5 s for a ping, and a client at most 6 s for the
    answer. The first job takes 7 s, and 100 others wait behind it."""
    jobs = ["good 0 7000", *(f"good {number} 10" for number in range(1, 101))]
    with contextlib.ExitStack() as stack:
        teams = [stack.enter_context(Team(worker, "", keep_alive=3)) for worker in workers]
        for team in teams:
            team.publish(jobs)
        for team, worker in zip(teams, workers):
            team.wait(lambda: team.is_empty() or team.printed("began").count(jobs[0]) > 1,
                      "the queue is empty")
            equal(sorted(team.printed("began")), sorted(jobs), f"jobs of {worker.__name__}")


@slow
@OWN
def test_workers_of_apt_survive_slow_jobs():
    slow_jobs_run_once(paho_of_apt, mqtt_js_of_apt)


@OWN
@from_registries
def test_workers_of_the_registries_survive_slow_jobs():
    slow_jobs_run_once(paho_of_pypi, mqtt_js_of_npm, faststream)


@OWN
@from_registries
def test_paho_for_go_survives_slow_jobs():
    slow_jobs_run_once(paho_for_go)


def late_ack_settles_nothing(modules):
    """A plain `handleMessage` sends its ack on whichever connection is open at done()."""
    node = have("node")
    with Lasting(table()) as broker:
        client, data = broker.client(), broker.data
        for job in ("first", "second", "third"):
            client.exchange(publish("jobs/a", job, 1, 1), puback(1))
        done = subprocess.run([node, os.path.join(SOURCES, "late_ack.js"), str(broker.port)],
                              env={**os.environ, "NODE_PATH": modules}, capture_output=True,
                              text=True, timeout=LONG, check=False)
        equal((done.returncode, done.stdout), (0, "late puback\n"), done.stderr)
        until(lambda: seen(data)["consumers"] + seen(data)["claimed"] == 0, "the worker has left")
        equal(seen(data)["waiting"], 1, "jobs in the queue")
        equal(broker.subscriber(("$share/jobs/jobs/#", 1)).next().payload, b"third")


@OWN
def test_a_late_ack_of_mqtt_js_of_apt_settles_no_other_job():
    late_ack_settles_nothing(modules_of_apt())


@OWN
@from_registries
def test_a_late_ack_of_mqtt_js_of_npm_settles_no_other_job():
    late_ack_settles_nothing(modules_of_npm())


# -- Node-RED acknowledges on arrival

@OWN
@from_registries
def test_node_red_gets_every_job_and_retries_none():
    jobs = thousand_jobs({20: "bad", 120: "bad", 270: "bad"})
    with Team(node_red, RETRIES) as team:
        team.publish(jobs)
        team.wait(lambda: set(team.printed("done")) == good(jobs) and team.is_empty(), "all jobs")
        equal(set(team.printed("began")), set(jobs))
        equal(team.take_dead_letters(), [], "dead letters")
        print("node_red: all 1000 reached the handler; the 3 that failed are lost")


@OWN
@from_registries
def test_node_red_loses_its_backlog_in_a_restart():
    """Even `prefetch = 1` does not keep the jobs in the queue."""
    jobs = thousand_jobs({}, milliseconds=200)
    with Team(node_red, RETRIES + "prefetch = 1") as team:
        team.publish(jobs)
        team.wait(team.is_empty, "all are acknowledged")
        team.kill()
        team.publish(["good 1000 0"])
        team.wait(lambda: "good 1000 0" in team.printed("done"), "it works again")
        lost = set(jobs) - set(team.printed("done"))
        check(lost, "docs/reference/clients.md#workers says that a restart loses jobs")
        equal(team.take_dead_letters(), [], "dead letters")
        print(f"node_red: a restart lost {len(lost)} of 1000 jobs")


if __name__ == "__main__":
    sys.exit(main(globals()))
