"""All that may differ between `docker compose` and `swarmctl compose`."""
import collections
import re

from command_lines import verb_of
from command_sides import PROJECT
from compose_life_test import HERE

# `row` is the first cell of a row in the manual's table. `what` is a pattern for the observation, and
# `accepts` gets the command line, Compose's value and ours. A value is None if it was not observed.
Difference = collections.namedtuple("Difference", "row what accepts")
LABEL = r".*\.Labels\.com\.docker\."


def only_compose_has_it(_, theirs, ours):
    return ours is None


def with_last_words(line, theirs, ours):
    """We go on showing the logs while the containers stop."""
    return "ctrl_c" in line and theirs == [text for text in ours if text in theirs or not re.fullmatch(
        r"\S+ (\| \w+ stops|exited with code 0)", text)]


DIFFERENCES = [
    Difference("`up` without `-d`", "stdout", with_last_words),
    Difference("`run`", "stdout", lambda *seen: seen == (
        "docker compose run --rm --no-deps web cat /code", ["one"], ["two"])),
    # Debian's engine has 126 for a missing program, and says so on stdout. Current engines have 127.
    Difference("a missing program", "exit code|stdout|a reason for the failure", lambda line, _, ours: (
        line.endswith(" web nosuch") and ours in (127, [], None))),
    Difference("messages", "warnings", lambda line, *values: (
        verb_of(line) == "run" and values == (["orphans"], []))),
    Difference("messages", "the builder's output on stdout", only_compose_has_it),
    Difference("messages", r"progress of .*", lambda line, _, ours: "--dry-run up" in line and ours is None),
    Difference("`ps`", r".*\.(PORTS|Ports)", lambda _, theirs, ours: theirs.partition(", [::]")[0] == ours),
    Difference("`ps`", r".*\.Publishers\[1\]\..*", only_compose_has_it),
    Difference("`ps`", LABEL + r"compose\.(config-hash|depends_on|image.*|project\..*|version)",
               only_compose_has_it),
    Difference("`ps`", LABEL + r"stack\.namespace", lambda _, *values: values == (None, "shop")),
    Difference("`ls`", r".*\.(CONFIG FILES|ConfigFiles)",
               lambda _, theirs, ours: theirs.replace(PROJECT + "/", "") == ours),
    Difference("`version`", r"stdout|json\.(version|emulated_by)",
               lambda line, _, ours: verb_of(line) == "version" and bool(ours)),
]


def documented():
    page = (HERE.parents[2] / "docs/reference/compose.md").read_text()
    return re.findall(r"(?m)^\| (.*?) \|", page.partition("\n## Commands\n")[2].partition("\n## ")[0])


def unlisted(line, theirs, ours, occurred):
    """Returns a text for each other difference, and counts the listed ones in `occurred`."""
    found = []
    for what in sorted(theirs.keys() | ours.keys()):
        values = theirs.get(what), ours.get(what)
        if values[0] != values[1]:
            rows = [row for row in DIFFERENCES if re.fullmatch(row.what, what) and row.accepts(line, *values)]
            occurred.update(rows)
            if not rows:
                found.append("%s: Compose has %r, we have %r" % (what, *values))
    return found
