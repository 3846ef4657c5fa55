"""Compose's everyday commands as whole processes, under Compose and under `swarmctl compose`."""
import contextlib
import http.client
import statistics
import time
from typing import Callable

from client import CallFailed
from hosts import Host, process_count, run, wait_for_quiet, wait_until
from stacks import SITE_PORT, Deployer, server

REPEATS = 7
LOG_LINES = 1000
# Each start of a server logs these lines, and serves a new random text as /start.
FIRST = f"seq {LOG_LINES}; cat /proc/sys/kernel/random/uuid > start; "
SERVICES = {
    "db": server(1, FIRST),
    "cache": server(1, FIRST),
    "web": server(1, FIRST, ports=[f"{SITE_PORT}:80"],
                  depends_on=dict.fromkeys(("db", "cache"), {"condition": "service_healthy"}))}


def start_of_site(host: Host) -> str:
    """Returns an empty text if the site does not answer."""
    with contextlib.closing(http.client.HTTPConnection(host.address, SITE_PORT, timeout=1)) as connection:
        with contextlib.suppress(OSError, http.client.HTTPException):
            connection.request("GET", "/start")
            return connection.getresponse().read().decode().strip()
    return ""


def daily_commands(deployer: Deployer) -> dict[str, float]:
    host = deployer.hosts.add()
    deployer.start([host], pulls=False)
    compose = [*deployer.compose_command(), "-p", "shop", "-f", deployer.write(SERVICES)]

    def milliseconds(line: str, has_worked: Callable[[str], bool], repeats: int = REPEATS) -> float:
        wait_for_quiet()
        seconds = []
        for _ in range(repeats):
            begun = time.monotonic()
            output = run(*compose, *line.split())
            seconds.append(time.monotonic() - begun)
            if not has_worked(output):
                raise CallFailed(f"`{line}` has not had its effect; it printed {output[:200]!r}")
        return statistics.median(seconds) * 1000

    run(*compose, "up", "--wait")
    first = start_of_site(host)
    if not first:
        raise CallFailed("the site does not answer after `up --wait`")
    figures = {
        "up": milliseconds("up -d", lambda _: start_of_site(host) == first),
        "ps": milliseconds("ps", lambda output: output.count("(healthy)") == len(SERVICES)),
        "exec": milliseconds("exec web cat /tmp/start", lambda output: output == first),
        "run": milliseconds("run --rm web wget -qO- db", lambda output: output.startswith("1 ")),
        "logs": milliseconds("logs", lambda output: output.count(" | ") == len(SERVICES) * LOG_LINES)}
    wait_for_quiet()
    begun = time.monotonic()
    run(*compose, "restart")
    figures["restart"] = (time.monotonic() - begun) * 1000
    wait_until(lambda: start_of_site(host) not in ("", first))
    figures["restarted"] = (time.monotonic() - begun) * 1000
    wait_until(lambda: run(*compose, "ps").count("(healthy)") == process_count("httpd") == len(SERVICES))
    figures["down"] = milliseconds("down", lambda _: not process_count("httpd"), repeats=1)
    return figures
