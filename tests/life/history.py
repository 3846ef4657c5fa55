"""What the tasks, the visitors and the run itself have reported, in the order in which it happened."""
import contextlib
import fcntl
import os
import threading
from dataclasses import dataclass, field
from pathlib import Path
from typing import NamedTuple


class Violation(Exception):
    def __init__(self, rule: str, text: str) -> None:
        super().__init__(f"{rule}: {text}")
        self.rule = rule


class Task(NamedTuple):
    """A task of the shop, as it describes itself."""
    service: str
    slot: str
    id: str
    node: str
    # The number of the service's definition. Each change of the service brings a new number.
    definition: str
    # The version of the image's content, which the tag does not show.
    image: str
    hostname: str

    def __str__(self) -> str:
        return (f"{self.service}.{self.slot} (task {self.id[:6]} on {self.node}, "
                f"definition {self.definition}, image {self.image})")


class Event(NamedTuple):
    # A task `starts`, `serves`, `stops` on a signal, or `ends` by itself. It `answers` its first visitor.
    kind: str
    task: Task


class Definition(NamedTuple):
    """A version of the service `web` that the operator has asked for."""
    behaviour: str = "good"
    order: str = "stop-first"
    parallelism: int = 1


class Verdict(NamedTuple):
    """One answer of `swarmctl status`."""
    # The longest time for which a visitor had been failing when the question was asked, and who that is.
    failing_seconds: float
    failing_visitor: str
    says_no_problems: bool
    # The texts of the outages, by service.
    outages: dict[str, str]


@dataclass
class Period:
    """The time from one settled state of the cluster to the next, which is usually one step."""
    events: list[Event] = field(default_factory=list)
    # The services that the operator has changed, and the definitions of `web` that may be rolled out.
    changed: set[str] = field(default_factory=set)
    releases: list[Definition] = field(default_factory=list)
    # Whether all tasks may be replaced at once, as when the stack is created anew or the cluster is restored.
    may_replace_all: bool = False
    # The nodes that a fault has hit, those whose tasks may end, and those at which visits may fail.
    disturbed: set[str] = field(default_factory=set)
    may_end: set[str] = field(default_factory=set)
    may_fail: set[str] = field(default_factory=set)
    # The node and the error of each failed request.
    failed_visits: list[tuple[str, str]] = field(default_factory=list)
    failed_orders: list[tuple[str, str]] = field(default_factory=list)
    # "visits" or "orders", if such a request had to wait for its answer.
    delayed: set[str] = field(default_factory=set)
    verdicts: list[Verdict] = field(default_factory=list)
    # The pages that nodes have served without the password in passwords.py, as (node, page).
    open_pages: set[tuple[str, str]] = field(default_factory=set)
    # The state at the end: the tasks that have a container, and the slots of `web`.
    running: list[Task] = field(default_factory=list)
    slots: set[str] = field(default_factory=set)

    def tasks(self, service: str, *kinds: str) -> list[Task]:
        return [task for kind, task in self.events if kind in kinds and task.service == service]

    def stop_first_parallelism(self) -> int:
        """How many slots the releases may take out of service at once."""
        return max((each.parallelism for each in self.releases if each.order == "stop-first"), default=0)


class History:
    def __init__(self) -> None:
        self.periods = [Period(), Period()]
        # For each definition of `web`, the images with which it may begin.
        self.images: dict[str, set[str]] = {}

    @property
    def now(self) -> Period:
        return self.periods[-1]

    @property
    def before(self) -> Period:
        return self.periods[-2]

    def tasks(self, service: str, *kinds: str) -> list[Task]:
        return [task for period in self.periods for task in period.tasks(service, *kinds)]

    def serving(self, period: Period) -> list[Task]:
        """The tasks of `web` that served at the end of the period."""
        served = set(self.tasks("web", "serves"))
        return [task for task in period.running if task in served]

    def images_of(self, definition: str) -> set[str]:
        seen = {task.image for task in self.tasks("web", "starts") if task.definition == definition}
        return seen or set(self.images[definition])


class Reports:
    """Tasks write their events to a named pipe. They can do so through a read-only mount, so the product
    does not count the folder as their data. Neither a partition nor a full disk holds a report back."""

    def __init__(self, history: History, pipe: Path) -> None:
        os.mkfifo(pipe)
        self.history, self.lock = history, threading.RLock()
        self.pipe = os.open(pipe, os.O_RDWR | os.O_NONBLOCK)
        fcntl.fcntl(self.pipe, fcntl.F_SETPIPE_SZ, 1 << 20)

    def collect(self, *later: Event) -> None:
        with self.lock:
            with contextlib.suppress(BlockingIOError):
                for kind, *words in map(str.split, os.read(self.pipe, 1 << 20).decode().splitlines()):
                    self.history.now.events.append(Event(kind, Task(*words)))
            self.history.now.events += later
