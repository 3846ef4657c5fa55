"""What ./test runs once the packages are installed. The working directory is the root of the tree."""
import argparse
import os
import signal
import subprocess
import sys
import textwrap
from pathlib import Path

import stages
from jobs import STOP_SIGNALS
from results import AllowedSkips
from run import Options, Run, say
from schedule import Limits
from suites import read_suites


def positive(text: str) -> int:
    if int(text) < 1:
        raise ValueError(text)
    return int(text)


def parse_arguments() -> argparse.Namespace:
    table = [f"  {'*' if stage in stages.SHORT else '+' if stage in stages.CI else ' '} "
             f"{stage.name:13} {stage.summary}"
             for stage in sorted(stages.ALL, key=lambda stage: stage not in stages.SHORT)]
    parser = argparse.ArgumentParser(
        prog="./test", formatter_class=argparse.RawDescriptionHelpFormatter, allow_abbrev=False,
        description="Installs missing packages, builds, and runs the tests.",
        epilog="\n".join(["stages (* by default, + with --ci):", *table]))
    add = parser.add_argument
    add("names", nargs="*", metavar="SUITE", help="run only these suites; * matches any text")
    add("--ci", action="store_true", help="run the stages that CI runs")
    add("--full", action="store_true", help="run all stages")
    add("--stage", action="append", choices=[stage.name for stage in stages.ALL], metavar="STAGE",
        help="run this stage instead of the default ones; may be repeated")
    add("--lint", action="store_true", help="add the stage lint")
    add("--memory", action="store_true", help="add the stage memory")
    add("--list", action="store_true", help="show the suites of every stage, and run nothing")
    add("--repeat", type=positive, default=1, metavar="N", help="run each suite N times")
    add("--load", action="store_true", help="keep every core busy while suites run")
    add("--jobs", type=positive, metavar="N", help="suites that wait, at once (default: three for each core)")
    add("--no-build", action="store_true", help="use what is built and fetched already")
    add("--soak", action="store_true", help="use full counts of seeds and rounds; takes hours")
    add("--quick", action="store_true", help="has no effect")
    add("--within", type=positive, metavar="MINUTES", help="has no effect")
    return parser.parse_intermixed_args()


def choose_stages(arguments: argparse.Namespace) -> list[stages.Stage]:
    wanted = [stage for stage in stages.ALL if stage.name in (arguments.stage or [])]
    wanted = wanted or list(stages.BY_NAME if arguments.names or arguments.soak else stages.SHORT)
    wanted += [stages.LINT] * arguments.lint + [stages.MEMORY] * arguments.memory
    wanted += stages.CI * arguments.ci
    return [stage for stage in stages.ALL if arguments.full or stage in wanted]


def list_stages() -> None:
    subprocess.run(stages.configure("dev").commands[0], stdout=subprocess.DEVNULL, check=True)
    suites = read_suites("dev")
    for stage in stages.ALL:
        labels = {label for selection in stage.selections for label in selection.labels}
        say(f"{stage.name}: {stage.summary}")
        if names := sorted(suite.name for suite in suites if suite.labels & labels):
            say(textwrap.fill(" ".join(names), 100, initial_indent="  ", subsequent_indent="  "))


def limits(jobs: int | None) -> Limits:
    cores = len(os.sched_getaffinity(0))
    # Without network namespaces, suites that wait would get in the way of each other's ports.
    apart = subprocess.run(["unshare", "--net", "true"], capture_output=True).returncode == 0
    return Limits(cores, (jobs or 3 * cores) if apart else 1)


def main() -> int:
    arguments = parse_arguments()
    if arguments.list:
        list_stages()
        return 0
    if arguments.quick:
        say("--quick has no effect: only --ci, --full, --memory and --stage build the sanitizers.")
    if arguments.within:
        say("--within has no effect: no suite is left out for lack of time.")
    if arguments.soak:
        os.environ["SWARM_SOAK"] = "1"
    chosen = choose_stages(arguments)
    try:
        allowed = AllowedSkips(Path("tests/allowed-skips"), os.environ.get("CI") == "true")
    except (OSError, ValueError) as error:
        say(f"FAILED {error}\n0 passed, 1 failed, 0 skipped")
        return 1
    run = Run(Options(arguments.names, limits(arguments.jobs), arguments.repeat, arguments.load,
                      not arguments.no_build), allowed)
    # A shell starts a background job with SIGINT and SIGQUIT ignored, and the suites would inherit that.
    for number in STOP_SIGNALS:
        signal.signal(number, signal.default_int_handler)
    try:
        run.run(chosen)
    except KeyboardInterrupt:
        run.fail("the run was interrupted")
    except (OSError, subprocess.CalledProcessError) as error:
        run.fail(f"the run broke off: {error}")
    return 0 if run.conclude(chosen) else 1


if __name__ == "__main__":
    sys.exit(main())
