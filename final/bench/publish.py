"""Generates the figures of the README, the manual and the lesson on capacity from results.json. To run it by hand:

    tests/python final/bench/publish.py

What has not been recorded is left out. A figure whose rounds did not agree is recorded as text: their range.
"""
from __future__ import annotations

import math
import re
import sys
import textwrap
from html import escape
from pathlib import Path
from typing import NamedTuple, Union

import method_report
import model_report
import recorded
from engines import FONT, ROOT, style_sheet
from peer_report import BASELINE, GEOMETRIC_MEAN, ONE_NODE, PAGE, THREE_NODES, advantage, markdown, measures, two_digits
from recorded import Record

README, CHART = "README.md", "diagrams/bench-summary.svg"
LESSON = "chapters/17-operations/capacity.md"
CHART_TITLE = "Speed as a multiple of PostgreSQL's"
TIMELINE, TIMELINE_TITLE = "diagrams/bench-sustained.svg", "TPC-B transactions in each second"
SCALING, SCALING_TITLE = "diagrams/bench-scale-out.svg", "Throughput of emulated nodes, as a multiple of one node's"
LABEL_WIDTH, BAR_WIDTH, BAR_HEIGHT, ROW_HEIGHT = 290, 300, 11, 30
NOISE = 1.2  # ratios below this do not repeat

Cells = dict[str, Union[float, str]]  # by column


class Row(NamedTuple):
    part: str
    measure: str  # a pattern, whose groups go into the label
    label: str


READS = Row("pgbench", "select-only, per second", "reads per second")
TPCB = Row("pgbench", "tpcb-like, per second", "transactions per second, read committed")
SERIALIZABLE = Row("pgbench", "serializable, per second", "transactions per second, serializable")
RETRIED = Row("pgbench", "serializable, % retried", "of these, % retried")
TPCC = Row("tpcc", "TPC-C, per second", "TPC-C transactions per second")
LOAD = Row("load", "(.*), total, s", "load and index {}, s")
UPDATE = Row("update", "(.*), s", "UPDATE of {}, s")
TPCH = Row("tpch", GEOMETRIC_MEAN, "a query of TPC-H, ms")
APPLICATION = Row("queries", GEOMETRIC_MEAN, "an application's query, CPU ms")
FAILOVER = Row("failover", "10 ranges: until writes resume, s", "failover, s")
PUTS = Row("key-value", "puts per second", "key-value writes per second")
LATENCIES = [Row("pgbench", f"{name}, {statistic} ms", f"latency of a {name}, {statistic}, ms")
             for name in ("read", "commit") for statistic in ("median", "99th percentile")]

HEADLINES = [READS, TPCB, SERIALIZABLE, TPCC, UPDATE, TPCH]  # in the chart
SUMMARY = [READS, TPCB, SERIALIZABLE, RETRIED, TPCC, *LATENCIES, UPDATE, TPCH, APPLICATION, FAILOVER]
IN_README = "8 clients|^load|^UPDATE"  # a pattern for measures of the part "replicated"
SECTIONS = {
    "load": [LOAD],
    "failover": [Row("failover", f"(.*00 ranges): {event}, s", f"{{}}: {event}, s")
                 for event in ("until writes resume", "until all have a leader")],
    "key-value": [PUTS, Row("key-value", "gets per second", "key-value reads per second")],
    "backup": [Row("backup", name, name) for name in ("full backup, s", "uncompressed dump, s", "restore, s")]}


def lookup(record: Record, row: Row) -> tuple[str, Cells]:
    """The row's label and figures. It has none if it was not recorded."""
    label, cells = row.label, {}
    for column, figures in record.get(row.part, {}).get("figures", {}).items():
        for measure, value in figures.items():
            if found := re.fullmatch(row.measure, measure):
                label, cells[column] = row.label.format(*found.groups()), value
    return label, cells


def rows_of(record: Record, part: str, pattern: str = "") -> list[Row]:
    """A row for each recorded measure that contains the pattern."""
    names = measures(record.get(part, {}).get("figures", {}))
    return [Row(part, re.escape(name), name) for name in names if re.search(pattern, name)]


def parts_that_vary(record: Record) -> list[str]:
    rows = SUMMARY + [row for section in SECTIONS.values() for row in section]
    rows += rows_of(record, "replicated")
    return list(dict.fromkeys(row.part for row in rows
                              for value in lookup(record, row)[1].values() if isinstance(value, str)))


def numbers(cells: Cells) -> dict[str, float]:
    return {name: value for name, value in cells.items() if not isinstance(value, str)}


def speed(record: Record, row: Row, column: str = THREE_NODES) -> float | None:
    """As a multiple of PostgreSQL's."""
    cells = numbers(lookup(record, row)[1])
    ours, theirs = cells.get(column), cells.get(BASELINE)
    return advantage(row.label, ours, theirs) if ours and theirs and row != RETRIED else None


def in_words(factor: float) -> str:
    times = max(factor, 1 / factor)
    return "about equal" if times < NOISE else f"{two_digits(times)} times {'faster' if factor > 1 else 'slower'}"


def cell(cells: Cells, column: str) -> str:
    value = cells.get(column, "")
    return value if isinstance(value, str) else two_digits(value)


def table(rows: list[dict[str, str]]) -> str:
    """Each row maps headings to cells. Columns without any are left out."""
    headings = [name for name in dict.fromkeys(name for row in rows for name in row) if any(r.get(name) for r in rows)]
    return markdown([headings, *([row.get(name, "") for name in headings] for row in rows)]) if rows else ""


def plain_rows(record: Record, rows: list[Row]) -> list[dict[str, str]]:
    found = [lookup(record, row) for row in rows]
    return [{"measure": label} | {column: cell(cells, column) for column in cells} for label, cells in found if cells]


def all_rows(record: Record, part: str, pattern: str = "") -> list[dict[str, str]]:
    return plain_rows(record, rows_of(record, part, pattern))


def summary_rows(record: Record) -> list[dict[str, str]]:
    rows = []
    for row in SUMMARY:
        label, cells = lookup(record, row)
        factor = speed(record, row)
        cpu = lookup(record, row._replace(measure=row.measure.replace("per second", "CPU µs")))[1]
        has_cpu = "per second" in row.measure and cpu
        if cells:
            rows.append({"measure": label, **{name: cell(cells, name) for name in (ONE_NODE, THREE_NODES, BASELINE)},
                         "3 nodes are": in_words(factor) if factor else "",
                         "CPU for each, µs: busiest of 3 / PostgreSQL":
                         f"{cell(cpu, THREE_NODES)} / {cell(cpu, BASELINE)}" if has_cpu else ""})
    return rows


def replicated_rows(record: Record, pattern: str = "") -> list[dict[str, str]]:
    rows = []
    for row in rows_of(record, "replicated", pattern):
        (cells,), factor = plain_rows(record, [row]), speed(record, row)
        cells[f"{BASELINE}, 2 standbys"] = cells.pop(BASELINE)
        rows.append(cells | {"Cairn is": in_words(factor) if factor else ""})
    return rows


def query_speeds(record: Record) -> list[float]:
    ours, theirs = (numbers(record["tpch"]["figures"][column]) for column in (THREE_NODES, BASELINE))
    return [theirs[query] / ours[query] for query in theirs if query in ours]


def load_details(record: Record) -> str:
    copy, *builds = (speed(record, Row("load", f".*, {step}, s", step), ONE_NODE)
                     for step in ("COPY", "primary key", "index on an integer", "unique index on text"))
    if not copy or not all(builds):
        return ""
    times = [1 / factor for factor in builds if factor]
    return textwrap.fill(f"On one node, COPY takes {two_digits(1 / copy)} times as long as PostgreSQL's, and the key "
                         f"and each index {two_digits(min(times))} to {two_digits(max(times))} times.", 140)


def tpch_details(record: Record) -> str:
    if not speed(record, TPCH):
        return ""
    speeds = query_speeds(record)
    return f"The TPC-H queries whose times repeat range from {in_words(min(speeds))} to {in_words(max(speeds))}."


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
    """The rate of each size of cluster, as a multiple of one node's."""
    rates = numbers(lookup(record, Row(part, measure, measure))[1])
    return {int(column.split()[1]): rate / rates[ONE_NODE] for column, rate in rates.items() if ONE_NODE in rates}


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


def chart(record: Record) -> str:
    colours = {ONE_NODE: "lightblue", THREE_NODES: "palegreen"}
    bars = {lookup(record, row)[0].removesuffix(", s").removesuffix(", ms").replace(" per second", ""):
            {column: factor for column in colours if (factor := speed(record, row, column))} for row in HEADLINES}
    bars = {label: factors for label, factors in bars.items() if factors}
    unit = BAR_WIDTH / max([1.0, *(factor for factors in bars.values() for factor in factors.values())])
    width, bottom, parity = LABEL_WIDTH + BAR_WIDTH + 50, 34 + ROW_HEIGHT * len(bars), LABEL_WIDTH + round(unit)
    lines = [*svg_head(CHART_TITLE, width, bottom + 22),
             f'<path d="M{parity} 30V{bottom}" stroke="slategray" stroke-dasharray="3 3"/>',
             f'<text x="{parity}" y="{bottom + 14}" text-anchor="middle">{BASELINE}</text>']

    def bar(x: int, y: int, length: int, column: str, text: str) -> list[str]:
        return [f'<rect x="{x}" y="{y}" width="{length}" height="{BAR_HEIGHT}" fill="{colours[column]}" '
                'stroke="slategray"/>', f'<text x="{x + length + 5}" y="{y + 10}" font-size="11">{text}</text>']

    for place, column in enumerate(colours):
        lines += bar(LABEL_WIDTH + 130 * place, 10, BAR_HEIGHT, column, column)
        for y, factors in zip(range(34 + BAR_HEIGHT * place, bottom, ROW_HEIGHT), bars.values()):
            if column in factors:
                lines += bar(LABEL_WIDTH, y, round(factors[column] * unit), column, two_digits(factors[column]))
    lines += [f'<text x="{LABEL_WIDTH - 8}" y="{y}" text-anchor="end">{escape(label)}</text>'
              for y, label in zip(range(49, bottom, ROW_HEIGHT), bars)]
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
    blocks = {name: [table(plain_rows(record, rows))] for name, rows in SECTIONS.items()}
    blocks |= {"load-sizes": [table(all_rows(record, "load-sizes", "total|memory"))], "sustained": [], "scale-out": []}
    blocks["replicated"] = [table(replicated_rows(record))]
    blocks["load"].append(load_details(record))
    charts = {CHART: chart(record)}
    if "sustained" in record:
        charts[TIMELINE] = timeline(record["sustained"]["series"])
        blocks["sustained"] = [table(all_rows(record, "sustained")), f"![{TIMELINE_TITLE}](../../{TIMELINE})"]
    if "scale-out" in record:
        charts[SCALING] = scaling_chart(record)
        blocks["scale-out"] = [table(all_rows(record, "scale-out")), f"![{SCALING_TITLE}](../../{SCALING})"]
    for part, paragraphs in blocks.items():
        paragraphs.insert(1, method_report.caption(record, part))
    blocks |= {"runs": method_report.paragraphs(record),
               "summary": [table(summary_rows(record)), f"![{CHART_TITLE}](../../{CHART})", tpch_details(record)]}
    return {PAGE: with_blocks((root / PAGE).read_text(), blocks), **charts,
            LESSON: with_blocks((root / LESSON).read_text(), {"model": model, "scale-out": speedup}),
            README: with_blocks((root / README).read_text(), {"summary": [table(replicated_rows(record, IN_README))]})}


def write(record: Record, root: Path = Path(ROOT)) -> None:
    for path, text in files(record, root).items():
        (root / path).write_text(text)


if __name__ == "__main__":
    write(recorded.load())
