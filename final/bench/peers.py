"""Cairn beside PostgreSQL, etcd and Redis: make bench PEERS=1. Needs Linux, and about 42 minutes of an idle machine.

Records the results, and rewrites the figures of the README and of final/docs/benchmarks.md, which describes the method.
"""
from __future__ import annotations

import argparse
import contextlib
import itertools
import math
import statistics
import sys
import textwrap
import time
import traceback
from argparse import Namespace
from collections import deque
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from typing import Callable, ContextManager, TypeVar

import backup
import capacity
import publish
import queries
import ranges
import scale_out
import search
import sustained
import tpcc
from cairntest import processes
from engines import ROOT, machine
from support import peer_servers as servers
from support import peer_workloads as workloads
from support import peer_report, recorded, replicated
from support.peer_report import BASELINE, ONE_NODE, THREE_NODES, Results, positive
from support.peer_servers import Samples, Server
from support.peer_workloads import Steps

SCALE, ROUNDS, RUN_S, QUEUE_S = 10, 3, 10, 60
TOLERANCE = 0.15  # a figure repeats if most of its rounds are this close to their median
CAPACITY_NODES = [1, 3, 6, 9]
STALLS = {"rows of 16 MiB": "rows_of_16_mib",  # cases of tests/database/cluster/limit_cases.py
          "a commit with 120,000 locked rows": "row_locks_100000",
          "an etcd response of 48 MiB": "a_response_of_48_mib",
          "an etcd revision that deletes 262,000 keys": "etcd_revision_of_262144_keys",
          "the end of a stream with 128 MiB of watchers": "etcd_watchers_of_128_mib"}

T = TypeVar("T")
Workload = Callable[[Server, Namespace], None]
Start = Callable[[], ContextManager[Server]]
Turn = Callable[[Samples, Namespace], None]  # one system's share of a round


@dataclass
class Part:
    turns: list[Turn]  # --alone takes the first
    method: str  # for the caption; it may name options in braces
    rounds: int = 1
    reduce: Callable[[Results], Results] = dict
    details: Callable[[Results], str] | None = None  # a second table
    is_steady: bool = False  # its one turn runs all rounds, on servers that are loaded once


def turn(workload: Workload, start: Callable[..., ContextManager[Server]], *arguments: object) -> Turn:
    def run(samples: Samples, options: Namespace) -> None:
        with start(*arguments) as server:
            server.samples = samples
            workload(server, options)
    return run


def cairn(workload: Workload, *flags: str) -> list[Turn]:
    return [turn(workload, servers.cairn, nodes, *flags) for nodes in (1, 3)]


def sql(workload: Workload, *settings: str) -> list[Turn]:
    return [*cairn(workload), turn(workload, servers.postgres, *settings)]


def steady(method: str, *systems: tuple[Callable[[Server, Namespace], Steps], Start]) -> Part:
    def run(samples: Samples, options: Namespace) -> None:
        alone: Start = partial(servers.cairn, options.nodes[0])
        with contextlib.ExitStack() as stack:
            runs = []
            for workload, start in ((systems[0][0], alone),) if options.alone else systems:
                server = stack.enter_context(start())
                server.samples = samples
                runs.append(workload(server, options))
            for _ in itertools.zip_longest(*runs):  # advances each in turn
                pass
    return Part([run], method, is_steady=True)


def steady_sql(method: str, workload: Callable[[Server, Namespace], Steps], *settings: str) -> Part:
    return steady(method, (workload, ONE), (workload, THREE), (workload, partial(servers.postgres, *settings)))


def backups(column: str, run: Callable[[str, int], dict[str, float]], samples: Samples, options: Namespace) -> None:
    samples.add(column, run(processes.temporary_directory(), options.backup_mb * 1000000 // backup.ROW_BYTES))


def failover(samples: Samples, options: Namespace) -> None:
    for count in 10, 500 * options.scale:
        result = ranges.measure_failover(count)
        samples.add(THREE_NODES, {f"{count:,} ranges: until writes resume, s": result.first_write_s,
                                  f"{count:,} ranges: longest write, s": result.longest_write_s,
                                  f"{count:,} ranges: until all have a leader, s": result.all_leaders_s})


def text_search(server: Server, options: Namespace) -> None:
    data, searches, _ = search.generate(10000 * options.scale, search.WORDS)
    server.samples.add(server.column, search.measure(server.ports[0], data, searches, stored=False))


def stalls(samples: Samples, options: Namespace) -> None:
    build = Path(processes.CAIRND).parent  # follows --build
    for request, test in STALLS.items():
        text = servers.call("env", f"BUILD={build}", "CLUSTER_LIMITS=1", "tests/database/cluster/run", test,
                            directory=ROOT)
        samples.add(ONE_NODE, {f"{request}, ms": servers.number(r"longest iteration: (\d+)", text)})


ONE, THREE = partial(servers.cairn, 1), partial(servers.cairn, 3)
ETCD_CALLS = partial(workloads.key_value, workloads.etcd_calls)
REDIS_CALLS = partial(workloads.key_value, workloads.redis_calls)
DURATIONS = "reads for {seconds} s, writes for {write_seconds} s"
SMALL_MEMORY = "--cache=64M", "--sql-memory=512M"
NEED_TPCC = "tpcc", "capacity-tpcc"
PUBLISHED_PARTS = {
    "replicated": Part([turn(replicated.run, THREE), turn(replicated.run, servers.replicated_postgres)],
                       f"a new cluster each time, {DURATIONS}", ROUNDS),
    "sustained": Part([turn(sustained.tpcb, THREE, f"--cache={sustained.CACHE_MIB}M"),
                       turn(sustained.tpcb, servers.replicated_postgres, f"shared_buffers={sustained.CACHE_MIB}MB")],
                      "{sustained_seconds} s on each system in turn"),
    "queries": Part([queries.sample], f"the least CPU time of {queries.RUNS} runs of each query", is_steady=True),
    "failover": Part([failover], "a new cluster each time", ROUNDS),
    "key-value": steady(DURATIONS, (ETCD_CALLS, THREE), (ETCD_CALLS, servers.etcd), (REDIS_CALLS, servers.redis)),
    "backup": Part([partial(backups, THREE_NODES, partial(backup.run_cairn, nodes=3)),
                    partial(backups, BASELINE, backup.run_postgres)], "a table of {backup_mb} MB", ROUNDS),
    "scale-out": Part([scale_out.run], "a new cluster each time, and runs of {seconds} s", ROUNDS),
}
PARTS = PUBLISHED_PARTS | {
    "pgbench": steady_sql(DURATIONS, workloads.pgbench),
    "load": Part(sql(workloads.load), "a new cluster each time", ROUNDS),
    "load-sizes": Part([*cairn(workloads.load, *SMALL_MEMORY),
                        *cairn(partial(workloads.load, mb_per_scale=100), *SMALL_MEMORY)], "a new cluster each time"),
    "update": Part(sql(workloads.large_update), "a new cluster each time", ROUNDS),
    "tpch": steady_sql("one run of each query", workloads.tpch, "work_mem=64MB", "jit=off"),
    "tpcc": steady_sql("runs of {write_seconds} s; {warehouses} warehouses", tpcc.compare),
    "sysbench": steady_sql(DURATIONS, workloads.sysbench),
    "capacity": Part([capacity.pgbench_workloads], "runs of {seconds} s", reduce=capacity.capacities,
                     details=capacity.cost_table),
    "capacity-tpcc": Part([capacity.tpcc_workload], "runs of {seconds} s", reduce=capacity.capacities,
                          details=capacity.cost_table),
    "gateways": Part([turn(workloads.gateways, servers.cairn, 1)], "the median of three runs"),
    "watchers": Part([turn(workloads.watchers, servers.cairn, 3), turn(workloads.watchers, servers.etcd)],
                     f"{workloads.WATCHER_CONNECTIONS} connections"),
    "growth": steady("reads for {seconds} s", (workloads.growth, ONE), (workloads.growth, servers.postgres)),
    "scans": Part(sql(workloads.table_scans), "a repeated query is timed in the last of three runs"),
    "search": Part([turn(text_search, ONE), turn(text_search, servers.postgres)], "the median of the searches"),
    "stalls": Part([stalls], "CPU time of the event loop"),
    "queue": Part(sql(workloads.queue), "the first and last {seconds} s of {queue_seconds} s"),
}


def method(part: Part, samples: Samples, options: Namespace) -> str:
    count = options.steady_rounds if part.is_steady else samples.rounds
    rounds = "One round" if count == 1 else f"Median of {count} rounds"
    scale = "" if options.scale == SCALE else f", with `--scale {options.scale}`"
    text = f"{rounds}{scale}; {part.method.format_map(vars(options))}."
    if samples.disturbed:
        text += f" A leader moved to another node during {samples.disturbed} of the measurements."
    if samples.unsettled:
        text += f" Ranges were still being split or moved during {samples.unsettled} of the measurements."
    return text


def spreads(samples: Samples) -> dict[str, float]:
    """For each repeated measure, the range of its rounds as a fraction of their median, in the worst column."""
    found: dict[str, float] = {}
    for figures in samples.values.values():
        for measure, values in figures.items():
            if len(values) > 1 and (median := statistics.median(values)):
                found[measure] = max(found.get(measure, 0), (max(values) - min(values)) / median)
    return found


def repeating_median(values: list[float]) -> float | str:
    """The median if most rounds are near it, and otherwise their range as text."""
    median = statistics.median(values)
    if 2 * sum(abs(value - median) <= TOLERANCE * median for value in values) > len(values):
        return median
    return f"{peer_report.two_digits(min(values))} to {peer_report.two_digits(max(values))}"


def reduced(samples: Samples, reduce: Callable[[list[float]], T]) -> dict[str, dict[str, T]]:
    return {column: {measure: reduce(values) for measure, values in figures.items()}
            for column, figures in sorted(samples.values.items(), key=lambda item: "Cairn" not in item[0])}


def run_round(name: str, samples: Samples, options: Namespace) -> None:
    """Only one system runs at a time, so that its background work does not slow another. Each round is published."""
    part, started = PARTS[name], time.monotonic()
    print(f"\n{name}" + (f", round {samples.rounds + 1}" if samples.rounds else ""), flush=True)
    for run in part.turns[:1] if options.alone else part.turns:
        run(samples, options)
    samples.rounds += 1
    samples.last_round_s = time.monotonic() - started
    medians: Results = reduced(samples, statistics.median)
    text = method(part, samples, options)
    tables = [peer_report.table(part.reduce(medians), spreads(samples))]
    tables += [part.details(medians)] if part.details else []
    print("", *(f"{peer_report.aligned(table)}\n" for table in tables), textwrap.fill(text, 140), sep="\n")
    print(f"This took {samples.last_round_s:.0f} s.", flush=True)
    if name in PUBLISHED_PARTS and not options.print:
        series = {"series": samples.series} if samples.series else {}
        program = Path(processes.CAIRND).read_bytes()
        attempt = recorded.attempt(recorded.load().get(name, {}), program, samples.rounds == 1)
        publish.write(recorded.save(name, {"method": text, "machine": machine().partition(", load average")[0],
                                           "figures": reduced(samples, repeating_median), **series, **attempt}))


def parse_options() -> Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--parts", nargs="+", choices=PARTS, default=list(PUBLISHED_PARTS), metavar="PART",
                        help=f"by default those of the manual: {', '.join(PUBLISHED_PARTS)}; these only print: "
                             + ", ".join(name for name in PARTS if name not in PUBLISHED_PARTS))
    parser.add_argument("--rounds", type=positive, help=f"number of rounds ({ROUNDS}; 1 in most parts that only print)")
    parser.add_argument("--minutes", type=positive, help="skip second and later rounds that would end after this time")
    parser.add_argument("--seconds", type=positive, default=RUN_S,
                        help="length of a read workload, or one for capacity (%(default)s)")
    parser.add_argument("--write-seconds", "--queue-seconds", type=positive,
                        help=f"length of a write workload ({RUN_S}), or of the job queue ({QUEUE_S})")
    parser.add_argument("--sustained-seconds", type=positive, default=sustained.SECONDS,
                        help="length of the part `sustained` (%(default)s)")
    parser.add_argument("--warm-seconds", type=positive, default=2, help="length of a warm-up (%(default)s)")
    parser.add_argument("--adapt-seconds", type=int, choices=range(601), default=15, metavar="SECONDS",
                        help="for capacity: length of the runs that let a cluster adapt to its load; 0: none (15)")
    parser.add_argument("--scale", type=positive, default=SCALE, help="pgbench's scale; other sizes follow it (10)")
    parser.add_argument("--tpch", type=Path, metavar="DIR", help="has load.sql and queries/*.sql; the part needs it")
    parser.add_argument("--nodes", nargs="+", type=int, choices=range(1, servers.NODES_MAX + 1), metavar="N",
                        default=CAPACITY_NODES, help="sizes for capacity (1 3 6 9); others imply --print")
    parser.add_argument("--workloads", nargs="+", choices=capacity.SCRIPTS, default=list(capacity.SCRIPTS),
                        metavar="NAME", help=f"for capacity: {', '.join(capacity.SCRIPTS)}; fewer imply --print")
    parser.add_argument("--build", type=Path, metavar="DIR", help="use this cairnd and cairn; implies --print")
    parser.add_argument("--alone", action="store_true",
                        help="only the first column, or for a rate the first of --nodes; implies --print")
    parser.add_argument("--print", action="store_true", help="leave the manual unchanged")
    options = parser.parse_args()
    options.backup_mb, options.warehouses = 5 * options.scale, math.ceil(options.scale / 5)
    options.queue_seconds, options.write_seconds = options.write_seconds or QUEUE_S, options.write_seconds or RUN_S
    options.steady_rounds = options.rounds or ROUNDS
    options.workloads = list(dict.fromkeys(options.workloads))
    selects = options.nodes != CAPACITY_NODES or options.workloads != list(capacity.SCRIPTS)
    options.print = options.print or options.alone or options.build or selects
    if options.build:
        processes.CAIRND, processes.CAIRN = (str(options.build.absolute() / name) for name in ("cairnd", "cairn"))
    processes.require_programs()
    if tpcc.CHECKOUT and not Path(tpcc.CHECKOUT, "tpcc.lua").is_file():
        parser.error("TPCC_DIR must name a checkout of sysbench-tpcc")
    if options.tpch and not ((options.tpch / "load.sql").is_file() and any(options.tpch.glob("queries/*.sql"))):
        parser.error("--tpch must name a directory with load.sql and queries/*.sql")
    return options


def main() -> None:
    """Every part has its first round before any has a second, so that a short run still fills the page."""
    options, failed = parse_options(), []
    end = time.monotonic() + 60 * (options.minutes or math.inf)
    lacking = {} if options.tpch else {"tpch": "--tpch=DIR"}
    lacking |= {} if tpcc.CHECKOUT else dict.fromkeys(NEED_TPCC, "TPCC_DIR")
    pending = deque((name, Samples()) for name in options.parts if name not in lacking)
    while pending:
        name, samples = pending.popleft()
        if samples.rounds and time.monotonic() + samples.last_round_s > end:
            print(f"\n{name}: no time for round {samples.rounds + 1}", flush=True)
            continue
        try:
            run_round(name, samples, options)
        except (Exception, SystemExit):
            traceback.print_exc()
            failed.append(name)
            continue
        if not PARTS[name].is_steady and samples.rounds < (options.rounds or PARTS[name].rounds):
            pending.append((name, samples))
    for name in options.parts:
        if name in lacking:
            print(f"{name}: not run; it needs {lacking[name]} (see final/bench/README.md)")
    for name in [] if options.print else publish.parts_that_vary(recorded.load()):
        print(f"{name}: a figure did not repeat, so the manual gives its range")
    if failed:
        sys.exit(f"bench: these parts failed: {' '.join(failed)}")
    if lacking.keys() >= set(options.parts):
        sys.exit("bench: nothing was run")


if __name__ == "__main__":
    main()
