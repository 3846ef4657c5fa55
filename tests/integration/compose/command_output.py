"""Splits what a command of Compose has printed into observations, without IDs, times and racing orders."""
import json
import re

from command_lines import verb_of

# What chance decides, and its replacement.
CHANCE = [
    (r"\r|\x1b\[[0-9;]*[A-Za-z]", ""),
    (r"\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(\.\d+)?(Z| \+0000 UTC)", "TIME"),
    (r"(Less than a|About an?|\d+) (second|minute|hour|day|week|month|year)s?", "AGE"),
    (r'(?<="ID":")\w{12}(?=")|^[a-z]{12}$', "ID"),
    (r"\b(sha256:)?[0-9a-f]{64}\b|\b(?=[a-z]*\d)([0-9a-z]{12}|[0-9a-z]{25})\b", "ID"),
    # Compose widens the prefix while it learns the names.
    (r"(?m)^(\S+) +\| ", r"\1 | "),
]
# Columns and fields whose values depend on the moment or on the builder. Only their form is compared.
NUMBERS = ("PID", "PPID", "C", "STIME", "TIME", "SIZE", "Size")
# The last of these words says what has become of a container.
RESULTS = "Created|Recreated|Running|Started|Stopped|Killed|Removed"
PROGRESS = r" (Container|Network|Volume|Image|Compose) | \S+ Cop(ying|ied) "
BUILDER = r"(?s)Sending build context.*Successfully tagged \S+\n"
FROM_PROGRAMS = r"program: |\S+ \| "


def without_chance(text):
    for pattern, replacement in CHANCE:
        text = re.sub(pattern, replacement, text)
    return text


def fields(value, path):
    """Yields the leaves of a JSON value. An element of a list is known by its name, if it has one."""
    if isinstance(value, dict) and value:
        for key, inner in value.items():
            yield from fields(inner, path + "." + key)
    elif isinstance(value, list) and value and isinstance(value[0], dict):
        for number, inner in enumerate(value):
            yield from fields(inner, "%s[%s]" % (path, inner.get("ContainerName", inner.get("Name", number))))
    elif path.endswith(".Labels"):
        yield from fields(dict(pair.partition("=")[::2] for pair in value.split(",")), path)
    else:
        yield path, re.sub(r"[\d.]+", "N", str(value)) if path.split(".")[-1] in NUMBERS else value


def rows_of(table):
    head, *lines = table.splitlines()
    columns = list(re.finditer(r"\S+( \S+)*", head))
    ends = [column.start() for column in columns[1:]] + [None]
    yield "columns", [column[0] for column in columns]
    for line in lines:
        row = {title[0]: without_chance(line[title.start():end].strip()) for title, end in zip(columns, ends)}
        name = row.get("NAME") or row.get("CONTAINER") or "%s %s" % (row.get("#"), row.get("CMD"))
        yield from fields(row, "table[%s]" % name)


def data(line, stdout):
    text = without_chance(stdout)
    if built := re.search(BUILDER, text):
        yield "the builder's output on stdout", True
        text = text.replace(built[0], "")
    if re.match(r"[\[{]", text):
        # `ps` prints an object in each line, the other commands one value.
        one_per_line = verb_of(line) == "ps"
        values = list(map(json.loads, text.splitlines())) if one_per_line else json.loads(text)
        yield from fields(values, "json")
    elif re.match(r"(NAME|CONTAINER|SERVICE)  ", text):
        yield from rows_of(stdout)
    elif verb_of(line) in ("logs", "up", "config", "rm"):
        # These print in the order in which containers answer. A list within a line has no order either.
        text = re.sub(r"(?<=Going to remove ).*", lambda names: ", ".join(sorted(names[0].split(", "))), text)
        yield "stdout", sorted(filter(None, text.splitlines()))
    else:
        yield "stdout", text.splitlines()


def messages(outcome):
    lines = without_chance(outcome.stderr).splitlines()
    yield "stderr of the programs", sorted(line for line in lines if re.match(FROM_PROGRAMS, line))
    if outcome.code == 1:
        yield "a reason for the failure", any(line and not re.match(PROGRESS, line) for line in lines)
    yield "warnings", sorted({"orphans" if "orphan" in line else line for line in lines
                              if re.search("^Warning|level=warning", line)})
    for line in lines:
        if result := re.fullmatch(r" Container (shop-\w+-\d+) (%s) ?" % RESULTS, line):
            yield "progress of " + result[1], result[2]


def observations(line, outcome):
    """Returns {what: value}."""
    return {"exit code": outcome.code, **dict(data(line, outcome.stdout)), **dict(messages(outcome)),
            **outcome.state}
