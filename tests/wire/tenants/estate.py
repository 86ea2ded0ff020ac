"""Nodes with many tenants, for many_test.py and `./dev bench many`."""
import concurrent.futures
import json
import pathlib
import resource

from tests.wire.admin.api_site import Site
from tools.testbed import equal
from tools.testbed.packets import connect, publish, subscribe

SETTINGS = "[mqtt]\nallow_anonymous = true\n"


def tenant_name(number):
    return f"tenant{number:05}"


class Estate(Site):
    def __init__(self, count, more="", **options):
        most_files = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
        resource.setrlimit(resource.RLIMIT_NOFILE, (most_files, most_files))
        super().__init__(count, SETTINGS + more, **options)

    def command(self, operation, token=None, **parameters):
        return self.api.answer("POST", operation, token or self.tokens["operate"], **parameters)

    def command_all(self, operation, rows):
        with concurrent.futures.ThreadPoolExecutor(16) as pool:
            for status, answer in pool.map(lambda row: self.command(operation, **row), rows):
                equal(status, 200, f"{operation}: {answer}")

    def add_users(self, tenants, users):
        """Spreads the users over new tenants. Returns their logins, as arguments of connect()."""
        self.command_all("tenant-add", ({"name": tenant_name(n)} for n in range(tenants)))
        names = [f"{tenant_name(n % tenants)}/device{n}" for n in range(users)]
        file = pathlib.Path(self.folder.name, "users")
        file.write_text("\n".join(names))
        made = json.loads(self.ctl("--json", "user", "import", "--generate", str(file)))["secrets"]
        return [{"user_name": name, "password": one["secret"]} for name, one in zip(names, made)]

    def connect_devices(self, logins, nodes=None):
        """Each has a persistent session, whose filter is its name, and a retained message."""
        devices, nodes = [], nodes or self.nodes
        for first in range(0, len(logins), 100):
            for number, login in enumerate(logins[first:first + 100], first):
                devices.append(device := nodes[number % len(nodes)].socket(4))
                device.name = f"device{number}"
                device.send(connect(device.name, 4, clean=False, **login),
                            subscribe(1, (device.name, 1), version=4),
                            publish(f"state/{number}", "on", 1, 2, 4, retain=True))
            for device in devices[first:]:
                equal(sorted(device.next().type for _ in range(3)), [2, 4, 9], "the answers")
        return devices
