"""The table of steps, and their notation.

A step is a text such as `scale_web:3+wait:2+power_cut:n2+wait:5`. Its parts are joined by `+`: at most one
action, and then the faults that hit this action. A part does nothing if it does not apply to the cluster, so
the run can leave out any step when it shrinks a sequence."""
import enum
import re
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import Any, NamedTuple, TypeVar

Function = TypeVar("Function", bound=Callable[..., Any])
# An argument is given as the values that it may have. A repeated value is drawn more often.
NODE = ("n1", "n2", "n3", "n4")
# Patterns for the roles of the machines, in which m is a manager and w is a worker.
SEVERAL, ONE_MANAGER, THREE_MANAGERS, WITH_WORKER = "..+", "mw*", "mmmw?", "m+w+"


class Numbers(tuple[str, ...]):
    """Seeds draw these values, and --play accepts any number."""


class Kind(enum.Enum):
    # It changes a file, and the cluster does not notice.
    EDIT = enum.auto()
    # It runs beside the faults. If it has a `yield`, the rest runs after the faults are healed.
    ACTION = enum.auto()
    # It lasts during its `yield`. Afterwards the run frees the disks, and starts what was stopped.
    FAULT = enum.auto()
    # It causes its own faults in a settled cluster, and checks what the manual promises for them.
    DRILL = enum.auto()


@dataclass(frozen=True)
class Step:
    kind: Kind
    function: Callable[..., Any]
    arguments: tuple[Sequence[str], ...]
    # How often seeds draw the step. With 0, it is only played by name.
    weight: float = 1
    machines: str = ".+"
    needs_shop: bool = False

    @property
    def name(self) -> str:
        return self.function.__name__

    def fits(self, roles: str) -> bool:
        return bool(re.fullmatch(self.machines, roles))


class Part(NamedTuple):
    step: Step
    words: list[str]


STEPS: dict[str, Step] = {}


def step(kind: Kind, *arguments: Sequence[str], **settings: Any) -> Callable[[Function], Function]:
    """The function gets the `Life` and one value for each argument. The value of `NODE` is a `Node`."""
    def register(function: Function) -> Function:
        assert function.__name__ not in STEPS, function.__name__
        STEPS[function.__name__] = Step(kind, function, arguments, **settings)
        return function
    return register


def parse_part(text: str) -> Part:
    name, *words = text.split(":")
    if name not in STEPS:
        raise ValueError(f"{text} is no step; there are {', '.join(sorted(STEPS))}")
    arguments = STEPS[name].arguments
    if len(words) != len(arguments) or not all(
            word in values or (isinstance(values, Numbers) and re.fullmatch(r"\d+(\.\d+)?", word))
            for word, values in zip(words, arguments)):
        forms = ("NUMBER" if isinstance(each, Numbers) else "|".join(dict.fromkeys(each))
                 for each in arguments)
        raise ValueError(f"{text} does not have the form {':'.join([name, *forms])}")
    return Part(STEPS[name], words)


def parse(text: str) -> list[Part]:
    first, *rest = map(parse_part, text.split("+"))
    if rest and (first.step.kind in (Kind.EDIT, Kind.DRILL) or
                 any(part.step.kind is not Kind.FAULT for part in rest)):
        raise ValueError(f"{text} is no step: only faults can follow, and only an action or a fault")
    return [first, *rest]
