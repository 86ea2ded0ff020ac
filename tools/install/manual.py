"""Generates the manual page and the bash completion from the program's own help.

    python3 tools/install/manual.py PROGRAM PAGE_FILE COMPLETION_FILE
"""
import pathlib
import re
import subprocess
import sys

HEAD = r""".TH SKALD 1 "" "{version}" "User Commands"
.SH NAME
skald \- a distributed MQTT broker
.SH SYNOPSIS
.B skald
.I COMMAND
.RI [ OPTIONS ]
.SH DESCRIPTION
Skald is a broker for MQTT 3.1, 3.1.1 and 5.0 that runs as one node or as a cluster.
The same program runs a node and contains the tools for operators.
\fBskald console\fR offers the commands of \fBskald ctl\fR, except backup, rebalance and restart.
Every command takes \fB\-\-help\fR.
.SH COMMANDS
.ad l
.nh"""
TAIL = """.SH ENVIRONMENT
.TP
.B SKALD_CONFIG
The configuration file.
.TP
.BI SKALD_ SECTION __ KEY
Overrides a key of the configuration, for example SKALD_NODE__DATA_DIR.
.SH FILES
.TP
.I /etc/skald/skald.toml
The configuration of the service.
.TP
.I /var/lib/skald
The data directory of the service.
.SH SEE ALSO
The guides and the reference in
\\fI/usr/share/doc/skald/docs\\fR."""
COMPLETION = """# Bash completion for skald(1), generated from its help.
_skald() {
  local -A commands=(%s
  ) options=(%s
  ) with_value=(%s
  )
  local at=skald word current=${COMP_WORDS[COMP_CWORD]} is_value=
  local known=${options[skald]} valued=
  COMPREPLY=()
  for word in "${COMP_WORDS[@]:1:COMP_CWORD-1}"; do
    if [[ $is_value ]]; then
      [[ $word == = ]] || is_value=
    elif [[ " $valued " == *" $word "* ]]; then
      is_value=yes
    elif [[ " ${commands[$at]-} " == *" $word "* ]]; then
      [[ $at != skald ]] || known=  # deeper commands inherit options
      [[ $at != 'skald console' ]] || at='skald ctl'
      at+=" $word"
      known+=" ${options[$at]-}"
      valued+=" ${with_value[$at]-}"
    fi
  done
  [[ ! $is_value ]] || return 0  # bash offers file names
  [[ $current == -* ]] || known=${commands[$at]-}
  mapfile -t COMPREPLY < <(compgen -W "$known" -- "$current")
}
complete -o default -F _skald skald"""


class Command:
    """The parsed output of `skald WORDS --help`, in the layout of CLI11."""

    def __init__(self, program, words):
        self.name = " ".join(["skald", *words])
        text = subprocess.check_output([program, *words, "--help"], text=True)
        self.about, self.usage, rest = re.split(r"(?m)^Usage: (.*)$", text, maxsplit=1)
        self.arguments, self.commands = [], []
        # Descriptions begin in column 30, which may leave only one space after the term.
        rest = re.sub(r"(?m)^(  .{26}\S) (?!in \[|.*\n {20})(?=[a-z])", r"\1  ", rest)
        rest = re.sub(r"\n {20,}", "  ", rest)  # a description below a long term
        is_command = False
        for line in rest.splitlines():
            if re.fullmatch(r" *[A-Z][\w ]*:", line):
                is_command = line[0] != " " and line not in ("Positionals:", "Options:")
            elif re.match(r" +[-\w]", line):
                term, _, about = line.strip().partition("  ")
                if is_command:
                    self.commands.append(term)
                else:
                    self.arguments.append((term, about.strip()))
            elif re.match(r"\w", line):  # a footer
                self.about += line + "\n"

    def options(self, with_value=False):
        terms = [term for term, _ in self.arguments if term.startswith("-")
                 and (not with_value or re.match(r"\S+ [A-Z]{2}", term))]
        return [name for term in terms for name in re.findall(r"-[-\w]+", term.split()[0])]


def walk(program, *words):
    command = Command(program, words)
    yield command
    if words == ("console",):
        return  # its commands are those of ctl
    for name in command.commands:
        yield from walk(program, *words, name)


def roff(text):
    return r"\&" + " ".join(text.split()).replace("\\", r"\e").replace("-", r"\-")


def page(commands, version):
    lines = [HEAD.format(version=version)]
    for command in commands:
        lines += [".SS " + roff(command.usage), roff(command.about)]
        for term, about in command.arguments:
            name, _, form = term.partition(" ")
            if name != "-h,--help":
                lines += [".TP", rf"\fB{roff(name)}\fR {roff(form)}", roff(about)]
    return "\n".join([*lines, TAIL])


def completion(commands):
    def table(words_of):
        return "".join(f"\n    ['{one.name}']='{' '.join(words_of(one))}'"
                       for one in commands if words_of(one))
    return COMPLETION % (table(lambda one: one.commands), table(Command.options),
                         table(lambda one: one.options(with_value=True)))


def main():
    if len(sys.argv) != 4:
        sys.exit(__doc__)
    program = sys.argv[1]
    commands = list(walk(program))
    if len(commands) == 1:
        sys.exit(f"{program} --help names no commands; has the layout of CLI11 changed?")
    version = subprocess.check_output([program, "--version"], text=True).strip()
    pathlib.Path(sys.argv[2]).write_text(page(commands, version) + "\n")
    pathlib.Path(sys.argv[3]).write_text(completion(commands) + "\n")


if __name__ == "__main__":
    main()
