"""Checks that cost grows no faster than the work: make bench-growth.

Measures a node's CPU time and requests for each operation in growth/*.sql, at sizes n and 10 n and at two isolation
levels, beside the last release. Flags a cost per unit of work that more than doubles with the size, or that is more
than twice the release's. Exits with 1 if a result is wrong, and otherwise with 3 if an operation is flagged.
"""
from __future__ import annotations

import argparse
import contextlib
import itertools
import os
import shutil
import subprocess
import sys
from dataclasses import dataclass, field
from pathlib import Path
from typing import NamedTuple

from cairntest import pgwire, processes
from support.growth_script import Client, Operation, WrongResult, read_operations, steps
from support.peer_servers import cpu_s, metrics

sys.path.append(f"{processes.ROOT}/tests/database/releases")
from releases import LAST_RELEASE  # noqa: E402

FACTOR = 10
RELEASE_RATIO_MAX = 2
UNITS_PER_BATCH_MIN = 10
LEVELS = {"rc": "read committed", "ser": "serializable"}
FLAGS = ["--cache=256M", "--sql-memory=2G", "--analyze-after=1000h"]
EXIT_WRONG, EXIT_FLAGGED = 1, 3


class Cost(NamedTuple):
    cpu_ms: float
    requests: float


FLOOR = Cost(cpu_ms=5, requests=20)  # below these, a node's background work would decide a ratio


def ratio(cost: Cost, base: Cost, units: int = 1) -> Cost:
    return Cost(*(max(ours, floor) / max(theirs, floor) / units for ours, theirs, floor in zip(cost, base, FLOOR)))


@dataclass
class Row:
    """One operation at one isolation level. `build` and `release` hold the least cost seen at each size."""
    operation: Operation
    level: str
    n: int
    build: dict[int, Cost] = field(default_factory=dict)
    release: dict[int, Cost] = field(default_factory=dict)
    error: str = ""
    release_error: str = ""

    @property
    def sizes(self) -> tuple[int, int]:
        return self.n, FACTOR * self.n

    def growth(self, costs: dict[int, Cost]) -> Cost:
        small, large = self.sizes
        return ratio(costs[large], costs[small], 1 if self.operation.constant else FACTOR)

    def against_release(self) -> Cost:
        small, large = (ratio(self.build[size], self.release[size]) for size in self.sizes)
        return Cost(max(small.cpu_ms, large.cpu_ms), max(small.requests, large.requests))

    def has_release(self) -> bool:
        return bool(self.release) and not self.release_error

    def flags(self) -> list[str]:
        if self.error:
            return []
        names, large = ("CPU", "requests"), self.sizes[1]
        found = [f"growth of {name}" for name, factor in zip(names, self.growth(self.build))
                 if factor > self.operation.growth_max]
        if self.operation.is_batched and self.build[large].requests > FLOOR.requests + large / UNITS_PER_BATCH_MIN:
            found.append("not batched")
        if self.has_release():
            found += [f"{name} above release" for name, factor in zip(names, self.against_release())
                      if factor > RELEASE_RATIO_MAX]
        return found


class Node(processes.Node):
    program = ""

    def command(self) -> list[str]:
        return [self.program, *super().command()[1:]]


def requests(node: Node) -> int:
    counters = metrics(node.port)
    return counters["kv_local_calls_total"] + counters["kv_remote_calls_total"]


def measure(node: Node, client: Client, operation: Operation, size: int) -> tuple[Cost, int]:
    """Returns the cost, and a hash of all answers."""
    client.session()
    client.run_all(steps(operation.before, size))
    work, pid = list(steps(operation.work, size)), node.process.pid
    requests_before, cpu_before = requests(node), cpu_s(pid)
    answers = client.run_all(work)
    cost = Cost(1000 * (cpu_s(pid) - cpu_before), requests(node) - requests_before)
    answers += client.run_all(steps(operation.after, size))
    return cost, hash(repr(answers))


class Bench:
    def __init__(self, build: str, release: str) -> None:
        self.build, self.release = build, release
        self.answers: dict[tuple[str, int], int] = {}

    def run_row(self, node: Node, row: Row, size: int, is_release: bool) -> None:
        with contextlib.closing(Client(node.port, LEVELS[row.level])) as client:
            try:
                cost, answers = measure(node, client, row.operation, size)
            except (pgwire.PgError, pgwire.Lost, pgwire.Late, WrongResult) as problem:
                if is_release:
                    row.release_error = str(problem)
                else:
                    row.error = str(problem)
                return
        if self.answers.setdefault((row.operation.name, size), answers) != answers:
            row.error = f"at size {size}, the answers differ between runs, isolation levels or builds"
        costs = row.release if is_release else row.build
        earlier = costs.get(size, cost)
        costs[size] = Cost(min(cost.cpu_ms, earlier.cpu_ms), min(cost.requests, earlier.requests))

    def run_on_new_node(self, rows: list[Row], size: int, is_release: bool) -> None:
        cluster = processes.Cluster(nodes=1, flags=FLAGS, room=0)
        node = Node(cluster, 1, cluster[1].data)
        node.program = self.release if is_release else self.build
        cluster.nodes = [node]
        with cluster:
            with contextlib.closing(Client(node.port, LEVELS[rows[0].level])) as client:
                client.run_all(steps(rows[0].operation.setup.script, size))
            for row in rows:
                self.run_row(node, row, size, is_release)
        shutil.rmtree(cluster.directory)

    def run(self, rows: list[Row], repeats: int) -> None:
        """The rows have the same setup and sizes. Noise only adds to a cost, so flagged rows are measured again."""
        for _ in range(1 + repeats):
            for size in rows[0].sizes:
                self.run_on_new_node(rows, size, is_release=False)
                if self.release:
                    self.run_on_new_node(rows, size, is_release=True)
            rows = [row for row in rows if row.flags()]
            if not rows:
                return


def groups(operations: list[Operation], options: argparse.Namespace) -> list[list[Row]]:
    """The rows of each group share their nodes."""
    def node_of(operation: Operation) -> object:
        return (operation.setup, operation.n) if operation.setup.shared else operation.name

    found = []
    for _, group in itertools.groupby(operations, node_of):
        members = list(group)
        n = options.n or max(1, round(members[0].n * options.scale))
        found += [[Row(operation, level, n) for operation in members] for level in options.levels]
    return found


HEADING = (f"{'':52}{'at 10 n':^18}{'growth per unit':^18}{'against release':^18}{'its growth':^18}\n"
           f"{'operation':40}{'level':5}{'10 n':>7}{'CPU ms':>9}{'requests':>9}" + 3 * f"{'CPU':>9}{'requests':>9}")


def describe(row: Row) -> str:
    text = f"{row.operation.name:40}{row.level:5}{row.sizes[1]:7}"
    if row.error:
        return f"{text}  WRONG: {row.error}"
    ratios = [*row.growth(row.build)]
    if row.has_release():
        ratios += [*row.against_release(), *row.growth(row.release)]
    text += "".join(f"{value:9.0f}" for value in row.build[row.sizes[1]])
    text += "".join(f"{value:9.1f}" for value in ratios)
    if row.release_error:
        text += f"  the release fails: {row.release_error}"
    return f"{text}  FLAGGED: {', '.join(row.flags())}" if row.flags() else text


def cairnd_of(build: str) -> str:
    """`build` is a directory, or a commit, which is built once."""
    if not os.path.isdir(build):
        command = [f"{processes.ROOT}/tests/database/releases/build-release", build, "optimized"]
        build = subprocess.check_output(command, text=True).strip()
    if not os.access(f"{build}/cairnd", os.X_OK):
        raise ValueError(f"there is no {build}/cairnd")
    return f"{build}/cairnd"


def select(operations: list[Operation], words: list[str]) -> list[Operation]:
    for word in words:
        if not any(word in operation.name for operation in operations):
            raise ValueError(f"no operation's name contains {word}")
    return [operation for operation in operations if not words or any(word in operation.name for word in words)]


def argument_parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("words", nargs="*", help="run only the operations whose names contain one of these")
    parser.add_argument("--list", action="store_true", help="print the operations' names, and run nothing")
    parser.add_argument("--file", type=Path, action="append", help="read the operations from this file instead")
    parser.add_argument("--scale", type=float, default=1, help="multiply each operation's n by this")
    parser.add_argument("--n", type=int, default=0, help="use this n for every operation")
    parser.add_argument("--level", choices=LEVELS, action="append", dest="levels",
                        help="only READ COMMITTED, or only SERIALIZABLE")
    parser.add_argument("--build", default=processes.BUILD, help="a commit or directory to use instead of this build")
    parser.add_argument("--release", default=LAST_RELEASE, help="a commit or directory (default: %(default)s)")
    parser.add_argument("--alone", action="store_true", help="do not run the release")
    parser.add_argument("--repeats", type=int, default=1,
                        help="how often to measure a flagged operation again (default: %(default)s)")
    return parser


def main() -> int:
    parser = argument_parser()
    options = parser.parse_args()
    options.levels = options.levels or list(LEVELS)
    if options.scale <= 0 or options.n < 0 or options.repeats < 0:
        parser.error("--scale, --n and --repeats must be positive")
    try:
        files = options.file or sorted(Path(__file__).with_suffix("").glob("*.sql"))
        operations = select(read_operations(files), options.words)
        if options.list:
            print("\n".join(operation.name for operation in operations))
            return 0
        bench = Bench(cairnd_of(options.build), "" if options.alone else cairnd_of(options.release))
    except (OSError, ValueError, subprocess.CalledProcessError) as problem:
        parser.error(str(problem))
    print(HEADING)
    rows = []
    for group in groups(operations, options):
        bench.run(group, options.repeats)
        print("\n".join(map(describe, group)), flush=True)
        rows += group
    wrong = sorted({row.operation.name for row in rows if row.error})
    flagged = sorted({row.operation.name for row in rows if row.flags()})
    print(f"\n{len(operations)} operations; {len(wrong)} wrong; {len(flagged)} flagged", *wrong, *flagged, sep="\n  ")
    if wrong:
        return EXIT_WRONG
    return EXIT_FLAGGED if flagged else 0


if __name__ == "__main__":
    sys.exit(main())
