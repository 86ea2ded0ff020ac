"""A client's story across a pause of its node, and its certificate. More is in
tests/scripts/operators."""
import signal
import time

from tests.wire.admin.api_site import Site
from tests.wire.admin.served import with_client_certificates
from tests.wire.harness import OWN, folder, main, slow
from tools.testbed import elapse, equal, until
from tools.testbed.packets import publish
from tools.testbed.processes import freeze


def wait_for_events(site, count, **name):
    def story():
        found = site.ask("client", **name)["story"]
        return len(found) == count and found
    return until(story, f"{count} events")


@slow
@OWN
def test_a_story_outlasts_a_pause_of_its_node_but_not_its_tenant():
    with Site(3) as site:
        site.ctl("tenant", "add", "shop")
        login = {"user_name": "shop/bob", "password": site.add("user", "shop/bob")}
        name, node = {"tenant": "shop", "id": "meter"}, site.nodes[1]
        client = node.client("meter", **login)
        wait_for_events(site, 1, **name)
        freeze(node.process.pid)
        elapse(5)  # longer than its epoch lasts
        node.process.send_signal(signal.SIGCONT)
        equal(client.next().type, 14, "DISCONNECT")
        until(lambda: len(node.logged("Skald listens on")) == 2, "its next epoch")
        equal(wait_for_events(site, 2, **name)[0]["event"], "disconnected")
        site.nodes[0].client("other", **login).ask(publish("secret", b"", 1, 1))
        site.ctl("user", "delete", "shop/bob")
        site.ctl("tenant", "delete", "shop", "--yes")
        site.ctl("tenant", "add", "shop")
        equal(site.ask("clients", tenant="shop", contains="e")["clients"], [])
        equal(site.ask("topics", tenant="shop")["topics"], [])


@OWN
def test_the_certificate_of_a_client():
    with folder() as place, with_client_certificates(place) as broker:
        (shown,) = broker.ask("client", id="secure")["certificate"]
        equal((shown["subject"], shown["issuer"]), ("CN=Zähler 7", "CN=authority"))
        equal(round((shown["ends_ms"] / 1000 - time.time()) / 86400), 10)


if __name__ == "__main__":
    raise SystemExit(main(globals()))
