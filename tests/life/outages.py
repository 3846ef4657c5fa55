"""The rows of the table in docs/reference/outages.md, and short outages of each kind of machine. These drills
are slow, so they are only played by name. The rules check that no task is stopped before its successor
serves, that each database keeps its process, that the job runs once, and that no request fails."""
import contextlib
import re
import signal
import time
from pathlib import Path

import faults
from checks import wanted_tasks
from cluster import FAILURES, retry
from drills import drill
from history import Definition
from image_archives import image_archive
from life import Life
from machines import check, eventually
from node import Node, send
from shop import service
from steps import Numbers
from visitors import visit

# Gossip holds a member for dead after 5 s, and then shows its records for 30 s in any case.
BEYOND_GOSSIP = 45
row = drill(weight=0, machines="mww")


def await_successor(life: Life, node: Node) -> None:
    tasks = {task.id for task in life.history.serving(life.history.before) if task.node == node.name}
    retry(lambda: check(not {task["ID"] for task in wanted_tasks(life, "web")} & tasks, "the task is kept"))


def kill_proxy(life: Life, node: Node) -> None:
    """Only the requests that were under way are lost. The rules judge the time before on its own."""
    life.end_period()
    life.allow(failing=[node])
    old = node.processes("haproxy")
    check(old, f"{node.name} has no proxy")
    send(old, signal.SIGKILL)
    eventually("another proxy runs", lambda: set(node.processes("haproxy")) - set(old))
    retry(lambda: life.visitors.order(node, by_domain=True))
    life.end_period()


def spread(life: Life, start_seconds: int = 0) -> dict[Path, str]:
    """Gives each node a task of the site, and returns these containers. Later tasks start that slowly."""
    life.shop.set_start_seconds(0)
    if not all(node.containers("web") for node in life.cluster.nodes):
        for count in len({task["NodeID"] for task in wanted_tasks(life, "web")}), len(life.cluster.nodes):
            life.history.now.changed.add("web")
            life.cluster.must(f"service scale shop_web={count}")
            life.settle()
    life.shop.set_start_seconds(start_seconds)
    return life.containers("web")


@drill(weight=0)
def prepare_outages(life: Life) -> None:
    """The site may restart only once, so no outage may use up an attempt. A job must not restart at all."""
    count = len(life.cluster.nodes)
    life.shop.file.replicas = count
    life.shop.file.restart_policy = {"condition": "on-failure", "max_attempts": 1, "delay": "5s"}
    life.shop.deploy(Definition())
    life.history.now.changed.add("job")
    life.shop.deploy_beside("batch", {"job": service("job", "idle", deploy={
        "mode": "replicated-job", "replicas": count, "restart_policy": {"condition": "none"}})})
    eventually("the job runs", lambda: len(life.containers("job")) == count, pause=0.5)
    life.cluster.must("network check")


@drill(weight=0)
def add_postgresql(life: Life) -> None:
    """Each node gets a server of Debian's PostgreSQL."""
    nodes = life.cluster.nodes
    layers = [Path(f"layers/{name}.tar.gz") for name in ("base", "client", "postgresql")]
    Path("image.tar").write_bytes(image_archive("pg", {}, below=layers))
    life.cluster.must("image load image.tar --timeout 110s")
    for node in nodes:
        life.cluster.must(f"volume create stores_{node.name} --node {node.name}", done="exists")
    life.history.now.changed.add("store")
    life.shop.deploy_beside(
        "stores", {node.name: service("store", "postgresql", image="pg", volumes=[node.name + ":/data"])
                   for node in nodes}, volumes={node.name: {} for node in nodes})
    eventually("all servers run", lambda: len(life.containers("store")) == len(nodes), 300, pause=0.5)


@row
def short_silence(life: Life) -> None:
    before = spread(life, start_seconds=999)
    for fault in faults.cut_link, faults.stall:
        with fault(life, life.cluster.nodes[2]):
            eventually("a successor starts", lambda: len(life.containers("web")) > len(before), pause=0.5)
        life.settle()
    check(life.containers("web") == before, "a task was replaced")
    life.shop.set_start_seconds(0)


@row
def long_silence(life: Life) -> None:
    spread(life)
    worker, swarmctl = life.cluster.nodes[2], life.cluster.manager().swarmctl
    with faults.cut_link(life, worker):
        await_successor(life, worker)
    life.settle()
    hint = re.search(r"share node .*`swarmctl (.*)`", swarmctl("service", "inspect", "shop_web"))
    if not hint:
        raise RuntimeError("nobody is told that the replicas share a node")
    life.history.now.changed.add("web")
    life.history.now.releases.append(life.shop.definitions[life.shop.current])
    swarmctl(*hint[1].split())
    eventually("a task moves back", lambda: worker.containers("web"), 300, pause=1)
    life.settle()
    swarmctl("service", "update", "shop_web", "--label-rm", "swarm.rebalance")


@row
def only_manager_cut_off(life: Life) -> None:
    before, manager = spread(life), life.cluster.manager()
    with faults.cut_link(life, manager):
        retry(lambda: check([task["Status"]["State"] for task in wanted_tasks(life, "web")] ==
                            ["running"] * 5, "no standbys run on the manager"))
        for worker in life.cluster.others(manager):
            life.visitors.order(worker)
    life.settle()
    check(life.containers("web") == before, "the manager has taken tasks")


@row
def stopped_worker(life: Life) -> None:
    spread(life)
    manager, other, home = life.cluster.nodes
    home.stop()
    retry(lambda: check(life.cluster.get("/nodes/" + home.name)["Status"]["State"] == "down", "it is up"))
    # Only their snapshots can tell these two of the database.
    manager.stop()
    other.stop(signal.SIGKILL)
    life.cluster.revive([manager, other])
    time.sleep(BEYOND_GOSSIP)
    kill_proxy(life, home)


def unlock(node: Node, key: str) -> None:
    retry(lambda: node.type(f"{node.build}/bin/swarmctl unlock", typed=key + "\n"))


@drill(Numbers(), weight=0, machines="mww")
def no_manager(life: Life, seconds: str) -> None:
    before, quarter = spread(life), float(seconds) / 4
    manager, *workers = life.cluster.nodes
    manager.swarmctl("cluster", "update", "default", "--autolock")
    key = re.findall(r"SWMKEY-\S+", manager.swarmctl("cluster", "unlock-key", "default"))[0]
    manager.stop()
    for worker, number in zip(workers, (signal.SIGTERM, signal.SIGKILL)):
        worker.stop(number)
        worker.start()
        time.sleep(quarter)
    manager.start("--safe-mode")
    eventually("the manager is locked", lambda: manager.has_logged("locked"))
    time.sleep(quarter)
    unlock(manager, key)
    time.sleep(quarter)
    for node in life.cluster.nodes:
        kill_proxy(life, node)
    manager.stop()
    manager.start()
    unlock(manager, key)
    life.settle()
    manager.swarmctl("cluster", "update", "default", "--autolock=false")
    check(life.containers("web") == before, "a task was replaced")


@row
def dead_machine(life: Life) -> None:
    spread(life)
    worker, swarmctl = life.cluster.nodes[1], life.cluster.manager().swarmctl
    once = {"app": service("once", "idle", deploy={
        "restart_policy": {"condition": "none"}, "placement": {"constraints": ["node.hostname==n2"]}})}

    def await_state(state: str) -> None:
        words = ("service", "ls", "--format", "{{.Name}} {{.State}}")
        retry(lambda: check(f"once_app {state}" in swarmctl(*words), f"once_app is not {state}"))

    life.shop.deploy_beside("once", once)
    await_state("running")
    with faults.power_cut(life, worker):
        await_successor(life, worker)
        await_state("failing")
    life.cluster.revive([worker])
    life.settle()
    retry(lambda: check("lost with its node" in swarmctl("service", "ls"), "the slot is not given up"))
    life.shop.deploy_beside("once", once)
    await_state("running")


@row
def boot_without_manager(life: Life) -> None:
    spread(life)
    manager, worker, home = life.cluster.nodes
    manager.stop()
    with faults.power_cut(life, worker):
        life.cluster.revive([worker])
    eventually("swarmd has started", worker.path("/run/swarmd.sock").exists)
    retry(lambda: life.visitors.order(home))
    served = None
    with contextlib.suppress(*FAILURES):
        served = visit(worker)
    check(not served, "the node serves, although the table says that it does not")


@drill(("worker", "follower", "leader"), ("cut_link", "stall"), Numbers(), weight=0, machines="m+w+")
def outage(life: Life, role: str, how: str, seconds: str) -> None:
    """The machine has a task of the site, whose successor needs 15 s to start."""
    cluster, before = life.cluster, spread(life, start_seconds=15)
    leader = cluster.leader()
    victim = {"worker": cluster.worker(), "follower": cluster.others(leader)[0], "leader": leader}[role]
    check(victim.containers("web"), "the node runs nothing")
    servers = life.containers("store")
    with getattr(faults, how)(life, victim):
        time.sleep(float(seconds))
    cluster.must("network check")
    life.settle()
    life.shop.set_start_seconds(0)
    check(life.containers("store") == servers, "a server of PostgreSQL has ended")
    visits = life.history.before.failed_visits
    print(f"{len(before.keys() - life.containers('web').keys())} tasks were replaced, and "
          f"{sum(name != victim.name for name, _ in visits)} visits at the other nodes have failed")
