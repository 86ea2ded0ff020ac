"""Runs the commands of README, the start pages and the guides, taken from the Markdown.

    ```sh       each command must succeed, unless elsewhere.py lists it
    ```text     directly after it: the block's whole output, in which `...` matches any text
    ```toml     must pass `skald node --check`
    ```python   and ```js: saved under the name in their first line, for a later command

A command in running text is not run, but its subcommands and options must exist.
"""
import functools
import os
import pathlib
import re
import subprocess
import sys
import tomllib

from tests.docs import elsewhere
from tests.docs.page import blocks, guides, prose, read
from tests.docs.reader import file_name
from tests.wire.harness import Skip, brokers, folder, have, main, slow, split_help
from tools.testbed import ROOT, Node, check, output

OWN = brokers(None)
PRACTICE_NODE = "docs/guides/first-client.md#start-a-practice-node"
# Each of these lists continues first-cluster.md on a cluster of its own.
ON_A_CLUSTER = {
    "newcomer": ["queues", "sinks", "backup"],
    "operator": ["settings", "maintenance", "upgrades", "replace-nodes"],
    "disaster": ["recovery"],
}
DATA = {"json", "yaml", "sql", "csv"}  # languages of blocks that hold no command


def follow(*pages):
    """Returns the finished process of a reader of these pages."""
    user = ["--map-current-user", "--keep-caps"] if os.getuid() else []
    isolated = [have("setpriv"), "--pdeathsig", "KILL", have("unshare"), *user, "--net", "--pid",
                "--mount-proc", "--kill-child"]
    if subprocess.run([*isolated, "true"], capture_output=True, check=False).returncode:
        raise Skip("this machine allows no namespaces")
    with folder() as place:
        return subprocess.run(
            [*isolated, sys.executable, "-m", "tests.docs.reader", Node.program, place, *pages],
            cwd=ROOT, capture_output=True, text=True, check=False)


def case_for(pages):
    @OWN
    def case():
        for program in ("mosquitto_pub", "openssl", "curl", "node", "psql", "age-keygen", "rclone",
                        "protoc"):
            if any(re.search(rf"(^|postgres ){program} ", read(page.split("#")[0]), re.M)
                   for page in pages):
                have(program)
        done = follow(*pages)
        check(done.returncode == 0, done.stdout + done.stderr)
    return case


def cases_of_pages():
    """Every guide is in a case. One that links to the practice node begins with that."""
    paths = {name: [f"docs/guides/{page}.md" for page in ("first-cluster", *pages)]
             for name, pages in ON_A_CLUSTER.items()}
    for page in guides():
        if blocks(page) and not any(page in pages for pages in paths.values()):
            needs_node = "[practice node]" in read(page)
            paths[pathlib.Path(page).stem] = [PRACTICE_NODE] * needs_node + [page]
    return {f"test_follow_{name}": case_for(pages) for name, pages in paths.items()}


@slow
@OWN
def test_a_wrong_page_fails():
    for text, complaint in (
            ("```sh\nskald nonsense; echo next\necho last\n```\n", "a command failed"),
            ("```sh\necho one two\n```\n```text\none\n```\n", "the page shows"),
            ("```sh\nuname\n```\n", "unclassified"),
            ("```sh\ncat /etc/hostname\n```\n", "unclassified"),
            ("```toml\n[node]\nnonsense = 1\n```\n", "a command failed")):
        with folder() as place:
            pathlib.Path(place, "page.md").write_text(text, "utf-8")
            done = follow(f"{place}/page.md")
        check(done.returncode and complaint in done.stderr, f"{text}: {done.stderr}")


@OWN
def test_every_command_is_classified():
    commands = []
    for page in guides():
        check(not re.search(r"\n\n {4}|```|~~~", prose(page)), f"{page}: code outside a block")
        for block in blocks(page):
            check(block.language in {"sh", "toml", *DATA} or file_name(block)
                  or (page, block.language) in elsewhere.READ_BY, f"{block}: unclassified block")
            for command in block.commands():
                check(elsewhere.is_listed(page, command) or elsewhere.is_runnable(command),
                      f"{block}: unclassified command: {command}")
                commands.append(command)
    for pattern in elsewhere.patterns():
        check(any(re.fullmatch(pattern, one) for one in commands), f"no page has {pattern}")
    for pattern, test, step in elsewhere.TESTED_BY:
        check(step in read(test), f"{test} no longer covers {pattern}")
    for (page, _), test in elsewhere.READ_BY.items():
        check(f'{os.path.basename(page)}"' in read(test), f"{test} no longer reads {page}")


@functools.cache
def help_of(*words):
    return output(*words, "--help")


@slow
@OWN
def test_commands_in_running_text_exist():
    for page in guides():
        for command in re.findall(r"`skald ([^`]+)`", prose(page)):
            path = []
            for word in command.split():
                options, subcommands = split_help(help_of(*path))
                if word.startswith("--"):
                    check(re.search(rf"{word}\b", options), f"{page}: skald {command}: {word}")
                elif subcommands and word.islower():
                    check(f"\n  {word} " in subcommands, f"{page}: skald {command}: {word}")
                    path.append(word)


def settings_in(toml):
    """The values by `table.key`. Of an array of tables, the first counts."""
    return {f"{name}.{key}": value for name, table in tomllib.loads(toml).items()
            for key, value in (table[0] if isinstance(table, list) else table).items()}


@OWN
def test_the_20_settings_match_their_example_and_the_defaults():
    page = "docs/guides/settings.md"
    rows = re.findall(r"^\| `([\w.]+)` \| `([^`]+)`", prose(page), re.M)
    check(len(rows) == 20, f"{page} explains {len(rows)} settings")
    example = list(settings_in(blocks(page)[0].text))
    check([key for key, _ in rows] == example, f"{page}: the example sets {example}")
    defaults = settings_in(output("node", "--config", os.devnull, "--print-config"))
    for key, shown in rows:
        check(tomllib.loads(f"value = {shown}")["value"] == defaults[key],
              f"{page}: the default of {key} is {defaults[key]!r}, not {shown}")


@OWN
def test_the_readme_is_short():
    check(len(read("README.md").encode()) <= 8000, "README.md has more than 8,000 bytes")


if __name__ == "__main__":
    raise SystemExit(main({**globals(), **cases_of_pages()}))
