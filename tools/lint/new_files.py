"""Finds the files that the linters check: all that release 2.0.0 did not have.

A file that has only moved stays old, so renames are followed commit by commit.
"""

import subprocess
from collections.abc import Iterator
from pathlib import Path

BASELINE = "ef4032b9228d01256ff7b8012fcca11f6dc5e27e"


def git(root: Path, *arguments: str) -> list[str]:
    """Returns the words of an output that `-z` has separated."""
    output = subprocess.check_output(["git", "-C", root, *arguments], text=True)
    return output.split("\0")[:-1]


def departures(words: list[str]) -> Iterator[tuple[str, str | None]]:
    """Yields (old path, new path) for each rename of `--name-status`, and None for a deletion."""
    rest = iter(words)
    for status in rest:
        yield next(rest), next(rest) if status.startswith("R") else None


def new_files(root: Path, baseline: str = BASELINE) -> list[str]:
    """Includes files that are not committed yet. Raises if git lacks the baseline."""
    options = ["-z", "--name-status", "--find-renames", "-l0", "--diff-filter=DR"]
    old = set(git(root, "ls-tree", "-z", "-r", "--name-only", baseline))
    history = ["log", "--reverse", "--first-parent", "--format=", *options, f"{baseline}..HEAD"]
    for before, after in departures(git(root, *history) + git(root, "diff", *options, "HEAD")):
        if before in old:
            old.remove(before)
            if after:
                old.add(after)
    present = git(root, "ls-files", "-z", "--cached", "--others", "--exclude-standard")
    return sorted(path for path in set(present) - old if (root / path).is_file())
