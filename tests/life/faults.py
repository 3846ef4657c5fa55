"""What happens to machines. A fault says which interruptions the manual allows for it. A second fault may
turn its machine off meanwhile."""
import contextlib
import signal
import time
from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import Any

from life import Life
from machines import run
from node import Node, send
from steps import NODE, SEVERAL, Kind, Numbers, step

HELPERS = ("swarm-container", "swarm-names", "swarm-switch")
# The manual promises 3 s. The rest allows for a busy machine.
AVOIDED_SECONDS = 20
Lasting = Iterator[None]
Fault = Callable[..., contextlib.AbstractContextManager[None]]


def fault(*arguments: Sequence[str], **settings: Any) -> Callable[[Callable[..., Lasting]], Fault]:
    """Drills can use the function in a `with` statement."""
    return lambda function: step(Kind.FAULT, *arguments, **settings)(contextlib.contextmanager(function))


def powered(nodes: Iterable[Node]) -> list[Node]:
    return [node for node in nodes if node.is_on]


def allow_silence(life: Life, node: Node) -> None:
    """The other nodes send requests to the machine's tasks until they notice its silence."""
    node.was_silent = True
    life.allow(failing=life.cluster.nodes)


@contextlib.contextmanager
def silence(life: Life, node: Node) -> Lasting:
    """If nothing else happens, the other nodes avoid the tasks of a machine that answers nobody."""
    allow_silence(life, node)
    begin, now = time.monotonic(), life.history.now
    yield
    others = powered(life.cluster.others(node))
    if time.monotonic() - begin > AVOIDED_SECONDS and now.disturbed == {node.name} and not life.command:
        if {task.node for task in life.history.serving(life.history.before)} & {each.name for each in others}:
            life.counters["silent machines avoided"] += 1
            for other in others * 6:
                life.visitors.visit(other)


@contextlib.contextmanager
def paused(node: Node, prefix: str) -> Lasting:
    processes = [each for each in node.processes(prefix) if each.name != "1"]
    send(processes, signal.SIGSTOP)
    yield
    if node.is_on:
        send(processes, signal.SIGCONT)


@contextlib.contextmanager
def lost_packets(senders: list[Node], receivers: list[Node], match: str = "") -> Lasting:
    for node in powered(receivers):
        node.drop_from(senders, match)
    yield
    for node in powered(receivers):
        node.drop_nothing()


@contextlib.contextmanager
def delayed_syncs(nodes: list[Node], milliseconds: int) -> Lasting:
    for node in nodes:
        node.delay_syncs(milliseconds)
    yield
    for node in powered(nodes):
        node.delay_syncs(0)


@fault(Numbers(), weight=0)
def wait(life: Life, seconds: str) -> Lasting:
    """Before a fault, it sets the moment of the fault. After a fault, it sets its length."""
    time.sleep(float(seconds))
    yield


@fault(weight=0)
def await_command(life: Life) -> Lasting:
    """The next fault hits after the action's command has returned, while the cluster still works on it."""
    if life.command:
        life.command.result()
    yield


@fault(weight=5, needs_shop=True)
def move_tag(life: Life) -> Lasting:
    life.shop.move_tags()
    yield


@fault(NODE, ("web", "db"), weight=2, needs_shop=True)
def crash(life: Life, node: Node, service: str) -> Lasting:
    """If the node has no task of the service, a task on another node crashes."""
    node = next((each for each in [node, *powered(life.cluster.nodes)] if each.containers(service)), node)
    life.allow(ending=[node], failing=life.cluster.nodes)
    send(list(node.containers(service))[:1], signal.SIGKILL)
    yield


@fault(NODE, weight=3)
def kill_swarmd(life: Life, node: Node) -> Lasting:
    node.stop(signal.SIGKILL)
    yield


@fault(NODE, weight=2)
def stop_swarmd(life: Life, node: Node) -> Lasting:
    node.stop()
    yield


@fault(NODE, weight=0.5)
def pause_swarmd(life: Life, node: Node) -> Lasting:
    with paused(node, "swarmd"):
        yield


@fault(NODE, HELPERS, weight=0.5)
def kill_helper(life: Life, node: Node, helper: str) -> Lasting:
    life.allow(ending=[node], failing=life.cluster.nodes)
    send(node.processes(helper), signal.SIGKILL)
    yield


@fault(NODE, HELPERS, weight=0.5)
def kill_swarmd_and_helper(life: Life, node: Node, helper: str) -> Lasting:
    with kill_swarmd(life, node), kill_helper(life, node, helper):
        yield


@fault(NODE, weight=0.5)
def pause_helpers(life: Life, node: Node) -> Lasting:
    life.allow(ending=[node], failing=[node])
    with paused(node, "swarm-"):
        yield


@fault(NODE, weight=0.5, needs_shop=True)
def crash_without_swarmd(life: Life, node: Node) -> Lasting:
    with stop_swarmd(life, node), crash(life, node, "web" if node.containers("web") else "probe"):
        yield


@fault(NODE, weight=4)
def reboot(life: Life, node: Node) -> Lasting:
    """No request at the other nodes is lost, if they have a replica and `swarmd` could announce the end."""
    life.allow(ending=[node], failing=[node] if node.swarmd else life.cluster.nodes)
    node.shut_down()
    yield


@fault(NODE, weight=3)
def power_cut(life: Life, node: Node) -> Lasting:
    life.allow(ending=[node])
    with silence(life, node):
        node.cut_power()
        yield


@fault(machines=SEVERAL, weight=0.5)
def power_cut_all(life: Life) -> Lasting:
    life.allow(ending=life.cluster.nodes, failing=life.cluster.nodes)
    for each in powered(life.cluster.nodes):
        each.cut_power()
    yield


@fault(NODE)
def cut_link(life: Life, node: Node) -> Lasting:
    with silence(life, node):
        run("ip", "link", "set", node.name, "nomaster")
        yield
    if node.is_on:
        run("ip", "link", "set", node.name, "master", "bridge")


@fault(NODE)
def stall(life: Life, node: Node) -> Lasting:
    """The machine is frozen, so its kernel answers nothing either."""
    with contextlib.ExitStack() as frozen, cut_link(life, node):
        frozen.enter_context(paused(node, ""))
        yield


@fault(NODE, machines=SEVERAL, weight=0.5)
def deaf(life: Life, node: Node) -> Lasting:
    allow_silence(life, node)
    with lost_packets(life.cluster.others(node), [node]):
        yield


@fault(NODE, machines=SEVERAL, weight=0.5)
def mute(life: Life, node: Node) -> Lasting:
    allow_silence(life, node)
    with lost_packets([node], life.cluster.others(node)):
        yield


@fault(NODE, machines=SEVERAL, weight=0.5)
def isolate(life: Life, node: Node) -> Lasting:
    with deaf(life, node), mute(life, node):
        yield


@fault(NODE, NODE, machines="...+", weight=0.5)
def one_link(life: Life, sender: Node, receiver: Node) -> Lasting:
    life.allow(failing=life.cluster.nodes)
    with lost_packets([sender], [receiver]):
        yield


@fault(NODE, ("4242", "7946", "4789"), machines=SEVERAL)
def closed_port(life: Life, node: Node, port: str) -> Lasting:
    """These are the ports of the managers, of gossip and of the tunnels."""
    if port != "4242":
        allow_silence(life, node)
    with lost_packets(life.cluster.others(node), [node], f"meta l4proto {{ tcp, udp }} th dport {port}"):
        yield


@fault(NODE)
def no_space(life: Life, node: Node) -> Lasting:
    life.allow(ending=[node])
    node.fill_disk([64 << 20, 1 << 20, 4096])
    yield


@fault(NODE, weight=0.3)
def no_inodes(life: Life, node: Node) -> Lasting:
    life.allow(ending=[node])
    node.fill_disk([0])
    yield


@fault(NODE, Numbers(("300", "2500")), weight=0.5)
def slow_disk(life: Life, node: Node, milliseconds: str) -> Lasting:
    with delayed_syncs([node], int(milliseconds)):
        yield
