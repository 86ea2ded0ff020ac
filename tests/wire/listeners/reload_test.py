"""A reload opens, changes and closes listeners. tests/scripts/setup/listeners.txt has the rules."""
import os
import re
import shutil
import signal
import socket
import stat
import threading

from tests.wire.certificates import Authority
from tests.wire.harness import OWN, Skip, folder, have, main
from tests.wire.listeners.keyed import HEX, Keyed
from tests.wire.listeners.transports import TlsClient, WebClient, tls_listener
from tools.testbed import (
    Client,
    Configured,
    ask,
    check,
    ctl,
    equal,
    free_ports,
    read_file,
    write_file,
)
from tools.testbed.packets import PINGREQ, PINGRESP, connect

CLOSED = 0x98
QUIET = {"node.watch_files": "false"}


def table(port, rest="", bind="127.0.0.1"):
    return f'[[listener]]\nbind = "{bind}"\nport = {port}\n{rest}\n'


def reload(node, config, **options):
    write_file(node.config, config)
    return ctl(node.data, "reload", "--yes", **options).strip()


def logged_in(node, client):
    node.clients.append(client)
    equal(client.ask(connect("")).reason, 0, "CONNACK")
    return client


def stay(*clients):
    for client in clients:
        client.exchange(PINGREQ, PINGRESP)


def listens(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


def addresses(node):
    return [one["address"] for one in ask(node.data, "listeners")["listeners"]]


def unix_client(node, path):
    client = node.socket()
    client.socket.close()
    client.socket = socket.socket(socket.AF_UNIX)
    client.socket.connect(path)
    return logged_in(node, client)


@OWN
def test_each_kind_comes_and_goes():
    tls, web, proxied = free_ports(3)
    with folder() as place, Configured(table(0), data=True, env=QUIET) as node:
        authority, path, first = Authority(place), f"{place}/mqtt", node.port
        bystander = node.client()
        answer = reload(node, table(tls, tls_listener(authority)) + table(web, 'protocol = "ws"')
                        + table(proxied, "proxy = true") + table(0, bind=path) + table(0))
        opened = [f"127.0.0.1:{port}" for port in (tls, web, proxied)] + [path]
        equal(answer, "reloaded" + "".join(f"; opened the listener {one}" for one in opened))
        equal(addresses(node), [*opened, f"127.0.0.1:{first}"])
        node.wait_for_log(f"listens on {path}")
        node.port = first
        behind = Client(proxied)
        behind.send(b"PROXY TCP4 127.0.0.2 127.0.0.1 1 2\r\n")
        clients = [logged_in(node, TlsClient(tls, authority)), logged_in(node, WebClient(web)),
                   logged_in(node, behind), unix_client(node, path)]
        node.write(table(0))
        node.process.send_signal(signal.SIGHUP)
        for client in clients:
            equal(client.next().reason, CLOSED, "DISCONNECT")
        node.wait_for_log(f"reload: closed the listener {path} and its clients")
        check(not any(map(listens, (tls, web, proxied))) and not os.path.exists(path), "still open")
        equal(addresses(node), [f"127.0.0.1:{first}"])
        stay(bystander, node.client())


@OWN
def test_a_refused_reload_changes_nothing():
    old, new = free_ports(2)
    with folder() as place, socket.create_server(("127.0.0.1", 0)) as other, \
            Configured(table(old), data=True, env=QUIET) as node:
        taken, path, client = other.getsockname()[1], f"{place}/mqtt", node.client()
        write_file(f"{place}/bad.pem", "no certificate")
        good = table(new) + table(old, bind="localhost") + table(0, bind=path)
        for bad, why in (
                (table(taken), f"cannot listen on 127.0.0.1:{taken}: Address already in use"),
                (table(0, bind=f"{place}/no/mqtt"), "No such file"),
                (table(0, f'protocol = "tls"\ncertificate_file = "{place}/bad.pem"'), "bad.pem")):
            answer = reload(node, good + bad + "[mqtt]\nallow_anonymous = true\n", fails=True)
            check("the old configuration is kept" in answer and why in answer, answer)
            check(not listens(new) and not os.path.exists(path), "a new socket is open")
            equal(addresses(node), [f"127.0.0.1:{old}"])
            stay(client, node.client())
        # The new address overlaps the old one.
        check(f"closed the listener 127.0.0.1:{old}" in reload(node, good), "answer")
        client.expect_end(CLOSED)
        stay(logged_in(node, Client(old)), logged_in(node, Client(new)))
        with socket.socket() as rival:
            rival.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            try:
                rival.bind(("127.0.0.1", old))
                raise AssertionError("the port is shared")
            except OSError:
                pass


@OWN
def test_a_changed_listener_keeps_its_socket():
    with Configured(table(0), data=True, env=QUIET) as node:
        port, done, refused = node.port, threading.Event(), []

        def knock():
            while not done.wait(0.005):
                refused.extend([] if listens(port) else [port])

        thread = threading.Thread(target=knock)
        thread.start()
        try:
            for number in range(3):
                client, mount = node.client(), f'mount_point = "p{number}/"\n'
                reload(node, table(0, f'mount_point = "p{number - 1}/"\n' * (number > 0)
                                   + "backlog = 2000"))
                stay(client)
                equal(reload(node, table(0, mount)), "reloaded; changed backlog, mount_point of "
                      f"the listener 127.0.0.1:{port}, and closed its clients")
                client.expect_end(CLOSED)
        finally:
            done.set()
            thread.join()
        equal(refused, [])


@OWN
def test_listeners_with_any_port_are_told_apart():
    plain, web = table(0), table(0, 'protocol = "ws"')
    with Configured(plain, data=True, env=QUIET) as node:
        first, client = node.port, node.client()
        ports = [int(one) for one in re.findall(r":(\d+)", reload(node, web + plain + plain))]
        browser, second = logged_in(node, WebClient(ports[0])), logged_in(node, Client(ports[1]))
        equal(reload(node, plain + plain + web), "reloaded")
        equal(reload(node, table(0, 'protocol = "ws"\nbacklog = 9') + plain),
              f"reloaded; changed backlog of the listener 127.0.0.1:{ports[0]}, and kept its "
              f"clients; closed the listener 127.0.0.1:{ports[1]} and its clients")
        second.expect_end(CLOSED)
        stay(client, browser, logged_in(node, Client(first)))


@OWN
def test_other_files_judge_the_connected_clients():
    with folder() as place:
        ours, theirs = Authority(place), Authority(place, "theirs")
        write_file(f"{place}/both.pem", read_file(ours.file) + read_file(theirs.file))
        server = tls_listener(ours)

        def asks(file):
            return table(0, f'{server}client_certificate = "required"\nclient_ca_file = "{file}"')

        with Configured(table(0, server), data=True, env=QUIET) as node:
            unknown = logged_in(node, TlsClient(node.port, ours))
            reload(node, asks(f"{place}/both.pem"))
            equal(unknown.next().reason, CLOSED, "DISCONNECT")
            kept, gone = (logged_in(node, TlsClient(node.port, ours, own=one.sign(name)))
                          for one, name in ((ours, "kept"), (theirs, "gone")))
            check("kept its clients" in reload(node, asks(ours.file)), "answer")
            equal(gone.next().reason, 0x87, "DISCONNECT")
            stay(kept)
            reload(node, table(0))
            equal(kept.next().reason, CLOSED, "a client of the listener's earlier settings")
            stay(node.client())


@OWN
def test_pre_shared_keys():
    with Keyed("", rest="[node]\nwatch_files = false\n") as node:
        device, config = node.device(), read_file(node.config)
        shutil.copy(node.path("keys"), node.path("moved"))
        config = config.replace(node.path("keys"), node.path("moved"))
        reload(node, config)
        stay(device)
        write_file(node.path("moved"), f"other:{HEX}\n")
        reload(node, config)
        equal(device.next().reason, 0x87, "DISCONNECT")
        device = node.device(identity="other")
        reload(node, table(0))
        equal(device.next().reason, CLOSED, "DISCONNECT")


@OWN
def test_access_to_a_unix_socket():
    with folder() as place:
        path = f"{place}/mqtt"
        with Configured(table(0) + table(0, bind=path), data=True, env=QUIET) as node:
            client = unix_client(node, path)
            reload(node, table(0) + table(0, 'socket_access = "group"', path))
            equal(stat.S_IMODE(os.stat(path).st_mode), 0o660)
            client.expect_end(CLOSED)
            client = unix_client(node, path)
            reload(node, table(0) + table(0, bind=path))
            equal(stat.S_IMODE(os.stat(path).st_mode), 0o666)
            stay(client)


@OWN
def test_a_privileged_port():
    if int(read_file("/proc/sys/net/ipv4/ip_unprivileged_port_start")) <= 883:
        raise Skip("everybody may use low ports here")
    drop = [have("setpriv"), "--bounding-set", "-net_bind_service"] if os.geteuid() == 0 else []
    with Configured(table(0), data=True, env=QUIET, wrapper=drop) as node:
        answer = reload(node, table(0) + table(883), fails=True)
        check("127.0.0.1:883: Permission denied; a port below 1024 needs" in answer, answer)


@OWN
def test_a_public_listener_needs_a_login():
    with Configured(table(0), env=QUIET) as node:
        node.write(table(0, bind="0.0.0.0"))
        node.process.send_signal(signal.SIGHUP)
        node.wait_for_log("the old configuration is kept: .* no login is configured")
        stay(node.client())


if __name__ == "__main__":
    raise SystemExit(main(globals()))
