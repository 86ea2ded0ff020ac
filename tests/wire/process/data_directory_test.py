"""A node stores its data unless it is told not to."""

import os

from tests.wire.harness import OWN, folder, main
from tools.testbed import Node, check, equal, run, write_file


def has_session(place, *arguments):
    """Starts a node in this working directory, and leaves a persistent session there."""
    with Node(1, arguments=("--port", "0", *arguments), cwd=place) as node:
        return bool(node.client("device", 4, clean=False).connack.present)


@OWN
def test_a_session_outlasts_a_restart_without_any_setting():
    with folder() as place:
        equal([has_session(place), has_session(place)], [False, True])
        equal(os.listdir(place), ["skald.data"])


@OWN
def test_a_flag_or_the_key_keeps_everything_in_memory():
    with folder() as place:
        write_file(f"{place}/empty.toml", 'node.data_dir = ""\n')
        write_file(f"{place}/named.toml", 'node.data_dir = "named"\n')
        for arguments in (("--config", "empty.toml"), ("--config", "named.toml", "--memory")):
            equal([has_session(place, *arguments), has_session(place, *arguments)], [False, False])
        equal(sorted(os.listdir(place)), ["empty.toml", "named.toml"])
        code, _, said = run("node", "--memory", "--data", "named", cwd=place)
        check(code == 1 and "excludes" in said, said)


@OWN
def test_only_a_start_makes_the_folder_and_ctl_finds_it():
    with folder() as place:
        equal(run("node", "--check", cwd=place)[0], 0)
        code, _, said = run("ctl", "clients", cwd=place)
        check(code != 0 and "--data is required" in said, said)
        equal(os.listdir(place), [])
        with Node(1, cwd=place) as node:
            node.client("device")
            check("device" in run("ctl", "clients", cwd=place)[1], "ctl lists the client")


@OWN
def test_a_node_that_cannot_have_the_folder_names_the_line_to_add():
    with folder() as place, Node(1, cwd=place):
        for taken in (place, "/proc"):  # not even root can make a folder in the second
            code, _, said = run("node", "--port", "0", cwd=taken)
            check(code == 1 and "skald.data" in said and 'data_dir = ""' in said, said)
        with Node(1, env={"node.name": "second"}, cwd=place):
            equal(sorted(os.listdir(place)), ["second.data", "skald.data"])


if __name__ == "__main__":
    raise SystemExit(main(globals()))
