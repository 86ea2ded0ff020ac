"""Sums up gcov's counts for ./dev coverage: `python3 -m tools.coverage BUILD`.

Prints the line coverage of each folder, and lists the functions that no test has called in
BUILD/uncalled.txt. A line counts as covered if any program has run it.
"""
import collections
import glob
import json
import os
import subprocess
import sys

FOLDERS = ("actors/", "balancers/", "config/", "gossip/", "kv/", "mqtt/", "tools/")


def sources(build):
    """(path from the root, gcov's record) for each of our files in each unit."""
    for notes in glob.glob(f"{build}/**/*.gcno", recursive=True):
        done = subprocess.run(["gcov", "--json-format", "--stdout", notes], capture_output=True,
                              text=True, check=False)
        if done.returncode:
            sys.exit(f"gcov has failed for {notes}: {done.stderr}")
        for record in json.loads(done.stdout)["files"]:
            path = os.path.relpath(os.path.join(build, record["file"]))
            if path.startswith(FOLDERS):
                yield path, record


def main(build):
    lines, calls, names = collections.Counter(), collections.Counter(), {}
    for path, record in sources(build):
        for line in record["lines"]:
            lines[path, line["line_number"]] += line["count"] > 0
        for function in record["functions"]:
            calls[path, function["start_line"]] += function["execution_count"] > 0
            names[path, function["start_line"]] = function["demangled_name"]
    folders = collections.defaultdict(list)
    for (path, _), count in lines.items():
        parts = path.split("/")[:-1]
        for folder in {parts[0], "/".join(parts[:2])}:
            folders[folder].append(count > 0)
    for folder, covered in sorted(folders.items()):
        print(f"{folder:20} {sum(covered) / len(covered):6.1%} of {len(covered)} lines")
    with open(f"{build}/uncalled.txt", "w", encoding="utf-8") as file:
        for (path, line), name in sorted(names.items()):
            if not calls[path, line]:
                print(f"{path}:{line}: {name}", file=file)


if __name__ == "__main__":
    main(sys.argv[1])
