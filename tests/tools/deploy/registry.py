"""A real registry, in the network of the test."""
import json

from tools.testbed import Server

from .machine import run, write

PORT = 5000
REGISTRY = f"127.0.0.1:{PORT}"


def config_of(source):
    """Identifies an image, because it has the digests of the layers."""
    return run("skopeo", "inspect", "--config", "--raw", source)


class Registry:
    """Begins empty: the guide pushes `image`."""

    def __init__(self, image):
        self.unpacked, folder = {config_of(f"oci-archive:{image.archive}"): image}, image.folder
        write(f"{folder}/.config/containers/registries.conf",
              f'[[registry]]\nlocation = "{REGISTRY}"\ninsecure = true\n')
        config = write(f"{folder}/registry.yml", json.dumps({
            "version": "0.1", "http": {"addr": REGISTRY},
            "storage": {"filesystem": {"rootdirectory": f"{folder}/registry"}}}))
        Server(["docker-registry", "serve", config], PORT,
               f"{folder}/logs/registry.log").wait_until_it_listens()

    def push(self, image, tag):
        self.unpacked[config_of(f"oci-archive:{image.archive}")] = image
        run("skopeo", "copy", f"oci-archive:{image.archive}", f"docker://{REGISTRY}/skald:{tag}")

    def pull(self, name):
        return self.unpacked[config_of(f"docker://{name}")]
