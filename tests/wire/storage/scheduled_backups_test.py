"""Backups by schedule: rotation, failures, metrics, and `skald ctl verify`."""
import json
import os
import pathlib
import re
import shutil

from tests.wire.admin.api_site import Site
from tests.wire.admin.problem_scenes import Witness, send
from tests.wire.clocks import DAY, WallClock
from tests.wire.harness import OWN, folder, main, preloaded, slow
from tests.wire.storage.small_disk import SmallDisk
from tools.testbed import Cluster, Node, check, ctl, equal, skald, until
from tools.testbed.packets import prop, puback, publish


def schedule(place, more=""):
    return f"[backup]\ndirectory = '{place}'\n{more}"


def files_in(place):
    return sorted(name for name in os.listdir(place) if not name.startswith("."))


def verify(*words):
    return skald("ctl", "verify", *words)


def metric(site, name):
    text = site.api.metrics_page()
    return float(re.search(rf"^skald_backup_{name} (\S+)", text, re.M)[1])


def fill(site):
    away = site.node.client("away", properties=prop(0x11, 3600)).subscribe(("news", 1))
    away.close()
    site.node.client().exchange(publish("news", b"kept", 1, 1, retain=True), puback(1))


def rows_in(site, state, count=1):
    def rows():
        found = site.ask("backups")["backups"]
        return [one["state"] for one in found] == [state] * count and found
    return until(rows, f"backups are {state}", 60)


@slow
@OWN
def test_nodes_share_a_directory_and_rotate_only_their_own_files():
    with folder() as place, Site(3) as site:
        check("No node" in site.ctl("backups"), "no schedule")
        fill(site)
        site.reload(schedule(place))  # the nodes note that the backups here are of this cluster
        first = rows_in(site, "ok", 3)
        site.reload()
        until(lambda: not site.ask("backups")["backups"], "the schedule has ended")
        for one in first:
            os.remove(one["file"])
        old = [f"node1-2020010{day}T000000Z.backup" for day in (1, 2, 3)]
        foreign = ["node1-2-20200101T000000Z.backup", old[0] + ".gz", "notes"]
        for name in (*old, *foreign, old[1] + ".abcdef.part"):
            pathlib.Path(place, name).touch()
        site.reload(schedule(place, "keep = 2\ninterval_s = 2678400\n"))
        rows = rows_in(site, "ok", 3)
        equal(files_in(place),
              sorted([old[2], *foreign, *(os.path.basename(one["file"]) for one in rows)]))
        for one in rows:
            equal(one["bytes"], os.path.getsize(one["file"]))
            found = json.loads(verify(one["file"], "--json").stdout)
            equal((found["sessions"], found["retained"]), (1, 1))
        last = next(one for one in rows if "node3-" in one["file"])
        until(lambda: metric(site, "last_success_timestamp_seconds") * 1000 == last["last_ms"],
              "the metric")
        check(last["file"] in site.ctl("backups"), "the command")


@OWN
def test_backups_of_unknown_origin_stay():
    with folder() as place:
        pathlib.Path(place, old := "node1-20200101T000000Z.backup").touch()
        with Site(1, schedule(place, "keep = 1\n")) as site:
            site.node.wait_for_log("and verified")
            rows_in(site, "ok")
            equal(files_in(place)[0], old)


@OWN
def test_a_restart_remembers_the_last_success():
    with folder() as place, Site(1, schedule(place, "interval_s = 2678400\n")) as site:
        (before,) = rows_in(site, "ok")
        site.kill(0)
        site.start(0)
        site.wait()
        equal(rows_in(site, "ok")[0]["file"], before["file"])
        equal(len(files_in(place)), 1)


@slow
@OWN
def test_a_failure_is_told_and_retried_and_a_backup_restores():
    with folder() as place:
        backups = os.path.join(place, "mounted", "later")
        with Site(1, schedule(backups, "interval_s = 1\nkeep = 2\n")) as site:
            fill(site)
            check(backups in rows_in(site, "failed")[0]["error"], "the error names the directory")
            until(lambda: metric(site, "failures_total") > 0, "it is counted")
            equal(metric(site, "last_success_timestamp_seconds"), 0)
            site.node.wait_for_log("backup: failed")
            os.mkdir(os.path.dirname(backups))
            until(lambda: "".join(site.node.log).count("and verified") >= 3, "three backups")
            equal(site.ask("backups")["backups"][0]["error"], "")
            site.reload()
            until(lambda: not site.ask("backups")["backups"], "the schedule has ended")
        names = files_in(backups)
        equal(len(names), 2, names)
        newest = os.path.join(backups, names[-1])
        with Node(arguments=("--port", "0", "--data", os.path.join(place, "data"),
                             "--restore", newest)) as node:
            equal(node.subscriber("news").next().payload, b"kept")


@OWN
def test_verify_refuses_every_damage():
    with folder() as place, Site(1) as site:
        fill(site)
        file = pathlib.Path(place, "file")
        site.ctl("backup", str(file))
        check(": ok; 1 sessions, 1 retained messages" in verify(file).stdout, "a good one")
        whole = file.read_bytes()
        for damaged in (b"", whole[:-1], whole.replace(b"kept", b"lost")):
            file.write_bytes(damaged)
            done = verify(file)
            check(done.returncode == 1 and str(file) in done.stderr, done.stderr)
        equal([verify(name).returncode for name in ("", place, f"{place}/none")], [1, 1, 1])


@slow
@OWN
def test_backups_on_the_disk_of_the_data_leave_its_reserve():
    reserve = 32 << 20
    with SmallDisk(400 << 20, 0) as disk, Site(1, env={
            "node.data_dir": disk.data, "node.disk_reserve_bytes": reserve}) as site:
        ctl(disk.data, "declare", "jobs", "jobs")
        equal({send(site.node.client(), "jobs", os.urandom(500_000))[0] for _ in range(40)}, {0})
        disk.fill("older backups", disk.free() - reserve - (12 << 20))
        site.write(schedule(disk.path, "interval_s = 2678400\n"))
        ctl(disk.data, "reload")
        rows_in(site, "failed")
        Witness(disk.data).sees(backup_failed="node1: .*disk_reserve_bytes")
        equal([name for name in os.listdir(disk.path) if "node1" in name], [], "files")


@OWN
def test_the_command_fails_as_a_problem_and_inherits_nothing():
    with folder() as place, folder() as far, Site(1) as site:
        def use(command, timeout="1m"):
            site.reload(schedule(place, f"interval_s = '31d'\ncommand = '{command}'\n"
                                        f"command_timeout_s = '{timeout}'\n"))
        use("tail -f /dev/null", "1s")
        check("within 1 s" in rows_in(site, "failed")[0]["error"], "the timeout")
        use("echo no route; exit 3")
        site.node.wait_for_log("exit code 3: no route")
        site.kill(0)
        site.start(0)
        site.wait()
        Witness(site.data(0)).sees(backup_failed="node1: .*exit code 3")
        use(f'cp "$1" {far}/copy; ls /proc/self/fd >{far}/fd; exec cp /proc/self/status {far}')
        rows_in(site, "ok")
        equal(verify(f"{far}/copy").returncode, 0)
        equal(pathlib.Path(far, "fd").read_text().split(), ["0", "1", "2", "3"])
        masks = re.findall(r"Sig(?:Blk|Ign):\s(\w+)", pathlib.Path(far, "status").read_text())
        equal([int(mask, 16) & 0x7fffffff for mask in masks], [0, 0])


def backups_in(place):
    return {name for name in files_in(place) if name.endswith(".backup")}


def has_made(node, count):
    until(lambda: "".join(node.log).count("and verified") >= count, f"{count} backups", 60)


def each_second(place):
    return schedule(place, f"interval_s = 1\nkeep = 1\ncommand = 'touch {place}/.sent'\n")


@slow
@OWN
def test_a_node_without_its_data_is_a_problem_and_displaces_no_backup():
    def restart():
        site.kill(0)
        site.start(0)
        has_made(site.nodes[0], 2)

    with folder() as place, Site(1, each_second(place)) as site:
        witness, sent = Witness(site.data(0)), pathlib.Path(place, ".sent")
        site.node.wait_for_log("the command has succeeded")
        site.stop()
        good = backups_in(place)
        sent.unlink()
        shutil.rmtree(site.data(0))
        site.start(0)
        for _ in range(2):
            witness.sees(20, data_missing=f"node1: .*{max(good)}")
            restart()
        equal((backups_in(place), sent.exists()), (good, False), "the good ones, and the command")
        check(backups_in(f"{place}/unconfirmed"), "the new data has backups, too")

        site.ctl("confirm")
        witness.sees_none("data_missing")
        restart()
        equal(witness.lines(), [], "problems after a restart")
        until(sent.exists, "the command runs again")
        until(lambda: len(backups_in(place) - good) == 1, "the new ones rotate")
        check(good < backups_in(place), "the good ones stay")


@slow
@OWN
def test_a_restore_or_the_returned_disk_ends_that_problem():
    def start(*more):
        return Node(arguments=("--config", config, "--data", data, "--port", "0", *more))

    with folder() as place, folder() as disks:
        data, config = f"{disks}/data", f"{disks}/node.toml"
        pathlib.Path(config).write_text(each_second(place), "ascii")
        with start() as node:
            has_made(node, 1)
        os.rename(data, f"{disks}/good")
        for mend in ("disk", "restore"):
            with start():
                Witness(data).sees(20, data_missing="")
            shutil.rmtree(data)
            if mend == "disk":
                os.rename(f"{disks}/good", data)
            newest = os.path.join(place, max(backups_in(place)))
            with start(*(("--restore", newest) if mend == "restore" else ())) as node:
                has_made(node, 3)
                equal(Witness(data).lines(), [], f"problems after the {mend}")
            shutil.rmtree(data)


@slow
@OWN
def test_a_single_node_founds_a_cluster_and_is_emptied_before_its_next_backup():
    def start(seeds, interval):
        nodes.configs[0].write(seeds=seeds, preamble=schedule(place, f"interval_s = {interval}\n"))
        return nodes.start(0)

    with folder() as place, Cluster(3, loops=1, start=False) as nodes:
        has_made(start(None, 31 * DAY), 1)
        ctl(nodes.data(0), "declare", "jobs", "jobs")
        nodes.kill(0)
        notes = pathlib.Path(place, ".node1-notes")
        alone = notes.read_bytes()
        start(nodes.seeds, 31 * DAY)
        for index in (1, 2):
            nodes.start(index)
        nodes.wait()
        until(lambda: nodes.has_voters(3), "all nodes vote", 120)
        until(lambda: notes.read_bytes() != alone, "the backups count as those of the cluster")
        nodes.kill(0)
        shutil.rmtree(nodes.data(0))
        start(nodes.seeds, 1)
        nodes.wait()
        ctl(nodes.data(0), "apply", "--yes", nodes.config(0))  # the next backup is due now
        has_made(nodes.nodes[0], 1)
        check(not os.path.exists(f"{place}/unconfirmed"), "the data counts as missing")


@slow
@OWN
def test_the_last_node_of_a_cluster_runs_alone_with_its_data():
    with folder() as place, Cluster(1, loops=1, preamble=each_second(place)) as nodes:
        has_made(nodes.nodes[0], 1)
        nodes.kill(0)
        nodes.configs[0].write(seeds=None)
        has_made(nodes.start(0), 1)
        check(not os.path.exists(f"{place}/unconfirmed"), "the data counts as missing")


@slow
@OWN
def test_a_clock_ten_years_ahead_displaces_no_backup_and_stops_none():
    with folder() as place, folder() as other:
        clock, sent = WallClock(other), pathlib.Path(place, ".sent")
        with preloaded(clock.library, WALL_STEP=clock.file), Site(1, each_second(place)) as site:
            site.node.wait_for_log("the command has succeeded")
            site.stop()
            good = backups_in(place)
            sent.unlink()
            clock.step(3650 * DAY)
            site.start(0)
            has_made(site.nodes[0], 2)
            check(good < backups_in(place) and not sent.exists(), "nothing is deleted or sent")
            site.stop()
            ahead = backups_in(place) - good
            clock.step(0)
            site.start(0)
            until(lambda: backups_in(place) - good - ahead, "a backup by the right clock")


if __name__ == "__main__":
    raise SystemExit(main(globals()))
