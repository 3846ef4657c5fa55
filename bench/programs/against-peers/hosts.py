"""The network and the processes of one trial, inside its namespaces."""
import contextlib
import os
import subprocess
import time
from pathlib import Path
from typing import Callable

from client import CallFailed

ROOT = Path(__file__).resolve().parents[3]
IMAGE = "sleeper:1"
COMMAND = ["/bin/sleep", "3600"]
INTERFACE = "bench"


def run(*words: object) -> str:
    return subprocess.run([str(word) for word in words], check=True, stdin=subprocess.DEVNULL,
                          stdout=subprocess.PIPE, text=True).stdout.strip()


def wait_until(condition: Callable[[], object], starting: bool = False) -> None:
    """Asks less often as time passes, because the questions take processor time from the server. Calls may
    fail while it is `starting`. The trial's time limit ends the wait."""
    begun = time.monotonic()
    while True:
        try:
            if condition():
                return
        except (OSError, CallFailed):
            if not starting:
                raise
        time.sleep(0.01 + (time.monotonic() - begun) / 50)


def wait_for_quiet() -> None:
    """Waits up to two seconds for the work that follows a start, or the end of the last trial."""
    def ticks() -> tuple[int, int]:
        counts = [int(word) for word in Path("/proc/stat").read_text().split()[1:9]]
        return counts[3], sum(counts)

    for _ in range(10):
        idle, total = ticks()
        time.sleep(0.2)
        idle_now, total_now = ticks()
        if idle_now - idle >= 0.85 * (total_now - total):
            return


def process_files(name: str) -> list[str]:
    """Reads a file in /proc for each of the trial's processes, without this one, init and the containers."""
    texts = []
    for folder in Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            if int(folder.name) > os.getpid() and (folder / "ns/pid").samefile("/proc/self/ns/pid"):
                texts.append((folder / name).read_text())
    return texts


def process_count(name: str) -> int:
    """Also counts those in containers."""
    count = 0
    for file in Path("/proc").glob("[0-9]*/comm"):
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            count += file.read_text().strip() == name
    return count


def megabytes(field: str) -> float:
    """Sums a field of smaps_rollup."""
    lines = "".join(process_files("smaps_rollup")).splitlines()
    return sum(int(line.split()[1]) for line in lines if line.startswith(field + ":")) * 1024 / 1e6


def processor_seconds() -> float:
    """With the children that have ended, such as health checks."""
    ticks = [word for text in process_files("stat") for word in text.rpartition(")")[2].split()[11:15]]
    return sum(map(int, ticks)) / os.sysconf("SC_CLK_TCK")


class Host:
    """A network namespace on the trial's bridge, and a folder. It has no route beyond the bridge."""

    def __init__(self, work: Path, number: int) -> None:
        self.name, self.address = f"host{number}", f"10.212.0.{number}"
        self.folder, self.cgroup, self.image = work / self.name, work.name, work / "image.tar"
        # The beginning of a command that is to run within the host's limit of memory.
        self.limiter: list[object] = []
        self.folder.mkdir()
        run("ip", "netns", "add", self.name)
        run("ip", "link", "add", self.name, "up", "master", INTERFACE, "type", "veth",
            "peer", "name", INTERFACE, "netns", self.name)
        run("ip", "-n", self.name, "address", "add", self.address + "/24", "dev", INTERFACE)
        for interface in ("lo", INTERFACE):
            run("ip", "-n", self.name, "link", "set", interface, "up")

    def cut_off(self) -> None:
        """To all others this is a machine that has lost its power: no connection is closed."""
        run("ip", "link", "set", self.name, "nomaster")

    def reconnect(self) -> None:
        run("ip", "link", "set", self.name, "master", INTERFACE)

    def start(self, log: str, *words: object) -> subprocess.Popen[bytes]:
        # `ip netns exec` would hide /sys/fs/cgroup.
        with (self.folder / f"{log}.log").open("w") as output:
            return subprocess.Popen(["nsenter", f"--net=/run/netns/{self.name}", *map(str, words)],
                                    stdin=subprocess.DEVNULL, stdout=output, stderr=output)


class Hosts:
    """Prepares the trial's namespaces, and makes its hosts."""

    def __init__(self, work: Path) -> None:
        self.work, self._count = work, 0
        # No contender may find the machine's engine or its name servers.
        run("mount", "-t", "tmpfs", "tmpfs", "/run")
        if os.path.exists("/etc/resolv.conf"):
            (work / "resolv.conf").write_text("nameserver 127.0.0.1\n")
            run("mount", "--bind", work / "resolv.conf", "/etc/resolv.conf")
        # crun refuses to work beside a second version of control groups that has a controller.
        # It still makes folders there, which must not stay on the machine.
        if os.path.ismount("/sys/fs/cgroup/unified"):
            run("umount", "/sys/fs/cgroup/unified")
            run("mount", "-t", "tmpfs", "tmpfs", "/sys/fs/cgroup/unified")
        run("ip", "link", "set", "lo", "up")
        run("ip", "link", "add", INTERFACE, "up", "type", "bridge")
        run("ip", "address", "add", "10.212.0.254/24", "dev", INTERFACE)

    def add(self) -> Host:
        self._count += 1
        return Host(self.work, self._count)
