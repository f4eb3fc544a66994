#!/usr/bin/env tests/support/python
"""Plays random schedules of three or four sessions on three Cairn nodes and on PostgreSQL, and compares who waits and
what each step answers. The schedules have locks of every kind, timeouts, schema changes, transfers and splits.

A seed is reported, with as few steps as still show the fault, if

- a statement hangs, a transaction fails with 40001 for no documented reason, or the final rows contradict an index or
  a constraint (interleaving/invariants.py), or
- the servers differ (interleaving/comparison.py) in a way that the manual does not state (interleaving/allowed.py).
  A delay can cause that, so it must recur in two slower plays.

With --migrations, it plays a migration beside a writer on Cairn alone, and accounts for every acknowledged row
(interleaving/migrations.py)."""
import argparse
import collections
import contextlib
import random
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor

from cairntest.check import print_whole
from cairntest.postgres import Postgres
from cairntest.processes import Cluster
from interleaving import migrations, schedules
from interleaving.judge import USUAL, ComparingJudge, MigrationJudge

# Leaders move only when a step says so, even if the machine stalls.
CAIRN_FLAGS = ["--leaders-apart", "--min-election-timeout=5s", "--cache=64M", "--retention=2m"]
POSTGRES_SETTINGS = ["deadlock_timeout=10ms", "jit=off", "autovacuum=off", "max_connections=500"]


class Campaign:
    """Its workers play one seed each at a time, in databases of their own."""

    def __init__(self, options):
        self.options = options
        self.generate = migrations.generate if options.migrations else schedules.generate
        self.deadline = time.monotonic() + 60 * options.minutes
        self.mutex = threading.Lock()
        self.counts, self.faults = collections.Counter(), collections.Counter()

    def run(self, postgres):
        """A transfer concerns all tables of a range, so the seeds that have one get a cluster and take turns on it."""
        moving, others = collections.deque(), collections.deque()
        for seed in range(self.options.seed, self.options.seed + self.options.seeds):
            (moving if any(step.moves_range for step in self.generate(seed).steps) else others).append(seed)
        with contextlib.ExitStack() as stack:
            judges = []
            for seeds, jobs in (moving, 1), (others, self.options.jobs):
                cluster = stack.enter_context(Cluster(flags=CAIRN_FLAGS)) if seeds else None
                for _ in range(min(jobs, len(seeds))):
                    name = f"worker{len(judges)}"
                    judge = ComparingJudge(cluster, name, postgres) if postgres else MigrationJudge(cluster, name)
                    judges.append((judge, seeds))
            with ThreadPoolExecutor(len(judges)) as pool:
                for worker in [pool.submit(self.work, judge, seeds) for judge, seeds in judges]:
                    worker.result()

    def next_seed(self, seeds):
        with self.mutex:
            goes_on = time.monotonic() < self.deadline and sum(self.faults.values()) < self.options.differences
            return seeds.popleft() if seeds and goes_on else None

    def work(self, judge, seeds):
        while (seed := self.next_seed(seeds)) is not None:
            command = f"{sys.argv[0]} --seed={seed}{' --migrations' if self.options.migrations else ''}"
            try:
                self.play(judge, self.generate(seed), command)
            except Exception:
                self.deadline = 0
                print_whole(f"while playing {command}")
                raise

    def play(self, judge, schedule, command):
        verdict = judge.judge(schedule, USUAL)
        is_fault = verdict.finding and (verdict.finding.is_certain or judge.recurs(verdict))
        with self.mutex:
            self.counts.update({"seeds", *verdict.reasons})
            self.counts["with a wait"] += any(call.blockers for call in verdict.history.calls)
            self.counts["with a difference that did not recur"] += bool(verdict.finding and not is_fault)
            self.faults.update([verdict.kind] if is_fault else [])
            is_new = self.faults[verdict.kind] == 1
        if is_fault and is_new and not self.options.whole:
            verdict = judge.shrink(verdict)
        if verdict.finding or self.options.verbose:
            remark = " (did not recur)" if verdict.finding and not is_fault else ""
            print_whole(f"{command}{remark}: {verdict.describe()}\n")


def main():
    parser = argparse.ArgumentParser(formatter_class=argparse.RawDescriptionHelpFormatter, description=__doc__)
    parser.add_argument("--seed", type=int, default=random.randrange(10 ** 9),
                        help="the first seed (default: a random one)")
    parser.add_argument("--seeds", type=int, default=1, help="how many seeds to play (default: 1)")
    parser.add_argument("--minutes", type=float, default=float("inf"), help="stop after this time")
    parser.add_argument("--differences", type=int, default=5, help="stop after so many faults (default: 5)")
    parser.add_argument("--jobs", type=int, default=6, help="how many seeds share a cluster at a time (default: 6)")
    parser.add_argument("--migrations", action="store_true", help="play migrations instead")
    parser.add_argument("--whole", action="store_true", help="do not shrink the first fault of each kind")
    parser.add_argument("--verbose", action="store_true", help="print every play")
    options = parser.parse_args()
    start, campaign = time.monotonic(), Campaign(options)
    with contextlib.nullcontext() if options.migrations else Postgres(*POSTGRES_SETTINGS) as postgres:
        campaign.run(postgres)
    for what, count in campaign.counts.most_common() + campaign.faults.most_common():
        print(f"{count:6} {'FAULT: ' if what in campaign.faults else ''}{what}")
    print(f"{sum(campaign.faults.values())} faults in {campaign.counts['seeds']} seeds from {options.seed}, "
          f"in {time.monotonic() - start:.0f} s")
    sys.exit(1 if campaign.faults else 0)


main()
