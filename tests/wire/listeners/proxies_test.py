"""The examples of docs/guides/proxies.md with the real programs: HAProxy before MQTT, nginx before
WebSocket. Skald sees the client's address, and not the proxy's."""
import os
import re
import socket

from tests.wire.harness import OWN, folder, have, main
from tests.wire.listeners.transports import Listening, WebClient, serves
from tools.testbed import ROOT, Client, Server, check, equal, free_ports, read_file
from tools.testbed.packets import connect

OPEN_TO_ALL = "[mqtt]\nallow_anonymous = true\n"
PAGE = os.path.join(ROOT, "docs/guides/proxies.md")


def example(first_line, **ports):
    """The code block of the page that begins so, with its ports replaced: `{"1883": 40001}`."""
    found = re.search(rf"```\w+\n({re.escape(first_line)}.*?)```", read_file(PAGE), re.S)
    check(found, f"{PAGE} has no block that begins with {first_line!r}")
    text = found.group(1)
    for old, new in ports.items():
        text, count = re.subn(rf":{old[1:]}\b", f":{new}", text)
        check(count, f"the block has no port {old[1:]}")
    return text


class Proxy(Server):
    """A program that serves `port` until the end of the block."""

    def __init__(self, port, *command):
        super().__init__(command, port)
        self.wait_until_it_listens()


@OWN
def test_haproxy():
    program, port = have("haproxy"), free_ports(1)[0]
    with folder() as place, Listening("proxy = true\n", rest=OPEN_TO_ALL) as broker:
        config = os.path.join(place, "haproxy.cfg")
        with open(config, "w", encoding="ascii") as file:
            text = example("listen mqtt", p1883=port, p1884=broker.port)
            file.write("defaults\n  timeout connect 5s\n" +
                       text.replace(f"bind :{port}", f"bind 127.0.0.1:{port}"))
        with Proxy(port, program, "-db", "-f", config):
            client = Client(port)
            equal(client.ask(connect("behind")).reason, 0, "CONNACK")
            broker.wait_for_log(rf"from 127.0.0.1:{client.port} as behind")
            serves(client)
            client.close()


@OWN
def test_nginx():
    program, port = have("nginx"), free_ports(1)[0]
    listener = 'protocol = "ws"\nforwarded_for = true\n'
    with folder() as place, Listening(listener, rest=OPEN_TO_ALL) as broker:
        os.chmod(place, 0o755)
        config = os.path.join(place, "nginx.conf")
        temporary = "".join(f"  {kind}_temp_path {place}/{kind};\n"
                            for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
        with open(config, "w", encoding="ascii") as file:
            file.write(f"daemon off;\nmaster_process off;\npid {place}/pid;\n"
                       f"error_log {place}/errors;\nevents {{}}\nhttp {{\n  access_log off;\n"
                       f"{temporary}  server {{\n    listen 127.0.0.1:{port};\n" +
                       example("location /mqtt", p8083=broker.port) + "  }\n}\n")
        with Proxy(port, program, "-e", f"{place}/errors", "-p", place, "-c", config):
            far = Client(port)
            far.socket.close()
            far.socket = socket.create_connection(("127.0.0.1", port), 10, ("127.0.0.7", 0))
            client = WebClient(port, far, path="/mqtt")
            equal(client.ask(connect("browser")).reason, 0, "CONNACK")
            broker.wait_for_log(r"from 127\.0\.0\.7\S* as browser")
            serves(client)
            client.close()


if __name__ == "__main__":
    raise SystemExit(main(globals()))
