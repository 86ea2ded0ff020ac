"""Files that Skald creates: a link in their way does not redirect them, and strangers cannot use
those that are not for them."""
import os
import subprocess

from tests.wire.harness import OWN, folder, main
from tests.wire.listeners.transports import Listening
from tools.testbed import PATIENCE, Node, check, equal


def skald(place, words, before="true", text=None):
    """Runs `before` in the shell whose process then becomes Skald, so `$$` is its pid."""
    script = f'umask 022 && {before} && exec "$0" {words}'
    return subprocess.run(["sh", "-c", script, Node.program], cwd=place, input=text, text=True,
                          capture_output=True, timeout=PATIENCE * 3, check=False)


def read(place, name):
    with open(os.path.join(place, name), encoding="utf-8", errors="replace") as file:
        return file.read()


def mode(place, name):
    return os.lstat(os.path.join(place, name)).st_mode & 0o777


@OWN
def test_no_command_writes_through_a_link():
    cases = (("ctl --data data backup made", "ln -s other made.$$.part"),
             ("passwd bob --file made --pbkdf2", "ln other made.new"),
             ("import /dev/null -o made", "ln -s other made.new"))
    with folder() as place, Node(arguments=("--port", "0", "--data", place + "/data")):
        failed = []
        for words, link in cases:
            done = skald(place, words, f"rm -f made* && echo mine > other && {link}", "sesame\n")
            equal(done.returncode, 0, done.stderr)
            if read(place, "other") != "mine\n" or mode(place, "made") & 0o007:
                failed.append(words)
        equal(failed, [])


@OWN
def test_a_node_follows_no_link_in_its_directory():
    with folder() as place:
        data = os.path.join(place, "data")
        with Node(arguments=("--port", "0", "--data", data)):
            pass
        lock = os.path.join(data, "LOCK")
        os.remove(lock)
        os.symlink(os.path.join(place, "other"), lock)
        node = Node(arguments=("--port", "0", "--data", data), wait=False)
        node.listening.wait(PATIENCE)
        node.stop()
        check(not os.path.exists(os.path.join(place, "other")), "it has made a file elsewhere")
        check(node.logged("LOCK"), node.log)


@OWN
def test_an_imported_password_is_not_for_others():
    old = "connection far\naddress 127.0.0.1:1\nremote_password sesame\ntopic a\n"
    cases = (("true", "-o made", (0o600, 0o640)),  # with the group of the service, if there is one
             ("touch made && chmod 664 made", "-o made", (0o660,)),
             ("true", "> made", (0o640,)))
    for before, out, modes in cases:
        with folder() as place:
            done = skald(place, f"import old {out}", f"cat > old && {before}", old)
            equal(done.returncode, 0, done.stderr)
            check("sesame" in read(place, "made"), "the password is missing")
            check(mode(place, "made") in modes, f"{before}, {out}: {mode(place, 'made'):o}")


@OWN
def test_a_unix_socket_for_the_group():
    for access, wanted in (("everyone", 0o666), ("group", 0o660)):
        with folder() as place:
            with Listening("", f'bind = "{place}/mqtt"\nsocket_access = "{access}"\n'):
                equal(mode(place, "mqtt"), wanted, access)


@OWN
def test_a_relative_data_directory_is_logged_as_its_absolute_path():
    with folder() as place:
        with Node(arguments=("--port", "0", "--data", "data"), wrapper=("env", "-C", place),
                  program=os.path.abspath(Node.program)) as broker:
            broker.wait_for_log(f"data_dir data means {os.path.realpath(place)}/data$")
            check(os.path.exists(f"{place}/data/NODE"), "the directory is elsewhere")


if __name__ == "__main__":
    raise SystemExit(main(globals()))
