"""Users from EMQX's files log in with hashes that other programs have made."""
import hashlib
import json
import pathlib
import subprocess

from tests.wire.auth.guarded import sends
from tests.wire.auth.stored_users import reason
from tests.wire.harness import OWN, Skip, folder, main, memory, slow
from tools.testbed import Cluster, Node, ask, check, ctl, equal, run
from tools.testbed.packets import BAD_PASSWORD, NOT_AUTHORIZED

CONFIG = "[auth]\nmax_failures_address = 0\nmax_failures_user = 0\n"
HEADER = "user_id,password_hash,salt,is_superuser\n"
SALT, PASSWORD = "de1024f462fb83910fd13151bd4bd235", "sésame"


def digest(text, name="sha256"):
    return hashlib.new(name, text.encode()).hexdigest()


def as_csv(hashes, salt=SALT):
    return HEADER + "".join(f"{name},{one},{salt},false\n" for name, one in hashes.items())


def as_json(hashes):
    return json.dumps([{"user_id": name, "password_hash": one, "salt": SALT, "is_superuser": False}
                       for name, one in hashes.items()], indent=2)


def take(data, text, *options, fails=False):
    """The notes or the complaint of `user import`."""
    with folder() as place:
        path = pathlib.Path(place, "users")
        path.write_bytes(text.encode())
        code, out, error = run("ctl", "--data", data, "user", "import", str(path), *options)
    equal(code, int(fails), out + error)
    check(PASSWORD not in error and SALT not in error, f"a secret is shown: {error}")
    return error


def log_in(cluster, names, password=PASSWORD):
    for node in cluster.nodes:
        for name in names:
            equal([reason(node, name, one) for one in (password[1:], "", password)],
                  [BAD_PASSWORD, BAD_PASSWORD, 0], name)


def hashes_of_hashlib(count, write):
    with Cluster(count, preamble=CONFIG, ready=True) as cluster:
        data = cluster.data(0)
        hashes = {f"{name}-{position}": digest(text, name)
                  for name in ("md5", "sha1", "sha224", "sha256", "sha384", "sha512")
                  for position, text in (("prefix", SALT + PASSWORD), ("suffix", PASSWORD + SALT))}
        check("taken as sha256" in take(data, write(hashes)), "the guess is told")
        take(data, as_csv({"no-salt": digest(PASSWORD).upper()}, salt=""))
        take(data, write({"unused-salt": digest(PASSWORD)}), "--algorithm", "unsalted")
        log_in(cluster, [*hashes, "no-salt", "unused-salt"])
        for name, size in (("sha", None), ("md5", 40), ("sha256", None), ("sha512", 20)):
            key = hashlib.pbkdf2_hmac("sha1" if name == "sha" else name, PASSWORD.encode(),
                                      SALT.encode(), 4096, size)
            take(data, write({name: key.hex()}), "--algorithm", f"pbkdf2:{name}:4096")
            log_in(cluster, [name])


@OWN
def test_csv_on_one_node():
    hashes_of_hashlib(1, as_csv)


@slow
@OWN
def test_json_on_three_nodes():
    hashes_of_hashlib(3, as_json)


@OWN
def test_bcrypt():
    def hashed(password, prefix):
        program = ("import bcrypt; "
                   f"print(bcrypt.hashpw({password[:72]}, bcrypt.gensalt(5, {prefix})).decode())")
        done = subprocess.run(["/usr/bin/python3", "-c", program], text=True, capture_output=True,
                              check=False)
        if "No module named" in done.stderr:
            raise Skip("python3-bcrypt is not installed")
        return done.stdout.strip()

    with Cluster(1, preamble=CONFIG, ready=True) as cluster:
        for password in (b"long" * 200, b"\xff\xff\xa3", PASSWORD.encode()):
            hashes = {"a": hashed(password, b"2a"), "b": hashed(password, b"2b")}
            hashes["y"] = hashes["b"].replace("$2b$", "$2y$")
            take(cluster.data(0), as_csv(hashes, salt=hashes["a"]))
            log_in(cluster, hashes, password)
        equal(reason(cluster.nodes[0], "b", PASSWORD + "\0more"), BAD_PASSWORD)


@slow
@OWN
@memory(200)
def test_clear_passwords_are_hashed():
    with Cluster(1, preamble=CONFIG, ready=True) as cluster:
        data = cluster.data(0)
        take(data, f'\ufeffpassword, user_id\r\n{PASSWORD}, ann\r\n\r\n"a,""b",quoted\r\n"ab,bare')
        plain = {"prefix": SALT + PASSWORD, "suffix": PASSWORD + SALT, "disable": PASSWORD}
        take(data, as_json(plain), "--algorithm", "plain")
        log_in(cluster, ["ann", *plain])
        log_in(cluster, ["quoted"], 'a,"b')
        log_in(cluster, ["bare"], '"ab')
        stored = b"".join(one.read_bytes() for one in pathlib.Path(data).rglob("*")
                          if one.is_file())
        check(b"$argon2id$" in stored and PASSWORD.encode() not in stored, "stored in clear")


@OWN
def test_superusers_and_namespaces():
    text = "user_id,is_superuser,namespace,created,password_hash\n" + "".join(
        f"{one},today,{digest(PASSWORD)}\n"
        for one in ("root,true,", "ann,false,", "bob,,home", "home/eve,false,"))
    with Cluster(1, preamble=CONFIG, ready=True) as cluster:
        data, node = cluster.data(0), cluster.nodes[0]
        ctl(data, "role", "set", "device", "allow publish up")
        check("line 4: the tenant" in take(data, text, fails=True), "the line of the file")
        ctl(data, "tenant", "add", "home")
        notes = take(data, text, "--roles", "device")
        for note in ("`--superuser-roles all`: root\n", "log in as: home/bob\n",
                     "chooses a tenant: home/eve\n", "created is ignored"):
            check(note in notes, notes)
        equal([one["name"] for one in ask(data, "users")["users"]],
              ["default/ann", "default/root", "home/bob"])
        sends(node.client(user_name="root", password=PASSWORD), "down", NOT_AUTHORIZED)
        take(data, text, "--roles", "device", "--superuser-roles", "all")
        sends(node.client(user_name="root", password=PASSWORD), "down", 0x10)
        sends(node.client(user_name="ann", password=PASSWORD), "down", NOT_AUTHORIZED)


@slow
@OWN
def test_mistakes():
    good = as_csv({"ann": digest(SALT + PASSWORD)})
    with folder() as data, Node(arguments=("--port", "0", "--data", data)) as node:
        for text, why, *options in (
                (good + "bob,a\n", "line 3: it does not have the 4 fields"),
                (good + f"bob,{PASSWORD},,false\n", "line 3: not a password hash"),
                (good + "bob,,,false\n", "line 3: a user needs"),
                (good + f"bob,$2b$31${'e' * 53},,false\n", "from 4 to 16"),
                (good + good[len(HEADER):], "named twice"),
                (good.replace("false", "maybe"), "line 2: is_superuser"),
                (good.replace("\n", "\r"), "lines must end"),
                (good, "iterations must be", "--algorithm", "pbkdf2:sha256:10000001"),
                (good, "the digests are", "--algorithm", "pbkdf2:md4:1"),
                (good, "--algorithm is", "--algorithm", "pbkdf2"),
                (good, "--generate", "--generate"),
                ("ann:x\n", "not a file of EMQX", "--superuser-roles", "all"),
                ('[{"user_id": "a", "password": "b", "namespace": 1}]', "entry 1: namespace"),
                (f'[{{\n"password" "{PASSWORD}"}}]', "line 2: it is not valid JSON")):
            complaint = take(data, text, *options, fails=True)
            check(why in complaint, complaint)
        equal(ask(data, "users")["users"], [])
        take(data, good)
        equal(reason(node, "ann", PASSWORD), 0)


if __name__ == "__main__":
    raise SystemExit(main(globals()))
