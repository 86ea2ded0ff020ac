"""The manual page and the bash completion. trials.py runs the same checks on the installed files.
Also checks that the program, the chart and the changelog name the same version."""
import pathlib
import subprocess
import sys

from tests.tools.deb.manual_checks import check_completion, check_page
from tests.wire.harness import brokers, main, slow
from tools.install import manual
from tools.testbed import ROOT, Node, check


@slow
@brokers(None)
def test_page_and_completion_follow_the_help():
    commands = list(manual.walk(Node.program))
    check_page(manual.page(commands, "skald"))
    check_completion(manual.completion(commands))


@brokers(None)
def test_there_is_one_version():
    version = subprocess.check_output([Node.program, "--version"], text=True).split()[1]
    for name, words in (("CHANGELOG.md", f"\n## {version}"),
                        ("tools/deploy/helm/skald/Chart.yaml",
                         f'version: {version}\nappVersion: "{version}"')):
        check(words in pathlib.Path(ROOT, name).read_text("utf-8"), f"{name} lacks {version}")


if __name__ == "__main__":
    sys.exit(main(globals()))
