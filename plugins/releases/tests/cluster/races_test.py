#!/usr/bin/python3
"""Races deployments and rollbacks, and kills their clients and the leader after any line of their output.
SWARM_SEED=17 repeats one round, and SWARM_RUNS=50 plays that many."""
import collections
import os
import random
import re

from namespace_cluster import main, until
from release_rig import ReleaseRig

ROLLBACK = ["stack", "rollback", "shop", "--wait"]


class RacesTest(ReleaseRig):
    def play(self, seed):
        """Returns the version that each command deploys, or None, with its process and output."""
        dice, commands = random.Random(seed), []
        for turn in range(dice.randint(1, 3)):
            kind = dice.choice(["", "", "", "crash", "loopback", "rollback"])
            version = None if kind == "rollback" else 10 * seed + turn
            words = [*self.site(version, kind), "--atomic"] if version else ROLLBACK
            client, printed = self.begin(*words, at=dice.randint(1, 3))
            commands.append((version, client, printed))
            if kind and version:
                self.bad.add(str(version))
            lines = dice.randint(0, 16)
            until(lambda: printed().count("\n") >= lines or client.poll() is not None)
            for victim in dice.sample(["client", "leader"], dice.choice([0, 0, 1, 1, 2])):
                client.kill() if victim == "client" else self.kill_leader()
                self.counters["killed " + victim] += 1
        return commands

    def check(self, commands):
        for _, client, _ in commands:
            client.wait(300)
        self.attempt("stack", "watch", "shop")
        history = self.history()
        # Each command is atomic or a rollback, so one whole release runs, and a good one.
        self.assertEqual(history[-1]["state"], "CONVERGED")
        versions = self.versions()
        self.assertEqual(len(versions), 1)
        until(lambda: {self.answer(node) for node in self.nodes} == versions)
        converged = set()
        for release in history:
            if release["state"] == "CONVERGED":
                whole = {re.search(r"V=(\d+)", str(release["services"][name]))[1]
                         for name in ("shop_web", "shop_worker")}
                self.assertEqual(len(whole), 1)
                converged |= whole
        self.assertFalse(converged & self.bad)
        for version, client, printed in commands:
            self.counters["superseded"] += "has ended this release" in printed()
            self.counters["rolled back"] += "was rolled back to" in printed()
            self.counters["succeeded"] += client.returncode == 0
            if client.returncode == 0 and version:
                self.assertIn(str(version), converged)
        # No migration is killed, or runs beside another.
        until(lambda: len(self.migrations()) % 2 == 0)
        log = self.migrations()
        self.assertEqual([line.replace("began", "ended") for line in log[::2]], log[1::2])

    def test(self):
        self.counters, self.bad = collections.Counter(), set()
        self.ctl(*self.site(1), "--wait")
        one = os.environ.get("SWARM_SEED")
        for seed in [int(one)] if one else range(1, 1 + int(os.environ.get("SWARM_RUNS", 6))):
            print("seed", seed, flush=True)
            self.check(self.play(seed))
        print("counters:", dict(self.counters))
        for name in [] if one else ["killed leader", "killed client", "succeeded"]:
            self.assertTrue(self.counters[name], name)


main("crun", "busybox", "haproxy", "curl")
