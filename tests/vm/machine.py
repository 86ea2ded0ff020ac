"""A virtual machine under qemu, with a root shell."""
import os
import re
import shlex
import socket
import subprocess
import tempfile

from tests.docs.terminal import blocks_with
from tools.testbed import Server, check, equal, free_ports

from .disk import FOLDER, GUEST, SYSTEM

PATIENCE = 1200  # seconds; emulation on a busy host is slow
FILES = FOLDER / "files.img"  # at /mnt in the guest
# With norandmaps, qemu translates the code of a library once, and not for each process.
KERNEL = ("root=/dev/vda rw console=ttyS0 quiet panic=-1 mitigations=off cryptomgr.notests "
          "norandmaps no_timer_check tsc=reliable init_on_alloc=0 systemd.show_status=0 "
          "systemd.journald.forward_to_console=1")
# The guest's clock counts instructions, so a busy host causes no timeouts in the guest.
EMULATION = ["-cpu", "Nehalem,+rdrand", "-icount", "shift=1"]
INTERRUPT = """set -m; : >/run/printed; {command} &>/run/printed &
until grep -q {text} /run/printed; do kill -0 $! || ! cat /run/printed || exit; sleep 1; done
kill -INT -- -$!; wait $! || [ $? = 130 ]"""


def has_kvm():
    """Some virtual machines have a /dev/kvm without the CPU's help, which boots no usual kernel."""
    with open("/proc/cpuinfo") as about:
        return os.access("/dev/kvm", os.W_OK) and re.search(r"\b(vmx|svm)\b", about.read())


class Machine:
    """It begins with a fresh copy of the system. The journals of all boots go to NAME.log."""

    def __init__(self, name):
        self.system, self.log_file = FOLDER / f"{name}.img", FOLDER / f"{name}.log"
        self.data = None  # a disk for /var/lib/skald
        self.port, self.admin_port = free_ports(2)
        self.qemu, self.shell, self.log_start = None, None, 0
        self.log_file.write_bytes(b"")
        subprocess.run(["cp", "--sparse=always", SYSTEM, self.system], check=True)

    def __enter__(self):
        return self

    def __exit__(self, failure, *_):
        if self.qemu:
            self.cut_power()
        self.system.unlink()
        if self.data and not failure:
            self.data.unlink()

    def boot(self):
        # The host never crashes here, so it need not pass the guest's syncs on to its own disk.
        disks = [self.system, f"{FILES},readonly=on", *filter(None, [self.data])]
        drives = [word for disk in disks
                  for word in ("-drive", f"file={disk},format=raw,if=virtio,cache=unsafe")]
        self.log_start = self.log_file.stat().st_size
        with tempfile.TemporaryDirectory() as folder, socket.create_server(
                f"{folder}/shell", family=socket.AF_UNIX) as listener:
            self.qemu = Server([
                "qemu-system-x86_64", "-nodefaults", "-display", "none", "-no-reboot", "-m", "2G",
                *(["-accel", "kvm", "-cpu", "host"] if has_kvm() else EMULATION),
                "-kernel", GUEST / "vmlinuz", "-initrd", GUEST / "boot/initrd", "-append", KERNEL,
                *drives, "-serial", "stdio", "-chardev", f"socket,id=shell,path={folder}/shell",
                "-device", "virtio-serial", "-device", "virtserialport,chardev=shell",
                "-device", "virtio-net,netdev=net,romfile=", "-netdev",
                f"user,id=net,restrict=on,hostfwd=tcp:127.0.0.1:{self.port}-:1883,"
                f"hostfwd=tcp:127.0.0.1:{self.admin_port}-:9883"], log_file=self.log_file)
            listener.settimeout(60)
            self.shell = listener.accept()[0]
        self.shell.settimeout(PATIENCE)
        self._answer()

    def cut_power(self):
        self.qemu.kill()
        if self.shell:
            self.shell.close()

    def journal(self):
        """Of the last boot, also after a cut."""
        return self.log_file.read_bytes()[self.log_start:].decode(errors="replace")

    def _answer(self):
        answer = b""
        while answer.count(0) < 2:
            answer += (more := self.shell.recv(1 << 16))
            check(more, f"the machine has ended; see {self.log_file}")
        return answer.decode(errors="replace").split("\0")[:2]

    def attempt(self, script):
        """Whether bash has run it without a failure, and its output."""
        self.shell.sendall(f"(set -eo pipefail; eval {shlex.quote(script)}) </dev/null &>/run/out\n"
                           'printf "%s\\0%s\\0" $? "$(</run/out)"\n'.encode())
        status, output = self._answer()
        return status == "0", output

    def run(self, script):
        succeeded, output = self.attempt(script)
        check(succeeded, f"{script}\nhas failed: {output}")
        return output

    def write(self, path, text):
        self.run(f"mkdir -p {os.path.dirname(path)}; printf %s {shlex.quote(text)} >{path}")

    def follow(self, words, folder="/mnt", placeholders=None):
        """Runs the only block of the guides that has these words, and returns its output.
        The host has done the work of ./dev, and the shell needs no sudo."""
        found, script = blocks_with(re.escape(words)), [f"cd {folder}"]
        equal(len(found), 1, f"blocks of the guides with {words}")
        for command in found[0].commands():
            for pattern, text in {r"^\./dev .*": ":", "^sudo ": "", **(placeholders or {})}.items():
                command = re.sub(pattern, text, command)
            if "--restore" in command:
                text = re.search('Press Ctrl-C after (".*?")', found[0].text)[1]
                command = INTERRUPT.format(command=command, text=text)
            script.append(command)
        return self.run("\n".join(script))
