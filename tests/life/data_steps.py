"""What the user does to the project."""
import functools
from dataclasses import replace

import disks
from project import MOUNTS, TARGETS, Service
from steps import NODE, SEVERAL, Kind, step

APPLICATIONS = ("a", "b", "c")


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
    life.user.swarmctl("volume", "prune", "--force")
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
