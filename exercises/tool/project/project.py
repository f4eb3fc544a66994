"""`make project`, `project-run`, `project-take`, and `hint` with STAGE=. See exercises/project/README.md."""
from __future__ import annotations

import collections
import functools
import itertools
import json
import re
import sys
import textwrap
from dataclasses import asdict
from pathlib import Path
from typing import Any, Callable, Optional

from common.chapter import Trouble
from films.film_cluster import counted
from project import project_film, project_run, project_steps
from project.project_build import REQUIRED_STAGES, WORK, folder_of, page_of, write_reference
from project.project_grade import (Failure, Scenario, check_earlier_stages, describe_unchecked, list_scenarios,
                                   run_seed, seeds_of)
from project.project_mistakes import symptom_of
from project.project_options import (Options, build, number, run_command, scenarios_of, select, select_mistake,
                                     source_argument, stage_of, step_of)
from project.project_report import explain, print_failure
from project.project_steps import SOURCES, checkpoint_tests, describe_next, describe_repair, step_of_test, steps_of
from project.project_trace import RUNAWAYS, Kind, last_line, read_trace

Outcomes = dict[Scenario, Optional[Failure]]
LOG_LINES_SHOWN = 20
STAGE_WITH_PSQL = 9


def smallest_failure(outcomes: Outcomes) -> Scenario:
    """Of the tests that fail in the same way as the first, the one with the fewest nodes and the shortest run. Steps
    that seem unwritten are left out."""
    failures = {test: failure for test, failure in outcomes.items() if failure}
    first = next(iter(failures))
    steps = {test: step_of_test(test.stage, test.name).number for test in outcomes if test.stage == first.stage}
    reached = max(step for test, step in steps.items() if test == first or test not in failures)
    alike = [test for test, step in steps.items()
             if test in failures and step <= reached and failures[test].kind == failures[first].kind]
    return min(alike, key=lambda test: (test.nodes, Path(failures[test].trace).stat().st_size))


def run_test(program: Path, scenario: Scenario, seeds: list[int], rounds: list[int] | None,
             totals: collections.Counter[str]) -> Failure | None:
    """Adds the counts of the runs that pass to `totals`."""
    for seed in seeds:
        if failure := run_seed(program, scenario, seed, rounds):
            return failure
        end = last_line(program.with_name(f"{scenario.name}.trace"))
        totals.update({name: end.number(name) for name in end.fields}, run=1)
    return None


def run_tests(options: Options, program: Path, selected: list[Scenario], first_seeds: list[int],
              totals: collections.Counter[str]) -> list[dict[str, Any]]:
    is_json = options.get("JSON") == "1"
    rounds = [number("ROUNDS", word, 0, 1000) for word in options["ROUNDS"].split(",")] if "ROUNDS" in options else None
    seeds = {test: seeds_of(test, first_seeds) if rounds is None else first_seeds for test in selected}
    outcomes: Outcomes = {}
    for test in selected:
        failure = outcomes[test] = run_test(program, test, seeds[test], rounds, totals)
        if is_json:
            continue
        print(f"{'FAIL' if failure else 'ok  '} {test.stage} {test.name:18} {test.requirement}", flush=True)
        if failure and len(selected) > 1:
            print(textwrap.indent(textwrap.fill(symptom_of(failure.message), 110, max_lines=2), " " * 7), flush=True)
        if failure and failure.kind in RUNAWAYS:
            break
    explained = None
    if failures := {test: failure for test, failure in outcomes.items() if failure}:
        explained = test = next(iter(failures)) if is_json else smallest_failure(outcomes)
        failure = outcomes[test] = explain(program, test, failures[test])
        if not is_json:
            if len(selected) > 1:
                print(f"\nThe {'smallest ' if len(failures) > 1 else ''}failing test is `{test.name}`:")
            print_failure(program, test, failure, options, f"make project STAGE={test.stage}", page_of(test.stage))
    return [{"stage": test.stage, "name": test.name, "requirement": test.requirement, "seeds": seeds[test],
             "passed": not failure, "explained": test == explained, "failure": asdict(failure) if failure else None}
            for test, failure in outcomes.items()]


def describe_survival(totals: collections.Counter[str]) -> str:
    nouns = {"crash": "power cut", "cut": "network partition", "fault": "other fault"}
    faults = [counted(totals[name], noun) for name, noun in nouns.items() if totals[name]]
    survived = f", and survived {', '.join(faults)}" if faults else ""
    return f"In {counted(totals['run'], 'run')}, your program got at least {totals['send']:,} requests{survived}."


def record_results(options: Options, graded: list[Scenario], results: list[dict[str, Any]]) -> str:
    """Notes the results for `make progress` if they are the learner's own, and says which step comes next."""
    verdicts = {}
    for stage in sorted({result["stage"] for result in results}):
        verdicts[stage] = {result["name"]: result["passed"] for result in results if result["stage"] == stage}
        if "SRC" not in options and "ROUNDS" not in options:
            tests = [*checkpoint_tests(stage), *(scenario.name for scenario in graded if scenario.stage == stage)]
            verdicts[stage] = project_steps.record(stage, tests, verdicts[stage])
    stage = next((result["stage"] for result in results if not result["passed"]), max(verdicts))
    step = step_of(options)
    failed = next((result for result in results if result["explained"]), None)
    if failed and (advice := describe_repair(stage, failed["name"], failed["failure"]["step"], verdicts[stage])):
        return advice
    advice = describe_next(stage, verdicts[stage], after=step.number - 1 if step else None)
    if any(result["failure"]["kind"] in (Kind.CRASH, *RUNAWAYS) for result in results if result["failure"]):
        advice += "\n      If you have written that already, the mistake may be in any step so far."
    return advice


def print_log(program: Path, scenario: Scenario, seed: int) -> None:
    """What the nodes log in one run of a checkpoint that has passed."""
    run_seed(program, scenario, seed)
    trace = program.with_name(f"{scenario.name}.trace")
    logged = [event for event in read_trace(trace) if event.kind in ("log", "crash")]
    print(f"\nThe nodes' logs in `{scenario.name}`, with seed {seed}:")
    for event in logged[:LOG_LINES_SHOWN]:
        print(f"{event.ms / 1000:8.3f} s  {event.text}")
    print(f"{'...' if len(logged) > LOG_LINES_SHOWN else ''}\ntrace: {trace}")


def grade(options: Options, advises: bool = True) -> int:
    """`advises`: whether to go on with the earlier stages and the next step."""
    if "ROUNDS" in options and "TEST" not in options:
        raise Trouble("ROUNDS= replays a part of one test, so it needs TEST=.")
    if "MISTAKE" in options:
        select_mistake(options)
    stages = [stage_of(options)] if "STAGE" in options else list(REQUIRED_STAGES)
    first_seeds = [number("SEED", word, 0, 10**18) for word in re.split(r"[ ,]+", options.get("SEED", "1"))]
    step = step_of(options)
    totals: collections.Counter[str] = collections.Counter()
    try:
        program = build(options, stages[-1], "grader")
        known = scenarios_of(options, program, stages)
        results, error = run_tests(options, program, select(options, known), first_seeds, totals), None
        next_step = record_results(options, list_scenarios(program), results)
    except Trouble as trouble:
        if options.get("JSON") != "1":
            stubs = [] if "SRC" in options else project_steps.describe_stubs(SOURCES)
            raise Trouble("\n".join([str(trouble), *stubs])) from None
        results, error = [], str(trouble)
    score = sum(result["passed"] for result in results)
    passed = 0 < score == len(results)
    if options.get("JSON") == "1":
        print(json.dumps({"stages": stages, "passed": passed, "error": error, "tests": results}, indent=2))
    else:
        print(f"{score} of {len(results)} tests passed.", flush=True)
        if skipped := len(select(options, known)) - len(results):
            print(f"{counted(skipped, 'test')} did not run, because this failure takes long. TEST= runs any one.")
        if passed and step and step.is_checkpoint:
            print_log(program, select(options, known)[0], first_seeds[0])
        for line in [] if passed else project_steps.describe_stubs(folder_of(program)):
            print(line)
        if passed and (unchecked := describe_unchecked(program, select(options, known))):
            print(unchecked, flush=True)
        if advises and "TEST" not in options:
            if passed and len(stages) == 1 and (not step or step == steps_of(step.stage)[-1]):
                print(describe_survival(totals), flush=True)
                for line in check_earlier_stages(program, stages[0], first_seeds, source_argument(options)):
                    print(line, flush=True)
            print(next_step)
        elif advises and any(result["failure"] and result["failure"]["step"] for result in results):
            print(next_step)
    return 0 if passed else 1


def hint(options: Options) -> int:
    step = step_of({"STEP": "", **options})
    assert step
    project_steps.hint(step)
    return 0


def run(options: Options) -> int:
    last_graded = last_stage_file(options)
    if "STAGE" not in options:
        default = REQUIRED_STAGES[-1] if options.get("SRC") == "reference" else 1
        options["STAGE"] = last_graded.read_text() if last_graded and last_graded.exists() else str(default)
        print(f"Running stage {options['STAGE']}; STAGE= selects another.")
    stage = stage_of(options)
    port = number("PORT", options.get("PORT", "9101"), 1, 65500)
    owner = "reference" if options.get("SRC") == "reference" else "stage"
    folder = Path(options.get("DIR", f"data/project/{owner}-{stage}")).expanduser()
    size = 1 if stage <= 2 else 3 if stage <= 4 else 9
    project_run.run(build(options, stage, "node"), size, port, folder, with_psql=stage == STAGE_WITH_PSQL)
    return 0


def last_stage_file(options: Options) -> Path | None:
    """Holds the stage that the learner last named for the default source folder."""
    return None if "SRC" in options else WORK / "last-stage"


def save_folder(folder: Path, project: Path) -> None:
    """Moves it to the first free number in the project's folder saved/."""
    backups = (project / "saved" / str(count) for count in itertools.count(1))
    backup = next(path for path in backups if not path.exists())
    backup.parent.mkdir(exist_ok=True)
    folder.rename(backup)
    print(f"Your files have moved to {backup}/.")


def take(options: Options) -> int:
    stage, step, folder = stage_of(options), step_of(options), Path(options.get("SRC", SOURCES)).expanduser()
    if folder.exists() and any(path != project_steps.MARKS.parent for path in folder.iterdir()):
        if "SRC" in options:
            raise Trouble(f"{folder}/ is not empty. Name a new folder with SRC=.")
        save_folder(folder, SOURCES.parent)
    write_reference(stage, folder, step.number if step else None)
    print(f"{folder}/ now holds the reference as of {step.name if step else f'stage {stage}'}.")
    return 0


def dispatch(command: str, options: Options) -> int:
    if command == "project" and {"AT", "REQUEST", "TIME"} & set(options):
        return project_film.run(options)
    commands: dict[str, Callable[[Options], int]] = {"project": grade, "project-run": run, "project-take": take,
                                                     "hint": hint}
    status = commands[command](options)
    if command != "hint" and "STAGE" in options and (path := last_stage_file(options)):
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(options["STAGE"])
    return status


def main(command: str, *arguments: str) -> int:
    return run_command(functools.partial(dispatch, command), arguments)


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
