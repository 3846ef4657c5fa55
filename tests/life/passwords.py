"""A site gets a password while a fault hits a node. The rule `password-holds` judges what strangers see."""
import base64
import contextlib
import threading
from collections.abc import Iterator
from pathlib import Path

import faults
from cluster import FAILURES, TIMEOUT, retry
from drills import drill
from life import Life
from machines import check, eventually
from node import Node
from shop import service
from steps import NODE, SEVERAL
from visitors import VISIT_PAUSE, fetch

HOST, LOGIN = "staff.localhost", "ann:sesame"
# With 4242, the node loses the managers, but still hears gossip.
FAULTS = ("4242", "7946", "4789", "stop_swarmd", "kill_swarmd", "pause_swarmd", "pause_helpers", "reboot",
          "power_cut", "cut_link", "stall", "deaf", "mute", "isolate", "no_space")
# A node that still hears gossip learns of the new tasks within this many requests.
REQUESTS_AFTER_RELEASE = 10
ASKED = "requests without the password"


def release(life: Life, page: str, victim: Node) -> None:
    """The tasks avoid the victim, so that the release can converge without it."""
    labels = {"swarm.domain": HOST + ":80"}
    if page == "private":
        labels["swarm.domain.password"] = "staff"
    Path("staff").write_text(LOGIN + "\n")
    life.shop.deploy_beside("staff", {"web": service("staff", "page", page, secrets=["staff"], deploy={
        "replicas": 2, "labels": labels, "placement": {"constraints": ["node.hostname!=" + victim.name]},
        "update_config": {"monitor": "500ms"}})}, secrets={"staff": {"file": "staff"}})


def converge(life: Life) -> None:
    life.cluster.must("stack deploy -c staff.yaml staff --wait --timeout 90s")


def await_page(life: Life, page: str, headers: str = "") -> None:
    converge(life)
    for node in life.cluster.nodes:
        retry(lambda: check(fetch(node, "/", True, HOST, headers).strip() == page, "another page"))


@contextlib.contextmanager
def strangers(life: Life) -> Iterator[None]:
    """Asks each node without the password, again and again."""
    ending = threading.Event()

    def ask(node: Node) -> None:
        while not ending.wait(VISIT_PAUSE):
            with contextlib.suppress(*FAILURES):
                life.history.now.open_pages.add((node.name, fetch(node, "/", True, HOST).strip()))
            life.counters[ASKED] += 1

    threads = [threading.Thread(target=ask, args=[node], daemon=True) for node in life.cluster.nodes]
    for thread in threads:
        thread.start()
    yield
    ending.set()
    for thread in threads:
        thread.join()


@drill(FAULTS, NODE, ("before", "during"), machines=SEVERAL)
def new_password(life: Life, what: str, node: Node, when: str) -> None:
    """One release brings both the password and the private page. The fault begins before or during it."""
    cluster = life.cluster
    release(life, "public", node)
    await_page(life, "public")
    life.history.now.disturbed.add(node.name)
    fault = (faults.lost_packets(cluster.others(node), [node], "tcp sport 4242") if what == "4242" else
             faults.closed_port(life, node, what) if what.isdigit() else getattr(faults, what)(life, node))
    with strangers(life):
        if when == "during" or cluster.managers == [node]:
            release(life, "private", node)
        with fault, cluster.avoiding(node):
            if cluster.managers != [node]:
                release(life, "private", node)
                converge(life)
            enough = life.counters[ASKED] + REQUESTS_AFTER_RELEASE * len(cluster.nodes)
            eventually("strangers ask", lambda: life.counters[ASKED] >= enough, TIMEOUT)
        cluster.revive(cluster.nodes)
        await_page(life, "private", f"Authorization: Basic {base64.b64encode(LOGIN.encode()).decode()}\r\n")
    cluster.must("stack rm staff", done="(?i)nothing found|not found|nothing belongs")
