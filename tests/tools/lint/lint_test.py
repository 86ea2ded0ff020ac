"""Each linter refuses a fault in a new file, and none sees an old one, even after a move."""

import contextlib
import io
import json
import shutil
import subprocess
import tempfile
from pathlib import Path

from tests.wire.harness import OWN, have, main, slow
from tools.lint.checkers import lint
from tools.lint.new_files import new_files
from tools.testbed import ROOT, check

NULL_POINTER = "inline int* nothing() { return 0; }\n"
OLD = {
    "kv/old.h": "#pragma once\n" + NULL_POINTER,
    "tools/old.py": "import os\ndef old(x): return x\n",
    "tools/old.sh": "echo $1\n",
}
CLEAN = {
    "kv/a.cc": '#include "kv/old.h"\n',
    "kv/a.h": "#pragma once\n",
    "tools/a.py": "from tools.old import old\n\nold(1)\n",
    "tools/script": '#!/usr/bin/env bash\necho "$1"\n',
    "tests/a.py": "def untyped(x):\n    return x\n",
}
PLANTED = [
    ("clang-format", "kv/b.cc", "int  a;\n"),
    ("clang-tidy", "kv/b.cc", NULL_POINTER),
    ("clang-tidy", "kv/b.h", "#pragma once\n" + NULL_POINTER),
    ("clang-tidy", "tests/b.cc", NULL_POINTER),
    ("ruff", "tools/b.py", "import os\n"),
    ("ruff", "tests/b.py", "import os\n"),
    ("ruff", "tools/b", "#!/usr/bin/env python3\nimport os\n"),
    ("mypy", "tools/b.py", "def untyped(x):\n    return x\n"),
    ("mypy", "tools/b.py", 'count: int = "many"\n'),
    ("shellcheck", "tests/b.sh", "#!/bin/sh\necho $1\n"),
    ("shellcheck", "tools/b", "#!/usr/bin/env bash\necho $1\n"),
    ("no linter", "tools/b.js", ""),
]


class Repository:
    def __init__(self, folder):
        self.root = Path(folder)
        for name in (".clang-format", ".clang-tidy", ".gitignore", "pyproject.toml"):
            shutil.copy(Path(ROOT, name), folder)
        self.git("init")
        self.write(OLD)
        self.baseline = self.commit()

    def git(self, *arguments):
        author = ["-c", "user.name=test", "-c", "user.email=test@example.org"]
        command = [have("git"), "-C", self.root, *author, *arguments]
        return subprocess.run(command, capture_output=True, text=True, check=True).stdout

    def write(self, files):
        for path, text in files.items():
            (self.root / path).parent.mkdir(exist_ok=True)
            (self.root / path).write_text(text)

    def commit(self):
        self.git("add", "--all")
        self.git("commit", "--no-gpg-sign", "--message=change")
        return self.git("rev-parse", "HEAD").strip()

    def new_files(self):
        return new_files(self.root, self.baseline)

    def lint(self):
        """Returns the linters that fail, and their output."""
        unit = {"directory": str(self.root), "file": "kv/a.cc", "command": "c++ -I. -c kv/a.cc"}
        self.write({"build/compile_commands.json": json.dumps([unit])})
        with contextlib.redirect_stdout(io.StringIO()) as output:
            return lint(self.root, self.new_files(), self.root / "build"), output.getvalue()


@OWN
def test_a_file_stays_old_when_it_moves_and_changes():
    with tempfile.TemporaryDirectory() as folder:
        tree = Repository(folder)
        tree.git("mv", "tools/old.py", "tools/moved.py")
        check(tree.new_files() == [], f"before the commit: {tree.new_files()}")
        tree.commit()
        tree.write({"tools/moved.py": "all_different = 1\n"})
        tree.commit()
        tree.git("mv", "tools/moved.py", "kv/moved again.py")
        tree.commit()
        check(tree.new_files() == [], f"after two moves: {tree.new_files()}")
        tree.write({"tools/old.py": "in_its_place = 1\n"})
        tree.commit()
        tree.write({"tools/untracked.py": "", "build/ignored.py": ""})
        check(tree.new_files() == ["tools/old.py", "tools/untracked.py"], str(tree.new_files()))


@OWN
@slow
def test_each_linter_refuses_a_planted_fault():
    for program in ("clang-format-22", "clang-tidy-22", "mypy", "ruff", "shellcheck"):
        have(program)
    with tempfile.TemporaryDirectory() as folder:
        tree = Repository(folder)
        tree.write(CLEAN)
        failed, output = tree.lint()
        check(not failed, f"clean new files beside faulty old ones:\n{output}")
        for linter, path, text in PLANTED:
            tree.write({path: text})
            failed, output = tree.lint()
            check(failed == {linter} and path in output, f"{path} with {text!r}:\n{output}")
            (tree.root / path).unlink()


if __name__ == "__main__":
    raise SystemExit(main(globals()))
