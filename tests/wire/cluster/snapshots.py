"""Takes copies of the data directories of a cluster, and puts them back."""
import os
import shutil

from tests.wire.cluster.helpers import id_of


def counter_of(cluster, index, at):
    """That of node `index`, as node `at` has stored it."""
    node = id_of(cluster, index)
    try:
        with open(os.path.join(cluster.data(at), "COUNTERS"), encoding="ascii") as file:
            return max([int(line.split()[1], 16) for line in file if line.startswith(node)] or [0])
    except FileNotFoundError:
        return 0


def snapshot(cluster, index):
    shutil.copytree(cluster.data(index), cluster.data(index) + "-copy",
                    ignore=shutil.ignore_patterns("ctl", "BALLAST"))


def roll_back(cluster, index):
    shutil.rmtree(cluster.data(index))
    os.rename(cluster.data(index) + "-copy", cluster.data(index))


def kill_all(cluster):
    for index in cluster.live():
        cluster.kill(index)
