"""What the benchmarks' reports share: the names of columns, numbers of two digits, and tables."""
from __future__ import annotations

import re
import statistics

Results = dict[str, dict[str, float]]  # by column, then by measure; a column may lack some measures

PAGE = "final/docs/benchmarks.md"
BASELINE, ETCD, ONE_NODE, THREE_NODES = "PostgreSQL", "etcd, 3 nodes", "Cairn, 1 node", "Cairn, 3 nodes"
SPREAD, GEOMETRIC_MEAN = "rounds differ by", "geometric mean, ms"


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
    return value / baseline if "per second" in measure else baseline / value


def table(results: Results, spreads: dict[str, float] | None = None) -> str:
    """`spreads` has a fraction for each measure that was repeated."""
    def cell(system: str, measure: str) -> str:
        value = results[system].get(measure)
        if value is None:
            return ""
        if system == BASELINE or "%" in measure or measure not in results.get(BASELINE, {}):
            return two_digits(value)
        return f"{two_digits(value)} ({two_digits(advantage(measure, value, results[BASELINE][measure]))})"

    rows = [["measure", *results]]
    rows += [[name, *(cell(system, name) for system in results)] for name in measures(results)]
    if spreads:
        rows[0].append(SPREAD)
        for row in rows[1:]:
            row.append(f"{100 * spreads[row[0]]:.0f} %" if row[0] in spreads else "")
    return markdown(rows)


def two_digits(value: float) -> str:
    value = float(f"{value:.2g}")
    return f"{value:,.0f}" if value >= 100 else f"{value:.2g}"


def with_geometric_mean(times_ms: dict[str, float]) -> dict[str, float]:
    return times_ms | {GEOMETRIC_MEAN: statistics.geometric_mean(times_ms.values())}
