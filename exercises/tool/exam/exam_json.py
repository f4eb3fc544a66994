"""`make exam JSON=1`: the examination's results as one JSON object. exercises/TEACHING.md describes the fields."""
from __future__ import annotations

import json
import os
from typing import Any

from common.chapter import Trouble
from exam import exam, paper
from grading import grade_json, grading, overlay


def histories_of(name: str, parts: list[paper.Part], again: str) -> dict[str, Any]:
    sitting = exam.Sitting(name, exam.sources_of(parts))
    return {"passed": sitting.passed, "message": None if sitting.passed else "\n".join(sitting.tell_failure(again))}


def test_result(test: grading.Test) -> dict[str, Any]:
    if test.hung and not test.skipped:
        test.run_patiently()
    return grade_json.result_of(test)


def result_of(part: paper.Part) -> dict[str, Any]:
    """Unlike `make exam`, it runs every test, also after a failure."""
    result: dict[str, Any] = {"part": part.number, "title": part.title, "passed": False, "written_passed": False,
                              "written": [], "unwritten": [], "error": None, "histories": None, "tests": []}
    try:
        if missing := [file.name for file in part.files if not os.path.exists(exam.path_of(file))]:
            raise Trouble(f"{exam.DESK.learner} lacks {', '.join(missing)}")
        result.update(written=exam.written(part), unwritten=exam.unwritten(part))
        if not exam.can_examine(part):
            return result
        overlay.build([exam.EXAMINER, *(f"tests/{suite}" for suite in part.suites)])
        result["histories"] = histories_of(f"part-{part.number}", [part], f"make exam PART={part.number}")
        tests = grading.run_all([test for suite in exam.suites_on(part, exam.sources_of([part])) for test in suite])
    except Trouble as trouble:
        return {**result, "error": str(trouble)}
    result["tests"] = [test_result(test) for test in tests]
    is_right = result["histories"]["passed"] and all(test.passed for test in tests)
    return {**result, "written_passed": is_right, "passed": is_right and not result["unwritten"]}


def main(parts: list[paper.Part], is_whole: bool) -> int:
    """Prints the results and returns the exit status. It creates no file of the candidate's, and records nothing."""
    results = [result_of(part) for part in parts]
    passed, together = all(result["passed"] for result in results), None
    if passed and is_whole:
        try:
            together = histories_of("yours", parts, "make exam")
        except Trouble as trouble:
            together = {"passed": False, "message": str(trouble)}
        passed = together["passed"]
    report = {"passed": passed, "warnings": overlay.WARNINGS, "parts": results, "together": together}
    print(json.dumps(report, indent=2))
    return 0 if passed else 1
