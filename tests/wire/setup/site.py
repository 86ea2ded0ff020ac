"""Nodes whose files differ, and the commands that show their definitions."""
import json
import pathlib
import tomllib

from tests.wire.admin.api_site import Site
from tests.wire.bridges.ends import deliver
from tools.testbed import ctl


def table(section, **keys):
    return f"[[{section}]]\n" + "".join(f"{key} = {json.dumps(one)}\n" for key, one in keys.items())


class SetUpSite(Site):
    def start(self, index, *arguments, env=None, **options):
        return super().start(index, *arguments, env={"node.watch_files": "false", **(env or {})},
                             **options)

    def edit(self, index, more):
        """Writes the file of one node."""
        config = self.configs[index]
        config.write(preamble="".join(config.preamble.splitlines(True)[:3]) + more)

    def reload_one(self, index, more, fails=False):
        self.edit(index, more)
        return ctl(self.data(index), "reload", "--yes", fails=fails)

    def restart(self, index, more, *arguments):
        self.nodes[index].stop()
        self.edit(index, more)
        self.start(index, *arguments)
        self.wait()
        self.node = self.nodes[0]

    def file(self, text):
        path = pathlib.Path(self.folder.name, "set-up.toml")
        path.write_text(text, encoding="utf-8")
        return str(path)

    def apply(self, text, *words, fails=False):
        return self.ctl("apply", self.file(text), *words, fails=fails)

    def exported(self):
        return tomllib.loads(self.ctl("export"))

    def send(self, *topics):
        client = self.node.client()
        for topic in topics:
            deliver(client, topic, topic, 1)

    def held(self):
        """The number of messages in each queue and stream."""
        return ({one["name"]: one["waiting"] + one["claimed"]
                 for one in self.ask("queues")["queues"]}
                | {one["name"]: one["messages"] for one in self.ask("streams")["streams"]})

    def problems(self, kind):
        return " ".join(f"{one['subject']}: {one['detail']}"
                        for one in self.ask("problems")["problems"] if one["kind"] == kind)
