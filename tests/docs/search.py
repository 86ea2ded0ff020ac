"""Asks the site's search the questions of real users, in Chromium: `./dev docs search [FILE]`.

Each line of the file has, between tabs: the title of an issue of another broker, its address, and
the pages that answer it (`guides/tls/ guides/users/#roles`). A question counts as answered if one
of them is among the first three hits. A line without pages only prints its hits.
"""
import contextlib
import functools
import http.server
import json
import pathlib
import sys
import threading

from tests.wire.admin.chromium import Chromium

ANSWERED_SHARE = 17 / 20
# For each page among the hits, the section that the list shows without a click on "more".
HITS = """[...document.querySelectorAll('.md-search-result__item')].slice(0, 3).map((item) =>
  [...item.querySelectorAll(':scope > a')].at(-1)).map((to) => to.pathname.slice(1) + to.hash)"""


class Files(http.server.SimpleHTTPRequestHandler):
    def log_message(self, *_):
        pass


@contextlib.contextmanager
def served(site):
    handler = functools.partial(Files, directory=site)
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield f"http://127.0.0.1:{server.server_port}/"
        server.shutdown()


def hits(browser, question):
    for text, state in (("", "/^Type to start/"), (question, "/matching doc/")):
        browser.run("{ const box = document.querySelector('.md-search__input'); box.focus();"
                    f"box.value = {json.dumps(text)}; box.dispatchEvent(new Event('keyup')) }}")
        browser.until(f"{state}.test(document.querySelector('.md-search-result__meta')"
                      ".textContent.trim())", 120)
    return browser.run(HITS)


def main(site, questions):
    lines = pathlib.Path(questions).read_text(encoding="utf-8").splitlines()
    answered = 0
    with served(site) as address, Chromium() as browser:
        browser.visit(address)
        browser.until("document.querySelector('.md-search-result__meta')")
        for line in lines:
            question, _, pages = (line + "\t").split("\t")[:3]
            found = hits(browser, question)
            is_answered = any(hit.startswith(page) for hit in found for page in pages.split())
            answered += is_answered
            print("ok    " if is_answered else "missed", question, *found, sep="\n       ")
    print(f"{answered} of {len(lines)} questions have their answer among the first three hits; "
          f"the aim is {ANSWERED_SHARE:.0%}")
    return int(answered < ANSWERED_SHARE * len(lines))


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
