"""The rows of the table in docs/reference/outages.md, and the sweep over short outages."""
import contextlib
import re
import signal
from pathlib import Path

from application import Requests, fetch
from cluster import FAILURES, retry
from machines import check, eventually, run
from node import send

# Gossip holds a member for dead after 5 s, and then shows its records for 30 s in any case.
BEYOND_GOSSIP = 45


@contextlib.contextmanager
def cut_link(node):
    run("ip", "link", "set", node.name, "nomaster")
    yield
    run("ip", "link", "set", node.name, "master", "bridge")


@contextlib.contextmanager
def freeze(node):
    """The kernel of a frozen machine answers nothing either."""
    processes = [each for each in node.processes() if each.name != "1"]
    with cut_link(node):
        send(processes, signal.SIGSTOP)
        yield
    send(processes, signal.SIGCONT)


@contextlib.contextmanager
def no_failed_request(nodes):
    with Requests(nodes) as requests:
        yield requests
    print(f"  {len(requests.failures)} of {requests.count} requests failed")
    check(requests.count and not requests.failures, "\n".join(requests.failures[:10]))


def await_down(app, node):
    retry(lambda: check(app.cluster.get("/nodes/" + node.name)["Status"]["State"] == "down", "it is up"))


def await_successor(app, tasks):
    retry(lambda: check(not {task["ID"] for task in app.wanted("site")} & set(tasks), "the task is kept"))


def kill_proxy(node):
    old = node.processes("haproxy")
    check(old, f"{node.name} has no proxy")
    send(old, signal.SIGKILL)
    eventually("another proxy runs", lambda: set(node.processes("haproxy")) - set(old))
    retry(lambda: fetch(node, by_domain=True))


def short_silence(app, _):
    worker = app.cluster.nodes[2]
    app.set_start_seconds(999)
    before = app.containers("site")
    for fault in (cut_link, freeze):
        with app.unharmed(), fault(worker):
            eventually("a successor starts", lambda: len(app.containers("site")) > len(before), pause=0.5)
    check(app.containers("site") == before, "a task was replaced")


def long_silence(app, _):
    worker = app.cluster.nodes[2]
    app.set_start_seconds(0)
    with app.unharmed(), cut_link(worker):
        await_successor(app, worker.containers("site").values())
    hint = re.search(r"share node .*`swarmctl (.*)`", app.ctl("service", "inspect", "shop_site"))
    check(hint, "nobody is told that the replicas share a node")
    with no_failed_request(app.cluster.nodes):
        app.ctl(*hint[1].split())
        eventually("a task moves back", lambda: worker.containers("site"), 300, pause=1)
        app.settle()
    app.ctl("service", "update", "shop_site", "--label-rm", "swarm.rebalance")


def only_manager_cut_off(app, _):
    manager = app.cluster.nodes[0]
    app.set_start_seconds(0)
    before = app.containers("site")
    with app.unharmed(), cut_link(manager):
        retry(lambda: check([task["Status"]["State"] for task in app.wanted("site")] == ["running"] * 5,
                            "no standbys run on the manager"))
        for worker in app.cluster.others(manager):
            fetch(worker)
    check(app.containers("site") == before, "the manager has taken tasks")


def stopped_worker(app, _):
    manager, other, home = app.cluster.nodes
    app.set_start_seconds(0)
    with app.unharmed():
        with no_failed_request(app.cluster.nodes) as requests:
            home.stop()
            await_down(app, home)
            # Only their snapshots can tell these two of the database.
            manager.stop()
            other.stop(signal.SIGKILL)
            app.cluster.revive([manager, other])
            requests.go_on_for(BEYOND_GOSSIP)
        kill_proxy(home)
        home.start()


def no_manager(app, options):
    manager, *workers = app.cluster.nodes
    app.ctl("cluster", "update", "default", "--autolock")
    key = re.search(r"SWMKEY-\S+", app.ctl("cluster", "unlock-key", "default"))[0]
    before = app.containers("site")
    with app.unharmed():
        with no_failed_request(app.cluster.nodes) as requests:
            manager.stop()
            for worker, number in zip(workers, (signal.SIGTERM, signal.SIGKILL)):
                worker.stop(number)
                worker.start()
                requests.go_on_for(options.without_manager / 4)
            manager.start("--safe-mode")
            eventually("the manager is locked", lambda: manager.has_logged("locked"))
            requests.go_on_for(options.without_manager / 4)
            unlock(manager, key)
            requests.go_on_for(options.without_manager / 4)
        for node in app.cluster.nodes:
            kill_proxy(node)
        with no_failed_request(app.cluster.nodes):
            manager.stop()
            manager.start()
            unlock(manager, key)
            app.settle()
    app.ctl("cluster", "update", "default", "--autolock=false")
    check(app.containers("site") == before, "a task was replaced")


def unlock(node, key):
    retry(lambda: node.type(f"{node.build}/bin/swarmctl unlock", typed=key + "\n"))


def dead_machine(app, _):
    worker = app.cluster.nodes[1]
    app.set_start_seconds(0)
    Path("once.yaml").write_text("""services: {app: {image: box, command: /busybox sleep 9999,
        deploy: {restart_policy: {condition: none}, placement: {constraints: [node.hostname==n2]}}}}""")

    def await_state(state):
        words = ("service", "ls", "--format", "{{.Name}} {{.State}}")
        retry(lambda: check(f"once_app {state}" in app.ctl(*words), f"once_app is not {state}"))

    app.ctl("stack", "deploy", "-c", "once.yaml", "once")
    await_state("running")
    tasks = worker.containers("site").values()
    worker.cut_power()
    await_successor(app, tasks)
    await_state("failing")
    app.cluster.revive([worker])
    app.settle()
    retry(lambda: check("lost with its node" in app.ctl("service", "ls"), "the slot is not given up"))
    app.ctl("stack", "deploy", "-c", "once.yaml", "once")
    await_state("running")


def boot_without_manager(app, _):
    manager, worker, home = app.cluster.nodes
    app.set_start_seconds(0)
    manager.stop()
    worker.cut_power()
    app.cluster.revive([worker])
    eventually("swarmd has started", worker.path("/run/swarmd.sock").exists)
    retry(lambda: fetch(home))
    with contextlib.suppress(*FAILURES):
        fetch(worker)
        raise AssertionError("the node serves, although the table says that it does not")
    manager.start()
    app.settle()


ROWS = {row.__name__: row for row in (short_silence, only_manager_cut_off, no_manager, long_silence,
                                      stopped_worker, dead_machine, boot_without_manager)}
VICTIMS = {"worker": lambda cluster: cluster.worker(),
           "follower": lambda cluster: cluster.others(cluster.leader())[0],
           "leader": lambda cluster: cluster.leader(),
           "only-manager": lambda cluster: cluster.leader()}


def sweep(app, options):
    for fault in (cut_link, freeze):
        for seconds in options.seconds:
            app.spread()
            victim = VICTIMS[options.sweep](app.cluster)
            check(victim.containers("site") and victim.containers("db"), "the node runs nothing")
            before = app.containers("site")
            with Requests(app.cluster.others(victim), "/up") as requests, app.unharmed():
                with fault(victim):
                    requests.go_on_for(seconds)
                app.cluster.must("network check")
            replaced = len(before.keys() - app.containers("site").keys())
            print(f"  {options.sweep}, {fault.__name__}, {seconds} s: {replaced} tasks replaced, "
                  f"{len(requests.failures)} of {requests.count} requests at the other nodes failed")
