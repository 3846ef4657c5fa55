"""What is measured. Each function starts its contender, and returns the figures of one round by name."""
import itertools
import json
import random
import signal
import socket
import statistics
import threading
import time

from client import CallFailed, Connections, encode
from contender import ContainerRunner, Orchestrator, Unpacker
from hosts import Host, megabytes, run, wait_for_quiet
from swarms import Swarm

IDLE_SECONDS = 3
HEARTBEAT_SECONDS = 5
OUTAGE_SECONDS = 10
WRITE_INTERVAL = 0.01


def containers(contender: ContainerRunner, count: int) -> dict[str, float]:
    contender.start_with_image()
    # The first container pays for what a node prepares once.
    contender.run_containers("first", 1)
    wait_for_quiet()
    memory, begun = megabytes("Pss"), time.monotonic()
    contender.run_containers("measured", count)
    return {"seconds": time.monotonic() - begun, "megabytes": (megabytes("Pss") - memory) / count}


def large_image(contender: Unpacker) -> dict[str, float]:
    contender.start_with_registry()
    run("sync")
    wait_for_quiet()
    begun = time.monotonic()
    contender.run_large_image()
    return {"seconds": time.monotonic() - begun}


def machine_dies(contender: Swarm, leader: bool) -> dict[str, float]:
    host, survivor = contender.start_with_task_on_each(leader)
    # At any time between two heartbeats.
    time.sleep(IDLE_SECONDS + random.uniform(0, HEARTBEAT_SECONDS))
    while not (before := contender.running_tasks(survivor)):
        pass
    host.cut_off()
    begun = time.monotonic()
    while not contender.running_tasks(survivor) - before:
        time.sleep(0.05)
    return {"seconds": time.monotonic() - begun}


def answers(host: Host, port: int) -> bool:
    try:
        with socket.create_connection((host.address, port), 0.1) as connection:
            connection.sendall(b"GET /hostname HTTP/1.0\r\n\r\n")
            return bool(connection.recv(1))
    except OSError:
        return False


def outage(contender: Swarm) -> dict[str, float]:
    """A database that starts in 3 s, and a site that starts in 15 s."""
    scripts = {port: f"sleep {start}; exec httpd -f -h /etc" for port, start in ((5432, 3), (8080, 15))}
    hosts = contender.start_with_sites(scripts)
    time.sleep(IDLE_SECONDS + random.uniform(0, HEARTBEAT_SECONDS))
    before = contender.running_tasks(contender.servers[0])
    hosts[-1].cut_off()
    threading.Timer(OUTAGE_SECONDS, hosts[-1].reconnect).start()
    unanswered, end = 0.0, time.monotonic() + 4 * OUTAGE_SECONDS
    while (begun := time.monotonic()) < end:
        answered = all(any(answers(host, port) for host in reversed(hosts)) for port in scripts)
        time.sleep(0.05)
        unanswered += 0 if answered else time.monotonic() - begun
    return {"restarted": len(before - contender.running_tasks(contender.servers[0])), "seconds": unanswered}


def command(contender: Swarm, over_ssh: bool = False) -> dict[str, float]:
    words = contender.start_with_services(10, over_ssh)
    wait_for_quiet()
    seconds = []
    for _ in range(21):
        begun = time.monotonic()
        run(*words)
        seconds.append(time.monotonic() - begun)
    if over_ssh:
        return {"first": seconds[0] * 1000, "milliseconds": statistics.median(seconds[1:]) * 1000}
    return {"milliseconds": statistics.median(seconds) * 1000}


def create(contender: Orchestrator, count: int, clients: int) -> dict[str, float]:
    requests = [contender.creation(f"s{number}") for number in range(count)]
    with Connections(contender.start_node().api) as connections:
        connections.call_all([contender.creation(f"first{number}") for number in range(128)], clients)
        wait_for_quiet()
        processor, begun = time.process_time(), time.monotonic()
        connections.call_all(requests, clients)
        seconds = time.monotonic() - begun
    return {"rate": count / seconds, "client_processors": (time.process_time() - processor) / seconds}


def list_tasks(contender: Orchestrator, count: int) -> dict[str, float]:
    server, path = contender.start_with_tasks(count)
    wait_for_quiet()
    seconds = []
    with Connections(server.api) as connections:
        for _ in range(7):
            begun = time.monotonic()
            reply = connections.call_all([encode("GET", path)], 1)
            seconds.append(time.monotonic() - begun)
    if (listed := len(json.loads(reply.body()))) != count:
        raise CallFailed(f"{path} lists {listed} tasks instead of {count}")
    return {"milliseconds": statistics.median(seconds) * 1000, "bytes": len(reply.body())}


def failover(contender: Orchestrator, ending: signal.Signals) -> dict[str, float]:
    """Writes begin at a fixed rate, whether earlier ones wait or not. So the result does not depend on how
    long a contender holds a call, or on a client's timeout."""
    leader, survivor = contender.start_managers()
    requests = (contender.creation(f"s{number}") for number in itertools.count())
    with Connections(survivor.api) as connections:
        connections.call_all(list(itertools.islice(requests, 20)), 1)
        wait_for_quiet()
        connections.send(next(requests))
        signalled = next_write = time.monotonic()
        leader.process.send_signal(ending)
        successes, failed = [signalled], 0
        ended = recovered = float("inf")
        # Calls that are under way when writes work again get five more seconds.
        while (now := time.monotonic()) < recovered or connections.under_way() and now < recovered + 5:
            if now < ended and leader.process.poll() is not None:
                ended = now
            if now >= next_write:
                next_write = now + WRITE_INTERVAL
                if now < recovered:
                    connections.send(next(requests))
            for reply, begun in connections.receive(next_write - now):
                if reply.status >= 300:
                    failed += 1
                elif begun > signalled and now < recovered:
                    successes.append(time.monotonic())
                    if begun > ended:
                        recovered = now
        return {"seconds": max(later - earlier for earlier, later in itertools.pairwise(successes)),
                "failed": failed + connections.under_way()}


def idle_memory(contender: Orchestrator) -> dict[str, float]:
    contender.start_node()
    time.sleep(IDLE_SECONDS)
    return {"megabytes": megabytes("Rss"), "anonymous": megabytes("Anonymous")}
