"""The rows that can be measured, who takes part in each, and how their figures are shown."""
from dataclasses import dataclass

CONTENDERS = {"swarmd": "swarmd", "before": "swarmd before", "docker": "Docker", "nomad": "Nomad",
              "compose": "Compose", "crun": "bare crun", "tar": "bare tar"}
OURS = ("swarmd", "before")
ORCHESTRATORS = (*OURS, "docker", "nomad")
SWARMS = (*OURS, "docker")
DEPLOYERS = (*SWARMS, "compose")


@dataclass(frozen=True)
class Sizes:
    containers: int = 50
    services: int = 2000
    tasks: int = 5000
    minutes: int = 120


@dataclass(frozen=True)
class Figure:
    name: str
    # Fields of Sizes in braces are filled in.
    title: str
    unit: str
    more_is_better: bool = False
    plotted: bool = True


@dataclass(frozen=True)
class Row:
    contenders: tuple[str, ...]
    rounds: int
    figures: tuple[Figure, ...]


FAILED_CALLS = Figure("failed", "calls that fail meanwhile, of 100 a second", "", plotted=False)
WEAR_FIGURES = (("memory", "a manager's own memory", "MB"), ("descriptors", "its descriptors", ""),
                ("disk", "its state folder", "MB"), ("objects", "stored objects", ""))
COMPOSE_FIGURES = (("up", "`compose up -d` of three unchanged services"), ("ps", "`compose ps`"),
                   ("exec", "`compose exec`"), ("run", "`compose run --rm`"),
                   ("logs", "`compose logs` with 3,000 lines"), ("restart", "`compose restart`"),
                   ("restarted", "the same, until the site answers again"), ("down", "`compose down`"))
ROWS = {
    "stack": Row(DEPLOYERS, 3, (
        Figure("first", "a stack of five services, until its site answers", "s"),
        Figure("release", "an update of three of them, until the new version answers", "s"),
        Figure("ended", "the same update, until the command returns", "s"),
        Figure("away", "the site's downtime in that update", "s"))),
    "layer": Row(DEPLOYERS, 3, (
        Figure("release", "one changed layer, until three nodes serve it", "s"),
        Figure("rollback", "its rollback", "s"),
        Figure("failed", "failed requests in both, at 20 a second", ""))),
    "idle-stack": Row(DEPLOYERS, 3, (
        Figure("megabytes", "proportional memory of an idle node with that stack", "MB"),
        Figure("processor", "its use of one CPU", "%"))),
    "compose": Row((*OURS, "compose"), 3, tuple(
        Figure(name, title, "ms", plotted=False) for name, title in COMPOSE_FIGURES)),
    "compose-docker": Row(OURS, 3, tuple(
        Figure(name, title + ", with the executor `docker`", "ms", plotted=False)
        for name, title in COMPOSE_FIGURES)),
    "containers": Row((*ORCHESTRATORS, "crun"), 3, (
        Figure("seconds", "{containers:,} containers, from the request until all run", "s"),
        Figure("megabytes", "memory overhead for each container", "MB", plotted=False))),
    "containers-docker": Row(OURS, 3, (
        Figure("seconds", "{containers:,} containers with the executor `docker`", "s"),)),
    "image": Row((*SWARMS, "tar"), 3, (
        Figure("seconds", "an image that the node lacks, until it runs", "s"),)),
    "worker-dies": Row(SWARMS, 3, (Figure("seconds", "a worker dies, until its task runs elsewhere", "s"),)),
    "leader-dies": Row(SWARMS, 3, (
        Figure("seconds", "the leader dies, until its task runs elsewhere", "s"),)),
    "outage": Row(SWARMS, 3, (
        Figure("restarted", "a worker is disconnected for 10 s: tasks restarted, of 2", "", plotted=False),
        Figure("seconds", "time without an answer from them", "s", plotted=False))),
    "command": Row(SWARMS, 3, (Figure("milliseconds", "`service ls`, as a whole process", "ms"),)),
    "command-ssh": Row(SWARMS, 3, (
        Figure("milliseconds", "`service ls` over ssh, with a round trip of 50 ms", "ms"),
        Figure("first", "the first such command, which logs in", "ms", plotted=False))),
    "create": Row(ORCHESTRATORS, 5, (
        Figure("rate", "create services with one task, 64 clients", "a second", more_is_better=True),)),
    "create-one": Row(ORCHESTRATORS, 3, (
        Figure("rate", "create services with one task, one client", "a second", more_is_better=True),)),
    "list": Row(ORCHESTRATORS, 3, (Figure("milliseconds", "list {tasks:,} tasks", "ms"),)),
    "kill": Row(ORCHESTRATORS, 3, (
        Figure("seconds", "the leader is killed, until the next write", "s"), FAILED_CALLS)),
    "stop": Row(OURS, 3, (
        Figure("seconds", "the leader is stopped, longest time without a write", "s", plotted=False),
        FAILED_CALLS)),
    "memory": Row(ORCHESTRATORS, 3, (
        Figure("megabytes", "resident memory of an idle node", "MB"),
        Figure("anonymous", "the part of it that is not mapped from files", "MB", plotted=False))),
    "wear": Row(("swarmd",), 1, (
        Figure("killed", "{minutes} minutes on machines of 512 MB: kills for memory", "", plotted=False),
        *(Figure(f"{name}-{when}", f"{title}, {text}", unit) for name, title, unit in WEAR_FIGURES
          for when, text in (("half", "at half time"), ("end", "at the end"))))),
}


def executor_of(row: str) -> str:
    return "docker" if row.endswith("-docker") else "oci"
