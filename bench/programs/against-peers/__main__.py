"""What bench/against-peers runs."""
import argparse
import os
import shutil
import signal
import subprocess
import sys
import time
from dataclasses import asdict
from pathlib import Path

from hosts import IMAGE, ROOT
from large_image import make_large_image
from options import parse, trials
from plot import plot
from results import Cell, Results, number
from rows import OURS, Sizes, executor_of
from sandbox import STOP_SIGNALS, NoResult, run_trial
from table import table


def check_programs(row: str, contender: str, build: Path) -> None:
    if contender in OURS and not (build / "bin/swarmd").exists():
        raise NoResult(f"{build} has no bin/swarmd: build it, or name another folder")
    if contender == "crun" and not shutil.which("crun"):
        raise NoResult("crun is not installed: run tools/setup --tests")
    needs_engine = (contender in ("docker", "compose") or executor_of(row) == "docker"
                    or (row, contender) == ("containers", "nomad"))
    tools = [f"fetch/{contender}"] * (contender in ("nomad", "compose")) + ["newer-engine"] * needs_engine
    for tool, *words in map(str.split, tools + ["fetch/unpacked sshd"] * (row == "command-ssh")):
        where = subprocess.run([ROOT / "tools" / tool, *words, "--where"], capture_output=True, text=True)
        if where.returncode:
            raise NoResult(where.stderr.strip())


def measure(options: argparse.Namespace, results: Results) -> None:
    image = subprocess.run([ROOT / "tools/support/busybox-image", IMAGE], check=True,
                           stdout=subprocess.PIPE).stdout
    if {"image", "wear"} & set(options.rows):
        make_large_image(image)
    for row, contender in trials(options):
        cell = results.cells.get(row, {}).get(contender, Cell())
        if cell.failure:
            continue
        build = (options.before if contender == "before" else options.build).resolve()
        request = {"row": row, "contender": contender, "build": str(build), "sizes": asdict(results.sizes)}
        begun = time.monotonic()
        try:
            check_programs(row, contender, build)
            answer = run_trial(request, image, options.limit + (row == "wear") * 2 * 60 * options.minutes)
            cell.rounds.append(answer["figures"])
            results.versions[contender] = answer["version"]
            outcome = ", ".join(f"{name} {number(value)}" for name, value in answer["figures"].items())
        except NoResult as reason:
            cell.failure = str(reason)
            outcome = f"no result: {reason}"
        results.cells.setdefault(row, {})[contender] = cell
        options.json.write_text(results.to_json())
        print(f"{row}, {contender}: {outcome} (in {time.monotonic() - begun:.0f} s)", file=sys.stderr)


def main() -> int:
    options = parse(sys.argv[1:])
    if options.show:
        try:
            results = Results.from_json(options.json.read_text())
        except (OSError, ValueError, KeyError, TypeError) as error:
            sys.exit(f"{options.json} does not hold the figures of a run ({error}): name another with --json")
    else:
        if os.geteuid() != 0 or not all(map(shutil.which, ("catatonit", "busybox", "ip"))):
            sys.exit("bench/against-peers needs root, and the packages of tools/setup --tests")
        for stop in STOP_SIGNALS:
            signal.signal(stop, signal.default_int_handler)
        results = Results(Sizes(options.containers, options.services, options.tasks, options.minutes))
        try:
            measure(options, results)
        except KeyboardInterrupt:
            print(table(results))
            return 130
    options.svg.write_text(plot(results))
    print(table(results))
    # A peer without a result is a finding; a build of ours without one is a failure.
    return int(any(cells.get(name, Cell()).failure for cells in results.cells.values() for name in OURS))


sys.exit(main())
