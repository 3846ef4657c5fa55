"""The user of the project. The product may refuse any command, since a refusal loses no data."""
import collections
import contextlib
import re
import shlex
import subprocess
import textwrap
from pathlib import Path

import disks
from cluster import FAILURES, VOLUMES, retry
from image_archives import image_archive
from project import FOLDERS, IMAGE_VOLUME, IMAGE_WITH_VOLUME, PLAIN_IMAGE, SCRIPT, Project

# Fewer than the cluster keeps, because one deployment by Docker's client can make several releases.
KEPT_RELEASES = 3


class User:
    """`folder` is the laptop."""

    def __init__(self, cluster, model, folder, verbose):
        self.cluster, self.model, self.folder, self.verbose = cluster, model, folder, verbose
        self.program = cluster.manager().build + "/bin/swarmctl"
        self.project = Project(cluster.executor)
        self.checkouts, self.backup, self.plan, self.has_deployed = 1, None, None, False
        # The services that the hints of the last command name.
        self.to_remove = set()
        # For each stack, the volumes of its last releases.
        self.releases = collections.defaultdict(lambda: collections.deque(maxlen=KEPT_RELEASES))

    def set_up(self):
        self.cluster.found()
        archive = Path(self.folder, "image.tar")
        for name, volumes in (PLAIN_IMAGE, {}), (IMAGE_WITH_VOLUME, {IMAGE_VOLUME: {}}):
            settings = {"Cmd": ["/busybox", "sh", "-c", SCRIPT], "Volumes": volumes}
            archive.write_bytes(image_archive(name, settings))
            self.cluster.must(f"image load {archive}")
        self.cluster.must(f"access grant laptop --role admin --out {self.folder}/grant")

    def check(self):
        if not self.has_deployed:
            return
        self.cluster.await_nodes()
        if not disks.settle(self.cluster):
            self.model.counters["checks without rest"] += 1
            self.show("the cluster has not come to rest\n" + self.cluster.manager().swarmctl("task", "ls"))
        plan, self.plan = self.plan, None
        self.model.check(disks.files(self.cluster, commit=True), plan)

    def note_own_deletion(self):
        self.model.after_own_deletion(disks.files(self.cluster))

    def finish(self):
        """The leader acts on the lists of the nodes. The second list shows what the first one has caused."""
        for _ in range(2):
            self.cluster.must("volume ls")
        self.check()

    def show(self, text):
        if self.verbose:
            print(textwrap.indent(text, " " * 12), end="")

    def outcome(self, done):
        """Returns all that a command has printed, or None if it was refused."""
        self.show(done.stdout + done.stderr)
        self.model.counters["refusals"] += done.returncode != 0
        self.to_remove = set(re.findall(r"first run `swarmctl service remove (\S+)`", done.stderr))
        return None if done.returncode else done.stdout + done.stderr

    def on_manager(self, *words, folder="/"):
        with contextlib.suppress(*FAILURES):
            return self.outcome(self.cluster.manager().finish(f"cd {folder} && {shlex.join(words)}"))

    def swarmctl(self, *words, folder="/"):
        return self.on_manager(self.program, "-s", "/run/swarmd.sock", "--timeout", "60s", *words,
                               folder=folder)

    @staticmethod
    def checkout(number):
        return f"{FOLDERS}/checkout{number}"

    def prepare_folders(self):
        """A subpath has to exist before a task mounts it, so only an existing volume gets one."""
        folders = self.project.sources("prepared")
        for service in self.project.services.values():
            subpath, device = self.project.parts_of(service)
            if device:
                folders.add(f"{device}/{subpath}")
            elif subpath:
                volume = f"{VOLUMES['oci']}/{self.project.source_of(service)[1]}"
                homes = [node for node in self.cluster.nodes if node.is_on and node.path(volume).is_dir()]
                service.subpath = subpath if homes else ""
                for node in homes:
                    retry(lambda: node.type(f"mkdir -p {volume}/{subpath} && sync {volume}"))
        for folder in folders:
            for node in self.cluster.nodes:
                retry(lambda: node.type(f"mkdir -p {folder} && sync {folder}"))

    def deploy(self, how, flags):
        self.has_deployed = True
        self.prepare_folders()
        words = ["stack", "deploy", "-c", "compose.yaml", "--wait=false", *flags, self.project.stack]
        if how == "laptop":
            printed = self.plan = self.deploy_from_laptop(words)
        elif how.startswith("docker"):
            printed = self.deploy_with_docker(words)
            if "--prune" not in flags:
                self.model.unannounced |= {f"{self.project.stack}_{one.name}"
                                           for one in self.project.services.values()}
        else:
            printed = self.plan = self.swarmctl(*words, folder=self.write_checkout(self.project.text()))
        for service in self.project.services.values():
            if service.node != "any":
                # Docker's client shows no plan. After a fault, the plan may have been lost.
                self.model.note_constraint(self.project.source_of(service)[1],
                                           None if how.startswith("docker") else printed)
        volumes = set() if printed is None else self.project.sources("volume", "fixed-name")
        self.releases[self.project.stack].append(volumes)
        if self.to_remove and "--prune" in flags:
            self.model.counters["followed hints"] += 1
            self.swarmctl("service", "remove", *self.to_remove)
            # Each removal makes a release of the former stack, or ends its releases.
            self.releases.clear()
            self.deploy(how, flags)

    def write_checkout(self, text):
        folder = self.checkout(self.checkouts)
        retry(lambda: self.cluster.manager().type(
            f"mkdir -p {folder} && cat > {folder}/compose.yaml && sync {folder}/compose.yaml", typed=text))
        return folder

    def deploy_with_docker(self, words):
        folder = self.write_checkout(self.project.text(resolved_in=self.checkout(self.checkouts)))
        return self.on_manager("docker", "--config", self.folder, "-H", "unix:///run/swarmd-docker.sock",
                               *words, "--resolve-image", "never", folder=folder)

    def deploy_from_laptop(self, words):
        Path(self.folder, "compose.yaml").write_text(self.project.text())
        manager = f"tcp://{self.cluster.manager().address}:4242"
        return self.outcome(subprocess.run([self.program, "-s", manager, "--credentials", "grant", *words],
                                           cwd=self.folder, capture_output=True, text=True, timeout=300))
