"""Makes all files of a release in build-release/files: `./dev release`.

Each architecture has a Debian 12 of its own in build-release, which stays for the next run. Skald
is compiled there, and takes its libraries from there (docs/internals/releases.md).
"""
import argparse
import os
import shutil
import subprocess
import tempfile

from tools.deploy.image.archive import packages_of_image, write_archive
from tools.install.companions import CXX_LIBRARY
from tools.release.system import GCC, System, copy, loader_of, output, version_of, write
from tools.testbed import ROOT
from tools.testbed.debian import TOOLCHAIN, Debian, why_not

HOME = f"{ROOT}/build-release"
FILES = f"{HOME}/files"
ARCHITECTURES = ("amd64", "arm64")
DOCUMENTS = ("docs", "README.md", "ARCHITECTURE.md", "CHANGELOG.md", "CONTRIBUTING.md",
             "SECURITY.md")


def build(arch, *targets):
    """Returns the build folder. Without targets it only installs the packages."""
    debian = Debian.kept(f"{HOME}/{arch}", "bookworm")
    debian.copy_source()
    debian.install_toolchain(*(["arm64"] if arch == "arm64" else []))
    write(debian.at("/etc/skald-release"), "")
    subprocess.run(debian.dev("release-build", arch, *targets), check=True)
    return debian.at("/src/build")


def bundle(system, program, folder):
    """The program with all that it loads. Returns the packages that are in it."""
    libraries, loader = system.libraries(program), os.path.basename(loader_of(program))
    for file in [*libraries, *system.login_plugins()]:
        name = os.path.basename(file)
        copy(file, f"{folder}/lib/{'loader' if name == loader else name}")
    system.copy_cxx_library(f"{folder}/lib")
    system.strip(program, f"{folder}/lib/skald")
    # Unlike a RUNPATH, an RPATH also counts for the libraries of libraries.
    output("patchelf", "--set-interpreter", "/proc/self/fd/9", "--force-rpath",
           "--set-rpath", "$ORIGIN", f"{folder}/lib/skald")
    copy(f"{ROOT}/tools/release/skald", f"{folder}/bin/skald")
    copy(f"{ROOT}/tools/release/README.txt", f"{folder}/README.txt")
    packages = system.packages(libraries)
    system.copy_licences(packages, f"{folder}/share")
    return packages


def system_for(arch):
    folder = os.path.realpath(f"{HOME}/{arch}{TOOLCHAIN}/lib/{arch}")
    return System({name: f"{folder}/{name}" for name in CXX_LIBRARY}, f"{HOME}/{arch}", arch)


def components(system, in_bundle, in_image):
    version = system.cxx_library[CXX_LIBRARY[0]].split("/")[-2]  # GCC names its folder so
    yield f"{GCC}\t{version}\tgcc\t{version}\t{system.arch}\tall\n"
    for package in in_image:
        yield system.query("--show", "-f=${Package}\t${Version}\t${source:Package}\t"
                           "${source:Version}", package) + (
            f"\t{system.arch}\t{'all' if package in in_bundle else 'image'}\n")


def release(programs, work):
    """`programs`: by their System, the first one for this machine."""
    rows, version, native = [], None, None
    for system, program in programs.items():
        folder = f"{work}/{system.arch}"
        packages = bundle(system, program, folder)
        native = native or f"{folder}/bin/skald"
        version = version or version_of(native)
        output("tools/deb/build", native, FILES, system.arch, folder)
        output("cp", "-r", *DOCUMENTS, folder)  # the package has them in another place
        name = f"skald-{version}-linux-{system.arch}"
        output("tar", "-C", work, "--sort=name", "--owner=0", "--group=0", "-czf",
               f"{FILES}/{name}.tar.gz", f"--transform=s,^{system.arch},{name},S", system.arch)
        rows += components(system, packages, packages_of_image(system, program))
    write(f"{FILES}/skald-{version}-components.tsv",
          "package\tversion\tsource\tsource version\tarchitecture\tin\n" + "".join(rows))
    write_archive(programs, version, f"{FILES}/skald-{version}-image.tar")
    output("helm", "package", "tools/deploy/helm/skald", "--version", version,
           "--app-version", version, "--destination", FILES)
    write(f"{FILES}/SHA256SUMS",
          output("env", "-C", FILES, "sha256sum", *sorted(os.listdir(FILES))) + "\n")


def main():
    parser = argparse.ArgumentParser(prog="./dev release", description=__doc__)
    for arch in ARCHITECTURES:
        parser.add_argument(f"--{arch}", metavar="PROGRAM", type=os.path.abspath,
                            help="one that was built on Debian 12 by GCC 16, instead of compiling")
    given = vars(parser.parse_args())
    if why := why_not("micromamba"):
        raise SystemExit(f"no release: {why}")
    if output("dpkg", "--print-architecture") != ARCHITECTURES[0]:
        raise SystemExit(f"no release: it takes a machine with {ARCHITECTURES[0]}")
    os.umask(0o022)
    shutil.rmtree(FILES, ignore_errors=True)
    os.makedirs(FILES)
    programs = {}
    for arch in ARCHITECTURES:
        folder = build(arch) if given[arch] else build(arch, "skald")
        programs[system_for(arch)] = given[arch] or f"{folder}/skald"
    with tempfile.TemporaryDirectory() as work:
        release(programs, work)
    for name in sorted(os.listdir(FILES)):
        print(f"{os.path.getsize(f'{FILES}/{name}') / 1e6:5.1f} MB  build-release/files/{name}")


if __name__ == "__main__":
    main()
