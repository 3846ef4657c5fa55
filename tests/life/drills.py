"""Faults during which the product promises something. Each hits a settled cluster, and checks its promise.
Afterwards the run frees the disks, and starts what was stopped."""
import contextlib
import signal
import time
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Any

import faults
import leaks
from checks import wanted_tasks
from cluster import retry
from history import Violation
from life import Life
from machines import BRIDGE, check, run
from node import Node, send
from shop import BROKEN, definition_in, service
from steps import NODE, SEVERAL, THREE_MANAGERS, WITH_WORKER, Function, Kind, Numbers, step

# Longer than the managers wait for a silent node.
OUTAGE_SECONDS = 25


def drill(*arguments: Sequence[str], weight: float = 0.2, **settings: Any) -> Callable[[Function], Function]:
    """Most drills are slow, so seeds draw them rarely."""
    return step(Kind.DRILL, *arguments, weight=weight, needs_shop=True, **settings)


def await_condition(life: Life, node: Node, name: str) -> str:
    """Returns the message of the condition."""
    def message() -> str:
        shown = life.cluster.conditions(node)
        check(name in shown, f"{node.name} has the conditions {shown}, but not {name}")
        return str(shown[name])
    return str(retry(message))


def await_log(node: Node, text: str) -> None:
    retry(lambda: check(node.has_logged(text), f"{node.name} has not logged: {text}"))


def repair_web(life: Life) -> None:
    """Some promises hold only if every replica serves."""
    shop, serving = life.shop, life.history.serving(life.history.before)
    if [task.definition for task in serving] != [shop.current] * shop.file.replicas:
        shop.deploy()
        life.settle()


@drill(weight=0)
def note_baseline(life: Life) -> None:
    life.shop.remove()
    life.baseline = retry(lambda: leaks.Baseline(life.cluster))
    life.shop.create()


@drill(weight=0)
def find_leaks(life: Life) -> None:
    """It compares the machines without a stack with their baseline, and so it is the last step."""
    if baseline := life.baseline:
        life.shop.remove()
        life.shop.is_open = False
        life.cluster.must("stack rm crash", done="(?i)nothing found|not found|nothing belongs")
        retry(lambda: baseline.check(life.cluster))


@drill(weight=0.5)
def add_crash_loop(life: Life) -> None:
    """From now on, tasks come and go during all steps."""
    crash = service("crash", secrets=["word"], networks=["front"], deploy={"restart_policy": {"delay": "8s"}})
    life.shop.deploy_beside("crash", {"crash": crash | {"command": "/busybox sh -c 'sleep 1; exit 1'"}},
                            networks={"front": {}}, secrets={"word": {"file": "word-1"}})


@drill(weight=1)
def reboot_database(life: Life) -> None:
    """The database gets its own stop signal, and runs again although it has exited with 0."""
    node, tasks = life.shop.database_node(), list(life.containers("db").values())
    with faults.reboot(life, node):
        life.reports.collect()
        stopped = [task.id for task in life.history.now.tasks("db", "stops")]
        check(stopped == tasks, "the database got no stop signal")


@drill(machines=THREE_MANAGERS)
def hung_leader_disk(life: Life) -> None:
    """The other managers go on, and show the reason."""
    node = life.cluster.leader()
    life.allow(failing=[node])
    with life.cluster.avoiding(node), node.frozen_disk():
        life.write()
        await_condition(life, node, "disk-stalled")


@drill(machines=THREE_MANAGERS)
def slow_disks(life: Life) -> None:
    """Managers whose syncs take longer than an election still elect a leader."""
    node = life.cluster.leader()
    life.allow(failing=[node])
    with life.cluster.avoiding(node), faults.delayed_syncs(life.cluster.managers, 2500):
        node.stop(signal.SIGKILL)
        life.write()


@drill(("space", "inodes"), machines=WITH_WORKER)
def full_worker(life: Life, lack: str) -> None:
    """The node shows what it lacks, and an update completes on the others."""
    repair_web(life)
    node, shop = life.cluster.worker(), life.shop
    life.allow(failing=[node])
    with (faults.no_space if lack == "space" else faults.no_inodes)(life, node):
        await_condition(life, node, "disk-full")
        number = shop.announce(shop.definitions[shop.current])
        life.cluster.must("service update --force shop_web --env-add V=" + number)
        retry(lambda: check(len(life.containers("web")) == shop.file.replicas and not node.containers("web"),
                            f"web stays on {node.name}"))


@drill(NODE)
def hung_helpers(life: Life, node: Node) -> None:
    """Helper programs that hang hold up neither names nor an update."""
    with faults.pause_helpers(life, node):
        life.cluster.must("service update --force shop_probe")
        await_condition(life, node, "helper-hung")
        life.await_checks()


@drill(machines=WITH_WORKER, weight=0.5)
def crash_without_managers(life: Life) -> None:
    """The worker restarts the container by itself."""
    node = life.cluster.worker()
    for manager in life.cluster.managers:
        manager.stop(signal.SIGKILL)
    crashed = set(node.containers("probe"))
    send(crashed, signal.SIGKILL)
    retry(lambda: check(set(node.containers("probe")) - crashed, f"{node.name} restarts no container"))


def cut_off_managers(life: Life, surviving: str) -> None:
    before = set(life.containers(surviving).values())
    with contextlib.ExitStack() as lasting:
        for node in life.cluster.managers:
            lasting.enter_context(faults.isolate(life, node))
        time.sleep(OUTAGE_SECONDS)
    life.settle()
    ended = before - set(life.containers(surviving).values())
    check(not ended, f"healthy tasks were ended: {ended}")


@drill(machines=THREE_MANAGERS)
def managers_cut_off(life: Life) -> None:
    """No container ends because each manager has reached nobody for a while."""
    repair_web(life)
    cut_off_managers(life, "(?:web|db|probe)")


@drill(machines=SEVERAL)
def sole_manager_cut_off(life: Life) -> None:
    """A leader that loses all other nodes ends no task that it cannot replace."""
    cluster = life.cluster
    demoted = cluster.managers[1:]
    for node in demoted:
        cluster.managers.remove(node)
        cluster.must("node demote " + node.name)
    life.settle()
    cut_off_managers(life, "(?:db|probe)")
    for node in demoted:
        cluster.must("node promote " + node.name)
        cluster.managers.append(node)


@drill(machines=WITH_WORKER)
def failed_promotion(life: Life) -> None:
    """A worker that the managers cannot reach works on, also after a restart, and can be demoted."""
    cluster = life.cluster
    node = next((each for each in cluster.nodes if each not in cluster.managers), None)
    if node is None:
        return
    with faults.closed_port(life, node, "4242"):
        cluster.must("node promote " + node.name)
        await_log(node, "cannot become a manager")
        with faults.stop_swarmd(life, node):
            cluster.revive([node])
        await_log(node, "cannot become a manager")
        cluster.must("node demote " + node.name)


@drill(NODE, ("alone", "with-all"), Numbers(("80", "100")), machines="mmmw")
def clock_ahead(life: Life, node: Node, who: str, days: str) -> None:
    """Nodes work again once their clocks are right. Certificates are due after 80 days, and over at 100."""
    check(Path(node.build, "tests/libshifted_clock.so").exists(), "build the target shifted_clock first")
    nodes = [node] if who == "alone" else life.cluster.nodes
    life.allow(failing=life.cluster.nodes)
    for each in nodes:
        each.stop()
    for each in nodes:
        each.start(days_ahead=int(days))
    time.sleep(OUTAGE_SECONDS)
    for each in nodes:
        each.stop(signal.SIGKILL, may_have_ended=int(days) >= 100)


@drill(machines=WITH_WORKER)
def cloned_worker(life: Life) -> None:
    """The managers serve the original only, and name both addresses."""
    node, clone = life.cluster.worker(), life.cluster.spare
    with node.frozen_disk():
        run("cp", "--sparse=always", node.disk, clone.disk)
    life.cluster.revive([clone])
    message = await_condition(life, node, "cloned")
    check(node.address in message and clone.address in message, "an address is missing: " + message)
    life.cluster.must("service update --force shop_probe")
    life.settle()
    check(not clone.containers(), "the clone runs containers")
    clone.cut_power()


@drill(NODE, machines="mmmw?|mw+")
def late_interface(life: Life, node: Node) -> None:
    """A node waits for its interface. A restricted one listens nowhere else, also afterwards."""
    cluster = life.cluster
    with faults.reboot(life, node):
        cluster.boot(node)
    node.type("ip address flush eth0 && ip link set eth0 down name late")
    node.start()
    if node in cluster.restricted:
        await_log(node, "waiting for its network")
        check(not node.type("ss -Hltn sport = 4242"), f"{node.name} listens without its interface")
    elif cluster.managers != [node]:
        await_log(node, "for election" if node in cluster.managers else "session with the manager")
    node.type(f"ip link set late name eth0 up && ip address add {node.address}/24 dev eth0 && "
              f"ip route add default via {BRIDGE}")
    life.settle()
    check(not node.has_logged("127.0.0.1:4242"), f"{node.name} has chosen its loopback address")
    if node in cluster.restricted:
        listeners = node.type("ss -Hltn sport = 4242").splitlines()
        check(all(node.address in line for line in listeners), f"{node.name} listens at {listeners}")


@drill(NODE, machines=THREE_MANAGERS)
def restore_beside_majority(life: Life, node: Node) -> None:
    """The two other managers keep their newer log, and accept changes. The restored one can join anew."""
    cluster = life.cluster
    node = node if node in cluster.managers else cluster.managers[0]
    life.allow(ending=[node], failing=cluster.nodes)
    backup = f"{node.folder}/{life.user.project.new_name('backup')}"
    cluster.must("cluster backup " + backup)
    life.write()
    node.stop()
    node.start("--restore", backup)
    cluster.must("node ls", at=node)
    await_log(node, "two different logs")
    with cluster.avoiding(node):
        life.write()
        node.stop()
        cluster.must("node demote " + node.name)
        cluster.must("node remove --force " + node.name, done="not found")
    node.type("cd /var/lib/swarmd && rm -r certificates raft state.json")
    node.start()
    cluster.join(node)


@drill(NODE, ("4242", "7946", "4789", "one-link", "swarmd"), machines=SEVERAL, weight=2)
def lasting_fault(life: Life, node: Node, what: str) -> None:
    """It lasts long enough for `status` to notice it, and for routes to expire."""
    life.history.now.disturbed.add(node.name)
    fault = (faults.stop_swarmd(life, node) if what == "swarmd" else
             faults.one_link(life, node, life.cluster.others(node)[-1]) if what == "one-link" else
             faults.closed_port(life, node, what))
    with fault, faults.wait(life, "48"):
        # The routes between two ready nodes do not depend on gossip.
        if what == "7946" and life.history.serving(life.history.before):
            for each in life.cluster.nodes:
                life.visitors.order(each)


@drill(weight=0)
def no_serving_node(life: Life) -> None:
    """The operator restricts the domains to a label that no node has, and `status` reports an outage."""
    life.allow(failing=life.cluster.nodes)
    life.cluster.must("gateway nodes --constraint node.labels.edge==true")
    retry(lambda: check(any(each["severity"] == "outage" and "serves no domain" in each["text"]
                            for each in life.monitor.ask()[0]), "status reports no outage"))
    life.cluster.must("gateway nodes --all")


@drill(weight=3)
def await_calm(life: Life) -> None:
    """A minute after all faults have healed, `status` reports only what the operator has caused."""
    shop = life.shop
    update = life.cluster.get("/services/shop_web").get("UpdateStatus", {}).get("State", "")
    behaviours = {shop.definitions[definition_in(task["Spec"])].behaviour
                  for task in wanted_tasks(life, "web")}
    is_broken = bool(behaviours & set(BROKEN)) or update not in ("", "completed", "rollback_completed")
    # The project may be waiting for its data, and a fault may have paused an update.
    excused = r"^(Service|Job|Volume|Folder|Stack) (?!shop)|paused|^Service shop_loop"
    if life.counters["crash"] + life.counters["kill_helper"] + life.counters["crash_without_swarmd"] > 2:
        # From the product's view, that is a slow crash loop.
        excused += "|keeps crashing"
    if is_broken:
        excused += r"|^Service shop_web|^Domain shop\.localhost answers most requests with an error"
    if left := life.monitor.lasting_problems(excused):
        raise Violation("calm", f"all has been well for a minute, but status says: {left}")
