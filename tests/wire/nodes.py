"""Single nodes with a folder of their own."""
import contextlib
import os

from tests.wire.harness import folder
from tools.testbed import Node, NodeConfig, run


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
        with open(path, "w", encoding="utf-8") as file:
            file.write(text)
        code, out, error = run("node", "--config", path, *arguments)
        return code, out, error, path


@contextlib.contextmanager
def node_with_settings(settings):
    with folder() as place:
        config = NodeConfig(place, 1, preamble=settings)
        config.write()
        with Node(arguments=("--config", config.path)) as broker:
            broker.data = config.data
            yield broker
