"""A real registry, in the network of the test."""
import json

from tools.testbed import Server

from .machine import run, write

PORT = 5000
REGISTRY = f"127.0.0.1:{PORT}"
PAUSE = f"{REGISTRY}/pause:1"  # holds the namespaces of a pod


def push(image, tag):
    run("skopeo", "copy", f"oci-archive:{image.archive}", f"docker://{REGISTRY}/skald:{tag}")


def start_registry(image):
    """It has no Skald at first, because the guide pushes that."""
    folder = image.folder
    write(f"{folder}/.config/containers/registries.conf",
          f'[[registry]]\nlocation = "{REGISTRY}"\ninsecure = true\n')
    config = write(f"{folder}/registry.yml", json.dumps({
        "version": "0.1", "http": {"addr": REGISTRY},
        "storage": {"filesystem": {"rootdirectory": f"{folder}/registry"}}}))
    Server(["docker-registry", "serve", config], PORT,
           f"{folder}/logs/registry.log").wait_until_it_listens()
    run("umoci", "config", "--image", f"{folder}/layout:skald", "--tag", "pause",
        "--config.entrypoint", "sleep", "--config.cmd", "1000d")
    run("skopeo", "copy", f"oci:{folder}/layout:pause", f"docker://{PAUSE}")
