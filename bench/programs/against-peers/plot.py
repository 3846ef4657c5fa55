"""The results as an SVG picture: a panel for each figure, with a bar for each contender."""
from dataclasses import dataclass
from xml.sax.saxutils import escape

from results import Results, Spread, number
from rows import ROWS, Figure

PANEL_WIDTH, LABEL_WIDTH, BAR_WIDTH, LINE, MARGIN = 430, 140, 205, 21, 16
COLORS = {"swarmd": "#1f6feb", "before": "#9ec5fe"}
PEER_COLOR, GREY = "#9ca3af", "#4b5563"
UNIT_NAMES = {"s": "seconds", "ms": "milliseconds", "MB": "megabytes", "a second": "calls a second"}


@dataclass(frozen=True)
class Bar:
    label: str
    color: str
    spread: Spread | None


def panels(results: Results) -> dict[Figure, list[Bar]]:
    found: dict[Figure, list[Bar]] = {}
    for row, cells in results.cells.items():
        figure, suffix = ROWS[row].figures[0], ""
        # Both executors belong beside the same peers.
        if row.startswith("containers"):
            figure, suffix = ROWS["containers"].figures[0], ", oci" if row == "containers" else ", docker"
        if figure.plotted:
            found.setdefault(figure, []).extend(
                Bar(results.label(name) + (suffix if name in COLORS else ""), COLORS.get(name, PEER_COLOR),
                    cell.spread(figure)) for name, cell in cells.items())
    return {figure: sorted(bars, key=lambda bar: bar.color == PEER_COLOR) for figure, bars in found.items()}


def text(x: float, y: float, content: str, attributes: str = "") -> str:
    return f'<text x="{x:.1f}" y="{y:.1f}" {attributes}>{escape(content)}</text>'


def draw_panel(title: str, figure: Figure, bars: list[Bar], x: int, y: int) -> list[str]:
    better = "more" if figure.more_is_better else "less"
    parts = [text(x, y + 12, (title[0].upper() + title[1:]).replace("`", ""), 'font-weight="600"'),
             text(x, y + 28, f"{UNIT_NAMES[figure.unit]}; {better} is better", f'fill="{GREY}"')]
    scale = BAR_WIDTH / (max((bar.spread.most for bar in bars if bar.spread), default=0) or 1)
    left = x + LABEL_WIDTH
    for index, bar in enumerate(bars):
        middle = y + 46 + index * LINE
        parts.append(text(left - 8, middle + 4, bar.label, 'text-anchor="end"'))
        if not bar.spread:
            parts.append(text(left, middle + 4, "no result", f'fill="{GREY}"'))
            continue
        least, most = left + bar.spread.least * scale, left + bar.spread.most * scale
        length = max(bar.spread.median * scale, 1)
        parts += [
            f'<rect x="{left}" y="{middle - 7}" width="{length:.1f}" height="14" fill="{bar.color}"/>',
            f'<path d="M{least:.1f} {middle - 3}v6m0 -3H{most:.1f}m0 -3v6" fill="none" stroke="#111827"/>',
            text(most + 6, middle + 4, number(bar.spread.median))]
    return parts


def plot(results: Results) -> str:
    """The picture has its own background, so that it can be read on dark pages too."""
    parts, y = [], MARGIN
    remaining = list(panels(results).items())
    while pair := remaining[:2]:
        del remaining[:2]
        for column, (figure, bars) in enumerate(pair):
            parts += draw_panel(results.title(figure), figure, bars, MARGIN + column * PANEL_WIDTH, y)
        y += 52 + LINE * max(len(bars) for _, bars in pair)
    parts.append(text(MARGIN, y + 8, "Bars are medians; lines are ranges.", f'fill="{GREY}"'))
    width, height = 2 * PANEL_WIDTH, y + 8 + MARGIN
    return "\n".join([
        f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {width} {height}" width="{width}" '
        f'height="{height}" font-family="sans-serif" font-size="12" fill="#111827">',
        '<rect width="100%" height="100%" fill="#ffffff"/>', *parts, "</svg>\n"])
