"""`make own-test`: the cmocka program that a learner writes in lesson 03.0.

It is linked with the learner's module, then with the reference, and then with two of the lesson's mutants. The tests
are good if they pass on the reference and fail on each mutant. They are no part of the lesson's grade.
"""
from __future__ import annotations

import os
import re
import signal
import sys
import tempfile
from pathlib import Path

from common.chapter import BUILD, LEARNERS, ROOT, WORK, Chapter, Trouble, read, write
from grading.overlay import CHECKED_LINK, Overlay, build, plain_environment, remembered, run, shortened, tell_editors
from mutation.mutants import Patch
from project.project_limits import FILE_LIMIT_MB, MEMORY_LIMIT_MB, OUT_OF_MEMORY, run_limited
from project.project_trace import read_end

MODULE = "plain_counter.c"
SUITE = "tests/03-rpc/test_plain_counter"
BUGS = ("106-plain-duplicate-gets-the-current-total", "107-plain-stale-request-applied")
LIMIT_S = 60
OUTPUT_BYTES_SHOWN = 200_000  # from the end
EXCESSES = {None: f"did not end within {LIMIT_S} seconds",
            -signal.SIGXCPU: f"did not end within {LIMIT_S} seconds",
            -signal.SIGXFSZ: f"printed or wrote more than {FILE_LIMIT_MB} MB",
            OUT_OF_MEMORY: f"used more than {MEMORY_LIMIT_MB} MB of memory"}


def last_test(output: Path) -> str:
    """The name of the last test that cmocka has started."""
    name = "the program"
    with output.open("rb") as file:
        while block := file.read(1 << 20) + file.readline(1 << 10):
            for found in re.findall(rb"\[ RUN +\] (\w+)", block):
                name = found.decode()
    return name


def run_tests(program: str) -> tuple[bool, str]:
    """Runs it in an empty directory. Returns whether it passed, and its output."""
    with tempfile.TemporaryDirectory() as folder, tempfile.NamedTemporaryFile("w") as sink:
        status = run_limited([program], plain_environment(), sink, LIMIT_S, LIMIT_S, folder)
        if status in EXCESSES:
            raise Trouble(f"{last_test(Path(sink.name))} {EXCESSES[status]}. Look for an endless loop in {program}")
        return status == 0, read_end(Path(sink.name), OUTPUT_BYTES_SHOWN)


def passes(chapter: Chapter, test: str, tag: str, sources: dict[str, str], shows_output: bool = False) -> bool:
    """Links the test with these files in place of the reference's, and runs it."""
    overlay = Overlay(f"own-test/{tag}", {chapter.name: sources})
    layers = [word for word in remembered(f"lists/{SUITE}") if not word.startswith(f"{BUILD}/obj/tests/")]
    objects = [overlay.compile_one(os.path.dirname(SUITE), test, True), *overlay.objects_of(layers)]
    program = os.path.abspath(f"{overlay.folder}/test_counter")
    os.makedirs(overlay.folder, exist_ok=True)
    link = [*remembered("lists/link"), *(CHECKED_LINK if overlay.checked else [])]
    linked = run([*link, "-o", program, *objects, "-lm"])
    if linked.returncode != 0:
        raise Trouble(f"{test} does not link:\n{shortened(linked.stdout)}")
    passed, output = run_tests(program)
    if shows_output:
        print(overlay.warnings() + output, end="")
    return passed


def main() -> int:
    os.chdir(ROOT)
    chapter = Chapter("03")
    test, own = f"{LEARNERS}/{chapter.name}/test/test_counter.c", f"{chapter.learner}/{MODULE}"
    if not os.path.exists(test):
        write(test, read(f"{chapter.exercise}/own-test/starter.c"))
        tell_editors()
        print(f"Created {test}. Add your tests there.")
    build([SUITE])
    is_written = os.path.exists(own) and 'TODO("' not in read(own)
    print(f"Your tests on {'your' if is_written else 'the reference solution of'} {MODULE}:")
    passed = passes(chapter, test, "own", {MODULE: own} if is_written else {}, shows_output=True)
    if not passed:
        in_module = is_written and passes(chapter, test, "reference", {})
        raise Trouble("Your tests pass on the reference solution, so they have found a bug in yours." if in_module else
                      "A test fails on the reference solution, so check what it expects.")
    if is_written and not passes(chapter, test, "reference", {}):
        raise Trouble("A test fails on the reference solution, so it expects more than the lesson promises.")
    print("Your tests on versions with a bug:")
    missed = 0
    for name in BUGS:
        bug = Patch(chapter, f"tests/{chapter.name}/mutants/{name}.patch")
        is_missed = passes(chapter, test, name, bug.apply(f"{WORK}/own-test/{name}/src"))
        print(f"  {'MISSED' if is_missed else 'caught'}  {bug.title}")
        missed += is_missed
    return 1 if missed else 0


if __name__ == "__main__":
    try:
        sys.exit(main())
    except (Trouble, OSError) as trouble:
        sys.stdout.flush()
        sys.exit(str(trouble))
    except KeyboardInterrupt:
        sys.exit(130)
