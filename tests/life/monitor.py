"""Asks `swarmctl status` again and again, as a monitor would. rules.py compares its answers with what the
visitors have seen."""
import contextlib
import json
import re
import subprocess
import threading
import time
from typing import Any

from cluster import FAILURES, Cluster
from history import History, Verdict
from visitors import Visitors

PAUSE = 4
# The manual says that a problem is gone a minute after its cause.
CALM_SECONDS = 60


class Monitor:
    def __init__(self, cluster: Cluster, history: History, visitors: Visitors) -> None:
        self.cluster, self.history, self.visitors = cluster, history, visitors

    def start(self) -> None:
        def watch() -> None:
            while not self.visitors.ending.wait(PAUSE):
                # A manager that is off or hangs claims nothing.
                with contextlib.suppress(*FAILURES, subprocess.SubprocessError, StopIteration, ValueError):
                    self.note_verdict()

        threading.Thread(target=watch, daemon=True).start()

    def ask(self) -> tuple[list[dict[str, Any]], str]:
        """Returns the problems, and what was not checked."""
        manager = next(node for node in self.cluster.managers
                       if node.swarmd and node is not self.cluster.avoided)
        done = manager.attempt("status", "--format", "json")
        return json.loads(done.stdout), done.stderr

    def still_fails(self, who: str, since: float, moment: float) -> bool:
        """Waits for a request that was sent after `moment`. An earlier request can hang for seconds after
        the service has recovered, so it says nothing against a status that sees no problem."""
        visitors = self.visitors
        while visitors.failing_since.get(who) == since:
            if visitors.last_failed.get(who, since) >= moment:
                return True
            if visitors.ending.wait(0.1):
                break
        return False

    def note_verdict(self) -> None:
        period, asked, before = self.history.now, time.monotonic(), dict(self.visitors.failing_since)
        problems, unchecked = self.ask()
        answered, is_calm = time.monotonic(), not problems and not unchecked
        still = [(asked - since, who) for who, since in before.items()
                 if self.still_fails(who, since, answered if is_calm else since)]
        outages = {name[1]: problem["text"] for problem in problems
                   if problem["severity"] == "outage"
                   and (name := re.match(r"Service shop_(\w+)", problem["text"]))}
        seconds, who = max(still, default=(0.0, ""))
        period.verdicts.append(Verdict(seconds, who, is_calm, outages))

    def lasting_problems(self, excused: str) -> list[str]:
        """Waits for the problems to end, apart from those whose texts match `excused`."""
        end = time.monotonic() + CALM_SECONDS
        while True:
            is_last = time.monotonic() > end
            try:
                left = [each["text"] for each in self.ask()[0] if not re.search(excused, each["text"])]
            except ValueError:
                left = ["status does not answer"]
            if not left or is_last:
                return left
            time.sleep(2)
