"""Random edits of one character in a working set-up, under traffic, on simulated nodes.

Each edit that loses acknowledged messages has asked first, or is an error within a minute. An
unchanged file never asks, nor does an edit that only allows or keeps more.

    edits_test.py RUNNER FIRST_SEED SEEDS
"""
import collections
import pathlib
import random
import re
import subprocess
import sys
import tempfile
import tomllib

SET_UP = """\
[tenant.farm]
MaximumQoS = 1
MaxTopicLevels = 10
MaxUserPayloadBytes = 100
MaxSessionExpirySeconds = 600
SessionInboxSize = 100
MaxPersistentFanout = 10
MaxGroupFanout = 10
MaxTopicFiltersPerInbox = 10
TotalPersistentSessions = 20
TotalPersistentSessionSpaceBytes = 200000
TotalPersistentFanOutBytesPerSeconds = 10000
[[role]]
name = "device"
rules = ["allow client-id %u-*", "deny publish f/+/x", "allow publish f/%c/#",
         "allow subscribe c/%c"]
[[role]]
name = "app"
rules = ["deny receive f/+/x", "allow subscribe f/#", "allow publish c/+"]
[[queue]]
name = "jobs"
tenant = "farm"
filter = "f/+/t"
max_age_s = 300
max_bytes = 100000
when_full = "drop_oldest"
[[queue]]
name = "live"
tenant = "farm"
filter = "f/+/h"
max_age_s = 300
[[stream]]
name = "past"
tenant = "farm"
filter = "f/#"
max_age_s = 300
max_bytes = 10000000
[[sink]]
name = "hot"
type = "mqtt"
tenant = "farm"
filter = "f/+/t"
select = '''SELECT 'alarms' AS topic, payload FROM messages'''
"""
LETTERS = "0123456789cfhtux/+#%*- "
EDITS, WIDER_EDITS = 12, 3  # for each seed
ROUNDS_BEFORE, ROUNDS_AFTER = 2, 10

# Each device has its version, its topic, and whether it leaves after each publish.
DEVICES = {"d-1": ("3.1.1", "f/d-1/t", False), "d-2": ("5", "f/d-2/h", False),
           "d-3": ("3.1.1", "f/d-3/h", True), "d-4": ("5", "f/d-4/t", True)}
# Each receiver has its version, its subscription, its topics, and whether it is absent.
RECEIVERS = {"panel": ("5", "f/+/t", "f/+/t", False), "away": ("3.1.1", "f/#", "f/#", True),
             "d-9": ("3.1.1", "c/d-9", "c/d-9", True),
             "quick": ("5", "$queue/live", "f/+/h", False),
             "slow": ("5", "$queue/jobs", "f/+/t", True)}
# Each store has its topics, and the command that reads it. No sink runs, so its queue keeps all.
STORES = {"past": ("f/#", "ctl history f/# --stream past"), "hot": ("f/+/t", "ctl peek sink:hot")}
PAYLOADS = " --tenant farm --limit 100 --json | json messages.payload"


def covers(wide, narrow):
    wide, narrow = wide.split("/"), narrow.split("/")
    for at, level in enumerate(wide):
        if level == "#":
            return at == len(wide) - 1
        if at == len(narrow) or narrow[at] == "#" or level not in ("+", narrow[at]):
            return False
    return len(wide) == len(narrow)


def keeps_all(old, new, key=""):
    """True if the parsed file `new` allows and keeps at least as much as `old`."""
    if old == new or type(old) is not type(new):
        return old == new
    if isinstance(old, dict):
        return old.keys() == new.keys() and all(keeps_all(old[one], new[one], one) for one in old)
    if isinstance(old, list):
        return len(old) == len(new) and all(keeps_all(*pair, key) for pair in zip(old, new))
    if isinstance(old, int):
        return new > old
    (verb, _, was), (same, _, now) = old.rpartition(" "), new.rpartition(" ")
    return (key == "filter" or verb.startswith("allow")) and verb == same and covers(now, was)


def edits_of(seed):
    """Yields files that differ in one character of a value, and whether each keeps all."""
    draw, old = random.Random(seed), tomllib.loads(SET_UP)
    # These leave out the SQL, whose edits are not tried (known gap 103).
    values = [one.span(1) for one in re.finditer(r'(?:= |\[|,\s+)(\d+|"[^"]*")', SET_UP)]
    left = {False: EDITS, True: WIDER_EDITS}
    while any(left.values()):
        begin, end = draw.choice(values)
        # The first words of a rule are only valid as they are.
        at = draw.randrange(max(begin, SET_UP.rfind(" ", begin, end)), end)
        put, taken = draw.choice([("", 1), (draw.choice(LETTERS), 1), (draw.choice(LETTERS), 0)])
        text = SET_UP[:at] + put + SET_UP[at + taken:]
        try:
            is_wider = keeps_all(old, tomllib.loads(text))
        except tomllib.TOMLDecodeError:
            continue
        if left[is_wider] and text != SET_UP:
            left[is_wider] -= 1
            yield text, is_wider


def connect(name, version, options=""):
    user = "d" if name.startswith("d-") else "app"
    return f"connect {name} --version {version} --user farm/{user} --password {{{user}}} {options}"


def traffic(number):
    for name, (version, topic, leaves) in DEVICES.items():
        if leaves or number % 4 == 0:
            yield connect(name, version)
        yield f"publish {name} {topic} m{number}{name} --qos 1"
        if leaves:
            yield f"drop {name}"
    yield connect("control", "3.1.1")
    yield f"publish control c/d-9 m{number}control --qos 1"


def script_of(name, text):
    def file(text):
        return ["file set-up.toml"] + ["> " + line for line in text.splitlines()]
    yield from [f"case {name}", "start", *file(SET_UP), "ctl apply set-up.toml"]
    for user, role in (("d", "device"), ("app", "app")):
        yield f"ctl --json user add farm/{user} --roles {role} | json secrets.secret | set {user}"
    for name, (version, subscription, _, is_absent) in RECEIVERS.items():
        yield from [connect(name, version, "--expiry 600"),
                    f"subscribe {name} {subscription} --qos 1"] + [f"drop {name}"] * is_absent
    for number in range(ROUNDS_BEFORE):
        yield from traffic(number)
    yield from [*file(text), "ctl apply set-up.toml --prune", "ctl apply set-up.toml --prune --yes"]
    for number in range(ROUNDS_BEFORE, ROUNDS_BEFORE + ROUNDS_AFTER):
        yield from [*traffic(number), "advance 2s", "ctl problems"]  # up to 5.75 s
    for name, (version, *_) in RECEIVERS.items():
        yield connect(name, version, "--expiry 600")
    yield from ["advance 2s", *(read + PAYLOADS for _, read in STORES.values())]


def outcome_of(case):
    """Whether it has asked, whether an error was shown, and the messages that a receiver lacks."""
    steps = dict(re.findall(r"^(\S.*)\n((?:    .*\n)*)", case, re.M))
    acked = [command.split()[2:4] for command, output in steps.items()
             if command.startswith("publish ")
             and re.search(r"<- PUBACK( 0x10 .*)?$", output, re.M)]
    got = set(re.findall(r'(\S+) <- PUBLISH \S+ "(\S+)"', case))
    wanted = {name: topics for name, (_, _, topics, _) in RECEIVERS.items()}
    for name, (topics, read) in STORES.items():
        wanted[name] = topics
        got |= {(name, payload) for payload in steps[read + PAYLOADS].split()}
    lost = {(name, payload) for name, topics in wanted.items() for topic, payload in acked
            if covers(topics, topic)} - got
    return ("without --yes" in steps["ctl apply set-up.toml --prune"],
            bool(re.search("^    error ", case, re.M)), sorted(lost), len(acked))


def main(runner, first, seeds):
    counts, faults = collections.Counter(), 0
    for seed in range(int(first), int(first) + int(seeds)):
        edits = [(SET_UP, True), *edits_of(seed)]
        with tempfile.TemporaryDirectory() as folder:
            file = pathlib.Path(folder, "edits.txt")
            file.write_text("".join(f"{line}\n" for at, (text, _) in enumerate(edits)
                                    for line in script_of(at, text)))
            run = subprocess.run([runner, "--rewrite", "--seed", str(seed), file],
                                 capture_output=True, text=True)
            assert run.returncode == 0, run.stdout + run.stderr
            cases = re.split(r"^(?=case )", file.read_text(), flags=re.M)[1:]
        for (text, is_wider), case in zip(edits, cases, strict=True):
            asks, is_error, lost, acked = outcome_of(case)
            counts.update({"edits": 1, "wider": is_wider, "asked": asks, "lost": bool(lost),
                           "only an error": bool(lost) and is_error and not asks})
            published = (ROUNDS_BEFORE + ROUNDS_AFTER) * (len(DEVICES) + 1)
            if is_wider and (asks or is_error or lost or acked < published):
                fault = f"keeps all, but: {asks=}, {is_error=}, {acked=}, lost {lost[:3]}"
            elif lost and not asks and not is_error:
                fault = f"loses {len(lost)} messages without a word, such as {lost[:3]}"
            else:
                continue
            faults += 1
            print(f"seed {seed}:", set(text.splitlines()) - set(SET_UP.splitlines()), fault)
    print(dict(counts), f"{faults} faults")
    return faults > 0 or counts["lost"] == 0


sys.exit(main(*sys.argv[1:]))
