"""Turns a seed into a cluster and a sequence of steps."""
import random
from collections.abc import Collection

import backups  # noqa: F401
import changes  # noqa: F401
import chat  # noqa: F401
import data_steps
import drills  # noqa: F401
import faults  # noqa: F401
import outages  # noqa: F401
import passwords  # noqa: F401
import races  # noqa: F401
import replacements  # noqa: F401
import writer_steps
from steps import NODE, STEPS, Kind, Step

# Seeds take these clusters in turn.
CLUSTERS = ("mmm", "m", "mww", "mw")
# Every fifth seed has no project, whose files would stay behind, and searches for leaks instead.
LEAK_SEEDS = 5
WITH_PROJECT = (data_steps.__name__, writer_steps.__name__)
# The share of the actions that a fault hits, and of the faults that a second fault joins.
HIT_ACTIONS, SECOND_FAULTS = 0.4, 0.2
MOMENTS = ("", "wait:0.2", "await_command", "await_command+wait:2", "await_command+wait:2")
# The last one is longer than the managers wait for a silent node.
SECONDS = (1, 1, 1, 1, 1, 5, 5, 5, 9, 25)
# These faults have no length.
INSTANT = ("move_tag", "crash", "kill_helper")


def cluster_of(seed: int) -> str:
    return CLUSTERS[seed % len(CLUSTERS)]


class Generator:
    """`only` narrows the actions, or the faults and drills, or both."""

    def __init__(self, seed: int, roles: str, only: Collection[str] = (), with_shop: bool = True) -> None:
        self.dice, self.roles, self.only, self.with_shop = random.Random(seed), roles, only, with_shop
        self.with_project = not with_shop or seed % LEAK_SEEDS != 0

    def candidates(self, *kinds: Kind) -> list[Step]:
        steps = [step for _, step in sorted(STEPS.items())
                 if step.kind in kinds and step.weight and step.fits(self.roles)
                 and (self.with_shop or not step.needs_shop)
                 and (self.with_project or step.function.__module__ not in WITH_PROJECT)]
        return [step for step in steps if step.name in self.only] or steps

    def choose(self, steps: list[Step]) -> Step:
        return self.dice.choices(steps, [step.weight for step in steps])[0]

    def draw(self, name: str, *given: str) -> str:
        # The first machine usually leads, so it is drawn more often.
        nodes = NODE[:1] + NODE[:len(self.roles)]
        arguments = [nodes if values is NODE else values for values in STEPS[name].arguments]
        return ":".join([name, *given, *(self.dice.choice(values) for values in arguments[len(given):])])

    def trouble(self, first: Step) -> str:
        hits = [first] + [self.choose(self.candidates(Kind.FAULT))] * (self.dice.random() < SECOND_FAULTS)
        length = [f"wait:{self.dice.choice(SECONDS)}"] * any(hit.name not in INSTANT for hit in hits)
        return "+".join([self.draw(hit.name) for hit in hits] + length)

    def hit(self, action: Step, fault: Step) -> str:
        parts = [self.draw(action.name), self.dice.choice(MOMENTS), self.trouble(fault)]
        return "+".join(filter(None, parts))

    def text(self, step: Step) -> str:
        if step.kind is Kind.ACTION and self.dice.random() < HIT_ACTIONS:
            return self.hit(step, self.choose(self.candidates(Kind.FAULT)))
        return self.trouble(step) if step.kind is Kind.FAULT else self.draw(step.name)

    def framed(self, steps: list[str]) -> list[str]:
        """Adds the first deployments, which do not count as steps."""
        if not self.with_project:
            return ["open_shop", "note_baseline", *steps, "find_leaks"]
        project = [self.draw("add", "a"), self.draw("add", "b"), self.draw("deploy"), "backup"]
        return ["open_shop"] * self.with_shop + project + steps

    def sequence(self, count: int) -> list[str]:
        """Most edits are deployed at once. Most failed releases meet a fault before anybody repairs them."""
        steps = self.candidates(Kind.EDIT, Kind.ACTION) + self.candidates(Kind.FAULT, Kind.DRILL)
        texts, likely = [], list[Step]()
        for _ in range(count):
            step = self.choose(likely if likely and self.dice.random() < 0.8 else steps)
            texts.append(self.text(step))
            likely = []
            if step.kind is Kind.EDIT or step.name == "remove":
                likely = [STEPS["deploy"]]
            elif texts[-1].startswith(("release:crash", "release:never-healthy")):
                likely = self.candidates(Kind.FAULT)
        return self.framed(texts)

    def every_fault(self) -> list[str]:
        """Plays each fault and each drill once. The faults hit the actions in turn."""
        self.with_project = False
        actions, troubles = self.candidates(Kind.ACTION), self.candidates(Kind.FAULT, Kind.DRILL)
        self.dice.shuffle(actions)
        self.dice.shuffle(troubles)
        troubles.sort(key=lambda step: step.kind is Kind.DRILL)
        texts = [self.hit(actions[number % len(actions)], step) if step.kind is Kind.FAULT
                 else self.draw(step.name) for number, step in enumerate(troubles)]
        return self.framed(self.dice.sample(texts, len(texts)))
