"""The guest's disks. The host makes them, because unpacking is slow under emulation."""
import os
import pathlib
import shutil

from tools.testbed import ROOT
from tools.testbed.debian import APT, Debian, run, suite_of_this_machine

FOLDER = pathlib.Path(ROOT, "build-vm")
GUEST = FOLDER / "debian"
SYSTEM = FOLDER / "system.img"
PACKAGES = """linux-image-cloud-amd64 tiny-initramfs systemd-sysv dbus iproute2 logrotate eatmydata
    podman crun netavark aardvark-dns iptables skopeo haproxy curl openssl""".split()
# These only slow a boot down. guest.sh does the little that is needed of udev.
MASKED = """systemd-udevd.service systemd-udev-trigger.service systemd-udevd-control.socket
    systemd-udevd-kernel.socket systemd-logind.service getty.target timers.target haproxy.service
    e2scrub_reap.service cron.service modprobe@.service systemd-journal-flush.service
    systemd-binfmt.service systemd-update-utmp.service dev-hugepages.mount sys-kernel-debug.mount
    sys-kernel-tracing.mount podman-auto-update.service systemd-sysusers.service dev-mqueue.mount
    systemd-random-seed.service systemd-modules-load.service systemd-remount-fs.service
    systemd-user-sessions.service systemd-update-utmp-runlevel.service""".split()
UNIT = """[Unit]
Before=network-online.target podman-restart.service
[Service]
Type=forking
ExecStart=/bin/bash /etc/guest.sh
IgnoreSIGPIPE=no
[Install]
WantedBy=multi-user.target
"""


def make_disk(path, file_system, *options):
    with open(f"{path}.part", "wb") as file:
        file.truncate(4 << 30)
    run(f"mkfs.{file_system}", "-q", *options, file.name)
    os.replace(file.name, path)


def make_system(packages):
    """A Debian with the dependencies of these package files. It is kept for the next run."""
    depends = [run("dpkg-deb", "--field", str(one), "Depends").strip() for one in packages]
    here, stamp = pathlib.Path(__file__), FOLDER / "system.recipe"
    recipe = str(depends) + here.read_text("utf-8") + here.with_name("guest.sh").read_text("utf-8")
    if stamp.exists() and stamp.read_text("utf-8") == recipe:
        return
    stamp.unlink(missing_ok=True)
    debian = Debian.kept(str(GUEST), suite_of_this_machine())  # the programs need its libraries
    debian.run("apt-get", "-q", "update")
    debian.run(*APT, "satisfy", *PACKAGES, *depends)
    debian.run("apt-get", "clean")
    kernel = os.readlink(GUEST / "vmlinuz").partition("-")[2]
    debian.run("mktirfs", "-o", "/boot/initrd", "-m", "no", "-M", "no",
               "--include-modules=virtio_pci,virtio_blk,virtio_net,virtio_console", kernel)
    shutil.copy(here.with_name("guest.sh"), GUEST / "etc")
    for path, text in {"systemd/system/guest.service": UNIT, "hostname": "guest\n",
                       "hosts": "127.0.0.1 localhost guest\n"}.items():
        (GUEST / "etc" / path).write_text(text)
    debian.run("systemctl", "enable", "guest.service")
    debian.run("systemctl", "disable", "podman.service", "podman.socket", "podman-restart.service")
    debian.run("systemctl", "mask", *MASKED)
    debian.run("sh", "-c", "rm -rf /var/lib/apt/lists/* /var/log/journal")
    make_disk(SYSTEM, "ext4", "-d", str(GUEST))
    stamp.write_text(recipe, "utf-8")
