"""Checks of the manual page and of the bash completion, whether generated or installed."""
import subprocess

from tools.testbed import check, equal

COMPLETIONS = {
    "skald no": ["node"],
    "skald node --res": ["--restore"],
    "skald ctl --data ''": [],
    "skald ctl --data user lev": ["level"],
    "skald ctl --json user disa": ["disable"],
    "skald ctl user add bob --ask": ["--ask-password"],
    "skald ctl status --j": ["--json"],
    "skald ctl limit --res": ["--reset"],
    "skald console user disa": ["disable"],
    "skald bench --keep": ["--keep-alive"],
}


def check_page(text):
    for words in (".TH SKALD 1", "skald ctl level", "skald ctl user add", r"\-\-keep\-alive",
                  "raising it cannot be undone", "trust\\-clock\n\\&check the"):
        check(words in text, f"the manual page lacks {words}")


def check_completion(script):
    for line, wanted in COMPLETIONS.items():
        typed = (f"COMP_WORDS=({line}); COMP_CWORD={len(line.split()) - 1}; "
                 '_skald; echo "${COMPREPLY[*]}"')
        got = subprocess.check_output(["bash", "-u"], input=f"{script}\n{typed}", text=True)
        equal(got.split(), wanted, line)
