"""Says which sources can be compiled together, so that their headers are read once.

No source in a unit can see a local name of an earlier one: it would be taken for its own, or hide what
another header offers.
"""
import collections
import functools
import os
import re

NOISE = re.compile(r'R"(\w*)\(.*?\)\1"|"(?:\\.|[^"\\\n])*"|\'(?:\\.|[^\'\\\n])\'|//[^\n]*|/\*.*?\*/', re.DOTALL)
NAMESPACE = re.compile(r"(?:inline )?namespace\b([^{;=]*)$")
TYPE = re.compile(r"^(?:typedef )?(?:class|struct|union|enum)(?: class| struct)?\s+(\w+)")
# They stand where a function's name would.
NO_NAME = re.compile(r"decltype|operator|static_assert|TEST(_[FP])?|INSTANTIATE_TEST_SUITE_P|MATCHER\w*")


def declared(statement):
    """The name that a declaration at the level of a namespace introduces."""
    before = None
    while before != statement:
        before, statement = statement, re.sub(r"<[^<>]*>", " ", statement)
    statement = re.sub(r"\[\[.*?\]\]|\btemplate\b|\balignas\(.*?\)", " ", statement).strip()
    found = TYPE.match(statement)
    if found:
        return found.group(1)
    found = re.search(r"(::\s*~?)?(\b\w+)\s*$", re.split(r"[(=\[]", statement)[0])
    return found.group(2) if found and not found.group(1) else None


def local_names(text):
    """Macros, and what is static or in a namespace without a name: each name with its other name, if it
    is only that."""
    names = dict.fromkeys(re.findall(r"^#\s*define\s+(\w+)", text, re.MULTILINE))
    # Sources of several programs can be read together, but not two of these.
    names.update(dict.fromkeys(re.findall(r"^int (main)\(", text, re.MULTILINE)))
    text = re.sub(r"^#(?:[^\n]*\\\n)*[^\n]*", "", text, flags=re.MULTILINE)
    scopes = []  # of each open brace: whether it is a namespace, and whether what is in it is local
    start = 0
    for mark in re.finditer(r"[{};]", text):
        statement = text[start:mark.start()].strip()
        at_level = all(is_namespace for is_namespace, _ in scopes)
        local = bool(scopes) and scopes[-1][1]
        space = NAMESPACE.search(statement)
        if mark.group() == "}":
            if scopes:
                scopes.pop()
        elif at_level and not (space and mark.group() == "{"):
            if statement and (local or statement.startswith("static ")):
                alias = re.match(r"(?:using|namespace) ", statement)
                names[declared(statement)] = " ".join(statement.split()) if alias else None
        if mark.group() == "{":
            scopes.append((bool(space), local or bool(space and not space.group(1).strip())))
        start = mark.end()
    return {name: alias for name, alias in names.items() if name and not NO_NAME.fullmatch(name)}


def read(path):
    with open(path, encoding="utf-8") as file:
        return file.read()


@functools.lru_cache(maxsize=None)
def is_slow(path):
    """Whether it includes the headers that take seconds to read, be it through one of ours."""
    text = read(path)
    if re.search(r"^#include <(boost/(asio|beast)|grpcpp)/", text, re.MULTILINE):
        return True
    for name in re.findall(r'^#include "(.*)"', text, re.MULTILINE):
        folder = os.path.dirname(path)
        while len(folder) > 1 and not os.path.exists(os.path.join(folder, name)):
            folder = os.path.dirname(folder)
        if len(folder) > 1 and is_slow(os.path.join(folder, name)):
            return True
    return False


class Source:
    def __init__(self, path: str) -> None:
        text = read(path)
        self.path = path
        self.slow = is_slow(path)
        self.lines = text.count("\n")
        text = NOISE.sub(" ", text)
        self.local = local_names(text)
        # Not members, nor what is named in full.
        self.words = set(re.findall(r"(?<![\w.:])(?<!->)[A-Za-z_]\w*",
                                    re.sub(r"^#\s*include.*", "", text, flags=re.MULTILINE)))

    def sees(self, other: "Source") -> bool:
        """Whether it would take a local name of the other one for something else."""
        return any(name in self.words and not (alias and self.local.get(name) == alias)
                   for name, alias in other.local.items())


def place_in(unit: list[Source], source: Source) -> int | None:
    """The last place at which the source sees no earlier one and no later one sees it, if there is any."""
    place = next((index for index, other in enumerate(unit) if source.sees(other)), len(unit))
    return None if any(other.sees(source) for other in unit[place:]) else place


def units(sources: list[Source], most: int) -> list[list[Source]]:
    """Puts each source into the first unit that takes it. `most`: lines of a unit."""
    seen = collections.Counter(word for source in sources for word in source.words)
    # What reads the slow headers goes into few units. Names that many others use come last, where nobody
    # sees them.
    sources = sorted(sources, key=lambda source: (
        not source.slow, sum(seen[name] - 1 for name in source.local), source.path))
    found: list[list[Source]] = []
    for source in sources:
        for unit in found:
            if sum(other.lines for other in unit) + source.lines <= most and \
                    (place := place_in(unit, source)) is not None:
                unit.insert(place, source)
                break
        else:
            found.append([source])
    return found
