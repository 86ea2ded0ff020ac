"""The Debian package under systemd. The cases run in order, in one machine."""
import re

from tools.release.system import version_of
from tools.testbed import check, equal

from . import sandbox
from .load import Load
from .machine import Machine
from .service import Service, wait


def upgrade(service, load):
    machine = service.machine
    load.run(10, service.restart)  # its messages wait in the node
    before = service.show("MainPID")
    machine.follow("systemctl status skald", placeholders={"apt install": "apt install -y"})
    check((after := service.show("MainPID")) != before, "the old process still runs")
    equal(machine.run(f"/proc/{after}/exe --version"), f"skald {version_of(service.program)}")


def watchdog(service, _):
    equal(service.show("WatchdogUSec"), "30s", "the watchdog's period")
    pid = service.show("MainPID")
    service.machine.run("sleep 40")  # by the guest's clock
    equal(service.show("MainPID"), pid, "the process of a sound node")
    service.machine.run(f"kill -STOP {pid}")
    wait(lambda: service.show("NRestarts") == "1" and service.show("SubState") == "running",
         "systemd replaces the stopped process")
    check("Failed with result 'watchdog'" in service.machine.journal(), "it was not the watchdog")


def crash(service, load):
    pid = service.show("MainPID")
    load.run(5, lambda: service.machine.run(f"kill -KILL {pid}"))
    wait(lambda: service.show("MainPID") != pid and service.show("SubState") == "running",
         "systemd replaces the killed process")


def limits(service, _):
    equal(service.metric("process_max_fds"), 1048576, "LimitNOFILE")
    service.machine.follow("MemoryMax=1G")
    equal(service.metric("skald_queue_memory_limit_bytes"), 1 << 28, "a quarter of MemoryMax")


def reload(service, _):
    service.configure("watch_files = false\n")
    service.restart()
    service.configure('watch_files = false\n[[queue]]\nname = "reloaded"\nfilter = "r"\n')
    service.machine.follow("systemctl reload skald")
    wait(lambda: "reloaded" in service.ctl("queues"), "the new queue exists")


def bad_configuration(service, _):
    machine, pid = service.machine, service.show("MainPID")
    service.configure("no_such_key = 1\n")
    check(not machine.attempt("systemctl reload skald")[0], "the reload succeeds")
    equal(service.show("MainPID"), pid, "the process after a failed reload")
    wait(lambda: "no_such_key" in machine.run("journalctl -u skald"), "the log names the key")
    check(not machine.attempt("systemctl restart skald")[0], "the start succeeds")
    equal([service.show(name) for name in ("SubState", "ExecMainStatus", "NRestarts")],
          ["failed", "1", "0"], "the unit after a refused start")
    service.configure()
    service.restart()


def logrotate(service, _):
    machine, log = service.machine, "/var/log/skald/skald.log"
    service.configure(f'[log]\nfile = "{log}"\n')
    service.restart()
    machine.run(f"logrotate --force /etc/logrotate.d/skald; grep 'listens on' {log}.1")
    wait(lambda: machine.run(f"cat {log}"), "the node writes to the new file")
    check("reload:" not in machine.run(f"cat {log}"), "the rotation reloads the configuration")
    service.configure()
    service.restart()


def restore(service, _):
    service.machine.run("cd /var/backups; skald ctl backup skald.backup; chown skald skald.backup")
    service.machine.follow("runuser")


def purge(machine):
    machine.run("dpkg --remove skald; test -d /var/lib/skald/log")
    check(not machine.attempt("systemctl is-active skald")[0], "it runs without its package")
    machine.run("dpkg --purge skald; test ! -e /var/lib/skald")


def test(options):
    with Machine("package") as machine:
        run_cases(machine, options)


def run_cases(machine, options):
    service = Service(machine, options.program)
    machine.boot()
    machine.run("dpkg -i /mnt/old/*.deb; systemctl is-active skald")
    print("ok installed", machine.run("skald --version"))
    service.configure()
    service.restart()
    load = Load(service)
    for case in (upgrade, watchdog, crash, limits, reload, bad_configuration, logrotate, restore,
                 sandbox.features, sandbox.rebuild):
        case(service, load)
        equal(load.lost(), {}, f"lost in {case.__name__}")
        print(f"ok {case.__name__}, with all of {sum(load.acknowledged().values())} operations")
    purge(machine)
    equal(re.findall(r"skald.service: Failed with result '(.*)'", machine.journal()),
          ["watchdog", "signal", "exit-code"], "all failures of the unit")
