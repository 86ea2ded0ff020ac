"""Certificates between nodes, by the recipes of docs/guides/node-certificates.md: making,
renewing and revoking them."""
import pathlib
import re
import shlex
import shutil
import signal
import socket
import ssl
import time

from tests.docs.page import blocks
from tests.wire.harness import OWN, folder, main, memory, slow
from tools.testbed import Cluster, check, equal, run, until
from tools.testbed.packets import publish

DAY = 86400
SETTLED = 60  # seconds that a cluster may take for a change


def recipe(beginning):
    """The first code block of the page that begins so."""
    return next(block.text for block in blocks("docs/guides/node-certificates.md")
                if block.text.startswith(beginning))


def skald(place, command, fails=False):
    code, out, error = run(*shlex.split(command)[1:], cwd=place)
    equal(code != 0, fails, f"{command}: {error}")
    return out + error


def losses(node, name):
    """Lines about lost connections, but for those of calls that have crossed at the start."""
    return node.logged(f"lost {name} (?!.*reconnected)")


class Certified(Cluster):
    """Nodes that have the documented keys, and only ports and folders besides."""

    def __init__(self, count=3):
        super().__init__(count, loops=1, start=False, tls=False, admin=True)
        self.place = self.folder.name
        self.files = pathlib.Path(self.place, "certificates")
        skald(self.place, recipe("skald cert --env"))

    def configure(self, index, seeds):
        text = recipe("[").replace("node1", f"node{index + 1}")
        text = text.replace("/etc/skald", f"{self.folder.name}/certificates")
        text = text.replace("[node]\n", f'[node]\ndata_dir = "{self.data(index)}"\n')
        text = text.replace("[cluster]\n", f"[cluster]\nport = {self.ports[index]}\n"
                                           f"seed_endpoints = {seeds}\n")
        text += f"[[listener]]\nport = 0\n[admin]\nport = {self.configs[index].admin_port}\n"
        pathlib.Path(self.config(index)).write_text(text, "utf-8")

    def renew(self, name, options=""):
        skald(self.place, f"{recipe('skald cert --renew')} {options} {name}")

    def reload(self, *indexes):
        for node in (self.nodes[index] for index in indexes):
            node.hang_up()

    def days_left(self, index, file):
        found = re.search(rf'skald_certificate_expires_seconds{{file=".*/{file}"}} (\S+)',
                          self.endpoint(index).metrics_page())
        return found and round((float(found.group(1)) - time.time()) / DAY)

    def shown(self, index):
        """The certificate that the node shows to another one."""
        context = ssl.create_default_context(cafile=self.files / "authority.pem")
        context.load_cert_chain(self.files / "node2.pem", self.files / "node2.key")
        with socket.create_connection(("127.0.0.1", self.ports[index]), 10) as link:
            with context.wrap_socket(link, server_hostname="node.skald") as secured:
                return secured.getpeercert(binary_form=True)

    def passes_messages(self, source, to):
        reader = self.nodes[to].subscriber("a")
        self.nodes[source].client().send(publish("a", "b", 0))
        equal(reader.next().topic, "a")


@OWN
def test_an_open_port_needs_certificates_or_a_trusted_network():
    with folder() as place:
        text = '[node]\ndata_dir = "data"\n[cluster]\nport = 7880\nhost = "192.0.2.1"\n'
        config = pathlib.Path(place, "node.toml")
        config.write_text(text, "ascii")
        said = skald(place, "skald node --check --config node.toml", fails=True)
        check("node.toml:5" in said and "trusted_network" in said and "skald cert" in said, said)
        config.write_text(text + "trusted_network = true\n", "ascii")
        skald(place, "skald node --check --config node.toml")


@OWN
def test_a_node_with_another_name_says_what_it_expected():
    with Certified() as cluster:
        node = cluster.start(0, env={"cluster.env": "Test"})
        equal(node.ended(), 1, "exit code")
        check(node.logged('node1.pem: its common name is "Prod/node1", expected "Test/node1"'),
              "".join(node.log))
        cluster.nodes[0] = None


@slow
@OWN
@memory(400)
def test_a_revoked_node_is_cut_off_and_its_name_stays_free():
    with Certified() as cluster:
        cluster.start_all()
        cluster.passes_messages(2, 0)
        # The holder of the stolen certificate keeps the list that does not revoke it.
        shutil.copytree(cluster.files, f"{cluster.place}/stolen")
        config = pathlib.Path(cluster.config(2))
        honest = config.read_text("utf-8")
        config.write_text(honest.replace("/certificates/", "/stolen/"), "utf-8")
        skald(cluster.place, recipe("skald cert --revoke"))
        cluster.reload(0, 1)
        for node in cluster.nodes[:2]:
            node.wait_for_log("lost node3 .*: its certificate is refused now: certificate revoked")
            check(not losses(node, "node[12]"), "the other connection stays")
        # The list of another authority would revoke nothing.
        skald(cluster.place, "skald cert --dir other node1")
        honest_list = (cluster.files / "revoked.pem").read_bytes()
        shutil.copy(f"{cluster.place}/other/revoked.pem", cluster.files)
        cluster.nodes[0].process.send_signal(signal.SIGHUP)
        cluster.nodes[0].wait_for_log("is kept: .* holds no revocation list of the authority")
        checked = skald(cluster.place, f"skald node --check --config {cluster.config(0)}", True)
        check("revoked_file" in checked, "--check reads the certificates")
        (cluster.files / "revoked.pem").write_bytes(honest_list)
        cluster.kill(2)
        shutil.rmtree(cluster.data(2))
        thief = cluster.start(2)
        for node in cluster.nodes[:2]:
            node.wait_for_log("a connection from .* is refused: .*certificate revoked")
        thief.wait_for_log("alert certificate revoked")
        check(not thief.logged("cluster: connected to"), "a blank node joins")
        cluster.kill(2)
        skald(cluster.place, recipe("skald cert node3"))
        config.write_text(honest, "utf-8")
        cluster.start(2).wait_until_it_serves(SETTLED)
        cluster.passes_messages(2, 0)


@slow
@OWN
@memory(400)
def test_certificates_are_watched_and_renewed_by_a_reload():
    with Certified(2) as cluster:
        cluster.renew("node1", "--days 20")
        cluster.start_all()
        node = cluster.nodes[0]
        node.wait_for_log("node1.pem: the certificate expires in (19|20) days")
        equal([cluster.days_left(0, file) for file in ("node1.pem", "authority.pem")], [20, 10958])
        cluster.renew("node1", "--days 400")
        cluster.reload(0)
        renewed = ssl.PEM_cert_to_DER_cert((cluster.files / "node1.pem").read_text("ascii"))
        until(lambda: cluster.shown(0) == renewed, "the new certificate")
        until(lambda: cluster.days_left(0, "node1.pem") == 400, "its date")
        (cluster.files / "node1.pem").write_text("damaged", "ascii")
        node.process.send_signal(signal.SIGHUP)
        node.wait_for_log(r"old configuration is kept: \[cluster\] certificate_file .*node1.pem")
        equal(cluster.shown(0), renewed, "the certificate after a reload that failed")
        cluster.passes_messages(1, 0)
        check(not losses(node, "node2"), "the connection stays")


@slow
@OWN
@memory(400)
def test_the_authority_changes_in_three_reloads():
    with Certified(2) as cluster:
        cluster.start_all()
        for step in recipe("skald cert --authority").splitlines():
            check(not losses(cluster.nodes[0], "node2"), "the connection stays so far")
            skald(cluster.place, step.partition("#")[0])
            cluster.reload(0, 1)
        node = cluster.nodes[0]
        node.wait_for_log("lost node2 .*: its certificate is refused now")
        until(lambda: len(node.logged("connected to node2")) > 1, "a new connection")


if __name__ == "__main__":
    raise SystemExit(main(globals()))
