"""One to four machines, and an operator who repeats a command until it succeeds."""
import contextlib
import http.client
import json
import os
import re
import socket
import subprocess
import time

from machines import check, eventually, skip
from node import Node
from project import FOLDERS

# Seconds. Only a run that fails waits this long.
TIMEOUT = 180
FAILURES = (RuntimeError, OSError, http.client.HTTPException)
SOAK_RUNS = 5
# The disk without what is mounted on it.
BARE_DISK = "/run/disk"
VOLUMES = {"oci": "/var/lib/swarmd/executor-oci/volumes", "docker": "/var/lib/docker/volumes",
           "process": "/var/lib/swarmd/executor-process/volumes"}
# It keeps all its files on the machine's own disk and in its /run.
ENGINE = """echo '{"deprecated-key-path": "/run/key"}' > /run/docker.json
echo 'exec dockerd --config-file /run/docker.json --iptables=false' > /run/commands"""


def seeds():
    if "SWARM_SEED" in os.environ:
        return [int(os.environ["SWARM_SEED"])]
    usual = SOAK_RUNS if "SWARM_SOAK" in os.environ else 1
    return range(1, 1 + int(os.environ.get("SWARM_RUNS", usual)))


def need_loop_device():
    if subprocess.run(["losetup", "--find"], capture_output=True).returncode:
        skip("this machine has no free loop device")


def retry(attempt):
    """Returns the result of the first attempt that raises no failure."""
    begin = time.monotonic()
    while True:
        try:
            return attempt()
        except FAILURES:
            waited = time.monotonic() - begin
            if waited > TIMEOUT:
                raise
            time.sleep(0.5 + waited / 20)


class Cluster:
    """`roles` has an m for each manager and a w for each worker."""

    def __init__(self, folder, build, logs, roles, executor="oci"):
        self.folder, self.roles, self.executor = folder, roles, executor
        *self.nodes, self.spare = (Node(number, folder, build, logs) for number in range(1, len(roles) + 2))
        self.managers = self.nodes[:roles.count("m")]
        # These listen on one interface, and the others everywhere.
        self.restricted = self.nodes[1:-1]
        # The operator does not ask this node.
        self.avoided = None

    def found(self):
        for node in self.nodes:
            node.format_disk()
        self.revive(self.nodes)
        self.must("init", at=self.nodes[0], done="already part")
        for node in self.nodes[1:]:
            self.join(node)
        self.await_nodes()

    def await_nodes(self):
        def attempt():
            states = [node["Status"]["State"] for node in self.get("/nodes")]
            check(states == ["ready"] * len(self.nodes), f"the nodes are {states}")
        retry(attempt)

    def join(self, node):
        through = next(manager for manager in self.managers if manager is not node)
        tokens = retry(lambda: self.get("/swarm", through))["JoinTokens"]
        token = tokens["Manager" if node in self.managers else "Worker"]
        flags = "--listen-addr eth0 --advertise-addr eth0" if node in self.restricted else ""
        self.must(f"join {through.address} {token} {flags}", at=node, done="already part")

    def remove(self, node):
        self.must("leave --force", at=node, done="not part")
        with self.avoiding(node):
            self.must(f"node remove --force {node.name}", done="not found|must be demoted")
            # A manager that could not tell the others of its leaving is still a member of their group.
            if node in self.managers:
                self.must(f"node demote {node.name}", done="not found|already")
                self.must(f"node remove --force {node.name}", done="not found")

    def boot(self, node, with_disk=True):
        node.boot()
        node.type(f"mkdir -p {BARE_DISK} {FOLDERS} && mount --bind --make-private /var/lib {BARE_DISK}")
        for folder in [] if with_disk else (VOLUMES[self.executor], FOLDERS):
            node.type(f"[ ! -d {folder} ] || mount --bind $(mktemp -d /var/lib/empty.XXXX) {folder}")
        if self.executor != "oci":
            node.type(f"echo 'plugins: {{executor: [{{use: {self.executor}}}]}}' >> /run/swarmd.yaml")
        if self.executor == "docker":
            node.type(ENGINE)
            eventually("the engine listens", node.path("/run/docker.sock").exists)

    def revive(self, nodes):
        """Starts the machines and the swarmds that the run has stopped."""
        for node in nodes:
            if not node.is_on:
                self.boot(node)
            node.free_disk()
            if not node.swarmd:
                node.start()

    def close(self):
        for node in [*self.nodes, self.spare]:
            if node.is_on:
                node.power_off()

    @contextlib.contextmanager
    def avoiding(self, node):
        self.avoided = node
        yield
        self.avoided = None

    def node(self, name):
        return next(node for node in self.nodes if node.name == name)

    def others(self, node):
        return [other for other in self.nodes if other is not node]

    def manager(self):
        return next(node for node in self.managers if node is not self.avoided)

    def worker(self):
        return next(node for node in self.nodes if node not in self.managers)

    def leader(self):
        def find():
            for node in self.managers:
                if self.get("/nodes/" + node.name).get("ManagerStatus", {}).get("Leader"):
                    return node
            raise RuntimeError("no manager leads")
        return retry(find)

    def must(self, command, at=None, done=None):
        """`done` matches the error which shows that an attempt without an answer has taken effect."""
        def attempt():
            try:
                (at or self.manager()).swarmctl(*command.split())
            except RuntimeError as error:
                if not done or not re.search(done, str(error)):
                    raise
        retry(attempt)

    def attempt(self, *words):
        """Runs a command once. It may be refused, or a fault may end it."""
        return self.manager().attempt(*words)

    def conditions(self, node):
        labels = self.get("/nodes/" + node.name)["Description"]["Engine"].get("Labels") or {}
        return {name.removeprefix("swarm.condition."): text for name, text in labels.items()
                if name.startswith("swarm.condition.")}

    def get(self, path, at=None):
        """Asks Docker's API, which needs no process for each question."""
        node = at or self.manager()
        with contextlib.closing(http.client.HTTPConnection("localhost")) as connection:
            connection.sock = socket.socket(socket.AF_UNIX)
            connection.sock.settimeout(15)
            connection.sock.connect(str(node.path("/run/swarmd-docker.sock")))
            connection.request("GET", path)
            answer = connection.getresponse()
            body = json.load(answer)
        check(answer.status == 200, f"{path} at {node.name}: {body}")
        return body
