"""The lines of a run's last screen about what has not run."""
import collections
import textwrap
from collections.abc import Sequence
from pathlib import Path

import stages
from results import Skip
from stages import Stage

SHOWN_REASONS = 6
WIDTH = 110


def skipped(skips: Sequence[Skip], listing: Path) -> list[str]:
    """A line for each of the most frequent reasons. `listing` is the file that names all cases."""
    reasons = collections.Counter(skip.reason for skip in skips if skip.of_machine).most_common()
    rows = reasons[:SHOWN_REASONS] + [
        ("this machine lacks something else", sum(count for _, count in reasons[SHOWN_REASONS:])),
        ("they do not apply, as tests/allowed-skips explains", sum(not skip.of_machine for skip in skips))]
    lines = [f"{count:7} {textwrap.shorten(reason, WIDTH)}" for reason, count in rows if count]
    return [f"== skipped cases ({listing} names each)", *lines] if lines else []


def left_out(chosen: Sequence[Stage]) -> list[str]:
    """The stages that were not chosen, each with the shortest run that has it."""
    lines: list[str] = []
    named = list(chosen)
    for command, run in (("./test", stages.SHORT), ("./test --ci", stages.CI), ("./test --full", stages.ALL)):
        rest = [stage for stage in run if stage not in named]
        named += rest
        lines += textwrap.wrap(", ".join(stage.name for stage in rest), WIDTH, break_on_hyphens=False,
                               initial_indent=f"   {command:14} runs ", subsequent_indent=" " * 23)
    return ["== stages that were left out (./test --help describes them)", *lines] if lines else []
