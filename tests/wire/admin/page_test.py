"""The page for operators in a real browser: every view, by keyboard only, on a screen and a phone.

SKALD_PICTURES=DIR keeps a picture of each view there.
"""
import json

from tests.wire.admin.api_site import Site
from tests.wire.admin.chromium import Chromium
from tests.wire.admin.page_steps import HOSTILE, keep, log_in, stays_at_home, submit
from tests.wire.admin.served import Served
from tests.wire.certificates import Authority
from tests.wire.harness import OWN, folder, main, slow
from tools.testbed import check, elapse, equal, free_ports, until
from tools.testbed.packets import prop, puback, publish
from tools.testbed.roamers import Roamers


def fill(broker):
    """Clients, sessions and messages to look at."""
    for name in ("dashboard", "sensor-kitchen", "sensor-cellar", HOSTILE):
        broker.subscriber(("home/+/temperature", 1), (f"{name[:6]}/#", 0), name=name)
    away = broker.client("pager", properties=prop(0x11, 3600)).subscribe(("alarm/#", 1))
    away.close()
    until(lambda: not broker.ask("client", id="pager")["client"][0]["connected"], "it is away")
    equal(broker.command("declare", name="alarms", filter="alarm/#")[0], 200)
    publisher = broker.client("meter")
    for topic, text, retain in (("home/kitchen/temperature", "21.5 °C", True),
                                ("home/cellar/temperature", HOSTILE, True),
                                ("alarm/smoke", "kitchen: smoke", False)):
        publisher.send(publish(topic, text.encode(), 1, 1, retain=retain))
        until(lambda: publisher.next().type == 4, "its ack")
    return publisher


def tab_to(page, condition, most=60):
    """Presses Tab until the focused element fits."""
    for _ in range(most):
        page.press("Tab")
        if page.run(f"Boolean(({condition})(document.activeElement))"):
            return
    check(False, f"the keyboard does not reach {condition}")


def views(page, publisher, name):
    """Visits all of them, and looks for what they have to show."""
    page.until("document.querySelector('canvas')")
    page.until("!document.body.innerText.includes('–/s')")
    keep(page, f"{name}-overview")
    page.run("location.hash = '#/clients'")
    page.until("document.body.innerText.includes('sensor-kitchen')")
    check(HOSTILE in page.text(), "a hostile client id is text")
    keep(page, f"{name}-clients")
    page.run("document.querySelector('#state').value = 'away'; "
             "document.querySelector('#sort').value = 'queue'; "
             "document.querySelector('.filters button').click()")
    page.until("document.querySelectorAll('tbody tr').length === 1")
    page.run("location.hash = '#/client?tenant=default&id=meter'")
    page.until("document.body.innerText.includes('Listener')")
    page.run("document.querySelector('.heading button').click()")
    until(lambda: publisher.send(publish(f"traced/{name}")) and f"traced/{name}" in page.text(),
          "a line of the trace")
    keep(page, f"{name}-trace")
    page.run("location.hash = '#/client?tenant=default&id=pager'")
    page.until("document.body.innerText.includes('kitchen: smoke')")
    check("Away since" in page.text() and "connection broke" in page.text(), "since when, and why")
    keep(page, f"{name}-client")
    page.run("location.hash = '#/flows'")
    page.until("document.body.innerText.includes('0/s')")
    keep(page, f"{name}-flows")
    page.run("document.querySelector('tbody a').click()")
    page.until("document.body.innerText.includes('kitchen: smoke')")
    keep(page, f"{name}-queue")
    page.run("location.hash = '#/usage'")
    page.until("['stored memory', 'pager'].every((one) => document.body.innerText.includes(one))")
    keep(page, f"{name}-usage")
    page.run("location.hash = '#/ranges'")
    page.until("document.querySelector('.keys button')")
    page.run("document.querySelectorAll('.keys button')[3].click()")
    page.until("document.querySelector('.card')")
    keep(page, f"{name}-ranges")
    page.run("location.hash = '#/topics?topic=home%2Fkitchen%2Ftemperature'")
    page.until("document.body.innerText.includes('sensor-kitchen')")
    page.until("document.querySelector('.heading button')")
    page.run("document.querySelector('.heading button').click()")
    page.until("document.body.innerText.includes('No message yet')")

    def live():
        publisher.send(publish("home/kitchen/temperature", "22.0 °C".encode(), 0))
        return page.run("document.querySelector('[aria-label=\"Live messages\"]')"
                        "?.innerText.includes('22.0 °C')")
    until(live, "a live message")
    keep(page, f"{name}-topic")
    wide = page.run("document.documentElement.scrollWidth - document.documentElement.clientWidth")
    equal(wide, 0, f"{name}: the page is wider than the screen")


@OWN
def test_views_on_a_screen_and_a_phone():
    with Served() as broker, Chromium() as page:
        publisher = fill(broker)
        page.visit(broker.url())
        page.until("document.activeElement?.id === 'token'")
        keep(page, "login")
        log_in(page, broker, broker.token)
        for width, dark in ((1400, False), (1400, True), (400, False), (400, True)):
            page.size(width, 900, dark)
            page.run("location.hash = '#/'")
            page.until("document.querySelector('.tiles')")
            views(page, publisher, f"{width}{'-dark' if dark else ''}")
        equal(page.complaints(), [], "errors of the page")
        equal(page.run("document.title"), "Skald")
        stays_at_home(page, broker)


@OWN
def test_the_overview_knows_the_time_before_it_was_opened():
    with Served() as broker, Chromium() as page:
        until(lambda: broker.ask("stats")["nodes"], "a first reading")
        small = broker.client(properties=prop(0x27, 100)).subscribe("a")
        small.send(publish("a", b"x" * 200) * 7)
        until(lambda: len(broker.ask("stats", history="true")["nodes"]) > 2, "readings", 60)
        log_in(page, broker, broker.token)
        check("Dropped\n7\n" in page.text(), page.text())
        check(page.run("Chart.getChart(document.querySelectorAll('canvas')[2])"
                       ".data.datasets[0].data.some((point) => point.y > 0)"), "drops in the chart")


@OWN
def test_a_command_is_sent_cancelled_and_answered():
    def send(payload):
        for name, value in (("topic", "alarm/test"), ("payload", payload), ("response", "done")):
            page.run(f"document.querySelector('#send-{name}').value = {value!r}")
        page.run("document.querySelector('.receipts form button').click()")

    def shows(text):
        page.until(f"document.querySelector('.receipts').innerText.includes({text!r})")

    with Served() as broker, Chromium() as page:
        fill(broker)
        log_in(page, broker, broker.token)
        page.run("location.hash = '#/client?tenant=default&id=pager'")
        page.until("document.querySelector('#send-topic')")
        send("first")
        shows("queued")
        page.run("document.querySelector('.receipts tbody button').click()")
        shows("cancelled")
        pager = broker.client("pager", clean=False, properties=prop(0x11, 3600))
        pager.next()
        send("second")
        message = pager.next()
        equal(message.payload, b"second")
        pager.send(puback(message.packet_id), publish("done", HOSTILE))
        shows("acknowledged")
        shows(HOSTILE)
        keep(page, "receipts")
        equal(page.complaints(), [], "errors of the page")


def grown(status, count):
    """A single node's status, with nine nodes, an edge node, `count` inbox ranges and one move."""
    ids = [f"{number:016x}" for number in range(1, 11)]
    nodes = [{**status["nodes"][0], "id": one, "name": f"node{at}", "connected": True,
              "edge": at == 9} for at, one in enumerate(ids)]
    ranges = []
    for at, store in enumerate(["inbox"] * count + ["dist", "retain"]):
        voters = [ids[(at + step) % 9] for step in range(3)]
        ranges.append({**status["ranges"][0], "store": store, "id": f"{at:016x}", "voters": voters,
                       "leader": voters[0], "stored_bytes": 120 << 20,
                       "learners": [] if store == "inbox" else sorted(set(ids) - set(voters))})
    ranges[0].update(learners=[ids[5]], incoming=[ids[5]], outgoing=[ids[0]])
    return {**status, "self": ids[0], "nodes": nodes, "ranges": ranges}


@OWN
def test_sizes_and_moves_of_many_ranges():
    with Served() as broker, Chromium() as page:
        log_in(page, broker, broker.token)
        page.run("const real = fetch; fetch = async (path, options) => path === 'api/status' "
                 "&& window.mock ? Response.json(mock) : real(path, options)")
        for count, width, held in ((18, 1400, "6 copies, 720 MiB"), (64, 1400, "22 copies"),
                                   (64, 400, "22 copies")):
            page.size(width)
            page.run(f"window.mock = {json.dumps(grown(broker.ask('status'), count))}")
            for view, text in (("nodes", "Listeners"), ("ranges", f"node0\n{held}")):
                page.run(f"location.hash = '#/{view}'")
                page.until(f"document.body.innerText.includes({text!r})")
                check("node9 (edge)" in page.text(), f"{view} does not mark the edge node")
            for text in ("120 MiB", "range 1 from node0 to node5", "leads, is about to lose",
                         "has a copy, is about to get"):
                check(text in page.text(), f"the picture lacks {text}")
            check(page.run("document.documentElement.scrollWidth") <= width, "the page is wide")
            box = "document.querySelector('.many .scroll')"
            left = page.run(f"{box}.scrollLeft = 500; {box}.scrollLeft")
            page.run("document.querySelector('.many button').click()")
            equal(page.run(f"{box}.scrollLeft"), left, "the scroll position after a redraw")
            keep(page, f"{width}-{count}-ranges")
        equal(page.complaints(), [], "errors of the page")


@OWN
def test_by_keyboard_alone():
    with Served() as broker, Chromium() as page:
        fill(broker)
        log_in(page, broker, broker.token)
        tab_to(page, "(e) => e.textContent === 'Clients' && e.closest('nav')")
        page.press("Enter")
        page.until("document.querySelector('#prefix')")
        tab_to(page, "(e) => e.id === 'prefix'")
        page.write("sensor-c")
        page.press("Enter")
        page.until("document.querySelectorAll('tbody tr').length === 1")
        tab_to(page, "(e) => e.textContent === 'sensor-cellar'")
        page.press("Enter")
        page.until("document.querySelector('.facts')")
        tab_to(page, "(e) => e.textContent === 'Disconnect'")
        page.press("Enter")
        page.until("document.querySelector('dialog').open")
        keep(page, "dialog")
        tab_to(page, "(e) => e.textContent === 'Disconnect' && e.closest('dialog')")
        page.press("Enter")
        until(lambda: not broker.ask("client", id="sensor-cellar")["client"], "it is disconnected")
        page.run("location.hash = '#/queues?name=alarms'")
        page.until("document.body.innerText.includes('1 waiting')")
        tab_to(page, "(e) => e.textContent === 'Purge'")
        page.press("Enter")
        page.until("document.querySelector('dialog').open")
        tab_to(page, "(e) => e.textContent === 'Purge' && e.closest('dialog')")
        page.press("Enter")
        page.until("document.body.innerText.includes('1 purged')")


@OWN
def test_users_bans_and_nodes():
    bridge = (f'[[bridge]]\nname = "cloud"\naddresses = ["127.0.0.1:{free_ports(1)[0]}"]\n'
              'topics = ["up/# out 1"]\n'
              '[[sink]]\nname = "hook"\nfilter = "out"\nurl = "http://127.0.0.1:1"\n')
    with Served(more=bridge) as broker, Chromium() as page:
        log_in(page, broker, broker.token)
        page.run("location.hash = '#/users?list=roles'")
        submit(page, "Set role", name="sensor", rules="deny publish %u/config\nallow all %u/#")
        page.run("location.hash = '#/users'")
        submit(page, "Add user", "add-user", name="meter-7", roles="sensor")
        keep(page, "secret")
        secret = page.run("document.querySelector('.secret').value")
        page.run("document.querySelector('dialog button').click()")
        page.until("!document.querySelector('.secret')")
        client = broker.client("meter", user_name="meter-7", password=secret)
        client.ask(publish("meter-7/config", "x", 1, 1))
        page.size(400)
        page.run("location.hash = '#/client?tenant=default&id=meter'")
        submit(page, "Ban", "ban", kind="address", reason=HOSTILE)
        client.expect_end(0x98)
        broker.command("tenant-add", name="shop")
        for width in (1400, 400):
            page.size(width)
            for view, text in (("users", "meter-7"), ("users?list=roles", "%u/config"),
                               ("users?list=tenants", "shop"), ("users?list=tokens", "grafana"),
                               ("", "Access denied"), ("users?list=denials", "role sensor: deny"),
                               ("flows", "cloud"), ("flows", "failing"), ("bans", HOSTILE)):
                page.run(f"location.hash = '#/{view}'")
                page.until(f"document.body.innerText.includes({text!r})")
                keep(page, f"{width}-{view.split('=')[-1]}")
                check(page.run("document.documentElement.scrollWidth") <= width, f"{view} is wide")
        submit(page, "Lift")
        client = broker.client("meter", user_name="meter-7", password=secret)
        page.run("location.hash = '#/users'")
        submit(page, "Disable")
        client.expect_end(0x87)
        equal(page.complaints(), [], "errors of the page")


@OWN
def test_an_expired_file_is_a_problem_with_a_reference_and_an_entry_in_the_journal():
    with folder() as place:
        old, _ = Authority(place).sign("old", days=0)
        more = f'[auth]\nhttp_url = "https://localhost"\nhttp_ca_file = "{old}"\n'
        with Served(more=more) as broker, Chromium() as page:
            log_in(page, broker, broker.token)
            page.until("document.querySelector('.problems .bad')?.innerText.includes('expired')")
            check(page.run("document.querySelector('.problems .bad .docs').href")
                  .endswith("/reference/problems/#certificate_expired"), "a link to its place")
            page.run("document.querySelector('.problems .bad a').click()")
            page.until("document.body.innerText.includes('openssl x509')")
            page.run("location.hash = '#/journal?kind=problem'")
            until(lambda: broker.ask("journal", kind="problem")["entries"], "the entry")
            page.run("location.hash = '#/journal'")
            page.until("document.body.innerText.includes('error certificate_expired')")
            equal(page.complaints(), [], "errors of the page")


@slow
@OWN
def test_the_chart_keeps_the_clients_of_a_killed_node():
    sets = "Chart.getChart(document.querySelectorAll('canvas')[1]).data.datasets"
    with Site(3) as site, Roamers(60, [node.port for node in site.nodes]) as fleet, \
            Chromium() as page:
        fleet.wait()
        site.url = lambda: f"http://127.0.0.1:{site.api.admin}/"
        whole_ms = until(lambda: [one["end_ms"] for one in site.ask("timeline")["points"]
                                  if one["clients"] == 60], "a minute has ended", 150)[0]
        elapse(20)  # the finer points of this time will lack the node
        site.kill(0)
        until(lambda: site.ask("journal", kind="problem")["entries"], "it is silent", 60)
        log_in(page, site, site.tokens["read"])
        for span in (3600, 604800):
            page.run(f"location.hash = '#/?span={span}'")
            page.until(f"{sets}[1].data.some((mark) => /node_silent/.test(JSON.stringify(mark)))")
            points = page.run(f"{sets}[0].data")
            equal({one["y"] for one in points if one["ms"] >= whole_ms}, {60}, "clients")
            check(any(one["ms"] <= whole_ms for one in points), "the time before the kill")
        keep(page, "killed")


@OWN
def test_a_node_that_waits_says_for_what():
    """Its seeds are not there."""
    ports = free_ports(2)
    seeds = ", ".join(f'"127.0.0.1:{port}"' for port in ports)
    more = f"[cluster]\nport = {ports[0]}\nseed_endpoints = [{seeds}]\n"
    broker = Served(more=more, wait=False)
    try:
        with Chromium() as page:
            log_in(page, broker, broker.token)
            page.until("document.body.innerText.includes('1 of 2 seeds answers')", 90)  # after 30 s
            keep(page, "waits")
    finally:
        equal(broker.stop(), 0, "exit code of a node that never served")


@OWN
def test_tokens_that_may_not():
    with Served() as broker, Chromium() as page:
        fill(broker)
        page.visit(broker.url())
        page.until("document.activeElement?.id === 'token'")
        page.write("skald_wrong")
        page.press("Enter")
        page.until("document.body.innerText.includes('does not know the token')")
        keep(page, "refused")
        log_in(page, broker, broker.reader_token)
        page.run("location.hash = '#/client?tenant=default&id=dashboard'")
        page.until("document.querySelector('.facts')")
        check("End session" not in page.text(), "a reader sees no commands")
        page.run("location.hash = '#/topics'")
        page.until("document.body.innerText.includes('needs the role watch')")
        page.until("document.body.innerText.includes('home/kitchen/temperature')")
        page.until("document.querySelector('.tree').innerText.includes('temperature')")
        check("21.5" not in page.text() and "Follow" not in page.text(), "and no payloads")


@OWN
def test_the_token_of_a_tenant():
    with Served(more="[tenant.shop]\nTotalConnections = 9\n") as broker, Chromium() as page:
        fill(broker)
        secret = broker.command("user-add", name="shop/bob")[1]["secrets"][0]["secret"]
        till = broker.subscriber("orders", name="till", user_name="shop/bob", password=secret)
        broker.command("declare", tenant="shop", name="jobs", filter="jobs/#")
        log_in(page, broker, broker.token)
        page.run("location.hash = '#/users?list=tokens'")
        submit(page, "Add token", name="own", role="operate", tenant="shop")
        token = page.run("document.querySelector('.secret').value")
        page.run("sessionStorage.clear()")
        log_in(page, broker, token, "table")
        equal(page.run("document.querySelector('nav').innerText").split(),
              ["Overview", "Topics", "Clients", "Flows", "Access"])
        for view, text in (("nodes", "TotalConnections"), ("clients", "shop / till"),
                           ("usage", "Largest holders"),
                           ("flow?kind=queue&name=jobs", "More settings"),
                           ("flows", "shop / jobs"), ("queues?name=jobs", "Purge"),
                           ("topics?topic=orders", "shop / till"), ("bans", "Nobody is banned"),
                           ("users?list=tokens", "shop/bob"), ("client?id=till", "End session")):
            page.run(f"location.hash = '#/{view}'")
            page.until(f"document.body.innerText.includes({text!r})")
            keep(page, f"tenant-{view.split('?')[0]}")
            for foreign in ("sensor", "alarms", "Tokens"):
                check(foreign not in page.text(), f"{view} shows {foreign}")
        submit(page, "Ban", kind="user")
        till.expect_end(0x98)
        submit(page, "Add ban", name="other")
        page.until("document.body.innerText.includes('shop / other')")
        equal(page.complaints(), [], "errors of the page")
        page.run("sessionStorage.clear()")
        backend = broker.command("token-add", name="backend", role="publish")[1]
        log_in(page, broker, backend["secrets"][0]["secret"], ".notice")
        check("only publish" in page.text(), page.text())


@OWN
def test_deleting_in_bulk_counts_first():
    with Served() as broker, Chromium() as page:
        log_in(page, broker, broker.token)
        for view, word, values, found in (
                ("clients", "End sessions", {"prefix": "app_"}, "1 session"),
                ("topics", "Clear by filter", {"filter": "app/+"}, "1 retained message"),
                ("users?list=tenants", "Purge a tenant", {"name": "default"},
                 "1 session, 1 retained message")):
            broker.client("app_1", 4, clean=False)
            broker.command("publish", topic="app/1", payload="x", qos=1, retain=True)
            page.run(f"location.hash = '#/{view}'")
            button = ("[...document.querySelectorAll('main button')]"
                      f".find((e) => e.textContent == {word!r})")
            page.until(button)
            page.run(button + ".click()")
            for name, value in values.items():
                page.run(f"document.querySelector('dialog [name={name}]').value = {value!r}")
            for text in (f"would delete {found} in", f"Deleted {found} in", "would delete nothing"):
                page.run("document.querySelector('dialog [type=submit]').click()")
                page.until(f"document.querySelector('dialog').innerText.includes({text!r})")
            page.run("document.querySelector('dialog').close()")
        equal(page.complaints(), [], "errors of the page")


@OWN
def test_single_messages_of_a_queue():
    def waiting(name):
        return [one["payload"] for one in broker.ask("peek", name=name)["messages"]]

    with Served() as broker, Chromium() as page:
        broker.command("declare", name="failed")
        broker.command("declare", name="jobs", filter="jobs", dead_letters="failed")
        for topic, payload in (("jobs", "one"), ("jobs", "two"), ("$delayed/600/jobs", "late")):
            broker.command("publish", topic=topic, payload=payload, qos=1)
        log_in(page, broker, broker.token)
        for name, word, then, left in (("jobs", "Drop", "jobs", ["two"]),
                                       ("jobs", "Reject", "failed", ["two"]),
                                       ("failed", "Retry", "jobs", ["two"]),
                                       ("$delayed", "Drop", "$delayed", [])):
            page.run(f"location.hash = '#/queues?tenant=default&name={name}'")
            first = waiting(name)[0]
            page.until(f"document.querySelector('h1').innerText == {name!r} && "
                       f"document.querySelector('tbody')?.innerText.includes({first!r}) && "
                       "document.querySelectorAll('tbody tr').length == " + str(len(waiting(name))))
            page.run("[...document.querySelectorAll('tbody button')]"
                     f".find((e) => e.textContent == {word!r}).click()")
            page.until("document.querySelector('dialog[open] .plan') != null")
            page.run("document.querySelector('dialog [value=yes]').click()")
            until(lambda: waiting(then) == left and first not in waiting(name), word)
        equal(page.complaints(), [], "errors of the page")


if __name__ == "__main__":
    raise SystemExit(main(globals()))
