"""`skald init` and `skald cert --device`. docs/guides/init.md runs the nodes that they set up."""
import pathlib
import subprocess

from tests.wire.harness import OWN, folder, have, main
from tools.testbed import check, equal, run


def succeed(*words):
    code, _, error = run(*words)
    equal(code, 0, f"{words}: {error}")


def contents(place):
    return {one: one.read_bytes() for one in pathlib.Path(place).rglob("*") if one.is_file()}


@OWN
def test_the_files_are_valid_private_and_never_overwritten():
    for nodes in ([], ["node1", "node2", "node3"]):
        with folder() as place:
            succeed("init", "--dir", place, *nodes)
            succeed("node", "--check", "--config", f"{place}/node1/skald.toml")
            before = contents(place)
            equal({one.stat().st_mode & 0o77 for one in before if one.suffix != ".pem"}, {0})
            check("is there already" in run("init", "--dir", place, "another")[2], "refused")
            equal(contents(place), before)


@OWN
def test_a_wrong_argument_leaves_nothing():
    with folder() as place:
        for nodes in ("a a", "../a", "a b=host", "a=host:1", "a=", "a=x,DNS:y", "a" * 70):
            equal(run("init", "--dir", place, *nodes.split())[0], 1, nodes)
        equal(contents(place), {})


@OWN
def test_a_certificate_serves_one_purpose_until_it_is_revoked():
    with folder() as place:
        def passes(file, purpose, prefix="certificates/clients"):
            return not subprocess.run(
                [have("openssl"), "verify", "-CAfile", f"{prefix}/authority.pem", "-crl_check",
                 "-CRLfile", f"{prefix}/revoked.pem", "-purpose", purpose, file],
                cwd=place, capture_output=True, check=False).returncode
        succeed("init", "--dir", place)
        cert = ("cert", "--dir", f"{place}/certificates", "--device")
        succeed(*cert, "shop/meter")
        equal([run(*cert, name)[0] for name in ("shop/meter", "authority", "revoked")], [1] * 3)
        device = f"{place}/certificates/clients/shop_meter.pem"
        files = (device, "node1/server.pem", "node1/node.pem")
        equal([passes(one, "sslclient") for one in files], [True, False, False])
        equal([passes(one, "sslserver") for one in files], [False, True, False])
        equal([passes(one, "sslclient", "node1") for one in files], [False, False, True])
        succeed(*cert, "--revoke", device)
        check(not passes(device, "sslclient"), "it is revoked")


if __name__ == "__main__":
    raise SystemExit(main(globals()))
