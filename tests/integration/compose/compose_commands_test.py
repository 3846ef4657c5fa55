#!/usr/bin/env python3
"""Types the same command lines with `docker compose` and with `swarmctl compose`. The exit codes, the streams
and the state afterwards may differ only as command_differences.py says.

A script runs on nodes with the executors `oci` and `docker`, and from a laptop with a deployer's grant.
Generated sequences run on the first of these.

usage: compose_commands_test.py BUILD      exit code 77: not possible on this machine
SWARM_SEED=17 runs that sequence alone, and SWARM_RUNS=10 runs ten sequences after the script.
"""
import collections
import os
import socketserver
import threading

from command_differences import DIFFERENCES, documented, unlisted
from command_lines import MOVE_TAG, SCRIPT, VERBS, generate, verb_of
from command_output import observations
from command_sides import Side
from compose_life_test import BRIDGE, HERE, NameServer, in_parallel, machines, prepare, registry

USUAL_SEEDS = [1, 2, 3]


class Images:
    def __init__(self, folder):
        self.hub, self.pushes = registry.Registry(folder, "registry.test"), 0
        server = registry.layer_of({"server": (HERE / "commands/server").read_text()})
        self.layers = [registry.busybox_layer(), server]
        self.push("base:1")
        self.push("box:1")

    def push(self, name):
        self.pushes += 1
        version = registry.layer_of({"version": "v%d\n" % self.pushes})
        self.hub.push(name, [*self.layers, version], Cmd=["/server"])


class Comparison:
    def __init__(self, images):
        self.images, self.faults, self.occurred = images, [], collections.Counter()

    def play(self, title, lines, sides):
        """`sides` begins with Compose. Returns how often each verb has succeeded there."""
        print("== " + title)
        succeeded = collections.Counter()
        for side in sides:
            side.check_out()
        for line in lines:
            if line == MOVE_TAG:
                self.images.push("box:1")
            theirs, *others = outcomes = in_parallel(lambda side: side.type(line), sides)
            print(*("%4.1f s" % outcome.seconds for outcome in outcomes), " exit %-3d" % theirs.code, line)
            succeeded[verb_of(line)] += theirs.code == 0
            for side, ours in zip(sides[1:], others):
                found = unlisted(line, observations(line, theirs), observations(line, ours), self.occurred)
                self.faults += ["%s, %s: %s: %s" % (title, side.name, line, text) for text in found]
                if found:
                    print("-- Compose\n%s%s-- %s\n%s%s" % (theirs.stdout, theirs.stderr, side.name,
                                                           ours.stdout, ours.stderr))
        return succeeded

    def expect_all_verbs(self, title, succeeded):
        print(title, {verb: succeeded[verb] for verb in VERBS})
        self.faults += ["%s: `%s` never succeeded" % (title, verb) for verb in VERBS if not succeeded[verb]]


def main(folder, build):
    threading.Thread(target=socketserver.UDPServer((BRIDGE, 53), NameServer).serve_forever,
                     daemon=True).start()
    machines.bind_text(folder, "/etc/resolv.conf", "nameserver %s\n" % BRIDGE)
    comparison, alone = Comparison(Images(folder)), os.environ.get("SWARM_SEED")
    names = ["compose", "oci"] if alone else ["compose", "oci", "docker", "grant"]
    sides = [Side(name, number, folder, build) for number, name in enumerate(names, 1)]
    in_parallel(lambda side: side.start(comparison.images.hub), sides)

    def play_seed(seed):
        return comparison.play("SWARM_SEED=%d" % seed, generate(seed), sides[:2])

    if alone:
        play_seed(int(alone))
    else:
        comparison.expect_all_verbs("the script", comparison.play("the script", SCRIPT, sides))
        seeds = range(1, int(os.environ["SWARM_RUNS"]) + 1) if "SWARM_RUNS" in os.environ else USUAL_SEEDS
        comparison.expect_all_verbs("the sequences", sum(map(play_seed, seeds), collections.Counter()))
        comparison.faults += ["a listed difference never occurred: %s: %s" % difference[:2]
                              for difference in DIFFERENCES if not comparison.occurred[difference]]
    comparison.faults += ["docs/reference/compose.md has no row for: " + difference.row
                          for difference in DIFFERENCES if difference.row not in documented()]
    for fault in comparison.faults:
        print("FAILED: " + fault)
    return 1 if comparison.faults else 0


if __name__ == "__main__":
    machines.main(main, __doc__, [1], prepare)
