"""The test jobs. Each folder of tests declares its own in a file `jobs`, and lint fails on a script that none names.

A line has a tier, then a script or suite of that folder, then any further words. The tier says when the job runs:

    test         in `make test`, which also finds and runs every suite; a line for suites only gives their duration
    breadth      in that part of `make check`, and in `make test` with CH=, SUITE= or a sanitizer. A line for suites
                 takes them out of plain `make test`; of several lines that match a suite, the last one counts
    soak         in `make soak`
    tool         never: it is no test, or another script runs it
    other names  in that part of `make check`

    NAME=VALUE   put into the environment, unless NAME is set already
    $NAME        the argument NAME=VALUE, if make was given that variable
    @90          the seconds that it takes in a run on two cores; for a campaign, in its smallest form
    @alone       it fills every core by itself, so it waits until the others have ended
    @ports       it writes nothing in build/ and uses only the ports of $CLUSTER_PORTS, so several such jobs run at once
    @parts       as @ports, and each of its parts (cairntest/check.py) is a job of its own
    @bare        it needs none of the programs that `make` builds
    other words  arguments

In a value or an argument of a campaign, ~5000 is its size, and 100~5000 also gives its smallest useful size (soak.py).
Before a job runs, make installs what its folder lists in the files `deps` and `TIER-deps`.
"""
import os
import re
from typing import Iterator, NamedTuple

SIZE = re.compile(r"(\d*)~(\d+)")
SETTING = re.compile(r"[A-Z_]+=")
FLAGS = ("alone", "ports", "parts", "bare")
DEFAULT_S = {"test": 2, "breadth": 2, "soak": 10}


class Job(NamedTuple):
    tier: str
    command: str  # a suite or a script, and its arguments
    is_suite: bool
    settings: str = ""
    flags: tuple[str, ...] = ()
    seconds: float = 0.5

    @property
    def program(self) -> str:
        return self.command.split()[0]

    @property
    def has_ports(self) -> bool:
        return "ports" in self.flags or "parts" in self.flags

    def sized(self, fraction: float) -> "Job":
        def scale(size: re.Match[str]) -> str:
            return str(max(smallest_size(size), round(int(size[2]) * fraction)))
        return self._replace(command=SIZE.sub(scale, self.command), settings=SIZE.sub(scale, self.settings))

    def smallest_fraction(self) -> float:
        sizes = SIZE.finditer(f"{self.command} {self.settings}")
        return min((smallest_size(size) / int(size[2]) for size in sizes), default=1)


def smallest_size(size: re.Match[str]) -> int:
    """By default at least 2, because 1 selects the short form of some tests."""
    return int(size[1] or max(2, int(size[2]) // 1000))


def declared(path: str, build: str = "build") -> Iterator[Job]:
    with open(path, encoding="utf-8") as file:
        lines = [line.split("#")[0].split() for line in file]
    for tier, name, *words in filter(None, lines):
        program = f"{os.path.dirname(path)}/{name}"
        is_suite = not os.path.isfile(program)
        if is_suite:
            program = f"{build}/tests/{os.path.basename(os.path.dirname(path))}/{name}"
        marks = [word[1:] for word in words if word.startswith("@")]
        arguments = [f"{word[1:]}={os.environ[word[1:]]}" if word.startswith("$") else word for word in words
                     if not SETTING.match(word) and not word.startswith("@")
                     and (not word.startswith("$") or os.environ.get(word[1:]))]
        seconds, = [float(mark) for mark in marks if mark not in FLAGS] or [DEFAULT_S.get(tier, 10)]
        yield Job(tier, " ".join([program, *arguments]), is_suite,
                  " ".join(filter(SETTING.match, words)), tuple(mark for mark in marks if mark in FLAGS), seconds)
