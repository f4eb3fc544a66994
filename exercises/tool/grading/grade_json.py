"""`make grade JSON=1`: a chapter's grades as one JSON object. exercises/TEACHING.md describes the fields."""
import json
from typing import Any

from common import cfile
from common.chapter import Chapter, Trouble
from grading import grade, grading, overlay
from updating import learner


def result_of(test: grading.Test) -> dict[str, Any]:
    failure = None if test.passed else {"seed": test.seed, "message": "\n".join(test.input + test.what_happened())}
    return {"suite": test.suite, "name": test.name, "passed": test.passed, "failure": failure}


def summary_of(chapter: Chapter, step: str, tests: list[grading.Test]) -> dict[str, Any]:
    passed = [test.passed for test in tests if test.step == step]
    return {"lesson": chapter.number_of(step), "passed": all(passed),
            "tests_passed": sum(passed), "tests_total": len(passed)}


def main(chapter: Chapter, only: list[str], given: dict[str, str]) -> int:
    """Prints the grades and returns the exit status. The learner's progress marks are not written."""
    if given.get("STACK") or given.get("TRACE"):
        raise Trouble("JSON=1 cannot be combined with STACK or TRACE")
    seeds = grade.seeds_of(given)
    tests: list[grading.Test] = []
    error = None
    try:
        tests = grade.linked(chapter, given.get("TEST"), only, seeds=seeds)
    except (Trouble, cfile.NotFound) as trouble:
        error = str(trouble)
    steps = chapter.in_order(test.step for test in tests)
    for step in steps:  # separately, so that tests which hang in one step do not cancel those of the next
        grading.run_all([test for test in tests if test.step == step])
    green = set(steps) - {test.step for test in tests if not test.passed}
    excused = set() if only or given.get("TEST") else learner.excused_steps(chapter, green)
    steps = [step for step in steps if step not in excused]
    tests = [test for test in tests if test.step in steps]
    passed = bool(tests) and all(test.passed for test in tests)
    print(json.dumps({"chapter": chapter.name, "seeds": seeds, "passed": passed, "error": error,
                      "warnings": overlay.WARNINGS + grade.substitutions(chapter, steps),
                      "lessons": [summary_of(chapter, step, tests) for step in steps],
                      "tests": [{"lesson": chapter.number_of(test.step), **result_of(test)} for test in tests]},
                     indent=2))
    return 0 if passed else 1
