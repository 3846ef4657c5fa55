"""A manager and two workers, on machines of the fault run."""
import contextlib
import os
from pathlib import Path

from cluster import FAILURES, Cluster, retry
from machines import check, eventually
from node import read
from project import FOLDERS
from rows import spans_of

# The disk without what is mounted on it.
BARE_DISK = "/run/disk"
VOLUMES = {"oci": "/var/lib/swarmd/executor-oci/volumes", "docker": "/var/lib/docker/volumes",
           "process": "/var/lib/swarmd/executor-process/volumes"}
# It keeps all its files on the machine's own disk and in its /run.
ENGINE = """echo '{"deprecated-key-path": "/run/key"}' > /run/docker.json
echo 'exec dockerd --config-file /run/docker.json --iptables=false' > /run/commands"""
SETTLE_SECONDS = 30
# A second writer shows only once both have written a few rows.
LEAST_ROWS = 3


def is_settled(service, tasks, writing):
    """Whether each replica writes, or one of them cannot start."""
    own = [task for task in tasks if task["ServiceID"] == service["ID"]]
    wanted = [task for task in own if task["DesiredState"] in ("ready", "running")]
    if any(task["Status"].get("Err") for task in wanted):
        return True
    variables = service["Spec"]["TaskTemplate"]["ContainerSpec"]["Env"]
    return len(wanted) == service["Spec"]["Mode"]["Replicated"]["Replicas"] and all(
        task["ID"] in writing and task["Spec"]["ContainerSpec"]["Env"] == variables for task in wanted)


class DataCluster(Cluster):
    def __init__(self, folder, build, logs, executor="oci"):
        super().__init__(folder, build, logs)
        self.executor = executor
        self.nodes, self.managers, self.restricted = self.nodes[:3], self.nodes[:1], []

    def node(self, name):
        return next(node for node in self.nodes if node.name == name)

    def revive(self, nodes, with_disk=True):
        for node in nodes:
            node.boot()
            node.type(f"mkdir -p {BARE_DISK} {FOLDERS} && mount --bind --make-private /var/lib {BARE_DISK}")
            for folder in [] if with_disk else (VOLUMES[self.executor], FOLDERS):
                node.type(f"[ ! -d {folder} ] || mount --bind $(mktemp -d /var/lib/empty.XXXX) {folder}")
            if self.executor != "oci":
                node.type(f"echo 'plugins: {{executor: [{{use: {self.executor}}}]}}' >> /run/swarmd.yaml")
            if self.executor == "docker":
                node.type(ENGINE)
                eventually("the engine listens", node.path("/run/docker.sock").exists)
            node.start()

    def reboot(self, name, with_disk):
        self.node(name).shut_down()
        self.revive([self.node(name)], with_disk)

    def restore(self, backup):
        self.manager().stop()
        self.manager().start("--restore", backup)

    def files(self):
        found = {}
        for node in self.nodes:
            disk = node.path(BARE_DISK)
            for folder, _, names in os.walk(disk):
                # Such a folder is being deleted, or is not complete yet.
                if "rows" in names and "/.swarm-tmp-" not in folder:
                    place = f"{node.name}:/var/lib/{os.path.relpath(folder, disk)}"
                    found[place] = spans_of(read(Path(folder, "rows")))
        return found

    def row_counts(self):
        counts = {}
        for spans in self.files().values():
            for writer, span in spans.items():
                counts[writer.task] = max(span.count, counts.get(writer.task, 0))
        return counts

    def await_nodes(self):
        def attempt():
            states = [node["Status"]["State"] for node in self.get("/nodes")]
            check(states == ["ready"] * len(self.nodes), f"the nodes are {states}")
        retry(attempt)

    def settle(self):
        """Returns whether the cluster has come to rest. Its answers only tell when to look at the disks."""
        for node in self.nodes:
            node.check_running()
        self.await_nodes()
        before = self.row_counts()

        def is_at_rest():
            writing = {task for task, count in self.row_counts().items()
                       if count >= before.get(task, 0) + LEAST_ROWS}
            services, tasks = self.get("/services"), self.get("/tasks")
            known = {service["ID"] for service in services}
            return all(is_settled(service, tasks, writing) for service in services) and all(
                task["DesiredState"] == "running" and task["ServiceID"] in known and task["ID"] in writing
                for task in tasks if task["Status"]["State"] == "running")

        with contextlib.suppress(*FAILURES):
            eventually("the cluster comes to rest", is_at_rest, SETTLE_SECONDS, pause=0.3)
            return True
        return False
