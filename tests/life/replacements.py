"""A manager that has the shop's database is replaced by a new machine with its name and address."""
import json
import re
from pathlib import Path

from cluster import retry
from drills import drill, repair_web
from life import Life
from machines import check
from node import Node
from steps import NODE, THREE_MANAGERS


def run_once(life: Life, *words: str) -> str:
    """The command gets no second attempt, because the operator should need none."""
    done = life.cluster.attempt(*words, "--timeout", "170s")
    print("$ swarmctl", *words, "\n" + done.stdout + done.stderr)
    check(done.returncode == 0, f"swarmctl {' '.join(words)}\n{done.stdout}{done.stderr}")
    return str(done.stdout)


def bring_database(life: Life, node: Node) -> None:
    if life.shop.database_node() is not node:
        life.history.now.changed.add("db")
        run_once(life, "volume", "move", "shop_data", node.name)
        life.settle()


def back_up(life: Life) -> set[str]:
    """Returns the orders that the backup must have."""
    run_once(life, "backup", "enable", str(Path("repository").resolve()), "--key-file", "backup.key",
             "--schedule", "0 0 29 2 *")
    committed = set(life.visitors.committed)
    run_once(life, "backup", "run", "shop_data")
    return committed


def reachable_managers(life: Life) -> set[str]:
    return {each["ID"] for each in life.cluster.get("/nodes")
            if each.get("ManagerStatus", {}).get("Reachability") == "reachable"}


def command_of_status(life: Life) -> list[str]:
    problems = json.loads(life.cluster.attempt("status", "--format", "json").stdout or "[]")
    commands = re.findall(r"`swarmctl (node retire \w+ --if-down)`", str(problems))
    check(len(commands) == 1, f"status names no node to retire: {problems}")
    return str(commands[0]).split()


def install_anew(life: Life, node: Node) -> None:
    node.format_disk()
    life.cluster.revive([node])
    life.cluster.join(node)


def replace_living(life: Life, node: Node) -> None:
    life.allow(ending=[node], failing=[node])
    run_once(life, "node", "retire", node.name)
    life.write()
    # The other nodes learn only now that the machine is gone.
    life.allow(failing=life.cluster.nodes)
    node.shut_down()
    install_anew(life, node)


def replace_dead(life: Life, node: Node, joins_first: bool) -> None:
    cluster, saved = life.cluster, back_up(life)
    life.allow(ending=[node], failing=cluster.nodes)
    node.cut_power()
    life.write()
    command = retry(lambda: command_of_status(life))
    # Later orders had neither a backup nor a living node.
    life.visitors.committed &= saved
    if joins_first:
        install_anew(life, node)
        retry(lambda: check(len(reachable_managers(life)) >= 3, "the new manager is not reachable"))
        # The leader sends each of these writes to the dead manager's address too.
        for _ in range(10):
            life.write()
            check(node.id not in retry(lambda: reachable_managers(life)),
                  "the new machine answers for the dead manager")
        command = retry(lambda: command_of_status(life))
    hints = re.findall(r"`swarmctl (backup restore [^`]*)`", run_once(life, *command))
    check(hints, "the command does not say how to get the database back")
    life.write()
    for hint in hints:
        run_once(life, *hint.split())
    if not joins_first:
        install_anew(life, node)


@drill(NODE, ("alive", "dead", "reinstalled"), weight=0, machines=THREE_MANAGERS)
def replace_manager(life: Life, node: Node, how: str) -> None:
    """No order is lost that had a backup or a living node. Then the cluster survives another failure."""
    cluster = life.cluster
    repair_web(life)
    bring_database(life, node)
    life.history.now.changed.add("db")
    life.history.now.disturbed.add(node.name)
    # An earlier backup of the cluster would not know the new node.
    life.user.backup = None
    with cluster.avoiding(node):
        replace_living(life, node) if how == "alive" else replace_dead(life, node, how == "reinstalled")
    life.settle()
    other = next(each for each in cluster.managers if each is not node)
    life.history.now.disturbed.add(other.name)
    life.allow(failing=[other])
    other.stop()
    with cluster.avoiding(other):
        life.write()
    life.counters["managers replaced"] += 1
