"""What a permitted request may cost: set-ups of many megabytes, long bodies and kept connections.
See also greatest_test.py and tests/scripts/api/bounds.txt."""
import concurrent.futures
import contextlib
import json
import os
import signal

from tests.wire.admin.api_site import Site, remote
from tests.wire.admin.served import send
from tests.wire.harness import OWN, main, slow
from tools.testbed import check, equal, write_file
from tools.testbed.processes import freeze


@slow
@OWN
def test_the_tokens_of_a_tenant_cannot_take_export_from_the_operator():
    with Site(1) as site, concurrent.futures.ThreadPoolExecutor(4) as pool:
        site.ctl("tenant", "add", "shop")
        own = site.add("token", "own", "--role", "operate", "--tenant", "shop")

        def ask(operation, name, size, token=own, **more):
            answer = site.api.call("POST", operation, token, name=name, **more,
                                   filter=f"{name}/".ljust(size, "\\"))[1]
            return answer.get("error", {}).get("message", "done")

        equal(ask("stream-add", "short", 10), "done")
        answers = list(pool.map(lambda i: ask("declare", f"q{i}", 4096), range(1400)))
        full = answers[-1]
        check("32 MiB" in full and 1300 < answers.count("done") < 1350, answers.count("done"))
        equal([ask("stream-add", "long", 4096), ask("stream-set", "short", 4096)], [full, full])
        equal(ask("declare", "q0", 4096, prefetch=5), "done", "a change that needs no room")
        equal(ask("declare", "ours", 4096, site.tokens["operate"], tenant="shop"), "done")
        exported = site.ask("export", "read")["toml"]
        check(len(exported) > 10_000_000, "more than a reader may send beyond the set-up")
        status, answer = site.api.call("POST", "diff", site.tokens["read"], toml=exported)
        equal((status, answer.get("differences", answer)), (200, []))
        for name in ("q0", "q1", "q2", "q3", "q4", "q5", "q6", "q7"):
            equal(site.api.call("POST", "undeclare", own, name=name, yes=True)[0], 200)
        equal(ask("stream-add", "long", 4096), "done")


def applied(site, toml):
    while True:
        status, answer = site.api.call("POST", "apply", site.tokens["operate"], toml=toml)
        equal(status, 200, str(answer)[:300])
        if not answer["more"]:
            return site.ask("export")["toml"]


@slow
@OWN
def test_diff_and_apply_take_an_export_of_megabytes():
    with Site(1) as site, Site(1) as empty:
        site.ctl("tenant", "add", "shop")
        token = site.add("token", "own", "--role", "operate", "--tenant", "shop")
        for number in range(300):
            odd = "%&\"'\u00e4\U0001f600" + "\\" * 4000  # each needs an escape
            status, answer = site.api.call("POST", "declare", token, name=f"q{number}",
                                           filter=f"{number}/{odd}")
            equal(status, 200, str(answer)[:300])
        exported = site.ask("export", "read")["toml"]
        check(len(exported) > 2_000_000 and site.ctl("export") == exported, "both ways agree")
        file = os.path.join(site.data(0), "set-up.toml")
        write_file(file, exported)
        equal(site.ctl("diff", file), "no change\n")
        equal(site.ctl("apply", file), "no change\n")
        equal(remote(site, "read", "diff", file), "no change\n")
        status, answer = empty.api.call("POST", "diff", empty.tokens["read"], toml=exported)
        equal((status, len(answer["differences"])), (200, 301))
        check(applied(empty, exported) == exported, "another cluster gets the same set-up")


@OWN
def test_a_long_body_needs_a_set_up_and_leaves_room_for_another_role():
    def head(operation, token, size=2 << 20):
        return (f"POST /api/{operation} HTTP/1.1\r\nAuthorization: Bearer {token}\r\n"
                f"Expect: 100-continue\r\nContent-Length: {size}\r\n\r\n").encode()

    with Site(1) as site:
        reader, operator = site.tokens["read"], site.tokens["operate"]
        own = site.add("token", "own", "--role", "operate", "--tenant", "default")
        for request, status in ((head("apply", reader), b"413"), (head("diff", own), b"413"),
                                (head("publish", operator), b"413"), (head("diff", "x"), b"401"),
                                (head("diff", reader, 9 << 20), b"413"),
                                (head("diff", operator, 1 << 30), b"413")):
            equal(send(site.api.admin, request)[9:12], status, request)
        slow_reader = site.api.link()
        slow_reader.send(head("diff", reader))
        check(b"100 Continue" in slow_reader.sock.recv(100), "the first has the place of its role")
        for token in (reader, site.tokens["watch"]):
            check(b" 429 " in send(site.api.admin, head("diff", token)), "the second waits")
        equal(site.api.call("POST", "apply", operator, toml="#" * (2 << 20))[0], 200)
        slow_reader.close()
        for body, words in (({"toml": "a = [" + "1," * 1_100_000 + "]"}, "1048576 keys and values"),
                            ({"toml": "", "file": [1] * 600_000}, "524288 values")):
            answer = site.api.call("POST", "diff", operator, **body)[1]
            check(words in json.dumps(answer), answer)


@OWN
def test_no_lesser_role_takes_all_kept_connections():
    with Site(1) as site, contextlib.ExitStack() as links:
        def is_kept(token):
            link = links.enter_context(contextlib.closing(site.api.link()))
            link.request("GET", "/api/nothing", headers={"Authorization": f"Bearer {token}"})
            with link.getresponse() as answer:
                answer.read()
                return answer.headers["Connection"] == "keep-alive"

        others = [site.add("token", role, "--role", role) for role in ("publish", "send")]
        for token in (site.tokens["read"], site.tokens["watch"], *others):
            while is_kept(token):
                pass
            check(is_kept(site.tokens["operate"]), "the operator has a place")


@slow
@OWN
def test_no_reader_or_tenant_holds_up_the_operator_while_a_node_is_frozen():
    """Each of these requests waits for the frozen node. None may take the place of a change."""
    with Site(3) as site, concurrent.futures.ThreadPoolExecutor(32) as pool:
        own = site.add("token", "own", "--role", "operate", "--tenant", "default")
        site.ctl("declare", "jobs", "jobs")
        freeze(site.nodes[0].pid)
        try:
            flood = [pool.submit(site.api.call, "POST", *one, **more) for one, more in (
                (("diff", site.tokens["read"]), {"toml": ""}),
                (("declare", own), {"name": "jobs", "filter": "other", "dry_run": True})) * 16]
            while not all(one.done() for one in flood):
                answer = site.api.call("POST", "sink-remove", site.tokens["operate"], name="none")
                check("about the set-up" not in json.dumps(answer), answer)
        finally:
            os.kill(site.nodes[0].pid, signal.SIGCONT)


if __name__ == "__main__":
    raise SystemExit(main(globals()))
