"""The sizes of the campaigns of `make soak` under a time budget. jobs.py describes how they are declared.

Each campaign gets the time of its smallest form and an equal share of the rest. One that has a size
is repeated at growing sizes until the next would not fit. The smallest form is told in $CAIRN_DEADLINE when to
start no further test (cairntest/check.py). If the smallest forms do not all fit, the longest are skipped.
"""
import threading
import time
from typing import Callable, NamedTuple, Optional

from jobs import Job

GROWTH_MIN, GROWTH_MAX = 2, 10
# An attempt is ended only long after its share, since that wastes all of its work on a slow machine.
OVERRUN_FACTOR = 10


class Outcome(NamedTuple):
    job: Job  # at the size that ran
    status: Optional[int]  # None: it was ended at its limit
    output: str
    seconds: float
    counts: Optional[tuple[int, int, int, int]]


class Budget:
    """at_once(job) is the number of such jobs that run side by side; each costs that much less of the time."""

    def __init__(self, minutes: float, jobs: list[Job], at_once: Callable[[Job], int]) -> None:
        self.end, self.at_once, self.lock = time.monotonic() + 60 * minutes, at_once, threading.Lock()
        self.waiting = sorted(jobs, key=lambda job: job.seconds / at_once(job))
        while self.reserved_s() > 60 * minutes:
            self.waiting.pop()

    def reserved_s(self) -> float:
        return sum(job.seconds / self.at_once(job) for job in self.waiting)

    def take_share_s(self, job: Job) -> float:
        """0 if the job does not fit."""
        with self.lock:
            if job not in self.waiting:
                return 0
            spare_s = max(0, self.end - time.monotonic() - self.reserved_s())
            share_s = job.seconds + spare_s / sum(1 / self.at_once(other) for other in self.waiting)
            self.waiting.remove(job)
        return share_s


def run_within(share_s: float, job: Job, attempt: Callable[[Job, float, dict[str, str]], Outcome]) -> Outcome:
    """The last of attempt(job, limit_s, more environment): the largest that fits, or the first that does not pass."""
    limit_s, end = OVERRUN_FACTOR * share_s, time.monotonic() + share_s
    fraction = job.smallest_fraction()
    outcome = attempt(job.sized(fraction), limit_s, {"CAIRN_DEADLINE": str(time.time() + share_s)})
    while True:
        growth = min(GROWTH_MAX, (end - time.monotonic()) / max(outcome.seconds, 0.001))
        if outcome.status != 0 or fraction == 1 or growth < min(GROWTH_MIN, 1 / fraction):
            return outcome
        fraction = min(1, fraction * growth)
        outcome = attempt(job.sized(fraction), limit_s, {})
