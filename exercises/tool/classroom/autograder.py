"""Grades one submission, and writes Gradescope's results.json. assignment.py packs it, with the settings.

    autograder.py ASSIGNMENT.json SUBMISSION RESULTS.json
"""
from __future__ import annotations

import contextlib
import json
import os
import signal
import subprocess
import sys
import time
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from classroom.submission import copy_sources
from common.chapter import Chapter, Trouble
from project.project_build import WORK

Json = dict[str, Any]
EXERCISES = WORK / "submission"  # stands in for exercises/
SOURCES = EXERCISES / "project" / "src"
SHARE_BY_TARGETS_MET = (0, 0.6, 0.8, 1)
TIME_LIMIT_S = 2200  # for everything; Gradescope allows at most 40 minutes
# Gradescope's 768 MB must also hold Python, and the files in /dev/shm. The container may show all of its host's cores.
LIMITS = {"CAIRN_MEMORY_LIMIT_MB": "450", "CAIRN_FILES_LIMIT_MB": "256", "CAIRN_CORES_MAX": "1"}
OUTPUT_MAX = 20000  # characters for one test


def stop(process: subprocess.Popen[str]) -> None:
    """SIGINT comes first, so that the tests remove their files."""
    os.killpg(process.pid, signal.SIGINT)
    with contextlib.suppress(subprocess.TimeoutExpired):
        process.communicate(timeout=3)
    with contextlib.suppress(ProcessLookupError, PermissionError):
        os.killpg(process.pid, signal.SIGKILL)


def run_grader(module: str, *arguments: str, seconds: float) -> Json:
    """Returns the report, which has at least `error`. `module` is one of the tool, or "" for its main program."""
    tool = Path(__file__).parents[1]
    program = [str(tool / "run.py"), module] if module else [str(tool)]
    command = [sys.executable, "-B", *program, *arguments, "JSON=1"]
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, errors="replace",
                          env={**os.environ, **LIMITS, "CAIRN_EXERCISES": str(EXERCISES)},
                          start_new_session=True) as process:
        try:
            output, errors = process.communicate(timeout=seconds)
        except subprocess.TimeoutExpired:
            return {"error": f"This did not finish within {seconds:.0f} seconds.", "timed_out": True}
        finally:
            if process.returncode is None:
                stop(process)
    try:
        return json.loads(output)
    except ValueError:
        return {"error": errors[-OUTPUT_MAX:].strip() or f"The grader ended with status {process.returncode}."}


def entry(name: str, points: float, share: float, output: str) -> Json:
    return {"name": name, "score": round(points * share, 2), "max_score": points, "output": output[:OUTPUT_MAX]}


def divide(points: int, weights: list[int]) -> list[float]:
    """In hundredths that add up exactly."""
    ends = [100 * points * sum(weights[:count]) // sum(weights) for count in range(len(weights) + 1)]
    return [(end - start) / 100 for start, end in zip(ends, ends[1:])]


def describe_test(test: Json, command: str) -> str:
    lines = [f"{'ok' if test['passed'] else 'FAIL'} {test['name']}: {test['requirement']}"]
    if failure := test["failure"]:
        lines += [f"again: {command} TEST={test['name']} SEED={failure['seed']}", "", failure["message"], "",
                  *failure["history"], *failure["evidence"]]
    return "\n".join(lines)


@dataclass
class Grading:
    """Grades what is in EXERCISES. Each part gets an equal share of the time that is left."""
    points: int
    seeds: str  # as in SEED=
    parts_left: int
    deadline: float

    def next_seconds(self) -> float:
        self.parts_left -= 1
        return (self.deadline - time.monotonic()) / (self.parts_left + 1)

    def run_stage(self, stage: str, seconds: float, *arguments: str) -> Json:
        return run_grader("project.project", "project", f"STAGE={stage}", f"SRC={SOURCES}", f"SEED={self.seeds}",
                          *arguments, seconds=seconds)

    def stage(self, stage: str, weights: dict[str, int]) -> list[Json]:
        """If the stage takes too long, each test runs alone, so that a slow one costs only its own points."""
        seconds = self.next_seconds() / 2
        whole = self.run_stage(stage, seconds)
        if whole["error"] and not whole.get("timed_out"):
            return [entry(f"Stage {stage}", self.points, 0, whole["error"])]
        entries = []
        for name, points in zip(weights, divide(self.points, list(weights.values()))):
            report = self.run_stage(stage, seconds / len(weights), f"TEST={name}") if whole["error"] else whole
            test = next((test for test in report.get("tests", []) if test["name"] == name), None)
            entries.append(entry(f"Stage {stage}: {name}", points, bool(test and test["passed"]),
                                 describe_test(test, f"make project STAGE={stage}") if test else report["error"]))
        return entries

    def challenge(self, name: str) -> Json:
        """The entry has `leaderboard` if its figure counts."""
        report = run_grader("project.challenge", f"NAME={name}", f"SRC={SOURCES}", f"SEED={self.seeds}",
                            seconds=self.next_seconds())
        command = f"make challenge NAME={name}"
        failures = [describe_test(test, command) for test in report.get("tests", []) if not test["passed"]]
        if report["error"] or failures:
            return entry(f"Challenge: {name}", self.points, 0, report["error"] or "\n\n".join(failures))
        figure, unit, met = report["figure"], report["unit"], report["targets_met"]
        output = (f"{figure:g} {unit} meets {met} of the targets {report['targets']}.\n"
                  f"again: {command} SEED={self.seeds}")
        return {**entry(f"Challenge: {name}", self.points, SHARE_BY_TARGETS_MET[met], output),
                "leaderboard": {"name": f"{name} ({unit})", "value": figure, "order": "asc"}}

    def lessons(self, chapter: Chapter, lessons: list[str]) -> list[Json]:
        """A lesson counts only if all its tests pass, since an empty function may pass some."""
        entries = []
        for lesson, points in zip(lessons, divide(self.points, [1] * len(lessons))):
            options = [chapter.option(lesson), f"SEED={self.seeds}"]
            report = run_grader("", "grade", *options, seconds=self.next_seconds())
            tests = report.get("tests", [])
            failures = [f"FAIL {test['name']}\n{test['failure']['message']}" for test in tests if not test["passed"]]
            verdict = report["error"] or f"{len(tests) - len(failures)} of {len(tests)} tests passed."
            verdict += "".join(f"\nwarning: {warning}" for warning in report.get("warnings", []))
            entries.append(entry(f"Lesson {chapter.number_of(lesson)}", points, bool(report.get("passed")),
                                 "\n\n".join([f"{verdict}\nagain: make grade {' '.join(options)}", *failures])))
        return entries


def start_grading(assignment: Json) -> Grading:
    parts = len(assignment["stages"]) + len(assignment["challenges"]) + sum(map(len, assignment["chapters"].values()))
    return Grading(assignment["points"], ",".join(map(str, assignment["seeds"])), parts,
                   time.monotonic() + assignment["seconds"])


def grade(assignment: Json, upload: Path) -> Json:
    grading, tests, notes = start_grading(assignment), [], []
    try:
        if assignment["stages"] or assignment["challenges"]:
            notes.append(copy_sources(upload, SOURCES))
    except Trouble as trouble:
        parts = len(assignment["stages"]) + len(assignment["challenges"])
        tests.append(entry("Project", parts * grading.points, 0, str(trouble)))
    else:
        for stage, weights in assignment["stages"].items():
            tests += grading.stage(stage, weights)
        tests += map(grading.challenge, assignment["challenges"])
    for name, lessons in assignment["chapters"].items():
        chapter = Chapter(name)
        try:
            notes.append(copy_sources(upload, EXERCISES / name / "src", chapter))
            tests += grading.lessons(chapter, lessons)
        except Trouble as trouble:
            tests.append(entry(f"Chapter {chapter.number}", grading.points, 0, str(trouble)))
    leaderboard = [test.pop("leaderboard") for test in tests if "leaderboard" in test]
    return {"score": round(sum(test["score"] for test in tests), 2), "tests": tests, "leaderboard": leaderboard,
            "output": "\n".join(filter(None, notes))}


def main(assignment: Path, upload: Path, results: Path) -> None:
    results.parent.mkdir(exist_ok=True)
    results.write_text(json.dumps(grade(json.loads(assignment.read_text()), upload), indent=1) + "\n")


if __name__ == "__main__":
    main(*map(Path, sys.argv[1:]))
