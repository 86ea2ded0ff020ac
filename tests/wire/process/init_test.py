"""`skald init` and `skald cert --device`. init_nodes_test.py runs the nodes that they set up."""
import pathlib
import subprocess
import tomllib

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
            equal({one.stat().st_mode & 0o77 for one in before
                   if one.suffix != ".pem" and one.name != "set-up.toml"}, {0})
            check("is there already" in run("init", "--dir", place, "another")[2], "refused")
            equal(contents(place), before)


@OWN
def test_a_wrong_argument_leaves_nothing():
    with folder() as place:
        for nodes in ("a a", "../a", "a b=host", "a=host:1", "a=", "a=x,DNS:y", "a" * 70,
                      "--name x,DNS:y", "--name x:1", "--add a"):
            equal(run("init", "--dir", place, *nodes.split())[0], 1, nodes)
        equal(contents(place), {})


@OWN
def test_a_wrong_addition_changes_nothing():
    with folder() as place:
        succeed("init", "--dir", place, "--passwords", "--name", "lb", "a=a.example.org")
        before = contents(place)
        for words in ("", "b", "a=x", "b=a.example.org", "b=x ../c=y", "--browsers --name x,DNS:y"):
            equal(run("init", "--dir", place, "--add", *words.split())[0], 1, words)
        succeed("init", "--dir", place, "--add", "--passwords", "--name", "lb")  # it has both
        equal(contents(place), before)


@OWN
def test_a_new_machine_gets_the_edits_but_no_role_or_zone():
    with folder() as place:
        succeed("init", "--dir", place, "--env", "Plant", "a=10.0.0.1")
        file = pathlib.Path(place, "a/skald.toml")
        role = '[[role]]\nname = "device"\nrules = ["allow all x"]\n'
        file.write_text(file.read_text().replace("[node]\n", '[node]\nzone = "x"\n').replace(
            "[admin]", f"{role}[mqtt]\nmax_inflight = 77\n[admin]"))
        succeed("init", "--dir", place, "--add", "b=b.example.org", "c=fd00::3")
        succeed("init", "--dir", place, "--add", "--browsers", "d=fd00::4")
        a, b, c, d = (tomllib.loads(pathlib.Path(place, name, "skald.toml").read_text())
                      for name in "abcd")
        for one, host, bind in ((a, "10.0.0.1", "0.0.0.0"), (b, "b.example.org", "0.0.0.0"),
                                (c, "fd00::3", "::"), (d, "fd00::4", "::")):
            equal([one["cluster"][key] for key in ("env", "host", "bind", "seed_endpoints")],
                  ["Plant", host, bind, ["10.0.0.1:7883", "b.example.org:7883", "[fd00::3]:7883"]])
            equal([(to["bind"], to["port"]) for to in one["listener"]],
                  [(bind, 8883), (bind, 8443)])
            equal((one["mqtt"], "role" in one, "zone" in one["node"]),
                  ({"max_inflight": 77}, one is a, one is a))
        equal(d["node"]["name"], "d")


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
