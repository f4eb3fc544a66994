"""`make project`, `make project-run` and `make project-take`. See exercises/project/README.md."""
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
from chapter import Trouble
from project_build import PROJECT, STAGES, WORK, build_program, build_support, page_of, write_reference
from project_grade import Failure, Scenario, list_scenarios, run_scenario, seeds_of

Options = dict[str, str]


def number(name: str, text: str, low: int, high: int) -> int:
    if not re.fullmatch(r"[0-9]{1,19}", text) or not low <= int(text) <= high:
        raise Trouble(f"{name}= must be a number from {low} to {high}.")
    return int(text)


def stage_of(options: Options) -> int:
    return number("STAGE", options.get("STAGE", ""), 1, len(STAGES))


def build(options: Options, stage: int, name: str) -> Path:
    folder = Path(options.get("SRC", PROJECT / "src")).expanduser()
    build_support()
    if options.get("SRC") == "reference":
        folder = WORK / f"reference-{stage}"
        shutil.rmtree(folder, ignore_errors=True)
        write_reference(stage, folder)
    return build_program(folder, name)


def print_result(program: Path, scenario: Scenario, failure: Failure | None, options: Options, explain: bool) -> None:
    print(f"{'FAIL' if failure else 'ok  '} {scenario.stage} {scenario.name:18} {scenario.requirement}", flush=True)
    if not failure or not explain:
        return
    source = f" SRC={shlex.quote(options['SRC'])}" if "SRC" in options else ""
    lines = ["", *(textwrap.fill(line, 110) for line in failure.message.splitlines()), "", *failure.history, "",
             f"again: make project STAGE={scenario.stage} TEST={scenario.name} SEED={failure.seed}{source}",
             f"debug: gdb --args {program} {scenario.name} {failure.seed}",
             f"trace: {failure.trace}", f"film:  {failure.film}", f"read:  {page_of(scenario.stage)}", ""]
    print(textwrap.indent("\n".join(lines), "     "), flush=True)


def run_stages(options: Options, stages: list[int], first_seeds: list[int]) -> list[dict[str, Any]]:
    program = build(options, stages[-1], "grader")
    known = [scenario for scenario in list_scenarios(program) if scenario.stage in stages]
    selected = [scenario for scenario in known if options.get("TEST", scenario.name) == scenario.name]
    if not selected:
        raise Trouble(f"TEST= must be one of: {', '.join(scenario.name for scenario in known)}.")
    results: list[dict[str, Any]] = []
    for scenario in selected:
        seeds = seeds_of(scenario, first_seeds)
        failure = run_scenario(program, scenario, seeds)
        if options.get("JSON") != "1":
            print_result(program, scenario, failure, options, explain=all(result["passed"] for result in results))
        results.append({"stage": scenario.stage, "name": scenario.name, "requirement": scenario.requirement,
                        "seeds": seeds, "passed": not failure, "failure": asdict(failure) if failure else None})
    return results


def grade(options: Options) -> int:
    stages = [stage_of(options)] if "STAGE" in options else list(STAGES)
    first_seeds = [number("SEED", word, 0, 10**18) for word in re.split(r"[ ,]+", options.get("SEED", "1"))]
    try:
        results, error = run_stages(options, stages, first_seeds), None
    except Trouble as trouble:
        if options.get("JSON") != "1":
            raise
        results, error = [], str(trouble)
    score = sum(result["passed"] for result in results)
    passed = 0 < score == len(results)
    if options.get("JSON") == "1":
        print(json.dumps({"stages": stages, "passed": passed, "error": error, "tests": results}, indent=2))
    else:
        advance = passed and "TEST" not in options and stages[-1] + 1 in STAGES
        print(f"{score} of {len(results)} tests passed." + (f" Next: {page_of(stages[-1] + 1)}" if advance else ""))
    return 0 if passed else 1


def run(options: Options) -> int:
    last_graded = last_stage_file(options)
    if "STAGE" not in options:
        default = len(STAGES) if options.get("SRC") == "reference" else 1
        options["STAGE"] = last_graded.read_text() if last_graded and last_graded.exists() else str(default)
        print(f"Running stage {options['STAGE']}; STAGE= selects another.")
    stage = stage_of(options)
    port = number("PORT", options.get("PORT", "9101"), 1, 65500)
    owner = "reference" if options.get("SRC") == "reference" else "stage"
    folder = Path(options.get("DIR", f"data/project/{owner}-{stage}")).expanduser()
    project_run.run(build(options, stage, "node"), 1 if stage <= 2 else 3 if stage <= 4 else 9, port, folder)
    return 0


def last_stage_file(options: Options) -> Path | None:
    """Holds the stage that the learner last named for the default source folder."""
    return None if "SRC" in options else WORK / "last-stage"


def take(options: Options) -> int:
    stage, folder = stage_of(options), Path(options.get("SRC", PROJECT / "src")).expanduser()
    if folder.exists() and any(folder.iterdir()):
        if "SRC" in options:
            raise Trouble(f"{folder}/ is not empty. Name a new folder with SRC=.")
        backups = (PROJECT / "saved" / str(count) for count in itertools.count(1))
        backup = next(path for path in backups if not path.exists())
        backup.parent.mkdir(exist_ok=True)
        folder.rename(backup)
        print(f"Your files have moved to {backup}/.")
    write_reference(stage, folder)
    print(f"{folder}/ now holds the reference as of stage {stage}.")
    return 0


def main(command: str, *arguments: str) -> int:
    options = {name: value.strip() for name, _, value in (word.partition("=") for word in arguments) if value.strip()}
    try:
        status = {"project": grade, "project-run": run, "project-take": take}[command](options)
        if "STAGE" in options and (path := last_stage_file(options)):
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
