"""Second writers that no Compose file has asked for. data_rules.py judges their rows."""
import json
import shlex
from pathlib import Path

import disks
import drills
import faults
from cluster import retry
from image_archives import image_archive
from life import Life
from machines import check, run
from node import Node
from project import FOLDERS, SCRIPT, TARGETS
from rows import Writer
from steps import NODE, WITH_WORKER, Kind, step

REFUSAL = "two machines have the identity"


def variables(folder: str, target: str, *task: str) -> dict[str, str]:
    """`task` has the first four fields of a `Writer`."""
    writer = Writer._make([*task, Path(folder).name, "database", "stop-first", "folder", folder, "1", "-"])
    return {"WRITER": " ".join(writer), "ROLE": "database", "FOLDER": target}


def new_folder(life: Life, node: Node) -> str:
    folder = f"{FOLDERS}/{life.user.project.new_name('database')}"
    node.type(f"mkdir -p {folder}")
    life.user.has_deployed = True
    return folder


def deploy_server(life: Life, node: Node, folder: str, client: str) -> str:
    """Each time, the stack, the service, the image and the target have new names. Returns the stack."""
    user, manager = life.user, life.cluster.manager()
    stack = user.project.new_name("team")
    archive, file = Path(user.folder, "own-image.tar"), Path(user.folder, stack + ".yaml")
    archive.write_bytes(image_archive(stack + ":1", {"Cmd": ["/busybox", "sh", "-c", SCRIPT]}))
    life.cluster.must(f"image load {archive}")
    target = f"{TARGETS}/{stack}"
    file.write_text(json.dumps({"version": "3.8", "services": {user.project.new_name("db"): {
        "image": stack + ":1", "volumes": [f"{folder}:{target}"],
        "environment": variables(folder, target, "{{.Task.ID}}", "{{.Service.ID}}", "{{.Service.Name}}", "1"),
        "deploy": {"placement": {"constraints": ["node.hostname==" + node.name]}}}}}))
    if client == "docker":
        user.on_manager("docker", "--config", user.folder, "-H", "unix:///run/swarmd-docker.sock",
                        "stack", "deploy", "-c", str(file), "--resolve-image", "never", stack)
    else:
        user.outcome(manager.attempt("stack", "deploy", "-d", "-c", str(file), stack))
    user.check()
    return stack


def await_writers(life: Life, node: Node, folder: str, count: int) -> None:
    retry(lambda: check(len(disks.files(life.cluster).get(f"{node.name}:{folder}", ())) == count,
                        f"{folder} on {node.name} has not had {count} writers"))


def remove(life: Life, stack: str) -> None:
    life.cluster.must(f"stack rm {stack}", done="nothing belongs")


@step(Kind.DRILL, NODE, ("swarmctl", "docker"), weight=0.5)
def renamed_image(life: Life, node: Node, client: str) -> None:
    """Another stack with an image of another name gets the database only after the first one has gone."""
    if not life.user.project.has_images:
        return
    folder = new_folder(life, node)
    first = deploy_server(life, node, folder, "swarmctl")
    await_writers(life, node, folder, 1)
    second = deploy_server(life, node, folder, client)
    remove(life, second)
    remove(life, first)
    third = deploy_server(life, node, folder, client)
    await_writers(life, node, folder, 2)
    remove(life, third)


@step(Kind.DRILL, NODE, ("swarmctl", "docker"), weight=0.5)
def foreign_container(life: Life, node: Node, client: str) -> None:
    """A task waits for a container of another program, and starts when that container has ended."""
    if not life.user.project.has_images:
        return
    folder = new_folder(life, node)
    name = Path(folder).name
    words = [f"{key}={value}" for key, value in variables(folder, "/mnt", name, name, name, "1").items()]
    script = f"mount --bind {folder} /mnt\necho $$ > /run/{name}\n" + SCRIPT.replace("/busybox ", "")
    node.type(f"setsid --fork unshare --mount env {shlex.join([*words, 'sh', '-c', script])} "
              "< /dev/null > /dev/null 2>&1")
    await_writers(life, node, folder, 1)
    stack = deploy_server(life, node, folder, client)
    node.type(f"kill $(cat /run/{name})")
    await_writers(life, node, folder, 2)
    remove(life, stack)


@drills.drill(machines=WITH_WORKER)
def clone_during_outage(life: Life) -> None:
    """A refused clone runs nothing while the original is cut off, even after the clone has rebooted."""
    cluster = life.cluster
    node, clone = cluster.worker(), cluster.spare
    with node.frozen_disk():
        run("cp", "--sparse=always", node.disk, clone.disk)
    cluster.revive([clone])
    drills.await_condition(life, node, "cloned")
    drills.await_log(clone, REFUSAL)
    clone.shut_down()
    life.allow(ending=[node])

    def status() -> dict[str, str]:
        return dict(cluster.get(f"/nodes/{node.id}")["Status"])

    with faults.cut_link(life, node):
        retry(lambda: check(status()["State"] == "down", f"{node.name} is not down"))
        cluster.revive([clone])
        retry(lambda: check(clone.has_logged(REFUSAL) or status()["Addr"] == clone.address,
                            "the clone has not asked for a session"))
        check(status()["Addr"] == node.address, "the clone has taken the place of the original")
        choice = f"swarm.replace-machine={node.address}/{clone.address}"
        retry(lambda: check(choice in cluster.attempt("status").stdout,
                            "status does not name both machines with the command"))
    life.settle()
    check(not clone.containers(), "the clone runs containers")
    clone.cut_power()
