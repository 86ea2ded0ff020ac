"""The linter of each language. The root of the tree has their settings."""

import os
import re
import subprocess
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

LANGUAGES = {".h": "c++", ".cc": "c++", ".c": "c++", ".py": "python", ".sh": "shell"}
# New source in these languages fails until it has a linter here.
UNCHECKED = {".cpp", ".hpp", ".go", ".java", ".js", ".mjs", ".jsx", ".rs", ".ts", ".tsx"}


@dataclass(frozen=True)
class Check:
    linter: str
    command: list[str]


def language(path: Path) -> str | None:
    if path.suffix:
        return LANGUAGES.get(path.suffix)
    with path.open("rb") as file:
        first = file.readline()
    if re.match(rb"#!.*\bpython", first):
        return "python"
    return "shell" if re.match(rb"#!.*\b(ba|da)?sh\b", first) else None


def checks(root: Path, paths: list[str], build: Path) -> list[Check]:
    """`build` is a folder with clang's compile_commands.json."""
    cpp, python, shell = (
        [path for path in paths if language(root / path) == name]
        for name in ("c++", "python", "shell")
    )
    typed = [path for path in python if not path.startswith("tests/")]
    # Findings in other headers are left out, because those may be old.
    headers = "--header-filter=(^|/)(" + "|".join(map(re.escape, cpp)) + ")$"
    batches = {
        "clang-format": (["clang-format-22", "--dry-run", "-Werror"], cpp),
        "ruff": (["ruff", "check", "--quiet"], python),
        "mypy": (["mypy"], typed),
        "shellcheck": (["shellcheck", "--external-sources"], shell),
    }
    return [
        *(Check(linter, start + files) for linter, (start, files) in batches.items() if files),
        *(
            Check("clang-tidy", ["clang-tidy-22", "--quiet", "-p", str(build), headers, path])
            for path in cpp
        ),
    ]


def lint(root: Path, paths: list[str], build: Path) -> set[str]:
    """Prints the findings, and returns the names of the linters that have failed."""

    def run(check: Check) -> subprocess.CompletedProcess[str]:
        return subprocess.run(check.command, cwd=root, capture_output=True, text=True, check=False)

    failed = set()
    for path in paths:
        if Path(path).suffix in UNCHECKED:
            print(f"{path}: tools/lint/checkers.py has no linter for this language; add one")
            failed.add("no linter")
    wanted = checks(root, paths, build)
    with ThreadPoolExecutor(os.process_cpu_count()) as pool:
        for check, done in zip(wanted, pool.map(run, wanted), strict=True):
            if done.returncode != 0:
                print(f"== {check.linter}\n{done.stdout}{done.stderr}", flush=True)
                failed.add(check.linter)
    return failed
