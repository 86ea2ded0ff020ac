"""The Debian package in a fresh Debian: installs, is started as its unit says, serves, is upgraded
over itself with its state, restored as docs/guides/backup.md says, removed, purged.

    ./dev deb-test [--work DIR] [--keep] [SUITE...]

For each suite (default: the one of this machine) debootstrap makes a folder; the package is built
in a second one, with micromamba, when the suite is not this machine's. Takes root, debootstrap
and a mirror ($DEBIAN_MIRROR); without them the test says why and is skipped. The broker and all
that is started here lives in process and network namespaces of its own, and ends with them. Too
slow for every time: ./dev deb-test.
"""
import argparse
import glob
import http.client
import os
import re
import shlex
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time

from tests.docs.elsewhere import APT_INSTALL, DEB_TEST
from tests.docs.terminal import Terminal, blocks_with
from tests.tools.deb.manual_checks import check_completion, check_page
from tools.testbed import ROOT, Client, WireError
from tools.testbed import packets as mqtt
from tools.testbed.debian import APT, Debian, Failed, check, run, suite_of_this_machine, why_not

UNIT = "/lib/systemd/system/skald.service"
MARK = "\n# an administrator was here\n"


# -- the package

def build(suite, work):
    """The package for `suite`."""
    if suite == suite_of_this_machine():
        run(os.path.join(ROOT, "dev"), "deb", cwd=ROOT)
        [package] = glob.glob(os.path.join(ROOT, "build", "skald_*.deb"))
        return package
    debian = Debian(os.path.join(work, suite + "-build"))
    debian.create(suite)
    debian.copy_source()
    debian.install_toolchain()
    run(*debian.dev("deb"))
    [package] = glob.glob(debian.at("/src/build/skald_*.deb"))
    return package


def newer(package, work):
    """The same package as a later version."""
    with tempfile.TemporaryDirectory(dir=work) as folder:
        run("dpkg-deb", "-R", package, folder + "/root")
        control = folder + "/root/DEBIAN/control"
        with open(control, encoding="utf-8") as file:
            text = re.sub(r"(?m)^(Version: .*)$", r"\1+later", file.read())
        with open(control, "w", encoding="utf-8") as file:
            file.write(text)
        out = os.path.join(work, os.path.basename(package).replace(".deb", "+later.deb"))
        run("dpkg-deb", "--root-owner-group", "--build", folder + "/root", out)
    return out


# -- the steps

def installs(debian, package):
    shutil.copy(package, debian.at("/skald.deb"))
    debian.install("/skald.deb")
    user = debian.run("getent", "passwd", "skald").split(":")
    check(user[6].strip().endswith("nologin"), f"a shell for the user: {user}")
    modes = debian.run("stat", "-Lc", "%n %U:%G %a", "/etc/skald", "/etc/skald/skald.toml",
                       "/var/lib/skald", "/var/log/skald", "/usr/bin/skald").split("\n")
    wanted = ["/etc/skald root:skald 750", "/etc/skald/skald.toml root:skald 640",
              "/var/lib/skald skald:skald 750", "/var/log/skald skald:skald 750",
              "/usr/bin/skald root:root 755", ""]
    check(modes == wanted, f"owners and modes: {modes}")
    check(os.path.islink(debian.at("/etc/systemd/system/multi-user.target.wants/skald.service")),
          "the unit is not enabled")
    check("ok" in debian.run("/usr/bin/skald", "node", "--check", "--config",
                             "/etc/skald/skald.toml"), "its own configuration")
    check_page(debian.run("zcat", "/usr/share/man/man1/skald.1.gz"))
    check_completion(debian.read("/usr/share/bash-completion/completions/skald"))
    check("skald_balance(" in debian.read("/usr/include/skald_balancer.h"), "the balancers' header")


def unit_is_good(debian):
    debian.install("systemd")
    said = debian.run("env", "LC_ALL=C", "systemd-analyze", "verify", UNIT)
    check("skald" not in said, f"systemd-analyze verify: {said}")
    score = debian.run("env", "SYSTEMD_COLORS=0", "SYSTEMD_URLIFY=0", "systemd-analyze",
                       "security", "--offline=true", "--no-pager", "skald.service")
    print("   " + score.strip().split("\n")[-1].strip())


def in_own_network(*options):
    """Starts this program again where the unit's ports are free."""
    run("unshare", "--net", "--pid", "--fork", "--kill-child", "--mount", sys.executable,
        "-m", __spec__.name, *options)


def serves(debian, kept):
    in_own_network("--serve", debian.path, *(["--kept"] if kept else []))


def installs_tools(debian):
    debian.install("sudo")
    for block in blocks_with(APT_INSTALL):
        for command in filter(re.compile(APT_INSTALL).fullmatch, block.commands()):
            debian.run("sh", "-c", f"yes | {command}")
    debian.run("which", "mosquitto_pub", "mosquitto_sub", "openssl", "curl")


def upgrades(debian, package, work):
    with open(debian.at("/etc/skald/skald.toml"), "a", encoding="utf-8") as file:
        file.write(MARK)
    debian.install("--reinstall", "/skald.deb")
    shutil.copy(newer(package, work), debian.at("/later.deb"))
    debian.install("/later.deb")
    version = debian.run("dpkg-query", "-W", "-f=${Version} ${Status}", "skald")
    check("+later install ok installed" in version, version)
    check(MARK in debian.read("/etc/skald/skald.toml"), "the configuration was replaced")


def removes(debian):
    debian.run(*APT, "remove", "skald")
    for gone in ("/usr/bin/skald", UNIT, "/usr/share/doc/skald", "/usr/include/skald_balancer.h"):
        check(not os.path.exists(debian.at(gone)), f"{gone} is still there")
    check(os.listdir(debian.at("/var/lib/skald")), "the state is gone")
    check(MARK in debian.read("/etc/skald/skald.toml"), "the configuration is gone")


def purges(debian):
    debian.run(*APT, "purge", "skald")
    check(debian.fails("getent", "passwd", "skald"), "the user is still there")
    check(debian.fails("getent", "group", "skald"), "the group is still there")
    check(debian.fails("dpkg-query", "-W", "skald"), "dpkg still knows it")
    found = debian.run("find", "/etc", "/usr", "/var", "/lib/", "/run", "-name", "*skald*").split()
    found = [path for path in found if not path.startswith(("/var/cache/apt", "/var/log/apt"))]
    check(not found, f"left behind: {found}")


def test(suite, debian, package, work):
    size = os.path.getsize(package) // 1024
    print(f"== {suite}: {os.path.basename(package)}, {size} KiB", flush=True)
    steps = [
        ("installs", lambda: installs(debian, package)),
        ("its unit is verified", lambda: unit_is_good(debian)),
        ("serves", lambda: serves(debian, False)),
        ("upgrades over itself", lambda: upgrades(debian, package, work)),
        ("serves what it had", lambda: serves(debian, True)),
        ("restores a backup", lambda: in_own_network("--restore", debian.path)),
        ("serves what the backup had", lambda: serves(debian, True)),
        ("removes, state kept", lambda: removes(debian)),
        ("installs again over its state", lambda: debian.install("/skald.deb")),
        ("serves what it still had", lambda: serves(debian, True)),
        ("purges everything", lambda: purges(debian)),
        ("the tools of the guides install", lambda: installs_tools(debian)),
    ]
    for name, step in steps:
        begun = time.monotonic()
        step()
        print(f"ok {suite}: {name} ({time.monotonic() - begun:.1f} s)", flush=True)
    return len(steps)


# -- the broker, as its unit starts it

class Service:
    """Starts the unit's ExecStart as its User, with a notify socket and a watchdog."""

    def __init__(self, root):
        with open(root + UNIT, encoding="utf-8") as file:
            unit = dict(line.split("=", 1) for line in file.read().split("\n") if "=" in line)
        self.manager = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        notify = "/run/notify-of-the-test"
        if os.path.exists(root + notify):
            os.unlink(root + notify)
        self.manager.bind(root + notify)
        os.chmod(root + notify, 0o666)
        self.manager.settimeout(30)
        environment = {"PATH": "/usr/sbin:/usr/bin:/sbin:/bin", "NOTIFY_SOCKET": notify,
                       "WATCHDOG_USEC": str(int(unit["WatchdogSec"]) * 1_000_000)}
        hidden = f"subset={unit['ProcSubset']},hidepid={unit['ProtectProc']}"
        run("mount", "-t", "proc", "-o", hidden, "proc", root + "/proc")
        self.process = subprocess.Popen(
            ["chroot", root, "setpriv", "--reuid", unit["User"], "--regid", unit["Group"],
             "--clear-groups", "--no-new-privs", "--bounding-set", "-all",
             *shlex.split(unit["ExecStart"])], env=environment)
        self.expect("READY=1")

    def expect(self, word):
        while word not in self.manager.recv(4096).decode():
            pass

    def http(self, path):
        link = http.client.HTTPConnection("127.0.0.1", 9883, timeout=10)
        link.request("GET", path)
        answer = link.getresponse()
        return answer.status, answer.read().decode()

    def end(self):
        self.process.send_signal(signal.SIGTERM)
        self.expect("STOPPING=1")
        check(self.process.wait(30) == 0, f"exit code {self.process.returncode}")


def exchange(link, packet, wanted=None):
    link.send(packet)
    got = link.next()
    check(wanted is None or got.type == wanted, f"{got}")
    return got


def serve(root, kept):
    """A retained message and a session with a message that waits; or what was kept of both."""
    run("ip", "link", "set", "lo", "up")
    service = Service(root)
    reload_and_look(service)
    expiry = mqtt.prop(0x11, 100_000)

    def client(name, clean=True):
        link = Client(1883, 5)
        connack = exchange(link, mqtt.connect(name, 5, clean=clean, properties=expiry), 2)
        return link, connack
    if not kept:
        sleeper, _ = client("sleeper")
        exchange(sleeper, mqtt.subscribe(1, ("deb/#", 1)), 9)
        sleeper.close()
        sender, _ = client("sender")
        exchange(sender, mqtt.publish("deb/kept", "a message", 1, 1, retain=True), 4)
    else:
        sleeper, connack = client("sleeper", clean=False)
        check(connack.present == 1, "the session is gone")
        got = sleeper.next()
        check((got.topic, got.payload) == ("deb/kept", b"a message"), f"queued: {got}")
        sleeper.close()  # not acknowledged: it waits for the next time too
        fresh, _ = client("fresh")
        fresh.send(mqtt.subscribe(1, ("deb/kept", 0)))
        check(fresh.next().type == 9, "SUBACK")
        check(fresh.next().payload == b"a message", "the retained message")
    service.end()


def restore(root):
    run("ip", "link", "set", "lo", "up")
    running, backup = [Service(root)], "/var/backups/skald.backup"

    def systemctl(words):
        if words == ["stop", "skald"]:
            running.pop().end()
        else:
            check(words == ["start", "skald"], f"no stand-in for systemctl {words}")
            running.append(Service(root))
    terminal = Terminal(root, "systemctl", systemctl, ["chroot", root, "bash"])
    ctl = "skald ctl --data /var/lib/skald"
    terminal.enter(f"{ctl} backup {backup}; chown skald {backup}")
    terminal.enter(f"{ctl} publish deb/kept 'after the backup' --retain --qos 1")
    terminal.follow("runuser")
    terminal.check_all_followed(DEB_TEST)
    terminal.enter(f"systemctl stop skald; rm -r {backup} /var/lib/skald.before")


def reload_and_look(service):
    service.process.send_signal(signal.SIGHUP)
    service.expect("RELOADING=1")
    service.expect("READY=1")
    until = time.monotonic() + 20
    while service.http("/readyz")[0] != 200:
        check(time.monotonic() < until, service.http("/readyz"))
        time.sleep(0.1)
    check(service.http("/livez")[0] == 200, "livez")
    check("skald_build_info" in service.http("/metrics")[1], "metrics")


# -- main

def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("suites", nargs="*")
    parser.add_argument("--work", help="where the folders are made; default: a temporary one")
    parser.add_argument("--keep", action="store_true", help="leaves the folders")
    parser.add_argument("--serve", help=argparse.SUPPRESS)
    parser.add_argument("--kept", action="store_true", help=argparse.SUPPRESS)
    parser.add_argument("--restore", help=argparse.SUPPRESS)
    arguments = parser.parse_args()
    if arguments.restore:
        restore(arguments.restore)
        return 0
    if arguments.serve:
        serve(arguments.serve, arguments.kept)
        return 0
    if why := why_not("dpkg-deb", "ip"):
        print(f"skipped: {why}\n0 passed, 0 failed, 1 skipped")
        return 0
    passed, failed = 0, 0
    work = tempfile.mkdtemp(prefix="skald-deb-", dir=arguments.work)
    try:
        for suite in arguments.suites or [suite_of_this_machine()]:
            try:
                debian = Debian.kept(os.path.join(work, suite), suite)
                passed += test(suite, debian, build(suite, work), work)
            except (Failed, WireError, OSError) as error:
                failed += 1
                print(f"failed {suite}: {error}", flush=True)
    finally:
        if not arguments.keep:
            shutil.rmtree(work)
    print(f"{passed} passed, {failed} failed")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
