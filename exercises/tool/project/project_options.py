"""The options that the project's commands share, such as STAGE=, SRC= and MISTAKE=, and what they select."""
from __future__ import annotations

import contextlib
import io
import os
import re
import shlex
import shutil
import sys
import textwrap
from pathlib import Path
from typing import Callable, Sequence

from common.chapter import BUILD, Trouble
from project.project_build import STAGES, WORK, build_program, build_support, write_reference
from project.project_grade import Scenario, format_rounds, list_scenarios
from project.project_mistakes import apply_edits, find_mistake
from project.project_steps import SOURCES, Step, steps_of, tests_of

Options = dict[str, str]
CHECKPOINT_SEEDS = 100


def run_command(command: Callable[[Options], int], arguments: Sequence[str]) -> int:
    """Returns the exit status."""
    pairs = (word.partition("=") for word in arguments)
    try:
        status = command({name: value.strip() for name, _, value in pairs if value.strip()})
        sys.stdout.flush()
        return status
    except BrokenPipeError:  # as in `make project | head`
        os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())
        return 1
    except (Trouble, OSError) as error:
        print(error, file=sys.stderr)
        return 1
    except KeyboardInterrupt:
        return 130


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
    variant = " VARIANT=asan" if Path(BUILD).name == "asan" else ""
    return (f"make film {owner}{step} TEST={scenario.name} SEED={seed}" +
            ("" if rounds is None else f" ROUNDS={format_rounds(rounds)}") + source_argument(options) + variant)


def scenarios_of(options: Options, program: Path, stages: Sequence[int]) -> list[Scenario]:
    """The tests of these stages. Those of a checkpoint are among them only if STEP= or TEST= asks for them."""
    step = step_of(options)
    wanted = {*(step.tests if step else []), options.get("TEST")}
    return [each if each.seeds else each._replace(seeds=CHECKPOINT_SEEDS)
            for each in list_scenarios(program, with_ungraded=True)
            if each.stage in stages and (each.seeds or each.name in wanted)]


def select(options: Options, known: list[Scenario]) -> list[Scenario]:
    if step := step_of(options):
        names = tests_of(step, [scenario.name for scenario in known])
        known = [scenario for scenario in known if scenario.name in names]
    selected = [scenario for scenario in known if options.get("TEST", scenario.name) == scenario.name]
    if not selected:
        raise Trouble(f"TEST= must be one of: {', '.join(scenario.name for scenario in known)}.")
    return selected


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
