"""A single node whose configuration file a test writes as text."""
import os
import pathlib
import tempfile

from .endpoint import Endpoint
from .node import Node
from .ports import free_ports


class Configured(Node, Endpoint):
    """Its files are in the folder `place`. By default that is a temporary one, which is removed at
    the end of `with`. `config` and `files` go to write(), which a subclass may replace.

    `data`: it has the data directory `self.data`. Otherwise only its file can name that.
    `admin`: the same for the HTTP port `self.admin`, whose metrics are then public.
    `options`: those of Node, for each start.
    """

    def __init__(self, config, loops=2, env=None, place=None, data=False, admin=False, files=None,
                 **options):
        self._folder = None if place else tempfile.TemporaryDirectory(prefix="skald-node-")
        self.place = place or self._folder.name
        self.config, self.data = self.path("node.toml"), self.path("data")
        self.admin = free_ports(1)[0]
        env = {"node.data_dir": self.data if data else None,
               "admin.port": self.admin if admin else None,
               "admin.public_metrics": "true" if admin else None, **(env or {})}
        self._options = {"loops": loops, "env": env, **options}
        self.write(config, **(files or {}))
        self.start()

    def path(self, name):
        return os.path.join(self.place, name)

    def write(self, config):
        pathlib.Path(self.config).write_text(config, "utf-8")

    def start(self):
        Node.__init__(self, arguments=("--config", self.config), **self._options)

    def __exit__(self, *error):
        try:
            super().__exit__(*error)
        finally:
            if self._folder:
                self._folder.cleanup()
