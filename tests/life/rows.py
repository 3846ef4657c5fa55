"""What the tasks have written to the disks."""
from dataclasses import dataclass
from typing import NamedTuple


class Writer(NamedTuple):
    """A task, as each of its rows names it."""
    task: str
    service_id: str
    service: str
    slot: str
    # It stays the same when its service or its stack is renamed.
    application: str
    role: str
    update_order: str
    # The data that the Compose file names: a volume, a folder, a folder of the project or an image's VOLUME.
    kind: str
    source: str
    # What else its variables hold.
    version: str = "1"
    # The subpath and the device, which choose other files under the name of the same volume.
    part: str = "-"

    def __str__(self):
        return f"{self.service}.{self.slot} (task {self.task[:6]})"


@dataclass
class Span:
    """The rows of one writer in one file."""
    began: float
    first_line: int
    last_line: int
    count: int = 0


def spans_of(text):
    """Returns the span of each writer, in the order of their first rows. It ends at the first missing row."""
    spans = {}
    # A row ends with a full stop. Any other line is still being written, or a full disk has torn it.
    rows = [line.split() for line in text.split("\n")[:-1] if line.endswith(" .")]
    for index, (number, clock, *words, _) in enumerate(rows):
        span = spans.setdefault(Writer(*words), Span(float(clock), index, index))
        if int(number) == span.count + 1:
            span.count, span.last_line = span.count + 1, index
    return spans
