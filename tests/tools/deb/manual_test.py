"""The manual page and the bash completion. deb_test.py runs the same checks on the installed files.
Also checks that the program, the chart and the changelog name the same version."""
import pathlib
import subprocess
import sys

from tests.wire.harness import brokers, main, slow
from tools.deb import manual
from tools.testbed import ROOT, Node, check, equal

COMPLETIONS = {
    "skald no": ["node"],
    "skald node --res": ["--restore"],
    "skald ctl --data ''": [],
    "skald ctl --data user lev": ["level"],
    "skald ctl --json user dis": ["disable"],
    "skald ctl user add bob --ask": ["--ask-password"],
    "skald ctl status --j": ["--json"],
    "skald ctl limit --res": ["--reset"],
    "skald console user dis": ["disable"],
    "skald bench --keep": ["--keep-alive"],
}


def check_page(text):
    for words in (".TH SKALD 1", "skald ctl level", "skald ctl user add", r"\-\-keep\-alive",
                  "raising it cannot be undone", "restore\n\\&check the"):
        check(words in text, f"the manual page lacks {words}")


def check_completion(script):
    for line, wanted in COMPLETIONS.items():
        typed = (f"COMP_WORDS=({line}); COMP_CWORD={len(line.split()) - 1}; "
                 '_skald; echo "${COMPREPLY[*]}"')
        got = subprocess.check_output(["bash", "-u"], input=f"{script}\n{typed}", text=True)
        equal(got.split(), wanted, line)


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
