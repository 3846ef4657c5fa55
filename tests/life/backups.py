"""A deployer changes or removes a stack that has backups, and a fault hits the next backup."""
import contextlib
import json
import threading
from dataclasses import dataclass, field
from pathlib import Path

import faults
from cluster import FAILURES, retry
from drills import drill
from history import Violation
from life import Life
from node import Node
from shop import service
from steps import NODE

RULES = ("promised-backups-stay", "saved-backups-restore")
CHANGES = ("shorten", "leave_out", "remove", "remove_with_volumes", "foreign_reader")
FAULTS = ("kill_swarmd", "stop_swarmd", "reboot", "power_cut", "cut_link", "stall", "no_space")
SHORT = {"swarm.backup.keep": "last=1"}


@dataclass
class Vault:
    """A stack with one volume. Its client notes which rows it had committed before each backup."""
    life: Life
    name: str
    rows: str = ""
    # By the IDs of the backups.
    committed: dict[str, str] = field(default_factory=dict)
    promised: set[str] = field(default_factory=set)

    @property
    def volume(self) -> str:
        return self.name + "_data"

    def as_admin(self, *words: str) -> str:
        return str(retry(lambda: self.life.cluster.manager().swarmctl(*words)))

    def as_deployer(self, *words: str) -> str:
        address = f"tcp://{self.life.cluster.manager().address}:4242"
        return self.as_admin(*words, "-s", address, "--credentials", self.name + ".grant")

    def write_file(self, stack: str, mount: str, labels: dict[str, str]) -> str:
        one = service(stack, deploy={"labels": labels}, stop_signal="SIGKILL")
        one.update(command=["/busybox", "sleep", "99999"], volumes=[mount])
        volumes = {"data": {} if stack == self.name else {"external": True, "name": self.volume}}
        Path(stack + ".yaml").write_text(json.dumps({"services": {"db": one}, "volumes": volumes}))
        return stack + ".yaml"

    def deploy(self, labels: dict[str, str]) -> None:
        file = self.write_file(self.name, "data:/d", labels)
        self.as_deployer("stack", "deploy", "-c", file, self.name, "--wait")

    def commit_row(self) -> None:
        self.rows += f"row-{len(self.rows)},"
        self.as_deployer("exec", self.name + "_db", "--", "/busybox", "sh", "-c",
                         f"printf {self.rows} > /d/rows && /busybox sync /d/rows /d")

    def note_backups(self, are_promised: bool) -> set[str]:
        backups = json.loads(self.as_admin("backup", "ls", self.volume, "--format", "json"))
        listed = {one["id"] for one in backups}
        for new in listed - set(self.committed):
            self.committed[new] = self.rows
            self.promised |= {new} if are_promised else set()
        return listed

    def change(self, what: str) -> None:
        if what.startswith("remove"):
            self.as_deployer("stack", "rm", self.name)
            if what == "remove_with_volumes":
                self.as_deployer("volume", "rm", self.volume)
        elif what == "foreign_reader":
            reader = self.name + "reader"
            file = self.write_file(reader, "data:/d:ro", SHORT)
            self.as_admin("stack", "deploy", "-c", file, reader, "--wait")
        else:
            self.deploy(SHORT if what == "shorten" else {"swarm.backup": "false"})

    def judge(self, listed: set[str]) -> None:
        life = self.life
        if (gone := self.promised - listed) and RULES[0] in life.rules:
            raise Violation(RULES[0], f"the backups {sorted(gone)} of {self.volume} are gone")
        for one in listed if RULES[1] in life.rules else ():
            rows = self.as_admin("backup", "export", "--id", one, "--path", "rows", "-")
            if rows != self.committed[one]:
                raise Violation(RULES[1], f"backup {one} has {rows!r}, but not {self.committed[one]!r}")
            life.counters["backups restored"] += 1


def back_up_during(life: Life, what: str, node: Node) -> None:
    def run() -> None:
        with contextlib.suppress(*FAILURES):
            life.cluster.attempt("backup", "run", "--timeout", "60s")

    client = threading.Thread(target=run, daemon=True)
    client.start()
    life.history.now.disturbed.add(node.name)
    # The moment of the fault and its length are part of the drill.
    client.join(life.dice.uniform(0, 5))
    with getattr(faults, what)(life, node):
        client.join(2)
    life.cluster.revive(life.cluster.nodes)
    client.join()


@drill(CHANGES, FAULTS, NODE)
def keep_backups(life: Life, change: str, fault: str, node: Node) -> None:
    vault = Vault(life, life.user.project.new_name("vault"))
    vault.as_admin("backup", "enable", str(Path("repository").resolve()), "--key-file", "backup.key",
                   "--schedule", "0 0 29 2 *", "--keep", "last=50")
    name = vault.name
    life.cluster.must(f"access grant {name} --role deployer --stack {name} --out {name}.grant")
    vault.deploy({})
    for _ in range(2):
        vault.commit_row()
        vault.as_deployer("backup", "run", vault.volume)
        vault.note_backups(are_promised=True)
    vault.commit_row()
    vault.change(change)
    back_up_during(life, fault, node)
    # A manager that has died may have left its lock.
    vault.as_admin("backup", "unlock")
    for _ in range(2):
        vault.as_admin("backup", "run")
    vault.judge(vault.note_backups(are_promised=False))
    for stack in name + "reader", name:
        life.cluster.must(f"stack rm {stack}", done="(?i)nothing found|not found|nothing belongs")
    vault.as_admin("backup", "disable")
