"""Installs all files that come with the program. `meson install` runs this.

They go to $DESTDIR$INSTALL_PREFIX, and the paths in them follow that prefix. By default, it is
Meson's. An existing configuration file stays as it is.
"""

import argparse
import json
import os
import re
import subprocess
import sys
import urllib.parse
from collections.abc import Callable
from pathlib import Path

HERE = Path(__file__).resolve().parent
SOURCES = HERE.parent.parent
DOCUMENTS = ("README.md", "ARCHITECTURE.md", "CHANGELOG.md", "CONTRIBUTING.md", "SECURITY.md")
LICENCES = ("LICENSE", "actors/api/page/licenses.txt", "tools/install/gcc-runtime.txt")
CXX_LIBRARY = ("libstdc++.so.6", "libgcc_s.so.1")


def cxx_library_of(program: str) -> dict[str, str]:
    """The files of the C++ library that the program loads, by their names."""
    listing = subprocess.check_output(["ldd", program], text=True)
    loaded = dict(re.findall(r"(?m)^\s*(\S+) => (/.*) \(0x", listing))
    if not loaded.keys() >= set(CXX_LIBRARY):
        sys.exit(f"{program} does not load {' and '.join(CXX_LIBRARY)}:\n{listing}")
    return {name: loaded[name] for name in CXX_LIBRARY}


def copy_cxx_library(files: dict[str, str], folder: str, strip: str = "strip") -> None:
    os.makedirs(folder, exist_ok=True)
    for name, source in files.items():
        library = Path(folder, name)
        library.unlink(missing_ok=True)  # a running node may have it mapped
        subprocess.run([strip, "--strip-unneeded", "-o", library, source], check=True)
        # Its own run path would lead out of the installation, perhaps to a folder open to all.
        subprocess.run(["patchelf", "--force-rpath", "--set-rpath", "$ORIGIN", library], check=True)
        library.chmod(0o644)


def relocated(path: str, prefix: str) -> str:
    """Where a file is under `prefix` that has this `path` under /usr."""
    return path if prefix == "/usr" else prefix + path.removeprefix("/usr")


def with_paths(text: str, prefix: str, quote: Callable[[str], str] = str) -> str:
    pattern = r"/(usr/bin|usr/share/doc|etc)/skald[\w/.]*"
    return re.sub(pattern, lambda path: quote(relocated(path[0], prefix)), text)


def as_word(path: str) -> str:
    """A word of a command, by the rules of systemd.service(5)."""
    word = json.dumps(path, ensure_ascii=False) if re.search(r"""[ "'\\]""", path) else path
    return word.replace("%", "%%")


def as_url(path: str) -> str:
    return urllib.parse.quote(path).replace("%", "%%")


def unit(prefix: str) -> str:
    lines = (HERE / "skald.service").read_text().splitlines(keepends=True)
    return "".join(
        with_paths(line, prefix, as_url if line.startswith("Documentation=") else as_word)
        for line in lines
    )


def install(program: str, root: str, prefix: str, *, with_library: bool) -> None:
    def place(path: str) -> Path:
        file = Path(root + relocated(path, prefix))
        file.parent.mkdir(parents=True, exist_ok=True)
        return file

    page = place("/usr/share/man/man1/skald.1")
    completion = place("/usr/share/bash-completion/completions/skald")
    subprocess.run([sys.executable, HERE / "manual.py", program, page, completion], check=True)
    page.write_text(with_paths(page.read_text(), prefix))
    place("/usr/lib/systemd/system/skald.service").write_text(unit(prefix))
    if not (configuration := place("/etc/skald/skald.toml")).exists():
        configuration.touch(0o640)  # it will hold the hashes of passwords
        configuration.write_text(with_paths((HERE / "skald.toml").read_text(), prefix))

    header = SOURCES / "balancers/skald_balancer.h"
    header.copy(place(f"/usr/include/{header.name}"))
    for file in [*(SOURCES / name for name in DOCUMENTS), *(SOURCES / "docs").rglob("*")]:
        if file.is_file():
            file.copy(place(f"/usr/share/doc/skald/{file.relative_to(SOURCES)}"))
    licences = "\n".join((SOURCES / name).read_text() for name in LICENCES)
    place("/usr/share/doc/skald/copyright").write_text(licences)

    if with_library:
        copy_cxx_library(cxx_library_of(program), f"{root}{prefix}/lib/skald")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program")
    parser.add_argument("--bundled", action="store_true", help="the program has all its libraries")
    options = parser.parse_args()
    prefix = os.environ.get("INSTALL_PREFIX") or os.environ["MESON_INSTALL_PREFIX"]
    os.umask(0o022)
    root = os.environ.get("DESTDIR", "")
    install(options.program, root, prefix.rstrip("/"), with_library=not options.bundled)


if __name__ == "__main__":
    main()
