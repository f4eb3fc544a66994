"""The report of a failure in the project. Its kind selects the sections; those that find nothing are left out."""
from __future__ import annotations

import re
import textwrap
from pathlib import Path
from typing import Callable, NamedTuple, Sequence

from common.chapter import DEBUG_COMMAND, Trouble
from project.project_build import folder_of, walkthrough_pages
from project.project_causes import Sections, earlier_turns, last_election, last_requests, last_turn, lost_writes, stall
from project.project_explain import Case, shrink
from project.project_grade import Failure, Scenario, format_rounds, save_film
from project.project_mistakes import HUNT_MARK, mistakes_of, mistakes_page_of, symptom_of
from project.project_options import Options, film_command, source_argument, step_of
from project.project_replay import Investigation, write_trace
from project.project_trace import TRACE_BYTES_READ, Kind

MISTAKES_MAX = 3  # a symptom that more mistakes share says too little


def mistake_lines(case: Case) -> list[str]:
    """The mistakes that fail this test with this very reply. In a hunt, they would give the answer away."""
    stage, failure = case.scenario.stage, case.failure
    if (folder_of(case.program) / HUNT_MARK).exists():
        return []
    same = [each for each in mistakes_of(stage)
            if (each.test, each.kind, each.symptom) == (case.scenario.name, failure.kind, symptom_of(failure.message))]
    if not 0 < len(same) <= MISTAKES_MAX:
        return []
    return [*(f"  {each.title} (step {stage}.{each.step})" for each in same), f"  see {mistakes_page_of(stage)}"]


class Layout(NamedTuple):
    from_trace: Sequence[tuple[str, Callable[[Case], list[str]]]] = ()
    from_replay: Sequence[Callable[[Investigation], Sections]] = ()


TRANSACTIONS = "These transactions, and the faults meanwhile", Case.transaction_lines
ENTRIES = "Log entries that concern this failure", Case.entry_lines
UNDONE = "What power cuts undid", Case.undone_lines
LOGGED = "What the nodes last logged and reported", Case.node_lines
STATES = "The nodes' last reports", Case.state_lines
MISTAKES = "Common mistakes that give this same reply (yours may be another)", mistake_lines
LAYOUTS = {
    Kind.WRONG_REPLY: Layout([ENTRIES, UNDONE, LOGGED, MISTAKES], [lost_writes, last_requests, earlier_turns]),
    Kind.BAD_HISTORY: Layout([TRANSACTIONS, ENTRIES, UNDONE, LOGGED], [lost_writes, last_requests, earlier_turns]),
    Kind.BROKEN_RULE: Layout([ENTRIES, UNDONE, LOGGED, STATES],
                             [lost_writes, last_turn, last_election, earlier_turns]),
    Kind.CRASH: Layout([UNDONE, LOGGED, STATES], [lost_writes, last_turn, earlier_turns]),
    Kind.NO_PROGRESS: Layout([LOGGED, STATES], [stall]),
    Kind.NOT_LOGGED: Layout([LOGGED, STATES]),
    Kind.STORM: Layout([STATES], [stall]),
    Kind.CPU_LIMIT: Layout([LOGGED, STATES], [stall]),
    Kind.TOO_SLOW: Layout([], [last_requests]),
    Kind.TOO_LARGE: Layout([STATES]),
    Kind.OUTPUT_LIMIT: Layout([LOGGED]),
    Kind.MEMORY_LIMIT: Layout([LOGGED]),
    Kind.BLOCKED: Layout([LOGGED]),
}


def format_sections(sections: Sections) -> list[str]:
    return [line for title, lines in sections.items() if lines for line in ("", f"{title}:", *lines)]


def trace_sections(case: Case) -> Sections:
    return {title: make(case) for title, make in LAYOUTS[case.failure.kind].from_trace}


def explain(program: Path, scenario: Scenario, failure: Failure) -> Failure:
    """Returns the shrunk failure, with its evidence and the step at fault."""
    failure, note = shrink(program, scenario, failure)
    case = Case(program, scenario, failure)
    failure.evidence = ([note] if note else []) + format_sections(trace_sections(case))
    failure.step = case.step_at_fault()
    return failure


def add_replay(case: Case, command: str) -> Sections:
    """Rewrites the trace and the film, and returns sections for the report. `command` repeats the run as a film."""
    failure, path = case.failure, Path(case.failure.trace)
    if failure.kind in (Kind.OUTPUT_LIMIT, Kind.MEMORY_LIMIT, Kind.BLOCKED) or path.stat().st_size > TRACE_BYTES_READ:
        return {}
    sections: Sections = {}
    try:
        inquiry = Investigation(case)
        for make in LAYOUTS[failure.kind].from_replay:
            sections.update(make(inquiry))
        messages = save_film(path, case.scenario, failure, case.trace, inquiry.selection, inquiry.replay, command)
        write_trace(path, case.trace, inquiry.replay.run)
    except Exception as error:  # the labels are guessed from any C source, and must never cost the verdict
        reason = str(error) if isinstance(error, Trouble) else f"The tool has failed: {error!r}"
        return {"The trace and the film have no messages": [f"  {line}" for line in reason.splitlines()[-5:]]}
    if messages != failure.film:
        sections["A film of their messages"] = [f"  {messages}"]
    return sections


def print_failure(program: Path, scenario: Scenario, failure: Failure, options: Options, command: str,
                  page: Path) -> None:
    case = Case(program, scenario, failure)
    replay = film_command(options, scenario, failure.seed, failure.rounds)
    from_replay = format_sections(add_replay(case, replay))
    lines = ["", *(textwrap.fill(line, 110) for line in failure.message.splitlines()), "", *failure.history]
    lines += [note for note in failure.evidence[:1] if note]  # on shrinking
    lines += [*format_sections(trace_sections(case)), *from_replay, ""]

    again = f"{command} TEST={scenario.name} SEED={failure.seed}"
    debug = f"{DEBUG_COMMAND} {program} {scenario.name} {failure.seed}"
    if failure.rounds is not None:
        again += f" ROUNDS={format_rounds(failure.rounds)}"
        debug += f" /dev/stdout {format_rounds(failure.rounds)}"
    lines += [f"again: {again}{source_argument(options)}", f"debug: {debug}"]
    if numbers := re.findall(r" s  #(\d+)", "\n".join(from_replay)):
        lines.append(f"event: {replay} AT={numbers[-1]}")
    lines += [f"trace: {failure.trace}", f"film:  {failure.film}", f"read:  {page}"]
    if "STAGE" in options and (step := step_of(options)):
        lines += [f"       or type along: {each}" for each in walkthrough_pages(step.stage)[step.number - 1:][:1]]
    symptom = failure.message.split("\n")[0]
    lines += ["", textwrap.fill(f"The symptom was: {symptom}", 110)]
    print(textwrap.indent("\n".join([*lines, ""]), "     "), flush=True)
