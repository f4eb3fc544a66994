"""Formats the results of peers.py as Markdown tables and SVG bar charts, and puts them into the manual."""
import sys
from html import escape
from pathlib import Path

from engines import FONT, style_sheet

Results = dict[str, dict[str, float]]  # by system, then by measure

PAGE = "final/docs/benchmarks.md"
BASELINE = "PostgreSQL"
PANEL_WIDTH, LABEL_WIDTH, BAR_WIDTH, BAR_STEP = 470, 110, 280, 20


def rounded(value: float) -> str:
    return f"{value:,.0f}" if value >= 100 else f"{value:.3g}"


def measures(results: Results) -> list[str]:
    return list(next(iter(results.values())))


def table(results: Results) -> str:
    def cell(system: str, measure: str) -> str:
        value = results[system][measure]
        if system == BASELINE or BASELINE not in results:
            return rounded(value)
        return f"{rounded(value)} ({value / results[BASELINE][measure]:.2f})"

    lines = [f"| measure | {' | '.join(results)} |", "|---|" + "---:|" * len(results)]
    lines += [f"| {name} | {' | '.join(cell(system, name) for system in results)} |" for name in measures(results)]
    return "\n".join(lines)


def panel(x: int, y: int, measure: str, results: Results) -> list[str]:
    largest = max(figures[measure] for figures in results.values()) or 1
    lines = [f'<text x="{x}" y="{y + 12}" font-size="12" font-weight="bold">{escape(measure)}</text>']
    for row, (system, figures) in enumerate(results.items()):
        left, top = x + LABEL_WIDTH, y + 22 + row * BAR_STEP
        width = max(1, round(figures[measure] / largest * BAR_WIDTH))
        fill = "palegreen" if system.startswith("Cairn") else "lightgray"
        lines += [f'<text x="{left - 8}" y="{top + 12}" text-anchor="end">{escape(system)}</text>',
                  f'<rect x="{left}" y="{top}" width="{width}" height="15" fill="{fill}" stroke="slategray"/>',
                  f'<text x="{left + width + 6}" y="{top + 12}">{rounded(figures[measure])}</text>']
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


def publish(root: Path, part: str, results: Results, conditions: str) -> None:
    """Replaces the part's block in the page, and its chart."""
    opening, closing = f"<!-- bench: {part} -->", "<!-- end of bench -->"
    before, _, rest = (root / PAGE).read_text().partition(opening)
    _, found, after = rest.partition(closing)
    if not found:
        sys.exit(f"bench: {PAGE} has no block {opening}")
    title, picture = f"The {part} table as bar charts", f"diagrams/bench-{part}.svg"
    (root / picture).write_text(chart(title, results))
    block = f"{table(results)}\n\n![{title}](../../{picture})\n\n{conditions}"
    (root / PAGE).write_text(f"{before}{opening}\n{block}\n{closing}{after}")
