"""No option of any command is ignored in silence: it takes effect, or the command says why not."""
import json
import os
import re
import shlex

from tests.wire.admin.devices import ids
from tests.wire.auth.guarded import Guarded, user
from tests.wire.harness import OWN, folder, main, slow, split_help
from tests.wire.nodes import node
from tools.testbed import ask, check, commands, equal, free_ports

DATABASE = b"\x00\xb5\x00mosquitto db" + bytes(4) + (6).to_bytes(4, "big")

# A command line, and words of the complaint about an option that cannot take effect there.
REFUSED = (
    ("node --trust-clock --check", "--trust-clock"),
    ("node --trust-clock --print-config", "--trust-clock"),
    ("node --memory --data data", "excludes"),
    ("node --restore file --check", "--restore"),
    ("node --restore file --print-config", "--restore"),
    *((f"passwd bob --file new --delete {other}", "excludes")
      for other in ("--stdin", "--pbkdf2", "--scram", "--memory 64", "--passes 1")),
    *((f"passwd bob {kind} {other}", "excludes")
      for kind in ("--pbkdf2", "--scram") for other in ("--memory 64", "--passes 1")),
    ("passwd bob --pbkdf2 --scram", "excludes"),
    ("passwd bob --file of-mosquitto --memory 64", "--memory"),
    ("passwd bob --file of-mosquitto --passes 1", "--passes"),
    *((f"cert --revoke a.pem {other}", "excludes") for other in ("--env Prod", "--days 1", "a")),
    ("init --add --env Prod a", "excludes"),
    *((f"cert --authority add {other}", "excludes") for other in ("--renew", "--days 1", "a")),
    ("cert --renew --env Prod", "excludes"),
    ("cert --listener --device a", "excludes"),
    ("cert --device a --name b", "requires --listener"),
    ("import old.conf --config node.toml", "--config"),
    ("import old.conf --from 10", "--from"),
    ("import old.db --config node.toml --out new", "--out"),
    ("import old.db --config node.toml --from 1", "--from"),
    ("ctl --data data backup ''", "empty"),
    ("ctl --data data clients --after-tenant home", "requires --after"),
    ("ctl --data data clients --user a --state away --sort queue --address 1", "sort cannot be"),
    ("ctl --data data queue meter --after first", "--after"),
    ("ctl --data data retained --limit 1001", "--limit"),
    ("ctl --data data retained --limit 0", "--limit"),
    *((f"ctl --data data end a {other}", "excludes")
      for other in ("--prefix a", "--user a", "--offline 1d")),
    ("ctl --data data drain skald --off --rate 5", "excludes"),
    *((f"ctl --data data sink test a {other}", "needs a topic")
      for other in ("--payload 1", "--hex", "--select x", "--with a=b")),
    ("ctl --data data sink skip a --topic b", "takes no topic"),
    ("ctl --data data send --list a --prefix b t p", "excludes"),
    ("ctl --data data cancel a b --all c", "excludes"),
    ("ctl --data data tune a b 1 --reset", "excludes"),
    ("ctl --data data user add bob --generate --ask-password", "excludes"),
    ("ctl --data data user import a --generate --algorithm plain", "excludes"),
    ("ctl --data data user import a --generate --superuser-roles all", "excludes"),
    ("console --data data top --json", "--json"),
)
# `bench` warns and goes on: the mode and other options, then the options without effect.
UNUSED = (
    ("pair", "--session-expiry 1", "--topic-aliases 1", "--reconnects 1", "--subscribers 1",
     "--more-filter a", "--group a", "--window 1"),
    ("pair --count 1 --topic a", "--duration 1", "--warmup 1", "--topics 2"),
    ("pub", "--subscribers 1", "--filter a", "--sub-qos 1"),
    ("sub --filter a", "--publishers 1", "--topic a", "--retain", "--more-filters 1", "--rate 1",
     "--burst 1", "--drain 1", "--linger 1"),
    ("conn", "--topics 2", "--qos 1", "--size 64", "--run-id 1", "--count 1", "--new-clients"),
)
# Options that take effect whenever they are given. `console` has those of `ctl`.
ALWAYS = {
    "": "--version",
    "node": "--config --port --data",
    "cert": "--dir --device",
    "init": "--dir --name --passwords --browsers",
    "token": "--role --tenant --topics --expires",
    "import": "--data",
    "ctl": "--json --tenant --address --seconds --qos --retain --yes --rates --ordered --older "
           "--url --token --ca-file --filter --prune --unset --client --field --steps --dry-run "
           "--no-wait --from --retry-delay-s --ack-timeout-s --prefetch "
           "--max-bytes --max-age-s --when-full --max-deliveries --dead-letters --topics "
           "--since --until --newest-first --stream --format --replay-rate --partitions "
           "--key-levels --id --expiry-s --wait --expires --certificate --access-token --keep-old "
           "--until-end --keys --seen --command --timeout "
           "--utf8 --encoding --message-expiry-s --content-type --response-topic "
           "--correlation-data --user-property --last --contains --kind --for "
           "--here --roles --role --client-id --reason --live --by --listener --deleted --forget",
    "bench": "--host --port --mqtt-version --source --prefix --clean-start --keep-alive --no-delay "
             "--connect-rate --connect-burst --connect-timeout --threads --broker-pid --json "
             "--quiet",
}


def skald(place, words, text="sesame\n"):
    return commands.skald(*shlex.split(words), cwd=place, stdin=text)


def prepare(place):
    for name, content in (("old.conf", b""), ("old.db", DATABASE),
                          ("node.toml", b"[node]\ndata_dir = 'named'\n")):
        with open(os.path.join(place, name), "wb") as file:
            file.write(content)
    equal(skald(place, "passwd eve --pbkdf2 --file of-mosquitto").returncode, 0)


def options_of(command=""):
    """(command, option, whether it takes a value) for this command and all below it."""
    own, below = split_help(skald(".", command + " --help").stdout)
    for name, value in re.findall(r"^  +(?:-\w,)?(--[\w-]+)( (?!Excl|Needs)[A-Z])?", own, re.M):
        if name != "--help":
            yield command, name, bool(value)
    for name in re.findall(r"^  (\w+) ", below, re.M):
        if command.endswith(("sink", "bridge")) and name in ("add", "set"):
            continue  # their options are the keys of a table, which is checked as in a file
        yield from options_of(f"{command} {name}".strip())


@slow
@OWN
def test_every_option_is_in_a_table():
    """The author of a new option has to say here whether some use of the command ignores it."""
    known = {command: set(names.split()) for command, names in ALWAYS.items()}
    lines = [line for line, _ in REFUSED] + ["bench " + " ".join(row) for row in UNUSED]
    for line in lines:
        known.setdefault(line.split()[0], set()).update(line.split())
    known["console"] |= known["ctl"]
    found = list(options_of())
    check(len(found) > 100, f"only {len(found)} options were found")
    equal([(command, name) for command, name, _ in found
           if name not in known.get(command.split(" ")[0], ())], [])


@slow
@OWN
def test_an_empty_value_is_refused():
    silent = []
    with folder() as place:
        for command, name, has_value in options_of():
            if not has_value or name == "--after" or command.startswith("console "):
                continue
            words = command.replace("ctl ", "ctl --data data ")
            rest = {"node": "--check", "bench": "conn"}.get(command, "")
            if f"{name}: " not in skald(place, f"{words} {name} '' {rest}").stderr:
                silent.append((command, name))
    equal(silent, [])


@slow
@OWN
def test_an_option_that_cannot_take_effect_is_refused():
    silent = []
    with node() as (_, data):
        place = os.path.dirname(data)
        prepare(place)
        for line, words in REFUSED:
            done = skald(place, line)
            if done.returncode != 1 or words not in done.stderr:
                silent.append((line, done.returncode, done.stderr))
    equal(silent, [])


@OWN
def test_bench_warns_of_options_without_effect():
    port = free_ports(1)[0]  # nobody listens, so each run ends at once
    for line, *unused in UNUSED:
        words = " ".join((line, *unused))
        short = "" if "--count" in words else "--duration 0 --warmup 0"
        error = skald(".", f"bench {words} --port {port} {short}").stderr
        equal(sorted(re.findall(r"warning: (\S+) has no effect", error)),
              sorted(one.split()[0] for one in unused), line)


@OWN
def test_the_data_directory_of_an_import():
    with folder() as place:
        prepare(place)
        done = skald(place, "import old.db --config node.toml --data wanted")
        equal(done.returncode, 0, done.stderr)
        equal([os.path.exists(os.path.join(place, one)) for one in ("wanted", "named")],
              [True, False])
        # Also where Mosquitto kept nothing.
        check(re.search(r'data_dir = ".*/wanted"', skald(place, "import old.conf --data wanted")
                        .stdout), "the configuration does not name it")


@OWN
def test_json_of_a_backup_and_of_the_lines_of_a_console():
    with node() as (_, data):
        place = os.path.dirname(data)
        made = json.loads(skald(place, "ctl --data data backup file --json").stdout)
        equal(made["bytes"], os.path.getsize(os.path.join(place, "file")))
        equal(len(json.loads(skald(place, "console --data data --json", "nodes\n").stdout)), 1)


@OWN
def test_the_next_page_of_one_tenant():
    with folder() as data, Guarded(f"[node]\ndata_dir = '{data}'\n" + user("home/bob")) as broker:
        for name in ("a", "b"):
            equal(broker.login("home/bob", client=name).connack.reason, 0)
        equal(ids(ask(data, "clients", "--tenant", "home", "--after", "a")), ["b"])


if __name__ == "__main__":
    raise SystemExit(main(globals()))
