"""Makes the image as an OCI archive, without a container engine: `./dev image`.

Usage: python3 -m tools.deploy.image.archive PROGRAM ARCHIVE

The image has the program, the tools that the chart's scripts use, and the libraries that they load.
"""
import glob
import gzip
import hashlib
import io
import json
import os
import sys
import tarfile
import tempfile

from tools.install.companions import cxx_library_of
from tools.release.system import System, copy, loader_of, output, version_of, write
from tools.testbed import ROOT

OCI = "application/vnd.oci.image"
ARCHITECTURES = {"armhf": "arm", "i386": "386", "ppc64el": "ppc64le"}  # where Debian's names differ
SECOND = 10**9
SETTINGS = {
    "Labels": {"org.opencontainers.image.title": "Skald",
               "org.opencontainers.image.licenses": "Apache-2.0"},
    "Env": ["PATH=/usr/bin", "SKALD_CONFIG=/etc/skald/skald.toml",
            "SKALD_NODE__DATA_DIR=/var/lib/skald/node"],
    "User": "10001:10001",
    "WorkingDir": "/var/lib/skald",
    "Volumes": {"/var/lib/skald": {}},
    "ExposedPorts": {"1883/tcp": {}},
    "Healthcheck": {"Test": ["CMD", "skald", "ctl", "health"], "Interval": 10 * SECOND,
                    "Timeout": 5 * SECOND, "StartPeriod": 300 * SECOND},
    "Entrypoint": ["skald"],
    "Cmd": ["node"],
}
LINKS = {"bin": "usr/bin", "lib": "usr/lib", "lib64": "usr/lib64", "var/run": "../run",
         "usr/lib/ssl/certs": "/etc/ssl/certs",
         "usr/lib/ssl/cert.pem": "/etc/ssl/certs/ca-certificates.crt"}
TEXTS = {"etc/nsswitch.conf": "hosts: files dns\n",
         "etc/passwd": "root:x:0:0::/:/bin/false\nskald:x:10001:10001::/var/lib/skald:/bin/sh\n",
         "etc/group": "root:x:0:\nskald:x:10001:\n"}


def files_of(system, program):
    """Those that the image takes from `system`. They have the same paths in both."""
    tools = [f"{system.root}/usr/bin/{name}" for name in ("busybox", "curl", "jq")]
    terminal = glob.glob(f"{system.root}/usr/*/terminfo/x/xterm")  # for `skald console`
    return [*tools, *terminal, *system.login_plugins(), *system.libraries(program, *tools)]


def packages_of_image(system, program):
    return [*system.packages(files_of(system, program)), "ca-certificates"]


def fill(root, system, program, version):
    writable = ("tmp", "var/lib/skald", "var/backups/skald")
    for folder in ("dev", "proc", "sys", "run", "usr/lib/ssl", "usr/lib64", *writable):
        os.makedirs(f"{root}/{folder}")
    # A new volume inherits this mode, so the container may run as any user. The node's own
    # directory below it is private.
    for folder in writable:
        os.chmod(f"{root}/{folder}", 0o1777)
    for path, target in LINKS.items():
        os.symlink(target, f"{root}/{path}")
    for path, text in TEXTS.items():
        write(f"{root}/{path}", text)
    system.strip(program, f"{root}/usr/bin/skald")
    copy(f"{ROOT}/tools/deploy/image/skald.toml", f"{root}/etc/skald/skald.toml")
    for file in [*files_of(system, program), f"{system.root}/etc/os-release",
                 f"{system.root}/etc/debian_version"]:
        copy(file, root + file.removeprefix(system.root))
    system.copy_cxx_library(f"{root}/usr/lib/{system.triplet}")
    loader = loader_of(program)
    os.symlink(f"/usr/lib/{system.triplet}/{os.path.basename(loader)}", root + loader)
    for applet in output("busybox", "--list").split():
        if not os.path.exists(path := f"{root}/usr/bin/{applet}"):
            os.symlink("busybox", path)
    # Only Debian's authorities: the bundle of this system may have private ones.
    authorities = sorted(glob.glob(f"{system.root}/usr/share/ca-certificates/mozilla/*.crt"))
    write(f"{root}/etc/ssl/certs/ca-certificates.crt", output("awk", "1", *authorities) + "\n")

    # Each package leaves its licence, and its version where scanners for vulnerabilities look.
    packages, status = packages_of_image(system, program), f"{root}/var/lib/dpkg/status.d"
    system.copy_licences(packages, f"{root}/usr/share")
    for package in packages:
        write(f"{status}/{package.partition(':')[0]}", system.query("--status", package) + "\n")
    write(f"{status}/skald", f"Package: skald\nVersion: {version}\nArchitecture: {system.arch}\n")


def layer_of(system, program, version):
    def neutral(entry):
        entry.uid = entry.gid = entry.mtime = 0
        entry.uname = entry.gname = ""
        return entry
    layer, mask = io.BytesIO(), os.umask(0o022)
    with tempfile.TemporaryDirectory() as work, tarfile.open(fileobj=layer, mode="w") as tar:
        fill(f"{work}/root", system, program, version)
        tar.add(f"{work}/root", ".", filter=neutral)
    os.umask(mask)
    return layer.getvalue()


def digest(data):
    return "sha256:" + hashlib.sha256(data).hexdigest()


def write_archive(programs, version, path):
    """One image with the tag `version`, for all `programs` by their System."""
    files = {"oci-layout": b'{"imageLayoutVersion": "1.0.0"}'}

    def blob(kind, content):
        data = content if isinstance(content, bytes) else json.dumps(content).encode()
        files["blobs/" + digest(data).replace(":", "/")] = data
        return {"mediaType": f"{OCI}.{kind}", "digest": digest(data), "size": len(data)}

    def document(kind, **fields):
        return blob(kind, {"schemaVersion": 2, "mediaType": f"{OCI}.{kind}", **fields})

    def manifest(system, program):
        layer = layer_of(system, program, version)
        platform = {"architecture": ARCHITECTURES.get(system.arch, system.arch), "os": "linux"}
        config = blob("config.v1+json", {
            **platform, "config": SETTINGS,
            # Podman needs an entry for each layer to derive images from this one.
            "history": [{"created": "1970-01-01T00:00:00Z", "created_by": "./dev image"}],
            "rootfs": {"type": "layers", "diff_ids": [digest(layer)]}})
        layers = [blob("layer.v1.tar+gzip", gzip.compress(layer, 6, mtime=0))]
        return document("manifest.v1+json", config=config, layers=layers) | {"platform": platform}
    index = document("index.v1+json", manifests=[manifest(*one) for one in programs.items()])
    index["annotations"] = {"org.opencontainers.image.ref.name": version}
    files["index.json"] = json.dumps({"schemaVersion": 2, "manifests": [index]}).encode()
    with tarfile.open(path, "w") as tar:
        for name, data in files.items():
            entry = tarfile.TarInfo(name)
            entry.size = len(data)
            tar.addfile(entry, io.BytesIO(data))


def write_native_archive(program, path):
    """With the libraries of this machine. Returns the tag."""
    program = os.path.abspath(program)
    write_archive({System(cxx_library_of(program)): program}, version_of(program), path)
    return version_of(program)


if __name__ == "__main__":
    if len(sys.argv) != 3:
        raise SystemExit(__doc__)
    tag = write_native_archive(*sys.argv[1:])
    print(f"{sys.argv[2]}: Skald {tag}, {os.path.getsize(sys.argv[2]) / 1e6:.1f} MB")
