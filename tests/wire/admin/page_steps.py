"""What an operator does on the web page."""
import json
import os

from tools.testbed import check

HOSTILE = "<img src=x onerror=document.title='owned'>"
SETS = "Chart.getChart(document.querySelector('.history canvas')).data.datasets"


def keep(page, name):
    place = os.environ.get("SKALD_PICTURES")
    if place:
        page.picture(os.path.join(place, name + ".png"))


def log_in(page, broker, token, shows=".tiles"):
    page.visit(broker.url())
    page.until("document.activeElement?.id === 'token'")
    page.write(token)
    page.press("Enter")
    page.until(f"document.querySelector({shows!r})")


def stays_at_home(page, broker):
    for address in page.requested():
        check(address.startswith((broker.url(), "about:blank")), f"a request to {address}")


def submit(page, word, picture=None, **values):
    """Presses the first button with this word, and fills in its form."""
    button = f"[...document.querySelectorAll('main button')].find((e) => e.textContent == {word!r})"
    page.until(button)
    page.run(button + ".click()")
    for name, value in values.items():
        page.run(f"document.querySelector('dialog [name={name}]').value = {value!r}")
    if picture:
        keep(page, picture)
    page.run("document.querySelector('dialog [type=submit]').click()")
    page.until("!document.querySelector('dialog [type=submit]')")


def click(page, selector, text=""):
    found = (f"[...document.querySelectorAll({json.dumps(selector)})]"
             f".find((one) => one.textContent.includes({json.dumps(text)}))")
    page.until(found)
    place = page.run(f"(() => {{ const one = {found}; one.scrollIntoView({{block: 'center'}}); "
                     "const box = one.getClientRects()[0]; "
                     "return {x: box.x + box.width / 2, y: box.y + box.height / 2}; })()")
    for kind in ("mousePressed", "mouseReleased"):
        page.call("Input.dispatchMouseEvent", type=kind, button="left", clickCount=1, **place)


def shows(page, selector, *texts):
    page.until(f"{json.dumps(texts)}.every((one) => "
               f"document.querySelector({json.dumps(selector)})?.innerText.includes(one))")


def drawn(page):
    """For each line: the number of its readings, and the lowest and highest point of its band."""
    sets = page.run(f"{SETS}.map((set) => [set.label, set.data.filter((one) => one.count)])")
    return {name: (sum(one["count"] for one in mean), min(one["y"] for one in low),
                   max(one["y"] for one in high))
            for (name, mean), (_, low), (_, high) in zip(sets[::3], sets[1::3], sets[2::3])}


def enter(page, selector, value):
    control = f"document.querySelector({json.dumps(selector)})"
    page.until(control)
    page.run(f"{control}.value = {json.dumps(value)}; for (const kind of ['input', 'change']) "
             f"{control}.dispatchEvent(new Event(kind, {{bubbles: true}}))")
