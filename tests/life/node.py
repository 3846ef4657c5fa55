"""One machine of the life run: its power, disk, network and processes."""
import contextlib
import errno
import fcntl
import itertools
import os
import re
import shlex
import shutil
import signal
import struct
import subprocess
from pathlib import Path

import freezer
import machines
from machines import check, eventually, run

EXT4_IOC_SHUTDOWN, EXT4_GOING_FLAGS_NOLOGFLUSH = 0x8004587D, 2


def read(path):
    """Returns an empty text if the file is gone, as those of processes often are."""
    try:
        return path.read_text(errors="replace")
    except OSError:
        return ""


def send(processes, number):
    for process in processes:
        with contextlib.suppress(FileNotFoundError, ProcessLookupError), opened(process) as descriptor:
            signal.pidfd_send_signal(descriptor, number)


@contextlib.contextmanager
def opened(folder):
    descriptor = os.open(folder, os.O_DIRECTORY)
    try:
        yield descriptor
    finally:
        os.close(descriptor)


class Node(machines.Machine):
    """A process is given as its folder in the machine's /proc."""
    boots = itertools.count(1)

    def __init__(self, number, folder, build, logs):
        self.number, self.name, self.address = number, f"n{number}", f"10.0.0.{number}"
        self.folder, self.build, self.log = folder, build, logs / f"{self.name}.log"
        self.disk = f"{folder}/disks/{self.name}"
        # The id of its node, as of the last check.
        self.id = None
        self.is_on = False
        # Whether it was off or cut off from all others since the last check.
        self.was_silent = False
        # None unless swarmd is meant to run.
        self.swarmd = None

    def path(self, inside):
        check(self.is_on, f"{self.name} is off")
        return Path(f"/proc/{self.pid}/root{inside}")

    def finish(self, command, *more, **options):
        """While the machine boots, it still sees the folders of the real machine. So only the question for
        its name, which the boot waits for, may enter it then."""
        check(self.is_on or command == "hostname", f"{self.name} is off")
        return super().finish(command, *more, **options)

    def boot(self):
        self.group = f"{os.path.basename(self.folder)}-{next(self.boots)}"
        init = [machines.HERE + "/own-groups", self.group, Path(__file__).with_name("init")]
        super().__init__(self.name, self.address, [*init, self.name, self.disk], self.log)
        self.is_on = True
        self.type(f"ip route add default via {machines.BRIDGE} && echo 'version: 3' > /run/swarmd.yaml")

    def power_off(self):
        self.is_on, self.swarmd, self.was_silent = False, None, True
        self.end()
        eventually(f"the disk of {self.name} is released", lambda: not run("losetup", "-j", self.disk))

    def cut_power(self):
        """The machine falls silent, and its disk loses all that was not synced."""
        self.check_running()
        run("ip", "link", "set", self.name, "down")
        with self.open_disk() as disk:
            fcntl.ioctl(disk, EXT4_IOC_SHUTDOWN, struct.pack("I", EXT4_GOING_FLAGS_NOLOGFLUSH))
        self.power_off()

    def shut_down(self):
        if self.swarmd:
            self.stop(signal.SIGPWR)
        self.power_off()

    def start(self, *flags, days_ahead=0):
        libraries = ["slow_sync", "shifted_clock"] if days_ahead else ["slow_sync"]
        words = ["LD_PRELOAD=" + ":".join(f"{self.build}/tests/lib{name}.so" for name in libraries),
                 "SWARM_TEST_SYNC_DELAY=/run/sync-delay", f"SWARM_TEST_CLOCK_SHIFT={days_ahead * 86400}",
                 self.build + "/bin/swarmd", "--config", "/run/swarmd.yaml", *flags]
        pid = self.path("/run/started")
        pid.unlink(missing_ok=True)
        self.log_at_start = len(read(self.log))
        self.path("/run/commands").write_text(f"echo $$ > /run/started; exec env {shlex.join(words)}\n")
        eventually(f"swarmd starts on {self.name}", lambda: read(pid))
        self.swarmd = self.path("/proc/" + read(pid).strip())

    def has_logged(self, text):
        """Since the last start of swarmd."""
        return text in read(self.log)[self.log_at_start:]

    def check_running(self):
        """Also before a fault, after which the next start would hide a crash."""
        check(not self.swarmd or self.swarmd.exists(), f"swarmd of {self.name} has ended by itself")

    def stop(self, number=signal.SIGTERM, may_have_ended=False):
        if not may_have_ended:
            self.check_running()
        if self.swarmd:
            send([self.swarmd], number)
            send([self.swarmd], signal.SIGCONT)
            eventually(f"swarmd of {self.name} ends on {number.name}", lambda: not self.swarmd.exists())
            self.swarmd = None

    def command(self, *words):
        socket = f"/proc/{self.pid}/root/run/swarmd.sock"
        return [self.build + "/bin/swarmctl", "--socket", socket, "--timeout", "30s", *words]

    def attempt(self, *words):
        return subprocess.run(self.command(*words), stdin=subprocess.DEVNULL, capture_output=True, text=True,
                              timeout=300)

    def swarmctl(self, *words):
        done = self.attempt(*words)
        check(done.returncode == 0, f"{self.name}# swarmctl {shlex.join(words)}\n{done.stdout}{done.stderr}")
        return done.stdout

    def processes(self, prefix=""):
        return [each for each in self.path("/proc").iterdir()
                if each.name.isdigit() and (not prefix or read(each / "comm").startswith(prefix))]

    def containers(self, service=r"\w+"):
        """Returns the task's id by the first process of each container."""
        return {process: task for process in self.processes()
                for task in re.findall(rf"TASK={service}/(\w+)", read(process / "environ"))
                if re.search(r"^NSpid:\s+\d+\s+1$", read(process / "status"), re.MULTILINE)}

    def drop_from(self, senders, match=""):
        addresses = ", ".join(sender.address for sender in senders)
        self.type("nft -f -", typed="table ip lost { chain in { type filter hook prerouting priority -400\n"
                  f"iif eth0 ip saddr {{ {addresses} }} {match} drop\n}}\n}}\n")

    def drop_nothing(self):
        self.type("nft 'add table ip lost; delete table ip lost'")

    def format_disk(self):
        with open(self.disk, "wb") as image:
            image.truncate(1 << 30)
        run("mkfs.ext4", "-q", "-m0", "-b4096", "-N16384", self.disk)

    @contextlib.contextmanager
    def open_disk(self):
        """Each fault of a disk goes through this check, so that it cannot hit a disk of the real machine."""
        with opened(self.path("/var/lib")) as disk:
            device = os.fstat(disk).st_dev
            image = read(Path(f"/sys/dev/block/{os.major(device)}:{os.minor(device)}/loop/backing_file"))
            check(image.strip() == self.disk, f"/var/lib of {self.name} is not on {self.disk}")
            yield disk

    @contextlib.contextmanager
    def frozen_disk(self):
        with self.open_disk() as disk, freezer.frozen(self.folder, disk):
            yield

    def delay_syncs(self, milliseconds):
        self.path("/run/sync-delay").write_text(str(milliseconds))

    def fill_disk(self, sizes):
        """Adds files of each size until no more fit. Empty files use up the inodes."""
        filler = self.path("/var/lib/filler")
        with self.open_disk():
            for size in sizes:
                try:
                    filler.mkdir(exist_ok=True)
                    for count in itertools.count():
                        with open(f"{filler}/{size}-{count}", "ab", buffering=0) as file:
                            if size:
                                os.posix_fallocate(file.fileno(), 0, size)
                except OSError as error:
                    if error.errno != errno.ENOSPC:
                        raise

    def free_disk(self):
        if self.path("/var/lib/filler").exists():
            shutil.rmtree(self.path("/var/lib/filler"))
            self.type("sync --file-system /var/lib")
