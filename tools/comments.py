#!/usr/bin/env python3
"""Prints a random sample of comments for reading, and marks those that lack a subject.

Usage: comments.py [--count N] [--seed S] [--all] [PATH...]. "What waits for its turn" makes readers
guess the noun; "Messages that wait" does not (docs/internals/development.md, "How we write"). A
comment that begins with such a clause is marked with "!" and counted. --all searches every comment
and prints only the marked ones; PATH limits the search to files below it.
"""
import argparse
import os
import random
import re
import subprocess

ROOT = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
CLAUSE = re.compile(r"(what|who|whom|whose|whoever|whatever|whether|where|why|how|which)\b", re.I)
# "When the inbox rejects it, choose another" is a sentence; "When it expires" is half of one.
HALF = re.compile(r"when\b[^,.:]*([.:;]|$)", re.I)


def comments(path):
    """(line, text) of each comment: a block of whole lines, or the end of a line of code."""
    with open(os.path.join(ROOT, path), encoding="utf-8") as file:
        lines = file.read().split("\n")
    block = []
    for number, line in enumerate([*lines, ""], 1):
        whole = re.match(r"\s*//[/<]*\s*(.*)", line)
        if whole and whole[1]:
            block.append((number, whole[1]))
            continue
        if block:
            yield block[0][0], " ".join(text for _, text in block)
            block = []
        trailing = re.search(r'^[^"]*[;,{}()]\s+//[/<]*\s+(\w.*)', line)
        if trailing and not whole and not trailing[1].startswith("namespace"):
            yield number, trailing[1]


def main():
    parser = argparse.ArgumentParser(description=__doc__.split("\n")[0])
    parser.add_argument("--count", type=int, default=100)
    parser.add_argument("--seed", type=int)
    parser.add_argument("--all", action="store_true")
    parser.add_argument("paths", nargs="*")
    arguments = parser.parse_args()
    files = subprocess.run(["git", "ls-files", "*.h", "*.cc"], cwd=ROOT, text=True,
                           stdout=subprocess.PIPE, check=True).stdout.split()
    wanted = tuple(path.rstrip("/") for path in arguments.paths)
    found = [(path, line, text) for path in files if not wanted or path.startswith(wanted)
             for line, text in comments(path)]
    if not arguments.all:
        seed = arguments.seed if arguments.seed is not None else random.randrange(10**6)
        print(f"seed {seed}")
        found = random.Random(seed).sample(found, min(arguments.count, len(found)))
    clauses = [one for one in found if CLAUSE.match(one[2]) or HALF.match(one[2])]
    for path, line, text in sorted(clauses if arguments.all else found):
        print(f"{path}:{line}: {'! ' if (path, line, text) in clauses else ''}{text}")
    print(f"{len(clauses)} of {len(found)} comments begin with a clause in place of a noun")


if __name__ == "__main__":
    main()
