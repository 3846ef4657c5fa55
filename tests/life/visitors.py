"""The judges' eyes: a visitor at each node, and a client that places orders and notes the committed ones."""
import collections
import contextlib
import itertools
import socket
import ssl
import threading
import time
from collections.abc import Callable

from cluster import FAILURES
from history import Event, Reports, Task
from machines import check
from node import Node

DOMAIN = "shop.localhost"
VISIT_PAUSE, ORDER_PAUSE = 0.4, 1.0
# A handshake costs more than the rest, so only every fifth request uses the domain.
BY_DOMAIN = 5
# On a busy machine, an answer may be slow. Only a lost answer is a failure.
PATIENCE = 10
# TCP carries a request through a short outage. A node is not taken for down in less time than this.
DELAY = 1.5
TLS = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
TLS.check_hostname, TLS.verify_mode = False, ssl.CERT_NONE


def fetch(node: Node, path: str, by_domain: bool, host: str = DOMAIN, headers: str = "") -> str:
    with contextlib.ExitStack() as stack:
        connection = stack.enter_context(
            socket.create_connection((node.address, 443 if by_domain else 8080), PATIENCE))
        if by_domain:
            connection = stack.enter_context(TLS.wrap_socket(connection, server_hostname=host))
        connection.sendall(f"GET {path} HTTP/1.0\r\nHost: {host}\r\n{headers}\r\n".encode())
        answer = stack.enter_context(connection.makefile("rb")).read().decode()
    head, _, body = answer.partition("\r\n\r\n")
    check(" 200 " in head[:13], f"{node.name} answers {answer[:40]!r}")
    return body


def visit(node: Node, by_domain: bool = False) -> Task:
    """Returns the task that has answered."""
    words = fetch(node, "/", by_domain).split()
    check(len(words) == 1 + len(Task._fields) and words[0].startswith("word-"), f"the page says {words}")
    return Task(*words[1:])


class Visitors:
    def __init__(self, nodes: list[Node], reports: Reports, counters: collections.Counter[str]) -> None:
        self.nodes, self.reports, self.counters = nodes, reports, counters
        self.committed: set[str] = set()
        self.seen: set[Task] = set()
        # For each visitor whose last request has failed, when its first failure in a row was sent.
        self.failing_since: dict[str, float] = {}
        # When each visitor sent its last request that has failed.
        self.last_failed: dict[str, float] = {}
        self.orders, self.ending = itertools.count(1), threading.Event()

    def start(self) -> None:
        for node in self.nodes:
            self.repeat([node], self.visit, VISIT_PAUSE, "visits")
        self.repeat(self.nodes, self.order, ORDER_PAUSE, "orders")

    def visit(self, node: Node, by_domain: bool = False) -> None:
        if (task := visit(node, by_domain)) not in self.seen:
            self.seen.add(task)
            self.reports.collect(Event("answers", task))

    def order(self, node: Node, by_domain: bool = False) -> None:
        number = str(next(self.orders))
        check("committed" in fetch(node, "/cgi-bin/order?" + number, by_domain), "the order is not committed")
        self.committed.add(number)

    def repeat(self, nodes: list[Node], request: Callable[[Node, bool], None], pause: float,
               name: str) -> None:
        def requests() -> None:
            for number, node in enumerate(itertools.cycle(nodes)):
                if self.ending.wait(pause):
                    return
                # A failure belongs to the period in which its request began.
                period = self.reports.history.now
                failures = getattr(period, "failed_" + name)
                by_domain = number % BY_DOMAIN == 0
                who, sent = f"the {name} at {', '.join(each.name for each in nodes)}", time.monotonic()
                delay = threading.Timer(DELAY, period.delayed.add, [name])
                delay.start()
                try:
                    request(node, by_domain)
                    self.failing_since.pop(who, None)
                    self.counters[name + " answered"] += 1
                except FAILURES as error:
                    self.failing_since.setdefault(who, sent)
                    self.last_failed[who] = sent
                    self.counters[name + " failed"] += 1
                    way = "domain" if by_domain else "port"
                    failures.append((node.name, f"{time.strftime('%T')}, by the {way}: {error}"))
                delay.cancel()

        threading.Thread(target=requests, daemon=True).start()
