"""Backups by schedule: rotation, failures, metrics, and `skald ctl verify`."""
import json
import os
import pathlib
import re
import shutil

from tests.wire.admin.api_site import Site
from tests.wire.admin.problem_scenes import Witness, send
from tests.wire.harness import OWN, folder, main, slow
from tests.wire.storage.small_disk import SmallDisk
from tools.testbed import Node, check, ctl, equal, skald, until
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
        with Node(arguments=("--data", os.path.join(place, "data"), "--restore", newest)) as node:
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


@slow
@OWN
def test_a_node_that_has_lost_its_data_keeps_the_good_backups():
    with folder() as place, Site(1, schedule(place, "interval_s = 1\nkeep = 1\n")) as site:
        site.node.wait_for_log("and verified")
        site.kill(0)
        good = {name for name in files_in(place) if name.endswith(".backup")}
        shutil.rmtree(site.data(0))
        site.start(0)
        site.wait()
        until(lambda: "".join(site.nodes[0].log).count("and verified") >= 3, "three backups", 60)
        check(good < set(files_in(place)), "the good ones stay")
        until(lambda: len(files_in(place)) == len(good) + 1, "the new ones rotate")


if __name__ == "__main__":
    raise SystemExit(main(globals()))
