"""The daily questions of docs/guides/troubleshooting.md, each answered in a real browser with at
most three clicks of the mouse."""
from tests.wire.admin.chromium import Chromium
from tests.wire.admin.page_steps import HOSTILE, click, keep, log_in, shows
from tests.wire.admin.served import Served, refuse, with_client_certificates
from tests.wire.harness import OWN, folder, main
from tools.testbed import equal, until
from tools.testbed.packets import prop, puback, publish, subscribe


@OWN
def test_each_question_takes_at_most_three_clicks():
    with folder() as place, Chromium() as page, Served(
            f"[backup]\ndirectory = '{place}'\n[tenant.default]\npresence = 'events'\n") as broker:
        equal(broker.command("stream-add", name="presence",
                             filter="$SYS/brokers/+/clients/#")[0], 200)
        noisy = broker.client(HOSTILE)
        for topic in ["site/hall/door"] * 20 + [f"site/{HOSTILE}"]:
            noisy.ask(publish(topic, b"open", 1, 1))
        broker.client("meter/4711").reset()
        until(lambda: len(broker.ask("client", id="meter/4711")["story"]) == 2, "it has gone")
        equal(broker.command("user-add", name="bob")[0], 200)
        refuse(broker, "meter/4711", "bob")
        until(lambda: [one["state"] for one in broker.ask("backups")["backups"]] == ["ok"], "ok")
        until(lambda: len(broker.ask("history", filter="$SYS/brokers/+/clients/meter%2F4711/+")
                          ["messages"]) == 2, "its presence events")
        lamp = broker.client("lamp", clean=False, properties=prop(0x11, 3600))
        lamp.ask(subscribe(1, ("lamp/set", 1)))
        equal(broker.command("send", client="lamp", topic="lamp/set", id="job-7")[0], 200)
        lamp.send(puback(lamp.next().packet_id))
        log_in(page, broker, broker.token)

        click(page, "nav a", "Clients")  # Did my command arrive?
        click(page, "tbody a", "lamp")
        shows(page, ".receipts", "job-7", "acknowledged")

        click(page, "nav a", "Clients")  # Why did X go offline?
        click(page, "#contains")
        page.write("471")
        page.press("Enter")
        click(page, "tbody a", "meter/4711")
        shows(page, "[aria-label='Last connections']", "password was wrong", "connection broke")
        shows(page, "[aria-label='Kept presence events']", "connection broke")
        keep(page, "story")

        click(page, "nav a", "Clients")  # Who is noisy?
        click(page, ".tabs a", "Traffic")
        shows(page, "[aria-label='Busiest clients'] tbody tr", HOSTILE, "100 %")
        shows(page, "[aria-label='Busiest topics'] tbody tr", "site/hall/door")
        keep(page, "traffic")

        click(page, "nav a", "Topics")  # Which topics exist?
        shows(page, ".tree", HOSTILE, "door", "open")
        page.size(400)
        equal(page.run("document.documentElement.scrollWidth"), 400, "the width on a phone")
        page.size(1400)

        click(page, "nav a", "Cluster")  # Can my backend use the API? Did the backup work?
        shows(page, "[aria-label='HTTP API']", "has turned nobody away")
        shows(page, "[aria-label='Backups']", "ok", " ago", ".backup")
        keep(page, "backups")
        equal(page.complaints(), [], "errors of the page")


@OWN
def test_the_counters_and_the_certificate_of_a_client():
    with folder() as place, with_client_certificates(place) as broker, Chromium() as page:
        log_in(page, broker, broker.reader_token)
        click(page, "nav a", "Clients")
        click(page, "tbody a", "secure")
        shows(page, ".facts", "0 messages", "CN=Zähler 7, by CN=authority", "in 9 d")
        equal(page.complaints(), [], "errors of the page")


@OWN
def test_a_role_that_closes_clients_takes_a_second_click():
    with Chromium() as page, Served() as broker:
        broker.command("role-set", name="meter", rules="allow all #")
        broker.command("user-add", name="bob", password="sesame", roles="meter")
        device = broker.client("other", user_name="bob", password="sesame")
        log_in(page, broker, broker.token)
        page.run("location.hash = '#/users?list=roles'")
        click(page, "tbody button", "Change")
        page.run("document.querySelector('dialog textarea').value = 'allow client-id %u'")
        click(page, "dialog [type=submit]")
        shows(page, "dialog", "closes 1 client", "again to go on")
        click(page, "dialog [type=submit]")
        equal(device.next().reason, 0x87)


if __name__ == "__main__":
    raise SystemExit(main(globals()))
