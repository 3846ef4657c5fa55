"""What must hold again after each round. A check raises a failure that says what differs."""
import re
from concurrent.futures import ThreadPoolExecutor

from machines import check
from shop import answers


def check_nodes(cluster):
    """Returns the machines by the ids of their nodes."""
    for node in cluster.nodes:
        node.check_running()
    listed = sorted(cluster.get("/nodes"), key=lambda each: each["Description"].get("Hostname", ""))
    names = [each["Description"].get("Hostname") for each in listed]
    check(names == [node.name for node in cluster.nodes], f"the nodes are {names}")
    for node, each in zip(cluster.nodes, listed):
        state = each["Status"]["State"], each.get("ManagerStatus", {}).get("Reachability")
        check(state == ("ready", "reachable" if node in cluster.managers else None),
              f"{node.name} is {state}")
    check(not cluster.get("/swarm")["RootRotationInProgress"], "the root is still being rotated")
    return {each["ID"]: node for node, each in zip(cluster.nodes, listed)}


def conditions(cluster, node):
    labels = cluster.get("/nodes/" + node.name)["Description"]["Engine"].get("Labels") or {}
    return {name.removeprefix("swarm.condition."): text for name, text in labels.items()
            if name.startswith("swarm.condition.")}


def revision(spec):
    return spec.get("ForceUpdate"), spec["ContainerSpec"].get("Env"), spec["ContainerSpec"].get("Secrets")


def check_services(cluster, shop):
    """Returns the running tasks of each service that is meant to keep running."""
    running = {}
    tasks = cluster.get('/tasks?filters={"desired-state":["running"]}')
    for name, count in ("web", shop.replicas), ("db", 1), ("probe", len(cluster.nodes)):
        service = cluster.get("/services/shop_" + name)
        update = service.get("UpdateStatus", {}).get("State", "")
        check(update not in ("updating", "rollback_started"), f"{name} is still being updated")
        running[name] = [task for task in tasks if task["ServiceID"] == service["ID"]]
        states = [task["Status"]["State"] for task in running[name]]
        check(states == ["running"] * count, f"{name} needs {count} running tasks, and has {states}")
        # A fault may fail a new task, which pauses the update.
        check("paused" in update or all(revision(task["Spec"]) == revision(service["Spec"]["TaskTemplate"])
                                        for task in running[name]), f"{name} has outdated tasks")
    return running


def check_containers(nodes, running):
    for node_id, node in nodes.items():
        for name, tasks in running.items():
            real = sorted(node.containers(name).values())
            listed = sorted(task["ID"] for task in tasks if task["NodeID"] == node_id)
            check(real == listed, f"on {node.name}, {name} has the containers {real} and the tasks {listed}")


def check_networks(cluster, nodes, running):
    for node in cluster.nodes:
        check(all(answers(node) for _ in range(12)), f"the published port fails on {node.name}")
    web = sorted(attachment["Addresses"][0].split("/")[0]
                 for task in running["web"] for attachment in task["NetworksAttachments"]
                 if attachment["Network"]["Spec"]["Name"] == "shop_front")
    pages = " ".join(f"{host}/word" for host in web + ["web"] * len(web))
    script = (f"for page in {pages} db/rows; do timeout 5 wget -qO /dev/null $page || "
              "{ echo $page fails; exit; }; done; nslookup -type=a tasks.web.")

    def probe(task):
        said = cluster.manager().swarmctl("exec", task["ID"], "--", "sh", "-c", script)
        check(sorted(re.findall(r"Address: (10\.\S+)", said)) == web,
              f"web is at {web}, but a container on {nodes[task['NodeID']].name} says: {said}")

    with ThreadPoolExecutor() as pool:
        list(pool.map(probe, running["probe"]))


def check_data(cluster, shop):
    for node in cluster.managers:
        lost = shop.acknowledged - {config["Spec"]["Name"] for config in cluster.get("/configs", node)}
        check(not lost, f"{node.name} lacks the acknowledged writes {sorted(lost)}")
    shop.note_synced_rows()
    rows = shop.volume_file("rows").split()
    for number, row in enumerate(rows, 1):
        check(row == str(number), f"row {number} of the volume says {row!r}")
    check(len(rows) >= shop.synced_rows, f"the volume has {len(rows)} of {shop.synced_rows} synced rows")


def check_all(cluster, shop):
    """The cheap checks come first, because all are repeated until they pass."""
    nodes = check_nodes(cluster)
    running = check_services(cluster, shop)
    check_containers(nodes, running)
    check_data(cluster, shop)
    check_networks(cluster, nodes, running)
