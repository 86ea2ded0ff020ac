"""The brokers that `./dev bench` compares: how each is started on its own port, and stopped."""
import contextlib
import os
import re
import resource
import shutil
import tempfile

from tools.testbed import Node, Server, WireError, free_ports

HERE = os.path.dirname(os.path.abspath(__file__))
TWO_LOOPS = "skald, 2 loops"


class BrokerFailed(Exception):
    """A broker did not start, or did not live to the end of its run."""


def free_port():
    return free_ports(1)[0]


def raise_file_limit():
    _, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
    return hard


def pinned(cpus):
    """The start of a command that runs on these CPUs; None: on any."""
    return [] if cpus is None else ["taskset", "-c", ",".join(map(str, cpus))]


def start(name, folder, paths, disk, wrapper):
    """A Server on a free port, which may not listen yet. `disk`: it keeps things in `folder`."""
    port = free_port()
    options = {"port": port, "log_file": os.path.join(folder, "log"), "cwd": folder}
    if name == "mosquitto":
        config = os.path.join(folder, "mosquitto.conf")
        with open(os.path.join(HERE, "mosquitto.conf"), encoding="utf-8") as source:
            text = re.sub(r"(?m)^listener \d+", f"listener {port}", source.read())
        if disk:
            text = text.replace("persistence false",
                                f"persistence true\npersistence_location {folder}/")
        with open(config, "w", encoding="utf-8") as target:
            target.write(text)
        os.chmod(folder, 0o777)  # Mosquitto leaves root behind
        return Server([*wrapper, paths["mosquitto"], "-c", config], **options)
    if name == "plain":
        return Server([*wrapper, paths["plain"], str(port)], **options)
    data = ["--data", os.path.join(folder, "data")] if disk else []
    config = os.path.join(HERE, "skald.toml")
    return Node(arguments=("--config", config, "--port", str(port), *data),
                env={"node.loops": 2 if name == TWO_LOOPS else None},
                program=paths["old" if name == "old" else "skald"], wrapper=wrapper,
                as_configured=True, wait=False, **options)


def find_paths(skald, old=None):
    search = os.environ.get("PATH", "") + ":/usr/sbin:/usr/local/sbin"
    return {"mosquitto": shutil.which("mosquitto", path=search),
            "skald": os.path.abspath(skald),
            "old": old and os.path.abspath(old),
            "plain": os.path.join(os.path.dirname(os.path.abspath(skald)),
                                  "tests", "bench", "plain_broker")}


@contextlib.contextmanager
def serving(name, paths, wrapper=(), disk=False):
    """A fresh broker, as a Server. `wrapper`: a command that runs it."""
    with tempfile.TemporaryDirectory(prefix="skald-bench-") as folder:
        broker = start(name, folder, paths, disk, wrapper)
        try:
            broker.wait_until_it_listens()
            yield broker
            if not broker.alive():
                raise BrokerFailed(f"died with code {broker.ended()}")
        except (BrokerFailed, WireError) as failure:
            raise BrokerFailed(f"{name}: {failure}\n{''.join(broker.log)[-2000:]}") from None
        finally:
            broker.stop()
