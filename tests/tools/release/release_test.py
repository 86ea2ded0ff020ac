"""The files that `./dev release` has made, at work: `./dev release-test`."""
import argparse
import glob
import itertools
import json
import os
import shutil
import socket
import ssl
import sys
import tempfile

from tests.mqtt.connectors.sink.real.cases import Sinking, arrived, numbers
from tests.mqtt.connectors.sink.real.targets import Http, Postgresql
from tests.tools.deb import trials
from tests.tools.deploy.load import Load
from tests.tools.deploy.machine import attempt, read, run, unpack_programs, write
from tests.tools.deploy.network import GATEWAY, Network
from tests.upgrade import mixed_load, stored
from tests.upgrade.releases import read_replicas
from tests.wire.auth.guarded import user
from tests.wire.messages import acked
from tools.release.__main__ import ARCHITECTURES, DOCUMENTS, FILES, HOME, build
from tools.testbed import (ROOT, Client, Cluster, Node, ask, check, ctl, equal, free_ports, manage,
                           packets, until)
from tools.testbed.debian import Debian

SUITES = {"Debian 12": "bookworm", "Debian 13": "trixie"}
NAME = "target.example"  # only the test's DNS server knows it
SLOWLY = 180  # seconds, for a node under qemu
WIRE_TESTS = ["upgrade.pinned", "wire.protocol.connect", "wire.protocol.qos_flows",
              "wire.protocol.subscribing", "wire.retained.retained_rules",
              "wire.sessions.persistent_session", "wire.auth.scram"]


def released(pattern):
    [path] = glob.glob(f"{FILES}/{pattern}")
    return path


def script(path, text):
    os.chmod(write(path, f'#!/bin/sh\n{text} "$@"\n'), 0o755)
    return path


def unpacked(arch, work):
    """The folder of that archive."""
    folder = tempfile.mkdtemp(dir=work)
    run("tar", "-C", folder, "--strip-components=1", "-xf", released(f"*-{arch}.tar.gz"))
    return folder


def emulated(work):
    """The arm64 archive as a program. Does as its bin/skald, but through qemu."""
    lib = unpacked("arm64", work) + "/lib"
    return script(f"{work}/skald", f"exec 9<{lib}/loader qemu-aarch64 {lib}/skald")


def fresh(suite, work):
    run("cp", "-a", Debian.kept(f"{HOME}/{suite}", suite).path, work)
    return f"{work}/{suite}"


def files(work):
    listed = run("sha256sum", "--check", "SHA256SUMS", cwd=FILES).splitlines()
    equal(len(listed), len(os.listdir(FILES)) - 1, "files with a checksum")
    rows = [line.split("\t") for line in read(released("*-components.tsv")).splitlines()]
    for arch in ARCHITECTURES:
        folder = unpacked(arch, work)
        check("bin/skald node" in read(f"{folder}/README.txt"), "the README")
        licensed = set(os.listdir(f"{folder}/share/doc"))
        equal(licensed - {"skald"}, {row[0] for row in rows if row[4:] == [arch, "all"]}, arch)
        check({"libc6", "libssl3", "libcli11-dev"} < licensed, f"the licences: {licensed}")
        print(f"ok {arch}: {len(licensed) - 1} components, each with its licence")
    alerts = run("tar", "-xOf", released("*.tgz"), "skald/files/alerts.yml")
    equal(alerts, read(f"{ROOT}/tools/grafana/alerts.yml"), "the chart's copy of a linked file")


def image(work):
    unpack_programs("qemu-user-static", work)
    for arch, qemu in zip(ARCHITECTURES, ("qemu-x86_64", "qemu-aarch64")):
        run("skopeo", "--override-arch", arch, "copy", "oci-archive:" + released("*-image.tar"),
            f"oci:{work}/layout:{arch}")
        run("umoci", "unpack", "--image", f"{work}/layout:{arch}", f"{work}/{arch}")
        root = f"{work}/{arch}/rootfs"
        shutil.copy(f"{work}/{qemu}-static", f"{root}/qemu")
        for command in ("skald --version", "curl --version", "jq --version", "sh -c :"):
            run("chroot", root, "/qemu", *f"/usr/bin/{command}".split())
        print(f"ok the image for {arch} runs skald, curl, jq and sh")


def package(work):
    """It was built on Debian 12, and has to do without that release's libraries."""
    trials.test("trixie", Debian(fresh("trixie", work)), released("*_amd64.deb"), work)
    run("dpkg-deb", "-x", released("*_arm64.deb"), work)
    run("mv", *DOCUMENTS, f"{work}/usr/lib/skald", cwd=f"{work}/usr/share/doc/skald")
    run("diff", "-r", f"{work}/usr/lib/skald", unpacked("arm64", work))
    print("ok the package for arm64 has the files of its archive")


def serve_in(root):
    """Runs in a network of its own."""
    Network(root).resolve = lambda name: ["127.0.0.1"] * (name == NAME)
    write(f"{root}/etc/resolv.conf", f"nameserver {GATEWAY}\n")
    shutil.copy(released("*-amd64.tar.gz"), f"{root}/archive")
    run("chroot", root, "sh", "-ec", "mkdir '/a folder'; tar -C '/a folder' -xzf /archive;"
        "ln -s /a*/skald-*/bin/skald /bin/skald")
    tempfile.tempdir = tempfile.mkdtemp(prefix="skald-release-")
    os.chmod(tempfile.tempdir, 0o755)
    for shared in ("/proc", "/dev", tempfile.tempdir):
        os.makedirs(root + shared, exist_ok=True)
        run("mount", "--rbind", shared, root + shared)
    Node.program = script(f"{root}/start", f"exec chroot {root} /bin/skald")
    for name in ("SSL_CERT_FILE", "SSL_CERT_DIR"):
        os.environ.pop(name, None)

    web, database = Http(tls=True), Postgresql()
    web.certificate, web.key = web.authority.sign("web", f"DNS:{NAME}")
    write(f"{root}/etc/ssl/certs/ca-certificates.crt", read(web.authority.file))
    identity = {"certificate_file": web.certificate, "key_file": web.key}
    database.keys["url"] += "?sslmode=require"
    with web, database:
        for target, keys in ((web, identity), (database, {})):
            [port] = free_ports(1)
            listener = f"[[listener]]\nprotocol = 'tls'\nport = {port}\n" + "".join(
                f"{key} = {json.dumps(path)}\n" for key, path in identity.items())
            url = target.keys["url"].replace("127.0.0.1", NAME)
            with Sinking(target, more=listener, url=url, **keys) as node:
                tls = ssl.create_default_context(cafile=web.authority.file)
                client = Client.of(tls.wrap_socket(
                    socket.create_connection(("127.0.0.1", port)), server_hostname=NAME))
                equal(client.ask(packets.connect("device", 5)).reason, 0, "CONNACK")
                for payload in numbers(0, 20):
                    acked(client, "in/a", payload)
                node.drained()
                equal(arrived(target), list(range(20)), "the messages at the target")
                loaded = {line.split(None, 5)[5] for line in read(f"/proc/{node.pid}/maps")
                          .splitlines() if "r-xp" in line and "/" in line}
                equal([one for one in loaded if "/a folder/" not in one], [], "other libraries")
    shutil.rmtree(tempfile.tempdir)


def bare(work):
    roots = {title: fresh(suite, work) for title, suite in SUITES.items()}
    roots["BusyBox"] = root = f"{work}/busybox"
    os.makedirs(f"{root}/bin")
    unpack_programs("busybox-static", f"{root}/bin")
    run("chroot", root, "/bin/busybox", "--install", "-s", "/bin")
    for title, root in roots.items():
        run("unshare", "--net", "--pid", "--mount-proc", "--fork", "--kill-child", sys.executable,
            "-B", "-c", f"from {__spec__.name} import serve_in; serve_in({root!r})")
        print(f"ok {title}: serves TLS, resolves a name by DNS, feeds HTTPS and PostgreSQL")
    passes("wire.migration.import_database", unpacked("amd64", work) + "/bin/skald",
           "sessions_and_messages")  # for this, the program starts itself again


def passes(test, *arguments):
    done = attempt(sys.executable, "-B", "-m", f"tests.{test}_test", *arguments)
    check(done.returncode == 0, f"{test}: {done.stdout}{done.stderr}")
    print(f"ok {test}: {done.stdout.splitlines()[-1]}")


def build_test_programs(work):
    """For arm64. They come to where tests look for them, beside the program."""
    targets = ("tests/upgrade/pinned_bytes_test", "tests/upgrade/dump")
    folder = build("arm64", *targets)
    for target in targets:
        script(f"{work}/{target}", f"exec qemu-aarch64 -L {HOME}/arm64 {folder}/{target}")


def arm(work):
    build_test_programs(work)
    done = attempt(f"{work}/tests/upgrade/pinned_bytes_test", "--report_level=short", "--",
                   f"{ROOT}/tests/upgrade/pinned_bytes.txt")
    check(done.returncode == 0, done.stdout + done.stderr)
    print("ok pinned-bytes:", " ".join(done.stderr.split()))
    program = emulated(work)
    for test in WIRE_TESTS:
        passes(test, program)


def lead_all(data):
    own = ask(data, "status")["self"]
    for one in ask(data, "ranges"):
        manage(data, "transfer", one["id"], own)
    until(lambda: {one["leader"] for one in ask(data, "ranges")} == {own}, "it leads", SLOWLY)


def mixed(work):
    """Both kinds of node lead ranges. In the end, all must hold the same keys and values."""
    build_test_programs(work)
    Node.program = f"{work}/native"
    os.symlink(unpacked("amd64", work) + "/bin/skald", Node.program)
    programs, ports = (None, None, emulated(work)), free_ports(3)
    with (Http() as target, Node(1) as far,
          Cluster(loops=1, admin=True, tls=True, start=False) as cluster):
        preamble = user("load") + mixed_load.configuration(target, far)
        for index, port in enumerate(ports):
            cluster.configs[index].write(port=port, preamble=preamble)
            cluster.start(index, program=programs[index])
        cluster.wait_until_ready(SLOWLY)
        until(lambda: cluster.has_voters(3), "three voters", SLOWLY)
        turns = itertools.cycle(ports)
        load, kinds = Load(lambda: ("127.0.0.1", next(turns)), "sesame"), None
        try:
            kinds = mixed_load.MixedLoad(cluster, target, far)
            for store in ("dist", "inbox", "retain"):  # they would undo the transfers
                ctl(cluster.data(0), "balancer", f"{store}.range_leader", "off")
            for arch, index in (("arm64", 2), ("amd64", 0)):
                lead_all(cluster.data(index))
                kinds.proceed(5)
                print(f"ok {arch} leads all ranges: {load.verify()}")
        finally:
            load.running = False
            if kinds:
                kinds.stop()
        nodes = until(lambda: read_replicas(cluster, programs), "a common index", SLOWLY)
        equal(stored.differences(*nodes)[:6], [], "differences between the replicas")
        load.verify_away(load.acknowledged)
        print(f"ok equal on two amd64 nodes and one arm64 node: {len(nodes[0])} keys of "
              f"{len(stored.kinds_of(nodes[0]))} kinds; {kinds.verify()}")


def main():
    parts = {part.__name__: part for part in (files, image, bare, package, arm, mixed)}
    parser = argparse.ArgumentParser(prog="./dev release-test", description=__doc__)
    parser.add_argument("parts", nargs="*", default=list(parts), help=f"default: {' '.join(parts)}")
    sys.stdout.reconfigure(line_buffering=True)
    for name in parser.parse_args().parts:
        with tempfile.TemporaryDirectory(dir=HOME) as work:
            parts[name](work)


if __name__ == "__main__":
    main()
