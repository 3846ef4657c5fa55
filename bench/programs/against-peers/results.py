"""The figures of a run, their statistics, and their form as JSON."""
import json
import statistics
from dataclasses import asdict, dataclass, field

from rows import CONTENDERS, OURS, Figure, Sizes


def number(value: float) -> str:
    """Three significant digits, but all before the point and at most three after it."""
    if value == int(value):
        return f"{value:,.0f}"
    return f"{value:,.{sum(abs(value) < bound for bound in (99.95, 9.995, 0.9995))}f}"


@dataclass(frozen=True)
class Spread:
    median: float
    least: float
    most: float


@dataclass
class Cell:
    """What one contender did in one row."""
    rounds: list[dict[str, float]] = field(default_factory=list)
    # Why it has no result. Its other rounds do not count then, since they would be only the good ones.
    failure: str = ""

    def spread(self, figure: Figure) -> Spread | None:
        values = [figures[figure.name] for figures in self.rounds if figure.name in figures]
        if self.failure or not values:
            return None
        return Spread(statistics.median(values), min(values), max(values))


@dataclass
class Results:
    sizes: Sizes
    versions: dict[str, str] = field(default_factory=dict)
    # By row and contender.
    cells: dict[str, dict[str, Cell]] = field(default_factory=dict)

    def title(self, figure: Figure) -> str:
        return figure.title.format(**asdict(self.sizes))

    def label(self, contender: str) -> str:
        """Two builds of ours may have one version, so only peers show theirs."""
        version = "" if contender in OURS else self.versions.get(contender, "")
        return f"{CONTENDERS[contender]} {version.partition('+')[0]}".strip()

    def to_json(self) -> str:
        return json.dumps(asdict(self), indent=1) + "\n"

    @staticmethod
    def from_json(text: str) -> "Results":
        data = json.loads(text)
        cells = {row: {name: Cell(**cell) for name, cell in cells.items()}
                 for row, cells in data["cells"].items()}
        return Results(Sizes(**data["sizes"]), data["versions"], cells)
