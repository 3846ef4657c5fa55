"""Real nodes with the defaults of a new installation, each on a host that is a network namespace.

The test runs in namespaces of its own, so it has no way out, and all that it starts ends with it.
Node N has the address 10.77.0.N, and the test has HUB.
"""
import contextlib
import os
import re
import shlex
import shutil
import signal
import subprocess
import sys
import tempfile
import time
import unittest
from pathlib import Path

BIN = Path(os.environ["SWARM_BUILD_DIR"]) / "bin"
HUB = "10.77.0.254"


def until(condition, limit=120):
    end = time.monotonic() + limit
    while not (result := condition()):
        assert time.monotonic() < end, "waited in vain"
        time.sleep(0.2)
    return result


def shell(script):
    subprocess.run(["sh", "-ec", script], check=True)


def kill(pids):
    for pid in pids:
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, signal.SIGKILL)


def remove_cgroups(prefix):
    """Returns whether all are gone. Unlike find, os.walk passes over those that other suites remove."""
    own = [path for path, _, _ in os.walk("/sys/fs/cgroup", topdown=False) if f"/{prefix}" in path]
    return not own or subprocess.run(["rmdir", *own]).returncode == 0


class NamespaceCluster(unittest.TestCase):
    """A script runs one test of this kind. The first three nodes are managers."""

    def executor_of(self, number):
        return f"use: oci, cgroup_parent: {self.home.name}-{number}, runtime_dir: /run/oci{number}"

    def start(self, number, name, *command):
        """It ends with the namespace."""
        with open(self.home / f"{name}.log", "a") as log:
            return subprocess.Popen(["nsenter", f"--net=/run/netns/h{number}", *command],
                                    stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def start_node(self, number, *flags):
        name = f"n{number}"
        self.nodes[number] = self.start(
            number, name, BIN / "swarmd", "-c", f"{name}.yaml", "-d", self.home / name, "--hostname", name,
            "--listen-control-api", f"/run/{name}.sock", *flags)
        until(lambda: os.path.exists(f"/run/{name}.sock") or self.nodes[number].poll() is not None)

    def add_host(self, number):
        """Its swarmd is in no cluster."""
        shell(f"""ip netns add h{number}; ip link add v{number} type veth peer name eth0 netns h{number}
                  ip link set v{number} master hub up; ip="ip -n h{number}"; $ip link set lo up
                  $ip addr add 10.77.0.{number}/24 dev eth0; $ip link set eth0 up
                  $ip route add default via {HUB}""")
        Path(f"n{number}.yaml").write_text(
            f"{{version: 3, plugins: {{executor: [{{{self.executor_of(number)}, default: true}}]}}}}")
        self.start_node(number)

    def add_node(self, number):
        self.add_host(number)
        if number == 1:
            return self.ctl("init", at=1)
        command = self.ctl("node", "join-command", "manager" if number <= 3 else "worker", at=1)
        self.ctl(*shlex.split(re.search(r"swarmctl (join .*)", command)[1]), at=number)

    def make_cluster(self, size):
        self.home, self.nodes = Path.cwd(), {}
        # A bridge without its own address may take that of a new port, so the hosts' ARP entries go stale.
        shell(f"""mount -t tmpfs tmpfs /run; ip link set lo up
                  ip link add hub address 02:77:00:00:00:fe type bridge
                  ip addr add {HUB}/24 dev hub; ip link set hub up""")
        for number in range(1, size + 1):
            self.add_node(number)

    def kill_node(self, number):
        self.nodes[number].kill()
        self.nodes[number].wait()
        Path(f"/run/n{number}.sock").unlink(missing_ok=True)

    def cut_power(self, number):
        self.kill_node(number)
        kill(map(int, subprocess.check_output(["ip", "netns", "pids", f"h{number}"]).split()))
        for root in ("pids/", ""):
            for file in Path("/sys/fs/cgroup").glob(f"{root}{self.home.name}-{number}/*/cgroup.procs"):
                kill(map(int, file.read_text().split()))
        shell(f"ip link set v{number} down")

    def restore_power(self, number):
        shell(f"ip link set v{number} up")
        self.start_node(number)

    def words(self, *arguments, at=2):
        return [BIN / "swarmctl", "-s", f"/run/n{at}.sock", *arguments]

    def attempt(self, *arguments, data=b"", at=2):
        return subprocess.run(self.words(*arguments, at=at), input=data, capture_output=True, timeout=180)

    def ctl(self, *arguments, code=0, **more):
        done = self.attempt(*arguments, **more)
        self.assertEqual(done.returncode, code, done.stderr.decode())
        return (done.stderr if code == 255 else done.stdout).decode()


def main(*programs):
    """Runs the tests that the command line names, unless one of the programs is missing."""
    if os.getpid() == 1 and sys.argv[-1] == "--inside":
        # Containers end only once the first process has reaped their orphaned supervisors.
        if (tests := os.fork()) == 0:
            unittest.main(argv=sys.argv[:-1], warnings="ignore")
        while (ended := os.wait())[0] != tests:
            pass
        sys.exit(os.waitstatus_to_exitcode(ended[1]))
    alone = ["unshare", "--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"]
    missing = [program for program in programs if not shutil.which(program)]
    if missing or subprocess.run([*alone, "true"], capture_output=True).returncode != 0:
        print("skipped:", f"{missing[0]} is missing" if missing else "namespaces need root")
        sys.exit(77)
    script = os.path.abspath(sys.argv[0])
    with tempfile.TemporaryDirectory(prefix=Path(script).stem + ".") as folder:
        code = subprocess.run([*alone, script, *sys.argv[1:], "--inside"], cwd=folder).returncode
        for log in sorted(Path(folder).glob("*.log")) if code else []:
            print(f"--- {log.name}", *log.read_text().splitlines()[-15:], sep="\n")
        until(lambda: remove_cgroups(Path(folder).name + "-"))
    sys.exit(code)
