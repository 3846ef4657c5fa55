"""One round of one row for one contender. sandbox.py runs this program in new namespaces; it prints JSON."""
import json
import os
import resource
import signal
import sys
import threading
from pathlib import Path
from typing import Callable

import experiments
import releases
from contender import Orchestrator
from crun import Crun
from hosts import Hosts
from large_image import Tar
from nomad import Nomad
from rows import Sizes, executor_of
from stacks import Compose, Deployer, DockerStacks, SwarmdStacks
from swarms import Docker, Swarm, Swarmd
from wear import wear


def orchestrator(name: str, row: str, hosts: Hosts, build: Path) -> Orchestrator:
    if name == "docker":
        return Docker(hosts)
    if name == "nomad":
        return Nomad(hosts)
    return Swarmd(hosts, build, executor_of(row))


def deployer(name: str, row: str, hosts: Hosts, build: Path) -> Deployer:
    if name == "compose":
        return Compose(hosts)
    if name == "docker":
        return DockerStacks(Docker(hosts))
    return SwarmdStacks(Swarmd(hosts, build, executor_of(row)))


def measure(contender: Orchestrator, row: str, sizes: Sizes) -> dict[str, float]:
    by_row: dict[str, Callable[[], dict[str, float]]] = {
        "containers": lambda: experiments.containers(contender, sizes.containers),
        "containers-docker": lambda: experiments.containers(contender, sizes.containers),
        "create": lambda: experiments.create(contender, sizes.services, 64),
        "create-one": lambda: experiments.create(contender, (sizes.services + 3) // 4, 1),
        "list": lambda: experiments.list_tasks(contender, sizes.tasks),
        "kill": lambda: experiments.failover(contender, signal.SIGKILL),
        "stop": lambda: experiments.failover(contender, signal.SIGTERM),
        "memory": lambda: experiments.idle_memory(contender),
    }
    if isinstance(contender, Swarm):
        swarm: Swarm = contender
        by_row |= {
            "image": lambda: experiments.large_image(swarm),
            "worker-dies": lambda: experiments.machine_dies(swarm, leader=False),
            "leader-dies": lambda: experiments.machine_dies(swarm, leader=True),
            "outage": lambda: experiments.outage(swarm),
            "command": lambda: experiments.command(swarm),
            "command-ssh": lambda: experiments.command(swarm, over_ssh=True),
            "wear": lambda: wear(SwarmdStacks(swarm), sizes.minutes),
        }
    return by_row[row]()


def end_with_input() -> None:
    os.read(0, 1)
    os._exit(1)


def main() -> None:
    if (os.getppid(), os.getpid()) != (1, 2):
        sys.exit("this program needs namespaces of its own: run bench/against-peers")
    threading.Thread(target=end_with_input, daemon=True).start()
    # Each call that waits for an election has a connection.
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    hosts, request = Hosts(Path(sys.argv[1])), json.loads(sys.argv[2])
    name, row, sizes = request["contender"], request["row"], Sizes(**request["sizes"])
    if name == "crun":
        crun = Crun(hosts)
        # Nothing of crun stays beside a container, so there is no memory to report.
        figures = {"seconds": experiments.containers(crun, sizes.containers)["seconds"]}
        version = crun.version()
    elif name == "tar":
        tar = Tar(hosts)
        figures, version = experiments.large_image(tar), tar.version()
    elif row in releases.EXPERIMENTS:
        stacks = deployer(name, row, hosts, Path(request["build"]))
        figures, version = releases.EXPERIMENTS[row](stacks), stacks.version()
    else:
        contender = orchestrator(name, row, hosts, Path(request["build"]))
        figures = measure(contender, row, sizes)
        version = contender.version()
    print(json.dumps({"version": version, "figures": figures}))


if __name__ == "__main__":
    main()
