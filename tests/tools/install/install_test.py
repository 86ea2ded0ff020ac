"""`./dev install` and `./dev deb`, from the program that is built already."""

import os
import re
import shlex
import shutil
import stat
import subprocess
import sys
from pathlib import Path

from tests.tools.deb.manual_checks import check_completion, check_page
from tests.wire.harness import OWN, folder, main
from tools.testbed import ROOT, Node, check, equal, packets

UNIT = "lib/systemd/system/skald.service"


def run(*command, **variables):
    """Returns the output of a command that succeeds without a warning."""
    environment = os.environ | variables
    done = subprocess.run(
        command, cwd=ROOT, env=environment, capture_output=True, text=True, check=False
    )
    equal((done.returncode, done.stderr), (0, ""), f"the exit code and errors of {command}")
    return done.stdout


def install(prefix, destination=""):
    build = os.path.dirname(Node.program)
    run(sys.executable, "-m", "tools.install", build, prefix, DESTDIR=destination)


def files_in(root):
    return {str(path.relative_to(root)) for path in Path(root).rglob("*") if path.is_file()}


def check_libraries(prefix):
    """Without the loader's cache, which on a developer's machine may know the compiler's folder."""
    program = f"{prefix}/bin/skald"
    own = {f"{prefix}/lib/skald/{name}" for name in ("libstdc++.so.6", "libgcc_s.so.1")}
    paths = re.findall(r"R(?:UN)?PATH.*\[(.*)\]", run("readelf", "-d", program, *own))
    equal(paths, ["$ORIGIN/../lib/skald", "$ORIGIN", "$ORIGIN"], "the run paths")
    loader = re.search(r"interpreter: (.*)\]", run("readelf", "-l", program, LC_ALL="C"))[1]
    listing = run(loader, "--inhibit-cache", "--list", program, LD_LIBRARY_PATH="")
    loaded = {os.path.realpath(path) for path in re.findall(r"=> (.*) \(0x", listing)}
    equal({path for path in loaded if not path.startswith("/usr/lib")}, own, "its own libraries")
    check("RUNTIME LIBRARY" in Path(prefix, "share/doc/skald/copyright").read_text(), "no licence")


def check_serves_over_a_restart(program, data):
    def start():
        arguments = ("--port", "0", "--data", data)
        return Node(program=program, arguments=arguments, as_configured=True, environment={})

    with start() as node:
        answer = node.client().ask(packets.publish("kept", "a message", 1, 1, retain=True))
        equal(answer.type, 4, "PUBACK")
    with start() as node:
        equal(node.subscriber("kept").next().payload, b"a message", "the retained message")


@OWN
def test_an_installation_serves_and_follows_its_prefix():
    with folder() as place:
        prefix = os.path.realpath(place) + "/100% free"
        install(prefix)
        check_libraries(prefix)
        check_serves_over_a_restart(f"{prefix}/bin/skald", f"{place}/data")
        page = Path(prefix, "share/man/man1/skald.1").read_text()
        check_page(page)
        check(f"{prefix}/etc/skald/skald.toml" in page, "the manual names another configuration")
        check_completion(Path(prefix, "share/bash-completion/completions/skald").read_text())

        configuration = Path(prefix, "etc/skald/skald.toml")
        equal(stat.S_IMODE(configuration.stat().st_mode), 0o640, "the mode of the configuration")
        unit = Path(prefix, UNIT).read_text()
        check("%" not in unit.replace("%%", ""), f"a specifier in the unit: {unit}")
        start, check_first, _ = (
            shlex.split(line.replace("%%", "%")) for line in re.findall(r"(?m)^Exec\w+=(.*)", unit)
        )
        equal(start, [f"{prefix}/bin/skald", "node", "--config", str(configuration)], "ExecStart")
        equal(check_first, [*start[:2], "--check", *start[2:]], "ExecReload")


@OWN
def test_the_package_has_the_installed_files_and_its_cxx_library():
    with folder() as temporary:
        place = os.path.realpath(temporary)
        built = run("tools/deb/build", Node.program, place, DPKG_DEB_COMPRESSOR_TYPE="none").strip()
        depends = run("dpkg-deb", "--field", built, "Depends")
        check("libcaf-core" in depends and "libssl3" in depends, f"too few: {depends}")
        check("libstdc++" not in depends and "libgcc" not in depends, f"too many: {depends}")
        run("dpkg-deb", "--extract", built, f"{place}/package")
        check_libraries(f"{place}/package/usr")
        check_serves_over_a_restart(f"{place}/package/usr/bin/skald", f"{place}/data")
        unit = Path(ROOT, "tools/install/skald.service").read_text()
        equal(Path(place, "package", UNIT).read_text(), unit, "the unit")

        # This one is an upgrade: it finds a configuration, and a program that is running.
        for path in ("etc/skald", "usr/bin"):
            os.makedirs(f"{place}/installed/{path}")
        configuration = Path(place, "installed/etc/skald/skald.toml")
        configuration.write_text("# edited\n")
        with Node(program=shutil.copy(Node.program, f"{place}/installed/usr/bin/skald")) as old:
            install("/usr", destination=f"{place}/installed")
            old.client()
        equal(configuration.read_text(), "# edited\n", "the configuration after an upgrade")
        check_libraries(f"{place}/installed/usr")
        differences = files_in(f"{place}/package") ^ files_in(f"{place}/installed")
        by_debians_rules = {
            UNIT,
            f"usr/{UNIT}",
            "usr/share/man/man1/skald.1",
            "usr/share/man/man1/skald.1.gz",
            "usr/share/doc/skald/changelog.gz",
            "etc/logrotate.d/skald",
        }
        equal(differences, by_debians_rules, "files that only one of them has")


if __name__ == "__main__":
    sys.exit(main(globals()))
