"""The names and types in the JSON that a sample node and swarmctl give."""
import functools
import json
import re
import time

from comparison import broken
from sample_node import SampleNode, attempts
from tables import describe

TYPES = {dict: "object", list: "list", str: "string", bool: "bool", int: "number", float: "number",
         type(None): "null"}
# The keys of these objects are data.
MAPS = {"labels", "Labels", "options", "Options", "modules", "plugins", "conditions", "Containers"}
# Flags with which a command prints other objects.
VARIANTS = ("plugin ls --cluster", "stats --nodes", "stats --tasks", "volume ls --local",
            "volume inspect data")
# `status` takes no template. The sample node has no proxy whose requests `gateway logs` could show.
# That command prints the message LoggedRequest, which the kind `protocol` covers.
WITHOUT_SAMPLE = ("template status", "swarmctl gateway logs", "template gateway logs")
# Routes of Docker's API that answer with no JSON, or with that of a registry or an engine.
OTHER_ANSWERS = re.compile(r"/_ping|/plugins|/distribution/.*|.*/(logs|archive|get|export|changes|ws)")


def fields(value, path):
    yield f"{path}: {TYPES[type(value)]}"
    if isinstance(value, list):
        for item in value:
            yield from fields(item, path + "[]")
    elif isinstance(value, dict):
        for key, item in value.items():
            if path.rpartition(".")[2] not in MAPS:
                yield from fields(item, f"{path}.{key}")
            elif isinstance(item, dict):
                yield from fields(item, path + ".*")


def fields_of_text(subject, text):
    """`text` has any number of JSON values. Returns nothing if it has anything else."""
    found = set()
    while text := text.lstrip():
        try:
            value, end = json.JSONDecoder().raw_decode(text)
        except ValueError:
            return set()
        found.update(fields(value, subject + " $"))
        text = text[end:]
    return found


def http_sources(node, names):
    """Returns a function for each subject, which gives its JSON."""
    def get(listener, path):
        status, text = node.request(listener, "GET", path)
        return text if status == 200 else ""

    queries = {"/events": f"?since=1&until={int(time.time()) + 1}", "/containers/{}/stats": "?stream=0"}
    sources = {f"debug GET {path}": functools.partial(get, "debug", path) for path in ("/log", "/loops")}
    for route in re.findall(r"(?m)^docker GET (.*):", "\n".join(describe("routes"))):
        kind = "process" if route.endswith("/top") else route.split("/")[1].removesuffix("s")
        if not OTHER_ANSWERS.fullmatch(route):
            path = route.format(names.get(kind)) + queries.get(route, "")
            sources[f"docker GET {route}"] = functools.partial(get, "docker", path)
    checked = f"/containers/{names['process']}/json"
    sources["docker GET /containers/{}/json with a health check"] = functools.partial(get, "docker", checked)
    for webhook in ("admission", "notification"):
        sources[f"webhook {webhook}"] = functools.partial(node.webhook_bodies.get, webhook, "")
    return sources


def command_sources(node, names):
    """Every command that has --format. Lists give their columns to templates, under other names."""
    def printed(*words):
        return node.attempt(*words).stdout

    sources = {}
    for command in (*re.findall(r"(?m)^swarmctl (.*) --format:", "\n".join(describe("commands"))), *VARIANTS):
        words = command.split()
        if words[-1] in ("inspect", "ps", "history", "services"):
            words.append(names.get(words[0], ""))
        words += ["--since", "1h", "--until", "0s"] * (command == "events")
        sources[f"swarmctl {command}"] = functools.partial(printed, *words, "--format", "json")
        if "inspect" not in words:
            sources[f"template {command}"] = functools.partial(printed, *words, "--format", "{{json .}}")
    return {subject: source for subject, source in sources.items() if subject not in WITHOUT_SAMPLE}


def ask(sources, frozen, with_new):
    """Some fields, such as figures of usage, appear after a while. So a source is asked until it has shown
    its frozen lines, and with `with_new` at least one field."""
    wanted = {subject: set() for subject in sources}
    for line in frozen:
        wanted.get(line.partition(" $")[0], set()).add(line)
    found = {subject: set() for subject in sources}

    def is_complete(subject):
        has_field = any("." in line.partition(" $")[2] for line in found[subject])
        return not broken(wanted[subject], found[subject]) and (has_field or not with_new)

    for _ in attempts(30):
        for subject, source in sources.items():
            if not is_complete(subject):
                found[subject] |= fields_of_text(subject, source())
        if not (incomplete := [subject for subject in sources if not is_complete(subject)]):
            break
    if with_new and incomplete:
        raise RuntimeError(f"fields are missing in the JSON of: {', '.join(sorted(incomplete))}. "
                           "Create an object for each in tests/compatibility/frozen/sample_node.py.")
    return set().union(*found.values())


def facts(frozen, with_new):
    with SampleNode() as node:
        node.start()
        names = node.create_objects()
        found = ask(http_sources(node, names), frozen, with_new)
        # From now on, Docker's API would pass requests to that engine.
        names["engine"] = node.add_engine()
        return found | ask(command_sources(node, names), frozen, with_new)
