"""Drives Chromium without a window, by its DevTools protocol over a pair of pipes."""
import base64
import json
import os
import re
import select
import shutil
import subprocess
import time

from tests.wire.harness import folder, have
from tools.testbed import WireError, check, until

PATIENCE = 30


class Chromium:
    """One page. Requests, and what its console says, are kept in `events`."""

    def __init__(self, width=1400, height=900, dark=False):
        self.home = folder()
        self.to_browser, from_us = None, None
        read_end, self.to_browser = os.pipe()
        self.from_browser, write_end = os.pipe()
        from_us = (read_end, write_end)

        def take_pipes():  # the browser expects them as 3 and 4
            first, second = os.dup(read_end), os.dup(write_end)
            os.dup2(first, 3)
            os.dup2(second, 4)
        self.process = subprocess.Popen(  # pylint: disable=consider-using-with
            [have("chromium"), "--headless=new", "--no-sandbox", "--disable-gpu", "--no-first-run",
             "--disable-dev-shm-usage", "--disable-extensions", "--disable-background-networking",
             "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.*, EXCLUDE localhost",
             "--remote-debugging-pipe", f"--user-data-dir={self.home.name}", "about:blank"],
            stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, close_fds=False,
            preexec_fn=take_pipes, env={**os.environ, "HOME": self.home.name})
        for end in from_us:
            os.close(end)
        self.data, self.last, self.events, self.session = b"", 0, [], None
        self.shape = (width, height, dark)
        pages = self.call("Target.getTargets")["targetInfos"]
        page = next(one["targetId"] for one in pages if one["type"] == "page")
        self.session = self.call("Target.attachToTarget", targetId=page, flatten=True)["sessionId"]
        for domain in ("Page", "Runtime", "Network", "Log"):
            self.call(domain + ".enable")
        self.size(width, height, dark)

    def read(self, end):
        """The next message, or None."""
        while b"\0" not in self.data:
            left = end - time.monotonic()
            if left <= 0 or not select.select([self.from_browser], [], [], left)[0]:
                return None
            piece = os.read(self.from_browser, 1 << 20)
            check(piece, "the browser has ended")
            self.data += piece
        message, self.data = self.data.split(b"\0", 1)
        return json.loads(message)

    def call(self, method, **parameters):
        self.last += 1
        message = {"id": self.last, "method": method, "params": parameters}
        if self.session:
            message["sessionId"] = self.session
        os.write(self.to_browser, json.dumps(message).encode() + b"\0")
        end = time.monotonic() + PATIENCE
        while (got := self.read(end)) is not None:
            if got.get("id") == self.last:
                check("error" not in got, f"{method}: {got.get('error')}")
                return got["result"]
            self.events.append(got)
        raise WireError(f"the browser does not answer {method}")

    def size(self, width, height=900, dark=False):
        self.shape = (width, height, dark)
        self.call("Emulation.setDeviceMetricsOverride", width=width, height=height,
                  deviceScaleFactor=1, mobile=width < 600)
        scheme = [{"name": "prefers-color-scheme", "value": "dark" if dark else "light"}]
        self.call("Emulation.setEmulatedMedia", features=scheme)

    def visit(self, url):
        self.call("Page.navigate", url=url)

    def run(self, script):
        """The value of an expression; a promise is waited for."""
        got = self.call("Runtime.evaluate", expression=script, awaitPromise=True,
                        returnByValue=True)
        check("exceptionDetails" not in got, f"{script}: {got.get('exceptionDetails')}")
        return got["result"].get("value")

    def until(self, condition, patience=PATIENCE):
        """Waits until the expression is true."""
        try:
            until(lambda: self.run(f"Boolean({condition})"), condition, patience)
        except WireError as error:
            raise WireError(f"{error}; the page says: {self.text()[:500]}") from error

    def text(self):
        return self.run("document.body.innerText")

    def press(self, key, text=""):
        """One key, such as Tab or Enter."""
        code = {"Tab": 9, "Enter": 13, "Escape": 27, " ": 32}.get(key, 0)
        about = {"key": key, "windowsVirtualKeyCode": code}
        text = text or {"Enter": "\r", " ": " "}.get(key, "")
        self.call("Input.dispatchKeyEvent", type="keyDown" if text else "rawKeyDown", text=text,
                  **about)
        self.call("Input.dispatchKeyEvent", type="keyUp", **about)

    def write(self, text):
        self.call("Input.insertText", text=text)

    def picture(self, path):
        """Of the whole page, as a PNG file."""
        width, height, dark = self.shape
        self.size(width, max(height, self.run("document.documentElement.scrollHeight")), dark)
        self.run("new Promise((done) => requestAnimationFrame(() => setTimeout(done, 100)))")
        got = self.call("Page.captureScreenshot")
        self.size(width, height, dark)
        with open(path, "wb") as file:
            file.write(base64.b64decode(got["data"]))

    def complaints(self):
        """Errors of the page and of its policy."""
        found = []
        for event in self.events:
            about = event.get("params", {})
            if event.get("method") == "Runtime.exceptionThrown":
                found.append(str(about["exceptionDetails"])[:500])
            if event.get("method") == "Log.entryAdded" and about["entry"]["level"] == "error":
                found.append(about["entry"]["text"] + " " + about["entry"].get("url", ""))
        # Without a stream, the API refuses a topic's history, and the page shows its advice.
        # The page's first request has no token, because a proxy may add one.
        expected = r"status of 409.*/api/history\?|status of 401.*/api/tenants\?limit=1$"
        return [one for one in found if not re.search(expected, one)]

    def requested(self):
        """The addresses of all requests."""
        return [event["params"]["request"]["url"] for event in self.events
                if event.get("method") == "Network.requestWillBeSent"]

    def close(self):
        self.process.terminate()
        self.process.wait(PATIENCE)
        os.close(self.to_browser)
        os.close(self.from_browser)
        until(self.folder_is_gone, "chromium's folder is gone")
        self.home.cleanup()

    def folder_is_gone(self):
        """Helper processes write into it for a moment longer."""
        shutil.rmtree(self.home.name, ignore_errors=True)
        return not os.path.exists(self.home.name)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()
