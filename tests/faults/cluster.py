"""Three managers and a worker, and an operator who repeats a command until it succeeds."""
import contextlib
import http.client
import json
import os
import re
import socket
import subprocess
import time

from machines import check, skip
from node import Node

# Seconds. Only a run that fails waits this long.
TIMEOUT = 180
FAILURES = (RuntimeError, OSError, http.client.HTTPException)
SOAK_RUNS = 5


def seeds(runs=1):
    if "SWARM_SEED" in os.environ:
        return [int(os.environ["SWARM_SEED"])]
    usual = SOAK_RUNS if "SWARM_SOAK" in os.environ else runs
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
    def __init__(self, folder, build, logs):
        *self.nodes, self.spare = (Node(number, folder, build, logs) for number in range(1, 6))
        self.managers = self.nodes[:3]
        # These listen on one interface, and the others everywhere.
        self.restricted = self.nodes[1:3]
        # The operator does not ask this node.
        self.avoided = None

    def found(self):
        for node in self.nodes:
            node.format_disk()
        self.revive(self.nodes)
        self.must("init", at=self.nodes[0], done="already part")
        for node in self.nodes[1:]:
            self.join(node)

    def join(self, node):
        through = next(manager for manager in self.managers if manager is not node)
        tokens = retry(lambda: self.get("/swarm", through))["JoinTokens"]
        token = tokens["Manager" if node in self.managers else "Worker"]
        flags = "--listen-addr eth0 --advertise-addr eth0" if node in self.restricted else ""
        self.must(f"join {through.address} {token} {flags}", at=node, done="already part")

    def rejoin(self, node):
        self.must("leave --force", at=node, done="not part")
        with self.avoiding(node):
            self.must(f"node remove --force {node.name}", done="not found")
        self.join(node)

    def revive(self, nodes):
        """Starts the machines and the swarmds that the run has stopped."""
        for node in nodes:
            if not node.is_on:
                node.boot()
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
