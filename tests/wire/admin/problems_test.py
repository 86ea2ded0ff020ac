"""The list of problems (docs/guides/monitoring.md)."""
import concurrent.futures
import json
import os
import pathlib
import re
import sys
import time
import traceback

from tests.wire.admin import problem_scenes
from tests.wire.admin.api_site import Site
from tests.wire.admin.problem_scenes import Witness, metric, send
from tests.wire.harness import OWN, Skip, main, memory, on_one_and_three, slow
from tools.testbed import ROOT, check, equal, run, until
from tools.testbed.packets import puback


def kinds_in_scripts():
    """Those that a case lists, if it shows an empty list later."""
    kinds = set()
    for file in pathlib.Path(ROOT, "tests/scripts/problems").glob("*.txt"):
        for case in file.read_text().split("\ncase "):
            before = case.rpartition("    No known problems.")[0]
            kinds.update(re.findall(r'^    (?:error|warning) (\w+) "', before, re.M))
    return kinds


@slow
@OWN
@memory(100)
def test_each_kind_comes_and_goes_with_its_cause():
    """SCENE=WORD runs only some of the scenes."""
    def play(scene):
        began = time.monotonic()
        try:
            scene()
        except Skip:
            raise
        except Exception:  # noqa: BLE001: the other scenes go on
            return f"{scene.__name__}: {traceback.format_exc(limit=3)}"
        print(f"{scene.__name__} took {time.monotonic() - began:.0f} s", flush=True)
        return ""
    scenes = [scene for name, scene in vars(problem_scenes).items()
              if name.startswith("scene_") and os.environ.get("SCENE", "") in name]
    with concurrent.futures.ThreadPoolExecutor(8) as threads:
        failures = "".join(threads.map(play, scenes))
    check(not failures, failures)
    with Site(1) as site:
        kinds = {one["kind"] for one in site.ask("explain")["kinds"]}
    lacking = kinds - Witness.shown - kinds_in_scripts()
    # The first takes a quarter of an hour; tests/mqtt/operations/problems has it in virtual time.
    # The second needs wrong records with right checksums; tests/sim/cases/damage_cases.cc makes
    # them.
    check("SCENE" in os.environ or lacking == {"budget_fills_up", "replicas_differ"},
          f"never provoked: {lacking}")


@OWN
def test_the_reference_has_each_kind():
    """UPDATE_GOLDEN=1 writes its entries anew."""
    page = pathlib.Path(ROOT, "docs/reference/problems.md")
    with Site(1) as site:
        wanted = page.read_text().partition("### ")[0] + site.ctl("explain")
    if "UPDATE_GOLDEN" in os.environ:
        page.write_text(wanted)
    check(page.read_text() == wanted, f"{page} differs from `skald ctl explain`")


@on_one_and_three
def test_a_problem_shows_everywhere_until_it_is_muted(count):
    with Site(count, 'tenant = "ops"\npublic_metrics = true\n') as site:
        def login(name):
            return {"user_name": name, "password": site.add("user", name)}
        for name in ("red", "blue", "ops"):
            site.ctl("tenant", "add", name)
        tokens = {name: site.add("token", name, "--tenant", name, "--role", "operate")
                  for name in ("red", "blue")}
        pager = site.nodes[-1].subscriber(("$SYS/brokers/cluster/problems/error/#", 1),
                                          **login("ops/pager"))
        equal(site.ctl("problems"), "No known problems.\n")
        site.ctl("declare", "jobs", "jobs", "--tenant", "red", "--max-bytes", "100000",
                 "--when-full", "drop_oldest")
        writer = site.node.client(**login("red/writer"))
        for _ in range(10):
            send(writer, "jobs", bytes(30_000))

        message = pager.next()
        pager.send(puback(message.packet_id))
        equal([json.loads(message.payload)[key] for key in ("state", "kind", "tenant", "subject")],
              ["firing", "messages_dropped", "red", "jobs"], "the message")
        line = 'error messages_dropped "jobs" (tenant red)'
        for node in site.nodes:
            node.wait_for_log('problem: error messages_dropped "jobs"')
        code, out, _ = run("ctl", "--data", site.data(-1), "problems")
        check(code == 1 and out.startswith(line) and "problems.md#messages_dropped" in out, out)
        check(line in site.ctl("status").splitlines()[0] and line in site.ctl("health"), "status")
        gauge = 'skald_problem{kind="messages_dropped",severity="error"}'
        equal(metric(site, gauge), 1, gauge)
        for name, wanted in (("red", {"red"}), ("blue", set())):
            own = site.api.answer("GET", "problems", tokens[name])[1]["problems"]
            equal({one["tenant"] for one in own}, wanted, f"the list of {name}")
        equal(site.api.answer("POST", "mute", tokens["red"], kind="messages_dropped")[0], 403)

        site.ctl("mute", "messages_dropped", "jobs", "--for", "4s")
        until(lambda: metric(site, gauge) == 0, "it is muted")
        check('muted messages_dropped "jobs"' in site.ctl("problems"), "it is still listed")
        equal(json.loads(pager.next().payload)["state"], "firing", "after the mute")


if __name__ == "__main__":
    sys.exit(main(globals()))
