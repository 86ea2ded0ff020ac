"""The web page with a fleet, in a real browser: search, order, JSON, gaps, a phone, and the links
to the documentation."""
import json
import pathlib
import re

from tests.wire.admin.chromium import Chromium
from tests.wire.admin.page_steps import HOSTILE, SETS, click, enter, keep, log_in, shows
from tests.wire.admin.served import Served
from tests.wire.harness import OWN, main, slow
from tests.wire.messages import acked
from tools.testbed import ROOT, check, elapse, equal, until


def names(page, label):
    """The first column of a table."""
    cells = f"[...document.querySelectorAll('[aria-label={label}] td:first-child')]"
    return page.run(f"{cells}.map((one) => one.innerText)")


def lists(page, label, expected):
    until(lambda: names(page, label) == list(expected), f"{label} lists {expected}")


def search(page, text):
    click(page, "#search input")
    page.run("document.activeElement.select()")
    page.write(text)
    page.press("Enter")
    shows(page, "h1", f"“{text}”")
    page.until("!document.body.innerText.includes('Searching')")


def numbered(prefix, *numbers):
    return [f"{prefix}{number}" for number in numbers]


@OWN
def test_one_search_finds_clients_topics_and_flows():
    more = ('[[bridge]]\nname = "cloud"\naddresses = ["127.0.0.1:1"]\ntopics = ["pump/# out 1"]\n'
            '[[sink]]\nname = "pump-hook"\nfilter = "out"\nurl = "http://127.0.0.1:1"\n'
            "[tenant.shop]\n")
    with Served(more=more) as broker, Chromium() as page:
        for name in ("pump-10", "pump-2", "a-pump", "pump", "valve"):
            acked(broker.client(name), f"site/{name}", "1")
        secret = broker.command("user-add", name="shop/bob")[1]["secrets"][0]["secret"]
        acked(broker.client("pump-7", user_name="shop/bob", password=secret), "fuel/pump", "1")
        for operation, values in (
                ("stream-add", {"name": "past", "filter": "site/pump"}),
                ("declare", {"name": "jobs", "filter": "jobs"}),
                ("declare", {"tenant": "shop", "name": "pump-jobs"}),
                ("sink-add", {"name": "pump-rule", "type": "mqtt", "filter": "in",
                              "select": "SELECT 'x' AS topic, payload FROM messages"})):
            equal(broker.command(operation, **values)[0], 200, operation)
        log_in(page, broker, broker.reader_token)
        search(page, "pump")
        equal(names(page, "Clients"), ["pump", "a-pump", "pump-2", "pump-10", "shop / pump-7"])
        equal(names(page, "Topics"),
              [*numbered("site/", "a-pump", "pump", "pump-2", "pump-10"), "shop / fuel/pump"])
        equal(names(page, "Flows"), ["cloud", "past", "pump-hook", "pump-rule", "shop / pump-jobs"])
        keep(page, "search")
        click(page, "[aria-label=Flows] a", "pump-rule")
        shows(page, "h1", "Rule pump-rule")
        search(page, HOSTILE)
        shows(page, "main", "No client id", "No retained topic", "No flow")

        token = broker.command("token-add", name="own", role="watch", tenant="shop")[1]
        page.run("sessionStorage.clear()")
        log_in(page, broker, token["secrets"][0]["secret"], "table")
        search(page, "pump")
        equal([names(page, one) for one in ("Clients", "Topics", "Flows")],
              [["shop / pump-7"], ["shop / fuel/pump"], ["shop / pump-jobs"]])
        equal((page.run("document.title"), page.complaints()), ("Skald", []))


@slow
@OWN
def test_fifty_clients_fit_a_phone_and_numbers_sort_by_value():
    with Served() as broker, Chromium(390, 844) as page:
        for number in range(1, 121):
            acked(broker.client(f"sensor-{number}"), f"s/{number}", "1")
        for number in (10, 9):
            broker.command("user-add", name=f"u{number}")
            broker.command("declare", name=f"q{number}")
            broker.command("ban", kind="client", name=f"b{number}")
        log_in(page, broker, broker.token)
        click(page, "nav a", "Clients")
        lists(page, "Clients", numbered("sensor-", *range(1, 51)))
        shows(page, "tbody tr", "connected")
        size = page.run("[document.documentElement.scrollWidth, document.body.scrollHeight]")
        check(size[0] == 390 and size[1] <= 3 * 844, f"more than three screens: {size}")
        keep(page, "fifty")
        click(page, ".pages a", "Next page")
        lists(page, "Clients", numbered("sensor-", *range(51, 101)))
        shows(page, ".pages", "51 to 100 of 120 clients")
        for view, label, prefix in (("users", "Users", "u"), ("flows", "Queues", "q"),
                                    ("bans", "Bans", "b")):
            page.run(f"location.hash = '#/{view}'")
            lists(page, label, numbered(prefix, 9, 10))
        click(page, "nav a", "Topics")
        shows(page, ".branches", "The first 50 of 120")
        equal(page.run("[...document.querySelectorAll('.level')].map((one) => one.innerText)"),
              ["s", *numbered("", *range(1, 51))])
        equal(page.complaints(), [], "errors of the page")


@slow
@OWN
def test_lists_beyond_one_answer_say_so():
    with Served() as broker, Chromium() as page:
        for name in [*numbered("a-x", *range(260)), "x"]:
            broker.client(name, 4, clean=False).close()
        log_in(page, broker, broker.token)
        search(page, "x")
        equal(names(page, "Clients")[:3], ["x", "a-x0", "a-x1"])
        shows(page, ".found", "5 of more than 250", "The results are cut")
        click(page, ".found button", "Show more")
        shows(page, ".found", "105 of more than 250")
        page.run("location.hash = '#/clients?from=200'")
        shows(page, ".pages", "201 to 250 of a batch", "each batch is sorted by itself")
        click(page, ".pages a", "Next batch")
        lists(page, "Clients", [*numbered("a-x", *range(90, 100)), "x"])
        equal(page.complaints(), [], "errors of the page")


@OWN
def test_json_is_a_tree_that_keeps_its_shape():
    def reading(number):
        return json.dumps({"n": number, "big": 2 ** 64 + 1, HOSTILE: HOSTILE,
                           "radio": {"hops": [{"snr": number}]}})

    with Served() as broker, Chromium() as page:
        broker.command("stream-add", name="s", filter="s")
        device = broker.client()
        acked(device, "s", reading(1))
        log_in(page, broker, broker.token)
        page.run("location.hash = '#/topics?topic=s'")
        shows(page, ".last", "big: 18446744073709551617", f'{HOSTILE}: "{HOSTILE}"')
        check("snr: 1" not in page.text(), "deep branches begin closed")
        click(page, ".last details details summary", "hops")
        click(page, ".last details details details summary")
        shows(page, ".last", "snr: 1")
        acked(device, "s", reading(2))
        shows(page, ".last", "snr: 2")
        shows(page, ".history", "2 messages")
        click(page, ".history td summary")  # this row has taken the place of the first message
        shows(page, ".history td .json", "n: 2")
        keep(page, "json")

        acked(device, "s", json.dumps(list(range(50_000))))
        shows(page, ".last", "200: 200", "Only the beginning of 330.9 KiB")
        page.run("document.querySelector('.history .filters button').click()")
        shows(page, ".history", "3 messages")  # only now do the rows stay in their place
        click(page, ".history td summary", "[0, 1")
        shows(page, ".history td .json", "998: 998", "Only the beginning")
        check(page.run("document.querySelectorAll('.history li').length") < 1100, "a bounded tree")
        equal((page.run("document.title"), page.complaints()), ("Skald", []))


@OWN
def test_odd_json():
    def read(text, is_cut=False):
        """The leaves with their keys, and whether the tree is cut; None for no tree."""
        return page.run(f"""import("./json.js").then(({{readJson}}) => {{
            const root = readJson({json.dumps(text)}, {json.dumps(is_cut)});
            const flat = (one) => one.children?.flatMap(flat) ?? `${{one.key}}=${{one.text}}`;
            return root && [flat(root).join(" "), root.isCut]; }})""")

    with Served() as broker, Chromium() as page:
        log_in(page, broker, broker.token)
        equal(read('{"2": 1.50, "1": 1e999, "1": "\\u00e9\\n", "__proto__": null}\n'),
              ['2=1.50 1=1e999 1="é\\n" __proto__=null', False])
        for text in ('[1, 23', '[1, 2.', '[1, "a\\', '[1, tr', '[1,', '[1, {"a"'):
            equal((read(text, True), read(text)), (["0=1", True], None), text)
        for text in ("[1,]", "[1 2]", '{"a" 1}', "{1: 2}", "[1] x", "[01]", "[1}", "21.5", "[]", "",
                     "[INFO] started"):
            equal(read(text), None, text)
        equal(read("[" * 100_000), ["", True])
        equal(read('[1, "' + "x" * 1_000_000 + '"]'), ["0=1", True])


@slow
@OWN
def test_a_pause_is_a_gap_in_the_chart():
    def gaps(*times):
        points = json.dumps([{"x": one, "count": 1} for one in times])
        return page.run(f"import('./plot.js').then((plot) => plot.withGaps({points})"
                        ".filter((one) => !one.count).map((one) => one.x))")

    with Served() as broker, Chromium() as page:
        broker.command("stream-add", name="s", filter="s")
        device = broker.client()
        for number in range(16):
            acked(device, "s", str(number))
            elapse(4 if number == 7 else 0.1)
        log_in(page, broker, broker.token)
        before_ms = page.run("Date.now()")
        page.run("location.hash = '#/topics?topic=s'")
        shows(page, ".history", "16 messages", "A line breaks")
        chart = SETS.removesuffix(".data.datasets")
        lines = page.run(f"{chart}.getDatasetMeta(0).dataset.segments.map(({{start, end}}) => "
                         f"[start, end].map((at) => {SETS}[0].data[at].y))")
        check(lines and not any(first <= 7 < last for first, last in lines), f"{lines} cross it")
        check(page.run(f"{chart}.scales.x.max") >= before_ms, "the silence since then is shown")
        equal(gaps(0, 10, 21, 30, 50, 60, 70), [], "jitter, and one lost reading")
        equal(gaps(0, 10, 20, 50, 60), [35])
        equal(gaps(*range(20), *range(20, 1000, 60)), [], "a change of the rate")
        equal(gaps(0, 1000), [], "too few to tell")


def check_place(address, site):
    """The site serves each file of docs/ as a folder, with an anchor for each heading."""
    path, _, anchor = address.removeprefix(site).partition("#")
    file = pathlib.Path(ROOT, "docs", path.removesuffix("/") + ".md")
    check(address.startswith(site) and path.endswith("/") and file.exists(), f"no page {address}")
    headings = re.findall(r"^#+ (.*)", file.read_text("utf-8"), re.M)
    check(not anchor or anchor in [one.strip("`") for one in headings], f"no heading {address}")


@OWN
def test_each_view_and_problem_links_to_an_existing_place():
    with Served() as broker, Chromium() as page:
        log_in(page, broker, broker.token)
        site = page.run("import('./site.js').then((one) => one.kSite)")
        for place in page.run("import('./docs.js').then((one) => Object.values(one.kPlaces))"):
            check_place(site + place, site)
        for view, place in (("clients", "guides/troubleshooting/"), ("", "guides/monitoring/"),
                            ("flow?kind=rule", "guides/rules/"), ("bans", "guides/users/"),
                            ("users?list=tenants", "guides/tenants/")):
            page.run(f"location.hash = '#/{view}'")
            page.until(f"document.querySelector('#docs').href === {site + place!r}")
        for kind in (one["kind"] for one in broker.ask("explain")["kinds"]):
            address = f"{site}reference/problems/#{kind}"
            page.run(f"location.hash = '#/problem?kind={kind}'")
            page.until(f"document.querySelector('main .docs')?.href === {address!r}")
            check_place(address, site)


if __name__ == "__main__":
    raise SystemExit(main(globals()))
