"""Operators learn of each certificate and revocation list before it expires, and when it has."""
import pathlib
import re
import time

from tests.wire.admin.problem_scenes import Witness
from tests.wire.certificates import Authority
from tests.wire.harness import OWN, folder, main, slow
from tests.wire.listeners.transports import TLS, TlsClient, tls_listener
from tools.testbed import Cluster, WireError, ask, check, ctl, equal, free_ports, until

DAY = 86400


def days_left(cluster, metric="expires"):
    """By the name of the file, on the first node."""
    found = re.findall(rf'skald_certificate_{metric}_seconds{{file=".*/(.*)\.pem"}} (\S+)',
                       cluster.endpoint(0).metrics_page())
    equal(len(found), len(dict(found)), "series for each file")
    return {name: round((float(at) - time.time()) / DAY) for name, at in found}


def joined(target, *files):
    pathlib.Path(target).write_bytes(b"".join(pathlib.Path(one).read_bytes() for one in files))
    return target


def for_devices(authority, trusted, extra=""):
    return "[[listener]]\nport = 0\n" + tls_listener(
        authority, f'client_certificate = "required"\nclient_ca_file = "{trusted}"\n{extra}')


def a_revocation_list_expires(count):
    def admitted():
        try:
            return TlsClient(node.ports[TLS], authority, own=device).login() == 0
        except (WireError, OSError):
            return False

    def shown(words):
        for index in range(count):
            until(lambda: words in ctl(cluster.data(index), "status"),
                  f"node{index + 1} shows: {words}")

    def replace(*files):
        joined(lists, *files)
        ctl(cluster.data(0), "reload")

    with folder() as place:
        authority = Authority(place)
        device = authority.sign("device")
        lists = joined(authority.path("lists.pem"), authority.revoke(valid=(-25 * DAY, 5 * DAY)))
        config = for_devices(authority, authority.file, f'revoked_file = "{lists}"\n')
        with Cluster(count, preamble=[config, *[""] * (count - 1)], ready=True) as cluster:
            node = cluster.nodes[0]
            node.wait_for_log("lists.pem: the revocation list expires in [45] days")
            shown('lists.pem": the revocation list expires in')
            equal([days_left(cluster, one)["lists"] for one in ("expires", "warns")], [5, -5])
            check(admitted(), "before the expiry")

            replace(authority.revoke(valid=(-DAY, 3)))
            node.wait_for_log("error.*lists.pem: the revocation list has expired")
            until(lambda: not admitted(), "the device is refused")
            node.wait_for_log("the list in revoked_file has expired")
            shown("error certificate_expired")
            equal(len(ask(cluster.data(0), "status")["expired"]), 1, "expired files")
            check("has expired" in ctl(cluster.data(0), "health"), "health")

            # A fresh list of a week is no reason to warn, even behind its predecessor.
            replace(lists, authority.revoke(valid=(0, 7 * DAY)))
            check(admitted(), "after the renewal")
            until(lambda: days_left(cluster)["lists"] == 7, "the metric follows")
            for index in range(count):
                until(lambda: "revocation" not in ctl(cluster.data(index), "status"), "no warning")


@OWN
def test_a_revocation_list_on_one_node():
    a_revocation_list_expires(1)


@slow
@OWN
def test_a_revocation_list_on_three_nodes():
    a_revocation_list_expires(3)


@OWN
def test_authorities_chains_bridges_and_sinks():
    with folder() as place:
        root = Authority(place)
        middle = Authority(place, "middle", root, days=9)
        far = f"localhost:{free_ports(1)[0]}"

        def files(name):
            certificate, key = middle.sign(name, file=name)
            return (f'name = "{name}"\nca_file = "{Authority(place, name + "-ca", days=10).file}"\n'
                    f'certificate_file = "{joined(certificate, certificate, middle.file)}"\n'
                    f'key_file = "{key}"\n')

        bundle = joined(root.path("bundle.pem"),
                        *(Authority(place, f"public{n}", days=1).file for n in range(11)))
        bridge = f'[[bridge]]\naddresses = ["{far}"]\ntopics = ["a"]\ntls = true\n'
        config = (for_devices(root, joined(root.path("clients.pem"), root.file, middle.file))
                  + bridge + files("bridge") + bridge + f'name = "public"\nca_file = "{bundle}"\n'
                  + f'[[sink]]\ntype = "http"\nfilter = "a"\nurl = "https://{far}"\n{files("sink")}'
                  + f'[auth]\nhttp_url = "https://{far}"\nhttp_ca_file = "{middle.file}"\n')
        with Cluster(1, preamble=config, ready=True) as cluster:
            soon = {"clients": 9, "bridge": 9, "sink": 9, "middle": 9, "bridge-ca": 10,
                    "sink-ca": 10}
            equal(days_left(cluster), {"localhost-1": 365, **soon})
            until(lambda: sorted(soon) == sorted(re.findall(
                r'([\w-]+)\.pem": .* expires in', ctl(cluster.data(0), "status"))), "the warnings")


def admits(node, authority, device):
    try:
        return TlsClient(node.ports[TLS], authority, own=device).login("device") == 0
    except (WireError, OSError):
        return False


@OWN
def test_a_list_from_a_clock_that_is_ahead_revokes_at_once_and_locks_nobody_else_out():
    with folder() as place:
        authority = Authority(place)
        kept, revoked = authority.sign("kept"), authority.sign("revoked")
        config = for_devices(authority, authority.file, f'revoked_file = "{authority.revoke()}"\n')
        for at_start in (False, True):
            with Cluster(1, preamble=config, ready=True) as cluster:
                if not at_start:
                    authority.revoke(revoked[0], valid=(300, 30 * DAY))
                    ctl(cluster.data(0), "reload")
                equal([admits(cluster.nodes[0], authority, one) for one in (kept, revoked)],
                      [True, False], "admitted")


@slow
@OWN
def test_a_reload_refuses_what_it_cannot_use():
    def refused(file, why, *contents):
        good = pathlib.Path(file).read_bytes()
        joined(file, *contents)
        said = ctl(cluster.data(0), "reload", fails=True)
        check(re.search(f"{file}.*{why}", said), said)
        Witness(cluster.data(0)).sees(reload_failed=f".*{file}")
        check(admits(cluster.nodes[0], authority, device), f"admitted in spite of {why}")
        pathlib.Path(file).write_bytes(good)

    with folder() as place, folder() as elsewhere:
        authority, namesake = Authority(place), Authority(elsewhere)
        other = Authority(place, "other")
        device, served = authority.sign("device"), authority.path("served.pem")
        trusted = joined(authority.path("trusted.pem"), authority.file)
        lists = joined(authority.path("lists.pem"), authority.revoke())
        joined(served, *authority.sign("localhost"))
        config = (f'[[listener]]\nport = 0\n[[listener]]\nport = 0\nprotocol = "tls"\n'
                  f'certificate_file = "{served}"\nclient_certificate = "required"\n'
                  f'client_ca_file = "{trusted}"\nrevoked_file = "{lists}"\n')
        with Cluster(1, preamble=config, ready=True) as cluster:
            refused(served, "has expired", *authority.sign("localhost", days=1, ahead=-2 * DAY))
            refused(served, "not valid yet", *authority.sign("localhost", ahead=DAY))
            refused(served, "no private key", authority.sign("localhost")[0], device[1])
            refused(lists, "has expired", authority.revoke(valid=(-200, -100)))
            refused(lists, "CN=authority is missing", other.revoke())
            refused(lists, "CN=authority is missing", namesake.revoke())
            joined(trusted, authority.file, other.file)
            refused(lists, "CN=other is missing", authority.revoke())
            joined(trusted, authority.file)
            ctl(cluster.data(0), "reload")

            joined(served, *authority.sign("localhost", days=500, ahead=5))
            cluster.nodes[0].hang_up()
            until(lambda: days_left(cluster)["served"] == 500, "the node has tried again")
            Witness(cluster.data(0)).sees_none("reload_failed")


@slow
@OWN
def test_devices_tokens_and_keys():
    with folder() as place:
        authority = Authority(place)
        config = (for_devices(authority, authority.file) +
                  f'[auth]\ntoken_jwks_url = "http://127.0.0.1:{free_ports(1)[0]}/keys"\n'
                  '[mqtt]\nallow_anonymous = true\n')
        with Cluster(1, preamble=config, ready=True) as cluster:
            witness = Witness(cluster.data(0))
            check(admits(cluster.nodes[0], authority, authority.sign("device", days=3)), "admitted")
            ctl(cluster.data(0), "token", "add", "deploy", "--role", "read", "--expires", "3d")
            for one in ('certificates of devices: that of "device" expires in 2 days',
                        "API token deploy: it expires in [23] days",
                        "auth.token_jwks_url: the keys cannot be fetched"):
                witness.sees(20, certificate_expires=one)
            check(admits(cluster.nodes[0], authority, authority.sign("device")), "admitted")
            witness.sees_none("certificate_expires certificates")


if __name__ == "__main__":
    raise SystemExit(main(globals()))
