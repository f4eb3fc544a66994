"""Grades one submission, and writes Gradescope's results.json. handout.py packs it, with the assignment's settings.

    autograder.py ASSIGNMENT.json SUBMISSION RESULTS.json
"""
from __future__ import annotations

import json
import os
import shutil
import signal
import subprocess
import sys
from pathlib import Path
from typing import Any

from project_build import PROJECT, WORK

Json = dict[str, Any]
SOURCES = WORK / "submission"
SHARE_BY_TARGETS_MET = (0, 0.6, 0.8, 1)
TIME_LIMIT_S = 540  # for one stage or challenge
OUTPUT_MAX = 20000  # characters for one test


def copy_sources(submission: Path) -> None:
    """A student may submit the files, their folder, or the whole handout. Archives from macOS add hidden files."""
    folder = next((path for path in submission.rglob(f"{PROJECT}/src") if "__MACOSX" not in path.parts), submission)
    shutil.rmtree(SOURCES, ignore_errors=True)
    for path in folder.rglob("[!.]*"):
        if path.is_file() and not path.is_symlink():
            copy = SOURCES / path.relative_to(folder)
            copy.parent.mkdir(parents=True, exist_ok=True)
            shutil.copyfile(path, copy)


def run_grader(script: str, *arguments: str) -> Json:
    command = [sys.executable, "-B", str(Path(__file__).with_name(script)), *arguments, f"SRC={SOURCES}", "JSON=1"]
    with subprocess.Popen(command, stdout=subprocess.PIPE, start_new_session=True) as process:
        try:
            return json.loads(process.communicate(timeout=TIME_LIMIT_S)[0])
        except subprocess.TimeoutExpired:
            os.killpg(process.pid, signal.SIGKILL)
            return {"error": f"The tests did not finish within {TIME_LIMIT_S} seconds."}


def entry(name: str, points: float, share: float, output: str) -> Json:
    return {"name": name, "score": round(points * share, 2), "max_score": points, "output": output[:OUTPUT_MAX]}


def describe_test(test: Json, command: str) -> str:
    lines = [f"{'ok' if test['passed'] else 'FAIL'} {test['name']}: {test['requirement']}"]
    if failure := test["failure"]:
        lines += [f"again: {command} TEST={test['name']} SEED={failure['seed']}", "", failure["message"], "",
                  *failure["history"], *failure["evidence"]]
    return "\n".join(lines)


def stage_entries(stage: int, report: Json, points: int) -> list[Json]:
    """The tests share the points equally, in hundredths that add up exactly."""
    if report["error"]:
        return [entry(f"Stage {stage}", points, 0, report["error"])]
    hundredths, extra = divmod(points * 100, len(report["tests"]))
    return [entry(f"Stage {stage}: {test['name']}", (hundredths + (at < extra)) / 100, test["passed"],
                  describe_test(test, f"make project STAGE={stage}")) for at, test in enumerate(report["tests"])]


def failures_of(report: Json) -> list[str]:
    if report["error"]:
        return [report["error"]]
    return [describe_test(test, f"make challenge NAME={report['challenge']}")
            for test in report["tests"] if not test["passed"]]


def grade(assignment: Json) -> Json:
    points, seeds = assignment["points"], "SEED=" + ",".join(map(str, assignment["seeds"]))
    tests: list[Json] = []
    leaderboard = []
    for stage in assignment["stages"]:
        tests += stage_entries(stage, run_grader("project.py", "project", f"STAGE={stage}", seeds), points)
    for name in assignment["challenges"]:
        report = run_grader("challenge.py", f"NAME={name}", seeds)
        if failures := failures_of(report):
            tests.append(entry(f"Challenge: {name}", points, 0, "\n\n".join(failures)))
            continue
        figure, unit, met = report["figure"], report["unit"], report["targets_met"]
        tests.append(entry(f"Challenge: {name}", points, SHARE_BY_TARGETS_MET[met],
                           f"{figure:g} {unit} meets {met} of the targets {report['targets']}."))
        leaderboard.append({"name": f"{name} ({unit})", "value": figure, "order": "asc"})
    return {"score": round(sum(test["score"] for test in tests), 2), "tests": tests, "leaderboard": leaderboard}


def main(assignment: Path, submission: Path, results: Path) -> None:
    copy_sources(submission)
    results.parent.mkdir(exist_ok=True)
    results.write_text(json.dumps(grade(json.loads(assignment.read_text())), indent=1) + "\n")


if __name__ == "__main__":
    main(*map(Path, sys.argv[1:]))
