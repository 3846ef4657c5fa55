"""What the operator does to the shop and to the cluster."""
import contextlib
import re
from collections.abc import Iterator
from pathlib import Path

from checks import wanted_tasks
from cluster import FAILURES, retry
from history import Definition
from life import Life
from machines import check, eventually
from node import Node
from shop import definition_in
from steps import NODE, ONE_MANAGER, SEVERAL, THREE_MANAGERS, Kind, Numbers, step

BEHAVIOURS = ("good", "good", "good", "slow", "slow", "crash", "crash", "never-healthy", "never-healthy")
ORDERS = ("stop-first", "stop-first", "start-first")
IMAGES = ("same", "same", "same", "same", "tag", "flag", "policy")


@step(Kind.DRILL, weight=0)
def open_shop(life: Life) -> None:
    """The database has its data on the last machine."""
    if not life.shop.is_open:
        life.shop.registry.start()
        life.cluster.must("volume create shop_data --node " + life.cluster.nodes[-1].name, done="exists")
        life.shop.create()
        life.visitors.start()
        life.monitor.start()


@step(Kind.ACTION, BEHAVIOURS, ORDERS, Numbers("1112"), IMAGES, weight=14, needs_shop=True)
def release(life: Life, behaviour: str, order: str, parallelism: str, image: str) -> None:
    life.shop.deploy(Definition(behaviour, order, int(parallelism)), image)


@step(Kind.ACTION, ("alone", "with-database"), weight=2, needs_shop=True)
def migrate(life: Life, how: str) -> None:
    life.shop.edit_migration(3, how == "with-database")
    life.shop.deploy()


@step(Kind.ACTION, ("crash", "long-migration"), weight=2, needs_shop=True)
def failed_atomic_release(life: Life, cause: str) -> Iterator[None]:
    """The time for a long migration runs out, so the rollback begins while the migration still runs."""
    shop = life.shop
    is_long = cause == "long-migration"
    shop.edit_migration(8 if is_long else 0, with_database=is_long)
    words = shop.prepare(shop.definitions[shop.current]._replace(behaviour="good" if is_long else "crash"))
    shop.announce_rollback()
    life.cluster.attempt(*words, "--atomic", "--timeout", "6s" if is_long else "30s")
    yield
    shop.await_release()


@step(Kind.ACTION, needs_shop=True)
def new_secret(life: Life) -> None:
    life.shop.file.secret += 1
    life.shop.deploy()


@step(Kind.ACTION, Numbers("122334"), weight=2, needs_shop=True)
def scale_web(life: Life, replicas: str) -> None:
    """Like any change of the service, it resumes a paused update."""
    life.history.now.changed.add("web")
    life.history.now.releases.append(life.shop.definitions[life.shop.current])
    life.cluster.must(f"service scale shop_web={replicas}")


@step(Kind.ACTION, ("web", "db", "probe"), weight=3, needs_shop=True)
def update(life: Life, name: str) -> None:
    shop, flags = life.shop, ""
    life.history.now.changed.add(name)
    if name == "web":
        flags = "--env-add V=" + shop.announce(shop.definitions[shop.current])
    life.cluster.must(f"service update --force shop_{name} {flags}")


@step(Kind.ACTION, ("at-once", "after-a-start"), weight=2, needs_shop=True)
def rollback_web(life: Life, when: str) -> None:
    """It changes the service, and takes the change back."""
    shop, earlier = life.shop, set(life.containers("web").values())
    life.cluster.must("service update shop_web --env-add V=" + shop.announce(shop.definitions[shop.current]))
    if when == "after-a-start":
        with contextlib.suppress(*FAILURES):
            eventually("a task starts", lambda: set(life.containers("web").values()) - earlier, 5, pause=0.3)
    shop.announce_rollback()
    life.cluster.must("service rollback shop_web", done="previous spec|no earlier|is kept")


@step(Kind.DRILL, weight=0, needs_shop=True)
def rollback_without_secret(life: Life) -> None:
    """The site must go on serving, although its previous version needs a secret that was removed."""
    shop = life.shop
    Path("extra").write_text("extra\n")
    life.cluster.must("secret create extra extra", done="exists")
    for change in "--secret-add extra", "--secret-rm extra":
        number = shop.announce(shop.definitions[shop.current])
        life.cluster.must(f"service update shop_web {change} --env-add V={number} --wait")
    life.cluster.must("secret rm extra", done="not found")
    shop.announce_rollback()
    life.cluster.attempt("service", "update", "--rollback", "shop_web")


@step(Kind.DRILL, weight=0, needs_shop=True)
def failure_after_hotfix(life: Life) -> None:
    """The rollback of a failed release must keep the update that the operator has awaited just before."""
    shop, working = life.shop, life.shop.definitions[life.shop.current]
    hotfix = shop.announce(working)
    life.cluster.must(f"service update shop_web --env-add V={hotfix} --wait")
    words = shop.prepare(working._replace(behaviour="crash"))
    shop.announce_rollback()
    life.cluster.attempt(*words, "--atomic", "--timeout", "30s")
    shop.await_release()
    found = definition_in(life.cluster.get("/services/shop_web")["Spec"]["TaskTemplate"])
    check(found == hotfix, f"the rollback has returned to definition {found}, and not to {hotfix}")


@step(Kind.ACTION, weight=4, needs_shop=True)
def rollback_shop(life: Life) -> Iterator[None]:
    """A second attempt could undo the first, so the operator does not repeat it."""
    life.shop.announce_rollback()
    failed = life.cluster.attempt("stack", "rollback", "shop").returncode
    yield
    if failed and life.history.now.disturbed:
        life.shop.await_release()


@step(Kind.ACTION, weight=0.5, needs_shop=True)
def redeploy(life: Life) -> None:
    life.shop.remove()
    life.shop.create()


@step(Kind.ACTION, NODE, ("plain", "with-volumes", "by-force"), weight=4)
def drain(life: Life, node: Node, how: str) -> Iterator[None]:
    # A database that moves starts on another node.
    life.history.now.changed |= {"db"} if how == "with-volumes" else set()
    life.allow(ending=[node])
    flags = {"with-volumes": ["--move-volumes"], "by-force": ["--force"]}.get(how, [])
    life.user.swarmctl("node", "drain", node.name, *flags)
    yield
    # The tasks stay if their successors cannot start.
    with contextlib.suppress(*FAILURES):
        eventually("web leaves", lambda: len(life.cluster.nodes) == 1 or not node.containers("web"), 10, 0.5)
    life.user.check()
    life.cluster.must("node activate " + node.name, done="already active")


@step(Kind.ACTION, NODE, machines=SEVERAL, needs_shop=True)
def move_database(life: Life, node: Node) -> None:
    life.history.now.changed.add("db")
    life.user.swarmctl("volume", "move", "shop_data", node.name)


@step(Kind.ACTION)
def backup(life: Life) -> None:
    file = f"{life.user.folder}/{life.user.project.new_name('backup')}"
    life.cluster.must("cluster backup " + file, done="exists")
    life.user.backup, life.backed_up = file, set(life.written)


def find_moved_database(life: Life, home: Node) -> None:
    """If the volume has moved since the backup, the database waits until the operator follows its hint."""
    tasks = wanted_tasks(life, "db")
    for hint in re.findall(r"`swarmctl (volume forget [^`]*)`", str(tasks)):
        life.cluster.manager().swarmctl(*hint.split())
    check([task.get("NodeID") for task in tasks] == [home.id], f"the database is not on {home.name}: {tasks}")


@step(Kind.DRILL, machines=ONE_MANAGER, weight=1.5)
def restore(life: Life) -> None:
    """The cluster returns to the services of its last backup."""
    if life.user.backup:
        life.shop.announce_rollback()
        life.history.now.may_replace_all = True
        life.allow(ending=life.cluster.nodes)
        home = life.shop.database_node() if life.shop.is_open else None
        life.cluster.manager().stop()
        life.cluster.manager().start("--restore", life.user.backup)
        life.written = set(life.backed_up)
        life.user.releases.clear()
        if home:
            retry(lambda: find_moved_database(life, home))


@step(Kind.ACTION, weight=0.5)
def rotate_root(life: Life) -> None:
    life.user.backup = None
    life.cluster.must("cluster update --rotate-ca")


@step(Kind.ACTION, NODE, machines="mmmw")
def promote(life: Life, old: Node) -> Iterator[None]:
    """The worker takes the place of a manager."""
    cluster, new = life.cluster, life.cluster.worker()
    old = cluster.managers[0] if old is new else old
    cluster.must("node promote " + new.name, done="already")
    yield
    cluster.managers.remove(old)
    cluster.managers.append(new)
    cluster.must("node demote " + old.name, done="already")


@step(Kind.ACTION, NODE, machines=THREE_MANAGERS)
def demote(life: Life, node: Node) -> Iterator[None]:
    if node in life.cluster.managers:
        with life.cluster.avoiding(node):
            life.cluster.must("node demote " + node.name, done="already")
            yield
            life.cluster.must("node promote " + node.name, done="already")


@step(Kind.ACTION, NODE, machines=SEVERAL)
def rejoin(life: Life, node: Node) -> None:
    if life.cluster.managers != [node]:
        life.allow(ending=[node], failing=life.cluster.nodes)
        # An earlier backup would not know this node.
        life.user.backup = None
        life.cluster.remove(node)
        life.cluster.join(node)


@step(Kind.DRILL, NODE, machines=SEVERAL, weight=1.5)
def replace_machine(life: Life, node: Node) -> None:
    """The operator empties the machine, and a new machine with an empty disk takes its name and address."""
    cluster = life.cluster
    if cluster.managers == [node]:
        return
    life.history.now.changed.add("db")
    life.allow(ending=[node], failing=cluster.nodes)
    if life.user.swarmctl("node", "drain", node.name, "--move-volumes", "--wait") is None:
        cluster.must("node activate " + node.name, done="already active")
        return
    life.user.check()
    life.user.backup = None
    cluster.remove(node)
    node.shut_down()
    node.format_disk()
    cluster.revive([node])
    cluster.join(node)
    life.user.note_own_deletion()
    life.counters["machines replaced"] += 1
