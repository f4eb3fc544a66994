#!/usr/bin/env tests/support/python
"""A fuzzer that executes what it makes. A seed plays one of the scripts in tests/database/sql on a new cluster, and
before each statement some mutants of it, over the simple and the extended protocol. side_by_side.py has the verdict.

    tests/database/sql/mutations.py                                   the sample of make test
    BUILD=build/asan tests/database/sql/mutations.py --minutes=20     random seeds
    tests/database/sql/mutations.py --postgres --seeds=10 windows     mutants of windows.sql, compared with PostgreSQL

With an even seed, mutants are rolled back. With an odd one, they commit, and nothing is compared. Two answers are
compared if neither is an error and the order of execution cannot show in them."""
from __future__ import annotations

import argparse
import collections
import contextlib
import glob
import itertools
import os
import random
import re
import sys
import time
from typing import NamedTuple

from answers import contrast
from cairntest.postgres import Postgres
from cairntest.processes import ROOT
from generators.mutator import Mutator
from script_reader import RECONNECT, read, statements
from side_by_side import Differences, Fault, Pair, controls_transaction

SAMPLE = {"outer_aggregates": 0, "extremes": 2, "upserts": 1}  # script and seed
TIMEOUT = "2s"  # a mutant may well run for ever
UNDETERMINED = re.compile(
    r"\b(limit|offset|fetch|distinct on|over|\w+_agg|array \( select|(next|curr|last|set)val|returning|now|version"
    r"|(clock|statement|transaction)_timestamp|current_time\w*|localtime\w*|\w*random\w*|uuid_generate_v4"
    r"|gen_salt)\b", re.I)


class Step(NamedTuple):
    text: str
    data: str
    request: bytes = b""
    keep: bool = True


def steps_of(script: str, seed: int, mutants: int) -> list[Step]:
    originals = [statement for statement in statements(read(script), {}) if statement.text != RECONNECT]
    rng = random.Random(seed)
    mutator, steps = Mutator(rng, [statement.text for statement in originals]), []
    for index, original in enumerate(originals):
        for _ in range(0 if controls_transaction(original.text) or len(original.text) > 5000 else mutants):
            tokens = mutator.mutate(index)
            text, request = mutator.extended(tokens) if rng.random() < 0.3 else (" ".join(tokens), b"")
            # A committed mutant of CREATE would take the name of the table that the script goes on to use.
            steps.append(Step(text, original.data, request, keep=seed % 2 == 1 and tokens[0].lower() != "create"))
        steps.append(Step(original.text, original.data))
    return steps


def scripts_named(pattern: str) -> list[str]:
    paths = glob.glob(os.path.join(ROOT, "tests", "database", "sql", "scripts", "*", pattern + ".sql"))
    return paths or sys.exit(f"there is no script {pattern}.sql in tests/database/sql/scripts")


class Campaign:
    def __init__(self, postgres: Postgres | None, options: argparse.Namespace) -> None:
        self.postgres, self.options = postgres, options
        self.counts: collections.Counter[str] = collections.Counter()
        self.differences = Differences()

    def difference(self, pair: Pair, step: Step) -> str:
        ours, theirs = pair.run(*step)
        self.counts["statements"] += 1
        self.counts["without an error"] += not ours.sqlstate
        if step.keep or ours.sqlstate or theirs is None or UNDETERMINED.search(step.text):
            return ""
        self.counts["refused by PostgreSQL only" if theirs.sqlstate else "compared"] += 1
        difference = contrast(ours, theirs, step.text) if not theirs.sqlstate or self.options.accepted else ""
        return "" if self.differences.allow("mutations", step.text, difference) else difference

    def play(self, steps: list[Step], compare: bool, repeat: str) -> list[Step]:
        """Reports faults. Returns the mutants that were answered differently."""
        differing = []
        with Pair(self.postgres if compare else None, self.options.nodes, statement_timeout=TIMEOUT) as pair:
            for step in steps:
                try:
                    differing += [step] if self.difference(pair, step) else []
                except Fault as fault:
                    self.report(repeat, step, str(fault))
        return differing

    def confirm(self, steps: list[Step], differing: list[Step], repeat: str) -> None:
        """Plays again without the other mutants, which may have left their traces in sequences and settings. Once the
        script's own statements are answered differently, the databases are no longer equal."""
        found = []
        with Pair(self.postgres, self.options.nodes, statement_timeout=TIMEOUT) as pair, contextlib.suppress(Fault):
            for step in steps:
                if step in differing and (difference := self.difference(pair, step)):
                    found.append((step, difference))
                elif step.keep:
                    ours, theirs = pair.run(*step)
                    if (theirs is not None and not ours.sqlstate and contrast(ours, theirs, step.text)
                            and not UNDETERMINED.search(step.text)):
                        return
                    while found:
                        self.report(repeat, *found.pop(0))

    def report(self, repeat: str, step: Step, problem: str) -> None:
        self.counts["failed"] += 1
        print(f"{repeat}\n  {ascii(step.text)[1:-1]}\n  {problem}", flush=True)

    def run_seed(self, name: str, seed: int) -> None:
        script = name if name.endswith(".sql") else scripts_named(name)[0]
        steps, compare = steps_of(script, seed, self.options.mutants), bool(self.postgres) and seed % 2 == 0
        repeat = f"{sys.argv[0]} {'--postgres ' * compare}--mutants={self.options.mutants} --seed={seed} {name}"
        self.counts["seeds"] += 1
        if differing := self.play(steps, compare, repeat):
            self.confirm(steps, differing, repeat)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("scripts", nargs="*", help="names of scripts, or paths that end with .sql (default: all)")
    parser.add_argument("--seed", type=int, help="the first seed (default: a random one)")
    parser.add_argument("--seeds", type=int, help="how many seeds to play (default: 1)")
    parser.add_argument("--minutes", type=float, help="play seeds for so long")
    parser.add_argument("--mutants", type=int, default=8, help="of each statement (default: 8)")
    parser.add_argument("--nodes", type=int, default=1, help="the size of Cairn's cluster (default: 1)")
    parser.add_argument("--postgres", action="store_true", help="compare with PostgreSQL")
    parser.add_argument("--accepted", action="store_true", help="also fail on what only PostgreSQL refuses")
    options = parser.parse_args()
    names = options.scripts or sorted(os.path.basename(path)[:-4] for path in scripts_named("*"))
    with Postgres("jit=off") if options.postgres else contextlib.nullcontext() as postgres:
        campaign = Campaign(postgres, options)
        if options.scripts or options.seed is not None or options.seeds or options.minutes:
            first = random.randrange(10 ** 9) if options.seed is None else options.seed
            end = time.monotonic() + 60 * (options.minutes or float("inf"))
            for seed in itertools.islice(itertools.count(first), options.seeds or (None if options.minutes else 1)):
                if time.monotonic() > end:
                    break
                campaign.run_seed(random.Random(seed).choice(names), seed)
        else:
            for name, seed in SAMPLE.items():
                campaign.run_seed(name, seed)
    counts = campaign.counts
    print(", ".join(f"{count} {what}" for what, count in counts.items()))
    sys.exit(0 if counts["without an error"] and not counts["failed"] else 1)


if __name__ == "__main__":
    main()
