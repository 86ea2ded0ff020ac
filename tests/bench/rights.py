"""`./dev bench rights [SCENE...]`: rights at ten times the size. Exits with 1 if a gate is missed.

  rotation  CPU of the first login with a rotated secret, among 1,000 and 10,000 clients
  memory    of a connection whose role has 100 and 1,000 rules
  publish   CPU of a publish by a user with 2,000 and 20,000 lines in the ACL file
  leavers   the memory that stays when 10,000 users of each source have come and gone
"""
import concurrent.futures
import contextlib
import sqlite3
import ssl
import tempfile
import time
from collections.abc import Callable, Iterator

from tests.bench.across import until_idle
from tests.bench.brokers import raise_file_limit
from tests.bench.options import old_build
from tests.wire.admin.monitored import hashed
from tests.wire.auth.stored_users import add
from tests.wire.auth.tokens import SECRET, token
from tools.testbed import Client, Configured, ctl, elapse, equal, until, write_file
from tools.testbed.packets import connect, publish

type Figures = Iterator[tuple[str, bool | None]]
type Logins = dict[str, str]  # passwords by name

GROWTH_MAX = 1.5
LEFT_BYTES_MAX = 300  # for each user
AT_ONCE = 500
RELEASE_S = 10  # a node returns free memory after a quiet period
PASSWORD = "sesame"
OPTIONS = [old_build("also shows the figures of this build, except in `leavers`")]


@contextlib.contextmanager
def started(program: str, config: str = "", **files: str) -> Iterator[Configured]:
    """A node with one loop. In `config`, FOLDER stands for the place of the files."""
    raise_file_limit()
    with tempfile.TemporaryDirectory(prefix="skald-rights-") as place:
        for name, text in files.items():
            write_file(f"{place}/{name}", text)
        with contextlib.closing(sqlite3.connect(f"{place}/users.db")) as database:
            database.execute("CREATE TABLE users (username PRIMARY KEY, password)")
        config = "[[listener]]\nport = 0\n" + config.replace("FOLDER", place)
        # These two are meant to remember clients that have left, up to a fixed size.
        env = {"admin.story_bytes": 0, "auth.remember_logins_s": 0}
        with Configured(config, 1, env, place, data=True, admin=True, program=program) as node:
            yield node


def store_users(node: Configured, names: list[str], *options: str) -> Logins:
    write_file(node.path("names"), "".join(name + "\n" for name in names))
    lines = ctl(node.data, "user", "import", node.path("names"), "--generate", *options).split()
    return dict(zip(names, (line.split(":")[1] for line in lines), strict=True))


def log_in(node: Configured, logins: Logins, dial: Callable | None = None) -> list[Client]:
    clients: list[Client] = []
    names = list(logins)
    for start in range(0, len(names), AT_ONCE):
        for name in names[start:start + AT_ONCE]:
            clients.append(dial(name) if dial else node.socket())
            clients[-1].send(connect(name, user_name=name, password=logins[name]))
        equal({client.next().reason for client in clients[start:]}, {0}, "CONNACKs")
    return clients


def devices(node: Configured, count: int, rules: int) -> Logins:
    lines = (f"allow all fleet/%u/{number}/#" for number in range(rules))
    ctl(node.data, "role", "set", "device", *lines, "--yes")
    return store_users(node, [f"d{number}" for number in range(count)], "--roles", "device")


def rotation_ms(program: str, count: int, rotated: int = 50) -> float:
    """Without the CPU time that the resting clients take in a period of the same length."""
    with started(program) as node:
        logins = devices(node, count + rotated, 5)
        names = list(logins)
        log_in(node, {name: logins[name] for name in names[rotated:]})
        secrets = store_users(node, names[:rotated], "--keep-old", "1d")
        until_idle([node])
        before, begun = node.cpu_seconds(), time.monotonic()
        for name, secret in secrets.items():
            log_in(node, {name: secret})
        busy = node.cpu_seconds()
        elapse(time.monotonic() - begun)
        return ((busy - before) - (node.cpu_seconds() - busy)) * 1e3 / rotated


def connection_kb(program: str, rules: int, count: int = 3000) -> float:
    with started(program) as node:
        logins = list(devices(node, AT_ONCE + count, rules).items())
        log_in(node, dict(logins[:AT_ONCE]))
        elapse(RELEASE_S)
        before = node.memory()
        log_in(node, dict(logins[AT_ONCE:]))
        return (node.memory() - before) / count / 1e3


def publish_us(program: str, lines: int, count: int = 20_000) -> float:
    """Each topic is new, so that no cached verdict helps."""
    acl = "user bob\n" + "".join(f"topic write site/{number}/#\n" for number in range(lines))
    config = '[auth]\npassword_file = "FOLDER/passwords"\nacl_file = "FOLDER/acl"\n'
    with started(program, config, passwords=f"bob:{hashed()}\n", acl=acl) as node:
        [client] = log_in(node, {"bob": PASSWORD})
        took = []
        for turn in range(3):
            packets = [publish(f"site/{number * 7919 % lines}/{turn}/{number}", "x", 1, number + 1)
                       for number in range(count)]
            before = node.cpu_seconds()
            for start in range(0, count, 50):
                client.send(*packets[start:start + 50])
                equal({client.next().reason for _ in range(50)}, {0x10}, "allowed, but not read")
            took.append(node.cpu_seconds() - before)
        return min(took) * 1e6 / count


def growth(options, measure: Callable[[str, int], float], small: int, unit: str) -> Figures:
    for program in filter(None, (options.against, options.skald)):
        size = round(small * options.scale)
        first, second = measure(program, size), measure(program, 10 * size)
        text = f"{first:.3g} {unit} at {size:,}, {second:.3g} at {10 * size:,}: "
        text += f"{second / first:.2f} times"
        if program == options.skald:
            yield f"{text} (must {GROWTH_MAX})", second <= GROWTH_MAX * first
        else:
            yield f"the old build: {text}", None


def visit(node: Configured, logins: Logins, dial: Callable | None = None) -> None:
    """Each user connects, publishes and leaves. One topic keeps the cache of routes small."""
    idle, names = node.sockets(), list(logins)
    for start in range(0, len(names), AT_ONCE):
        some = {name: logins[name] for name in names[start:start + AT_ONCE]}
        clients = log_in(node, some, dial)
        for client in clients:
            client.send(publish("news", "x", 1, 1))
        equal({client.next().reason for client in clients}, {0x10}, "allowed, but not read")
        for client in clients:
            client.reset()
        node.forget_clients()
    until(lambda: node.sockets() <= idle, "all are gone")


def of_records(node: Configured, names: list[str]) -> None:
    visit(node, store_users(node, names, "--roles", "device"))
    secret = add(node.data, names[0], "--role", "operate", noun="token")

    def delete(name: str) -> int:
        return node.call("POST", "user-delete", secret, name=name, forget=True)[0]
    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        equal(set(pool.map(delete, names)), {200}, "statuses of the deletions")


@contextlib.contextmanager
def listed(node: Configured, file: str, names: list[str], secret: str) -> Iterator[None]:
    def write(users: list[str]) -> None:
        write_file(node.path(file), "".join(f"{name}:{secret}\n" for name in ["stays", *users]))
        node.hang_up()
    write(names)
    yield
    write([])


def of_file(node: Configured, names: list[str]) -> None:
    with listed(node, "passwords", names, hashed()):
        visit(node, dict.fromkeys(names, PASSWORD))


def of_database(node: Configured, names: list[str]) -> None:
    with contextlib.closing(sqlite3.connect(node.path("users.db"))) as database:
        with database:
            database.executemany("INSERT INTO users VALUES (?, ?)", [(n, PASSWORD) for n in names])
        visit(node, dict.fromkeys(names, PASSWORD))
        with database:
            database.execute("DELETE FROM users")


def of_tokens(node: Configured, names: list[str]) -> None:
    visit(node, {name: token(sub=name, acl={"pub": [f"fleet/{name}", "news"]}) for name in names})


def of_keys(node: Configured, names: list[str]) -> None:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    context.maximum_version = ssl.TLSVersion.TLSv1_2
    context.set_ciphers("kPSK")

    def dial(name: str) -> Client:
        context.set_psk_client_callback(lambda _hint: (name, SECRET.encode()))
        client = node.socket()
        client.socket = context.wrap_socket(client.socket)
        return client
    with listed(node, "keys", names, SECRET.encode().hex()):
        visit(node, dict.fromkeys(names, ""), dial)


AUTH = '[auth]\ndefault_role = "device"\n'
SOURCES = {
    "stored users": (of_records, ""),
    "password file": (of_file, AUTH + 'password_file = "FOLDER/passwords"\n'),
    "database": (of_database, AUTH + 'sql_url = "sqlite://FOLDER/users.db"\nsql_hash = "plain"\n'
                 'sql_role = "device"\n'
                 'sql_login = "SELECT * FROM users WHERE username = ${username}"\n'
                 "sql_rights = \"SELECT 'allow' AS permission, 'all' AS action, 'fleet/' || "
                 "username || '/#' AS topic FROM users WHERE username = ${username}\"\n"),
    "tokens": (of_tokens, AUTH + 'token_file = "FOLDER/secret"\n'),
    "pre-shared keys": (of_keys, 'protocol = "tls"\npsk_file = "FOLDER/keys"\npsk_format = "hex"\n'
                        'user_from = "psk_identity"\n' + AUTH),
}


def leavers(options) -> Figures:
    """The first wave also fills the caches of a fixed size, so the second one has the gate."""
    count = round(10_000 * options.scale)
    files = {"passwords": f"stays:{hashed()}\n", "keys": f"stays:{SECRET.encode().hex()}\n",
             "secret": SECRET}
    with contextlib.ExitStack() as stack:
        nodes = {source: stack.enter_context(started(options.skald, config, **files))
                 for source, (_, config) in SOURCES.items()}
        for node in nodes.values():
            ctl(node.data, "role", "set", "device", "allow all %u/#", "allow all news", "--yes")
        memory: dict[str, list[int]] = {source: [] for source in nodes}
        for wave, size in enumerate((AT_ONCE, count, count)):
            for source, node in nodes.items():
                SOURCES[source][0](node, [f"w{wave}-{number}" for number in range(size)])
            elapse(RELEASE_S)
            for source, node in nodes.items():
                memory[source].append(node.status("RssAnon"))
    for source, (start, first, second) in memory.items():
        left = (second - first) / count
        text = (f"{source}: {start / 1e6:.1f} MB, {first / 1e6:.1f} after {count:,} users, and "
                f"{left:.0f} B for each of the next (must {LEFT_BYTES_MAX})")
        yield text, left <= LEFT_BYTES_MAX


SCENES = {
    "rotation": lambda options: growth(options, rotation_ms, 1000, "ms"),
    "memory": lambda options: growth(options, connection_kb, 100, "KB"),
    "publish": lambda options: growth(options, publish_us, 2000, "us"),
    "leavers": leavers,
}
