"""What must become true again after each step. A check raises a failure that says what differs, and the run
repeats all checks until they pass. So the cheap checks come first."""
import collections
import re
from collections.abc import Callable

from life import CHECKS, Life
from machines import check
from shop import BROKEN, Json, definition_in

Check = Callable[[Life], None]


def when_settled(function: Check) -> Check:
    CHECKS.append(function)
    return function


def with_shop(function: Check) -> Check:
    when_settled(lambda life: function(life) if life.shop.is_open else None)
    return function


def wanted_tasks(life: Life, name: str) -> list[Json]:
    filters = f'{{"service":["shop_{name}"],"desired-state":["ready","running"]}}'
    return list(life.cluster.get("/tasks?filters=" + filters))


def revision(spec: Json) -> tuple[object, ...]:
    return spec.get("ForceUpdate"), spec["ContainerSpec"].get("Env"), spec["ContainerSpec"].get("Secrets")


def check_containers(life: Life, name: str, tasks: list[Json], ignored: set[str]) -> None:
    for node in life.cluster.nodes:
        real = sorted(set(node.containers(name).values()) - ignored)
        listed = sorted(task["ID"] for task in tasks if task["NodeID"] == node.id)
        check(real == listed, f"on {node.name}, {name} has the containers {real} and the tasks {listed}")


@when_settled
def nodes_are_ready(life: Life) -> None:
    cluster = life.cluster
    for node in cluster.nodes:
        node.check_running()
    listed = sorted(cluster.get("/nodes"), key=lambda each: str(each["Description"].get("Hostname")))
    names = [each["Description"].get("Hostname") for each in listed]
    check(names == [node.name for node in cluster.nodes], f"the nodes are {names}")
    for node, each in zip(cluster.nodes, listed):
        node.id = each["ID"]
        state = each["Status"]["State"], each.get("ManagerStatus", {}).get("Reachability")
        check(state == ("ready", "reachable" if node in cluster.managers else None),
              f"{node.name} is {state}")
    check(not cluster.get("/swarm")["RootRotationInProgress"], "the root is still being rotated")


@with_shop
def web_is_at_rest(life: Life) -> None:
    """Its update has ended, has paused, or waits for tasks that will never be healthy."""
    shop, service = life.shop, life.cluster.get("/services/shop_web")
    template, replicas = service["Spec"]["TaskTemplate"], service["Spec"]["Mode"]["Replicated"]["Replicas"]
    number, update = definition_in(template), service.get("UpdateStatus", {}).get("State", "")
    check(shop.expected in (None, number), f"web has the definition {number} instead of {shop.expected}")
    tasks, definition = wanted_tasks(life, "web"), shop.definitions[number]
    reached = {task["Slot"] for task in tasks if revision(task["Spec"]) == revision(template)}
    if definition.behaviour == "never-healthy":
        check("paused" in update or len(reached) >= min(definition.parallelism, replicas),
              "the update of web has not begun")
    elif "paused" not in update:
        # A fault may fail a new task, which pauses the update.
        check(update not in ("updating", "rollback_started"), "web is still being updated")
        check(len(reached) == len(tasks), "web has outdated tasks")
    slots = life.history.now.slots = {str(task["Slot"]) for task in tasks}
    check(len(slots) == replicas, f"web needs {replicas} slots, and has {sorted(slots)}")
    started, good = life.history.tasks("web", "starts"), []
    broken = {number for number, each in shop.definitions.items() if each.behaviour in BROKEN}
    for task in tasks:
        slot, number = str(task["Slot"]), definition_in(task["Spec"])
        if number not in broken:
            check(task["Status"]["State"] == "running", f"web.{slot} is {task['Status']}")
            good.append(task)
        # A broken task never runs, but it has to have tried.
        check(any((each.slot, each.definition) == (slot, number) for each in started),
              f"the definition {number} has not started in web.{slot}")
    check(len({task["Slot"] for task in good}) == len(good), "a slot of web has two tasks")
    check_containers(life, "web", good, {task.id for task in started if task.definition in broken})


@with_shop
def other_services_run(life: Life) -> None:
    for name, count in ("db", 1), ("probe", len(life.cluster.nodes)):
        service, tasks = life.cluster.get("/services/shop_" + name), wanted_tasks(life, name)
        update = service.get("UpdateStatus", {}).get("State", "")
        check(update not in ("updating", "rollback_started"), f"{name} is still being updated")
        states = [task["Status"] for task in tasks]
        check([state["State"] for state in states] == ["running"] * count,
              f"{name} needs {count} running tasks, and has {states}")
        check("paused" in update or all(revision(task["Spec"]) == revision(service["Spec"]["TaskTemplate"])
                                        for task in tasks), f"{name} has outdated tasks")
        check_containers(life, name, tasks, set())
    tasks = life.cluster.get('/tasks?filters={"service":["shop_migrate"]}')
    runs = {task["Status"]["State"] for task in tasks if task["DesiredState"] not in ("shutdown", "remove")}
    check(runs <= {"complete", "failed", "shutdown", "rejected"} and not life.containers("migrate"),
          f"the migration is {runs}")


@when_settled
def acknowledged_writes_are_kept(life: Life) -> None:
    for node in life.cluster.managers:
        lost = life.written - {config["Spec"]["Name"] for config in life.cluster.get("/configs", node)}
        check(not lost, f"{node.name} lacks the acknowledged writes {sorted(lost)}")


@with_shop
def committed_rows_are_kept(life: Life) -> None:
    committed = set(life.visitors.committed)
    lost = committed - set(life.shop.volume_file("orders").split())
    check(not lost, f"the database lacks {len(lost)} of {len(committed)} committed orders")
    rows = life.shop.volume_file("rows").split()
    check(rows, "the database has no rows")
    for number, row in enumerate(rows, 1):
        check(row == str(number), f"row {number} of the volume says {row!r}")


@with_shop
def networks_work(life: Life) -> None:
    addresses = collections.defaultdict(list)
    for task in wanted_tasks(life, "web"):
        for attachment in task["NetworksAttachments"] if task["Status"]["State"] == "running" else []:
            addresses[attachment["Network"]["Spec"]["Name"]].append(attachment["Addresses"][0].split("/")[0])
    web, behind = sorted(addresses["shop_front"]), sorted(addresses["shop_back"])
    now = life.history.now
    if not web or not (now.events or now.disturbed or now.may_fail):
        return
    for node in life.cluster.nodes:
        for number in range(12):
            life.visitors.visit(node, by_domain=number < len(web))
        life.visitors.order(node)
    script = (f"for host in {' '.join(web + ['web'] * len(web))}; do timeout 5 wget -qO /dev/null $host || "
              "{ echo $host fails; exit; }; done; nc -w 5 db 80 -e true && nslookup -type=a tasks.web.")
    for task in wanted_tasks(life, "probe"):
        said = life.cluster.manager().swarmctl("exec", task["ID"], "--", "/busybox", "sh", "-c", script)
        check(sorted(re.findall(r"Address: (10\.\S+)", said)) in (web, behind),
              f"web is at {web}, but the probe {task['ID']} says: {said}")
