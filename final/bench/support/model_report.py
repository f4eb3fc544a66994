"""Formats the results of model.py."""
import textwrap
from typing import Any

from support.model_workloads import QUERIES, STAR_JOIN, WORKLOADS
from support.peer_report import ONE_NODE, markdown, two_digits

BUSIEST, NINE_NODES = "busiest node, µs", "Cairn, 9 nodes"
COSTS = "CPU, µs", "frames", "log entries", "syncs", BUSIEST


def size_of(column: str) -> str:
    return column.removeprefix("Cairn, ")


def workloads_of(model: dict[str, Any]) -> list[str]:
    return [name for name in WORKLOADS if name in next(iter(model["figures"].values()))]


def rates(model: dict[str, Any], calibration: dict[str, Any]) -> str:
    figures, differences, errors = model["figures"], model["differences"], calibration["errors"]
    rows = [["model, per second", *map(size_of, figures), *(["seeds differ by"] if differences else []),
             *(f"error, {size_of(column)}" for column in errors)]]
    for name in workloads_of(model):
        label, unit = (f"{name}, million rows", 1e6) if name in QUERIES else (name, 1)
        rows.append([label, *(two_digits(each[name] / unit) for each in figures.values()),
                     *([f"{differences[name]:.1f} %"] if differences else []),
                     *(f"{each[name]:+d} %" for each in errors.values())])
    return markdown(rows)


def costs(model: dict[str, Any]) -> str:
    """What a transaction or query costs in the whole cluster, and on its busiest node."""
    return markdown([["cost of one", "nodes", *COSTS],
                     *([name, size_of(column).split()[0],
                        *(two_digits(round(figures[f"{name}: {cost}"], 2)) for cost in COSTS)]
                       for name in workloads_of(model) for column, figures in model["figures"].items())])


def caption(model: dict[str, Any], calibration: dict[str, Any]) -> str:
    text = f"{model['method']} {calibration['method'].partition(', load average')[0]}."
    one, nine = (model["figures"].get(column, {}).get(f"{STAR_JOIN}: {BUSIEST}") for column in (ONE_NODE, NINE_NODES))
    if one and nine:
        text = f"The star join takes one node {one / nine:.1f} times as much CPU time as the busiest of nine. {text}"
    return textwrap.fill(text, 140)
