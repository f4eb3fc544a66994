"""Rotating samples of the checks that take too long to run every time.

A sample is a function of its number, SAMPLE=n. Consecutive numbers take disjoint parts of a list until it is used up.
The default is the number of commits, so the same commit always gets the same sample, and the next commit another.
"""
import math
import os
import subprocess
from typing import Iterable, Optional, Sequence, TypeVar

from common.chapter import Trouble

Item = TypeVar("Item")


def git(*words: str) -> Optional[list[str]]:
    """The lines that git prints; None if it fails, or if this is no clone."""
    if not os.path.exists(".git"):
        return None
    done = subprocess.run(["git", *words], text=True, capture_output=True, check=False)
    return done.stdout.splitlines() if done.returncode == 0 else None


def number(given: str) -> int:
    """The number that SAMPLE= gives, or else the number of commits."""
    if given and not given.isdecimal():
        raise Trouble(f"SAMPLE is a number, not {given!r}")
    return int(given or (git("rev-list", "--count", "HEAD") or ["0"])[0])


def changed(paths: Iterable[str], arguments: Sequence[str]) -> list[str]:
    """The paths that are new or have changed since the commit of the argument SINCE=. Without that argument, or if git
    does not know the commit, all of them. A file that has only moved has not changed."""
    since = next((word.removeprefix("SINCE=") for word in arguments if word.startswith("SINCE=")), "")
    edited = git("diff", "--name-only", "--find-renames=100%", "--diff-filter=r", since, "--") if since else None
    if edited is None:
        return list(paths)
    return sorted(set(paths) & {*edited, *(git("ls-files", "--others", "--exclude-standard") or [])})


def take(items: Sequence[Item], size: str, sample: int) -> Sequence[Item]:
    """At most `size` items, spread evenly over the list. `size` is a positive number or "all"."""
    if size == "all" or not items:
        return items
    if not size.isdecimal() or int(size) == 0:
        raise Trouble(f"the size of a sample is a positive number or `all`, not {size!r}")
    period = math.ceil(len(items) / int(size))
    return items[sample % period::period]
