#!/usr/bin/env python3
"""Scales the service `web`, and measures how long after their state RUNNING its tasks are found from here.

bench/network-lag runs this in the network namespace of a task on the manager.
usage: lag.py DOCKER_SOCKET PID_IN_THE_SWITCH TASKS ...
"""

import json
import os
import re
import socket
import statistics
import struct
import subprocess
import sys
import threading
import time
from datetime import datetime
from typing import Any

# When each address was seen first.
Sightings = dict[str, float]
QUESTION = struct.pack("!6H", 1, 0x100, 1, 0, 0, 0) + b"\x05tasks\x03web\x00\x00\x01\x00\x01"
# The end of an A record: the length of its data, and the address.
A_RECORD = re.compile(rb"\x00\x01\x00\x01....\x00\x04(....)", re.DOTALL)
NAME_INTERVAL = 0.02
# Without any new address.
TIMEOUT = 120


def watch_names(seen: Sightings) -> None:
    while True:
        with socket.create_connection(("127.0.0.11", 53), 10) as server, server.makefile("rb") as stream:
            server.sendall(struct.pack("!H", len(QUESTION)) + QUESTION)
            answer = stream.read(int.from_bytes(stream.read(2), "big"))
        now = time.time()
        for address in A_RECORD.findall(answer, len(QUESTION)):
            seen.setdefault(socket.inet_ntoa(address), now)
        time.sleep(NAME_INTERVAL)


def watch_rules(monitor: "subprocess.Popen[str]", seen: Sightings) -> None:
    for line in monitor.stdout or []:
        if added := re.match(r"add element ip \w+ tasks \{ .* : ([\d.]+)", line):
            seen.setdefault(added[1], time.time())


class Measurement:
    def __init__(self, docker_socket: str, switch: str) -> None:
        self._socket = docker_socket
        self._known = {task["ID"] for task in self._running()}
        self._ways: dict[str, Sightings] = {"name": {}, "virtual IP": {}, "port": {}}
        self._monitors = []
        threading.Thread(target=watch_names, args=[self._ways["name"]], daemon=True).start()
        for way, process in (("virtual IP", str(os.getpid())), ("port", switch)):
            monitor = subprocess.Popen(["nsenter", "-t", process, "-n", "nft", "monitor", "elements"],
                                       stdout=subprocess.PIPE, text=True)
            self._monitors.append(monitor)
            threading.Thread(target=watch_rules, args=[monitor, self._ways[way]], daemon=True).start()

    def close(self) -> None:
        for monitor in self._monitors:
            monitor.kill()

    def _running(self) -> list[Any]:
        url = 'http://manager/tasks?filters={"service":["web"]}'
        tasks = json.loads(subprocess.check_output(["curl", "-gsf", "--unix-socket", self._socket, url]))
        return [task for task in tasks if task["Status"]["State"] == "running"]

    def scale(self, count: int) -> dict[str, list[float]]:
        """Returns the seconds for each new task, by way."""
        new = count - len(self._known)
        goals = {way: len(seen) + new for way, seen in self._ways.items()}
        subprocess.run(["docker", "-H", f"unix://{self._socket}", "service", "scale", "-d", f"web={count}"],
                       check=True, stdout=subprocess.DEVNULL)
        begin = time.time()
        while any(len(self._ways[way]) < goal for way, goal in goals.items()) or len(self._running()) < count:
            if time.time() > max(begin, *list(self._ways["name"].values())) + TIMEOUT:
                missing = {way: goal - len(self._ways[way]) for way, goal in goals.items()}
                sys.exit(f"{len(self._running())} of {count} tasks run, and so many are missing: {missing}")
            time.sleep(0.2)
        lags: dict[str, list[float]] = {way: [] for way in self._ways}
        for task in self._running():
            if task["ID"] in self._known:
                continue
            self._known.add(task["ID"])
            running = datetime.fromisoformat(task["Status"]["Timestamp"]).timestamp()
            addresses = [network["Addresses"][0].split("/")[0] for network in task["NetworksAttachments"]]
            for way, seen in self._ways.items():
                lags[way] += [seen[address] - running for address in addresses if address in seen]
        return lags


def report(title: str, lags: dict[str, list[float]]) -> None:
    cells = [f"{way} {statistics.median(seconds) * 1000:.0f} ({max(seconds) * 1000:.0f})"
             for way, seconds in lags.items()]
    print(f"{title:32}", *cells, sep="  ", flush=True)


def main() -> None:
    measurement = Measurement(sys.argv[1], sys.argv[2])
    try:
        # The first new task shows that all watchers have begun.
        time.sleep(1)
        measurement.scale(2)
        print("milliseconds: median (longest)")
        for size in map(int, sys.argv[3:]):
            report(f"scaled to {size - 3} at once", measurement.scale(size - 3))
            singles = [measurement.scale(count) for count in range(size - 2, size + 1)]
            report(f"one by one to {size}", {way: [one[way][0] for one in singles] for way in singles[0]})
    finally:
        measurement.close()


if __name__ == "__main__":
    main()
