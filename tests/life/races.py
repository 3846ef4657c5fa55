"""Races deployments and rollbacks, and kills their clients and the leader after any line of their output."""
import random
import re
import signal
import subprocess
from pathlib import Path
from typing import NamedTuple

from drills import drill, repair_web
from life import Life
from machines import check, eventually
from shop import BROKEN
from steps import Numbers

KINDS = ("good", "good", "good", "crash", "loopback", "rollback")


class Client(NamedTuple):
    # The definition that it deploys, or None for a rollback.
    definition: str | None
    process: subprocess.Popen[bytes]
    output: Path


def start_client(life: Life, dice: random.Random) -> Client:
    shop, kind = life.shop, dice.choice(KINDS)
    words, number = ["stack", "rollback", "shop", "--wait"], None
    if kind != "rollback":
        shop.edit_migration(dice.choice([0, 0, 2]), with_database=dice.random() < 0.3)
        words = [*shop.prepare(shop.definitions[shop.current]._replace(behaviour=kind)), "--atomic"]
        number = str(len(shop.definitions))
        # It may follow a rollback to a release with any image.
        life.history.images[number] |= {task.image for task in life.history.tasks("web", "starts")}
    if kind == "loopback":
        # Its tasks are healthy, but nobody can reach them.
        life.history.now.may_replace_all = True
    shop.announce_rollback()
    output = Path(life.user.project.new_name("client"))
    with open(output, "w") as file:
        command = dice.choice(life.cluster.managers).command(*words, "--timeout", "120s")
        process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=file, stderr=file)
    return Client(number, process, output)


def kill_leader(life: Life) -> None:
    leader = life.cluster.leader()
    life.history.now.disturbed.add(leader.name)
    life.allow(failing=[leader])
    leader.stop(signal.SIGKILL)
    leader.start()


def check_releases(life: Life, clients: list[Client]) -> None:
    """Each command is atomic or a rollback, so one whole release runs, and a good one."""
    history = life.shop.await_release()
    shop, raced, converged = life.shop, {client.definition for client in clients}, set()
    for release in history:
        web, database = ("".join(re.findall(r"\bV=(\d+)", str(release["services"].get(name)))[:1])
                         for name in ("shop_web", "shop_db"))
        is_broken = web in shop.definitions and shop.definitions[web].behaviour in BROKEN
        if release["state"] == "CONVERGED" and web in raced:
            check(not is_broken, f"the broken definition {web} has converged")
            check(shop.databases[web] == database, f"a release mixes web {web} with db {database}")
            converged.add(web)
        # An earlier release may have converged with a broken site, if it changed only other services.
        if release is history[-1] and (web in raced or not is_broken):
            check(release["state"] == "CONVERGED", f"the last release is {release['state']}")
    for definition, process, output in clients:
        printed = output.read_text()
        print(printed, end="")
        life.counters["races superseded"] += "has ended this release" in printed
        life.counters["races rolled back"] += "was rolled back to" in printed
        life.counters["races won"] += process.returncode == 0
        check(process.returncode or definition in {None, *converged},
              f"the client of definition {definition} has succeeded, but its release has not converged")


@drill(Numbers(map(str, range(1, 1000))), weight=2)
def race(life: Life, seed: str) -> None:
    repair_web(life)
    if life.shop.await_release()[-1]["state"] != "CONVERGED":
        life.shop.deploy()
        life.settle()
        life.shop.await_release()
    dice, clients = random.Random(int(seed)), []
    # Racing releases with different numbers of replicas remove slots and create them again.
    if len({len(period.slots) for period in life.history.periods} - {0}) > 1:
        life.history.now.may_replace_all = True
    for _ in range(dice.randint(1, 3)):
        clients.append(client := start_client(life, dice))
        lines = dice.randint(0, 16)
        eventually("the client prints", lambda: client.output.read_text().count("\n") >= lines or
                   client.process.poll() is not None, 300)
        for victim in dice.sample(["client", "leader"], dice.choice([0, 0, 1, 1, 2])):
            client.process.kill() if victim == "client" else kill_leader(life)
            life.counters["killed " + victim] += 1
    for client in clients:
        client.process.wait(300)
    check_releases(life, clients)
