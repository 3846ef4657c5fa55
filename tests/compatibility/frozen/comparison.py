"""Whether the facts about a build keep the frozen lines. A line has the form "SUBJECT: STATEMENT"."""
import re

RANGE = re.compile(r"(.*): from (-?\d+) to (-?\d+)")


def subject(fact):
    return fact.partition(": ")[0]


def broken(frozen, facts):
    """The frozen lines that no longer hold. A range may grow, and a field that was null may get a value."""
    ranges = {found[1]: found for fact in facts if (found := RANGE.fullmatch(fact))}
    subjects = {subject(fact) for fact in facts}

    def has_grown(line):
        if line.endswith(": null"):
            return subject(line) in subjects
        old = RANGE.fullmatch(line)
        new = old and ranges.get(old[1])
        return new and int(new[2]) <= int(old[2]) and int(old[3]) <= int(new[3])

    return sorted(line for line in frozen - facts if not has_grown(line))


def report(frozen, facts):
    """Each broken line, and the new lines about its subject."""
    added = sorted(facts - frozen)
    return ["\n".join([f"- {line}", *(f"+ {new}" for new in added if subject(new) == subject(line))])
            for line in broken(frozen, facts)]
