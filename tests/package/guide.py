"""Reads the operator's guide, or another page with commands.

In its code blocks, a line "m1# COMMAND" is typed on the machine m1, and goes on until END if it ends with
<<END. Comments say what happens besides:
  <!-- lost: m1 m2 -->            these machines are gone
  <!-- moved: w1 10.0.0.14 -->    this machine has got another address
  <!-- file: compose.yaml -->     the next code block is a file that the operator has
"""
import collections
import re

from machines import SOURCE

# `event` is "type", "lost" or "moved".
Step = collections.namedtuple("Step", "heading event machine text")


def read(page="reference/operating.md"):
    """Its steps, and its files by name."""
    with open(SOURCE + "/docs/" + page, encoding="utf-8") as file:
        text = file.read()
    files = dict(re.findall(r"<!-- file: (\S+) -->\n+```\w*\n(.*?)```", text, re.DOTALL))
    steps, heading, code, lines = [], "", False, iter(text.splitlines())
    for line in lines:
        typed = re.fullmatch(r"([a-z]+[0-9]+)# (.*)", line)
        lost = re.fullmatch(r"<!-- lost: (.*) -->", line)
        moved = re.fullmatch(r"<!-- moved: (\S+) (\S+) -->", line)
        if line.startswith("```"):
            code = not code
        elif not code and line.startswith("##"):
            heading = line.lstrip("# ")
        elif not code and lost:
            steps += [Step(heading, "lost", name, "") for name in lost.group(1).split()]
        elif not code and moved:
            steps.append(Step(heading, "moved", *moved.groups()))
        elif code and typed:
            command = typed.group(2)
            while command.endswith("<<END") or "<<END\n" in command and not command.endswith("\nEND"):
                command += "\n" + next(lines)
            steps.append(Step(heading, "type", typed.group(1), command))
    return steps, files
