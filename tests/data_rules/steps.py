"""What users do. A step is a text such as `scale:a:2`. It does nothing if it does not apply, so that any
part of a sequence is a sequence too."""
import random
from dataclasses import replace

from project import MOUNTS, TARGETS, Service

APPLICATIONS, NODES = ("a", "b", "c"), ("n1", "n2", "n3")
# By name: the function, and the values of each argument. A repeated value is chosen more often.
EDITS, COMMANDS = {}, {}


def step(table, *arguments):
    def register(function):
        table[function.__name__] = function, arguments
        return function
    return register


def edit_of_service(*arguments):
    def register(function):
        def edit(project, application, *rest):
            if application in project.services:
                function(project, project.services[application], *rest)
        EDITS[function.__name__] = edit, (APPLICATIONS, *arguments)
        return function
    return register


@step(EDITS, APPLICATIONS, ("database", "uploads"), MOUNTS)
def add(project, application, role, mount):
    service = Service(project.new_name(application), role, mount, project.new_name("data"))
    project.services.setdefault(application, service)


@step(EDITS, APPLICATIONS)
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


@step(EDITS)
def rename_stack(project):
    project.stack = project.new_name("shop")


@step(EDITS)
def release(project):
    project.release += 1


@step(COMMANDS, ("same", "same", "new", "laptop", "docker", "docker-new"), ("prune", "prune", "keep"))
def deploy(user, how, others):
    if user.project.services:
        if how.endswith("new"):
            user.checkouts += 1
        user.deploy(how, ["--prune"] if others == "prune" else [])


@step(COMMANDS)
def delete_old_checkouts(user):
    for number in range(1, user.checkouts):
        user.cluster.manager().type("rm -rf " + user.checkout(number))
    user.model.after_own_deletion(user.cluster.files())


@step(COMMANDS)
def rollback(user):
    user.swarmctl("stack", "rollback", user.project.stack)
    user.releases[user.project.stack].append(set())


@step(COMMANDS)
def remove(user):
    user.swarmctl("stack", "rm", user.project.stack)
    user.releases[user.project.stack].clear()


@step(COMMANDS)
def prune(user):
    user.swarmctl("volume", "prune", "--force")
    needed = {name for releases in user.releases.values() for volumes in releases for name in volumes}
    user.model.after_prune(user.cluster.files(), needed)


@step(COMMANDS, APPLICATIONS, NODES)
def move(user, application, name):
    if service := user.project.services.get(application):
        user.swarmctl("volume", "move", user.project.source_of(service)[1], name)


@step(COMMANDS, NODES, ("with-volumes", "without-volumes"))
def drain(user, name, how):
    user.swarmctl("node", "drain", name, "--move-volumes" if how == "with-volumes" else "--force")
    user.check()
    user.swarmctl("node", "activate", name)


@step(COMMANDS)
def backup(user):
    user.backup = f"{user.folder}/{user.project.new_name('backup')}"
    user.cluster.must("cluster backup " + user.backup)


@step(COMMANDS)
def restore(user):
    if user.backup:
        user.cluster.restore(user.backup)
        user.releases.clear()


@step(COMMANDS, NODES, ("with-disk", "without-disk"))
def reboot(user, name, how):
    if how == "without-disk":
        user.cluster.reboot(name, with_disk=False)
        user.check()
    user.cluster.reboot(name, with_disk=True)


@step(COMMANDS, NODES[1:])
def rejoin(user, name):
    user.cluster.rejoin(user.cluster.node(name))
    # An earlier backup would not know this node.
    user.backup = None


def parse(text):
    """Returns the name, the function and the arguments."""
    name, *words = text.split(":")
    if name not in EDITS | COMMANDS:
        raise ValueError(f"{text} is no step; there are {', '.join(EDITS | COMMANDS)}")
    function, arguments = (EDITS | COMMANDS)[name]
    if len(words) != len(arguments) or any(word not in values for word, values in zip(words, arguments)):
        form = ":".join([name, *("|".join(dict.fromkeys(values)) for values in arguments)])
        raise ValueError(f"{text} does not have the form {form}")
    return name, function, words


def generate(seed, count):
    """A first deployment and a backup, and then `count` steps. Most edits are deployed at once."""
    dice = random.Random(seed)

    def draw(name, *given):
        _, arguments = (EDITS | COMMANDS)[name]
        return ":".join([name, *given, *map(dice.choice, arguments[len(given):])])

    sequence, name = [draw("add", "a"), draw("add", "b"), draw("deploy"), "backup"], None
    for _ in range(count):
        deploys = (name in EDITS or name == "remove") and dice.random() < 0.8
        name = "deploy" if deploys else dice.choice(list(EDITS | COMMANDS))
        sequence.append(draw(name))
    return sequence
