"""The machines on which compose_commands_test.py types its lines, and what can be seen there from outside."""
import collections
import contextlib
import os
import shutil
import subprocess
import time
from pathlib import Path

from compose_life_test import HERE, Host, built, eventually, machines

# Each machine has a /var/lib of its own, so the project has the same path on all.
PROJECT = "/var/lib/shop"
PRELUDE = r"""
set -o pipefail
export HOME=/run/home BUILDAH_ISOLATION=chroot STORAGE_DRIVER=vfs
ctrl_c_after() {
  env --default-signal=INT "${@:2}" > /run/followed &
  while kill -0 $! 2> /dev/null && ! grep -qs "$1" /run/followed; do sleep 0.1; done
  kill -INT $!; wait $!; local code=$?; cat /run/followed; rm /run/followed; return $code
}
"""
Outcome = collections.namedtuple("Outcome", "code stdout stderr state seconds")


def text_of(path):
    with contextlib.suppress(OSError):
        return path.read_text()
    return ""


class Side:
    """Its name is `compose`, the executor `oci` or `docker`, or `grant` for a laptop with its node."""

    def __init__(self, name, number, folder, build):
        self.name, self.known = name, set()
        self.host = self.client = Host(name, "10.0.0.%d" % number, folder, build)
        self.program = "/srv/docker-compose" if name == "compose" else "swarmctl compose"
        # Debian's engine comes without buildx.
        self.variables = {"DOCKER_BUILDKIT": "0"}
        if name == "grant":
            self.client = built.Machine("laptop", "10.0.0.%d" % (number + 10), folder, build)

    def start(self, hub):
        for machine in {self.host, self.client}:
            hub.introduce_to(machine)
            machine.type("mkdir /run/home")
        self.host.start()
        if self.name != "compose":
            self.host.type("swarmctl init; grep %s /var/lib/swarmd/default-executor"
                           % self.name.replace("grant", "oci"))
        if self.name == "grant":
            grant = self.host.type("swarmctl access grant ci --role deployer --stack shop --print")
            self.variables |= {"SWARM_GRANT": grant.strip(),
                               "SWARM_SOCKET": "tcp://%s:4242" % self.host.address}

    def check_out(self):
        project = Path(self.client.folder, "lib/shop")
        shutil.rmtree(project, ignore_errors=True)
        shutil.copytree(HERE / "commands", project)
        (project / ".env").write_text("GREETING=hello\n")

    def type(self, line):
        begin = time.monotonic()
        try:
            done = self.client.finish("%s cd %s; %s" % (PRELUDE, PROJECT, line.replace(
                "docker compose", self.program)), **self.variables)
        except subprocess.TimeoutExpired:
            raise RuntimeError("%s: this line does not end: %s" % (self.name, line)) from None
        seconds = time.monotonic() - begin
        return Outcome(done.returncode, done.stdout, done.stderr, self.state(), seconds)

    def containers(self):
        """Returns the folders in /proc of the first processes of all containers."""
        processes = Path("/proc", self.host.pid, "root/proc").glob("[0-9]*")
        return [path for path in processes if "\t1\nNSpgid" in text_of(path / "status") and path.name != "1"]

    def servers(self):
        """Returns {folder in /proc: variables}. The command has returned, so no other server is awaited."""
        present = self.containers()
        # A runtime reports the start just before it executes the program.
        eventually("the programs begin", lambda: not any(
            text_of(path / "comm").startswith(("runc", "crun")) for path in present))
        found = {path: dict(pair.partition("=")[::2] for pair in text_of(path / "environ").split("\0"))
                 for path in present}
        found = {path: variables for path, variables in found.items() if "SERVICE" in variables}
        eventually("the servers are ready", lambda: all(
            os.path.exists(path / "root/dev/shm/ready") or not text_of(path / "environ") for path in found))
        return found

    def state(self):
        """Asks neither Compose nor swarmctl, but the kernel, the disk and the site."""
        servers, state = self.servers(), collections.defaultdict(list)
        for path, variables in servers.items():
            eventually("the signals are handled", lambda: "State:\tR" not in text_of(path / "status"))
            state["processes of " + variables["SERVICE"]].append(" ".join([
                "kept" if path in self.known else "new", *text_of(path / "root/version").split(),
                *text_of(path / "root/dev/shm/signals").split()]))
        self.known = set(servers)
        rows = machines.output("find", self.host.folder + "/lib", "-path", "*shop_data*", "-name", "rows")
        return {**{what: sorted(value) for what, value in state.items()},
                "the site": machines.page("http://%s:8080" % self.host.address),
                "the volume": [text_of(Path(path)) for path in rows.splitlines()]}
