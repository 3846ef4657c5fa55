"""The kinds of interfaces, and where the facts about each come from."""
import re
from pathlib import Path

import json_outputs
from sample_node import BUILD, SampleNode
from tables import commands, describe, describe_protocols

RELEASE = Path(__file__).resolve().parent / "release"


def routes(*_):
    """A listener for monitoring names its routes on its first page."""
    facts = describe("routes")
    with SampleNode() as node:
        node.start()
        for listener in ("metrics", "debug"):
            index = node.request(listener, "GET", "/")[1]
            for method, path in re.findall(r"(?m)(?:^|\b([A-Z]+) )(/\w+)", index):
                if node.request(listener, method or "GET", path)[0] not in (404, 405):
                    facts.add(f"{listener} {method or 'GET'} {path}: served")
    return facts


# Each function returns a set of lines. It gets the frozen ones, and whether new subjects are wanted too.
# The samples of `audit` have the fields that `protocol` has frozen, so it comes right after that.
KINDS = {
    "json": lambda frozen, with_new: describe("docker-objects") | json_outputs.facts(frozen, with_new),
    "routes": routes,
    "commands": lambda *_: commands(),
    "compose": lambda *_: describe("compose"),
    "configuration": lambda *_: describe("configuration", BUILD / "plugins"),
    "rights": lambda *_: describe_protocols("rights"),
    "protocol": lambda *_: describe_protocols("protocol"),
    "audit": lambda *_: describe_protocols("audit", RELEASE / "protocol.txt"),
}
