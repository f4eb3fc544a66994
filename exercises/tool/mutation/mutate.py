"""`make mutate`: mutates the holes of a step mechanically, and runs only that step's tests on each mutant.

All mutants of a step are compiled into one unoptimized overlay (mutations.combined), so a suite is linked at most
once per step. Memory is checked as in `make grade`. exercises/AUTHORING.md describes the options.
"""
from __future__ import annotations

import os
import re
import shutil
import subprocess
import tempfile
import time
from contextlib import closing
from typing import Generator

from common import selection
from common.chapter import BUILD, WORK, Chapter, Trouble, with_holes, write
from grading import grading
from grading.overlay import CORES, Overlay, build_reference, plain_environment
from mutation import mutations
from mutation.mutations import Mutation

CONTROL_LIMIT_MS = 300000
HANG_MIN_MS, HANG_FACTOR = 5000, 10  # a hang exceeds both this time and this multiple of the unmutated run


def overlay_of(chapter: Chapter, tag: str, mutants: list[Mutation]) -> Overlay:
    """Raises Trouble if one of the mutants does not compile."""
    sources = {mutant.file: f"{WORK}/{tag}/src/{mutant.file}" for mutant in mutants}
    overlay = Overlay(tag, {chapter.name: sources})
    overlay.flags = [*overlay.flags, "-O0", "-g0"]
    for file, path in sources.items():
        write(path, mutations.combined(chapter.reference(file), [mutant for mutant in mutants if mutant.file == file]))
        overlay.compile_one(chapter.source, path, True)
    return overlay


def compilable(chapter: Chapter, tag: str, candidates: list[Mutation], count: int) -> list[Mutation]:
    """The first `count` candidates that compile."""
    def compiles(mutants: list[Mutation]) -> bool:
        try:
            overlay_of(chapter, tag, mutants)
        except Trouble:
            return False
        return True

    if compiles(candidates[:count]):
        return candidates[:count]
    valid = [mutant for mutant in candidates[:count] if compiles([mutant])]
    return valid + compilable(chapter, tag, candidates[count:], count - len(valid))


def failures(tests: list[grading.Test], mutant: str, limit_ms: int) -> Generator[tuple[grading.Test, bool], None, None]:
    """Runs tests of one suite. Yields each that fails, and whether it timed out. Closing it stops the suite."""
    by_sentence = {test.sentence: test for test in tests}
    with tempfile.TemporaryDirectory(dir="/dev/shm" if os.access("/dev/shm", os.W_OK) else None) as scratch:
        environment = plain_environment(CAIRN_TEST_LIMIT=str(limit_ms), CAIRN_TEST_LIMIT_MAX=str(limit_ms),
                                        CAIRN_RESULT="", TMPDIR=scratch, ASAN_OPTIONS="symbolize=0",
                                        UBSAN_OPTIONS="symbolize=0", **{mutations.SELECTOR: mutant})
        with subprocess.Popen([tests[0].program, *(test.name for test in tests)], env=environment, text=True,
                              errors="replace", stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT) as suite:
            assert suite.stdout
            line = ""
            try:
                for line in suite.stdout:
                    if failed := re.match(r"FAIL [^:]*: (.*)", line):
                        yield by_sentence[failed[1]], "did not end" in suite.stdout.readline()
            except GeneratorExit:
                suite.terminate()
                suite.stdout.read()
                raise
            if not re.match(r"\d+ passed, \d+ failed", line):
                raise Trouble(f"{tests[0].program} ended without a result: {line}")


def screen_limit_ms() -> int:
    """For the first run of a test, whose failure decides nothing yet: 1 to 10 seconds, depending on the load."""
    return int(1000 * min(10, 1 + os.getloadavg()[0] / CORES))


def confirms(test: grading.Test, mutant: str) -> bool:
    """Whether the test passes without the mutant and then fails with it. The time limit follows from the first of
    these runs, so it grows with the load on the machine."""
    began = time.monotonic()
    if list(failures([test], "", CONTROL_LIMIT_MS)):
        raise Trouble(f"{test.place}: {test.name} fails without a mutation")
    limit_ms = max(HANG_MIN_MS, screen_limit_ms(), int(HANG_FACTOR * 1000 * (time.monotonic() - began)))
    return bool(list(failures([test], mutant, limit_ms)))


class Judge:
    """Runs the tests of one step, and learns which are slow."""

    def __init__(self, overlay: Overlay, tests: list[grading.Test]) -> None:
        self.overlay, self.tests = overlay, tests
        self.seconds = {test.suite: 0.0 for test in tests}
        self.slow: list[grading.Test] = []

    def killer(self, mutant: Mutation) -> grading.Test | None:
        """A test that catches the mutant. The suite named after its file runs first, then the fastest."""
        own = f"/test_{mutant.file[:-2]}"
        slow = list(self.slow)
        for suite in sorted(self.seconds, key=lambda suite: (not suite.endswith(own), self.seconds[suite])):
            tests = self.overlay.adopt([test for test in self.tests if test.suite == suite and test not in slow])
            began = time.monotonic()
            if tests and (test := self.screen(tests, mutant)):
                return test
            self.seconds[suite] = time.monotonic() - began
        return next((test for test in slow if confirms(test, mutant.name)), None)

    def screen(self, tests: list[grading.Test], mutant: Mutation) -> grading.Test | None:
        while tests:
            with closing(failures(tests, mutant.name, screen_limit_ms())) as failed:
                test, timed_out = next(failed, (None, False))
            if test is None or confirms(test, mutant.name):
                return test
            if timed_out:
                self.slow.append(test)
            tests = tests[tests.index(test) + 1:]
        return None


def tests_of_step(chapter: Chapter, step: str) -> list[grading.Test]:
    """In the order in which their suites run them."""
    return [test for suite in chapter.suites for test in grading.tests_in(chapter, suite, f"{BUILD}/tests/{suite}")
            if test.step == step]


def run_step(chapter: Chapter, step: str, candidates: list[Mutation], count: int) -> list[bool]:
    """Prints a line for each mutant, and returns for each whether it was caught."""
    tag = f"mutate/{chapter.name}/{step}"
    mutants = compilable(chapter, tag, candidates, count)
    if not mutants:
        raise Trouble(f"no mutant of {chapter.number_of(step)} compiles")
    judge = Judge(overlay_of(chapter, tag, mutants), tests_of_step(chapter, step))
    caught = []
    for mutant in sorted(mutants):
        test = judge.killer(mutant)
        detail = f"by: {test.sentence}" if test else mutant.describe(chapter.reference(mutant.file))
        print("caught  " if test else "SURVIVES", chapter.number_of(step), f"{mutant.name}  {detail}", flush=True)
        caught.append(test is not None)
    shutil.rmtree(f"{WORK}/{tag}")
    return caught


def candidates_of(chapter: Chapter, step: str, names: set[str]) -> list[Mutation]:
    """The mutations of the step's holes; with `names`, only those that one of them selects."""
    return [mutant for hole in chapter.holes if hole.step == step
            for mutant in mutations.of_function(chapter.reference(hole.file), hole.file, hole.function)
            if not names or names & mutant.selectors]


def main(given: dict[str, str]) -> int:
    names = set(given.get("NAME", "").replace(",", " ").split())
    count = given.get("MUTANTS", "all" if names else "5")
    if not re.fullmatch(r"all|[1-9][0-9]*", count):
        raise Trouble(f"MUTANTS={count}: expected a positive number of mutants per step, or all")
    if given.keys() & {"CH", "LESSON", "STEP"}:
        chapter, only = selection.chapter_and_steps(given)
        chapters = [chapter]
    else:
        chapters, only = [Chapter(name) for name in with_holes()], []
    plan = {(chapter, step): candidates_of(chapter, step, names)
            for chapter in chapters for step in only or chapter.steps}
    unknown = names - {name for found in plan.values() for mutant in found for name in mutant.selectors}
    if unknown:
        raise Trouble(f"NAME={min(unknown)}: no such mutant or hole in the selected steps")
    survivors = 0
    for chapter in chapters:
        steps = [step for step in chapter.steps if plan.get((chapter, step))]
        if not steps:
            continue
        build_reference(chapter)
        caught = []
        for step in steps:
            candidates = mutations.shuffled(plan[chapter, step], given.get("SEED", "1"))
            caught += run_step(chapter, step, candidates, len(candidates) if count == "all" else int(count))
        print(f"{chapter.name}: {sum(caught)} of {len(caught)} mutants caught", flush=True)
        survivors += caught.count(False)
    return 1 if survivors else 0
