"""skald cert: the certificates of a cluster's nodes, as OpenSSL and an operator see them."""
import os
import ssl
import subprocess

from tests.wire.harness import OWN, folder, have, main
from tools.testbed import check, equal, read_file, run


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


if __name__ == "__main__":
    raise SystemExit(main(globals()))
