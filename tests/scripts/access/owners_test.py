"""Random histories of names that come, go and change their sources, on simulated nodes.

Nobody gets a message that was stored for another person, and no will or delayed message of a person
comes once its name is another's. A person who keeps its name, or gets it back, loses nothing.

    owners_test.py RUNNER FIRST_SEED SEEDS
"""
import collections
import dataclasses
import hashlib
import pathlib
import random
import re
import subprocess
import sys
import tempfile

NAMES = ("ann", "bob")
FILES = ("passwords", "table", "keys")
STEPS = 14
REFRESH_S, DELAY_S = 3, 25
ACL = ["pattern readwrite %u/#", "user root", "topic readwrite #"]
DATABASE = ['sql_url = "sqlite://fleet.db"', 'sql_hash = "plain"', f"sql_refresh_s = {REFRESH_S}",
            'sql_login = "SELECT * FROM users WHERE username = ${username}"']
KEYS = ["[[listener]]", "port = 8884", 'protocol = "tls"', 'psk_file = "keys"',
        'psk_format = "text"', 'user_from = "psk_identity"']


def hashed(password):
    """As by MariaDB's PASSWORD(), which is quick."""
    return "*" + hashlib.sha1(hashlib.sha1(password.encode()).digest()).hexdigest().upper()


def with_input(command, lines):
    return [command, *("> " + line for line in lines)]


@dataclasses.dataclass
class Person:
    name: str
    tag: str  # also its password or key
    source: str
    is_away: bool = False  # its file is broken, or its row suspended


class History:
    """Writes a script. A comment `# gone TAG` marks where a person has lost its name for good."""

    def __init__(self, seed):
        self.draw = random.Random(seed)
        self.nodes = self.draw.choice([["n1"], ["n1", "n2", "n3"]])
        # Without those two, nodes judge the rights of absent clients by themselves.
        others = self.draw.sample(["keys", "row"], self.draw.randrange(3))
        self.sources = ["passwords", "table", "stored", *others]
        self.people, self.lines, self.count = {}, [], 0
        self.counts = collections.Counter()
        self.say(*with_input("sql", ["CREATE TABLE users (username, password)"]))
        self.say(*with_input("file acl", ACL))
        self.write_files()
        self.say(f"start --nodes {len(self.nodes)}")
        self.connect_root()
        self.say("subscribe root +/gone +/later --qos 1")

    def say(self, *lines):
        self.lines += lines

    def numbered(self, prefix):
        self.count += 1
        return f"{prefix}{self.count}"

    def of(self, source):
        return [one for one in self.people.values() if one.source == source and not one.is_away]

    def write_files(self):
        self.say(*with_input("file passwords", [f"root:{hashed('root')}"] + [
            f"{one.name}:{hashed(one.tag)}" for one in self.of("passwords")]))
        self.say(*with_input("file keys", ["spare:0"] + [
            f"{one.name}:{one.tag}" for one in self.of("keys")]))
        config = ["[auth]", 'password_file = "passwords"', 'acl_file = "acl"']
        config += DATABASE * ("row" in self.sources) + ["[[listener]]", "port = 1883"]
        config += KEYS * ("keys" in self.sources)
        for one in self.of("table"):
            config += ["[[user]]", f'name = "{one.name}"', f'password = "{hashed(one.tag)}"']
        self.say(*with_input("file skald.toml", config))

    def connect_root(self):
        self.say("on n1 connect root --user root --password root --expiry 1d", "advance 3s")

    def reload(self, between=lambda node: None):
        """Reloads node by node."""
        self.write_files()
        for node in self.draw.sample(self.nodes, len(self.nodes)):
            self.say(f"on {node} ctl reload")
            between(node)

    def connect(self, person, node=None, options=""):
        login = (f"--port 8884 --certificate {person.name}" if person.source == "keys"
                 else f"--port 1883 --user {person.name} --password {person.tag}")
        self.say(f"on {node or self.draw.choice(self.nodes)} connect {person.tag} "
                 f"--id {person.name} {login} --expiry 1d {options}", "advance 4s")

    def visit(self, person, node=None):
        """Leaves a session with a message, a will and a delayed message."""
        name, tag = person.name, person.tag
        self.connect(person, node, f"--will {name}/gone --will-delay {DELAY_S} --will-qos 1 "
                                   f"--will-payload {self.numbered(tag + '-late')}")
        later = f"$delayed/{DELAY_S}/{name}/later {self.numbered(tag + '-')}"
        self.say(f"subscribe {tag} {name}/cmd --qos 1", f"publish {tag} {later} --qos 1",
                 f"drop {tag}")
        self.send(person)

    def send(self, person):
        self.say(f"publish root {person.name}/cmd {self.numbered(person.tag + '-')} --qos 1")

    def sql(self, statement):
        self.say(*with_input("sql", [statement]))

    def put(self, person, between=lambda node: None):
        """Gives the person its entry. A reload is also due if it has come from a file."""
        self.people[person.name] = person
        person.is_away = False
        if person.source == "row":
            self.sql(f"INSERT INTO users VALUES ('{person.name}', '{person.tag}')")
        if person.source == "stored":
            self.say(*with_input("file users", [f"{person.name}:{hashed(person.tag)}"]),
                     "ctl user import users --yes")
        if person.source in FILES:
            self.reload(between)

    def take(self, person, between=lambda node: None):
        person.is_away = True
        if person.source == "row":
            self.sql(f"DELETE FROM users WHERE username = '{person.name}'")
            self.say(f"advance {REFRESH_S + 1}s")
        if person.source == "stored":
            self.say(f"ctl user delete {person.name} --forget --yes")
        if person.source in FILES:
            self.reload(between)

    # -- the steps

    def add(self, name):
        """The new person tries before and after the operator has decided."""
        person = Person(name, self.numbered("p"), self.draw.choice(self.sources))

        def visit_early(node):
            if node == self.draw.choice(self.nodes):
                self.say(f"ctl user disown {name} --yes")
                self.visit(person, node)

        self.put(person, visit_early)
        self.say("# may be refused")
        self.connect(person)
        self.say(f"advance {self.draw.choice([1, DELAY_S + 5])}s", f"ctl user disown {name} --yes")
        self.visit(person)

    def remove(self, person):
        self.take(person)
        self.say(f"# gone {person.tag}")
        del self.people[person.name]

    def reuse(self, person):
        self.visit(person)
        self.remove(person)
        self.add(person.name)

    def move(self, person):
        if person.source == "stored":  # only a deletion takes it from there
            return
        self.take(person)
        self.send(person)
        person.source = self.draw.choice(self.sources)
        self.put(person)
        # A row that comes and goes between two refreshes cannot be observed.
        self.say(f"ctl user adopt {person.name}", f"advance {REFRESH_S + 1}s")

    def break_and_restore(self, person):
        if person.source == "stored":
            return
        self.connect(person, options=f"--will {person.name}/gone --will-qos 1 "
                                     f"--will-payload {self.numbered(person.tag + '-now')}")
        self.take(person, lambda _: self.send(person))
        self.say(f"advance {self.draw.choice([2, DELAY_S + 5])}s")
        self.send(person)
        if self.draw.random() < 0.3:
            self.kill(person)
        self.put(person, lambda _: self.send(person))
        self.say(f"advance {REFRESH_S + 3}s")

    def kill(self, _):
        node = self.draw.choice(self.nodes)
        self.say(f"kill {node}", "advance 10s", f"start {node}", "advance 10s")
        self.connect_root()

    def write(self):
        steps = [self.visit, self.remove, self.reuse, self.move, self.break_and_restore, self.kill]
        for _ in range(STEPS):
            name = self.draw.choice(NAMES)
            step = self.draw.choice(steps) if name in self.people else self.add
            self.counts[step.__name__] += 1
            step(self.people.get(name, name))
        self.say(f"advance {DELAY_S + 40}s")
        for person in self.people.values():
            self.connect(person)
        return ["case a history", *self.lines]


def faults_in(text, staying, counts):
    """`staying`: the tags of the people who still have their names."""
    gone, got, may_be_refused = set(), set(), False
    promised = set(re.findall(r"--will-payload (p\d+-now\d+)", text))
    for command, output in re.findall(r"^(\S.*)\n((?:(?:    |>).*\n)*)", text, re.MULTILINE):
        words = command.split()
        if words[:2] == ["#", "gone"]:
            gone.add(words[2])
        if words[0] == "#" or words[0] == "ctl":
            may_be_refused = command == "# may be refused"
        if words[0] == "publish":
            promised.add(words[3])
            if "PUBACK 0x8" in output or "PUBACK 0x9" in output:
                yield f"{command}: {output}"
        if re.search(r"<- CONNACK 0x", output):
            counts["refused"] += 1
            if not may_be_refused:
                yield f"{command}: {output}"
        for client, payload in re.findall(r'(\S+) <- PUBLISH \S+ "(\S+)"', output):
            got.add(payload)
            owner = payload.split("-")[0]
            if owner in gone if client == "root" else client != owner:
                yield f"a leak: {client} gets {payload}"
    counts["delivered"] += len(got)
    counts["withheld"] += len(promised - got)
    for payload in sorted(promised - got):
        if payload.split("-")[0] in staying:
            yield f"a loss: {payload}"


def main(runner, first, seeds):
    counts, faults = collections.Counter(), 0
    for seed in range(int(first), int(first) + int(seeds)):
        history = History(seed)
        with tempfile.TemporaryDirectory() as folder:
            file = pathlib.Path(folder, "owners.txt")
            file.write_text("".join(f"{line}\n" for line in history.write()))
            run = subprocess.run([runner, "--rewrite", "--seed", str(seed), file],
                                 capture_output=True, text=True, check=False)
            text = file.read_text()
        found = [run.stdout + run.stderr] if run.returncode else list(
            faults_in(text, {one.tag for one in history.people.values()}, counts))
        counts += history.counts
        faults += len(found)
        for fault in found[:5]:
            print(f"seed {seed}: {fault}")
        if found and seeds == "1":
            print(text)
    print(dict(counts), f"{faults} faults")
    return faults > 0 or counts["refused"] == 0 or counts["withheld"] == 0


sys.exit(main(*sys.argv[1:]))
