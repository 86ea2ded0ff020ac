#!/usr/bin/env python3
"""The rules of the house that a machine can check; a test (tests/tools/house) and `./dev tidy`.

Usage: tidy.py [ROOT]. Prints one complaint a line, `path:line: rule: what to do`, and what is near
a limit; exits with 1 when there is a complaint. Exceptions stand in EXCEPTIONS, with their reason.
"""
import collections
import fnmatch
import functools
import graphlib
import os
import re
import sys

# Who may include whom. tests/ may include all.
LAYERS = {
    "config": {"config"},
    "kv": {"config", "kv"},
    "gossip": {"config", "gossip"},
    "balancers": {"config", "kv", "balancers"},
    "mqtt": {"config", "kv", "mqtt"},
    "actors": {"config", "kv", "gossip", "balancers", "mqtt", "actors"},
    "tools": {"config", "kv", "gossip", "balancers", "mqtt", "actors", "tools"},
}
WIDER = {"balancers/cluster/*": {"gossip"}}  # folders that know more than their layer
FOR_ALL_LAYERS = {"kv/timing.h"}  # but config/; it includes nothing of ours
# The groups of mqtt/, and the folders of a loop's broker, from the bottom (ARCHITECTURE.md). None
# includes a later one.
GROUPS = ["protocol", "access", "state", "connectors", "setup", "broker", "node", "operations"]
BROKER_PARTS = ["monitoring", "interface", "room", "loop", "connections", "retained", "queues",
                "direct", "streams", "definitions", "sessions", "publishing", "subscriptions",
                "restore", "assembly"]
BROKER = ["trace", "wire", "session", "dispatch", *BROKER_PARTS]
FORCED_INCLUDES = ["kv/wire/kj_equality.h", "tools/precompiled/headers/*"]  # by `-include`
CORES = ["config/*", "kv/*", "gossip/*", "balancers/*", "mqtt/*"]
CODE = [*CORES, "actors/*", "tools/*", "tests/*"]
WITH_TESTS = ["kv", "gossip", "balancers", "mqtt"]
# Shells whose times no other node depends on: towards operators and other programs, and of the
# process itself.
OWN_TIMES = [f"actors/{name}" for name in (
    "admin/*", "api/*", "bridge/*", "console/*", "http/*", "monitor/*", "net/*", "backup/*",
    "sink/*", "sql/*", "state/blocking_ask.h", "broker/authenticator.cc",
    "broker/connection_actor.*", "broker/connection_log.*", "cluster/balancer_library.cc",
    "loop/alarm.h",
    "node/rules_in_force.cc", "process/logging.cc", "state/core_actors.cc", "store/log_writer.cc")]

Ban = collections.namedtuple("Ban", "rule pattern where but instead")
# Patterns are searched line by line, with comments and the insides of strings blanked.
BANS = [
    Ban("caf", r"#include <caf/", CODE, ["actors/*", "tests/actors/*"],
        "CAF stays in actors/; a core returns what to do"),
    Ban("leveldb", r"#include <leveldb/", CODE, ["kv/store/*", "tests/kv/store/*"],
        "use the engine interface of kv/store/"),
    Ban("toml", r"#include <toml\+\+/", CODE, ["config/*.cc"], "use config/load.h"),
    Ban("capnp-rpc", r"#include <(capnp/rpc|capnp/ez-rpc|kj/async)", CODE, ["actors/rpc/*"],
        "RPC stays in actors/rpc/"),
    Ban("capnp", r'#include (<(capnp|kj)/|"[^"]*\.capnp\.h")', CODE,
        ["actors/*", "*codec*.cc", "kv/wire/capnp_bytes_codec.h", "tests/*"],
        "turn it into plain structs in the codec file of its schema"),
    Ban("broker-part", r'#include "mqtt/broker/broker\.h"', ["mqtt/broker/*"],
        ["mqtt/broker/broker.cc"], "a part knows the parts before it, never the broker"),
    Ban("spdlog", r"\bspdlog::(trace|debug|info|warn|error|critical)\(", CODE, [],
        "use actors/process/log.h, which compiles faster"),
    Ban("format", r"#include <(format|print)>|\bstd::(v?format\w*|print(ln)?)\(", CODE, [],
        "use {fmt}, which compiles much faster"),
    Ban("level", r"\b\w*[lL]evel(_for|_of|_)?(\([^()]*\))? *(>=?|<=?|[!=]=) *[2-9]\b", CORES +
        ["actors/*", "tools/*"], ["mqtt/protocol/codec/*"],  # a protocol's level
        "name the feature in config/base/release.h, and ask allows()"),
    Ban("command-line", r"#include <CLI/", CODE, ["tools/*"], "take options by arguments"),
    Ban("socket", r"#include <(sys/socket|netinet/|sys/epoll|sys/eventfd|poll\.h|event2/)", CORES,
        ["kv/store/*env*"], "bytes come in and go out by arguments; sockets live in actors/"),
    Ban("thread", r"#include <(thread|future|pthread\.h|stop_token)>|\bstd::(j?thread|async)\b",
        CORES, ["kv/store/*env*", "kv/store/disk_engine.cc"],  # what stands around LevelDB
        "cores are single-threaded values; threads live in actors/"),
    Ban("lock", r"#include <(mutex|shared_mutex|condition_variable|semaphore|latch|atomic)>|"
        r"\bstd::(mutex|shared_mutex|atomic\w*|condition_variable)\b", CORES, ["kv/store/*"],
        "cores are single-threaded values; share by publishing snapshots, from actors/"),
    Ban("clock", r"#include <(chrono|ctime|time\.h|sys/time\.h)>|\b(clock_gettime|gettimeofday)\b",
        CORES, ["kv/store/*env*"], "take ticks or stamps by arguments"),
    Ban("timeout", r"\bconstexpr .*(\bk\w*(?<!Per)(Us|Ms|Ticks)(\[\w*\])? *[={][^;]*\b\d|"
        r"\b(chrono::\w+|timeval|Duration) k\w+)", ["actors/*"], OWN_TIMES,
        "a timeout of the cluster belongs in kv/timing.h"),
    Ban("random", r"\b(random_device|mt19937|srand\(|rand\(|default_random_engine|drand48)", CODE,
        ["tools/*", "actors/*"], "use skald::Random (config/base/random.h), seeded by the caller"),
    Ban("environment", r"\bgetenv\b|\benviron\b", CODE,
        ["tools/*", "tests/*", "actors/process/shell_command.cc"],
        "config::load takes the environment by argument"),
    Ban("stdio", r"#include <iostream>|\bstd::f?printf\b|\bstd::puts\b", CORES,
        ["config/base/assert.cc"], "return it; the shell logs"),
    Ban("file", r"#include <(fstream|filesystem)>|\bfopen\b", CORES,
        ["config/file.cc", "kv/store/*"], "bytes come in by arguments; files live in kv/store/"),
    Ban("throw", r"\bthrow\b", CODE, ["tests/*"], "return a Result or a Status"),
    Ban("capture", r"\[=", CODE, [], "list what is captured"),
    Ban("using-namespace", r"\busing namespace\b", ["*.h"], [], "name it, or alias it in the .cc"),
    Ban("boost-included", r"#include <boost/test/included/", CODE, [],
        "link Boost.Test: its included/ header costs 10 s a file"),
    Ban("sleep", r"\b(u|nano)?sleep(_for|_until)?\s*\(", ["tests/*.cc", "tests/*.h"],
        ["tests/wire/*", "tests/chaos/*", "tests/bench/*"], "drive time by ticks"),
    Ban("wire-sleep", r"\bsleep\s*\(", ["tests/wire/*.py"], ["tests/wire/harness.py"],
        "wait with until(); elapse() is for cases about time itself"),
    Ban("timed-bound", r'\b(check|until)\([^,"]*(\.memory\(\)|\b(took|slowest|worst)\b\)?|'
        r"(monotonic|perf_counter)\(\) - \w+)( - \w+)? <=? ",
        [f"tests/{name}/*.py" for name in ("wire", "upgrade", "docs", "chaos")], [],
        "count instead, or note the figure for the benchmark by tests/wire/bounds.py"),
    Ban("test-import", r"(?m)^\s*(from [\w.]+_test import|(from [\w.]+ )?import .*_test\b)",
        ["*.py"], [], "move what the files share into tools/testbed, or a module beside the tests"),
    Ban("import-path", r"\bsys\.path\b|\bfrom sys import .*\bpath\b|\baddsitedir\b", ["*.py"], [],
        "import from the packages tests and tools, and run it with python3 -m"),
]

# Words that the field's own have replaced (the glossary in ARCHITECTURE.md): the pattern, the word
# to use, and where the old one means something else.
RETIRED_WORDS = [
    ("lanes?", "command channel or delivery channel",
     ["*/auth/password*", "tests/kv/store/data_*"]),
    ("post offices?", "loop actor", []),
    ("doz(?:es?|ing)", "idle mode", []),
    ("gatekeepers?", "authenticator", []),
    ("switchboards?", "connection manager", []),
    ("detours?", "relay", []),
    ("parcels?", "batch", []),
    ("errands?", "own client", []),
    ("deaf", "stalled", ["tests/sim/*", "tests/chaos/*", "tools/chaoslib/*"]),  # a partition
]
# These are plain English, too: they are refused only in the names of C++.
RETIRED_NAMES = [
    ("life(?<!half life)", "liveness epoch", []),
    ("wish(?:es|ed)?", "request", []),
    ("figures", "stats", []),
    ("plugs?", "client stream", []),
    ("desks?", "API handler", []),
    ("doors?", "listener", []),
    ("upkeep", "maintenance", []),
    ("surveys?", "query", []),
    ("boards?|pictures?", "status", []),
    ("askers?", "requester", []),
    ("patience", "timeout", []),
    ("manners?", "options", []),
    ("buried", "closed", []),
    ("durable sessions?", "persistent session", []),
    ("gates?", "what it does: barrier, throttle, scheduler", []),
]

# (rule, path pattern): why it is allowed there.
EXCEPTIONS = {
    ("lock", "mqtt/protocol/publication.h"): "counts references to payloads that loops share",
    ("lock", "mqtt/protocol/topic/counted.h"): "counts references to routes that loops share",
    ("hash-iteration", "kv/store/write_cache.cc"): "sorts the entries before it returns them",
    ("unreferenced", "*/__*__.py"): "Python finds them by their names",
    ("import-path", "tools/tidy.py"): "names the words it looks for",
    ("import-path", "tests/tools/house/*"): "holds examples of what is refused",
    ("retired-word", "tools/tidy.py"): "names the words it looks for",
    ("retired-word", "tests/tools/house/*"): "holds examples of what is refused",
    ("cited-page", "tests/tools/house/*"): "holds examples of what is refused",
    ("marker", "tools/tidy.py"): "names the words it looks for",
    ("marker", "tests/tools/house/*"): "holds examples of what is refused",
}

MAX_COLUMNS = 100
MAX_FUNCTION_LINES = 70
LISTED_FILE_LINES = 500
MAX_FILE_LINES = 800
# Lines of C++ in all files whose path begins so. The simulator runs no shell, so rules must not
# gather there.
MAX_SHELL_LINES = {"actors/": 27000, "actors/admin/admin_actor.": 300}
# C++ tokens of the program, without comments and includes: 104 % of those of 2.0.0, and what
# the plans of reloads and `skald ctl restart` need beyond that.
PROGRAM = [*CORES, "actors/*", "tools/skald/*"]
MAX_PROGRAM_TOKENS = 1_441_588 * 104 // 100 + 3_226
TOKEN = re.compile(r'//.*|"(?:\\.|[^"\\\n])*"|\w+|\S')
# These reproduce the bugs of other programs, and no test runs them.
MAX_INTEROP_SCRIPTS = 36
SOURCES = (".h", ".cc", ".py", ".capnp")
CITING = (".js", ".sh", ".toml", ".yaml", ".yml", ".service")  # these may cite documents, too
MARKERS = ("FIXME", "TODO", "XXX")
INDEX = "docs/README.md"
MONTH = "(?:January|February|March|April|May|June|July|August|(?:Septem|Octo|Novem|Decem)ber)"
DATE = re.compile(rf"\b(\d{{4}}-\d\d-\d\d|\d\d? {MONTH}|{MONTH} \d+)\b")
NOT_A_FUNCTION = re.compile(r"^(if|else|for|while|switch|do|try|catch|namespace|class|struct|union|"
                            r"enum|extern|return|case|default)\b")
HASH_MAP = r"(?:std::unordered_(?:multi)?|absl::(?:flat|node)_hash_)(?:map|set)\b"


@functools.cache
def any_of(*patterns):
    return re.compile("|".join(map(fnmatch.translate, patterns)))


def matches(path, patterns):
    return bool(patterns and any_of(*patterns).match(path))


def may_contain(pattern, text):
    """Rules out most texts quickly. It ignores the word boundary before each alternative, because
    a search skips ahead only if the pattern begins with a character."""
    return re.search(pattern.removeprefix(r"\b").replace(r"|\b", "|"), text)


def blanked(text):
    """The text with comments and the insides of literals as spaces; lines stay where they are."""
    token = re.compile(r'//[^\n]*|/\*.*?\*/|R"(\w*)\(.*?\)\1"|\'(?<!\w.)(?:\\.|[^\'\\\n])+\'|'
                       r'#include "[^"\n]*"|"(?:\\.|[^"\\\n])*"', re.S)

    def blank(found):
        token_text = found.group(0)
        if token_text.startswith("#include"):
            return token_text
        return "\n".join(" " * len(line) for line in token_text.split("\n"))
    return token.sub(blank, text)


def function_name(head):
    """None if the code before a brace is not the head of a function."""
    # A lambda or an initialiser belongs to the function around it.
    plain = re.sub(r"operator\W+\(|[=!<>]=", "(", head.split(") :")[0])
    is_function = ("(" in plain and "=" not in re.sub(r"\([^()]*\)", "", plain)
                   and "[" not in re.sub(r"\w\[|\[\[.*?\]\]", "", plain)
                   and not NOT_A_FUNCTION.match(head))
    name = re.search(r"(operator\W+|[\w~:]+)\s*\(", head)
    return name.group(1) if is_function and name else None


def functions(code, longer_than=0):
    """(name, first line, length in lines) of each function body in blanked code."""
    stack, head_start = [], 0
    for at in re.finditer(r"[{};]|^#.*$", code, re.M):
        if at.group() == "{":
            stack.append((head_start, at.start()))
        elif at.group() == "}" and stack:
            start, brace = stack.pop()
            if code.count("\n", start, at.start()) >= longer_than:
                head = re.sub(r"^\s*((public|private|protected):\s*)?", "", code[start:brace])
                first = brace - len(head)
                length = code.count("\n", first, at.start()) + 1
                if length > longer_than and (name := function_name(head)):
                    yield name, code.count("\n", 0, first) + 1, length
        head_start = at.end()


def hash_maps(code):
    """Names of variables of a hash map type, as far as a regular expression can tell."""
    aliases = re.findall(r"using (\w+) =\s*" + HASH_MAP, code)
    kinds = "|".join([HASH_MAP + r"\s*<[^;{}()]*>", *(rf"\b{alias}\b" for alias in aliases)])
    return set(re.findall(rf"(?:{kinds})\s*[&*]?\s+(\w+)\s*[;{{=,)]", code))


def tokens(text):
    text = re.sub(r"(?m)^#include.*", "", text)
    return sum(not token.startswith("//") for token in TOKEN.findall(text))


def prose(text):
    """Markdown without its fenced code; lines stay where they are."""
    return re.sub(r"^ *```.*?^ *```", lambda code: "\n" * code[0].count("\n"), text,
                  flags=re.M | re.S)


def numbered(pattern, text):
    """(line, first group) of each match."""
    return [(text.count("\n", 0, found.start()) + 1, found[1])
            for found in re.finditer(pattern, text, re.M)]


def headings(text):
    return numbered(r"^#+ +(.*\S)", prose(text))


def anchors(text):
    """The anchors of a page's headings, by GitHub's rules."""
    seen = collections.Counter()
    for _, heading in headings(text):
        name = re.sub(r"\]\(.*?\)|[^\w -]", "", heading.lower()).replace(" ", "-")
        yield f"{name}-{seen[name]}" if seen[name] else name
        seen[name] += 1


def links(path, text):
    """(line, file from the root, anchor) of each relative link or image of a page."""
    text = re.sub(r"`[^`\n]*`", "", prose(text))
    for line, link in numbered(r'(?:\]\(|^\[[^]^\n]+\]: +|\b(?:src|href)=")([^\s)"]+)', text):
        if not re.match(r"\w+:", link):
            file, _, anchor = link.partition("#")
            target = os.path.join(os.path.dirname(path), file) if file else path
            yield line, os.path.normpath(target), anchor


class Tidy:
    def __init__(self, root):
        self.root = root
        self.complaints = []
        self.near = []
        self.files = {}
        self.documents = {}
        self.citing = {}
        for folder, names, files in os.walk(root):
            names[:] = [n for n in names if not n.startswith((".", "build", "data", "__"))]
            for name in files:
                path = os.path.relpath(os.path.join(folder, name), root)
                if name.endswith(SOURCES) or name in ("meson.build", "dev", "dev.sh"):
                    with open(os.path.join(root, path), encoding="utf-8") as file:
                        self.files[path] = file.read()
                elif name.endswith(".md"):
                    with open(os.path.join(root, path), encoding="utf-8") as file:
                        self.documents[path] = file.read()
                elif name.endswith(CITING):
                    with open(os.path.join(root, path), encoding="utf-8", errors="replace") as file:
                        self.citing[path] = file.read()
        self.code = {path: blanked(text) for path, text in self.files.items()
                     if path.endswith((".h", ".cc"))}
        self.included = {name for text in self.code.values()
                         for name in re.findall(r'#include "([^"]+)"', text)}

    def complain(self, rule, path, line, what):
        if not any(rule == r and fnmatch.fnmatch(path, p) for r, p in EXCEPTIONS):
            self.complaints.append(f"{path}:{line}: {rule}: {what}")

    def run(self):
        for path in sorted(self.files):
            self.shape(path)
            self.referenced(path)
            self.bans(path)
            if path in self.code:
                self.includes(path)
                self.function_lengths(path)
                self.hash_iteration(path)
                self.has_test(path)
                self.retired_words(path, self.code[path], RETIRED_NAMES)
        for path, text in sorted({**self.files, **self.documents}.items()):
            self.retired_words(path, text, RETIRED_WORDS)
        self.folder_cycles("actors", 2)
        self.folder_cycles("mqtt", 3)
        self.folder_order("group-order", "mqtt", GROUPS)
        self.folder_order("broker-order", "mqtt/broker", BROKER, ["mqtt/broker/broker.*"])
        self.test_folders()
        self.shell_sizes()
        self.program_size()
        self.pages()
        self.citations()

    def why_broken(self, target, anchor):
        if not os.path.exists(os.path.join(self.root, target)):
            return f"{target} does not exist"
        if anchor and target in self.documents and anchor not in anchors(self.documents[target]):
            return f"{target} has no heading #{anchor}"
        return None

    def pages(self):
        listed = {INDEX} | {target for _, target, _ in links(INDEX, self.documents.get(INDEX, ""))}
        for path, text in sorted(self.documents.items()):
            for line, target, anchor in links(path, text):
                if why := self.why_broken(target, anchor):
                    self.complain("link", path, line, why)
            for line, heading in headings(text):
                if DATE.search(heading) and path != "CHANGELOG.md":
                    self.complain("dated-heading", path, line, "say what is; history stays in git")
            if path.startswith("docs/") and path not in listed:
                self.complain("index", path, 1, f"link to it from {INDEX}")

    def citations(self):
        for path, text in sorted({**self.files, **self.citing}.items()):
            for line, cited in numbered(r"(docs/[\w/-]+\.md(?:#[\w-]+)?)", text):
                target, _, anchor = cited.partition("#")
                if why := self.why_broken(target, anchor):
                    self.complain("cited-page", path, line, why)

    def shape(self, path):
        lines = self.files[path].splitlines()
        has_marker = any(word in self.files[path] for word in MARKERS)
        for number, line in enumerate(lines, 1):
            if len(line) > MAX_COLUMNS:
                self.complain("columns", path, number, f"{len(line)}, at most {MAX_COLUMNS}")
            if has_marker and re.search(rf"\b({'|'.join(MARKERS)})\b", line):
                self.complain("marker", path, number, "do it, or say it in an issue")
        if len(lines) > MAX_FILE_LINES:
            self.complain("file-length", path, 1, f"{len(lines)} lines: find the second concept")
        elif len(lines) > LISTED_FILE_LINES:
            self.near.append(f"{path}: {len(lines)} lines")
        if path.endswith(".h"):
            if not lines or not lines[0].startswith("// "):
                self.complain("opening-comment", path, 1, "say what it is, who owns it, invariants")
            if "#pragma once" not in lines:
                self.complain("pragma-once", path, 1, "add #pragma once")

    def referenced(self, path):
        folder, name = os.path.split(path)
        if path.endswith((".cc", ".capnp")):
            while True:
                build = self.files.get(os.path.join(folder, "meson.build"), "")
                stem = os.path.splitext(os.path.relpath(path, folder or "."))[0]
                # A list that is looped over holds stems, that of the fuzz targets less than that.
                stem = re.escape(stem.removesuffix("_fuzz")) + "(_fuzz)?"
                if re.search(rf"'{stem}(\.\w+)?'", build):
                    return
                if not folder:
                    break
                folder = os.path.dirname(folder)
            self.complain("unreferenced", path, 1, "no meson.build names it")
        elif path.endswith(".h") and path not in self.included:
            if not matches(path, FORCED_INCLUDES):
                self.complain("unreferenced", path, 1, "nothing includes it")
        elif path.endswith(".py"):
            stem = name[:-3]
            if not any(stem in text and re.search(rf"\b{re.escape(stem)}\b", text)
                       for other, text in self.files.items()
                       if other != path and other not in self.code):
                self.complain("unreferenced", path, 1, "no meson.build or script names it")

    def bans(self, path):
        for ban in BANS:
            if not matches(path, ban.where) or matches(path, ban.but):
                continue
            if path not in self.code and not ban.where[0].endswith(".py"):
                continue  # about C++
            text = self.code.get(path, self.files[path])
            if not may_contain(ban.pattern, text):
                continue  # most files, and much faster than line by line
            for number, line in enumerate(text.splitlines(), 1):
                if re.search(ban.pattern, line):
                    self.complain(ban.rule, path, number, ban.instead)

    def retired_words(self, path, text, retired):
        words = re.sub(r"[A-Z](?<=[a-z].)", lambda capital: " " + capital[0], text)
        words = words.replace("_", " ").lower()
        for pattern, instead, but in retired:
            if matches(path, but) or not may_contain(pattern, words):
                continue
            for found in re.finditer(rf"\b(?:{pattern})\b", words):
                self.complain("retired-word", path, words.count("\n", 0, found.start()) + 1,
                              f"{found.group()}: say {instead}")

    def includes(self, path):
        layer = path.split("/")[0]
        for number, line in enumerate(self.code[path].splitlines(), 1):
            found = re.match(r'#include "([^"]+)"', line)
            if not found:
                continue
            target = found.group(1)
            if target.split("/")[0] not in {*LAYERS, "tests"}:
                self.complain("include-path", path, number,
                              f"{target}: ours from the root, all others in <>")
                continue
            if target not in self.files and target.removesuffix(".h") not in self.files:
                self.complain("include-path", path, number, f"{target}: write it from the root")
            if target in FOR_ALL_LAYERS and layer != "config":
                continue
            more = [known for folder, known in WIDER.items() if matches(path, [folder])]
            if layer in LAYERS and target.split("/")[0] not in LAYERS[layer].union(*more):
                self.complain("layer", path, number, f"{layer}/ must not know {target}")

    def folder_cycles(self, layer, depth):
        """Folders below `depth` count as their parent."""
        def folder_of(path):
            return "/".join(path.split("/")[:-1][:depth])

        includes = collections.defaultdict(dict)  # folder: {included folder: (file, line)}
        for path, code in sorted(self.code.items()):
            if not path.startswith(layer + "/"):
                continue
            if os.path.dirname(path) == "actors":
                self.complain("actors-root", path, 1, "move it into the folder of its layer")
            for line, other in numbered(rf'^#include "({layer}/[^"]+)"', code):
                if folder_of(other) != folder_of(path):
                    includes[folder_of(path)].setdefault(folder_of(other), (path, line))
        try:
            graphlib.TopologicalSorter(includes).prepare()
        except graphlib.CycleError as error:
            cycle = error.args[1][::-1]
            for folder, other in zip(cycle, cycle[1:]):
                self.complain("include-cycle", *includes[folder][other], " -> ".join(cycle))

    def folder_order(self, rule, parent, order, but=()):
        for path, code in sorted(self.code.items()):
            if not path.startswith(parent + "/") or matches(path, but):
                continue
            folder = path.removeprefix(parent + "/").split("/")[0]
            if folder not in order:
                self.complain(rule, path, 1, f"move it into one of {', '.join(order)}")
                continue
            for line, other in numbered(rf'^#include "{parent}/(\w+)/', code):
                if other in order[order.index(folder) + 1:]:
                    self.complain(rule, path, line, f"{folder}/ must not know {other}/")

    def test_folders(self):
        paths = sorted({**self.files, **self.citing})
        for path in paths:
            if path.startswith("tests/mqtt/") and path.split("/")[2] not in GROUPS:
                self.complain("group-order", path, 1, "move it into the group that it tests")
        scripts = [path for path in paths if path.startswith("tests/interop/")]
        if len(scripts) > MAX_INTEROP_SCRIPTS:
            self.complain("interop", scripts[-1], 1, f"tests/interop/ has {len(scripts)} scripts, "
                          f"at most {MAX_INTEROP_SCRIPTS}: report the bug to its project")

    def program_size(self):
        sizes = {path: tokens(self.files[path]) for path in self.code if matches(path, PROGRAM)}
        if (size := sum(sizes.values())) > MAX_PROGRAM_TOKENS:
            self.complain("program-size", max(sizes, key=sizes.get), 1, f"the program has {size} "
                          f"tokens, at most {MAX_PROGRAM_TOKENS}: delete what you have replaced")

    def shell_sizes(self):
        for start, most in MAX_SHELL_LINES.items():
            sizes = {path: text.count("\n") for path, text in self.code.items()
                     if path.startswith(start)}
            if sum(sizes.values()) > most:
                self.complain("shell-size", max(sizes, key=sizes.get), 1, f"{start}* has "
                              f"{sum(sizes.values())} lines, at most {most}: move rules to a core")

    def function_lengths(self, path):
        for name, line, length in functions(self.code[path], MAX_FUNCTION_LINES):
            self.complain("function-length", path, line,
                          f"{name} has {length} lines, at most {MAX_FUNCTION_LINES}")

    def hash_iteration(self, path):
        if not matches(path, CORES):
            return
        code = self.code[path]
        names = hash_maps(code) | hash_maps(self.code.get(path.removesuffix(".cc") + ".h", ""))
        for name in names:
            loop = rf"for \([^;()]*:\s*(?:[\w>.()-]+(?:\.|->))?{name}\)|\b{name}(?:\.|->)c?begin\("
            for found in re.finditer(loop, code):
                self.complain("hash-iteration", path, code.count("\n", 0, found.start()) + 1,
                              f"the order of {name} differs between runs; use an ordered container")

    def has_test(self, path):
        parts = path.split("/")
        if parts[0] not in WITH_TESTS or not path.endswith(".cc"):
            return
        # Deeper folders, and the parts of the broker, share their parent's tests.
        is_part = parts[1] == "broker" and parts[2] in BROKER_PARTS
        depth = 3 if parts[0] == "mqtt" and not is_part else 2
        tests = f"tests/{'/'.join(parts[:-1][:depth])}/"
        if not any(other.startswith(tests) and other.endswith(".cc") for other in self.files):
            self.complain("untested", path, 1, f"{tests} has no test")


def main():
    tidy = Tidy(sys.argv[1] if len(sys.argv) > 1 else
                os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
    tidy.run()
    for line in tidy.near:
        print(f"near a limit: {line}")
    for line in tidy.complaints:
        print(line)
    print(f"tidy: {len(tidy.files)} files, {len(tidy.complaints)} complaints")
    return 1 if tidy.complaints else 0


if __name__ == "__main__":
    sys.exit(main())
