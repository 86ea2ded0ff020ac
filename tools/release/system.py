"""A Debian as the source of the libraries that an archive or an image carries, and of their
licences. It runs none of its programs, so they may be for another processor."""
import os
import re
import shutil
import subprocess

from tools.install.companions import CXX_LIBRARY, copy_cxx_library
from tools.testbed import ROOT

GCC = "gcc-runtime"  # the name of the C++ library among the components


def output(*command):
    return subprocess.check_output(command, cwd=ROOT, text=True,
                                   env={**os.environ, "LC_ALL": "C"}).strip()


def version_of(program):
    return output(program, "--version").split()[1]


def write(path, text):
    os.makedirs(os.path.dirname(path), exist_ok=True)
    with open(path, "w", encoding="utf-8") as file:
        file.write(text)


def copy(source, path):
    os.makedirs(os.path.dirname(path), exist_ok=True)
    shutil.copy(source, path)


def own_licence():
    return output("cat", "LICENSE", "actors/api/page/licenses.txt") + "\n"


def loader_of(program):
    return re.search(r"interpreter: (.*)\]", output("readelf", "-l", program))[1]


class System:
    """The Debian in the folder `root`, with the packages for `arch`. By default, this machine.
    `cxx_library` has the compiler's files by their names; they take the place of Debian's."""

    def __init__(self, cxx_library, root="", arch=None):
        self.cxx_library = cxx_library
        self.root, self.arch = root, arch or output("dpkg", "--print-architecture")
        self.triplet = output("dpkg-architecture", f"-A{self.arch}", "-qDEB_TARGET_MULTIARCH")

    def query(self, *words):
        return output("dpkg-query", f"--admindir={self.root}/var/lib/dpkg", *words)

    def strip(self, program, path):
        copy(program, path)
        output(f"{self.triplet}-strip", "--strip-unneeded", path)
        output("patchelf", "--remove-rpath", path)  # it names the compiler's folder

    def copy_cxx_library(self, folder):
        copy_cxx_library(self.cxx_library, folder, f"{self.triplet}-strip")

    def libraries(self, *programs):
        """Debian's files that these programs load, with the loader."""
        found, unread = set(), [*programs, *self.cxx_library.values()]
        while unread:
            for name in re.findall(r"NEEDED.*\[(.*)\]", output("readelf", "-d", unread.pop())):
                path = f"{self.root}/usr/lib/{self.triplet}/{name}"
                if path not in found and name not in CXX_LIBRARY:
                    found.add(path)
                    unread.append(path)
        return sorted(found)

    def login_plugins(self):
        """The library for MySQL loads these for the logins that it lacks, as MySQL 8's default."""
        folder = f"{self.root}/usr/lib/{self.triplet}/libmariadb3/plugin"
        return [path for name in ("caching_sha2_password", "client_ed25519")
                if os.path.exists(path := f"{folder}/{name}.so")]

    def packages(self, files):
        """Those that own the files, and those that Skald is compiled with: some of them have only
        headers or scripts, which become part of the program."""
        # dpkg knows some files without /usr.
        patterns = ["*" + os.path.realpath(file).rpartition("/usr/")[2] for file in files]
        owners = re.findall(r"(?m)^(\S+): ", self.query("--search", *patterns))
        listed = output("sed", "-n", "s/^run  *//p", "tools/dev/packages.txt").split()
        compiled = self.query("--show", "-f=${binary:Package}\n", *(
            name for name in listed if name.endswith("-dev") or name.startswith("libjs-"))).split()
        return sorted({name for name in owners + compiled
                       if name.partition(":")[2] in ("", self.arch)})

    def copy_licences(self, packages, folder):
        """As in /usr/share, because a package's file refers to the common licences there."""
        for package in packages:
            path = f"doc/{package.partition(':')[0]}/copyright"
            copy(f"{self.root}/usr/share/{path}", f"{folder}/{path}")
        shutil.copytree(f"{self.root}/usr/share/common-licenses", f"{folder}/common-licenses")
        write(f"{folder}/doc/skald/copyright", own_licence())
        copy(f"{ROOT}/tools/install/gcc-runtime.txt", f"{folder}/doc/{GCC}/copyright")
