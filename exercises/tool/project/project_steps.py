"""The steps of the project's stages, as the stage pages list them, and a learner's progress through them."""
from __future__ import annotations

import hashlib
import json
import re
from pathlib import Path
from typing import Any, NamedTuple, Optional

from common.chapter import LEARNERS, Trouble, read, write
from project.project_build import REQUIRED_STAGES, STAGES, page_of, walkthrough_pages

SOURCES = Path(LEARNERS) / "project" / "src"
MARKS = SOURCES / ".cairn" / "marks.json"
STUB_MARK = "/* TODO: write "

Verdicts = dict[str, Optional[bool]]  # for each test of a stage, whether it has passed; None: it has not been run


class Step(NamedTuple):
    stage: int
    number: int
    title: str
    tests: list[str]
    is_checkpoint: bool  # its tests read logs and reports, and are no part of the stage's grade
    hints: list[str]

    @property
    def name(self) -> str:
        return f"step {self.stage}.{self.number}"


def steps_of(stage: int) -> list[Step]:
    steps = []
    for number, title, body in re.findall(r"^## Step \d\.(\d): ([^\n]+)\n(.*?)(?=^## |\Z)", page_of(stage).read_text(),
                                          re.M | re.S):
        goal = re.search(r"^\*\*(Tests?|Checkpoint):\*\* (.+?)\n\n", body, re.M | re.S)
        names = re.findall(r"`([^`]+)`", goal[2]) if goal else []
        if not goal or not names:
            raise Trouble(f"{page_of(stage)}: step {number} names neither its tests nor a checkpoint")
        hints = re.findall(r"<summary>Hint \d</summary>\n\n(.*?)\s*</details>", body, re.S)
        steps.append(Step(stage, int(number), title, names, goal[1] == "Checkpoint", hints))
    return steps


def checkpoint_tests(stage: int) -> list[str]:
    return [test for step in steps_of(stage) if step.is_checkpoint for test in step.tests]


def tests_of(step: Step, stage_tests: list[str]) -> list[str]:
    """A test that no step names belongs to the last step."""
    steps = steps_of(step.stage)
    named = {test for each in steps for test in each.tests}
    return [test for test in stage_tests if test in step.tests or step == steps[-1] and test not in named]


def step_of_test(stage: int, test: str) -> Step:
    return next(step for step in steps_of(stage) if tests_of(step, [test]))


def steps_done(stage: int, verdicts: Verdicts) -> list[int]:
    """A checkpoint also counts as done once a later step has passed, whose program need not log the same words."""
    steps = steps_of(stage)
    passed = [step.number for step in steps
              if all(verdicts.get(test) for test in [*step.tests, *tests_of(step, list(verdicts))])]
    return [step.number for step in steps
            if step.number in passed or step.is_checkpoint and step.number < max(passed, default=0)]


def has_passed(step: Step) -> bool:
    """When the learner's folder was last graded."""
    verdicts = load_marks().get("stages", {}).get(str(step.stage), {}).get("tests", {})
    return step.number in steps_done(step.stage, verdicts)


def steps_left(stage: int, verdicts: Verdicts) -> list[Step]:
    """Leaves out a step that was never graded if a later one has passed, as after `make project-take`."""
    done = steps_done(stage, verdicts)
    return [step for step in steps_of(stage) if step.number > max(done, default=0)
            or step.number not in done and any(verdicts.get(test) is False for test in tests_of(step, list(verdicts)))]


def describe_pages(step: Step) -> str:
    """The handout has no walkthrough."""
    walkthrough = walkthrough_pages(step.stage)[step.number - 1:step.number]
    return (f"\n      read {page_of(step.stage)}; for a hint: make hint STAGE={step.stage} STEP={step.number}" +
            "".join(f"\n      or follow {page}: make start STAGE={step.stage} STEP={step.number}"
                    for page in walkthrough))


def describe_next(stage: int, verdicts: Verdicts, after: int | None = None) -> str:
    """Names the first open step above `after`. A design of one's own may skip the checkpoints, so without `after` it
    also names the step that follows them."""
    left = [step for step in steps_left(stage, verdicts) if step.number > (after or 0)]
    if not left:
        if stage + 1 not in STAGES:
            return "That was the last step."
        if stage == REQUIRED_STAGES[-1]:
            optional = [describe_next(later, {}) for later in STAGES if later > stage]
            return "\n".join(optional).replace("\nNext:", "\nor:  ") + "\n      Both are optional, in either order."
        note = "" if stage + 1 in REQUIRED_STAGES else "\n      This stage is optional."
        return describe_next(stage + 1, {}) + note
    step, graded = left[0], next((each for each in left if not each.is_checkpoint), None)
    advice = f"Next: {step.name}: {step.title}{' (checkpoint)' if step.is_checkpoint else ''}{describe_pages(step)}"
    if after is None and graded and graded != step:
        advice += f"\n      A design of your own may skip the checkpoints. Its tests begin with {graded.name}."
    return advice


def describe_repair(stage: int, test: str, at_fault: tuple[int, int] | None, verdicts: Verdicts) -> str | None:
    """What to do after `test` has failed. None if its step seems unwritten: no test passes from that step on."""
    if at_fault:
        step = steps_of(at_fault[0])[at_fault[1] - 1]
        return f"Next: {step.name}: {step.title}" + describe_pages(step)
    steps = steps_of(stage)
    first = step_of_test(stage, test).number
    if not any(verdicts[name] for step in steps[first - 1:] for name in tests_of(step, list(verdicts))):
        return None
    return f"Next: make `{test}` pass. It belongs to step {stage}.{first}, but the mistake may be in any step so far."


def load_marks() -> dict[str, Any]:
    try:
        return json.loads(MARKS.read_text())
    except (OSError, ValueError):
        return {}


def save_marks(marks: dict[str, Any]) -> None:
    write(str(MARKS), json.dumps(marks, indent=1, sort_keys=True) + "\n")


def fingerprint() -> str:
    files = [(str(path.relative_to(SOURCES)), path.read_bytes()) for path in sorted(SOURCES.rglob("[!.]*.[ch]"))]
    return hashlib.sha256(repr(files).encode()).hexdigest()


def record(stage: int, stage_tests: list[str], verdicts: Verdicts) -> Verdicts:
    """Adds the verdicts of a run on the learner's folder to the earlier ones, and returns them all."""
    marks = load_marks()
    earlier = marks.setdefault("stages", {}).get(str(stage), {}).get("tests", {})
    merged = {test: verdicts.get(test, earlier.get(test)) for test in stage_tests}
    marks["stages"][str(stage)] = {"tests": merged, "files": fingerprint()}
    save_marks(marks)
    return merged


def describe_stubs(folder: Path) -> list[str]:
    """A line for each function that still has the comment which `make start` has put in it."""
    return [f"Not written yet: {path}:{number}: {line.partition(STUB_MARK)[2].partition(' ')[0]}"
            for path in sorted(folder.glob("[!.]*.c")) if path.is_file()
            for number, line in enumerate(read(path).split("\n"), 1) if STUB_MARK in line]


def hint(step: Step) -> None:
    marks, key = load_marks(), f"{step.stage}.{step.number}"
    shown = marks.setdefault("hints", {}).get(key, 0)
    number = marks["hints"][key] = min(shown + 1, len(step.hints))
    print(f"{step.name.capitalize()}, hint {number} of {len(step.hints)}:\n\n{step.hints[number - 1]}")
    if shown >= len(step.hints) and walkthrough_pages(step.stage):
        print(f"\nThat was the last one. The walkthrough explains the step, and this takes its code: "
              f"make project-take STAGE={step.stage} STEP={step.number}")
    save_marks(marks)
