"""What the user does to the project."""
import contextlib
import functools
import json
import time
from dataclasses import replace

import disks
import faults
from cluster import FAILURES, TIMEOUT, retry
from machines import eventually
from project import FOLDERS, IMAGE_WITH_VOLUME, MOUNTS, PLAIN_IMAGE, TARGETS, Service
from steps import NODE, SEVERAL, WITH_WORKER, Kind, step

APPLICATIONS = ("a", "b", "c")
# The leader trusts a look at a VOLUME from 30 s after the task's start, and looks every 10 s.
SECONDS_UNTIL_TRUSTED = 55


def edit(*arguments):
    def register(function):
        @functools.wraps(function)
        def of_project(life, *words):
            function(life.user.project, *words)
        return step(Kind.EDIT, *arguments)(of_project)
    return register


def edit_of_service(*arguments):
    def register(function):
        @functools.wraps(function)
        def of_service(project, application, *rest):
            if application in project.services:
                function(project, project.services[application], *rest)
        return edit(APPLICATIONS, *arguments)(of_service)
    return register


@edit(APPLICATIONS, ("database", "uploads"), MOUNTS)
def add(project, application, role, mount):
    service = Service(project.new_name(application), role, mount, project.new_name("data"))
    project.services.setdefault(application, service)


@edit(APPLICATIONS)
def drop(project, application):
    project.services.pop(application, None)


@edit_of_service()
def share(project, service):
    """Another application mounts the same uploads."""
    if service.role == "uploads":
        project.services["d"] = replace(service, name=project.new_name("d"))


@edit_of_service()
def rename_service(project, service):
    service.name = project.new_name(service.name[0])


@edit_of_service()
def rename_data(project, service):
    service.data = project.new_name("data")


@edit_of_service(MOUNTS)
def mount_kind(project, service, mount):
    service.mount = mount


@edit_of_service()
def mount_path(project, service):
    service.target = project.new_name(TARGETS + "/path")


@edit_of_service()
def subpath(project, service):
    service.subpath = project.new_name("part")


@edit_of_service()
def volume_options(project, service):
    """The volume gets a folder of the machine as its device, and so do the others that mount it."""
    disk = project.new_name("disk")
    for other in project.services.values():
        if other.data == service.data:
            other.disk = disk


@edit_of_service(("n1", "n2", "any"))
def constrain(project, service, node):
    service.node = node


@edit_of_service(("0", "1", "2", "2"))
def scale(project, service, replicas):
    service.replicas = int(replicas)


@edit_of_service()
def start_first(project, service):
    service.update_order = "start-first"


@edit()
def rename_stack(project):
    project.stack = project.new_name("notes")


@edit()
def new_version(project):
    project.release += 1


@step(Kind.ACTION, ("same", "same", "new", "laptop", "docker", "docker-new"), ("prune", "prune", "keep"))
def deploy(life, how, others):
    user = life.user
    if user.project.services:
        if how.endswith("new"):
            user.checkouts += 1
        user.deploy(how, ["--prune"] if others == "prune" else [])


@step(Kind.DRILL)
def delete_old_checkouts(life):
    for number in range(1, life.user.checkouts):
        life.cluster.manager().type(f"rm -rf {life.user.checkout(number)} && sync --file-system /var/lib")
    life.user.note_own_deletion()


@step(Kind.ACTION)
def rollback(life):
    life.user.swarmctl("stack", "rollback", life.user.project.stack)
    life.user.releases[life.user.project.stack].append(set())


@step(Kind.ACTION)
def remove(life):
    life.user.swarmctl("stack", "rm", life.user.project.stack)
    life.user.releases[life.user.project.stack].clear()


@step(Kind.ACTION)
def prune(life):
    life.user.swarmctl("volume", "prune", "--all", "--force")
    yield
    life.cluster.await_nodes()
    needed = {name for releases in life.user.releases.values() for volumes in releases for name in volumes}
    life.user.model.after_prune(disks.files(life.cluster), needed)


@step(Kind.ACTION, APPLICATIONS, NODE, machines=SEVERAL)
def move(life, application, node):
    if service := life.user.project.services.get(application):
        life.user.swarmctl("volume", "move", life.user.project.source_of(service)[1], node.name)


@step(Kind.DRILL, NODE)
def boot_without_disk(life, node):
    """The disk with the volumes and folders is missing at first."""
    life.allow(ending=[node], failing=life.cluster.nodes)
    node.shut_down()
    life.cluster.boot(node, with_disk=False)
    node.start()
    life.user.check()
    node.shut_down()


@contextlib.contextmanager
def drained(life, node):
    life.allow(ending=[node])
    life.cluster.must("node drain " + node.name, done="already")
    yield
    life.cluster.must("node activate " + node.name, done="already")


@step(Kind.DRILL, ("drain", "drain", "power_cut"), machines=WITH_WORKER, weight=0.5)
def evict(life, how):
    """A worker goes away. Only it has the folder of `reader`, and `idle` never writes to its VOLUME."""
    cluster, node, folder = life.cluster, life.cluster.worker(), f"{FOLDERS}/site"
    if not life.user.project.has_images:
        return

    def running(name, nodes):
        return [process for each in nodes for process in each.containers(name)]

    def service(name, image, *volumes):
        return {"image": image, "command": ["/busybox", "sleep", "9999"], "stop_signal": "SIGKILL",
                "environment": {"TASK": name + "/{{.Task.ID}}"}, "volumes": volumes,
                "deploy": {"replicas": 1}}

    node.type(f"mkdir -p {folder} && echo 1 > {folder}/page && sync --file-system {folder}")
    services = {"reader": service("reader", PLAIN_IMAGE, folder + ":/site:ro"),
                "idle": service("idle", IMAGE_WITH_VOLUME)}
    with open(life.user.folder + "/evicted.yaml", "w") as file:
        json.dump({"services": services}, file)
    for other in cluster.others(node):
        cluster.must("node pause " + other.name, done="already")
    cluster.must(f"stack deploy -c {file.name} evicted --wait")
    for other in cluster.others(node):
        cluster.must("node activate " + other.name, done="already")
    cluster.must("volume ls")
    time.sleep(SECONDS_UNTIL_TRUSTED if how == "power_cut" else 0)
    with drained(life, node) if how == "drain" else faults.power_cut(life, node):
        with contextlib.suppress(*FAILURES):
            eventually("idle moves", lambda: running("idle", cluster.others(node)), TIMEOUT, 0.5)
        waiting = [] if running("idle", cluster.others(node)) else ["idle"]
    cluster.revive([node])
    retry(lambda: eventually("the reader runs", lambda: running("reader", cluster.nodes), 1))
    life.user.model.check_eviction(
        [(process / "root/site/page").exists() for process in running("reader", cluster.nodes)], waiting)
    cluster.must("stack rm evicted", done="[Nn]othing|not found")
