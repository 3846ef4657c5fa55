"""Compares what the machines hold without a stack, before and after the faults."""
import collections
import json
import os
import re

from machines import check
from node import read

ID = re.compile(r"(?<![0-9a-z])[0-9a-z]{25}(?![0-9a-z])")


def named_after_objects(top):
    for folder, folders, files in os.walk(top):
        for name in filter(ID.search, folders + files):
            yield ID.sub("ID", os.path.relpath(f"{folder}/{name}", top))
        folders[:] = [name for name in folders if not ID.search(name)]


def network_objects(node, process):
    enter = f"nsenter --target {process.name} --net "
    for link in json.loads(node.type(enter + "ip -json address")):
        yield "interface"
        yield from ("address" for each in link["addr_info"] if each["family"] == "inet")
    for entry in json.loads(node.type(enter + "nft --json list ruleset"))["nftables"]:
        for kind, item in entry.items():
            # The names of tables contain an id of the installation, and a new machine has another one.
            name = re.sub("^swarm[0-9a-f]{8}", "swarm", item.get("name", ""))
            yield "nft table " + name if kind == "table" else "nft " + kind
            yield from ("nft element of " + name for _ in item.get("elem", []))


def inventory(node):
    held = ["process " + read(process / "comm").strip() for process in node.processes()]
    held += ["mount" for _ in read(node.path("/proc/1/mountinfo")).splitlines()]
    for top in "/var/lib", "/run", "/sys/fs/cgroup":
        # A node keeps the logs of removed tasks for a week.
        held += [f"{top}/{path}" for path in named_after_objects(node.path(top))
                 if "worker/output/" not in path]
    for process in [node.swarmd, *node.processes("swarm-switch")]:
        held += network_objects(node, process)
    return collections.Counter(held)


def usage(node):
    return collections.Counter({
        "descriptors": len(os.listdir(node.swarmd / "fd")), "threads": len(os.listdir(node.swarmd / "task")),
        "MiB": int((node.swarmd / "statm").read_text().split()[1]) * os.sysconf("SC_PAGE_SIZE") >> 20})


class Baseline:
    """The most that any node holds, because nodes change their roles."""

    def __init__(self, cluster):
        check(not cluster.get("/tasks"), "the stack still has tasks")
        # The name server may or may not have ended yet.
        self.held, self.used = collections.Counter(["process swarm-names"]), collections.Counter()
        for node in cluster.nodes:
            check(not node.processes("swarm-container"), f"{node.name} still has containers")
            self.held |= inventory(node)
            self.used |= usage(node)

    def check(self, cluster):
        for node in cluster.nodes:
            lasting = cluster.conditions(node)
            check(not lasting, f"{node.name} still has the conditions {lasting}")
        for node in cluster.nodes:
            left = inventory(node) - self.held
            check(not left, f"{node.name} keeps {dict(left)}")
            for kind, now in usage(node).items():
                check(now <= 1.5 * self.used[kind],
                      f"swarmd of {node.name} has {now} {kind}, and none had over {self.used[kind]} at first")
