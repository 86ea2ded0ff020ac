"""A client's story, its counters and its certificate, and the search for parts of ids."""
import signal
import time

from tests.wire.admin.api_site import Site
from tests.wire.admin.served import refuse, with_client_certificates
from tests.wire.harness import OWN, folder, main, slow
from tests.wire.messages import leave
from tools.testbed import check, elapse, equal, until
from tools.testbed.packets import prop, publish


def wait_for_events(site, count, **name):
    def story():
        found = site.ask("client", **name)["story"]
        return len(found) == count and found
    return until(story, f"{count} events")


@slow
@OWN
def test_a_clean_session_has_a_story_from_all_nodes():
    with Site(3, "[tenant.shop]\n") as site:
        login = {"user_name": "shop/bob", "password": site.add("user", "shop/bob")}
        name = {"tenant": "shop", "id": "meter-17"}
        first = site.nodes[0].subscriber("echo", name="meter-17", **login)
        first.send(publish("echo", b"x" * 1000) * 3)
        equal([first.next().topic for _ in range(3)], ["echo"] * 3)
        counts = site.ask("client", **name)["client"][0]["counts"]
        equal([counts[key] for key in ("received", "sent")], [3, 3])
        check(3000 < counts["received_bytes"] < 3200 and 3000 < counts["sent_bytes"] < 3200, counts)
        first.reset()
        wait_for_events(site, 2, **name)
        second = site.nodes[1].client("meter-17", **login)
        wait_for_events(site, 3, **name)
        leave(second)
        wait_for_events(site, 4, **name)
        for _ in range(3):
            refuse(site.nodes[2], "meter-17", "shop/bob")
        story = wait_for_events(site, 5, **name)
        nodes = {one["id"]: one["name"] for one in site.ask("status")["nodes"]}
        equal([(one["event"], one["reason"], nodes[one["node"]], one["times"]) for one in story],
              [("refused", "bad_credentials", "node3", 3), ("disconnected", "normal", "node2", 1),
               ("connected", "", "node2", 1), ("disconnected", "tcp_closed", "node1", 1),
               ("connected", "", "node1", 1)])
        equal(story[3]["counts"], counts)
        for one in story:
            check(one["address"].startswith("127.0.0.1:") and one["user"].endswith("bob")
                  and abs(one["at_ms"] / 1000 - time.time()) < 600, one)
        check("bad_credentials" in site.ctl("client", "meter-17", "--tenant", "shop"), "ctl")
        equal(site.ask("client", id="meter-17")["story"], [], "another tenant")
        refuse(site.node, "meter-17", "ghost/bob")
        equal(site.ask("client", tenant="ghost", id="meter-17")["story"], [], "an unknown tenant")


@slow
@OWN
def test_a_story_outlasts_a_pause_of_its_node_but_not_its_tenant():
    with Site(3) as site:
        site.ctl("tenant", "add", "shop")
        login = {"user_name": "shop/bob", "password": site.add("user", "shop/bob")}
        name, node = {"tenant": "shop", "id": "meter"}, site.nodes[1]
        client = node.client("meter", **login)
        wait_for_events(site, 1, **name)
        node.process.send_signal(signal.SIGSTOP)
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


@slow
@OWN
def test_a_search_finds_parts_of_ids_page_by_page():
    with Site(3) as site:
        site.nodes[0].client("a-17-here")
        site.nodes[0].client("other")
        site.nodes[1].client("b-17-away", properties=prop(0x11, 3600)).close()
        for node in site.nodes:
            node.client("c-17-gone").close()
        until(lambda: len(site.ask("clients", state="connected")["clients"]) == 2, "they have left")
        rows, more = [], True
        while more:
            page = site.ask("clients", contains="-17-", limit=1,
                            after_id=rows[-1]["name"]["id"] if rows else "")
            rows, more = rows + page["clients"], page["more"]
        equal([(one["name"]["id"], one["connected"], one["persistent"]) for one in rows],
              [("a-17-here", True, False), ("b-17-away", False, True), ("c-17-gone", False, False)])
        check("no session" in site.ctl("clients", "--contains", "gone"), "ctl")
        equal(site.ask("clients", contains="17", tenant="other")["clients"], [])
        equal(len(site.ask("clients")["clients"]), 3, "a plain list has only sessions")


@OWN
def test_stories_can_be_switched_off():
    with Site(1, "story_bytes = 0\n") as site:
        site.node.client("a").close()
        until(lambda: "no such client" in site.ctl("client", "a"), "it is forgotten")


@OWN
def test_the_certificate_of_a_client():
    with folder() as place, with_client_certificates(place) as broker:
        (shown,) = broker.ask("client", id="secure")["certificate"]
        equal((shown["subject"], shown["issuer"]), ("CN=Zähler 7", "CN=authority"))
        equal(round((shown["ends_ms"] / 1000 - time.time()) / 86400), 10)


if __name__ == "__main__":
    raise SystemExit(main(globals()))
