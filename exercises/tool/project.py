"""`make project`, `project-run`, `project-take`, and `hint` with STAGE=. See exercises/project/README.md."""
from __future__ import annotations

import contextlib
import io
import itertools
import json
import re
import shlex
import shutil
import sys
import textwrap
from dataclasses import asdict
from pathlib import Path
from typing import Any

import project_run
import project_steps
from chapter import BUILD, DEBUG_COMMAND, Trouble
from project_build import REQUIRED_STAGES, STAGES, WORK, build_program, build_support, page_of, write_reference
from project_explain import explain
from project_grade import (Failure, Scenario, check_earlier_stages, describe_unchecked, format_rounds, list_scenarios,
                           read_trace, run_scenario, seeds_of)
from project_mistakes import apply_edits, find_mistake
from project_replay import add_replay
from project_steps import SOURCES, Checkpoint, Step, describe_next, describe_repair, steps_of, tests_of

Options = dict[str, str]
LOG_LINES_SHOWN = 20
STAGE_WITH_PSQL = 9


def number(name: str, text: str, low: int, high: int) -> int:
    if not re.fullmatch(r"[0-9]{1,19}", text) or not low <= int(text) <= high:
        raise Trouble(f"{name}= must be a number from {low} to {high}.")
    return int(text)


def stage_of(options: Options) -> int:
    return number("STAGE", options.get("STAGE", ""), 1, len(STAGES))


def step_of(options: Options) -> Step | None:
    if "STEP" not in options:
        return None
    steps = steps_of(stage_of(options))
    return steps[number("STEP", options["STEP"], 1, len(steps)) - 1]


def build(options: Options, stage: int, name: str) -> Path:
    folder, step = Path(options.get("SRC", SOURCES)).expanduser(), step_of(options)
    build_support()
    if options.get("SRC") == "reference":
        folder = WORK / f"reference-{stage}"
        shutil.rmtree(folder, ignore_errors=True)
        write_reference(stage, folder, step.number if step else None)
        if "MISTAKE" in options:
            apply_edits(folder, find_mistake(stage, options["MISTAKE"]).edits)
            with contextlib.redirect_stderr(io.StringIO()):  # an edit may leave a variable unused
                return build_program(folder, name)
    return build_program(folder, name)


def source_argument(options: Options) -> str:
    if "MISTAKE" in options:
        return f" MISTAKE={options['MISTAKE']}"
    return f" SRC={shlex.quote(options['SRC'])}" if "SRC" in options else ""


def film_command(options: Options, scenario: Scenario, seed: int, rounds: list[int] | None) -> str:
    """Repeats one run with `make film`."""
    owner = f"NAME={options['NAME']}" if "NAME" in options else f"STAGE={scenario.stage}"
    step = f" STEP={options['STEP']}" if "STEP" in options and options.get("SRC") == "reference" else ""
    variant = " VARIANT=asan" * (Path(BUILD).name == "asan")
    return (f"make film {owner}{step} TEST={scenario.name} SEED={seed}" +
            ("" if rounds is None else f" ROUNDS={format_rounds(rounds)}") + source_argument(options) + variant)


def print_failure(program: Path, scenario: Scenario, failure: Failure, options: Options, command: str,
                  page: Path) -> None:
    rounds = "" if failure.rounds is None else format_rounds(failure.rounds)
    again = f"{command} TEST={scenario.name} SEED={failure.seed}"
    replay = film_command(options, scenario, failure.seed, failure.rounds)
    messages = [line for title, lines in add_replay(program, scenario, failure, replay).items() if lines
                for line in ("", f"{title}:", *lines)]
    shrunk = failure.evidence[:bool(failure.evidence and failure.evidence[0])]  # a remark on the history
    lines = ["", *(textwrap.fill(line, 110) for line in failure.message.splitlines()), "", *failure.history, *shrunk,
             *messages, *failure.evidence[len(shrunk):], "",
             f"again: {again}{rounds and f' ROUNDS={rounds}'}{source_argument(options)}",
             f"debug: {DEBUG_COMMAND} {program} {scenario.name} {failure.seed}{rounds and f' /dev/stdout {rounds}'}",
             f"event: {replay} AT=number",
             f"trace: {failure.trace}", f"film:  {failure.film}", f"read:  {page}", ""]
    print(textwrap.indent("\n".join(lines), "     "), flush=True)


def select(options: Options, known: list[Scenario]) -> list[Scenario]:
    if step := step_of(options):
        if step.checkpoint:
            raise Trouble(f"{step.name.capitalize()} ends in a checkpoint, which is not graded.")
        names = tests_of(step, [scenario.name for scenario in known])
        known = [scenario for scenario in known if scenario.name in names]
    selected = [scenario for scenario in known if options.get("TEST", scenario.name) == scenario.name]
    if not selected:
        raise Trouble(f"TEST= must be one of: {', '.join(scenario.name for scenario in known)}.")
    return selected


def run_tests(options: Options, program: Path, selected: list[Scenario],
              first_seeds: list[int]) -> list[dict[str, Any]]:
    results: list[dict[str, Any]] = []
    rounds = [number("ROUNDS", word, 0, 1000) for word in options["ROUNDS"].split(",")] if "ROUNDS" in options else None
    for scenario in selected:
        seeds = seeds_of(scenario, first_seeds) if rounds is None else first_seeds
        failure = run_scenario(program, scenario, seeds, rounds)
        is_first = all(result["passed"] for result in results)
        if failure and is_first:
            failure = explain(program, scenario, failure)
        if options.get("JSON") != "1":
            print(f"{'FAIL' if failure else 'ok  '} {scenario.stage} {scenario.name:18} {scenario.requirement}",
                  flush=True)
            if failure and is_first:
                print_failure(program, scenario, failure, options, f"make project STAGE={scenario.stage}",
                              page_of(scenario.stage))
        results.append({"stage": scenario.stage, "name": scenario.name, "requirement": scenario.requirement,
                        "seeds": seeds, "passed": not failure, "failure": asdict(failure) if failure else None})
    return results


def record_results(options: Options, known: list[Scenario], results: list[dict[str, Any]]) -> str:
    """Notes the results for `make progress` if they are the learner's own, and says which step comes next."""
    verdicts = {}
    for stage in sorted({result["stage"] for result in results}):
        verdicts[stage] = {result["name"]: result["passed"] for result in results if result["stage"] == stage}
        if "SRC" not in options and "ROUNDS" not in options:
            tests = [scenario.name for scenario in known if scenario.stage == stage]
            verdicts[stage] = project_steps.record(stage, tests, verdicts[stage])
    stage = next((result["stage"] for result in results if not result["passed"]), max(verdicts))
    step = step_of(options)
    failed = next((result for result in results if not result["passed"]), None)
    if failed and (advice := describe_repair(stage, failed["name"], failed["failure"]["step"], verdicts[stage])):
        return advice
    return describe_next(stage, verdicts[stage], after=step.number - 1 if step else 0)


def show_checkpoint(options: Options, step: Step, checkpoint: Checkpoint, seed: int) -> None:
    """The test only makes the nodes run, so its verdict is not shown."""
    program = build(options, step.stage, "grader")
    scenario = next(each for each in list_scenarios(program, with_ungraded=True) if each.name == checkpoint.test)
    failure = run_scenario(program, scenario, [seed])
    trace = program.with_name(f"{scenario.name}.trace")
    events = read_trace(trace)
    logged = [event for event in events if event.kind in ("log", "crash")]
    print(textwrap.fill(f"Checkpoint, not graded: {checkpoint.text}", 110), end="\n\n")
    for event in logged[:LOG_LINES_SHOWN]:
        print(f"{event.ms / 1000:8.3f} s  {event.text}")
    print(f"{'...' * (len(logged) > LOG_LINES_SHOWN)}\ntrace: {trace}")
    if failure and not any(event.kind == "failed" for event in events):
        print(failure.message)  # the program crashed or hung
    print(describe_next(step.stage, {}, after=step.number))


def select_mistake(options: Options) -> None:
    """MISTAKE= stands for the reference with that mistake, and for the test that catches it."""
    mistake = find_mistake(stage_of(options), options["MISTAKE"])
    if "SRC" in options or "STEP" in options:
        raise Trouble("MISTAKE= runs the whole stage's reference, so it takes neither SRC= nor STEP=.")
    options["SRC"] = "reference"
    if mistake.test:
        options.setdefault("TEST", mistake.test)
    if options.get("JSON") != "1":
        print(textwrap.fill(f"{mistake.title}. {mistake.cause}", 110), end="\n\n")


def grade(options: Options) -> int:
    if "ROUNDS" in options and "TEST" not in options:
        raise Trouble("ROUNDS= replays a part of one test, so it needs TEST=.")
    if "MISTAKE" in options:
        select_mistake(options)
    stages = [stage_of(options)] if "STAGE" in options else list(REQUIRED_STAGES)
    first_seeds = [number("SEED", word, 0, 10**18) for word in re.split(r"[ ,]+", options.get("SEED", "1"))]
    step = step_of(options)
    if step and step.checkpoint and options.get("JSON") != "1":
        show_checkpoint(options, step, step.checkpoint, first_seeds[0])
        return 0
    try:
        program = build(options, stages[-1], "grader")
        known = [scenario for scenario in list_scenarios(program) if scenario.stage in stages]
        results, error = run_tests(options, program, select(options, known), first_seeds), None
        next_step = record_results(options, known, results)
    except Trouble as trouble:
        if options.get("JSON") != "1":
            raise
        results, error = [], str(trouble)
    score = sum(result["passed"] for result in results)
    passed = 0 < score == len(results)
    if options.get("JSON") == "1":
        print(json.dumps({"stages": stages, "passed": passed, "error": error, "tests": results}, indent=2))
    else:
        print(f"{score} of {len(results)} tests passed.", flush=True)
        if passed and (unchecked := describe_unchecked(program, select(options, known))):
            print(unchecked, flush=True)
        if "TEST" not in options:
            if passed and len(stages) == 1 and (not step or step == steps_of(step.stage)[-1]):
                for line in check_earlier_stages(program, stages[0], first_seeds, source_argument(options)):
                    print(line, flush=True)
            print(next_step)
        elif any(result["failure"] and result["failure"]["step"] for result in results):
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


def take(options: Options) -> int:
    stage, step, folder = stage_of(options), step_of(options), Path(options.get("SRC", SOURCES)).expanduser()
    if folder.exists() and any(path != project_steps.MARKS.parent for path in folder.iterdir()):
        if "SRC" in options:
            raise Trouble(f"{folder}/ is not empty. Name a new folder with SRC=.")
        backups = (SOURCES.parent / "saved" / str(count) for count in itertools.count(1))
        backup = next(path for path in backups if not path.exists())
        backup.parent.mkdir(exist_ok=True)
        folder.rename(backup)
        print(f"Your files have moved to {backup}/.")
    write_reference(stage, folder, step.number if step else None)
    print(f"{folder}/ now holds the reference as of {step.name if step else f'stage {stage}'}.")
    return 0


def main(command: str, *arguments: str) -> int:
    options = {name: value.strip() for name, _, value in (word.partition("=") for word in arguments) if value.strip()}
    if command == "project" and {"AT", "REQUEST", "TIME"} & set(options):
        import project_film  # which imports this module
        return project_film.main(*arguments)
    try:
        status = {"project": grade, "project-run": run, "project-take": take, "hint": hint}[command](options)
        if command != "hint" and "STAGE" in options and (path := last_stage_file(options)):
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(options["STAGE"])
        return status
    except (Trouble, OSError) as error:
        print(error, file=sys.stderr)
        return 1
    except KeyboardInterrupt:
        return 130


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
