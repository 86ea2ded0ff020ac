"""MQTT.js in a real browser without a window: Chromium, over WebSocket, plain and with TLS."""
import base64
import hashlib
import http.server
import json
import os
import subprocess
import threading

from tests.wire.certificates import Authority
from tests.wire.clients.stock import BUILT, stream_is_whole
from tests.wire.harness import OWN, Skip, folder, have, main
from tests.wire.listeners.transports import WS, WSS, Listening
from tools.testbed import WireError, equal

PAGE = """<!doctype html><script src="mqtt.js"></script><script>
const query = new URLSearchParams(location.search), version = Number(query.get('version'));
const tell = (what) => fetch('/told', {method: 'POST', body: JSON.stringify(what)});
const client = mqtt.connect(query.get('url'), {
  protocolVersion: version, clientId: 'web' + version,
  reconnectPeriod: 0});
const got = [], Bytes = Uint8Array;
client.on('error', (error) => tell({error: String(error)}));
const filters = {['web/' + version]: {qos: 2}, 'web/more': {qos: 1}};
client.on('connect', () => client.subscribe(filters, () => {
  for (let i = 0; i < 300; ++i) client.publish('web/' + version, String(i), {qos: i % 3});
  client.publish('web/more', new Bytes(200000).fill(1), {qos: 2});
}));
client.on('message', (topic, message, packet) => {
  got.push({topic, qos: packet.qos, size: message.length,
            text: message.length < 9 ? new TextDecoder().decode(message) : ''});
  if (got.length === 301) client.end(false, {}, () => tell(got));
});
</script>"""


class Site:
    """Serves the page, and takes what it tells."""

    def __init__(self):
        library = os.path.join(BUILT, "mqtt.js")
        if not os.path.exists(library):
            raise Skip("mqtt.js is not there: ./dev clients builds it")
        with open(library, "rb") as file:
            script = file.read()
        site = self
        self.told, self.ready = None, threading.Event()

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                is_script = self.path == "/mqtt.js"
                self.send_response(200)
                self.send_header("Content-Type", "text/javascript" if is_script else "text/html")
                self.end_headers()
                self.wfile.write(script if is_script else PAGE.encode())

            def do_POST(self):
                site.told = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
                self.send_response(204)
                self.end_headers()
                site.ready.set()

            def log_message(self, *_):
                pass

        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        threading.Thread(target=self.server.serve_forever, daemon=True).start()

    def visit(self, url, version, trusted):
        """What the page tells, having connected to `url`."""
        self.ready.clear()
        place = f"http://127.0.0.1:{self.server.server_address[1]}/?version={version}&url={url}"
        with folder() as home:
            command = [have("chromium"), "--headless=new", "--no-sandbox", "--disable-gpu",
                       "--disable-dev-shm-usage", "--no-first-run", "--disable-extensions",
                       "--disable-background-networking", f"--user-data-dir={home}",
                       f"--ignore-certificate-errors-spki-list={trusted}", place]
            browser = subprocess.Popen(command, stdout=subprocess.DEVNULL,
                                       stderr=subprocess.DEVNULL, env={**os.environ, "HOME": home})
            try:
                if not self.ready.wait(90):
                    raise WireError(f"the page tells nothing about {url}")
            finally:
                browser.terminate()
                browser.wait(30)
        return self.told


def fingerprint(certificate):
    """Of the public key: the browser trusts this one without its authority."""
    openssl = have("openssl")
    key = subprocess.run([openssl, "x509", "-in", certificate, "-pubkey", "-noout"], check=True,
                         capture_output=True).stdout
    der = subprocess.run([openssl, "pkey", "-pubin", "-outform", "der"], input=key, check=True,
                         capture_output=True).stdout
    return base64.b64encode(hashlib.sha256(der).digest()).decode()


@OWN
def test_mqttjs_in_chromium():
    version = subprocess.run([have("chromium"), "--version"], capture_output=True, text=True,
                             check=False).stdout
    print(f"client: MQTT.js in {version.strip()}")
    site = Site()
    with folder() as place:
        authority = Authority(place)
        certificate, key = authority.sign("localhost")
        wss = (f'protocol = "wss"\ncertificate_file = "{certificate}"\nkey_file = "{key}"\n')
        with Listening('protocol = "ws"\n', wss) as broker:
            for url, protocol in ((f"ws://127.0.0.1:{broker.ports[WS]}", 4),
                                  (f"wss://localhost:{broker.ports[WSS]}", 5)):
                told = site.visit(url, protocol, fingerprint(certificate))
                equal("error" in told, False, str(told)[:200])
                stream_is_whole("web", protocol, told)


if __name__ == "__main__":
    raise SystemExit(main(globals()))
