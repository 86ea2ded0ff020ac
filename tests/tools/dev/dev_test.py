"""./dev has the commands that the documents name, refuses an old toolchain, and hides no error."""

import os
import re
import subprocess
import sys
from pathlib import Path

from tests.docs.reader import imitate_sources
from tests.wire.harness import OWN, folder, main
from tools.testbed import ROOT, Node, check, equal

HIDING = r"2> ?/dev/null|&> ?/dev/null|/dev/null 2>&1|2>&-|\|\| (true|:)(\s|$)|stderr=\S*DEVNULL"
MAY_HIDE = {
    ("dev", "/dev/tcp/"): "a refused connection is the answer",
    ("tools/deb/", "|| true"): "the error is shown, but must not leave dpkg or logrotate half done",
    ("tools/testbed/debian.py", "!= 0"): "`fails` asks whether a command fails",
}


def texts():
    """The files that we have written, by their paths."""
    for top in Path(ROOT).iterdir():
        if top.name != ".git" and not top.name.startswith(("build", "data")):
            for file in [top, *top.rglob("*")]:
                if file.is_file() and file.suffix not in (".cc", ".h", ".pyc", ".xz", ".png"):
                    yield str(file.relative_to(ROOT)), file.read_text(errors="replace")


def attempt(*command, **options):
    return subprocess.run(command, capture_output=True, text=True, check=False, **options)


@OWN
def test_every_documented_command_exists():
    # ./dev leaves its functions in the shell that reads it.
    done = attempt("bash", "-c", '. "$0" help; declare -F', f"{ROOT}/dev")
    equal((done.returncode, done.stderr), (0, ""), "./dev help")
    commands = {name.replace("_", "-") for name in re.findall(r"-f cmd_(\w+)", done.stdout)}
    for path, text in texts():
        if path.endswith((".md", ".yml")) and path != "CHANGELOG.md":
            named = set(re.findall(r"\./dev ([a-z][\w-]*)", text))
            equal(named - commands, set(), f"unknown commands in {path}")
    listed = re.findall(r"(?m)^\./dev (\S+(?: \S+)*)", done.stdout)
    equal(len(listed), len(set(listed)), "lines of the help, without repetitions")
    unlisted = {"asan", "tsan", "clang", "chaos-build", "release-build", "help"}
    equal({line.split()[0] for line in listed}, commands - unlisted, "the commands in the help")


@OWN
def test_an_old_toolchain_is_refused_before_anything_is_installed():
    for command, program, version, wanted in (
        ("build", "c++", "12", "GCC 16"),
        ("test", "c++", "15.2.0", "GCC 16"),
        ("tidy", "python3", "Python 3.9.2", "Python 3.15"),
        ("run", "python3", "Python 3.14.8", "Python 3.15"),
        ("test", "node", "v18.20.4", "Node.js 26"),
    ):
        with folder() as place:
            imitate_sources(Node.program, Path(place))
            Path(place, "build/build.ninja").unlink()
            old = Path(place, "build-toolchain/bin", program)
            old.unlink(missing_ok=True)
            old.write_text(f"#!/bin/sh\necho {version}\n")
            old.chmod(0o755)
            path = f"{place}/bin:{os.environ['PATH']}"
            compiler = str(old) if program == "c++" else "c++"
            done = attempt(f"{place}/dev", command, env={"PATH": path, "CXX": compiler})
        equal((done.returncode, done.stdout), (1, ""), f"./dev {command} with {version}")
        for words in (f"needs {wanted}", version, "./dev toolchain"):
            check(words in done.stderr, f"no {words!r} in {done.stderr}")


@OWN
def test_a_failure_of_openssl_is_shown():
    with folder() as place:
        Path(place, "openssl").write_text("#!/bin/sh\necho no such curve >&2; exit 1\n")
        Path(place, "openssl").chmod(0o755)
        path = f"{place}:{os.environ['PATH']}"
        done = attempt(f"{ROOT}/tools/try_tls", f"{place}/tls", "data", env={"PATH": path})
    check(done.returncode and "no such curve" in done.stderr, f"tools/try_tls: {done}")


@OWN
def test_no_script_throws_an_error_away():
    found, used = [], set()
    for path, text in texts():
        is_shell = path.endswith(".sh") or re.match(r"#!.*sh\n", text)
        is_tool = path.startswith(("tools/", ".github/"))
        if (is_shell or is_tool) and not path.startswith("tests/interop/"):
            for line in filter(re.compile(HIDING).search, text.splitlines()):
                allowed = {key for key in MAY_HIDE if path.startswith(key[0]) and key[1] in line}
                used |= allowed
                if not allowed or (path.startswith("tools/deb/") and "2>" in line):
                    found.append(f"{path}: {line.strip()}")
    equal(found, [], "lines that hide an error")
    equal(used, set(MAY_HIDE), "the exceptions that are in use")


if __name__ == "__main__":
    sys.exit(main(globals()))
