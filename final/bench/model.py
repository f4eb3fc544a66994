"""A model of Cairn's capacity: make bench-model. Needs Linux.

Complete nodes run in the simulator, and each turn of a node takes as long as the work that it did would on a real one.
final/docs/benchmarks.md describes the method and its limits.
"""
from __future__ import annotations

import argparse
import os
import statistics
from argparse import Namespace
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import publish
from engines import machine
from support import model_calibration, model_report, peer_report, recorded
from support.model_simulation import Measurement, Prices, simulate
from support.model_workloads import QUERIES, ROWS, WORKLOADS
from support.peer_report import Results, positive
from support.peer_servers import cairn_column

NODES, NODES_MAX, SEEDS, ROWS_MIN = [1, 3, 9, 27], 100, 2, 1000


def figures_of(run: dict[str, Measurement], rows: int) -> dict[str, float]:
    figures = {}
    for name, each in run.items():
        figures[name] = each.per_second * (rows if name in QUERIES else 1)
        costs = sum(each.cpu_us), each.frames, each.log_entries, each.work["sync"], max(each.cpu_us)
        figures |= {f"{name}: {cost}": value for cost, value in zip(model_report.COSTS, costs)}
    return figures


def run(options: Namespace, prices: Prices) -> dict[str, Any]:
    """Returns the means of all seeds, and for each workload the largest difference between seeds, in percent."""
    def run_one(nodes: int, seed: int) -> dict[str, float]:
        figures = figures_of(simulate(nodes, seed, options.workloads, options.rows, prices), options.rows)
        rates = ", ".join(f"{name} {figures[name]:,.0f}" for name in options.workloads)
        print(f"  {cairn_column(nodes)}, seed {seed}: {rates}", flush=True)
        return figures

    with ThreadPoolExecutor(options.jobs) as pool:
        runs = {nodes: [pool.submit(run_one, nodes, seed + 1) for seed in range(options.seeds)]
                for nodes in sorted(set(options.nodes), reverse=True)}  # the longest first
    means: Results = {}
    differences: dict[str, float] = {}
    for nodes in sorted(runs):
        seeds = [each.result() for each in runs[nodes]]
        means[cairn_column(nodes)] = mean = {name: statistics.mean(each[name] for each in seeds) for name in seeds[0]}
        for name in options.workloads if options.seeds > 1 else []:
            rates = [each[name] for each in seeds]
            differences[name] = max(differences.get(name, 0), 100 * (max(rates) - min(rates)) / mean[name])
    seeds_text = "One seed" if options.seeds == 1 else f"Mean of {options.seeds} seeds"
    return {"method": f"{seeds_text}; {options.rows:,} rows.", "figures": means, "differences": differences}


def calibrate(options: Namespace, prices: Prices) -> dict[str, Any]:
    method = f"Calibrated on {machine()}."
    prices, errors = model_calibration.calibrate(options, prices)
    return {"method": method, "prices_ns": prices._asdict(), "errors": errors}


def parse_options() -> Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--nodes", nargs="+", type=int, choices=range(1, NODES_MAX + 1), default=NODES, metavar="N",
                        help="the sizes of the clusters (1 3 9 27)")
    parser.add_argument("--workloads", nargs="+", choices=WORKLOADS, default=WORKLOADS, metavar="NAME",
                        help=", ".join(WORKLOADS))
    parser.add_argument("--seeds", type=positive, default=SEEDS, help="runs of each cluster (%(default)s)")
    parser.add_argument("--rows", type=positive, default=ROWS, help="of the large table (%(default)s)")
    parser.add_argument("--jobs", type=positive, default=min(4, os.cpu_count() or 1),
                        help="simulations at a time; each needs up to 1.5 GB (%(default)s)")
    parser.add_argument("--calibrate", action="store_true",
                        help="first measure the prices and the model's error on real nodes; five more minutes")
    parser.add_argument("--rounds", type=positive, default=3, help="of the calibration (%(default)s)")
    parser.add_argument("--seconds", type=positive, default=3, help="of each of its runs (%(default)s)")
    parser.add_argument("--publish", action="store_true", help="write the results, and any new prices, to the lesson")
    options = parser.parse_args()
    if options.rows < ROWS_MIN:
        parser.error(f"--rows must be at least {ROWS_MIN}")
    if options.publish and (options.nodes != NODES or options.workloads != WORKLOADS):
        parser.error("--publish needs all sizes and workloads")
    return options


def main() -> None:
    options, calibration = parse_options(), recorded.load()["calibration"]
    if options.calibrate:
        calibration = calibrate(options, Prices(**calibration["prices_ns"]))
        print(f"  prices, ns: {calibration['prices_ns']}\n  errors, %: {calibration['errors']}", flush=True)
    model = run(options, Prices(**calibration["prices_ns"]))
    tables = model_report.rates(model, calibration), model_report.costs(model)
    print("", *map(peer_report.aligned, tables), model_report.caption(model, calibration), sep="\n\n")
    if options.publish:
        recorded.save("calibration", calibration)
        publish.write(recorded.save("model", model))


if __name__ == "__main__":
    main()
