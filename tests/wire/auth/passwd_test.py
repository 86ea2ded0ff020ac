"""skald passwd: what it prints and keeps can be read back, and the terminal is left as it was."""
import os
import pty
import signal
import subprocess
import termios

from tests.wire.auth.guarded import SEVEN, Guarded, passwd
from tests.wire.harness import OWN, folder, main, slow
from tests.wire.messages import quiet
from tools.testbed import Node, check, equal, read_file, skald, until, write_file
from tools.testbed.packets import BAD_PASSWORD

FAST = ("--memory", "64", "--passes", "1")


def names(path):
    with open(path, encoding="utf-8") as file:
        return [line.split(":")[0] for line in file]


def reads_stdin(pid):
    """It sleeps in read(0, ...): system call 0 on x86-64, 63 on ARM."""
    return read_file(f"/proc/{pid}/syscall").startswith(("0 0x0 ", "63 0x0 "))


@slow
@OWN
def test_the_passwd_command_keeps_a_file():
    with folder() as place:
        path = os.path.join(place, "passwords")
        fast = ("--file", path, "--memory", "64", "--passes", "1")
        equal(passwd("bob", *fast, password="one")[0], 0)
        equal(os.stat(path).st_mode & 0o777, 0o600, "its mode")
        os.chmod(path, 0o640)
        equal(passwd("acme/eve", *fast, password="two")[0], 0)
        equal(passwd("bob", "--file", path, "--pbkdf2", password="three")[0], 0)
        equal(os.stat(path).st_mode & 0o777, 0o640, "its mode stays")
        lines = read_file(path).splitlines()
        equal([line.split(":")[0] for line in lines], ["acme/eve", "bob"])
        check(lines[1].startswith("bob:$7$"), lines[1])
        with Guarded("", passwords="\n".join(lines)) as broker:
            quiet(broker.login("bob", "three"))
            quiet(broker.login("acme/eve", "two"))
            broker.refused(BAD_PASSWORD, "bob", "one")
        equal(passwd("bob", "--file", path, "--delete")[0], 0)
        code, _, error = passwd("bob", "--file", path, "--delete")
        equal(code, 1)
        check("no user bob" in error, error)
        for name, password in (("", "x"), ("a:b", "x"), ("bad tenant/x", "x"), ("ok", "")):
            code, out, error = passwd(name, *fast, password=password)
            equal((code, out), (1, ""), f"{name!r}")
            check(error, "a reason")


@OWN
def test_a_file_of_mosquitto_stays_one():
    with folder() as place:
        path = os.path.join(place, "passwords")
        write_file(path, f"old:{SEVEN}\n")
        equal(passwd("new", "--file", path, password="one")[0], 0)
        check("\nnew:$7$" in read_file(path), "a hash that Mosquitto cannot read")
        equal(passwd("key", "--file", path, "--scram", password="one")[0], 0)
        equal(passwd("next", "--file", path, *FAST, password="one")[0], 0)
        check("\nnext:$argon2id$" in read_file(path), "the usual hash where Mosquitto cannot read")


@OWN
def test_calls_at_the_same_time_lose_nothing():
    with folder() as place:
        path = os.path.join(place, "passwords")
        for name in ("mallory", "kim"):
            equal(passwd(name, "--file", path, *FAST, password="x")[0], 0)
        with subprocess.Popen([Node.program, "passwd", "kim", "--file", path, *FAST],
                              stdin=subprocess.PIPE) as slow:
            until(lambda: reads_stdin(slow.pid), "it waits for a password")
            equal(passwd("mallory", "--file", path, "--delete")[0], 0)
            slow.communicate(b"new\n")
        equal(names(path), ["kim"], "who is deleted stays so")
        calls = [subprocess.Popen([Node.program, "passwd", f"u{number}", "--file", path, *FAST],
                                  stdin=subprocess.PIPE) for number in range(8)]
        for call in calls:
            call.communicate(b"x\n")
        equal([call.returncode for call in calls], [0] * 8)
        equal(sorted(names(path)), ["kim"] + [f"u{number}" for number in range(8)])
        equal(os.listdir(place), ["passwords"], "nothing left beside it")


@slow
@OWN
def test_names_that_cannot_be_read_back_are_refused():
    with folder() as place:
        path = os.path.join(place, "passwords")
        equal(passwd("bob", "--file", path, *FAST, password="x")[0], 0)
        for name in ("#bob", " bob", "\tbob", "a:b", "a\nb", "/bob", "default/bob"):
            code, _, error = passwd(name, "--file", path, *FAST, password="y")
            equal((code, names(path)), (1, ["bob"]), repr(name))
            check(error, "a reason")
        for name in ("a\nb", b"a\xff", "x" * 2000, "/bob"):
            code, out, error = passwd(name, *FAST, password="y")
            equal((code, out), (1, ""), repr(name[:10]))
            check(error, "a reason")
        for name in ("#bob", " b\"o\\b", "jürgen"):
            code, out, _ = passwd(name, *FAST, password="y")
            equal(code, 0)
            with Guarded(out) as broker:
                quiet(broker.login(name, "y"))


@OWN
def test_a_link_to_the_file_is_kept():
    with folder() as place:
        real, link = os.path.join(place, "real"), os.path.join(place, "link")
        os.symlink("real", link)
        equal(passwd("bob", "--file", link, *FAST, password="x")[0], 1, "it leads nowhere")
        with open(real, "w", encoding="utf-8"):
            pass
        equal(passwd("bob", "--file", link, *FAST, password="x")[0], 0)
        check(os.path.islink(link), "the link is replaced")
        equal(names(real), ["bob"])
        for path in ("new", "./real"):  # relative to where we are
            done = skald("passwd", "kim", "--file", path, *FAST, cwd=place, stdin="x\n")
            equal(done.returncode, 0, path)
        equal((names(os.path.join(place, "new")), names(real)), (["kim"], ["bob", "kim"]))


def at_terminal(act):
    """Whether the terminal shows what is typed after `act(pid, terminal)` at the prompt, and how
    the command ended."""
    pid, terminal = pty.fork()
    if pid == 0:
        os.execv(Node.program, [Node.program, "passwd", "bob", *FAST])
    shown = [b""]

    def prompted():
        shown[0] += os.read(terminal, 4096)
        return b"Password: " in shown[0]
    until(prompted, "a prompt")
    until(lambda: not termios.tcgetattr(terminal)[3] & termios.ECHO, "no echo")
    act(pid, terminal)
    until(lambda: termios.tcgetattr(terminal)[3] & termios.ECHO, "echo again")
    _, status = os.waitpid(pid, 0)
    os.close(terminal)
    return status


@OWN
def test_the_terminal_is_left_as_it_was():
    equal(os.WTERMSIG(at_terminal(lambda pid, terminal: os.write(terminal, b"\x03"))),
          signal.SIGINT, "after Ctrl-C")
    for ends in (signal.SIGTERM, signal.SIGHUP, signal.SIGQUIT):
        equal(os.WTERMSIG(at_terminal(lambda pid, _, ends=ends: os.kill(pid, ends))), ends)


if __name__ == "__main__":
    raise SystemExit(main(globals()))
