"""A cluster of the last release, whose users rely on its default role, rolls to this build and is
raised. No client loses a right.

SKALD_BASE names the program of that release; `./dev upgrade` sets it. Without it, this build plays
both parts."""
import os
import sys

from tests.upgrade.releases import LEVEL, PREVIOUS, answers, await_level, roll
from tests.wire.auth.guarded import user
from tests.wire.harness import OWN, main, slow
from tests.wire.messages import acked
from tools.testbed import READY, Cluster, ask, check, ctl, equal, until

BASE = os.environ.get("SKALD_BASE")


def users():
    return "[mqtt]\nallow_anonymous = true\n" + user("listed")


def all_may_do_everything(cluster, logins):
    for node in cluster.nodes:
        for name, password in logins.items():
            login = {"user_name": name, "password": password}
            reader = node.subscriber(f"any/{name}", **login)
            acked(node.client(**login), f"any/{name}", "x")
            equal(reader.next().payload, b"x", f"the message of {name}")


def keeps_the_rights(preamble, role):
    with Cluster(loops=1, admin=True, start=False, preamble=preamble) as cluster:
        cluster.start_all(program=BASE, env={"node.founding_level": PREVIOUS})
        cluster.wait_until_ready(READY)
        until(lambda: cluster.has_voters(3), "three voters", READY)
        data = cluster.data(0)
        if role:
            ctl(data, "role", "set", role, "allow all own/#")
        logins = {None: None, "listed": "sesame",
                  "stored": ask(data, "user", "add", "stored")["secrets"][0]["secret"]}
        for index in range(3):
            roll(cluster, None, (index,))
            all_may_do_everything(cluster, logins)
        answers(data, f"the level is {LEVEL}", LEVEL)
        for index in range(3):
            await_level(cluster.data(index), LEVEL)
        all_may_do_everything(cluster, logins)
        ctl(data, "role", "set", "later", "allow all own/#")
        roll(cluster, None)
        all_may_do_everything(cluster, logins)
        check("default role all" in ctl(cluster.data(2), "status"), "the operator is told")


@slow
@OWN
def test_users_beside_a_role_keep_their_rights():
    keeps_the_rights(users(), "device")


@slow
@OWN
def test_users_beside_rules_in_the_file_of_one_node_keep_their_rights():
    narrow = user("narrow", rules='publish = ["own/#"]\n')
    keeps_the_rights([users(), users(), users() + narrow], None)


if __name__ == "__main__":
    sys.exit(main(globals()))
