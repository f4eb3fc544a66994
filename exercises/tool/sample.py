"""Rotating samples of the checks that take too long to run every time.

A sample is a function of its number, SAMPLE=n. Consecutive numbers take disjoint parts of a list until it is used up.
The default is the day of the last commit, so the same commit always gets the same sample.
"""
import math
import os
import subprocess
import time
from typing import Sequence, TypeVar

from chapter import Trouble

Item = TypeVar("Item")
SECONDS_PER_DAY = 86400


def number(given: str) -> int:
    """The number that SAMPLE= gives, or the default. Without a commit, that is the current day."""
    if given:
        if not given.isdecimal():
            raise Trouble(f"SAMPLE is a number, not {given!r}")
        return int(given)
    committed = ""
    if os.path.exists(".git"):
        committed = subprocess.run(["git", "log", "-1", "--no-show-signature", "--format=%ct"], text=True,
                                   capture_output=True, check=False).stdout
    return int(committed or time.time()) // SECONDS_PER_DAY


def take(items: Sequence[Item], size: str, sample: int) -> Sequence[Item]:
    """At most `size` items, spread evenly over the list. `size` is a positive number or "all"."""
    if size == "all" or not items:
        return items
    if not size.isdecimal() or int(size) == 0:
        raise Trouble(f"the size of a sample is a positive number or `all`, not {size!r}")
    period = math.ceil(len(items) / int(size))
    return items[sample % period::period]
