"""Formats the results of peers.py as Markdown tables and SVG bar charts, and puts them into the manual."""
from __future__ import annotations

import re
import sys
from html import escape
from pathlib import Path

from engines import FONT, style_sheet

Results = dict[str, dict[str, float]]  # by column, then by measure; a column may lack some measures

PAGE, README = "final/docs/benchmarks.md", "README.md"
BASELINE, ONE_NODE, THREE_NODES = "PostgreSQL", "Cairn, 1 node", "Cairn, 3 nodes"
SPREAD = "halves differ by"
TRENDS = ("capacity", "nodes")  # the parts that get a chart
PANEL_WIDTH, LABEL_WIDTH, BAR_WIDTH, BAR_STEP = 470, 180, 220, 20
# The rows that the README repeats: the part, a pattern of the measure, the label, and how to pick the worse figure.
HEADLINES = [("pgbench", "select-only, per", "reads per second (pgbench select-only)", min),
             ("pgbench", "tpcb-like", "transactions per second (pgbench tpcb-like)", min),
             ("tpcc", "transactions", "transactions per second (TPC-C)", min),
             ("load", "200 MB, total", "seconds to load and index 200 MB", max),
             ("key-value", "puts", "key-value writes per second", min)]


def positive(text: str) -> int:
    if int(text) < 1:
        raise ValueError(text)
    return int(text)


def measures(results: Results) -> list[str]:
    return list(dict.fromkeys(measure for figures in results.values() for measure in figures))


def markdown(rows: list[list[str]]) -> str:
    head, *body = (f"| {' | '.join(row)} |" for row in rows)
    return "\n".join([head, "|---|" + "---:|" * (len(rows[0]) - 1), *body])


def cells_of(text: str) -> list[list[str]]:
    """The rows of a Markdown table, without the line below its head."""
    return [[cell.strip() for cell in row.split("|")] for row in re.findall(r"^\| (.*)\|$", text, re.MULTILINE)]


def aligned(text: str) -> str:
    """A Markdown table, for a terminal."""
    rows = cells_of(text)
    first, *widths = (max(map(len, column)) for column in zip(*rows))
    return "\n".join("  ".join([name.ljust(first), *map(str.rjust, cells, widths)]).rstrip() for name, *cells in rows)


def advantage(measure: str, value: float, baseline: float) -> float:
    """The ratio that is above 1 if `value` is the better figure. Whatever is not a rate is a cost."""
    return value / baseline if "per second" in measure or measure.endswith("rate") else baseline / value


def table(results: Results, spreads: dict[str, float] | None = None) -> str:
    """`spreads` has a fraction for each measure that was repeated."""
    def cell(system: str, measure: str) -> str:
        value = results[system].get(measure)
        if value is None:
            return ""
        if system == BASELINE or measure not in results.get(BASELINE, {}):
            return two_digits(value)
        return f"{two_digits(value)} ({two_digits(advantage(measure, value, results[BASELINE][measure]))})"

    rows = [["measure", *results]]
    rows += [[name, *(cell(system, name) for system in results)] for name in measures(results)]
    if spreads:
        rows[0].append(SPREAD)
        for row in rows[1:]:
            row.append(f"{100 * spreads[row[0]]:.0f} %" if row[0] in spreads else "")
    return markdown(rows)


def panel(x: int, y: int, measure: str, results: Results) -> list[str]:
    values = {system: figures[measure] for system, figures in results.items() if measure in figures}
    lines = [f'<text x="{x}" y="{y + 12}" font-size="12" font-weight="bold">{escape(measure)}</text>']
    for row, (system, value) in enumerate(values.items()):
        left, top = x + LABEL_WIDTH, y + 22 + row * BAR_STEP
        width = max(1, round(value / max(values.values()) * BAR_WIDTH))
        fill = "palegreen" if system.startswith("Cairn") else "lightgray"
        lines += [f'<text x="{left - 8}" y="{top + 12}" text-anchor="end">{escape(system)}</text>',
                  f'<rect x="{left}" y="{top}" width="{width}" height="15" fill="{fill}" stroke="slategray"/>',
                  f'<text x="{left + width + 6}" y="{top + 12}">{two_digits(value)}</text>']
    return lines


def chart(title: str, results: Results) -> str:
    step = 34 + BAR_STEP * len(results)
    width, height = 2 * PANEL_WIDTH, 20 + (len(measures(results)) + 1) // 2 * step
    lines = [f'<svg role="img" width="{width}" height="{height}" viewBox="0 0 {width} {height}" {FONT} font-size="11" '
             'xmlns="http://www.w3.org/2000/svg">', f"<title>{escape(title)}</title>", style_sheet(),
             f'<rect width="{width}" height="{height}" fill="snow" stroke="none"/>']
    for index, measure in enumerate(measures(results)):
        lines += panel(14 + index % 2 * PANEL_WIDTH, 14 + index // 2 * step, measure, results)
    return "\n".join([*lines, "</svg>", ""])


def split_at_block(text: str, name: str) -> tuple[str, str, str]:
    """The text before the contents of a block, the contents, and the text after them."""
    before, opening, rest = text.partition(f"<!-- bench: {name} -->\n")
    contents, closing, after = rest.partition("<!-- end of bench -->")
    if not closing:
        sys.exit(f"bench: the block {name} is missing")
    return before + opening, contents, closing + after


def replace_block(path: Path, name: str, contents: str) -> None:
    before, _, after = split_at_block(path.read_text(), name)
    path.write_text(f"{before}{contents}\n{after}")


def two_digits(value: float) -> str:
    value = float(f"{value:.2g}")
    return f"{value:,.0f}" if value >= 100 else f"{value:.2g}"


def published(page: str, part: str) -> Results:
    """The first table of a block, by measure and then by column. It is empty if the part has not been measured."""
    head, *rows = cells_of(split_at_block(page, part)[1].partition("\n\n")[0]) or [[]]
    return {measure: {name: float(cell.split()[0].replace(",", "")) for name, cell in zip(head[1:], cells)
                      if cell and name != SPREAD} for measure, *cells in rows}


def capacity_gains(page: str) -> list[str]:
    """A sentence that compares the largest cluster with three nodes."""
    gains, largest = [], THREE_NODES
    for figures in (published(page, "capacity") | published(page, "capacity-tpcc")).values():
        largest = list(figures)[-1]
        gains.append(figures[largest] / figures[THREE_NODES])
    if not gains:
        return []
    return ["", f"By an [estimate from CPU time]({PAGE}#capacity), {largest.removeprefix('Cairn, ')} can serve "
            f"{two_digits(min(gains))} to {two_digits(max(gains))} times as much as 3, depending on the workload."]


def summary(page: str) -> str:
    """The README's table. It is copied from the page, so that it stays complete when only some parts run."""
    rows = [["workload", ONE_NODE, THREE_NODES, "compared with"]]
    for part, pattern, label, worse in HEADLINES:
        for figures in [figures for measure, figures in published(page, part).items() if pattern in measure][-1:]:
            ours = [[value for name, value in figures.items() if name.startswith(column)]
                    for column in (ONE_NODE, THREE_NODES)]
            peers = [f"{name}: {two_digits(value)}" for name, value in figures.items() if not name.startswith("Cairn")]
            rows.append([label, *(two_digits(worse(values)) if values else "" for values in ours), "".join(peers[:1])])
    return "\n".join([markdown(rows), *capacity_gains(page)])


def publish(root: Path, part: str, results: Results, caption: str, tables: list[str] | None = None) -> None:
    """Replaces the part's block in the page, its chart, and the summary in the README."""
    block = [*(tables or [table(results)]), caption]
    if part in TRENDS:
        title, picture = f"The {part} table as bar charts", f"diagrams/bench-{part}.svg"
        (root / picture).write_text(chart(title, results))
        block.insert(1, f"![{title}](../../{picture})")
    replace_block(root / PAGE, part, "\n\n".join(block))
    replace_block(root / README, "summary", summary((root / PAGE).read_text()))
