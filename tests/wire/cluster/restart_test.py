"""`skald ctl restart` on real processes. Its rules are in tests/scripts/operators/restart.txt."""
from concurrent.futures import ThreadPoolExecutor

from tests.wire.admin.api_site import Site, remote
from tests.wire.harness import OWN, main, memory
from tools.testbed import READY, ask, check, equal, run, until

SUPERVISED = {"supervised": 1}


def start_again(site, index, code):
    """The test is the service manager."""
    equal(site.nodes[index].ended(READY), code, f"exit code of node{index + 1}")
    site.start(index, env=SUPERVISED)


@OWN
@memory(400)
def test_the_service_manager_or_a_command_restarts_the_nodes():
    with ThreadPoolExecutor(1) as pool, Site(3, env=SUPERVISED) as site:
        until(lambda: run("ctl", "--data", site.data(2), "restart", "--dry-run")[0] == 0,
              "each node may stop", READY)
        check("operate" in remote(site, "read", "restart", fails=True), "it needs that role")
        walk = pool.submit(remote, site, "operate", "restart", "node3", "node1")
        for index in (0, 2):  # node3 is the asked one
            start_again(site, index, 75)
        equal(walk.result(), "node1 is restarted\nnode3 is restarted\n")

        command = f'test "$NODE_HOST" = 127.0.0.1 && kill {site.nodes[2].process.pid}'
        until(lambda: run("ctl", "--data", site.data(2), "may-stop", "node3")[0] == 0,
              "node3 may stop", READY)
        walk = pool.submit(site.ctl, "restart", "--command", command, "node3")
        start_again(site, 2, 0)
        equal(walk.result(), "node3 is restarted\n")
        equal([one["drains"] for one in ask(site.data(2), "nodes")], [False] * 3)


if __name__ == "__main__":
    raise SystemExit(main(globals()))
