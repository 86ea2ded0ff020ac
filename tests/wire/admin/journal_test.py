"""The journal, and the log lines of those who read or are refused (docs/guides/monitoring.md)."""
import contextlib
import re
import socket
import ssl
import sys

from tests.wire.admin.api_site import Site
from tests.wire.admin.problem_scenes import metric
from tests.wire.certificates import Authority
from tests.wire.harness import OWN, folder, main, slow
from tools.testbed import check, ctl, equal, until


def await_entries(data, *patterns):
    for pattern in patterns:
        until(lambda: re.search(pattern, ctl(data, "journal", "--since", "12h")), pattern, 60)
    return ctl(data, "journal")


@OWN
def test_who_has_changed_read_and_tried_what():
    with Site(1) as site:
        site.ctl("tenant", "add", "red")
        secret, red = site.add("user", "red/ann"), site.add("token", "red", "--tenant", "red")
        site.ctl("declare", "jobs", "jobs")
        for _ in range(3):
            equal(site.api.call("GET", "status", "guessed-token")[0], 401)
            equal(site.api.call("POST", "publish", site.tokens["operate"], topic="jobs",
                                payload="private words", qos=1)[0], 200)
        for operation in ("journal", "timeline"):
            equal(site.api.call("GET", operation, red)[0], 403, "a tenant's token")
        site.ctl("peek", "jobs")
        site.ctl("retained", "#")
        site.ctl("backup", f"{site.folder.name}/copy")
        told = ("401", '403 for /api/journal by the token "red"', "peek.*jobs.* by ",
                "retained.* by ", "backup.* by ", "user.*ann.* by ")
        for pattern in told:
            site.node.wait_for_log(pattern)
        site.stop()
        site.start_all()
        text = await_entries(site.data(0), *told, 'publish by the token "operate".* times',
                             "stops serving\n.*has started")
        check(not re.search(f"{re.escape(secret)}|guessed-token|private words", text), text)
        for listing in ("streams", "tenants", "usage"):
            check("journal" not in site.ctl("--json", listing), f"{listing} shows the journal")
        site.ctl("history", "#", "--tenant", "$journal", fails=True)


@slow
@OWN
def test_it_tells_of_a_node_that_has_died():
    with Site(3) as site:
        leader = int(re.search(r"retain .*?node(\d)", site.ctl("ranges"))[1]) - 1
        witness, name = site.data(leader - 1), f"node{leader + 1}"
        ctl(site.data(leader), "declare", "jobs", "jobs")
        await_entries(witness, "declare")
        site.kill(leader)
        await_entries(witness, f"{name} +command +declare", f'error node_silent "{name}"',
                      "election .*retain")
        check(any(node and node.logged("election") for node in site.nodes), "a log line")
        elections = 0
        for site.api in site.apis[:leader] + site.apis[leader + 1:]:
            elections += metric(site, "skald_store_elections_total")
        check(elections > 0, "the metric")


@OWN
def test_a_handshake_that_the_client_breaks_off_is_logged():
    with folder() as place:
        certificate, key = Authority(place).sign("localhost")
        with Site(1, f'[[listener]]\nport = 0\nprotocol = "tls"\n'
                     f'certificate_file = "{certificate}"\nkey_file = "{key}"\n') as site:
            hello = ssl.MemoryBIO()
            with contextlib.suppress(ssl.SSLWantReadError):
                ssl.create_default_context().wrap_bio(ssl.MemoryBIO(), hello, False,
                                                      "localhost").do_handshake()
            with socket.create_connection(("127.0.0.1", site.node.ports["MQTT over TLS"])) as link:
                link.sendall(hello.read())
                link.recv(1)
            site.node.wait_for_log("notice .*127.0.0.1.*handshake")


if __name__ == "__main__":
    sys.exit(main(globals()))
