"""Proves that each rule of tools/tidy.py can fail, that the tree keeps them all, that tests are
counted as they went, and that builds are planned well.

Prints `N passed, N failed` last.
"""
import contextlib
import io
import json
import os
import re
import sys
import tempfile

from tools import build, count_tests, test_targets, tidy
from tools.testbed import ROOT

HEADER = "// What it is.\n#pragma once\n"
# A small tree that keeps all rules: the bad file of a case is put on top of it.
CLEAN = {
    "kv/raft/meson.build": "files('raft.cc', 'log.cc')\n",
    "kv/raft/raft.h": HEADER,
    "kv/raft/raft.cc": '#include "kv/raft/raft.h"\n',
    "kv/raft/log.cc": "",
    "tests/kv/raft/meson.build": "files('raft_test.cc')\n",
    "tests/kv/raft/raft_test.cc": '#include "kv/raft/raft.h"\n',
    "actors/meson.build": "files('node/node.cc')\n",
    "actors/node/node.h": HEADER + '#include "actors/store/store.h"\n',
    "actors/node/node.cc": '#include "actors/node/node.h"\n',
    "actors/store/store.h": HEADER + '#include "actors/loop/loop.h"\n',
    "actors/loop/loop.h": HEADER + '#include "mqtt/connectors/sink/sink.h"\n',
    "mqtt/connectors/sink/sink.h": HEADER + '#include "mqtt/state/queue/queue.h"\n',
    "mqtt/state/queue/queue.h": HEADER + '#include "mqtt/state/inbox/inbox.h"\n',
    "mqtt/state/inbox/inbox.h": HEADER + '#include "mqtt/protocol/publication.h"\n',
    "mqtt/protocol/publication.h": HEADER,
    **{f"tests/interop/{number}.sh": "" for number in range(tidy.MAX_INTEROP_SCRIPTS)},
    "docs/README.md": "[a](a.md), [b](b.md#set-up)\n",
    "docs/a.md": "",
    "docs/b.md": "# Set up\n## `$SYS`: [max_x](a.md)\n## Set up\n```sh\n# comment\n```\n",
}
LONG_BODY = "  step();\n" * 70
RAFT = "kv/raft/raft.cc"
TEST = "tests/kv/raft/raft_test.cc"

# (rule, file, its text): refused with that rule.
REFUSED = [
    ("link", "docs/a.md", "[two\nlines](c.md)\n"),
    ("link", "docs/a.md", '![picture](c.png "title")\n'),
    ("link", "docs/a.md", '<img src="c.png">\n'),
    ("link", "docs/a.md", "[c]: c.md\n"),
    ("link", "docs/a.md", "[b](b.md#comment)\n"),
    ("link", "docs/a.md", "[b](#set-up)\n"),
    ("link", "README.md", "[b](b.md)\n"),
    ("cited-page", RAFT, "// See docs/c.md.\n"),
    ("cited-page", RAFT, "// See docs/guides/b.md.\n"),
    ("cited-page", "tools/a.toml", "# See docs/b.md#gone.\n"),
    ("dated-heading", "docs/a.md", "## 2026-12-25, night\n"),
    ("dated-heading", "tests/a.md", "# The run of 17 December\n"),
    ("index", "docs/c.md", ""),
    ("retired-word", RAFT, "int kLaneWindow;\n"),
    ("retired-word", RAFT, "// Tells the post office.\n"),
    ("retired-word", RAFT, "void end_life();\n"),
    ("retired-word", RAFT, "int patience_ms;\n"),
    ("retired-word", "docs/a.md", "Frames take a detour.\n"),
    ("layer", RAFT, '#include "mqtt/a.h"\n'),
    ("layer", "config/a.cc", '#include "kv/raft/raft.h"\n'),
    ("layer", "gossip/a.cc", '#include "kv/raft/raft.h"\n'),
    ("include-cycle", "actors/store/a.cc", '#include "actors/node/node.h"\n'),
    ("include-cycle", "actors/loop/a.cc", '#include "actors/node/node.h"\n'),
    ("include-cycle", "mqtt/state/inbox/a.cc", '#include "mqtt/state/queue/queue.h"\n'),
    ("group-order", "mqtt/state/queue/a.cc", '#include "mqtt/connectors/sink/sink.h"\n'),
    ("group-order", "mqtt/protocol/publication.cc", '#include "mqtt/access/auth/a.h"\n'),
    ("group-order", "mqtt/node/a.cc", '#include "mqtt/operations/admin/a.h"\n'),
    ("group-order", "mqtt/unlisted/a.cc", ""),
    ("group-order", "mqtt/a.cc", ""),
    ("group-order", "tests/mqtt/inbox/a.cc", ""),
    ("broker-order", "mqtt/broker/session/a.cc", '#include "mqtt/broker/loop/a.h"\n'),
    ("program-size", RAFT, "+" * (tidy.MAX_PROGRAM_TOKENS + 1)),
    ("interop", "tests/interop/last.sh", ""),
    ("level", RAFT, "if (context.level >= 4) f();\n"),
    ("level", "actors/a.cc", "if (router.level_for(key) < 5) f();\n"),
    ("format", RAFT, "#include <format>\n"),
    ("format", TEST, 'std::println("a");\n'),
    ("broker-part", "mqtt/broker/queues/a.cc", '#include "mqtt/broker/broker.h"\n'),
    ("broker-order", "mqtt/broker/loop/a.cc", '#include "mqtt/broker/queues/a.h"\n'),
    ("broker-order", "mqtt/broker/unlisted/a.cc", ""),
    ("broker-order", "mqtt/broker/a.cc", ""),
    ("actors-root", "actors/a.cc", ""),
    ("shell-size", "actors/admin/admin_actor.cc", "\n" * 301),
    ("include-path", RAFT, '#include "raft.h"\n'),
    ("include-path", RAFT, '#include "absl/hash/hash.h"\n'),
    ("include-path", RAFT, '#include "kv/raft/no.h"\n'),
    ("caf", RAFT, "#include <caf/actor.hpp>\n"),
    ("caf", "tools/a.cc", "#include <caf/actor.hpp>\n"),
    ("leveldb", RAFT, "#include <leveldb/db.h>\n"),
    ("leveldb", "actors/a.cc", "#include <leveldb/db.h>\n"),
    ("toml", RAFT, "#include <toml++/toml.h>\n"),
    ("toml", "config/a.h", HEADER + "#include <toml++/toml.h>\n"),
    ("capnp-rpc", "actors/a.cc", "#include <kj/async-io.h>\n"),
    ("capnp-rpc", RAFT, "#include <capnp/rpc.h>\n"),
    ("capnp", RAFT, "#include <kj/array.h>\n"),
    ("capnp", RAFT, '#include "kv/raft/raft.capnp.h"\n'),
    ("command-line", RAFT, "#include <CLI/CLI.hpp>\n"),
    ("spdlog", "actors/node/node.cc", 'void f() { spdlog::info("a"); }\n'),
    ("socket", RAFT, "#include <sys/socket.h>\n"),
    ("socket", "mqtt/a.cc", "#include <event2/event.h>\n"),
    ("thread", RAFT, "#include <thread>\n"),
    ("thread", "kv/store/log.cc", "std::thread t;\n"),
    ("lock", RAFT, "#include <mutex>\n"),
    ("thread", RAFT, "std::jthread worker;\n"),
    ("lock", RAFT, "std::atomic<int> a;\n"),
    ("clock", RAFT, "#include <chrono>\n"),
    ("clock", "kv/raft/raft.h", HEADER + "clock_gettime(CLOCK_BOOTTIME, &t);\n"),
    ("timeout", "actors/store/a.cc", "constexpr std::uint64_t kHandOverMs = 2000;\n"),
    ("timeout", "actors/rpc/a.h", HEADER + "  static constexpr int kPingUs[2] = {1'000, 2};\n"),
    ("timeout", "actors/a.cc", "constexpr std::chrono::seconds kTimeout{3};\n"),
    ("random", RAFT, "std::mt19937 r;\n"),
    ("random", TEST, "std::random_device r;\n"),
    ("environment", "actors/a.cc", 'getenv("HOME");\n'),
    ("stdio", RAFT, "#include <iostream>\n"),
    ("file", RAFT, "#include <fstream>\n"),
    ("throw", RAFT, "throw 1;\n"),
    ("capture", "actors/a.cc", "auto f = [=] { return 1; };\n"),
    ("capture", "actors/a.cc", "auto f = [=, this](int a) { return a; };\n"),
    ("using-namespace", "kv/raft/raft.h", HEADER + "using namespace std;\n"),
    ("boost-included", TEST, "#include <boost/test/included/unit_test.hpp>\n"),
    ("sleep", TEST, "usleep(10);\n"),
    ("sleep", TEST, "std::this_thread::sleep_for(a);\n"),
    ("wire-sleep", "tests/wire/a_test.py", "time.sleep(1)\n"),
    ("timed-bound", "tests/wire/a_test.py", 'check(worst < 0.25, "slow")\n'),
    ("timed-bound", "tests/chaos/a_test.py", 'check(node.memory() - before <= MB, "large")\n'),
    ("test-import", "tests/wire/a_test.py", "import os\nfrom tests.wire.b_test import fill\n"),
    ("test-import", "tests/bench/a.py", "from tests.wire import b_test, harness\n"),
    ("import-path", "tests/bench/a.py", "sys.path.insert(0, here)\n"),
    ("import-path", "tools/a.py", "sys.path += [here]\n"),
    ("import-path", "tools/a.py", "from sys import argv, path\n"),
    ("import-path", "tools/a.py", "site.addsitedir(here)\n"),
    ("columns", RAFT, "//" + "x" * 99 + "\n"),
    ("columns", "dev", "x" * 101 + "\n"),
    ("marker", RAFT, "// TODO: later\n"),
    ("marker", "kv/raft/meson.build", "files('raft.cc') # FIXME\n"),
    ("file-length", RAFT, "\n" * 801),
    ("opening-comment", "kv/raft/raft.h", "#pragma once\n"),
    ("pragma-once", "kv/raft/raft.h", "// What it is.\n"),
    ("unreferenced", "kv/raft/lost.cc", ""),
    ("unreferenced", "kv/raft/lost.h", HEADER),
    ("unreferenced", "kv/raft/lost.capnp", ""),
    ("unreferenced", "tools/lost.py", ""),
    ("function-length", RAFT, "void f() {\n" + LONG_BODY + "}\n"),
    ("function-length", RAFT,
     "class A {\n public:\n  A(int a) : a_(a) {\n" + LONG_BODY + "  }\n};\n"),
    ("function-length", RAFT, "auto A::f(int a = 1) const -> int {\n" + LONG_BODY + "}\n"),
    ("function-length", RAFT, "bool operator==(A a, A b) {\n" + LONG_BODY + "}\n"),
    ("function-length", RAFT, "void f() {\n  auto g = [a](int b) {\n" + LONG_BODY + "  };\n}\n"),
    ("function-length", TEST, "BOOST_AUTO_TEST_CASE(a) {\n" + LONG_BODY + "}\n"),
    ("hash-iteration", RAFT, "std::unordered_map<int, A> m_;\nfor (auto& [a, b] : m_) f();\n"),
    ("hash-iteration", RAFT,
     "absl::flat_hash_map<Id, std::vector<A>> m_;\nfor (auto a : m_) f();\n"),
    ("hash-iteration", RAFT, "std::unordered_set<A> all;\nf(all.begin());\n"),
    ("hash-iteration", RAFT, "using Map =\n    std::unordered_map<A, B>;\nMap m;\n"
     "for (auto& a : state.m) f();\n"),
    ("untested", "balancers/a.cc", ""),
    ("untested", "mqtt/state/queue/a.cc", ""),
]

# (file, its text): not refused, though it looks alike.
ACCEPTED = [
    ("docs/a.md", "# A\n[a](#a) [b](b.md#sys-max_x) [b](b.md#set-up-1) [code](../kv/raft)\n"),
    ("docs/a.md", "[web](https://example.org/c.md) `f[0](c)`\n```\n# 2026-12-25 [c](c.md)\n```\n"),
    ("CHANGELOG.md", "## 1.0.0, 2026-12-25\n"),
    (RAFT, "// See docs/b.md#set-up.\n"),
    (RAFT, "int kHalfLifeUs, lifetime, plane, gateway;  // a sign of life\n"),
    (RAFT, "// <caf/actor.hpp>, std::thread, throw and [=] are only talked about\n"),
    (RAFT, 'auto a = "throw std::mutex";\n'),
    (RAFT, "bool a = b[i] == c;\nauto f = [a, &b](int c) { return c; };\n"),
    (RAFT,
     "std::unordered_map<int, A> m;\nauto found = m.find(1);\nfor (auto& a : v) f(m.end());\n"),
    (RAFT, "void f() {\n" + "  step();\n" * 68 + "}\n"),
    (RAFT, "namespace a {\n" + "void f() {}\n" * 80 + "}\n"),
    (RAFT, "struct A {\n" + "  int a = f(1);\n" * 80 + "};\n"),
    (RAFT, "constexpr A kAll[] = {\n" + "    {a(1)},\n" * 80 + "};\n"),
    (RAFT, "// " + "x" * 97 + "\n"),
    (RAFT, "\n" * 700),
    ("actors/http/a.cc", "constexpr timeval kTimeout{10, 0};\n"),
    ("actors/rpc/a.cc", "constexpr std::uint64_t kPingUs[] = {timing::kPingControlUs};\n"),
    ("kv/store/disk_env.h", HEADER + "#include <mutex>\n"),
    ("tests/kv/raft/raft_test.cc", '#include "kv/raft/raft.h"\nvoid f() { throw 1; }\n'),
]

# (what the runner wrote down, what it counts as)
COUNTED = [
    ({"result": "OK", "stdout": "Running 6 test cases...\n", "stderr":
      'Test module "a" has passed with:\n  6 test cases out of 6 passed\n  9 assertions out of 9 '
      "passed\n"}, (6, 0, 0)),
    ({"result": "FAIL", "stderr":
      'Test module "a" has failed with:\n  2 test cases out of 7 passed\n  1 test case out of 7 '
      "passed with warnings\n  3 test cases out of 7 failed\n  1 test case out of 7 skipped\n"
      "  2 test cases out of 7 aborted\n"}, (3, 3, 1)),
    ({"result": "FAIL", "stdout": "Running 6 test cases...\nAborted\n"}, (0, 1, 0)),
    ({"result": "TIMEOUT", "stdout": "3 passed, 0 failed\n"}, (3, 1, 0)),
    ({"result": "OK", "stdout": "a\n4 passed, 0 failed, 2 skipped\n"}, (4, 0, 2)),
    ({"result": "OK", "stdout": "fine\n"}, (1, 0, 0)),
    ({"result": "SKIP"}, (0, 0, 1)),
    ({"result": "ERROR"}, (0, 1, 0)),
]


def complaints(files):
    with tempfile.TemporaryDirectory() as root:
        for path, text in files.items():
            os.makedirs(os.path.dirname(os.path.join(root, path)) or root, exist_ok=True)
            with open(os.path.join(root, path), "w", encoding="utf-8") as file:
                file.write(text)
        checked = tidy.Tidy(root)
        checked.run()
        return checked.complaints


def check_rules():
    yield "a clean tree", complaints(CLEAN) == []
    for rule, path, text in REFUSED:
        found = complaints({**CLEAN, path: text})
        refused = any(re.match(rf"{re.escape(path)}:\d+: {rule}: ", line) for line in found)
        yield f"{rule} in {path}: {text[:60]!r}", refused
    for path, text in ACCEPTED:
        rules = [line for line in complaints({**CLEAN, path: text}) if "unreferenced" not in line]
        yield f"{path} is fine: {text[:60]!r} {rules}", not rules
    with open(os.path.join(ROOT, "tools", "tidy.py"), encoding="utf-8") as file:
        rules = set(re.findall(r'(?:complain|folder_order)\("([\w-]+)"', file.read()))
    rules |= {ban.rule for ban in tidy.BANS}
    yield f"all rules are tried: {rules}", rules == {rule for rule, _, _ in REFUSED}


def check_counting():
    timed = {"starttime": 5, "duration": 9, "stderr": "program CPU: 1.5 s user, 0.5 s system"}
    for entry, expected in COUNTED:
        yield f"{entry} counts {expected}", count_tests.count(entry) == expected
    with tempfile.TemporaryDirectory() as folder:
        log = os.path.join(folder, "testlog.json")
        with contextlib.redirect_stdout(io.StringIO()) as out:
            codes = [count_tests.main(log)]
            with open(log, "w", encoding="utf-8") as file:
                file.write(json.dumps({"name": "a", "result": "OK", **timed}) + "\n")
            codes.append(count_tests.main(log))
        yield "the times are told", "took 9 s, and 2 s of CPU" in out.getvalue()
        yield "no log is a failure", codes == [1, 0] and "0 passed, 1 failed\n" in out.getvalue()
        with open(log, "w", encoding="utf-8") as file:
            json.dump({"name": "mute", "result": "OK", "stdout": "1 passed, 1 failed\n", **timed},
                      file)
        with contextlib.redirect_stdout(io.StringIO()) as out:
            code = count_tests.main(log)
        yield "a failure with exit code 0 is named", code == 1 and "mute" in out.getvalue()


def check_test_targets():
    tests = [{"name": "quick", "suite": ["skald"], "depends": ["a"]},
             {"name": "long", "suite": ["skald:wire", "skald:slow"], "depends": ["b"]},
             {"name": "script", "suite": ["skald"], "depends": []}]
    with tempfile.TemporaryDirectory() as folder:
        targets = [{"id": name, "filename": [f"{os.path.realpath(folder)}/tests/{name}"]}
                   for name in ("a", "b", "benchmark")]
        os.mkdir(f"{folder}/meson-info")
        for name, value in (("tests", tests), ("targets", targets)):
            with open(f"{folder}/meson-info/intro-{name}.json", "w", encoding="utf-8") as file:
                json.dump(value, file)
        for names, wanted in (([], ["tests/a"]), (["long"], ["tests/b"]), (["script"], []),
                              (["--suite", "wire"], ["tests/b"])):
            yield f"the tests {names} need {wanted}", test_targets.needed(folder, names) == wanted
        try:
            said = test_targets.needed(folder, ["quik"])
        except SystemExit as end:
            said = str(end)
        yield "a misspelt test builds nothing, and gets advice", "similar: quick" in said


def check_estimate():
    line = "[1/9] Compiling C++ object kv/libskald_x.a.p/meson-generated_skald_x-unity0.cpp.o"
    yield "a unit is known by its target", build.unit_of(line) == "libskald_x.a"
    yield "linking is no unit", build.unit_of("[2/9] Linking target kv/libskald_x.a") is None
    planned = {f"small {number}": 10 for number in range(60)} | {"large": 200}
    yield "two cores take half the time", build.Estimate(planned, 2).left(0) == 400
    yield "one unit takes one core", build.Estimate(planned, 64).left(0) == 200
    slow = build.Estimate(planned, 2)
    for number in range(40):
        slow.done(f"small {number}", 30)
    yield "a slow machine gets a longer estimate", 500 < slow.left(600) <= 600
    yield "the estimate falls while a unit compiles", slow.left(660) == slow.left(600) - 60


def check_tree():
    tree = tidy.Tidy(ROOT)
    tree.run()
    for line in tree.complaints:
        print(line)
    yield "the tree keeps the rules", not tree.complaints


def main():
    passed = failed = 0
    for what, good in [*check_rules(), *check_counting(), *check_test_targets(), *check_estimate(),
                       *check_tree()]:
        passed, failed = passed + good, failed + (not good)
        if not good:
            print(f"failed: {what}")
    print(f"{passed} passed, {failed} failed")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
