"""The data directories and backups of each release open with all that they hold; pin.py has
written them. Those below the oldest level are refused, and stay as they are.

Release 1.2.0 has made two archives from those of earlier releases, and was stopped in order:
* `raised-from-level-1` has a directory of level 1 that it has raised to level 3, and its backup.
* `level-2` has a directory of that level and its backup. `killed` is a copy that it was raising to
  level 3 when it was killed, so the raise is only in the log."""
import os
import pathlib
import shutil
import sys

from tests.upgrade import level_2, level_3, level_4, pin, stored
from tests.upgrade.archives import all_is_there, directory_is_refused, is_refused, unpack, unpacked
from tests.upgrade.releases import LEVEL, OLDEST, await_level
from tests.wire.harness import OWN, folder, main, memory, slow
from tools.testbed import READY, ask, check, ctl, equal, until

RAISED = "raised-from-level-1"


@slow
@OWN
def test_the_archives_have_every_kind_of_record():
    for release, level in (("1.2.0", 3), ("2.0.0", 4)):
        with folder() as place:
            unpack(f"{release}-cluster", place)
            equal(pin.missing_kinds(place, level), set(), f"missing kinds of {release}")
            check(any(pathlib.Path(place).glob("data-*/**/*.blob")), "blob files")


@OWN
def test_records_of_level_1_open_and_stay_at_level_3_until_it_is_raised():
    with unpacked(RAISED) as cluster:
        data = cluster.data(0)
        cluster.start_all()
        await_level(data, OLDEST)
        check(f"level     {OLDEST}; a raise to {LEVEL} waits" in ctl(data, "status"), "status")
        ctl(data, "level", str(LEVEL))
        await_level(data, LEVEL)
        check("a raise" not in ctl(data, "status"), "status after the raise")
        all_is_there(cluster)


@slow
@OWN
def test_a_backup_with_records_of_level_1_is_restored():
    with unpacked(RAISED) as cluster:
        shutil.rmtree(cluster.data(0))
        cluster.start(0, "--restore", f"{cluster.folder.name}/backup").wait_until_it_serves()
        all_is_there(cluster, is_restored=True)
        await_level(cluster.data(0), OLDEST)


@slow
@OWN
def test_a_restored_directory_opens_and_its_pending_work_is_done():
    with unpacked("1.2.0-cluster") as cluster:
        data, backup = cluster.data(0), f"{cluster.folder.name}/backup"
        shutil.rmtree(data)
        os.rename(f"{cluster.folder.name}/restored", data)
        cluster.start_all()
        all_is_there(cluster, is_restored=True)

        def is_done():
            ctl(data, "backup", backup)
            kinds = stored.kinds_of(stored.read_backup(backup))
            return kinds.isdisjoint({"ended epoch", *stored.INTENTS.values()})
        until(is_done, "no intent is left")


@slow
@OWN
@memory(400)
def test_a_node_grows_to_three():
    with unpacked(RAISED, 3) as cluster:
        cluster.start_all()
        until(lambda: cluster.has_voters(3), "three voters", READY)
        cluster.kill(0)
        cluster.wait_until_ready(READY)
        all_is_there(cluster)
        await_level(cluster.data(1), OLDEST)


def a_node_a_cluster_and_a_backup_open(release, level):
    for name, count, restores in (("node", 1, False), ("cluster", 4, False), ("cluster", 1, True)):
        with unpacked(f"{release}-{name}", count) as cluster:
            data = cluster.data(0)
            if restores:
                shutil.rmtree(data)
            for index in range(count):
                cluster.start(index, *("--restore", f"{cluster.folder.name}/backup") * restores)
            cluster.wait_until_ready(READY)
            cluster.wait()
            contents = all_is_there(cluster, restores)
            level_2.find(data, cluster.nodes[0], "alice")
            level_3.find(data, cluster.nodes[0], "alice", contents["secrets"], restores)
            if level >= 4:
                level_4.find(data, cluster.nodes[0], contents["level_4"])
            ctl(data, "scrub")
            if count > 1:
                equal({one["name"]: one["value"] for one in ask(data, "status")["balancer_settings"]
                       if one["changed"]}, {"max_ranges": 32}, "settings")
            await_level(data, level)


@slow
@OWN
@memory(400)
def test_a_node_a_cluster_and_a_backup_of_level_3_open():
    a_node_a_cluster_and_a_backup_open("1.2.0", 3)


@slow
@OWN
@memory(400)
def test_a_node_a_cluster_and_a_backup_of_level_4_open():
    a_node_a_cluster_and_a_backup_open("2.0.0", 4)


@slow
@OWN
@memory(400)
def test_the_stored_tombstones_of_routes_expire():
    def tombstones():
        return {item for item in stored.read_directory(cluster.data(2))
                if stored.kind_of(item) == "route tombstone"}
    with unpacked("2.0.0-cluster", 4) as cluster:
        check(old := tombstones(), "the archive has tombstones")
        cluster.start_all()
        cluster.wait_until_ready(READY)
        for number in range(len(old)):  # they go with later changes of routes
            cluster.nodes[2].subscriber(str(number), user_name="alice", password="sesame").close()
        cluster.stop()
        equal(old & tombstones(), set(), "tombstones that are an hour old")


@OWN
def test_a_directory_of_level_2_is_refused_even_if_its_log_has_the_raise():
    with folder() as place:
        unpack("level-2", place)
        for name in ("data-1", "killed"):
            directory_is_refused(place, f"{place}/{name}")


@OWN
def test_one_store_of_level_2_is_enough():
    for store in ("dist", "inbox", "retain"):
        with folder() as place:
            unpack(RAISED, place)
            unpack("level-2", f"{place}/old")
            shutil.rmtree(f"{place}/data-1/stores/{store}")
            os.rename(f"{place}/old/data-1/stores/{store}", f"{place}/data-1/stores/{store}")
            directory_is_refused(place, f"{place}/data-1")


@OWN
def test_a_backup_of_level_2_is_refused():
    with folder() as place:
        unpack("level-2", place)
        backup = f"{place}/backup"
        is_refused(place, backup, "node", "--port", "0", "--data", f"{place}/new",
                   "--restore", backup)
        is_refused(place, backup, "ctl", "verify", backup)


if __name__ == "__main__":
    sys.exit(main(globals()))
