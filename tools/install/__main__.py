"""Installs the program that is built in BUILD, in $DESTDIR$PREFIX: `./dev install`.

Meson installs into a temporary folder, from which the files are copied. So the build is not
configured anew for another prefix, and only the copying runs under sudo, if that is needed.
"""

import argparse
import collections
import json
import os
import shlex
import subprocess
import sys
import tempfile
from pathlib import Path

from tools.install.companions import relocated


def stage(build: Path, prefix: str, folder: str) -> None:
    """Fills `folder` as if it were the root of the system."""
    subprocess.run(
        ["meson", "install", "-C", build, "--no-rebuild", "--quiet", "--strip"],
        env=os.environ | {"DESTDIR": folder, "INSTALL_PREFIX": prefix},
        check=True,
    )
    [program] = json.loads((build / "meson-info/intro-installed.json").read_text()).values()
    os.renames(folder + program, f"{folder}{prefix}/bin/skald")


def may_write(folder: Path) -> bool:
    nearest = next(path for path in (folder, *folder.parents) if path.exists())
    return os.access(nearest, os.W_OK | os.X_OK)


def copy(staged: Path, root: Path, configuration: str) -> None:
    """install(1) replaces a program that is running, and leaves existing folders as they are."""
    files = [path.relative_to(staged) for path in staged.rglob("*") if path.is_file()]
    sudo = [] if all(may_write(root / file.parent) for file in files) else ["sudo"]
    kept = Path(configuration.lstrip("/"))
    if subprocess.run([*sudo, "test", "-e", root / kept], check=False).returncode == 0:
        files.remove(kept)
    groups = collections.defaultdict(list)
    for file in files:
        groups[file.parent, (staged / file).stat().st_mode & 0o777].append(staged / file)
    for (folder, mode), group in groups.items():
        command = ["install", "-D", f"--mode={mode:o}", f"--target-directory={root / folder}"]
        subprocess.run([*sudo, *command, *group], check=True)


def main() -> None:
    parser = argparse.ArgumentParser(prog="python3 -m tools.install", description=__doc__)
    parser.add_argument("build", type=Path, metavar="BUILD")
    parser.add_argument("prefix", type=os.path.abspath, metavar="PREFIX")
    options = parser.parse_args()
    root = Path(os.environ.get("DESTDIR") or "/")
    configuration = relocated("/etc/skald/skald.toml", options.prefix.rstrip("/"))
    with tempfile.TemporaryDirectory() as staged:
        try:
            stage(options.build, options.prefix, staged)
            copy(Path(staged), root, configuration)
        except subprocess.CalledProcessError as error:
            sys.exit(f"not installed: {shlex.join(map(str, error.cmd[:5]))} has failed")
        except OSError as error:
            sys.exit(f"not installed: {error}")


if __name__ == "__main__":
    main()
