"""Single nodes with a folder of their own."""
import contextlib
import os

from tests.wire.harness import folder
from tools.testbed import Configured, Node, run, write_file


@contextlib.contextmanager
def node(env=None):
    """A node with a data directory, and the directory."""
    with folder() as place:
        data = os.path.join(place, "data")
        with Node(env=env, arguments=("--port", "0", "--data", data)) as broker:
            yield broker, data


def run_config(text, *arguments):
    with folder() as place:
        path = os.path.join(place, "node.toml")
        write_file(path, text)
        code, out, error = run("node", "--config", path, *arguments)
        return code, out, error, path


def node1(settings):
    """A node with a name and a data directory. `settings`: TOML."""
    return Configured(settings + '[node]\nname = "node1"\n[[listener]]\nport = 0\n', data=True)
