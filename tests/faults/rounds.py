"""The rounds of one seed, on a cluster of its own."""
import collections
import contextlib
import itertools
import random
import re
import time

import changes
import drills
import faults
import leaks
from checks import check_all
from cluster import FAILURES, retry
from machines import check
from node import read
from shop import Shop, traffic

TROUBLES = faults.ALL + drills.ALL
STEPS = [step.__name__ for step in changes.ALL + TROUBLES]


def say(text):
    print(time.strftime("%T"), text)


def deal(steps, dice):
    """Yields each step once before any comes again."""
    while True:
        yield from dice.sample(steps, len(steps))


class Rounds:
    def __init__(self, cluster, seed, only, counters):
        def narrowed(steps):
            return [step for step in steps if step.__name__ in only] or steps

        self.cluster, self.shop, self.seed, self.counters = cluster, Shop(cluster), seed, counters
        dice = random.Random(seed)
        self.changes = deal(narrowed(changes.ALL), dice)
        self.troubles = deal(narrowed(TROUBLES), dice)
        self.second_faults = narrowed(faults.ALL)

    def play(self, count):
        self.cluster.found()
        self.shop.load_image()
        self.shop.deploy()
        self.settle()
        self.shop.remove()
        baseline = retry(lambda: leaks.Baseline(self.cluster))
        self.shop.deploy()
        self.settle()
        with traffic(self.cluster.nodes, pause=1) as requests:
            for number, trouble in enumerate(itertools.islice(self.troubles, count), 1):
                self.play_round(f"seed {self.seed}, round {number}", trouble)
        self.counters.update(requests, **{"rows synced": self.shop.synced_rows,
                                          "writes acknowledged": len(self.shop.acknowledged)})
        say(f"seed {self.seed}: the search for leaks")
        self.shop.remove()
        retry(lambda: baseline.check(self.cluster))

    def play_round(self, title, trouble):
        dice = random.Random(title)
        self.shop.write()
        earlier = self.confirmed_silent()
        if trouble in drills.ALL:
            say(f"{title}: {trouble.__name__}")
            trouble(self.cluster, self.shop, dice)
            self.counters[trouble.__name__] += 1
            self.cluster.revive(self.cluster.nodes)
        else:
            self.disturb_change(title, trouble, dice)
        self.settle()
        self.counters["rounds"] += 1
        confirmed = self.confirmed_silent() - earlier
        self.counters["machines confirmed as silent"] += confirmed.total()
        for node in self.cluster.nodes:
            check(node.was_silent or not confirmed[node.address], f"{node.name} lived, and was taken for off")
            node.was_silent = False

    def confirmed_silent(self):
        logs = "".join(read(node.log) for node in self.cluster.nodes)
        return collections.Counter(re.findall(r"machine answers nothing.*address=([\d.]+)", logs))

    def disturb_change(self, title, first, dice):
        nodes, change = self.cluster.nodes, next(self.changes)
        seconds = dice.choice([1, 5, 5, drills.OUTAGE_SECONDS])
        hits = [(fault, dice.choice(nodes))
                for fault in [first, *dice.sample(self.second_faults, dice.randint(0, 1))]]
        named = " and ".join(f"{fault.__name__} {node.name}" for fault, node in hits)
        say(f"{title}: {change.__name__}, then {named} for {seconds} s")
        with change(self.cluster, self.shop, dice):
            time.sleep(dice.choice([0, 0.2, 2]))
            with contextlib.ExitStack() as lasting:
                for fault, node in hits:
                    if node.is_on:
                        self.shop.note_synced_rows()
                        lasting.enter_context(fault(self.cluster, node, dice))
                        self.counters[fault.__name__] += 1
                time.sleep(seconds)
            self.cluster.revive(dice.sample(nodes, len(nodes)))
        self.counters[change.__name__] += 1

    def settle(self):
        begin = time.monotonic()
        retry(lambda: check_all(self.cluster, self.shop))
        say(f"  all is right after {time.monotonic() - begin:.0f} s")

    def print_state(self):
        with contextlib.suppress(*FAILURES):
            for command in "node ls", "service ls", "task ls --all", "volume ls", "network check":
                if self.cluster.manager().is_on:
                    print(self.cluster.manager().swarmctl(*command.split()))
        for node in self.cluster.nodes:
            print(f"== {node.name}", *read(node.log).splitlines()[-15:], sep="\n")
