"""The tree of topics, and the past of a topic with its chart, in a real browser."""
import json

from tests.wire.admin.chromium import Chromium
from tests.wire.admin.page_steps import HOSTILE, SETS, click, drawn, enter, keep, log_in, shows
from tests.wire.admin.served import Served
from tests.wire.harness import OWN, main, memory, slow
from tests.wire.messages import publish_batches, publish_many
from tools.testbed import check, equal, until
from tools.testbed.packets import prop


def look_at(page, topic, *texts):
    page.run(f"location.hash = '#/topics?topic=' + encodeURIComponent({topic!r})")
    shows(page, ".history", *texts)


def store(client, messages, **options):
    check(all(one < 0x80 for one in publish_batches(client, messages, **options)), "all are taken")


@OWN
def test_the_tree_and_the_past_of_a_topic():
    with Served() as broker, Chromium() as page:
        log_in(page, broker, broker.watcher_token)
        look_at(page, "home/hall", "No stream keeps")
        equal(broker.command("stream-add", name="home", filter="home/#")[0], 200)
        writer = broker.client("writer")
        readings = [json.dumps({"id": at % 2, "celsius": 20 + at / 2, "radio": {"rssi": -at},
                                "model": "x"}) for at in range(3)]
        publish_many(writer, "home/kitchen", [*readings, b"\xff", HOSTILE],
                     properties=prop(0x03, "a/type"))
        click(page, ".tree a", HOSTILE)
        shows(page, ".history", "5 messages from the stream home", "2 messages without the number",
              "Text is not drawn: model", HOSTILE, "Base64: /w==", "content_type: a/type")
        equal(drawn(page), {"home/kitchen": (3, 20, 21)})
        enter(page, "#field", "radio_rssi")
        until(lambda: drawn(page) == {"home/kitchen": (3, -2, 0)}, "another number")
        enter(page, "#by", "id")
        until(lambda: drawn(page) == {"home/kitchen 0": (2, -2, 0), "home/kitchen 1": (1, -1, -1)},
              "a line for each sender")
        keep(page, "history")
        page.size(390)
        page.until("document.querySelector('.history canvas').width < 390")
        page.run("document.querySelector('.history canvas').scrollIntoView({block: 'center'})")
        y = page.run("document.querySelector('.history canvas').getBoundingClientRect().y") + 100
        for kind, x in (("mousePressed", 100), ("mouseMoved", 200), ("mouseReleased", 200)):
            page.call("Input.dispatchMouseEvent", type=kind, button="left", x=x, y=y)
        page.until("document.querySelector('#from').value")
        enter(page, "#from", "")
        enter(page, "#until", "2020-01-01T00:00")
        shows(page, ".history", "0 messages")
        equal(drawn(page), {})
        enter(page, "#range", "1h")
        shows(page, ".history", "5 messages")
        page.until("document.documentElement.scrollWidth <= 390")
        page.size(1280)
        click(page, ".last a", "writer")
        shows(page, "[aria-label='Published messages']", "home/kitchen", HOSTILE)

        store(writer, [(f"many/{at:03}", f"value {at}") for at in range(120)], retain=True)
        click(page, "nav a", "Topics")
        shows(page, ".branches", "value 49", "The first 50")
        enter(page, "#topic", "y/119")
        shows(page, ".tree", "value 119")
        equal((page.run("document.title"), page.complaints()), ("Skald", []))


@slow
@OWN
@memory(200)
def test_large_ranges_are_drawn_whole():
    with Served() as broker, Chromium() as page:
        broker.command("stream-add", name="s", filter="s/#")
        writer = broker.client()
        store(writer, [("s/day", "99" if at == 50_000 else "20") for at in range(86_400)])
        log_in(page, broker, broker.watcher_token)
        look_at(page, "s/day", "86,400 messages")
        equal(drawn(page), {"s/day": (86_400, 20, 99)})
        check(page.run(f"{SETS}[0].data.filter((one) => one.count).length") <= 802,
              "the node has reduced them")

        # These exceed the budget of a request, and each page has other topics.
        for at in range(100, 600):
            store(writer, [(f"s/many/{at}", str(at) + " " * 70_000)])
        equal(broker.ask("chart", filter="s/many/#")["more"], True)
        look_at(page, "s/many/#", "500 messages", "all but the first 8 are drawn as one")
        equal(drawn(page), {"all others": (492, 108, 599),
                            **{f"s/many/{at}": (1, at, at) for at in range(100, 108)}})
        equal(page.complaints(), [], "errors of the page")


if __name__ == "__main__":
    raise SystemExit(main(globals()))
