"""`make progress`: the map of the course on one screen, with what has passed, and one next action."""
from __future__ import annotations

import itertools
import os
import textwrap
from pathlib import Path
from typing import Iterator

import learner
import project_steps
import warmup
from challenge_files import Challenge, all_challenges
from challenge_score import show
from chapter import Chapter, with_holes
from course_map import SUBJECTS, Subject, is_on_main_path, subject_of_chapter
from project_build import REQUIRED_STAGES, page_of, walkthrough_pages

PASSED, OPEN, TAKEN, EDITED = "#", ".", "s", "~"
WIDTHS = (13, 9, 30, 28)  # of the columns
NO_BREAK = "\N{NO-BREAK SPACE}"


def verdicts_of(stage: int) -> project_steps.Verdicts:
    return project_steps.load_marks().get("stages", {}).get(str(stage), {}).get("tests", {})


def stage_marks(stage: int) -> str:
    done = project_steps.steps_done(stage, verdicts_of(stage))
    return "".join(PASSED if step.number in done else OPEN for step in project_steps.steps_of(stage))


def lesson_marks(chapter: Chapter) -> str:
    marks = learner.load_marks(chapter)
    states = {PASSED: learner.passed_steps(chapter), EDITED: marks.get("passed", {}).get("steps", []),
              TAKEN: set(marks.get("seen", [])) - learner.unwritten_steps(chapter)}
    return "".join(next((mark for mark, steps in states.items() if step in steps), OPEN) for step in chapter.steps)


def challenge_marks(challenge: Challenge) -> str:
    """A mark for each target, and the best figure."""
    best = project_steps.load_marks().get("challenges", {}).get(challenge.name, {}).get("figure")
    if best is None:
        return OPEN * len(challenge.targets)
    return f"{(PASSED * challenge.targets_met(best)).ljust(len(challenge.targets), OPEN)} {show(best)}"


def challenges_of(subject: Subject) -> list[Challenge]:
    return [each for each in all_challenges() if subject_of_chapter(each.chapters[0]) == subject]


def row(*cells: list[str]) -> Iterator[str]:
    """A cell has several items, and continues on the next line if they do not fit."""
    texts = ["  ".join(item.replace(" ", NO_BREAK) for item in cell) for cell in cells]
    columns = [textwrap.wrap(text, width - 1, break_long_words=False, break_on_hyphens=False)
               for text, width in zip(texts, WIDTHS)]
    for line in itertools.zip_longest(*columns, fillvalue=""):
        yield "".join(text.ljust(width) for text, width in zip(line, WIDTHS)).replace(NO_BREAK, " ").rstrip()


def table(chapters: list[Chapter]) -> Iterator[str]:
    yield from row([""], ["steps"], ["lessons"] if chapters else [], ["challenges: targets, best"])
    for subject in SUBJECTS:
        challenges = [f"{each.name} {challenge_marks(each)}" for each in challenges_of(subject)]
        if subject.optional_stage:
            challenges.append(f"stage {subject.optional_stage} {stage_marks(subject.optional_stage)}")
        yield from row(subject.name.split(), [f"{subject.stage} {stage_marks(subject.stage)}"] if subject.stage else [],
                       [f"{each.number} {lesson_marks(each)}" for each in chapters
                        if subject_of_chapter(each.name) == subject], challenges)


def project_actions() -> Iterator[str]:
    """The open steps from the highest stage that was graded on. An optional stage counts once it is begun."""
    marks = project_steps.load_marks()
    graded = [int(stage) for stage in marks.get("stages", {})]
    if graded or not marks.get("challenges"):
        highest = max(graded, default=1)
        for stage in (highest, *range(highest + 1, REQUIRED_STAGES.stop)):
            for step in project_steps.steps_left(stage, verdicts_of(stage)):
                pages = [*walkthrough_pages(stage)[step.number - 1:step.number], page_of(stage)]
                yield (f"{step.name}: {step.title}\nread {pages[0]}\n"
                       f"then make project STAGE={stage} STEP={step.number}")


def lesson_actions(chapter: Chapter, main_path_only: bool) -> Iterator[str]:
    command = "grade" if os.path.isdir(chapter.learner) else "start"
    for step, mark in zip(chapter.steps, lesson_marks(chapter)):
        if mark in (OPEN, EDITED) and (not main_path_only or is_on_main_path(chapter.number, step)):
            yield (f"{chapter.in_words(step)}\nread {chapter.lesson(step)}\n"
                   f"then make {command} CH={chapter.number} LESSON={step}")


def challenge_actions(challenges: list[Challenge]) -> Iterator[str]:
    for each in challenges:
        if PASSED not in challenge_marks(each):
            yield f"challenge {each.name}\nread {each.page}\nthen make challenge NAME={each.name}"


def actions_from(chapter: Chapter, chapters: list[Chapter]) -> Iterator[str]:
    """The rest of this chapter, its challenges if the learner's own database is ready for them, and the main path."""
    begun = [step for step, mark in zip(chapter.steps, lesson_marks(chapter)) if mark != OPEN] or chapter.steps[:1]
    yield from lesson_actions(chapter, all(is_on_main_path(chapter.number, step) for step in begun))
    yield from challenge_actions([each for each in all_challenges() if each.chapters[-1] == chapter.name
                                  and OPEN not in stage_marks(each.stage)])
    for later in chapters[chapters.index(chapter) + 1:]:
        yield from lesson_actions(later, True)


def changed_at(*paths: str | Path) -> float:
    return max((os.path.getmtime(path) for path in paths if os.path.exists(path)), default=0)


def actions(chapters: list[Chapter]) -> Iterator[str]:
    """All that is left to do. What follows the learner's latest work comes first."""
    project_at = changed_at(project_steps.SOURCES, project_steps.MARKS)
    begun = [(changed_at(each.learner, learner.marks_path(each)), each) for each in chapters
             if os.path.isdir(each.learner)]
    chapter_at, latest = max(begun, key=lambda pair: pair[0], default=(0, None))
    if not project_at and not latest and not warmup.DONE.exists():
        yield f"the first five minutes\nread {warmup.PAGE}\nthen make warmup"
    if project_at >= chapter_at:
        yield from project_actions()
    if latest:
        yield from actions_from(latest, chapters)
    yield from (action for each in chapters for action in lesson_actions(each, True))
    yield from project_actions()
    yield from challenge_actions(all_challenges())
    yield from (action for each in chapters for action in lesson_actions(each, False))
    yield "run your database\nmake " + ("run MINE=1" if chapters else "project-run STAGE=7")


def main() -> None:
    chapters = [Chapter(name) for name in with_holes()]
    print("\n".join(table(chapters)))
    print(f"\n{PASSED} passed   {OPEN} open" +
          f"   {EDITED} edited since it passed   {TAKEN} solution taken, not graded" * bool(chapters))
    marks = project_steps.load_marks()
    graded = [mark["files"] for kind in ("stages", "challenges") for mark in marks.get(kind, {}).values()]
    if graded and project_steps.fingerprint() not in graded:
        print("Your own database was edited since it was last graded.")
    print("\nNext: " + next(actions(chapters)).replace("\n", "\n      "))
