"""Puts a transcript's clone into the state of a learner who has solved the lessons so far: a fence's `solved=`.

    solved.py PAGE chapter|course [MUTANT]

The reference's solutions go into the learner's files, and are marked as passed without a run, since
tests/course/exercises proves that they pass. A mutant then stands for the edit that the page asks the reader to make.
"""
from __future__ import annotations

import glob
import os
import shutil
import subprocess
import sys

from common.chapter import Chapter, Trouble, read
from pages import route
from pages.clone import MARK
from updating import learner


def lessons_up_to(page: str, scope: str) -> dict[str, list[str]]:
    """The required lessons up to this page, and the page's own, by chapter."""
    own, later = route.stops()[page], route.stops_after(page)
    lessons: dict[str, list[str]] = {}
    for stop in route.stops().values():
        is_in_scope = scope == "course" or stop.chapter == own.chapter
        if stop.lesson and stop not in later and is_in_scope and (stop == own or not stop.is_optional):
            lessons.setdefault(stop.chapter, []).append(stop.lesson.name)
    return lessons


def solve(chapter: Chapter, steps: list[str]) -> None:
    shutil.rmtree(chapter.learner, ignore_errors=True)
    learner.start(chapter)
    for step in steps:
        learner.splice_step(chapter, step)
    learner.mark_passed(chapter, steps, steps)


def plant(mutant: str) -> None:
    """The mutant must patch one file."""
    patches = glob.glob(f"tests/*/mutants/{mutant}.patch")
    if len(patches) != 1:
        raise Trouble(f"{len(patches)} mutants are named {mutant}")
    with open(patches[0], encoding="utf-8") as patch:
        name, = [os.path.basename(line.split()[1]) for line in patch if line.startswith("+++ ")]
    file = f"{Chapter(patches[0].split('/')[1]).learner}/{name}"
    before = read(file)
    subprocess.run(["patch", "--batch", "--no-backup-if-mismatch", file, patches[0]], check=True)
    assert read(file) != before, f"{mutant} does not apply"


def main(page: str, scope: str, mutant: str = "") -> None:
    if MARK not in os.environ:
        raise Trouble("solved.py replaces a learner's files, so it runs only in a transcript's clone")
    for number, steps in lessons_up_to(page, scope).items():
        solve(Chapter(number), steps)
    if mutant:
        plant(mutant)


if __name__ == "__main__":
    main(*sys.argv[1:])
