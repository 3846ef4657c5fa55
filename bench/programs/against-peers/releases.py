"""What people wait for each day: deployments and rollbacks, seen from a visitor of the site."""
import concurrent.futures
import contextlib
import itertools
import socket
import time
from dataclasses import dataclass
from typing import Callable

from daily_commands import daily_commands
from hosts import Host, megabytes, processor_seconds, run, wait_for_quiet
from large_image import push_application, start_registry
from stacks import DOMAIN, SITE_PORT, Deployer, SwarmdStacks, server, shop
from swarms import Swarmd

REQUEST_INTERVAL = 0.05
IDLE_SECONDS = 30


@dataclass
class Visits:
    # Seconds from the command's start.
    served: float = 0
    ended: float = 0
    failed: int = 0
    seconds_without_answer: float = 0


def page(hosts: list[Host]) -> list[str]:
    """Returns its words, or none. Like a load balancer, it tries the next host only if it cannot connect."""
    for host in hosts:
        try:
            connection = socket.create_connection((host.address, SITE_PORT), 0.1)
        except OSError:
            continue
        with connection, contextlib.suppress(OSError):
            connection.settimeout(1)
            connection.sendall(b"GET / HTTP/1.0\r\n\r\n")
            return connection.makefile().read().partition("\n\n")[2].split()
        break
    return []


def visit_during(command: Callable[[], None], hosts: list[Host], version: int) -> Visits:
    """Asks the hosts in turn, until the command has ended and as many tasks have served the version."""
    wait_for_quiet()
    visits, tasks, begun = Visits(), set(), time.monotonic()
    with concurrent.futures.ThreadPoolExecutor() as pool:
        running = pool.submit(command)
        for first in itertools.cycle(range(len(hosts))):
            asked = time.monotonic()
            words = page(hosts[first:] + hosts[:first])
            if words[:1] == [str(version)]:
                tasks.add(words[1])
            if len(tasks) == len(hosts) and not visits.served:
                visits.served = time.monotonic() - begun
            if running.done() and not visits.ended:
                running.result()
                visits.ended = time.monotonic() - begun
            if visits.served and visits.ended:
                break
            time.sleep(REQUEST_INTERVAL)
            if not words:
                visits.failed += 1
                visits.seconds_without_answer += time.monotonic() - asked
    return visits


def stack(deployer: Deployer) -> dict[str, float]:
    hosts = [deployer.hosts.add()]
    deployer.start(hosts, pulls=False)
    first = visit_during(lambda: deployer.deploy(shop(1)), hosts, 1)
    second = visit_during(lambda: deployer.deploy(shop(2)), hosts, 2)
    return {"first": first.served, "release": second.served, "ended": second.ended,
            "away": second.seconds_without_answer}


def changed_layer(deployer: Deployer) -> dict[str, float]:
    hosts = [deployer.hosts.add() for _ in range(3)]
    for host in hosts:
        start_registry(host)
    old, new = ({"web": server(version, image=push_application(hosts[0], version, 20),
                               ports=[f"{SITE_PORT}:80"], deploy={"replicas": len(hosts)})}
                for version in (1, 2))
    deployer.start(hosts, pulls=True)
    visit_during(lambda: deployer.deploy(old), hosts, 1)
    release = visit_during(lambda: deployer.deploy(new), hosts, 2)
    rollback = visit_during(lambda: deployer.roll_back(old), hosts, 1)
    return {"release": release.served, "rollback": rollback.served,
            "failed": release.failed + rollback.failed}


def fetch_domain(host: Host, domain: str) -> str:
    return run("curl", "-fsSk", "--retry", 30, "--retry-delay", 1, "--retry-all-errors",
               "--connect-to", f"::{host.address}:", f"https://{domain}")


def idle_stack(deployer: Deployer) -> dict[str, float]:
    hosts = [deployer.hosts.add()]
    deployer.start(hosts, pulls=False)
    visit_during(lambda: deployer.deploy(shop(1, domain=True)), hosts, 1)
    if isinstance(deployer, SwarmdStacks) and isinstance(deployer.swarm, Swarmd):
        fetch_domain(hosts[0], DOMAIN)
    wait_for_quiet()
    before = processor_seconds()
    time.sleep(IDLE_SECONDS)
    return {"processor": (processor_seconds() - before) / IDLE_SECONDS * 100, "megabytes": megabytes("Pss")}


EXPERIMENTS = {"stack": stack, "layer": changed_layer, "idle-stack": idle_stack,
               "compose": daily_commands, "compose-docker": daily_commands}
