"""Commands of `skald` that end by themselves, above all `skald ctl`."""
import io
import json
import os

from . import fork_server
from .checks import READY, check, equal, until
from .node import Node


def skald(*words, env=None, stdin="", cwd=None, timeout=READY, text=True, program=None):
    """Runs a command, and returns its subprocess.CompletedProcess. The variables SKALD_* of this
    process do not reach it; `env` adds variables. Cases about the process itself (its terminal,
    pipes, signals or user) use subprocess instead."""
    environment = {k: v for k, v in os.environ.items() if not k.startswith("SKALD_")}
    done = fork_server.execute([program or Node.program, *words], {**environment, **(env or {})},
                               cwd, stdin.encode(), timeout)
    if text:
        done.stdout, done.stderr = (io.TextIOWrapper(io.BytesIO(one), "utf-8").read()
                                    for one in (done.stdout, done.stderr))
    return done


def run(*words, **options):
    """(exit code, stdout, stderr) of a command."""
    done = skald(*words, **options)
    return done.returncode, done.stdout, done.stderr


def output(*words, fails=False, **options):
    """The output of a command that must succeed; with `fails`, its complaint."""
    code, out, error = run(*words, **options)
    equal(code, 1 if fails else 0, f"exit code of {words}: {out}{error}")
    return error if fails else out


def ctl(data, *words, **options):
    """output() of `skald ctl` for the node with this data directory."""
    return output("ctl", "--data", data, *words, **options)


def ask(data, *words, **options):
    """The answer of `skald ctl --json`."""
    return json.loads(ctl(data, "--json", *words, **options))


def manage(data, *words):
    """Like ctl(), for split and transfer. Tries again while a balancer changes the range."""
    def answer():
        code, out, error = run("ctl", "--data", data, *words)
        if "leads the range already" in error:
            return error
        check(code == 0 or "try again" in error, f"{words}: {out}{error}")
        return code == 0 and out
    return until(answer, "the range accepts the command", READY)
