#!/usr/bin/env python3
"""Compares the interfaces of the build with those of the last release. See README.md.

usage: frozen.py check KIND ...    fails if a line of release/KIND.txt no longer holds
       frozen.py show KIND         prints the lines of this build
       frozen.py write             the part of tools/freeze that checks and rewrites all files
"""
import subprocess
import sys

from comparison import report
from interfaces import KINDS, RELEASE

SHOWN = 25
WITHDRAWN = RELEASE.parent / "withdrawn.txt"


def frozen_lines(kind):
    lines = (RELEASE / f"{kind}.txt").read_text(encoding="utf-8").splitlines()
    gone = tuple(line.partition(" ")[2] + end for line in WITHDRAWN.read_text(encoding="utf-8").splitlines()
                 if line.startswith(kind + " ") for end in ":. ")
    return {line for line in lines if not line.startswith(gone)}


def check(kind):
    frozen = frozen_lines(kind)
    faults = report(frozen, KINDS[kind](frozen, False))
    if faults:
        print(*faults[:SHOWN], sep="\n")
        print(f"Lines of tests/compatibility/frozen/release/{kind}.txt that no longer hold: {len(faults)}.\n"
              "Keep what was released, and add the new beside it. See tests/compatibility/frozen/README.md.")
    else:
        print(f"{kind}: {len(frozen)} lines hold")
    return bool(frozen) and not faults


def text_of(kind):
    return "".join(fact + "\n" for fact in sorted(KINDS[kind](frozen_lines(kind), True)))


def main(arguments):
    match arguments:
        case ["check", *kinds] if kinds and set(kinds) <= set(KINDS):
            return not all([check(kind) for kind in kinds])
        case ["show", kind] if kind in KINDS:
            print(text_of(kind), end="")
        case ["write"]:
            if not all([check(kind) for kind in KINDS if frozen_lines(kind)]):
                return "Nothing was frozen, because this build breaks a promise of the last release."
            for kind in KINDS:
                (RELEASE / f"{kind}.txt").write_text(text_of(kind), encoding="utf-8")
            WITHDRAWN.write_text("", encoding="utf-8")
        case _:
            return __doc__ + "kinds: " + " ".join(KINDS)


if __name__ == "__main__":
    try:
        sys.exit(main(sys.argv[1:]))
    except (OSError, RuntimeError, subprocess.SubprocessError) as error:
        sys.exit(f"Error: {error}")
