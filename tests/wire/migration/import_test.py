"""skald import: configurations of Mosquitto, as people have them. The same clients use the old
broker, where it is installed, and then the node that the import has made."""
import contextlib
import json
import os
import shutil
import socket
import sqlite3

from tests.wire.bridges.ends import client
from tests.wire.certificates import Authority
from tests.wire.harness import OWN, Skip, folder, have, main, memory, slow
from tests.wire.listeners.transports import WebClient
from tests.wire.migration.old_site import USERS, Mosquitto, Moved, Site, listening, run
from tools.testbed import PATIENCE, Node, check, ctl, equal, read_file, until
from tools.testbed.packets import connect, publish, suback, subscribe


def alice(name="alice", password=None):
    return ("-u", name, "-P", password or USERS[name])


def moves(name, use, *arguments, before=None, old=True):
    """`use` does with both brokers what their clients do; returns the table of the import."""
    with folder() as place:
        site = Site(place)
        if before:
            before(site)
        if name:
            site.take(name)
        if old:
            with Mosquitto(site) as broker:
                until(lambda: listening(site.ports[0]) or broker.process.poll() is not None,
                      "the port of Mosquitto")
                check(broker.process.poll() is None, "Mosquitto does not start")
                use(site)
        code, table = site.convert(*arguments)
        equal(code, 0, table)
        checked = run(Node.program, "node", "--config", site.path("skald.toml"), "--check")
        equal(checked.returncode, 0, checked.stderr)
        with Moved(site):
            use(site)
        return table


@OWN
def test_home():
    def use(site):
        site.passes(site.ports[0], *alice())
        check(not site.pub(site.ports[0]), "an anonymous client gets in")
        check(not site.pub(site.ports[0], *alice(password="wrong")), "a wrong password is taken")
    table = moves("home.conf", use)
    check("[node] data_dir" in table and "listener" in table, table)


@OWN
def test_company():
    def use(site):
        port = site.ports[0]
        site.passes(port, *alice(), topic="lines/3/speed")
        site.pub(port, *alice("sensor7"), topic="devices/sensor7/t", message="its own")
        equal(site.sub(port, *alice(), topic="devices/sensor7/t"), "its own")
        site.pub(port, *alice("sensor7"), topic="devices/other/t", message="another's")
        site.pub(port, *alice(), topic="devices/other/t/end", message="end")
        equal(site.sub(port, *alice(), topic="devices/other/#"), "end")
    table = moves("company.conf", use)
    for line in ("max_inflight = 40", "max_queued_messages = 5000", "TotalConnections = 500",
                 "v3_session_expiry_s = 1209600", "sys_interval_s = 30"):
        check(line in table, f"{line} is missing: {table}")


@slow
@OWN
@memory(400)
def test_a_bridge_keeps_as_many_large_readings_as_mosquitto_did():
    with folder() as place:
        site = Site(place)
        site.write("mosquitto.conf",
                   f"listener {site.ports[0]} 127.0.0.1\nallow_anonymous true\npersistence true\n"
                   "max_queued_messages 525600\n"
                   f"connection far\naddress 127.0.0.1:{site.ports[1]}\ntopic readings out 1\n")
        code, table = site.convert()
        check(code == 0 and "max_group_bytes" in table and "share of disk" in table, table)
        with Moved(site):
            sender = client(site.ports[0])
            until(lambda: sender.ask(publish("readings", "", 1, 1)).reason == 0, "it collects")
            for _ in range(1000):
                sender.send(*(publish("readings", "." * 4096, 1, 1 + i) for i in range(20)))
                equal({sender.next().reason for _ in range(20)}, {0})
            found = json.loads(ctl(site.path("data"), "client", "$bridge/far", "--json"))
            equal(found["client"][0]["queued"], 20_001)


def make_chain(site):
    """As certbot leaves it: the certificate alone, the one between it and the root, and both."""
    root = Authority(site.place, "root")
    live = site.path("live")
    os.mkdir(live)
    extensions = site.path("ca.ext")
    site.write("ca.ext", "basicConstraints=CA:TRUE\n")
    root.run("req", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=between", "-keyout",
             site.path("between.key"), "-out", site.path("between.csr"))
    root.run("x509", "-req", "-in", site.path("between.csr"), "-CA", root.file, "-CAkey",
             site.path("root.key"), "-set_serial", "7", "-extfile", extensions, "-days", "9",
             "-out", site.path("between.pem"))
    between = Authority.__new__(Authority)
    between.place, between.name, between.serial = site.place, "between", 0
    certificate, key = between.sign("localhost")
    shutil.copy(certificate, os.path.join(live, "cert.pem"))
    shutil.copy(key, os.path.join(live, "privkey.pem"))
    shutil.copy(site.path("between.pem"), os.path.join(live, "chain.pem"))
    with open(os.path.join(live, "fullchain.pem"), "w", encoding="ascii") as full:
        for part in (certificate, site.path("between.pem")):
            full.write(read_file(part))


@OWN
def test_cloud_edge():
    def use(site):
        secure = ("--cafile", site.path("root.pem"))
        site.passes(site.ports[0], *alice(), *secure)
        site.passes(site.ports[1], *alice())
        check(not site.pub(site.ports[0], *alice()), "a client without TLS gets in")
        check(not site.pub(site.ports[0], *secure), "an anonymous client gets in")
    table = moves("edge.conf", use, before=make_chain)
    check("fullchain.pem" in table, table)


@OWN
def test_rights_of_listeners():
    def use(site):
        here, others = site.ports[:2]
        site.passes(here, topic="any/where")
        site.passes(here, "-u", "nobody", "-P", "knows", topic="any/where")
        site.passes(others, *alice())
        check(not site.pub(others), "an anonymous client gets in")
        check(not site.pub(others, "-u", "nobody", "-P", "knows"), "an unknown user gets in")
        site.pub(others, *alice("sensor7"), topic="any/else", message="not allowed")
        site.pub(here, topic="any/else/end", message="end")
        equal(site.sub(here, topic="any/else/#"), "end")
    table = moves("rights.conf", use)
    check('anonymous = "unrestricted"' in table, table)


@OWN
def test_a_free_listener_beside_anonymous_visitors():
    def use(site):
        visitors, own = site.ports[:2]
        site.passes(own, topic="any/where")
        site.pub(visitors, topic="public/a", message="not allowed")
        site.pub(own, topic="public/end", message="end")
        equal(site.sub(visitors, topic="public/#"), "end")
        equal(site.sub(visitors, "-t", "public/end", topic="any/where"), "end")
        equal(os.stat(site.path("mqtt.sock")).st_mode & 0o007, 0, "rights of other users")
    moves("controller.conf", use)


@OWN
def test_a_dashboard_is_no_listener():
    def use(site):
        site.passes(site.ports[0])
        check(not listening(site.ports[1]), "the port of the dashboard is open")
    table = moves("dashboard.conf", use, old=False)
    check("protocol http_api" in table.split("REFUSED")[1], table)


@OWN
@memory(128)
def test_version_2_1():
    def use(site):
        users, visitors = site.ports[:2]
        site.passes(users, *alice(), topic="public/a")
        check(not site.pub(users), "an anonymous client gets in")
        site.pub(visitors, *alice(), topic="public/b/1", message="not allowed")
        site.pub(users, *alice(), topic="public/b/2", message="end")
        equal(site.sub(visitors, topic="public/b/#"), "end")
        site.write("large", "x" * 17_000_000)
        done = run(have("mosquitto_pub"), "-p", str(users), *alice(), "-q", "1", "-t", "large",
                   "-f", site.path("large"))
        equal(done.returncode, 0, done.stderr)
    moves("newest.conf", use, old=False)


@OWN
def test_a_bridge_keeps_its_tls():
    with folder() as place, socket.create_server(("127.0.0.1", 0)) as far:
        site = Site(place)
        site.write("mosquitto.conf", f"listener {site.ports[0]} 127.0.0.1\nallow_anonymous true\n"
                   f"connection far\naddress 127.0.0.1:{far.getsockname()[1]}\ntopic a\n"
                   "remote_username a\nremote_password geheim\nbridge_tls_use_os_certs true\n")
        equal(site.convert()[0], 0)
        far.settimeout(PATIENCE)
        with Moved(site), far.accept()[0] as link:
            link.settimeout(PATIENCE)
            equal(link.recv(1), b"\x16", "the first byte of a TLS handshake")


@OWN
def test_old_style():
    with folder() as place:
        site = Site(place)
        site.take("old.conf")
        code, error = site.convert()
        equal(code, 1, error)
        check("--from 1" in error, error)
        check(not os.path.exists(site.path("skald.toml")), "something was written")
    moves("old.conf", lambda site: site.passes(site.ports[0], topic="a/b"), "--from", "1.4",
          old=False)


@OWN
def test_certificates():
    names = {}

    def make(site):
        authority = Authority(site.place)
        for name in ("localhost", "alice", "sensor7", "thief"):
            names[name] = authority.sign(name)
        shutil.copy(names["localhost"][0], site.path("server.pem"))
        shutil.copy(names["localhost"][1], site.path("server.key"))
        authority.revoke(names["thief"][0])

    def use(site):
        def shows(name):
            return ("--cafile", site.path("authority.pem"), "--cert", names[name][0], "--key",
                    names[name][1])
        port = site.ports[0]
        site.passes(port, *shows("alice"))
        site.pub(port, *shows("sensor7"), topic="devices/sensor7/t", message="its own")
        equal(site.sub(port, *shows("alice"), topic="devices/sensor7/t"), "its own")
        check(not site.pub(port, "--cafile", site.path("authority.pem")), "no certificate")
        check(not site.pub(port, *shows("thief")), "a revoked certificate")
    moves("certificates.conf", use, before=make)


KEY = "00112233445566778899aabbccddeeff"


def make_keys(site):
    site.write("keys", f"# the meters\nmeter-7:{KEY}\n")
    site.write("acl", "user alice\ntopic readwrite #\npattern readwrite plant1/devices/%u/#\n")


@OWN
def test_keys_and_a_mount_point():
    def use(site):
        office, meters, gateways = site.ports
        meter = ("--psk-identity", "meter-7", "--psk", KEY)
        site.passes(meters, *meter, topic="devices/meter-7/t")
        site.pub(meters, *meter, topic="devices/other/t", message="not allowed")
        check(site.pub(meters, *meter, topic="devices/meter-7/t", message="its own"), "no PUBACK")
        equal(site.sub(office, *alice(), topic="plant1/devices/meter-7/t"), "its own")
        site.pub(office, *alice(), topic="plant1/devices/other/t/end", message="end")
        equal(site.sub(office, *alice(), topic="plant1/devices/other/#"), "end")
        check(not site.pub(meters, *meter[:3], KEY[::-1]), "a wrong key is taken")
        check(not site.pub(meters, *alice()), "a client without a key gets in")
        site.passes(gateways, *meter, *alice())
        check(not site.pub(gateways, *meter), "a key replaces the password")
    table = moves("keys.conf", use, before=make_keys)
    check("REFUSED" not in table and "MISSING" not in table, table)


@OWN
def test_a_bridge_keeps_its_key():
    with folder() as place:
        site = Site(place)
        make_keys(site)
        office, meters, own = site.ports
        site.write("far.conf", f"user root\npsk_file {site.path('keys')}\nallow_anonymous true\n"
                   f"listener {office} 127.0.0.1\nlistener {meters} 127.0.0.1\npsk_hint meters\n")
        site.write("mosquitto.conf", f"listener {own} 127.0.0.1\nallow_anonymous true\n"
                   f"connection far\naddress 127.0.0.1:{meters}\ntopic orders in 1\n"
                   f"bridge_identity meter-7\nbridge_psk {KEY}\n")
        code, table = site.convert()
        check(code == 0 and KEY not in table, table)
        with Mosquitto(site, "far.conf"):
            until(lambda: site.pub(office, topic="orders", message="by key"), "the far broker")
            with Moved(site):
                equal(site.sub(own, topic="orders"), "by key")


@OWN
def test_go_auth():
    # go-auth's `pw` has made it from the password below.
    stored = ("PBKDF2$sha256$1000$UjHvZH0Jbj6CYvaPaYHDZg==$"
              "uav+l+9Mo7AOQ2j2s++6zbUobM/YxcNau25cSKPoHHM=")

    def make(site):
        site.write("operators", f"operator:{stored}\n")
        with contextlib.closing(sqlite3.connect(site.path("users.db"))) as database:
            database.executescript(f"""
                CREATE TABLE account (username TEXT, pass TEXT, super INT);
                CREATE TABLE acl (username TEXT, topic TEXT, rw INT);
                INSERT INTO account VALUES ('boss', '{stored}', 1), ('meter', '{stored}', 0);
                INSERT INTO acl VALUES ('meter', 'devices/%u/#', 4), ('operator', 'notes', 4)""")

    def use(site):
        port = site.ports[0]
        boss, meter, operator = (alice(name, "Tulip-42") for name in ("boss", "meter", "operator"))
        site.passes(port, *meter, topic="devices/meter/t")
        site.passes(port, *operator, topic="notes")
        for user in (meter, operator):
            site.pub(port, *user, topic="devices/other/t", message="not allowed")
        site.pub(port, *boss, topic="devices/other/t/end", message="end")
        equal(site.sub(port, *boss, topic="devices/other/#"), "end")
        check(not site.pub(port, *alice("meter", "wrong")), "a wrong password is taken")
        check(not site.pub(port), "an anonymous client gets in")
    moves("go_auth.conf", use, before=make, old=False)


@OWN
def test_bridges():
    table = moves("bridges.conf", lambda site: site.passes(site.ports[0]))
    for name in ("office", "supplier"):
        check(f'connection {name}' in table and f'[[bridge]] name = "{name}"' in table, table)
    check("geheim" not in table, "a password is shown")


@OWN
def test_a_folder_of_files():
    def make(site):
        os.mkdir(site.path("conf.d"))
        for name in ("10-listener.conf", "Users.conf"):
            site.take("include/" + name, "conf.d/" + name)
        site.take("include/mosquitto.conf")

    def use(site):
        site.passes(site.ports[0], *alice())
        check(not site.pub(site.ports[0]), "an anonymous client gets in")
    table = moves("", use, before=make)
    check("conf.d/Users.conf:2" in table, table)


@OWN
def test_no_option_leads_past_a_plugin():
    for name, option in (("plugin.conf", "plugin"), ("addon.conf", "auth_plugin")):
        with folder() as place:
            site = Site(place)
            site.take(name)
            without = ("--without", option)
            for arguments in ((), ("--from", "1"), without, (*without, "--from", "1")):
                code, error = site.convert(*arguments)
                equal(code, 1, error)
                check(not os.path.exists(site.path("skald.toml")), f"written with {arguments}")
            check("write its users into a `password_file`" in site.convert()[1], "the way out")


@OWN
def test_websockets():
    def use(site):
        site.passes(site.ports[0])
        page = WebClient(site.ports[1])
        page.send(connect("page", 4))
        equal(page.receive(), b"\x20\x02\0\0", "CONNACK")
        page.exchange(subscribe(1, "live", version=4), suback(1, 0, version=4))
        check(site.pub(site.ports[0], topic="live", message="now"), "cannot publish")
        page.expect(publish("live", b"now", version=4))
        page.close()
    moves("websocket.conf", use)


@OWN
def test_a_bridge_beside_the_node():
    """docs/guides/mosquitto.md: Mosquitto goes on as a bridge between Skald and another broker."""
    with folder() as place:
        site = Site(place)
        own, far, middle = site.ports
        site.write("far.conf", f"user root\nlistener {far} 127.0.0.1\nallow_anonymous true\n")
        topics = "topic orders/# both 1\ntopic sensors/# {} 1\n"
        site.write("bridge.conf", f"user root\nlistener {middle} 127.0.0.1\nallow_anonymous true\n"
                   f"connection office\naddress 127.0.0.1:{far}\n{topics.format('out')}"
                   f"connection skald\naddress 127.0.0.1:{own}\n{topics.format('in')}")
        with Node(arguments=("--port", str(own))), Mosquitto(site, "far.conf"):
            until(lambda: listening(far), "the far broker")
            with Mosquitto(site, "bridge.conf"):
                state = "$SYS/broker/connection/+/state"
                for port in (own, far):
                    until(lambda p=port: site.sub(p, topic=state, wait=1) == "1", "the bridge")
                site.pub(own, topic="sensors/1", message="from here")
                equal(site.sub(far, topic="sensors/1"), "from here")
                site.pub(far, topic="orders/1", message="from there")
                equal(site.sub(own, topic="orders/1"), "from there")


@OWN
def test_check_knows_the_user_of_the_service():
    """In a mount namespace of its own, where the system has a user `skald`."""
    with folder() as place:
        site = Site(place)
        os.chmod(place, 0o711)
        site.take("home.conf")
        equal(site.convert()[0], 0)
        site.write("users", read_file("/etc/passwd") + "skald:x:64321:64321::/:/bin/false\n")
        inside = f"mount --bind {site.path('users')} /etc/passwd && exec env -i \"$@\""
        outside = ("unshare", "-m", "sh", "-c", inside, "sh")
        if run(*outside, "true").returncode != 0:
            raise Skip("no rights for a mount namespace")
        check_it = (*outside, Node.program, "node", "--config", site.path("skald.toml"), "--check")
        os.chmod(site.path("passwords"), 0o644)
        done = run(*check_it)
        equal((done.returncode, done.stderr), (0, ""))
        os.chmod(site.path("passwords"), 0o600)
        done = run(*check_it)
        equal(done.returncode, 1)
        check("passwords: the service cannot read it" in done.stderr, done.stderr)


@OWN
def test_a_file_that_is_there_stays():
    with folder() as place:
        site = Site(place)
        site.take("home.conf")
        site.write("skald.toml", "# mine\n")
        os.chmod(site.path("skald.toml"), 0o640)
        equal(site.convert()[0], 0)
        equal(read_file(site.path("skald.toml.old")), "# mine\n")
        equal(os.stat(site.path("skald.toml")).st_mode & 0o777, 0o640, "its mode")
        code, error = site.convert()
        equal(code, 1)
        check("skald.toml.old" in error, error)


if __name__ == "__main__":
    raise SystemExit(main(globals()))
