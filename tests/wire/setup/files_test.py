"""A node's file as one way to write the cluster's definitions."""
import dataclasses
import shutil

from tests.mqtt.sink.real.targets import PASSWORD, Http
from tests.wire.admin.served import make_token
from tests.wire.admin.traces import traced
from tests.wire.auth.guarded import user
from tests.wire.bridges.ends import take
from tests.wire.harness import OWN, main, slow
from tests.wire.setup.site import SetUpSite, table
from tools.testbed import Node, check, ctl, elapse, equal, free_ports, run, until
from tools.testbed.packets import connect, publish, unsubscribe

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
def test_a_filter_can_be_edited():
    def taking(topics):
        return keeping(filter=topics) + table("sink", filter=topics, **RULE)

    with SetUpSite(1, taking("a/#")) as site:
        site.send("a/1")
        site.reload(taking("b/#"))
        site.send("a/2", "b/1")
        site.restart(0, taking("b/#"))
        until(lambda: site.held() == {"jobs": 2, "past": 2, "sink:copy": 0, "dead:copy": 0}, "kept")
        rows = site.node.subscriber(("out", 1))
        equal(take(site.node.subscriber(("$replay/past/earliest/b/#", 1)))[1], "b/1")
        check("a/1" in site.ctl("history", "a/#", "--stream", "past"), "the old message")
        new, old = (site.node.subscriber((f"$share/jobs/{level}/#", 1)) for level in "ba")
        equal([take(new)[0], take(old)[0]], ["b/1", "a/1"])
        site.node.client().send(publish("a/3", "a/3"), publish("b/2", "b/2"))
        equal([take(new)[1], take(rows)[1]], ["b/2"] * 2)
        for worker, level in ((new, "b"), (old, "a")):
            worker.exchange(unsubscribe(2, f"$share/jobs/{level}/#"), b"\xb0\4\0\2\0\0")
        check("partitions cannot be changed" in site.reload_one(
            0, table("stream", name="past", filter="b/#", partitions=2), fails=True), "the key")
        site.reload("")
        check({"jobs", "past"} < {*site.held()}, "a file deletes no messages")


@OWN
def test_route_and_trace_follow_a_changed_filter():
    def taking(topics):
        return keeping(filter=topics) + table("sink", name="hook", filter=topics,
                                              url="http://127.0.0.1:1/")

    def route(topic):
        found = site.ask("route", topic=topic)["receivers"]
        return [(one["group"], one["client"], one["filter"])
                for one in found if one["client"] in ("", "worker")]

    with SetUpSite(1, taking("a/#")) as site:
        site.reload(taking("b/#"))
        for restarts in (False, True):
            if restarts:
                site.restart(0, taking("b/#"))
            worker = site.node.subscriber(("$share/jobs/b/#", 1), name="worker")
            equal(route("a/1"), [], "the old filter")
            equal(route("b/1"), [("jobs", "", "b/#"), ("jobs", "worker", "b/#"),
                                 ("past", "", "b/#"), ("sink:hook", "", "b/#")])
            with traced(site.data(0), "topic", "#") as trace:
                site.node.client().send(publish("a/1", "", 1, 1), publish("b/1", "", 1, 2))
                trace.tells("dropped", "nobody has subscribed", topic="a/1")
                for one in ("$share/jobs", "$stream/past", "$share/sink:hook"):
                    trace.tells("queued", one + "/b/#", topic="b/1")
            site.ctl("peek", "$share/jobs/b/#")
            site.ctl("purge", "$share/jobs/b/#", "--yes")
            worker.close()


@OWN
def test_workers_follow_changes_of_the_filter():
    with SetUpSite(1, keeping() + "[mqtt]\nallow_anonymous = true\n") as site:
        early = site.node.subscriber(("$share/jobs/b/#", 1))
        check("group of their own" in site.ctl("declare", "jobs", "b/#", fails=True), "too early")
        early.close()
        until(lambda: run("ctl", "--data", site.data(0), "declare", "jobs", "b/#")[0] == 0, "b/#")
        site.ctl("role", "set", "b", "allow subscribe b/#")
        narrow = site.node.subscriber(("$share/jobs/b/#", 1), user_name="bob",
                                      password=site.add("user", "bob", "--roles", "b"))
        site.send("b/0")
        equal(take(narrow)[0], "b/0")
        check("allowed" in site.ctl("may", "bob", "subscribe", "$share/jobs/b/#"), "the same right")
        check("its workers" in site.ctl("undeclare", "jobs", "--yes", fails=True), "no group")
        narrow.exchange(unsubscribe(2, "$share/jobs/b/#"), b"\xb0\4\0\2\0\0")
        for widens in (False, True):
            if widens:
                site.apply(keeping(filter="+/#"))
            both = [site.node.subscriber((one, 1), version=4, name=one, clean=False)
                    for one in ("$share/jobs/b/#", "$stream/past")]
        for number in "12":
            site.send(f"b/{number}", f"a/{number}")
            equal([take(one)[1] for one in both], [f"b/{number}", f"a/{number}"], "each once")


@slow
@OWN
def test_a_conflict_skips_one_definition():
    with SetUpSite(3, keeping(max_age_s=100)) as site:
        site.ctl("stream", "set", "past", "--max-age-s", "300")
        said = site.reload_one(0, keeping(max_age_s=200) + user("bob", "secret"), fails=True)
        check("stream past" in said and "max_age_s" in said and "ctl apply" in said, said)
        equal([site.exported()[kind][0]["max_age_s"] for kind in ("queue", "stream")], [200, 300])
        site.node.client("bob", user_name="bob", password="secret")
        until(lambda: "max_age_s" in site.problems("file_conflicts"), "the problem", 40)
        site.ctl("apply", site.config(0))
        site.reload(keeping(max_age_s=200))
        until(lambda: not site.problems("file_conflicts"), "its end", 60)
        site.ctl("undeclare", "jobs", "--yes")
        site.restart(1, keeping(max_age_s=200))
        ctl(site.data(1), "reload")
        check("queue" not in site.exported(), "the queue stays deleted")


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


@OWN
def test_names_that_leave_the_files_get_no_right_back():
    secret, entry = make_token("shop", "read", "--tenant", "shop")
    with SetUpSite(1, "[tenant.shop]\n", [entry]) as site:
        def statuses():
            return [site.api.answer("GET", "clients", one)[0] for one in (secret, stored)]

        stored, old = site.add("token", "stored", "--tenant", "shop"), site.add("user", "bob")
        site.reload_one(0, "[tenant.shop]\n" + user("bob", "new"))
        equal(statuses(), [200, 200])
        site.restart(0, "")
        ctl(site.data(0), "reload")
        check(site.node.socket().ask(connect("bob", user_name="bob", password=old)).reason,
              "the stored user that the file had hidden")
        site.reload_one(0, "[tenant.shop]\n" + user("bob", "new"))
        site.node.client("bob", user_name="bob", password="new")
        equal(statuses(), [401, 401])


if __name__ == "__main__":
    raise SystemExit(main(globals()))
