"""Faults during which the product promises something. Each hits a settled cluster, and checks its promise.
Afterwards the run frees the disks, and starts what was stopped."""
import contextlib
import signal
import time

import faults
from checks import check_all, conditions
from cluster import retry
from machines import BRIDGE, check, run
from node import send
from shop import traffic

ALL = []
# Longer than the managers wait for a silent node.
OUTAGE_SECONDS = 25


def drill(function):
    ALL.append(function)
    return function


def await_condition(cluster, node, name):
    """Returns the message of the condition."""
    def message():
        shown = conditions(cluster, node)
        check(name in shown, f"{node.name} has the conditions {shown}, but not {name}")
        return shown[name]
    return retry(message)


def await_log(node, text):
    retry(lambda: check(node.has_logged(text), f"{node.name} has not logged: {text}"))


@drill
def reboot_database(cluster, shop, dice):
    """The database gets its own stop signal, and runs again although it has exited with 0."""
    node = shop.database_node
    tasks = ["db/" + task for task in node.containers("db").values()]
    node.shut_down()
    cluster.revive([node])
    retry(lambda: check(node.containers("db"), "the database does not run after the reboot"))
    retry(lambda: check(shop.volume_file("stopped").split() == tasks, "the database got no stop signal"))


@drill
def reboot_under_load(cluster, shop, dice):
    """No request through the other nodes is lost."""
    node = dice.choice(cluster.nodes)
    if len(node.containers("web")) == shop.replicas:
        node = cluster.others(node)[0]
    with traffic(cluster.others(node), pause=0.1) as counts:
        node.shut_down()
        cluster.revive([node])
        retry(lambda: check_all(cluster, shop))
    check(counts["requests answered"] and not counts["requests lost"],
          f"during the reboot of {node.name}: {dict(counts)}")


@drill
def hung_leader_disk(cluster, shop, dice):
    """The other managers go on, and show the reason."""
    node = cluster.leader()
    with cluster.avoiding(node), node.frozen_disk():
        shop.write()
        await_condition(cluster, node, "disk-stalled")


@drill
def slow_disks(cluster, shop, dice):
    """Managers whose syncs take longer than an election still elect a leader."""
    node = cluster.leader()
    with cluster.avoiding(node), faults.delayed_syncs(cluster.managers, 2500):
        node.stop(signal.SIGKILL)
        shop.write()


@drill
def full_worker(cluster, shop, dice):
    """The node shows what it lacks, and an update completes on the others."""
    node = cluster.worker()
    with dice.choice([faults.no_space, faults.no_inodes])(cluster, node, dice):
        await_condition(cluster, node, "disk-full")
        cluster.must("service update --force shop_web")
        retry(lambda: check(sum(len(other.containers("web")) for other in cluster.others(node))
                            == shop.replicas and not node.containers("web"), f"web stays on {node.name}"))


@drill
def hung_helpers(cluster, shop, dice):
    """Helper programs that hang hold up neither names nor an update."""
    node = dice.choice(cluster.nodes)
    with faults.paused(node, "swarm-"):
        cluster.must("service update --force shop_probe")
        await_condition(cluster, node, "helper-hung")
        retry(lambda: check_all(cluster, shop))


@drill
def crash_without_managers(cluster, shop, dice):
    """The worker restarts the container by itself."""
    node = cluster.worker()
    for manager in cluster.managers:
        manager.stop(signal.SIGKILL)
    crashed = set(node.containers("probe"))
    send(crashed, signal.SIGKILL)
    retry(lambda: check(set(node.containers("probe")) - crashed, f"{node.name} restarts no container"))


def cut_off_managers(cluster, shop, surviving):
    def tasks():
        return {task for node in cluster.nodes for name in surviving
                for task in node.containers(name).values()}

    before = tasks()
    with contextlib.ExitStack() as lasting:
        for node in cluster.managers:
            lasting.enter_context(faults.isolate(cluster, node, None))
        time.sleep(OUTAGE_SECONDS)
    retry(lambda: check_all(cluster, shop))
    check(before <= tasks(), f"healthy tasks were ended: {before - tasks()}")


@drill
def managers_cut_off(cluster, shop, dice):
    """No container ends because each manager has reached nobody for a while."""
    cut_off_managers(cluster, shop, ["web", "db", "probe"])


@drill
def sole_manager_cut_off(cluster, shop, dice):
    """A leader that loses all other nodes ends no task that it cannot replace."""
    demoted = dice.sample(cluster.managers, 2)
    for node in demoted:
        cluster.managers.remove(node)
        cluster.must("node demote " + node.name)
    retry(lambda: check_all(cluster, shop))
    cut_off_managers(cluster, shop, ["db", "probe"])
    for node in demoted:
        cluster.must("node promote " + node.name)
        cluster.managers.append(node)


@drill
def clock_ahead(cluster, shop, dice):
    """Nodes work again once their clocks are right. Certificates are due after 80 days, and over at 100."""
    nodes = dice.choice([cluster.nodes, [dice.choice(cluster.nodes)]])
    days = dice.choice([80, 100])
    print(f"{days} days on", *(node.name for node in nodes))
    for node in nodes:
        node.stop()
    for node in nodes:
        node.start(days_ahead=days)
    time.sleep(OUTAGE_SECONDS)
    for node in nodes:
        node.stop(signal.SIGKILL, may_have_ended=days == 100)


@drill
def cloned_worker(cluster, shop, dice):
    """The managers serve the original only, and name both addresses."""
    node, clone = cluster.worker(), cluster.spare
    with node.frozen_disk():
        run("cp", "--sparse=always", node.disk, clone.disk)
    cluster.revive([clone])
    message = await_condition(cluster, node, "cloned")
    check(node.address in message and clone.address in message, "an address is missing: " + message)
    cluster.must("service update --force shop_probe")
    retry(lambda: check_all(cluster, shop))
    check(not clone.containers(), "the clone runs containers")
    clone.cut_power()


@drill
def late_interface(cluster, shop, dice):
    """A node waits for its interface. A restricted one listens nowhere else, also afterwards."""
    node = dice.choice(cluster.nodes)
    node.shut_down()
    node.boot()
    node.type("ip address flush eth0 && ip link set eth0 down name late")
    node.start()
    if node in cluster.restricted:
        await_log(node, "waiting for its network")
        check(not node.type("ss -Hltn sport = 4242"), f"{node.name} listens without its interface")
    else:
        await_log(node, "Stands for election" if node in cluster.managers else "session with the manager")
    node.type(f"ip link set late name eth0 up && ip address add {node.address}/24 dev eth0 && "
              f"ip route add default via {BRIDGE}")
    retry(lambda: check_all(cluster, shop))
    check(not node.has_logged("127.0.0.1:4242"), f"{node.name} has chosen its loopback address")
    if node in cluster.restricted:
        listeners = node.type("ss -Hltn sport = 4242").splitlines()
        check(all(node.address in line for line in listeners), f"{node.name} listens at {listeners}")


@drill
def restore_beside_majority(cluster, shop, dice):
    """The two other managers keep their newer log, and accept changes. The restored one can join anew."""
    node = dice.choice(cluster.managers)
    backup = f"{node.folder}/{dice.getrandbits(32)}.backup"
    cluster.must("cluster backup " + backup)
    shop.write()
    node.stop()
    node.start("--restore", backup)
    cluster.must("node ls", at=node)
    # It has answered the others. They may not log that, because they do so only every five minutes.
    await_log(node, "two different logs")
    with cluster.avoiding(node):
        shop.write()
        node.stop()
        cluster.must("node demote " + node.name)
        cluster.must("node remove --force " + node.name, done="not found")
    node.type("cd /var/lib/swarmd && rm -r certificates raft state.json")
    node.start()
    cluster.join(node)
