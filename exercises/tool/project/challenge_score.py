"""The score of a challenge: reads figures and costs from traces, and prints them beside the reference's."""
from __future__ import annotations

import math
import re
import statistics
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from project.challenge_files import Challenge

BAR_COLUMNS = 44


@dataclass
class Score:
    figures: list[float] = field(default_factory=list)  # one for each seed
    phases: dict[str, list[dict[str, int]]] = field(default_factory=dict)  # by label: the fields of struct cost

    def add_trace(self, trace: Path) -> None:
        for kind, label, text in re.findall(r"^(score|cost)\t\d+\t0\t(.*)\t(.*)$", trace.read_text(errors="replace"),
                                            re.M):
            if kind == "score":
                self.figures.append(float(text))
            else:
                cost = {name: int(value) for name, value in re.findall(r"(\w+)=(\d+)", text)}
                self.phases.setdefault(label, []).append(cost)

    def summary(self) -> dict[str, Any] | None:
        """The median figure, and for each phase the cost of one request. None if nothing was measured."""
        if not self.figures:
            return None
        return {"figure": rounded(statistics.median(self.figures)),
                "costs": {label: summarize(runs) for label, runs in self.phases.items()}}


def rounded(value: float) -> float:
    return float(f"{value:.3g}")


def summarize(runs: list[dict[str, int]]) -> dict[str, float]:
    """A phase without requests is given as a whole."""
    requests = sum(run["requests"] for run in runs)
    cost = {name: sum(run[name] for run in runs) / (requests or len(runs)) for name in ("syncs", "messages", "bytes")}
    cost["mean_ms"] = sum(run["latency_mean_ns"] * run["requests"] for run in runs) / (requests or 1) / 1e6
    cost["slowest_ms"] = max(run["latency_max_ns"] for run in runs) / 1e6
    cost["disk_kb"] = max(run["disk_peak_bytes"] for run in runs) / 1000
    return {name: rounded(value) for name, value in cost.items()}


def show(value: float) -> str:
    return f"{value:,.0f}" if value >= 100 else f"{value:.3g}"


def describe_targets(challenge: Challenge, figure: float) -> str:
    return f"{challenge.targets_met(figure)} of {len(challenge.targets)} targets"


def ladder(challenge: Challenge, figure: float, owner: str, counts: bool) -> list[str]:
    """All figures from the worst to the best, with bars on a logarithmic scale."""
    rows = [(target, f"target {number}", "met" if counts and figure <= target else "")
            for number, target in enumerate(challenge.targets, 1)]
    if "reference" in challenge.measured:
        rows.insert(0, (challenge.measured["reference"]["figure"], "plain reference", ""))
    rows.append((figure, owner, "<--"))
    low, high = min(row[0] for row in rows if row[0] > 0) / 2, max(row[0] for row in rows)
    lines = []
    for value, name, mark in sorted(rows, key=lambda row: -row[0]):
        columns = round(BAR_COLUMNS * math.log(max(value, low) / low) / math.log(high / low))
        lines.append(f"  {name:<16}{show(value):>9}  {('#' if name == owner else '-') * columns} {mark}".rstrip())
    return lines


def cost_table(challenge: Challenge, costs: dict[str, dict[str, float]], owner: str) -> list[str]:
    plain = challenge.measured.get("reference", {}).get("costs", {})
    width = max(len("plain reference") + 2, *map(len, costs))
    titles = ("syncs", "messages", "bytes", "mean ms", "slowest ms", "disk kB")
    lines = [f"  {'':<{width}}" + "".join(f"{title:>11}" for title in titles)]
    for label, own in costs.items():
        lines.append(f"  {label}")
        lines += [f"  {'  ' + name:<{width}}" + "".join(f"{show(value):>11}" for value in cost.values())
                  for name, cost in ((owner, own), ("plain reference", plain.get(label))) if cost]
    return lines


def render(challenge: Challenge, summary: dict[str, Any], owner: str, counts: bool) -> str:
    """`counts` is false if a test has failed."""
    return "\n".join(["", f"{challenge.title}: {challenge.unit} (lower is better)", "",
                      *ladder(challenge, summary["figure"], owner, counts), "",
                      "Where the cost went (syncs, and messages and bytes between nodes, are per "
                      f"{challenge.costs_per})", "",
                      *cost_table(challenge, summary["costs"], owner), ""])
