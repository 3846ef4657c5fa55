"""The results as a Markdown table."""
from results import Cell, Results, number
from rows import CONTENDERS, ROWS, Figure

LEGEND = "Each cell has the median and the range. The factor says how many times better `swarmd` is."


def cell_text(figure: Figure, cell: Cell, ours: Cell) -> str:
    if cell.failure:
        return "no result: " + cell.failure.replace("|", "\\|")
    if not (spread := cell.spread(figure)):
        return ""
    text = f"{number(spread.median)} {figure.unit}".strip()
    if spread.least != spread.most:
        text += f" ({number(spread.least)} to {number(spread.most)})"
    base = ours.spread(figure)
    # A figure without a unit counts events, where a factor says little.
    if cell is not ours and base and figure.unit and min(base.median, spread.median) > 0:
        factor = base.median / spread.median if figure.more_is_better else spread.median / base.median
        text += f", {factor:.1f}×"
    return text


def table(results: Results) -> str:
    columns = [name for name in CONTENDERS if any(name in cells for cells in results.cells.values())]
    lines = [["work", "rounds", *map(results.label, columns)]]
    for row, cells in results.cells.items():
        rounds = max(len(cell.rounds) for cell in cells.values())
        ours = cells.get("swarmd", Cell())
        for figure in ROWS[row].figures:
            texts = [cell_text(figure, cells.get(name, Cell()), ours) for name in columns]
            lines.append([results.title(figure), str(rounds), *texts])
    head, *body = ("| " + " | ".join(line) + " |" for line in lines)
    return "\n".join([head, "|---" * len(lines[0]) + "|", *body, "", LEGEND])
