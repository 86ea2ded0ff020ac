"""One node or three, each with the HTTP API."""
import json

from tests.wire.admin.served import make_token
from tests.wire.auth.stored_users import add
from tools.testbed import Cluster, Endpoint, ctl, equal, free_ports, run, until


class Api(Endpoint):
    def answer(self, method, operation, token, /, **parameters):
        """Like call(), but repeats a request that an election has refused."""
        def settled():
            got = self.call(method, operation, token, **parameters)
            return got[0] != 503 and got
        return until(settled, f"an answer to {operation}")


class Site(Cluster):
    """`more`: TOML that follows the keys of [admin]. `entries`: further tokens of the file.
    `tokens` has one of each role. Clients use `node`, the first; requests use `api`, the last."""

    def __init__(self, count, more="", entries=(), **options):
        super().__init__(count, loops=1, start=False)
        made = {role: make_token(role, role) for role in ("read", "watch", "operate")}
        self.tokens = {role: secret for role, (secret, _) in made.items()}
        self.entries = [entry for _, entry in made.values()]
        self.apis = [Api(port) for port in free_ports(count)]
        self.write(more, entries)
        self.start_all(**options)
        self.node, self.api = self.nodes[0], self.apis[-1]
        until(lambda: count == 1 or self.has_voters(count), "all nodes vote", 120)
        until(lambda: all(api.raw("GET", "/readyz")[0] == 200 for api in self.apis), "ready")

    def write(self, more="", entries=()):
        for config, api in zip(self.configs, self.apis):
            config.write(seeds=self.seeds if len(self.apis) > 1 else None,
                         preamble=f"[admin]\nport = {api.admin}\n"
                                  f"tokens = {json.dumps([*self.entries, *entries])}\n{more}")

    def reload(self, more="", entries=()):
        self.write(more, entries)
        for config in self.configs:
            ctl(config.data, "reload", "--yes")

    def ctl(self, *arguments, **options):
        return ctl(self.data(-1), *arguments, **options)

    def add(self, noun, *arguments):
        """Returns the secret of a new user or token."""
        return add(self.data(-1), *arguments, noun=noun)

    def ask(self, operation, role="watch", **parameters):
        status, answer = self.api.answer("GET", operation, self.tokens[role], **parameters)
        equal(status, 200, f"{operation}: {answer}")
        return answer


def remote(site, token, *words, fails=False):
    """`token` is a role, or a secret."""
    code, out, error = run("ctl", *words, env={"SKALD_URL": f"http://127.0.0.1:{site.api.admin}",
                                               "SKALD_TOKEN": site.tokens.get(token, token)})
    equal(code, int(fails), f"{words}: {out}{error}")
    return error if fails else out
