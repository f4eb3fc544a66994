"""Generates the figures of the README, the manual and the lesson on capacity from results.json. To run it by hand:

    tests/support/python final/bench/publish.py

What has not been recorded is left out. A figure whose rounds did not agree is recorded as text: their range.
"""
from __future__ import annotations

import math
import re
import statistics
import sys
from pathlib import Path
from typing import NamedTuple, Union

from engines import FONT, ROOT, style_sheet
from support import method_report, model_report, recorded
from support.peer_report import BASELINE, ETCD, ONE_NODE, PAGE, THREE_NODES, advantage, markdown, measures, two_digits
from support.recorded import Record

README, LESSON = "README.md", "chapters/17-operations/lessons/capacity.md"
TIMELINE, TIMELINE_TITLE = "diagrams/manual/bench-sustained.svg", "TPC-B transactions in each second"
SCALING = "diagrams/manual/bench-scale-out.svg"
SCALING_TITLE = "Throughput of emulated nodes, as a multiple of one node's"
NOISE = 1.2  # ratios below this do not repeat

Cells = dict[str, Union[float, str]]  # by column


class Row(NamedTuple):
    part: str
    measure: str


# For each table of the page, a pattern for the measures of its part that it shows.
TABLES = {"replicated": "", "sustained": "", "queries": "", "failover": "resume|00 ranges: until all", "key-value": "",
          "backup": "^(full backup|uncompressed dump|restore), s", "scale-out": ""}
WITH_STANDBYS = "replicated", "sustained"
# The systems that the column "Cairn is" compares, in the tables that have one.
COMPARED = {"replicated": (THREE_NODES, BASELINE), "queries": (ONE_NODE, BASELINE), "key-value": (THREE_NODES, ETCD)}
HEADLINES = {"replicated": "^(reads|transactions) per second, 8 clients", "key-value": "^puts"}  # for the README


def lookup(record: Record, row: Row) -> Cells:
    """The row's figures. It has none if it was not recorded."""
    columns = record.get(row.part, {}).get("figures", {})
    return {column: figures[row.measure] for column, figures in columns.items() if row.measure in figures}


def rows_of(record: Record, part: str, pattern: str) -> list[Row]:
    """A row for each recorded measure that contains the pattern."""
    return [Row(part, name) for name in measures(record.get(part, {}).get("figures", {})) if re.search(pattern, name)]


def parts_that_vary(record: Record) -> list[str]:
    return [part for part, pattern in TABLES.items()
            if any(isinstance(value, str) for row in rows_of(record, part, pattern)
                   for value in lookup(record, row).values())]


def ends(value: float | str) -> list[float]:
    return [float(end.replace(",", "")) for end in str(value).split(" to ")]


def speeds(record: Record, row: Row) -> list[float]:
    """Cairn's speed as a multiple of the other system's, for each end of a range. Empty if the row compares none."""
    cells, columns = lookup(record, row), COMPARED.get(row.part)
    if not columns or not cells.keys() >= set(columns):
        return []
    ours, theirs = (ends(cells[column]) for column in columns)
    return [advantage(row.measure, value, other) for value in ours for other in theirs]


def in_words(factors: list[float]) -> str:
    """Empty unless all factors agree on which system is faster."""
    times = sorted(max(factor, 1 / factor) for factor in factors)
    if times and times[-1] < NOISE:
        return "about equal"
    if not times or times[0] < NOISE or min(factors) < 1 < max(factors):
        return ""
    span = " to ".join(dict.fromkeys(map(two_digits, (times[0], times[-1]))))
    return f"{span} times {'faster' if factors[0] > 1 else 'slower'}"


def cell(value: float | str) -> str:
    return value if isinstance(value, str) else two_digits(value)


def table(rows: list[dict[str, str]]) -> str:
    """Each row maps headings to cells. Columns without any are left out."""
    headings = [name for name in dict.fromkeys(name for row in rows for name in row) if any(r.get(name) for r in rows)]
    return markdown([headings, *([row.get(name, "") for name in headings] for row in rows)]) if rows else ""


def page_row(record: Record, row: Row) -> dict[str, str]:
    names = {BASELINE: f"{BASELINE}, 2 standbys"} if row.part in WITH_STANDBYS else {}
    cells = {names.get(column, column): cell(value) for column, value in lookup(record, row).items()}
    return {"measure": row.measure, **cells, "Cairn is": in_words(speeds(record, row))}


def readme_rows(record: Record) -> list[dict[str, str]]:
    """The headlines, and the best and the worst row of the comparisons with replicated systems."""
    compared = [row for part in HEADLINES for row in rows_of(record, part, TABLES[part])]
    means = {row: statistics.geometric_mean(factors) for row in compared if (factors := speeds(record, row))}
    extremes = min(means.values(), default=0), max(means.values(), default=0)
    rows = []
    for row in compared:
        if means.get(row) in extremes or re.search(HEADLINES[row.part], row.measure):
            ours, theirs = (cell(lookup(record, row)[column]) for column in COMPARED[row.part])
            rows.append({"measure": f"etcd's {row.measure}" if row.part == "key-value" else row.measure, "Cairn": ours,
                         "PostgreSQL or etcd": theirs, "Cairn is": in_words(speeds(record, row))})
    return rows


def svg_head(title: str, width: int, height: int) -> list[str]:
    return [f'<svg role="img" width="{width}" height="{height}" viewBox="0 0 {width} {height}" {FONT} '
            'font-size="12" xmlns="http://www.w3.org/2000/svg">', f"<title>{title}</title>", style_sheet(),
            f'<rect width="{width}" height="{height}" fill="snow" stroke="none"/>',
            f'<text x="12" y="20" font-weight="bold">{title}</text>']


def timeline(series: dict[str, str]) -> str:
    """A panel for each system, all with the same scales."""
    left, width, height, gap = 56, 560, 80, 30
    rates = {column: list(map(int, text.split())) for column, text in series.items()}
    seconds = max(map(len, rates.values()))
    top = 100 * math.ceil(max(max(values) for values in rates.values()) / 100)
    lines, bottom = svg_head(TIMELINE_TITLE, left + width + 24, 50 + len(rates) * (height + gap)), 24
    for column, values in rates.items():
        bottom += height + gap
        points = " ".join(f"{left + width * second / seconds:.0f},{bottom - height * value / top:.0f}"
                          for second, value in enumerate(values))
        lines += [f'<text x="{left + 6}" y="{bottom - height - 5}">{column}</text>',
                  f'<path d="M{left} {bottom - height}V{bottom}h{width}" fill="none" stroke="slategray"/>',
                  f'<text x="{left - 6}" y="{bottom - height + 8}" text-anchor="end">{top:,}</text>',
                  f'<text x="{left - 6}" y="{bottom}" text-anchor="end">0</text>',
                  f'<polyline points="{points}" fill="none" stroke="royalblue"/>']
    lines += [f'<text x="{left + width * second // seconds}" y="{bottom + 16}" text-anchor="middle">{second} s</text>'
              for second in range(0, seconds + 1, 60)]
    return "\n".join([*lines, "</svg>", ""])


def speedups(record: Record, part: str, measure: str) -> dict[int, float]:
    """The rate of each size of cluster, as a multiple of one node's. Ranges give their smallest multiple."""
    rates = lookup(record, Row(part, measure))
    if ONE_NODE not in rates:
        return {}
    baseline = max(ends(rates.pop(ONE_NODE)))
    return {1: 1.0} | {int(column.split()[1]): min(ends(rate)) / baseline for column, rate in rates.items()}


def speedup_rows(record: Record) -> list[dict[str, str]]:
    rows = []
    for name in "read", "write":
        emulated, model = speedups(record, "scale-out", f"{name}s per second"), speedups(record, "model", name)
        for source, factors in ("model", model), ("emulated", emulated):
            cells = {f"{nodes} nodes": f"{factors[nodes]:.1f}" for nodes in emulated if nodes > 1 and nodes in model}
            rows.append({"multiple of one node's rate": f"{name}, {source}"} | cells)
    return rows


def scaling_chart(record: Record) -> str:
    left, bottom, step_x, step_y, sizes = 40, 240, 46, 22, (1, 3, 6, 9)
    curves = [("linear", "slategray", {nodes: float(nodes) for nodes in sizes}),
              ("reads", "royalblue", speedups(record, "scale-out", "reads per second")),
              ("writes", "seagreen", speedups(record, "scale-out", "writes per second"))]
    lines = [*svg_head(SCALING_TITLE, 550, bottom + 28),
             f'<path d="M{left} 36V{bottom}h{step_x * sizes[-1]}" fill="none" stroke="slategray"/>']
    for size in sizes:
        lines += [f'<text x="{left - 6}" y="{bottom - step_y * size + 4}" text-anchor="end">{size}</text>',
                  f'<text x="{left + step_x * size}" y="{bottom + 16}" text-anchor="middle">'
                  f'{size} {"node" if size == 1 else "nodes"}</text>']
    for name, colour, factors in curves:
        points = [(left + step_x * nodes, round(bottom - step_y * factor)) for nodes, factor in factors.items()]
        lines += [f'<polyline points="{" ".join(f"{x},{y}" for x, y in points)}" fill="none" stroke="{colour}"/>',
                  *(f'<circle cx="{x}" cy="{y}" r="3" fill="{colour}"/>' for x, y in points),
                  *(f'<text x="{x + 8}" y="{y + 4}">{name}</text>' for x, y in points[-1:])]
    return "\n".join([*lines, "</svg>", ""])


def with_blocks(text: str, blocks: dict[str, list[str]]) -> str:
    for name, paragraphs in blocks.items():
        before, opening, rest = text.partition(f"<!-- bench: {name} -->\n")
        _, closing, after = rest.partition("<!-- end of bench -->")
        if not closing:
            sys.exit(f"bench: the block {name} is missing")
        text = before + opening + "\n\n".join(filter(None, paragraphs)) + "\n" + closing + after
    return text


def files(record: Record, root: Path) -> dict[str, str]:
    """What the generated files must contain, by path."""
    model = [each(record["model"], record["calibration"])
             for each in (model_report.rates, model_report.caption) if "model" in record]
    speedup = [table(speedup_rows(record))]
    blocks = {part: [table([page_row(record, row) for row in rows_of(record, part, pattern)]),
                     method_report.caption(record, part)] for part, pattern in TABLES.items()}
    blocks["machine"] = [f"The machine has {method_report.first_machine(record)}."]
    charts = {}
    if "sustained" in record:
        charts[TIMELINE] = timeline(record["sustained"]["series"])
        blocks["sustained"].append(f"![{TIMELINE_TITLE}](../../{TIMELINE})")
    if "scale-out" in record:
        charts[SCALING] = scaling_chart(record)
        blocks["scale-out"].append(f"![{SCALING_TITLE}](../../{SCALING})")
    return {PAGE: with_blocks((root / PAGE).read_text(), blocks), **charts,
            LESSON: with_blocks((root / LESSON).read_text(), {"model": model, "scale-out": speedup}),
            README: with_blocks((root / README).read_text(), {"summary": [table(readme_rows(record))]})}


def write(record: Record, root: Path = Path(ROOT)) -> None:
    for path, text in files(record, root).items():
        (root / path).write_text(text)


if __name__ == "__main__":
    write(recorded.load())
