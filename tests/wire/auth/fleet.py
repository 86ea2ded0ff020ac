"""Nodes whose devices log in by JSON Web Tokens and certificates."""
import pathlib

from tests.wire.auth.stored_users import reason
from tests.wire.auth.tokens import SECRET, token
from tests.wire.certificates import Authority
from tests.wire.listeners.transports import TLS, TlsClient, tls_listener
from tools.testbed import Cluster, ctl, equal, until


class Fleet(Cluster):
    """Nodes that take tokens and certificates. A single one has no cluster."""

    def __init__(self, count, auth):
        super().__init__(count, start=False, admin=True)
        self.authority = Authority(self.folder.name)
        pathlib.Path(self.folder.name, "secret").write_text(SECRET, "ascii")
        self.preamble = "[[listener]]\nport = 0\n" + tls_listener(
            self.authority, 'client_certificate = "required"\nuser_from = "common_name"\n'
            f'client_ca_file = "{self.authority.file}"\n'
            f'[auth]\ntoken_file = "{self.folder.name}/secret"\nmax_failures_address = 0\n')
        self.set_auth(auth)
        self.start_all(env={"log.level": "notice"})
        self.wait_until_ready()
        self.node = self.nodes[-1]
        until(lambda: len(self.node.ports) == 2, "both listeners")

    def set_auth(self, text):
        """Unless `text` says otherwise, users without a role may do everything."""
        if "default_role" not in text:
            text = f'default_role = "all"\n{text}'
        for config, node in zip(self.configs, self.nodes):
            config.write(seeds=self.seeds if len(self.nodes) > 1 else None,
                         preamble=f"{self.preamble}{text}\n")
            if node:
                ctl(config.data, "reload")

    def ctl(self, words, *more, **options):
        return ctl(self.data(0), *words.split(), *more, **options)

    def add(self, name, *rules):
        """A user with a role of the same name."""
        self.ctl(f"role set {name}", *rules)
        self.ctl(f"user add {name} --roles {name}")

    def login(self, name, **claims):
        return {"user_name": "", "password": token(sub=name, **claims)}

    def reason(self, name, **claims):
        return reason(self.node, *self.login(name, **claims).values())

    def certified(self, name, wanted=0):
        one = TlsClient(self.node.ports[TLS], self.authority, own=self.authority.sign(name))
        self.node.clients.append(one)
        equal(one.login(""), wanted, f"CONNACK for {name}")
        return one
