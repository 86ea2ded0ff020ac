"""Of several common names in a certificate, the most specific one counts, in either order."""

from tests.wire.certificates import KEY, Authority
from tests.wire.harness import OWN, folder, main
from tests.wire.listeners.transports import TlsClient, tls_listener
from tools.testbed import Configured, ask, check, equal, run, write_file

# In the order of the certificate's bytes. RFC 4514 writes the reverse.
CLEAR = (
    "/CN={}",
    "/CN={0}/CN={0}",
    "/CN={}/O=Example/C=DE",
    "/C=DE/CN={}/O=Example",
    "/DC=org/DC=example/CN=Users/CN={}",
    "/DC=org/DC=example/CN=Users/CN={}/emailAddress=a@example.org",
    "/C=DE/CN=Staff/OU=Sales/CN=Users/CN={}",
    "/CN={}/CN=Users/DC=example/DC=org",
    "/emailAddress=a@example.org/CN={}/CN=Users/O=Example",
)
UNCLEAR = (
    "/CN={}/CN=Users",
    "/CN=Users/CN={}",
    "/C=DE/CN={}/CN=Users/O=Example",
    "/DC=org/CN={}+CN=Users",
    "/O={}",
)


def sign(authority, subject):
    """A certificate for a client or a node, and its key."""
    files = authority.path("own.pem"), authority.path("own.key")
    signer = ("-CA", authority.file, "-CAkey", authority.path("authority.key"))
    names = ("-subj", subject, "-addext", "subjectAltName=DNS:node.skald")
    authority.run("req", "-x509", *KEY, *signer, *names, "-out", files[0], "-keyout", files[1])
    return files


@OWN
def test_the_user_of_a_client():
    with folder() as place:
        authority = Authority(place)
        keys = f'client_certificate = "required"\nclient_ca_file = "{authority.file}"\n'
        listener = tls_listener(authority, f'{keys}user_from = "common_name"\n')
        with Configured(f"[[listener]]\nport = 0\n{listener}", data=True) as node:
            users = {}
            for number, subject in enumerate(CLEAR + UNCLEAR):
                client = TlsClient(node.port, authority, own=sign(authority, subject.format("ann")))
                if client.login(f"c{number}") == 0:
                    shown = ask(node.data, "clients", f"c{number}")["clients"]
                    users[subject] = shown[0]["user"]
                client.close()
            equal(users, dict.fromkeys(CLEAR, "ann"))
            node.wait_for_log("common names in an unclear order")


@OWN
def test_the_name_of_a_node():
    with folder() as place:
        authority = Authority(place)
        config, taken = authority.path("node.toml"), []
        for subject in CLEAR + UNCLEAR:
            certificate, key = sign(authority, subject.format(r"Test\/node1"))
            write_file(
                config,
                '[node]\nname = "node1"\ndata_dir = "data"\n[cluster]\nenv = "Test"\nport = 7883\n'
                'host = "127.0.0.1"\nseed_endpoints = ["127.0.0.1:7883"]\n'
                f'certificate_file = "{certificate}"\nkey_file = "{key}"\n'
                f'authority_file = "{authority.file}"\n',
            )
            code, _, said = run("node", "--check", "--config", config)
            if code == 0:
                taken.append(subject)
            else:
                check("common names in an unclear order" in said, said)
        equal(taken, list(CLEAR))


if __name__ == "__main__":
    raise SystemExit(main(globals()))
