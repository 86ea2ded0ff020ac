"""Power cuts under load. After each, the node must start by itself and have all that it has
acknowledged."""
import collections
import multiprocessing.pool
import random
import re
import time

from tools.testbed import elapse, equal, until

from .disk import make_disk
from .load import Load
from .machine import PATIENCE, Machine
from .service import Service, wait

FILE_SYSTEMS = ("ext4", "xfs")


def install(machine, options):
    service = Service(machine, options.program)
    machine.boot()
    machine.run("dpkg -i /mnt/build/*.deb; systemctl stop skald")
    service.configure()
    machine.run("sync")
    return service


def boot(service):
    """Returns the seconds that the node has taken from its first log line until it served."""
    boot_until_recovery(service.machine)
    began = time.monotonic()
    service.wait_until_it_serves()
    return time.monotonic() - began


def boot_until_recovery(machine):
    machine.boot()
    until(lambda: " skald[" in machine.journal(), "the node's first log line", PATIENCE)


def boot_with_new_disk(service, file_system):
    service.machine.cut_power()
    service.machine.data = service.machine.system.with_suffix(".data")
    make_disk(service.machine.data, file_system)
    seconds = boot(service)
    equal(service.machine.run("findmnt -no FSTYPE /var/lib/skald"), file_system, "the data's disk")
    return seconds


def files_of(machine):
    return set(machine.run("cd /var/lib/skald; find log stores -ignore_readdir_race").split())


def work_between(before, after):
    """Counts the files that show flushes, compactions and the collection of the log."""
    kinds = {"tables of stores": r"(?!log/).*\.ldb", "tables of the log": r"log/.*\.ldb",
             "blob files": r".*blob.*"}
    return {f"{kind} {change}": sum(bool(re.fullmatch(pattern, file)) for file in files)
            for kind, pattern in kinds.items()
            for change, files in (("made", after - before), ("deleted", before - after))}


def cuts_on(service, file_system, cuts, rng):
    machine, work, in_recovery = service.machine, collections.Counter(), 0
    recovery_seconds = boot_with_new_disk(service, file_system)
    load = Load(service)

    def count_work():
        nonlocal files
        before, files = files, files_of(machine)
        work.update(work_between(before, files))
        return all(work.values())

    def cut_power():
        wait(lambda: count_work() or cut < cuts, "each kind of file is made and deleted under load")
        elapse(rng.random())  # the cut must not depend on when the shell gets the CPU
        machine.cut_power()

    for cut in range(1, cuts + 1):
        files = files_of(machine)
        load.run(rng.randint(5, 50), cut_power, consume=rng.random() < 0.5 or cut == cuts)
        if cut % 3 == 2:
            boot_until_recovery(machine)
            elapse(rng.uniform(0, recovery_seconds))
            machine.cut_power()
            in_recovery += "listens on" not in machine.journal()
        recovery_seconds = boot(service)
        equal(load.lost(), {}, f"lost in cut {cut} on {file_system}")
        service.check_sound()
        equal(service.show("NRestarts"), "0", "restarts by systemd")
        print(f"ok {file_system}, cut {cut}: recovered in {recovery_seconds:.1f} s, with all of "
              f"{sum(load.acknowledged().values())} operations")
    print(f"{file_system}: {cuts} cuts under load, and {in_recovery} during recovery\n"
          f"  acknowledged: {load.acknowledged()}\n  under load, at least: {dict(work)}")


def test(options):
    """Each file system has a machine, and they run at the same time."""
    def run(index):
        with Machine(f"power-{FILE_SYSTEMS[index]}") as machine:
            cuts = len(range(index, options.cuts, len(FILE_SYSTEMS)))
            cuts_on(install(machine, options), FILE_SYSTEMS[index], cuts,
                    random.Random(options.seed + index))
    print(f"seed {options.seed}")
    with multiprocessing.pool.ThreadPool(len(FILE_SYSTEMS)) as pool:
        list(pool.imap_unordered(run, range(len(FILE_SYSTEMS))))  # ends at the first failure


def control(options):
    """Without syncs, every flow must notice a loss. Otherwise `test` would prove nothing."""
    with Machine("control") as machine:
        service = install(machine, options)
        service.override("Environment=LD_PRELOAD=libeatmydata.so")
        machine.run("sync")
        boot_with_new_disk(service, "ext4")
        load = Load(service)
        # If the kernel wrote a part back by itself, the node might refuse its files as damaged.
        machine.run("""mount -o remount,commit=600,noauto_da_alloc /var/lib/skald
            echo 0 >/proc/sys/vm/dirty_writeback_centisecs; sync""")
        load.run(5, machine.cut_power)
        boot(service)
        lost = load.lost()
        print(f"acknowledged without syncs: {load.acknowledged()}\nlost: {lost}")
        equal(list(lost), list(load.acknowledged()), "the flows that notice a loss")
