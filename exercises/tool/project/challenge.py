"""`make challenge`, and `make hint` with NAME=. See exercises/project/challenges/README.md."""
from __future__ import annotations

import contextlib
import io
import json
import re
import shlex
import subprocess
import sys
import textwrap
from dataclasses import asdict
from pathlib import Path
from typing import Any

from common.chapter import Trouble
from project.challenge_files import BASE_STAGE, FOLDER, Challenge, all_challenges, find_challenge, solved, write_sources
from project.challenge_score import Score, describe_targets, render, show
from project.project_build import WORK, build_program, build_support, page_of
from project.project_grade import Scenario, list_scenarios, run_scenario, seeds_of
from project.project_options import Options, number, run_command, source_argument
from project.project_report import explain, print_failure
from project.project_steps import SOURCES, fingerprint, load_marks, save_marks

Result = dict[str, Any]  # of one test


def scenarios_of(program: Path, challenge: Challenge) -> list[Scenario]:
    rows = (line.split("\t") for line in subprocess.check_output([program, "challenges"], text=True).splitlines())
    return [Scenario(challenge.stage, name, int(nodes), int(seeds), text) for owner, name, nodes, seeds, text in rows
            if owner == challenge.name]


def build(challenge: Challenge, options: Options) -> Path:
    source, copy = options.get("SRC", str(SOURCES)), WORK / f"challenge-{challenge.name}"
    if "MISTAKE" in options:
        folder = write_sources(copy, solved([challenge.name]), challenge.find_mistake(options["MISTAKE"]))
        with contextlib.redirect_stderr(io.StringIO()):  # an edit may leave a variable unused
            return build_program(folder, "grader")
    if source in ("reference", "solution"):
        solutions = [challenge.name] if source == "solution" else []
        return build_program(write_sources(copy, solved(solutions)), "grader")
    return build_program(Path(source).expanduser(), "grader")


class Grading:
    """Runs tests on one program, prints their verdicts, and explains the first failure."""

    def __init__(self, challenge: Challenge, options: Options) -> None:
        self.challenge, self.options = challenge, options
        self.first_seeds = [number("SEED", word, 0, 10**18) for word in re.split(r"[ ,]+", options.get("SEED", "1"))]
        self.rounds = ([number("ROUNDS", word, 0, 1000) for word in options["ROUNDS"].split(",")]
                       if "ROUNDS" in options else None)
        self.results: list[Result] = []
        self.score = Score()
        self.program = build(challenge, options)
        self.own = scenarios_of(self.program, challenge)

    def say(self, text: str) -> None:
        if self.options.get("JSON") != "1":
            print(text, flush=True)

    def all_passed(self) -> bool:
        return all(result["passed"] for result in self.results)

    def run_test(self, scenario: Scenario, is_quiet: bool = False) -> None:
        is_own, is_first = scenario in self.own, self.all_passed()
        seeds = seeds_of(scenario, self.first_seeds) if self.rounds is None else self.first_seeds
        failure = None
        for seed in seeds:
            if failure := run_scenario(self.program, scenario, [seed], self.rounds):
                break
            if is_own:
                self.score.add_trace(self.program.with_name(f"{scenario.name}.trace"))
        if failure and is_first:
            failure = explain(self.program, scenario, failure)
        if failure or not is_quiet:
            self.say(f"{'FAIL' if failure else 'ok  '} {scenario.name:20} {scenario.requirement}")
        if failure and is_first and self.options.get("JSON") != "1":
            print_failure(self.program, scenario, failure, self.options, self.command(),
                          self.challenge.page if is_own else page_of(scenario.stage))
        self.results.append({"stage": None if is_own else scenario.stage, "name": scenario.name,
                             "requirement": scenario.requirement, "seeds": seeds, "passed": not failure,
                             "failure": asdict(failure) if failure else None})

    def command(self) -> str:
        stage = f" STAGE={shlex.quote(self.options['STAGE'])}" if "STAGE" in self.options else ""
        return f"make challenge NAME={self.challenge.name}{stage}"

    def broken_stages(self) -> list[int]:
        return sorted({result["stage"] for result in self.results if result["stage"] and not result["passed"]})

    def run(self) -> None:
        last = number("STAGE", self.options.get("STAGE", str(self.challenge.stage)), self.challenge.stage, BASE_STAGE)
        by_name = {scenario.name: scenario for scenario in list_scenarios(self.program)}
        earlier = [scenario for scenario in by_name.values() if scenario.stage <= last]
        later = [by_name[name] for name in self.challenge.later_tests if by_name[name].stage > last]
        if "TEST" in self.options:
            selected = [each for each in self.own + later + earlier if each.name == self.options["TEST"]]
            if not selected:
                raise Trouble(f"TEST= must be one of: {', '.join(each.name for each in self.own + later)}, "
                              f"or a test of stages 1 to {last}.")
            self.run_test(selected[0])
            return
        for scenario in self.own:
            self.run_test(scenario)
        for scenario in later:
            if not run_scenario(self.program, by_name[self.challenge.later_tests[scenario.name]], [1]):
                self.run_test(scenario)
        for stage in range(last, 0, -1):
            for scenario in (each for each in earlier if each.stage == stage):
                self.run_test(scenario, is_quiet=True)
            self.say(f"Stage {stage} {'DOES NOT PASS' if stage in self.broken_stages() else 'still passes'}.")


def record(challenge: Challenge, figure: float) -> float | None:
    """Keeps the best figure for `make progress`. Returns the best one before this run."""
    marks = load_marks()
    best = marks.setdefault("challenges", {}).get(challenge.name, {}).get("figure")
    if best is None or figure <= best:
        marks["challenges"][challenge.name] = {"figure": figure, "files": fingerprint()}
        save_marks(marks)
    return best


def describe_outcome(grading: Grading, figure: float | None) -> str:
    challenge = grading.challenge
    if not grading.all_passed():
        failed = ", ".join(result["name"] for result in grading.results if not result["passed"])
        consequence = "" if figure is None else ", so the figure does not count"
        return f"NOT PASSED: {failed} failed{consequence}.\nCommon mistakes: {challenge.folder}/mistakes.md"
    if "TEST" in grading.options or figure is None:
        return "This test passed. A figure counts only in a run of all tests."
    met = challenge.targets_met(figure)
    lines = [f"{'Passed' if met else 'NOT PASSED: correct, but'} with {describe_targets(challenge, figure)}."]
    if met < len(challenge.targets):
        lines.append(f"Next: {show(challenge.targets[met])} {challenge.unit}. "
                     f"For a hint: make hint NAME={challenge.name}")
    return "\n".join(lines)


def grade(challenge: Challenge, options: Options) -> int:
    if "ROUNDS" in options and "TEST" not in options:
        raise Trouble("ROUNDS= replays a part of one test, so it needs TEST=.")
    if "MISTAKE" in options:
        if "SRC" in options:
            raise Trouble("MISTAKE= changes a copy of our solution, so it takes no SRC=.")
        mistake = challenge.find_mistake(options["MISTAKE"])
        options.setdefault("TEST", mistake.test)
        if options.get("JSON") != "1":
            print(textwrap.fill(f"{mistake.title}. {mistake.cause}", 110), end="\n\n")
    build_support()
    grading = Grading(challenge, options)
    grading.run()
    summary, is_whole = grading.score.summary(), "TEST" not in options
    figure = summary["figure"] if summary else None
    met = challenge.targets_met(figure) if figure is not None and grading.all_passed() and is_whole else 0
    passed = met > 0 if is_whole else grading.all_passed()
    if summary:
        owner = {"reference": "this run", "solution": "our solution"}.get(options.get("SRC", ""), "yours")
        grading.say(render(challenge, summary, owner, grading.all_passed()))
        grading.say(f"To see where a typical request's time goes: make film NAME={challenge.name}"
                    f"{source_argument(options)}\n")
    grading.say(describe_outcome(grading, figure))
    # Other seeds give other figures, so only the default ones compete.
    if figure is not None and grading.all_passed() and not {"SRC", "TEST", "SEED"} & set(options):
        best = record(challenge, figure)
        if best is not None and best != figure:
            grading.say(f"{'A new best; it was' if figure < best else 'Your best is'} {show(best)}.")
    if options.get("JSON") == "1":
        print(json.dumps({"challenge": challenge.name, "passed": passed, "error": None, "unit": challenge.unit,
                          "figure": figure, "costs": summary["costs"] if summary else None,
                          "reference": challenge.measured.get("reference"), "targets": challenge.targets,
                          "targets_met": met, "broken_stages": grading.broken_stages(), "tests": grading.results},
                         indent=2))
    return 0 if passed else 1


def list_challenges(options: Options) -> int:
    bests = {name: mark["figure"] for name, mark in load_marks().get("challenges", {}).items()}
    if options.get("JSON") == "1":
        print(json.dumps([{**asdict(each), "best": bests.get(each.name)} for each in all_challenges()], indent=2))
        return 0
    width = max(len(each.name) for each in all_challenges()) + 2
    print(f"{'NAME':<{width}}{'stage':<7}{'chapter':<9}goal")
    for each in all_challenges():
        chapters = ", ".join(chapter[:2] for chapter in each.chapters)
        best = f" ({describe_targets(each, bests[each.name])})" if each.name in bests else ""
        print(f"{each.name:<{width}}{each.stage:<7}{chapters:<9}{each.goal}{best}")
    print(f"\nRead {FOLDER}/NAME/README.md, and grade your program with: make challenge NAME=...")
    return 0


def hint(name: str) -> None:
    challenge, marks = find_challenge(name), load_marks()
    hints, shown = challenge.hints(), marks.setdefault("hints", {}).get(name, 0)
    marks["hints"][name] = count = min(shown + 1, len(hints))
    print(f"{challenge.title}, hint {count} of {len(hints)}:\n\n{hints[count - 1]}")
    if shown >= len(hints) and (challenge.folder / "solution.md").exists():
        print(f"\nThat was the last one. {challenge.folder}/solution.md explains our solution.")
    save_marks(marks)


def run(options: Options) -> int:
    try:
        return grade(find_challenge(options["NAME"]), options) if "NAME" in options else list_challenges(options)
    except (Trouble, OSError) as error:
        if options.get("JSON") != "1":
            raise
        print(json.dumps({"challenge": options.get("NAME"), "passed": False, "error": str(error)}, indent=2))
        return 1


def main(*arguments: str) -> int:
    return run_command(run, arguments)


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
