"""Formats the results of peers.py as Markdown tables and SVG bar charts, and puts them into the manual."""
import re
import sys
from html import escape
from pathlib import Path

from engines import FONT, style_sheet

Results = dict[str, dict[str, float]]  # by column, then by measure; a column may lack some measures

PAGE, README = "final/docs/benchmarks.md", "README.md"
BASELINE, ONE_NODE, THREE_NODES = "PostgreSQL", "Cairn, 1 node", "Cairn, 3 nodes"
PANEL_WIDTH, LABEL_WIDTH, BAR_WIDTH, BAR_STEP = 470, 180, 220, 20
# The rows that the README repeats: the part, and a pattern of the measure. The last row that matches is taken.
HEADLINES = [("load", "total"), ("pgbench", "select-only"), ("pgbench", "tpcb-like"), ("sysbench", "oltp_read_only"),
             ("sysbench", "oltp_update_index"), ("tpch", "geometric mean"), ("key-value", "puts"),
             ("key-value", "gets"), ("failover", "writes")]


def rounded(value: float) -> str:
    return f"{value:,.0f}" if value >= 100 else f"{value:.3g}"


def measures(results: Results) -> list[str]:
    return list(dict.fromkeys(measure for figures in results.values() for measure in figures))


def table(results: Results) -> str:
    def cell(system: str, measure: str) -> str:
        value = results[system].get(measure)
        if value is None:
            return ""
        if system == BASELINE or measure not in results.get(BASELINE, {}):
            return rounded(value)
        return f"{rounded(value)} ({value / results[BASELINE][measure]:.2f})"

    lines = [f"| measure | {' | '.join(results)} |", "|---|" + "---:|" * len(results)]
    lines += [f"| {name} | {' | '.join(cell(system, name) for system in results)} |" for name in measures(results)]
    return "\n".join(lines)


def panel(x: int, y: int, measure: str, results: Results) -> list[str]:
    values = {system: figures[measure] for system, figures in results.items() if measure in figures}
    lines = [f'<text x="{x}" y="{y + 12}" font-size="12" font-weight="bold">{escape(measure)}</text>']
    for row, (system, value) in enumerate(values.items()):
        left, top = x + LABEL_WIDTH, y + 22 + row * BAR_STEP
        width = max(1, round(value / max(values.values()) * BAR_WIDTH))
        fill = "palegreen" if system.startswith("Cairn") else "lightgray"
        lines += [f'<text x="{left - 8}" y="{top + 12}" text-anchor="end">{escape(system)}</text>',
                  f'<rect x="{left}" y="{top}" width="{width}" height="15" fill="{fill}" stroke="slategray"/>',
                  f'<text x="{left + width + 6}" y="{top + 12}">{rounded(value)}</text>']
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


def summary(page: str) -> str:
    """The README's table. It is copied from the page, so that it stays complete when only some parts run."""
    lines = [f"| benchmark | {ONE_NODE} | {THREE_NODES} | compared with |", "|---|---:|---:|---:|"]
    for part, pattern in HEADLINES:
        rows = [[cell.strip() for cell in row.split("|")]
                for row in re.findall(r"^\| (.*)\|$", split_at_block(page, part)[1], re.MULTILINE)]
        for measure, *values in [row for row in rows[1:] if re.search(pattern, row[0])][-1:]:
            cells = dict(zip(rows[0][1:], values))
            three = " / ".join(value for name, value in cells.items() if name.startswith(THREE_NODES))
            peer = next((f"{name}: {value}" for name, value in cells.items() if not name.startswith("Cairn")), "")
            lines.append(f"| {part}: {measure} | {cells.get(ONE_NODE, '')} | {three} | {peer} |")
    return "\n".join(lines)


def publish(root: Path, part: str, results: Results, caption: str) -> None:
    """Replaces the part's block in the page, its chart, and the summary in the README."""
    block = [table(results), caption]
    if len(results) > 1:
        title, picture = f"The {part} table as bar charts", f"diagrams/bench-{part}.svg"
        (root / picture).write_text(chart(title, results))
        block.insert(1, f"![{title}](../../{picture})")
    replace_block(root / PAGE, part, "\n\n".join(block))
    replace_block(root / README, "summary", summary((root / PAGE).read_text()))
