"""A node's file as one way to write the cluster's definitions."""
import dataclasses
import shutil

from tests.mqtt.connectors.sink.real.targets import PASSWORD, Http
from tests.wire.auth.guarded import user
from tests.wire.bridges.ends import take
from tests.wire.harness import OWN, main, slow
from tests.wire.setup.site import SetUpSite, table
from tools.testbed import Node, check, ctl, elapse, equal, free_ports, until
from tools.testbed.packets import publish

RULE = {"name": "copy", "type": "mqtt", "select": "SELECT 'out' AS topic, payload FROM messages"}


def keeping(**keys):
    keys = {"filter": "a/#", **keys}
    return table("queue", name="jobs", **keys) + table("stream", name="past", **keys)


@slow
@OWN
def test_an_old_file_erases_nothing():
    with SetUpSite(3, keeping(max_age_s=1)) as site:
        site.reload(keeping(max_age_s=86400))
        site.send("a/1", "a/2")
        for number, role, words in ((4, "edge", "have no effect"), (5, "core", "max_age_s = 1")):
            late = dataclasses.replace(site.configs[0], number=number, peer_port=free_ports(1)[0])
            late.write(preamble=keeping(max_age_s=1))
            with Node(arguments=("--config", late.path), env={"node.role": role}) as node:
                elapse(3)
                until(lambda: site.held() == {"jobs": 2, "past": 2}, "the messages stay")
                until(lambda: node.logged(words), "the log names it")
        equal(site.exported()["stream"][0]["max_age_s"], 86400)


@slow
@OWN
def test_a_sink_in_one_file_runs_where_its_secret_is():
    with Http() as target, SetUpSite(3) as site:
        target.clear()
        sink = table("sink", name="out", filter="a/#", user="skald", password=PASSWORD,
                     **target.keys)
        site.reload_one(1, sink)
        site.send("a/1")
        until(lambda: len(target.rows()) == 1, "it runs")
        equal(site.exported()["sink"][0]["password"], "(hidden)")
        site.kill(1)
        site.send("a/2")
        until(lambda: "sink out" in site.problems("cannot_run"), "the problem", 60)
        site.reload_one(2, sink)
        until(lambda: "a/2" in [row[1] for row in target.rows()], "another node goes on")


@OWN
def test_the_filter_of_a_rule_can_be_edited():
    with SetUpSite(1, table("sink", filter="a/#", **RULE)) as site:
        site.send("a/1")
        site.reload(edited := table("sink", filter="b/#", **RULE))
        site.send("a/2", "b/1")
        site.restart(0, edited)
        until(lambda: site.held() == {"sink:copy": 0, "dead:copy": 0}, "the rule has caught up")
        rows = site.node.subscriber(("out", 1))
        site.node.client().send(publish("a/3", "a/3"), publish("b/2", "b/2"))
        equal(take(rows)[1], "b/2")


@OWN
def test_applied_definitions_stay_when_only_users_and_a_directory_are_left():
    with SetUpSite(1) as site:
        rest = user("farm/bob") + f"[backup]\ndirectory = '{site.folder.name}'\n"
        site.reload_one(0, rest + "keep = 100\n[tenant.farm]\nTotalConnections = 5\n")
        site.apply(text := site.ctl("export"))
        site.reload_one(0, rest)
        site.ctl("apply", site.config(0), "--prune")
        equal(site.ctl("export"), text)
        site.ctl("backup", backup := f"{site.folder.name}/backup")
        site.node.stop()
        shutil.rmtree(site.data(0))
        site.restart(0, rest, "--restore", backup)
        ctl(site.data(0), "reload")
        equal(site.ctl("export"), text)
        for keep in (100, 7):  # a change to the default is an edit, too
            site.reload_one(0, rest + f"keep = {keep}\n")
        check("keep" not in site.ctl("export"), "the default")


@slow
@OWN
def test_at_a_restore_the_file_wins():
    with SetUpSite(1, keeping(max_age_s=4)) as site:
        site.ctl("rule", "add", "copy", "--filter", "x", "--select", RULE["select"])
        site.send("a/1")
        site.ctl("backup", backup := f"{site.folder.name}/backup")
        until(lambda: not any(site.held().values()), "the messages expire", 40)
        site.node.stop()
        shutil.rmtree(site.data(0))
        site.restart(0, keeping(max_age_s="1d"), "--restore", backup)
        check(site.node.logged("queue default/jobs: this node's file replaces"), "the warning")
        elapse(2)
        equal([site.held()[name] for name in ("jobs", "past")], [1, 1])
        equal(site.ask("sinks")["sinks"][0]["state"], "paused")


if __name__ == "__main__":
    raise SystemExit(main(globals()))
