"""Faults that hit a change, one or two at a time. Each lasts during its `yield`, and the other one may turn
its machine off meanwhile. Afterwards the run frees the disks, and starts what was stopped."""
import contextlib
import signal

from node import send

ALL = []
HELPERS = ("swarm-container", "swarm-names", "swarm-switch")


def fault(function):
    ALL.append(contextlib.contextmanager(function))
    return ALL[-1]


def powered(nodes):
    return [node for node in nodes if node.is_on]


@contextlib.contextmanager
def paused(node, prefix):
    processes = node.processes(prefix)
    send(processes, signal.SIGSTOP)
    yield
    if node.is_on:
        send(processes, signal.SIGCONT)


@contextlib.contextmanager
def lost_packets(senders, receivers):
    for node in powered(receivers):
        node.drop_from(senders)
    yield
    for node in powered(receivers):
        node.drop_nothing()


@contextlib.contextmanager
def delayed_syncs(nodes, milliseconds):
    for node in nodes:
        node.delay_syncs(milliseconds)
    yield
    for node in powered(nodes):
        node.delay_syncs(0)


@fault
def kill_swarmd(cluster, node, dice):
    node.stop(signal.SIGKILL)
    yield


@fault
def stop_swarmd(cluster, node, dice):
    node.stop()
    yield


@fault
def pause_swarmd(cluster, node, dice):
    with paused(node, "swarmd"):
        yield


@fault
def kill_helper(cluster, node, dice):
    send(node.processes(dice.choice(HELPERS)), signal.SIGKILL)
    yield


@fault
def kill_swarmd_and_helper(cluster, node, dice):
    with kill_swarmd(cluster, node, dice), kill_helper(cluster, node, dice):
        yield


@fault
def pause_helpers(cluster, node, dice):
    with paused(node, "swarm-"):
        yield


@fault
def crash_without_swarmd(cluster, node, dice):
    node.stop()
    send(list(node.containers("web") or node.containers("probe"))[:1], signal.SIGKILL)
    yield


@fault
def reboot(cluster, node, dice):
    node.shut_down()
    yield


@fault
def power_cut(cluster, node, dice):
    node.cut_power()
    yield


@fault
def power_cut_all(cluster, node, dice):
    for each in powered(cluster.nodes):
        each.cut_power()
    yield


@fault
def deaf(cluster, node, dice):
    node.was_silent = True
    with lost_packets(cluster.others(node), [node]):
        yield


@fault
def mute(cluster, node, dice):
    node.was_silent = True
    with lost_packets([node], cluster.others(node)):
        yield


@fault
def isolate(cluster, node, dice):
    with deaf(cluster, node, dice), mute(cluster, node, dice):
        yield


@fault
def one_link(cluster, node, dice):
    with lost_packets([node], [dice.choice(cluster.others(node))]):
        yield


@fault
def no_space(cluster, node, dice):
    node.fill_disk([64 << 20, 1 << 20, 4096])
    yield


@fault
def no_inodes(cluster, node, dice):
    node.fill_disk([0])
    yield


@fault
def slow_disk(cluster, node, dice):
    with delayed_syncs([node], dice.choice([300, 2500])):
        yield
