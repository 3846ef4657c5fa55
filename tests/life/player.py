#!/usr/bin/env python3
"""Plays one sequence on a new cluster, in namespaces of its own. life-run starts it.

usage: player.py ORDER      a JSON file; the result is written beside it
"""
import concurrent.futures
import contextlib
import json
import os
import shutil
import subprocess
import sys
import threading
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

sys.dont_write_bytecode = True
sys.path += [str(Path(__file__).resolve().parents[1] / name) for name in ("package", "support")]
import checks  # noqa: E402, F401
import debian  # noqa: E402
import freezer  # noqa: E402
import machines  # noqa: E402
import sequences  # noqa: E402, F401
from cluster import FAILURES, Cluster, need_loop_device  # noqa: E402
from history import Violation  # noqa: E402
from life import Life  # noqa: E402
from node import Node, read  # noqa: E402
from steps import NODE, Kind, Part, parse  # noqa: E402


def in_background(function: Callable[[], object]) -> concurrent.futures.Future[None]:
    """Unlike the thread of a pool, this thread does not keep a failed run from ending."""
    future = concurrent.futures.Future[None]()

    def work() -> None:
        try:
            function()
            future.set_result(None)
        except Exception as error:
            future.set_exception(error)

    threading.Thread(target=work, daemon=True).start()
    return future


def applies(life: Life, part: Part) -> bool:
    names = [node.name for node in life.cluster.nodes]
    return (part.step.fits(life.cluster.roles) and (life.shop.is_open or not part.step.needs_shop) and
            all(word in names for word, values in zip(part.words, part.step.arguments) if values is NODE))


def values_of(life: Life, part: Part) -> list[Any]:
    return [life.cluster.node(word) if values is NODE else word
            for word, values in zip(part.words, part.step.arguments)]


def nodes_of(life: Life, part: Part) -> list[Node]:
    return [value for value in values_of(life, part) if isinstance(value, Node)]


def call(life: Life, part: Part) -> Any:
    life.counters[part.step.name] += 1
    return part.step.function(life, *values_of(life, part))


def play_with_faults(life: Life, parts: list[Part]) -> None:
    faults = [part for part in parts if part.step.kind is Kind.FAULT]
    hit = [node for part in faults for node in nodes_of(life, part)]
    life.history.now.disturbed |= {node.name for node in hit}
    if sum(part.step.weight > 0 for part in parts) > 1:
        # A node that cannot hear of changes keeps sending requests to tasks that have gone.
        life.allow(failing=hit)
    if faults:
        life.write()
    rest = []

    def begin_action() -> None:
        if (generator := call(life, parts[0])) is not None:
            next(generator, None)
            rest.append(generator)

    life.command = in_background(begin_action) if parts[0].step.kind is Kind.ACTION else None
    with contextlib.ExitStack() as lasting:
        for part in faults:
            if all(node.is_on for node in nodes_of(life, part)):
                lasting.enter_context(call(life, part))
    life.cluster.revive(life.dice.sample(life.cluster.nodes, len(life.cluster.nodes)))
    if life.command:
        life.command.result()
    for generator in rest:
        next(generator, None)


def play(life: Life, text: str) -> None:
    parts = [part for part in parse(text) if applies(life, part)]
    if not parts:
        return
    life.dice.seed(text)
    if parts[0].step.kind is Kind.EDIT:
        call(life, parts[0])
        return
    if parts[0].step.kind is Kind.DRILL:
        life.write()
        call(life, parts[0])
        life.cluster.revive(life.cluster.nodes)
    else:
        play_with_faults(life, parts)
    life.settle()


def print_state(life: Life) -> None:
    for period in life.history.periods[-2:]:
        print("== a period", *(f"{task} {kind}" for kind, task in period.events[-40:]), sep="\n")
    for command in "node ls", "service ls", "task ls --all --no-trunc", "volume ls", "network check":
        with contextlib.suppress(*FAILURES, subprocess.SubprocessError):
            print(life.cluster.attempt(*command.split(), "--timeout", "10s").stdout)
    for node in life.cluster.nodes:
        print(f"== {node.name}", *read(node.log).splitlines()[-15:], sep="\n")


def prepare(folder: str, file: str) -> None:
    order = json.loads(Path(file).read_text())
    need_loop_device()
    needed = ["docker", *["dockerd"] * (order["executor"] == "docker"),
              *["docker-registry", "/usr/sbin/haproxy", "restic"] * ("open_shop" in order["steps"])]
    for program in needed:
        if not shutil.which(program):
            machines.skip(program + " is missing")
    if "add_postgresql" in order["steps"]:
        os.symlink(debian.output_of("debian-layers"), folder + "/layers")
    freezer.start(folder)


def inside(folder: str, file: str) -> None:
    order, logs = json.loads(Path(file).read_text()), Path(file).parent
    os.chdir(folder)
    os.mkdir("disks")
    machines.hide("disks")
    cluster = Cluster(folder, order["build"], logs, order["machines"], order["executor"])
    life = Life(cluster, logs, order["rules"], verbose=True)
    result: dict[str, Any] = {"played": [], "error": None, "rule": None}
    try:
        life.user.set_up()
        for text in order["steps"]:
            print(time.strftime("%T"), text)
            result["played"].append(text)
            play(life, text)
        life.user.finish()
    except (Violation, *FAILURES, subprocess.SubprocessError) as error:
        result.update(error=str(error), rule=getattr(error, "rule", None))
        print(time.strftime("%T"), "FAILED:", error)
        print_state(life)
    finally:
        life.visitors.ending.set()
        cluster.close()
    (logs / "result.json").write_text(json.dumps({**result, "counters": dict(life.counters)}))


if __name__ == "__main__":
    machines.main(inside, __doc__, [1], prepare)
