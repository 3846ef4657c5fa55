"""The command line, and the trials that it asks for."""
import argparse
from collections.abc import Iterator
from pathlib import Path

from hosts import ROOT
from rows import CONTENDERS, ROWS, Sizes

DESCRIPTION = """Measures swarmd, Docker's swarm and Nomad in turn through their HTTP APIs, prints a table,
and writes JSON and a plot. Each round starts new servers, in namespaces without a route out. It needs root,
and the peers of tools/newer-engine, tools/fetch/compose and tools/fetch/nomad."""


def positive(text: str) -> int:
    if not text.isdecimal() or int(text) < 1:
        raise argparse.ArgumentTypeError(f"{text} is not a whole number above 0")
    return int(text)


def parse(arguments: list[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="bench/against-peers", description=DESCRIPTION, allow_abbrev=False)
    add = parser.add_argument
    add("--rows", nargs="+", choices=ROWS, default=[row for row in ROWS if row != "wear"], metavar="ROW",
        help=f"some of: {', '.join(ROWS)} (all but wear)")
    add("--only", nargs="+", choices=CONTENDERS, metavar="CONTENDER",
        help="some of: " + ", ".join(CONTENDERS))
    add("--rounds", type=positive, metavar="N", help="rounds of each row (3; 5 for create)")
    add("--build", type=Path, default=ROOT / "build/release", metavar="FOLDER",
        help="our build (build/release)")
    add("--before", type=Path, metavar="FOLDER", help="a second build, with bin, lib and plugins")
    add("--containers", type=positive, default=Sizes.containers, metavar="N", help="to start (%(default)s)")
    add("--services", type=positive, default=Sizes.services, metavar="N",
        help="to create by 64 clients (%(default)s); one client creates a quarter")
    add("--tasks", type=positive, default=Sizes.tasks, metavar="N", help="to list (%(default)s)")
    add("--minutes", type=positive, default=Sizes.minutes, metavar="N", help="of wear (%(default)s)")
    add("--limit", type=positive, default=150, metavar="SECONDS",
        help="for one round of one contender, with its start (%(default)s)")
    add("--json", type=Path, default=ROOT / "build/peers.json", metavar="FILE",
        help="gets the figures of every round (build/peers.json)")
    add("--svg", type=Path, default=ROOT / "build/peers.svg", metavar="FILE",
        help="gets the plot (build/peers.svg)")
    add("--show", action="store_true", help="measure nothing; make the table and the plot from the JSON file")
    options = parser.parse_args(arguments)
    options.only = options.only or [name for name in CONTENDERS if name != "before" or options.before]
    if ("before" in options.only) != bool(options.before):
        parser.error("the contender `before` and the option --before need each other")
    if not any(trials(options)):
        parser.error("none of these contenders takes part in these rows")
    for file in (options.json, options.svg):
        if not file.parent.is_dir():
            parser.error(f"cannot write {file}: make its folder first")
    return options


def trials(options: argparse.Namespace) -> Iterator[tuple[str, str]]:
    """Returns rows and contenders in the order of measurement. Each round goes through all rows, so that a
    disturbance of the machine spoils one round of a cell and not all."""
    for index in range(options.rounds or max(row.rounds for row in ROWS.values())):
        for name, row in ROWS.items():
            if name in options.rows and index < (options.rounds or row.rounds):
                yield from ((name, contender) for contender in row.contenders if contender in options.only)
