"""`make start STAGE=3 STEP=2`: types a step's given code into the learner's files, and leaves its exercises open.

It keeps no state. The files show which steps and snippets they have, whether this command or the learner typed them.
"""
from __future__ import annotations

import functools
import shutil
from pathlib import Path
from typing import NamedTuple

from common import source_file
from common.chapter import Trouble, read
from project.project_build import STAGES, assemble, files_in, stages_before, walkthrough_pages
from project.project_exercises import read_exercises, stub_of
from project.project_options import Options, run_command, step_of
from project.project_snippets import Snippet, Sources, apply_page, apply_snippet, read_snippets
from project.project_steps import SOURCES, Step, describe_stubs, has_passed, steps_of
from project.project_typing import WHOLE_FILE, Change, distinctive_lines, flat, searched_text, type_change

TYPED_SHARE_MIN = 1 / 3  # of a step's given code; later steps and the learner may have changed the rest


class Typed(NamedTuple):
    sources: Sources
    left: list[tuple[Snippet, str]]  # for the learner to apply, each with the reason


def page_of_step(stage: int, number: int) -> Path:
    return walkthrough_pages(stage)[number - 1]


@functools.cache
def changes_of(stage: int, number: int) -> list[Change]:
    page, ours = page_of_step(stage, number), assemble(stage, number - 1)
    exercises, final, versions = read_exercises(page), apply_page(ours, page), [ours]
    changes: list[Change] = []
    for snippet in read_snippets(page):
        exercise = next((each for each in exercises if each.has(snippet)), None)
        given = stub_of(exercise, snippet, page) if exercise else snippet
        if given and given.place in WHOLE_FILE and given.file not in ours:  # drop the page's drafts of this file
            changes = [each for each in changes if each.snippet.file != given.file]
            given = given._replace(place="new file")
        if given:
            earlier = [version.get(snippet.file, "") for version in versions]
            changes.append(Change(given, exercise is not None, earlier, final[snippet.file]))
        versions.append(apply_snippet(versions[-1], snippet))
    return changes


def type_step(sources: Sources, step: Step) -> Typed:
    result, left = dict(sources), []
    blocked = set()  # files that could not be replaced, so that the page's later snippets do not belong in them
    for change in changes_of(step.stage, step.number):
        snippet = change.snippet
        try:
            if snippet.file in blocked:
                raise Trouble("it follows the snippet that replaces this file")
            result[snippet.file] = type_change(change, result.get(snippet.file))
        except Trouble as trouble:
            left.append((snippet, str(trouble)))
            if snippet.place in WHOLE_FILE:
                blocked.add(snippet.file)
    return Typed(result, left)


def has_step(sources: Sources, step: Step) -> bool | None:
    """None if the step gives no code by which to tell."""
    total = present = 0
    for change in (each for each in changes_of(step.stage, step.number) if not each.is_stub):
        text = flat(searched_text(change.snippet, sources.get(change.snippet.file, "")))
        lines = distinctive_lines(change, "+")
        total += sum(map(len, lines))
        present += sum(len(line) for line in lines if line in text)
    return present > total * TYPED_SHARE_MIN if total else None


def steps_before(step: Step) -> list[Step]:
    earlier = [each for stage in stages_before(step.stage) for each in steps_of(stage)]
    return earlier + steps_of(step.stage)[:step.number - 1]


def later_step_in(sources: Sources, step: Step) -> Step | None:
    later = steps_of(step.stage)[step.number:] + [
        each for stage in STAGES if step.stage in stages_before(stage) for each in steps_of(stage)]
    return next((each for each in later if has_step(sources, each)), None)


def first_missing_step(sources: Sources, step: Step) -> Step | None:
    """The step after the last one that the files have, unless that is `step` itself."""
    missing = None
    for each in [] if has_step(sources, step) else reversed(steps_before(step)):
        found = has_step(sources, each)
        if found:
            break
        missing = missing if found is None else each
    return missing


def arguments_of(step: Step) -> str:
    return f"STAGE={step.stage} STEP={step.number}"


def save(path: Path, text: str) -> None:
    """Keeps the file's encoding and line endings. An interrupted write leaves the old file."""
    path = path.resolve()
    path.parent.mkdir(parents=True, exist_ok=True)
    partial = path.with_name(f".{path.name}.new")
    partial.write_bytes(source_file.encode_like(path.read_bytes() if path.exists() else b"", text))
    if path.exists():
        shutil.copymode(path, partial)
    partial.replace(path)


def print_work(step: Step, left: list[tuple[Snippet, str]]) -> None:
    page = page_of_step(step.stage, step.number)
    if left:
        print("\nNot applied. Make these changes yourself, or move what is in the way and run this command again:")
    for snippet, reason in left:
        print(f"  {snippet.origin}\n      {snippet.file}, {snippet.place}: {reason}")
    print(f"\nRead {page}.")
    exercises = read_exercises(page)
    if exercises:
        print("It leaves these to you; the program may not compile until you have done them:"
              if any(each.is_task for each in exercises) else "It leaves these to you:")
    for exercise in exercises:
        print(f"  line {exercise.lines.start}: {exercise.title}")
    for line in describe_stubs(SOURCES):
        print(line)
    print(f"\nThen: make project {arguments_of(step)}")


def start(options: Options) -> int:
    if "CH" in options:
        raise Trouble("Name either a chapter (CH=01) or a step of the project (STAGE=1 STEP=2), not both.")
    if "SRC" in options:
        raise Trouble(f"This command works only on {SOURCES}/, so it takes no SRC=.")
    step = step_of({"STEP": "", **options})
    assert step
    found = {str(path.relative_to(SOURCES)): read(path) for path in files_in(SOURCES, "*.[ch]")}
    before = steps_before(step)
    if later := later_step_in(found, step):
        print(f"Your files have the code of {later.name} already, so nothing was changed.")
        return 0
    if found and (missing := first_missing_step(found, step)):
        raise Trouble(f"Your files lack the walkthrough's code of {missing.name}, so nothing was changed.\n"
                      f"  To go on from there:   make start {arguments_of(missing)}\n"
                      f"  To skip to {step.name}:   make project-take {arguments_of(before[-1])}, and then this "
                      f"command again.\n{'':25}That moves your files to {SOURCES.parent}/saved/.")
    typed = type_step(found or assemble(step.stage, step.number - 1), step)
    if before and not found:
        print(f"You have no files yet, so you begin with our program as of {before[-1].name}, answers included.")
    changed = {name: text for name, text in typed.sources.items() if text != found.get(name)}
    for name, text in changed.items():
        save(SOURCES / name, text)
        print(f"{'changed' if name in found else 'created'} {SOURCES / name}")
    if not changed and not typed.left and has_passed(step) and not describe_stubs(SOURCES):
        print(f"{step.name.capitalize()} has passed already, so nothing was changed.")
        return 0
    if not changed:
        print("No file was changed.")
    if before and found and not has_passed(before[-1]):
        print(f"Note: {before[-1].name} has not passed yet. To grade it: make project {arguments_of(before[-1])}")
    print_work(step, typed.left)
    return 0


def main(*arguments: str) -> int:
    return run_command(start, arguments)
