"""skald cert: the certificates of nodes, listeners and devices, as their peers see them."""
import os
import pathlib
import re
import shutil
import ssl
import subprocess
import time
import types

from tests.wire.clocks import DAY, wrong_clock
from tests.wire.harness import OWN, folder, have, main, sanitized, slow
from tests.wire.listeners.transports import Listening, TlsClient
from tools.testbed import Skip, check, equal, output, read_file, run, write_file

CLIENTS = "certificates/clients"


def cert(place, *arguments):
    return run("cert", "--dir", place, *arguments)


def read(*path):
    return read_file(os.path.join(*path))


def talk(place, server_name, client_name):
    """The common name that each side sees of the other, over TLS with both certificates."""
    sides = []
    for name, protocol in ((server_name, ssl.PROTOCOL_TLS_SERVER),
                           (client_name, ssl.PROTOCOL_TLS_CLIENT)):
        context = ssl.SSLContext(protocol)
        context.verify_mode = ssl.CERT_REQUIRED
        context.load_verify_locations(os.path.join(place, "authority.pem"))
        context.load_cert_chain(os.path.join(place, name + ".pem"),
                                os.path.join(place, name + ".key"))
        sides.append(context)
    to_server, to_client = ssl.MemoryBIO(), ssl.MemoryBIO()
    server = sides[0].wrap_bio(to_server, to_client, server_side=True)
    client = sides[1].wrap_bio(to_client, to_server, server_hostname="node.skald")
    for _ in range(4):
        for side in (client, server):
            try:
                side.do_handshake()
            except ssl.SSLWantReadError:
                pass
    return [dict(item for part in side.getpeercert()["subject"] for item in part)["commonName"]
            for side in (server, client)]


@OWN
def test_nodes_know_each_other_by_their_certificates():
    with folder() as parent:
        place = os.path.join(parent, "certificates")
        code, out, error = cert(place, "--env", "Prod", "node1", "node2")
        equal((code, error), (0, ""))
        check("certificate_file = \"node1.pem\"" in out and "env = \"Prod\"" in out, out)
        equal(sorted(os.listdir(place)), ["authority.key", "authority.pem", "node1.key",
                                          "node1.pem", "node2.key", "node2.pem", "revoked.pem"])
        for name in ("authority.key", "node1.key"):
            equal(os.stat(os.path.join(place, name)).st_mode & 0o777, 0o600, name)
        equal(talk(place, "node1", "node2"), ["Prod/node2", "Prod/node1"])
        # The same authority signs for a node that comes later.
        authority = read(place, "authority.pem")
        equal(cert(place, "--env", "Prod", "node3")[0], 0)
        equal(read(place, "authority.pem"), authority)
        equal(talk(place, "node1", "node3"), ["Prod/node3", "Prod/node1"])


@OWN
def test_no_file_is_replaced_and_names_must_fit():
    with folder() as place:
        equal(cert(place, "node1")[0], 0)
        key = read(place, "node1.key")
        code, _, error = cert(place, "node1")
        equal(code, 1)
        check("node1.key is there already" in error, error)
        equal(read(place, "node1.key"), key)
        for name, reason in (("x" * 60, "64 bytes"), ("a/b", "cannot be the name"),
                             ("authority", "cannot be the name")):
            code, _, error = cert(place, name)
            equal(code, 1, name)
            check(reason in error, error)
        check(cert(place, "--days", "0", "node2")[0] != 0, "no days")
        check(cert(place)[0] != 0, "no node")


@OWN
def test_revocation_lists_are_those_of_openssl():
    with folder() as place, folder() as other:
        equal(cert(place, "node1", "node2", "node3")[0], 0)
        equal(cert(other, "node1")[0], 0)

        def valid():
            return [name for name in ("node1", "node2", "node3") if subprocess.run(
                [have("openssl"), "verify", "-crl_check", "-CAfile", "authority.pem", "-CRLfile",
                 "revoked.pem", f"{name}.pem"], cwd=place, capture_output=True, check=False,
                timeout=60).returncode == 0]
        equal(valid(), ["node1", "node2", "node3"])
        for name in ("node3", "node1", "node3"):
            equal(cert(place, "--revoke", os.path.join(place, f"{name}.pem"))[0], 0, name)
        equal(cert(place, "node4")[0], 0, "a later node leaves the list as it is")
        for wrong in (f"{other}/node1.pem", f"{place}/authority.pem", f"{place}/node2.key"):
            code, _, error = cert(place, "--revoke", wrong)
            check(code == 1 and f"{wrong} is not revoked" in error, error)
        check(cert(place, "--revoke", f"{place}/node2.pem", "node5")[0] != 0, "both at once")
        equal(valid(), ["node2"])


class Site:
    """A folder in which an operator runs commands. Paths are relative to it."""

    def __init__(self, place):
        self.place = pathlib.Path(place)

    def skald(self, line, ahead=None, fails=False):
        clock = wrong_clock(ahead) if ahead else {}
        if ahead and sanitized():
            raise Skip("faketime and ASan both want to be the first library")
        return output(*line.split(), cwd=self.place, env=clock, fails=fails)

    def openssl(self, line):
        return subprocess.run([have("openssl"), *line.split()], cwd=self.place, check=False,
                              capture_output=True, text=True, timeout=60).stdout

    def verifies(self, file, trusted, more=""):
        return "OK" in self.openssl(
            f"verify -x509_strict -CAfile {trusted} -untrusted {file} {more} {file}")

    def is_admitted(self, device):
        return self.verifies(device, "node1/clients-authority.pem",
                             "-crl_check -CRLfile node1/clients-revoked.pem")

    def keep(self, file, name):
        shutil.copy(self.place / file, self.place / name)

    def listening(self):
        home = self.place / "node1"
        return Listening(f'protocol = "tls"\ncertificate_file = "{home}/server.pem"\n'
                         f'key_file = "{home}/server.key"\nclient_certificate = "required"\n'
                         f'client_ca_file = "{home}/clients-authority.pem"\n'
                         f'revoked_file = "{home}/clients-revoked.pem"\n')


@OWN
def test_a_revocation_on_a_machine_that_is_ahead_refuses_nobody_else():
    with folder() as place:
        site = Site(place)
        site.skald("init")
        site.skald("cert --device good stolen")
        with site.listening() as node:
            site.skald(f"cert --device --revoke {CLIENTS}/stolen.pem", ahead="+5m")
            site.keep(f"{CLIENTS}/revoked.pem", "node1/clients-revoked.pem")
            node.hang_up()
            own = [f"{place}/{CLIENTS}/good.{kind}" for kind in ("pem", "key")]
            trusted = types.SimpleNamespace(file=f"{place}/{CLIENTS}/authority.pem")
            equal(TlsClient(node.port, trusted, own=own).login("good"), 0)
        equal([site.is_admitted(f"{CLIENTS}/{name}.pem") for name in ("good", "stolen")],
              [True, False])
        check("Authority Key Identifier" in site.openssl(f"crl -text -in {CLIENTS}/revoked.pem"),
              "the list names its key")


@OWN
def test_a_renewal_after_eleven_months_lasts_a_year():
    with folder() as place:
        site = Site(place)
        site.skald("cert --env Prod --days 365 node1 node2")
        for ending in ("pem", "key"):
            (site.place / f"certificates/node1.{ending}").unlink()
        site.skald("cert --env Prod --days 365 node1", ahead="+340d")

        def lasts(name):
            return [site.verifies(f"certificates/{name}.pem", "certificates/authority.pem",
                                  f"-attime {int(time.time()) + day * DAY}") for day in (704, 706)]
        equal(lasts("node1"), [True, False], "a new one is valid after 704 and 706 days")
        site.skald("cert --renew node2", ahead="+340d")
        equal(lasts("node2"), [True, False], "a renewed one")


@OWN
def test_a_later_node_gets_the_env_of_the_folder():
    with folder() as place:
        site = Site(place)
        site.skald("init node1 node2 node3")
        check('env = "Prod"' in site.skald("cert node4"), "the env of init")
        site.skald("cert --dir bare --env Plant node1")
        (site.place / "bare/node1.pem").unlink()
        site.skald("cert --dir bare node2 node3")
        equal(talk(f"{place}/bare", "node2", "node3"), ["Plant/node3", "Plant/node2"])
        site.skald("cert --env Test node5")
        check("give --env" in site.skald("cert node6", fails=True), "two are in use")


@OWN
def test_a_wrong_folder_is_told_and_a_name_is_enough_to_revoke():
    with folder() as place:
        site = Site(place)
        site.skald("init --dir site node1 node2")
        check("use --dir site/certificates" in site.skald("cert --dir site --device a", fails=True),
              "no second authority beside that of init")
        check("in the folder of `skald init`" in site.skald("cert --renew", fails=True), "where")
        check("makes a new one" in site.skald("cert --device a"), "a new authority is told")
        check("clients/a.pem is refused" in site.skald("cert --device --revoke a"), "a device")
        for kind, file in (("", "node"), ("--listener", "server")):
            told = site.skald(f"cert --dir site/certificates {kind} --revoke node2")
            check(f"node2/{file}.pem is refused" in told, told)


@OWN
def test_a_renewal_keeps_key_names_and_issue_time_and_a_revocation_finds_it():
    with folder() as place:
        site, device = Site(place), f"{CLIENTS}/shop_meter.pem"
        site.skald("init node1 node2")
        site.skald("init --dir other stranger")
        shutil.move(site.place / "other/stranger", place)
        strange = {one: one.read_bytes() for one in site.place.glob("stranger/*")}
        site.skald("cert --device shop/meter other")
        site.keep(device, "first.pem")
        site.skald("cert --device --renew shop/meter")
        site.keep(device, "second.pem")
        equal(site.skald("cert --device --renew").count("wrote"), 2, "only devices")
        equal(*(site.openssl(f"x509 -noout -pubkey -subject -serial -in {one}")[:-17]
                for one in ("first.pem", device)), "all but the random part of the serial number")
        site.skald("cert --device --revoke second.pem")
        equal([site.is_admitted(one) for one in ("first.pem", "second.pem", device)], [False] * 3)
        check("is revoked" in site.skald("cert --device --renew shop/meter", fails=True), "named")
        check("meter" not in site.skald("cert --device --renew"), "it is left out")
        site.skald("cert --device shop/meter")
        check(site.is_admitted(device), "a new key")
        (site.place / CLIENTS / "revoked.pem").unlink()
        site.skald("cert --device later")
        check(not site.is_admitted("first.pem"), "a lost list comes back from the nodes' folders")
        equal(re.findall(r"wrote (.*)", site.skald("cert --renew")),
              ["node1/node.pem", "node2/node.pem"])
        site.skald("cert --listener --name lb.example.org")
        site.skald("cert --listener node2 --name ::1")
        equal([[site.verifies(f"{node}/server.pem", f"{CLIENTS}/authority.pem", f"-verify_{name}")
                for name in ("hostname localhost", "hostname lb.example.org", "ip ::1")]
               for node in ("node1", "node2")], [[True, True, False], [True, True, True]])
        for wrong in ("a:1", "a,DNS:b", "1.2.3"):
            check("DNS name" in site.skald(f"cert --listener --name {wrong}", fails=True), wrong)
        equal({one: one.read_bytes() for one in strange}, strange, "a node of another cluster")


@OWN
def test_an_authority_of_release_1_2_changes_without_cross_signing():
    with folder() as place:
        site, device = Site(place), f"{CLIENTS}/meter.pem"
        (site.place / CLIENTS).mkdir(parents=True)
        write_file(f"{place}/old.cnf", "[req]\ndistinguished_name = req\n[old]\n"
                   "basicConstraints = critical,CA:TRUE,pathlen:0\nsubjectKeyIdentifier = hash\n"
                   "keyUsage = critical,keyCertSign,cRLSign\n")
        site.openssl("req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 25 "
                     f"-subj /CN=Skald -config old.cnf -extensions old -out old.pem "
                     f"-keyout {CLIENTS}/authority.key")
        site.keep("old.pem", f"{CLIENTS}/authority.pem")
        site.skald("cert --listener localhost")
        warning = cert(f"{place}/certificates", "--device", "meter")[2]
        check(re.search(r"meter.pem ends early.*--device --authority add", warning), warning)
        # A node that also trusts an authority of the operator's own.
        site.skald("cert --dir own --device guest")
        (site.place / "node1").mkdir()
        write_file(f"{place}/node1/skald.toml", "")
        for name in ("authority.pem", "revoked.pem"):
            write_file(f"{place}/node1/clients-{name}",
                       read(place, CLIENTS, name) + read(place, "own/clients", name))
        site.keep(device, "first.pem")
        steps = ("add", "switch", "retire", "add", "switch")
        for step, following, wrong in zip(steps, steps[1:], steps[2:]):
            site.skald(f"cert --device --authority {step}")
            listener = f"{CLIENTS}/localhost.pem"
            equal([site.is_admitted("first.pem"), site.verifies(listener, "old.pem")],
                  [step != "retire"] * 2, step)
            check(site.is_admitted(device) and site.is_admitted("own/clients/guest.pem") and
                  site.verifies(listener, f"{CLIENTS}/authority.pem"), step)
            if step != "retire":
                site.skald(f"cert --device --authority {step}")  # it can be repeated
            check(f"--authority {following}" in
                  site.skald(f"cert --device --authority {wrong}", fails=True), f"after {step}")
        check(site.verifies(device, f"{CLIENTS}/authority.pem",
                            f"-attime {int(time.time()) + 3600 * DAY}"), "it has its full life")


@OWN
def test_a_new_authority_admits_no_device_that_has_expired_or_is_revoked():
    with folder() as place:
        site, names = Site(place), ("meter", "guest", "late", "stolen")
        site.skald("init", ahead="-9d")
        site.skald("cert --device --days 7 guest late", ahead="-9d")
        site.skald("cert --device meter stolen")
        site.skald(f"cert --device --revoke {CLIENTS}/stolen.pem")
        for line in ("--authority add", "--authority switch", "--renew late", "--authority retire"):
            site.skald(f"cert --device {line}")
        equal([name for name in names if site.is_admitted(f"{CLIENTS}/{name}.pem")],
              ["meter", "late"])
        check("delete its .key" in site.skald("cert --device stolen", fails=True), "the advice")
        for ending in ("key", "pem"):
            (site.place / CLIENTS / f"stolen.{ending}").unlink()
        site.skald("cert --device stolen")


@slow
@OWN
def test_mbed_tls_dials_an_address_and_follows_two_changes_of_the_authority():
    if not os.path.exists("/usr/include/mbedtls/ssl.h"):
        raise Skip("libmbedtls-dev is not installed")
    with folder() as place:
        site = Site(place)
        subprocess.run([have("cc"), pathlib.Path(__file__).with_name("mbedtls_client.c"), "-o",
                        f"{place}/client", "-lmbedtls", "-lmbedx509", "-lmbedcrypto"], check=True)
        site.skald("init node1=127.0.0.1")
        site.skald("cert --device meter")
        site.keep(f"{CLIENTS}/authority.pem", "firmware.pem")
        with site.listening() as node:
            def refusal(host, trusted="firmware.pem"):
                done = subprocess.run(["./client", host, str(node.port), trusted,
                                       f"{CLIENTS}/meter.pem", f"{CLIENTS}/meter.key"], cwd=place,
                                      capture_output=True, text=True, check=False, timeout=60)
                return done.stdout if done.returncode == 1 else done.returncode
            equal(refusal("127.0.0.1"), 0)
            check("does not match" in refusal("127.0.0.2"), "another address")
            for step in ("add", "switch", "retire") * 2:
                site.skald(f"cert --device --authority {step}")
                node.hang_up()
                equal([refusal("127.0.0.1"), refusal("127.0.0.1", f"{CLIENTS}/authority.pem")],
                      [0, 0], step)
            (site.place / CLIENTS / "authority.cross.pem").unlink()
            site.skald("cert --listener --renew")
            node.hang_up()
            check("trusted CA" in refusal("127.0.0.1"), "without cross-signing")


if __name__ == "__main__":
    raise SystemExit(main(globals()))
