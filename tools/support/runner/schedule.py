"""Runs jobs side by side, the longest first."""
import collections
import contextlib
import json
import os
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path

from jobs import Job, Kind

POLL_SECONDS = 0.02


@dataclass(frozen=True)
class Limits:
    cores: int
    waiting: int


class Durations:
    """How long each suite took when it last ran on this machine. They decide only the order."""

    def __init__(self) -> None:
        cache = Path(os.environ.get("XDG_CACHE_HOME") or os.path.expanduser("~/.cache"))
        self._file = cache / "swarmd/test-durations.json"
        self._seconds: dict[str, float] = {}
        with contextlib.suppress(OSError, ValueError):
            self._seconds = json.loads(self._file.read_text())

    def expected(self, job: Job) -> float:
        # Before its first run, a suite's cost or its timeout is the only hint.
        return self._seconds.get(f"{job.stage}/{job.suite.name}", job.suite.cost or job.suite.timeout / 20)

    def record(self, job: Job) -> None:
        self._seconds[f"{job.stage}/{job.suite.name}"] = round(job.ended - job.begun, 1)
        with contextlib.suppress(OSError):
            self._file.parent.mkdir(parents=True, exist_ok=True)
            self._file.write_text(json.dumps(self._seconds, indent=0, sort_keys=True))


def may_start(job: Job, running: list[Job], serial_pending: bool, limits: Limits) -> bool:
    count = collections.Counter(other.kind for other in running)
    if any(other.suite.name == job.suite.name for other in running):
        return False
    if job.kind is Kind.ALONE:
        return count[Kind.VIRTUAL] == len(running)
    if job.kind is not Kind.VIRTUAL and (serial_pending or count[Kind.ALONE]):
        return False
    if job.kind is Kind.WAITS:
        return count[Kind.WAITS] < limits.waiting
    # Suites with real programs have deadlines, so half of the cores are left to them. Without such suites,
    # one more than there are cores fills the time in which others wait.
    cores = max(1, limits.cores // 2) if count[Kind.ALONE] or count[Kind.WAITS] else limits.cores + 1
    return count[Kind.COMPUTES] + count[Kind.VIRTUAL] < cores


def run_jobs(arrivals: Iterator[list[Job]], limits: Limits, on_end: Callable[[Job], None]) -> None:
    """`arrivals` gives the jobs that have become ready since it was last asked. It must not block."""
    durations = Durations()
    rank = {Kind.ALONE: 0, Kind.WAITS: 1, Kind.COMPUTES: 2, Kind.VIRTUAL: 2}
    pending: list[Job] = []
    running: list[Job] = []
    over: list[Job] = []
    try:
        while (arrived := next(arrivals, None)) is not None or pending or running:
            if arrived or over:
                pending += arrived or []
                pending.sort(key=lambda job: (rank[job.kind], -durations.expected(job)))
                for job in list(pending):
                    if may_start(job, running, pending[0].kind is Kind.ALONE, limits):
                        pending.remove(job)
                        running.append(job)
                        job.start()
            if not (over := [job for job in running if job.is_over()]):
                time.sleep(POLL_SECONDS)
            for job in over:
                job.finish()
                running.remove(job)
                durations.record(job)
                on_end(job)
    finally:
        for job in running:
            job.finish()
