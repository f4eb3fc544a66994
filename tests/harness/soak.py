"""The campaigns of `make soak`, and their sizes under a time budget. run_suites.py runs them.

Each line of a file tests/NAME/soak is a campaign: a suite or script of that folder, then any of these words.

    NAME=VALUE   put into the environment, unless NAME is set already
    @90          the seconds that its smallest form takes on two idle cores (10)
    other words  arguments

In a value or an argument, ~5000 is the size of the campaign, and 100~5000 also gives its smallest useful size.

With a budget, each campaign gets the time of its smallest form and an equal share of the rest. One that has a size
is repeated at growing sizes until the next would not fit. The smallest form is told in $CAIRN_DEADLINE when to
start no further test (cairntest/check.py). If the smallest forms do not all fit, the longest are skipped.
"""
import os
import re
import threading
import time
from typing import Callable, Iterator, NamedTuple, Optional

SIZE = re.compile(r"(\d*)~(\d+)")
SETTING = re.compile(r"[A-Z_]+=")
GROWTH_MIN, GROWTH_MAX = 2, 10
# An attempt is ended only long after its share, since that wastes all of its work on a slow machine.
OVERRUN_FACTOR = 10


class Job(NamedTuple):
    command: str  # a suite or a script, and its arguments
    is_suite: bool
    settings: str = ""
    smallest_s: float = 10

    @property
    def program(self) -> str:
        return self.command.split()[0]

    def sized(self, fraction: float) -> "Job":
        def scale(size: re.Match[str]) -> str:
            return str(max(smallest_size(size), round(int(size[2]) * fraction)))
        return self._replace(command=SIZE.sub(scale, self.command), settings=SIZE.sub(scale, self.settings))

    def smallest_fraction(self) -> float:
        sizes = SIZE.finditer(f"{self.command} {self.settings}")
        return min((smallest_size(size) / int(size[2]) for size in sizes), default=1)


class Outcome(NamedTuple):
    job: Job  # at the size that ran
    status: Optional[int]  # None: it was ended at its limit
    output: str
    seconds: float
    counts: Optional[tuple[int, int, int, int]]


def smallest_size(size: re.Match[str]) -> int:
    """By default at least 2, because 1 selects the short form of some tests."""
    return int(size[1] or max(2, int(size[2]) // 1000))


def declared(path: str, build: str) -> Iterator[Job]:
    with open(path, encoding="utf-8") as file:
        lines = [line.split("#")[0].split() for line in file]
    for name, *words in filter(None, lines):
        program = f"{os.path.dirname(path)}/{name}"
        is_suite = not os.path.isfile(program)
        arguments = [word for word in words if not SETTING.match(word) and not word.startswith("@")]
        yield Job(" ".join([f"{build}/{program}" if is_suite else program, *arguments]), is_suite,
                  " ".join(filter(SETTING.match, words)), *(float(word[1:]) for word in words if word.startswith("@")))


class Budget:
    """at_once(job) is the number of such jobs that run side by side; each costs that much less of the time."""

    def __init__(self, minutes: float, jobs: list[Job], at_once: Callable[[Job], int]) -> None:
        self.end, self.at_once, self.lock = time.monotonic() + 60 * minutes, at_once, threading.Lock()
        self.waiting = sorted(jobs, key=lambda job: job.smallest_s / at_once(job))
        while self.reserved_s() > 60 * minutes:
            self.waiting.pop()

    def reserved_s(self) -> float:
        return sum(job.smallest_s / self.at_once(job) for job in self.waiting)

    def take_share_s(self, job: Job) -> float:
        """0 if the job does not fit."""
        with self.lock:
            if job not in self.waiting:
                return 0
            spare_s = max(0, self.end - time.monotonic() - self.reserved_s())
            share_s = job.smallest_s + spare_s / sum(1 / self.at_once(other) for other in self.waiting)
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
