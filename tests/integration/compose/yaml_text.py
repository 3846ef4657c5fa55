"""Writes YAML in the styles that people use. A library would not let the generator choose each spelling."""
import json
import re
from dataclasses import dataclass


class Plain(str):
    """A scalar that is written without quotes, such as 0440, yes or *alias."""


@dataclass
class Marked:
    """A value after a tag or an anchor."""
    mark: str
    value: object


def scalar(value, random, in_flow):
    if value is None:
        return random.choice(["null", "~"] if in_flow else ["null", "~", ""])
    if isinstance(value, Plain):
        return value
    if isinstance(value, str):
        safe = re.fullmatch(r"[a-z]+[-_/=][\w./=-]*" if in_flow else r"[$/][\w./=${}:+-]*[\w}]", value)
        if safe and random.random() < 0.7:
            return value
        if value.isprintable() and random.random() < 0.4:
            return "'" + value.replace("'", "''") + "'"
    return json.dumps(value, ensure_ascii=False)


def flow(value, random):
    if isinstance(value, Marked):
        return f"{value.mark} {flow(value.value, random)}"
    if isinstance(value, dict):
        return "{" + ", ".join(f"{key}: {flow(item, random)}" for key, item in value.items()) + "}"
    if isinstance(value, list):
        return "[" + ", ".join(flow(item, random) for item in value) + "]"
    return scalar(value, random, True)


def block(value, random, indent):
    """Returns what follows a key's colon or an item's dash."""
    if isinstance(value, Marked):
        return f" {value.mark}{block(value.value, random, indent)}"
    if isinstance(value, str) and re.fullmatch(r"(\S.*\n)+", value):
        return " |" + "".join(f"\n{indent}{line}" for line in value.splitlines())
    if not isinstance(value, (dict, list)):
        return " " + scalar(value, random, False) + random.choice([""] * 9 + [" # $NOT_READ"])
    if not value or random.random() < 0.15:
        return " " + flow(value, random)
    pairs = [(f"{k}:", v) for k, v in value.items()] if isinstance(value, dict) else [("-", v) for v in value]
    return "".join(f"\n{indent}{head}{block(item, random, indent + '  ')}" for head, item in pairs)


def document(value, random):
    return "".join(f"{key}:{block(item, random, '  ')}\n" for key, item in value.items()) or "{}\n"
