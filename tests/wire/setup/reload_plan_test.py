"""The parts of a reload's plan that need real files and signals."""
import signal
from pathlib import Path

from tests.wire.harness import OWN, folder, main
from tools.testbed import Node, check, ctl, until

QUEUE = '[[queue]]\nname = "jobs"\nfilter = "{}"\n'


def start(place, text):
    Path(place, "toml").write_text(text, "utf-8")
    return Node(arguments=("--config", f"{place}/toml", "--data", f"{place}/d"),
                env={"node.watch_files": "false"})


@OWN
def test_the_dry_run_reads_all_files_and_the_journal_has_the_values_of_a_sighup():
    with folder() as place:
        data, acl, toml = f"{place}/d", Path(place, "acl"), Path(place, "toml")
        acl.write_text("topic a/#\n", "utf-8")
        own = f'[auth]\nacl_file = "{acl}"\n[[listener]]\nport = 0\n'
        with start(place, own + QUEUE.format("a/#")) as node:
            check("no change" in ctl(data, "diff", str(toml)), "flags and the environment differ")
            Path(place, "pem").write_text("broken", "utf-8")
            toml.write_text(own + f'protocol = "tls"\ncertificate_file = "{place}/pem"\n', "utf-8")
            check(f"{place}/pem" in ctl(data, "reload", "--dry-run", fails=True), "the refusal")
            acl.write_text("topic b/#\n", "utf-8")
            toml.write_text(own + QUEUE.format("b/#") + "[mqtt]\nmax_inflight = 77\n", "utf-8")
            edits = ('filter = "b/#", was "a/#"', "mqtt.max_inflight = 77, was ")
            plan = ctl(data, "reload", "--dry-run")
            check(all(one in plan for one in (*edits, "the content of acl_file")), plan)
            check("a/#" in ctl(data, "export"), "the dry run has reloaded")
            node.process.send_signal(signal.SIGHUP)
            until(lambda: all(one in ctl(data, "journal") for one in edits), "the journal")


if __name__ == "__main__":
    raise SystemExit(main(globals()))
