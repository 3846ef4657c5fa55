"""Reads the rows of the project from the machines' disks."""
import contextlib
import os
from pathlib import Path

from cluster import BARE_DISK, FAILURES
from machines import eventually
from node import opened, read
from rows import spans_of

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


def files(cluster, commit=False):
    """`commit` syncs the rows that were read, so that a later power cut is no excuse for their loss."""
    found = {}
    for node in cluster.nodes:
        disk = node.path(BARE_DISK)
        for folder, _, names in os.walk(disk):
            # Such a folder is being deleted, or is not complete yet.
            if "rows" in names and "/.swarm-tmp-" not in folder:
                place = f"{node.name}:/var/lib/{os.path.relpath(folder, disk)}"
                found[place] = spans_of(read(Path(folder, "rows")))
                if commit:
                    with contextlib.suppress(FileNotFoundError), open(f"{folder}/rows") as file:
                        with opened(folder) as parent:
                            os.fsync(file.fileno())
                            os.fsync(parent)
    return found


def row_counts(cluster):
    counts = {}
    for spans in files(cluster).values():
        for writer, span in spans.items():
            counts[writer.task] = max(span.count, counts.get(writer.task, 0))
    return counts


def writes_rows(spec):
    return any(each.startswith("WRITER=") for each in spec["ContainerSpec"].get("Env", []))


def settle(cluster):
    """Returns whether the project has come to rest. The cluster's answers only tell when to look."""
    before = row_counts(cluster)

    def is_at_rest():
        writing = {task for task, count in row_counts(cluster).items()
                   if count >= before.get(task, 0) + LEAST_ROWS}
        services = [each for each in cluster.get("/services") if writes_rows(each["Spec"]["TaskTemplate"])]
        tasks = [task for task in cluster.get("/tasks") if writes_rows(task["Spec"])]
        known = {service["ID"] for service in services}
        return all(is_settled(service, tasks, writing) for service in services) and all(
            task["DesiredState"] == "running" and task["ServiceID"] in known and task["ID"] in writing
            for task in tasks if task["Status"]["State"] == "running")

    with contextlib.suppress(*FAILURES):
        eventually("the project comes to rest", is_at_rest, SETTLE_SECONDS, pause=0.7)
        return True
    return False
