"""The commands of the guides that docs_test.py does not run. Each pattern matches a whole command.

A command that is neither runnable nor listed here fails the test, and so does an unused entry.
"""
import re

from tests.docs.page import blocks

DEB_TEST = "tests/tools/deb/trials.py"  # ./dev deb-test
IMAGE_TEST = "tests/tools/deploy/image_test.py"  # ./dev pods
PODS_TEST = "tests/tools/deploy/pods_test.py"  # ./dev pods
VM_IMAGE = "tests/vm/image.py"  # ./dev vm
VM_PACKAGE = "tests/vm/package.py"  # ./dev vm
VM_SANDBOX = "tests/vm/sandbox.py"  # ./dev vm

# DEB_TEST reads this from the page, and runs it in a chroot.
APT_INSTALL = r"sudo apt install [a-z -]+"

# Another test reads these from the page and runs them, and fails if it has left one out.
FOLLOWED_BY = {
    # In a chroot. `systemctl` is a stand-in, which starts and stops the unit's ExecStart.
    DEB_TEST: r"systemctl (stop|start) skald|runuser .*|(mv|install) .*/var/lib/skald\S*",
    # `docker` is a stand-in (tests/tools/deploy/engine.py), which runs the real image in
    # namespaces. That tests names, paths, order and the commands in the containers, but not
    # Docker's own options.
    IMAGE_TEST: r"(\(umask 077; )?docker (run|exec|volume|compose) .*",
    # The programs, the registry and Kubernetes are real.
    PODS_TEST: r"(\(umask 077; )?kubectl .*|helm (?!.* level=).*|skopeo .* docker://\S+",
}

# Another test takes the same step, with its own paths and values: the pattern, that test's file,
# and the text in it that takes the step.
TESTED_BY = [
    (r"\./dev deb", DEB_TEST, "def build("),
    (r"(sudo )?apt install \./\S*skald_\S+\.deb", DEB_TEST, "def installs("),
    (r"\./dev install", "tests/tools/install/install_test.py", "def install("),
    (r"\./dev image", "tests/tools/deploy/container.py", "write_native_archive(program"),
    (r"helm upgrade skald tools/deploy/helm/skald --reset-then-reuse-values --set level=5",
     PODS_TEST, "def next_release("),
    (r"skald ctl level 5", "tests/upgrade/pinned_test.py", '"level", str(LEVEL)'),  # from level 3
    (r"skald ctl restart.*", "tests/wire/cluster/restart_test.py", '"restart", "--command"'),
    # These read the block from the page, and run it under a real systemd or Podman.
    (r"systemctl status skald", VM_PACKAGE, 'follow("systemctl status skald"'),
    (r"sudo (systemctl reload|journalctl -u) skald.*", VM_PACKAGE, 'follow("systemctl reload'),
    (r"sudo systemctl (set-property|restart) skald.*", VM_PACKAGE, 'follow("MemoryMax=1G")'),
    (r"(?s)sudo (install .*/backups/skald|\w+ .*/skald.service.d.*|systemctl daemon-reload)",
     VM_SANDBOX, 'follow("ReadWritePaths=")'),
    (r"systemctl restart --no-block skald", VM_SANDBOX, 'follow("systemctl restart --no-block")'),
    (r"podman tag .*podman pull .*", VM_IMAGE, 'follow("podman pull")'),
    (r"systemctl start podman.socket|export DOCKER_HOST=\S+", VM_IMAGE, 'follow("podman.socket")'),
]

# Another test reads the first block of this language from the page, and runs it. For
# mosquitto.md it uses its own paths, and stands in for `systemctl`.
READ_BY = {
    ("docs/guides/applications.md", "html"): "tests/wire/clients/guide_test.py",
    ("docs/guides/applications.md", "go"): "tests/wire/clients/guide_test.py",
    ("docs/guides/mosquitto.md", "sh"): "tests/wire/migration/import_database_test.py",
    ("docs/guides/proxies.md", "haproxy"): "tests/wire/listeners/proxies_test.py",
    ("docs/guides/proxies.md", "nginx"): "tests/wire/listeners/proxies_test.py",
    ("docs/guides/queues.md", "python"): "tests/wire/admin/queues.py",
    ("docs/guides/queues.md", "js"): "tests/wire/admin/queues.py",
    ("docs/guides/streams.md", "python"): "tests/wire/streams/replay_clients_test.py",
    ("docs/guides/streams.md", "js"): "tests/wire/streams/replay_clients_test.py",
}

# No test runs these.
NOT_RUN = [
    # It runs this test.
    r"\./dev test",
    # They change the machine, and need systemd.
    r"sudo (useradd|chgrp|systemctl enable) .*",
    # It needs Docker.
    r"skopeo copy oci-archive:build/skald-image.tar docker-daemon:\S+",
]

RUNNABLE = re.compile(r"(skald|mosquitto_[ps]ub|openssl|curl|node|python3|sudo -u postgres psql"
                      r"|cd|cat|tee|sed|sort|grep|echo|mv|rm|kill|export|for|until|\(sleep"
                      r"|age-keygen|rclone|protoc|mosquitto_rr"
                      r"|build/skald|start|stop|ready|\./dev (run|build))\b|\w+=")
SYSTEM_PATH = re.compile(r"(?<![\w/])/(etc|var|usr|run)/")


def patterns():
    return [*NOT_RUN, APT_INSTALL, *FOLLOWED_BY.values(), *(pattern for pattern, _, _ in TESTED_BY)]


def is_listed(page, command):
    if (page, "sh") in READ_BY and command in blocks(page)[0].commands():
        return True
    return any(re.fullmatch(pattern, command) for pattern in patterns())


def is_runnable(command):
    """The test shares the machine's files, so it runs no command that names a system folder."""
    return bool(RUNNABLE.match(command)) and not SYSTEM_PATH.search(command)
