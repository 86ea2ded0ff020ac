"""Makes the image as an OCI archive, without a container engine: `./dev image`.

Usage: python3 -m tools.deploy.image.archive PROGRAM ARCHIVE

The files come from the script `root`, and the settings from the last stage of the Containerfile,
so both ways to build give the same image.
"""
import gzip
import hashlib
import io
import json
import os
import subprocess
import sys
import tarfile
import tempfile

from tools.testbed import ROOT

OCI = "application/vnd.oci.image"
ARCHITECTURES = {"armhf": "arm", "i386": "386", "ppc64el": "ppc64le"}  # where Debian's names differ


def output(*command):
    return subprocess.check_output(command, cwd=ROOT, text=True).strip()


def health_check(words):
    options, command = words.split(" CMD ")
    found = {"Test": ["CMD", *json.loads(command)]}
    for option in options.split():
        name, seconds = option.split("=")
        found[name.title().replace("-", "")] = int(seconds.removesuffix("s")) * 10**9
    return found


INSTRUCTIONS = {
    "LABEL": ("Labels", lambda words: dict(word.split("=") for word in words.split())),
    "ENV": ("Env", str.split),
    "USER": ("User", str),
    "WORKDIR": ("WorkingDir", str),
    "VOLUME": ("Volumes", lambda path: {path: {}}),
    "EXPOSE": ("ExposedPorts", lambda ports: {f"{port}/tcp": {} for port in ports.split()}),
    "HEALTHCHECK": ("Healthcheck", health_check),
    "ENTRYPOINT": ("Entrypoint", json.loads),
    "CMD": ("Cmd", json.loads),
}


def settings():
    with open(f"{ROOT}/tools/deploy/Containerfile", encoding="utf-8") as file:
        _, stage = file.read().split("FROM scratch\nCOPY --from=build /image /\n")
    found = {}
    for line in stage.splitlines():
        instruction, _, words = line.partition(" ")
        if instruction not in INSTRUCTIONS or INSTRUCTIONS[instruction][0] in found:
            raise SystemExit(f"tools/deploy/Containerfile: archive.py cannot follow: {line}")
        key, read = INSTRUCTIONS[instruction]
        found[key] = read(words)
    return found


def layer_of(program):
    def neutral(entry):
        entry.uid = entry.gid = entry.mtime = 0
        entry.uname = entry.gname = ""
        return entry
    layer = io.BytesIO()
    with tempfile.TemporaryDirectory() as work, tarfile.open(fileobj=layer, mode="w") as tar:
        package = output("env", "DPKG_DEB_COMPRESSOR_TYPE=none", "tools/deb/build", program, work)
        output("tools/deploy/image/root", package, f"{work}/root")
        tar.add(f"{work}/root", ".", filter=neutral)
    return layer.getvalue()


def digest(data):
    return "sha256:" + hashlib.sha256(data).hexdigest()


def write_archive(program, path):
    """Returns the tag of the image, which is the version of the program."""
    program = os.path.abspath(program)
    version = output(program, "--version").split()[1]
    architecture = output("dpkg", "--print-architecture")
    layer = layer_of(program)
    files = {"oci-layout": b'{"imageLayoutVersion": "1.0.0"}'}

    def blob(kind, content):
        data = content if isinstance(content, bytes) else json.dumps(content).encode()
        files["blobs/" + digest(data).replace(":", "/")] = data
        return {"mediaType": f"{OCI}.{kind}", "digest": digest(data), "size": len(data)}
    config = blob("config.v1+json", {
        "architecture": ARCHITECTURES.get(architecture, architecture), "os": "linux",
        "config": settings(), "rootfs": {"type": "layers", "diff_ids": [digest(layer)]}})
    manifest = blob("manifest.v1+json", {
        "schemaVersion": 2, "mediaType": f"{OCI}.manifest.v1+json", "config": config,
        "layers": [blob("layer.v1.tar+gzip", gzip.compress(layer, 6, mtime=0))]})
    manifest["annotations"] = {"org.opencontainers.image.ref.name": version}
    files["index.json"] = json.dumps({"schemaVersion": 2, "manifests": [manifest]}).encode()
    with tarfile.open(path, "w") as tar:
        for name, data in files.items():
            entry = tarfile.TarInfo(name)
            entry.size = len(data)
            tar.addfile(entry, io.BytesIO(data))
    return version


if __name__ == "__main__":
    if len(sys.argv) != 3:
        raise SystemExit(__doc__)
    tag = write_archive(*sys.argv[1:])
    print(f"{sys.argv[2]}: Skald {tag}, {os.path.getsize(sys.argv[2]) / 1e6:.1f} MB")
