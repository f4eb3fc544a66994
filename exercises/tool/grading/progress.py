"""`make progress`: which required lessons have passed, or with ALL=1 what else has, and one next action."""
from __future__ import annotations

import itertools
import os
import textwrap
from pathlib import Path
from typing import Iterator

from common.chapter import Chapter, with_holes
from grading.lab_files import LABS
from pages import route
from pages.course_map import SUBJECTS, Subject, subject_of_chapter
from project import project_steps, warmup
from project.challenge_files import Challenge, all_challenges
from project.challenge_score import show
from project.project_build import REQUIRED_STAGES, page_of, walkthrough_pages
from updating import learner

PASSED, OPEN, OPTIONAL, TAKEN, EDITED = "#", ".", "-", "s", "~"
STATES = {PASSED: "passed", TAKEN: "solution taken", EDITED: "edited after passing", OPEN: "to do"}
WIDTHS = (13, 31, 8, 28)  # of the columns
NO_BREAK = "\N{NO-BREAK SPACE}"


def verdicts_of(stage: int) -> project_steps.Verdicts:
    return project_steps.load_marks().get("stages", {}).get(str(stage), {}).get("tests", {})


def stage_marks(stage: int) -> str:
    done = project_steps.steps_done(stage, verdicts_of(stage))
    return "".join(PASSED if step.number in done else OPEN for step in project_steps.steps_of(stage))


def route_steps(chapter: Chapter) -> list[str]:
    excused = learner.excused_steps(chapter, learner.passed_steps(chapter))
    return [step for step in chapter.required if step not in excused]


def lesson_marks(chapter: Chapter) -> str:
    marks = learner.load_marks(chapter)
    states = {PASSED: learner.passed_steps(chapter), EDITED: marks.get("passed", {}).get("steps", []),
              TAKEN: set(marks.get("seen", [])) - learner.unwritten_steps(chapter),
              OPEN: route_steps(chapter), OPTIONAL: chapter.steps}
    return "".join(next(mark for mark, steps in states.items() if step in steps) for step in chapter.steps)


def design_marks(chapter: Chapter) -> list[str]:
    """The chapter's "Design it yourself": a lab, a part of the examination, or a stage of the project."""
    from exam import exam  # the handout has neither chapters nor this module
    for lab in LABS:
        if lab.chapter == chapter.name:
            mark = EDITED if lab.was_edited() else PASSED
            return [f"(lab {(mark * lab.groups_passed()).ljust(len(lab.groups()), OPTIONAL)})"]
    if chapter.number == "04":
        return [f"(exam 2 {PASSED if exam.part_has_passed(2) else OPTIONAL})"]
    stage = {"03": 2, "05": 4}.get(chapter.number)
    return [f"(stage {stage} {stage_marks(stage).replace(OPEN, OPTIONAL)})"] if stage else []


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
    texts = ["  ".join(item.replace(" ", NO_BREAK) for item in cell).replace(")  ", ") ") for cell in cells]
    columns = [textwrap.wrap(text, width - 1, break_long_words=False, break_on_hyphens=False)
               for text, width in zip(texts, WIDTHS)]
    for line in itertools.zip_longest(*columns, fillvalue=""):
        yield "".join(text.ljust(width) for text, width in zip(line, WIDTHS)).replace(NO_BREAK, " ").rstrip()


def table(chapters: list[Chapter]) -> Iterator[str]:
    yield from row([""], ["chapters"] if chapters else [], ["project"], ["challenges: targets, best"])
    for subject in SUBJECTS:
        challenges = [f"{each.name} {challenge_marks(each)}" for each in challenges_of(subject)]
        if subject.optional_stage:
            challenges.append(f"stage {subject.optional_stage} {stage_marks(subject.optional_stage)}")
        lessons = []
        for chapter in chapters:
            if subject_of_chapter(chapter.name) == subject:
                lessons.append(" ".join([chapter.number, lesson_marks(chapter), *design_marks(chapter)]))
        steps = [f"{subject.stage} {stage_marks(subject.stage)}"] if subject.stage else []
        yield from row([subject.name], lessons, steps, challenges)


def project_actions() -> Iterator[str]:
    """The open steps from the highest stage that was graded on. An optional stage counts once it is begun."""
    marks = project_steps.load_marks()
    graded = [int(stage) for stage in marks.get("stages", {})]
    if graded or not marks.get("challenges"):
        highest = max(graded, default=1)
        for stage in (highest, *range(highest + 1, REQUIRED_STAGES.stop)):
            for step in project_steps.steps_left(stage, verdicts_of(stage)):
                pages = walkthrough_pages(stage)[step.number - 1:step.number]
                commands = [f"make {command} STAGE={stage} STEP={step.number}"
                            for command in (("start", "project") if pages else ("project",))]
                yield (f"{step.name}: {step.title}\nread {pages[0] if pages else page_of(stage)}\n"
                       f"then {', and '.join(commands)}")


def pages_to_read(page: str) -> str:
    """The page, after the overviews that lie between it and the previous exercise."""
    here, pages = route.stops()[page], [page]
    stops = list(route.stops().values())
    for stop in reversed(stops[1:stops.index(here)]):
        if stop.path in route.lessons() or here.is_optional and (stop.lesson or stop.chapter != here.chapter):
            break
        if stop.is_optional == here.is_optional:
            pages.insert(0, stop.path)
    return "read " + "\n and ".join(pages)


def lesson_actions(chapter: Chapter, steps: list[str]) -> Iterator[str]:
    command = "grade" if os.path.isdir(chapter.learner) else "start"
    for step, mark in zip(chapter.steps, lesson_marks(chapter)):
        if step in steps and mark not in (PASSED, TAKEN):
            pages = pages_to_read(chapter.lesson(step))
            yield f"{chapter.in_words(step)}\n{pages}\nthen make {command} {chapter.option(step)}"


def route_actions(chapters: list[Chapter]) -> Iterator[str]:
    for chapter in chapters:
        yield from lesson_actions(chapter, route_steps(chapter))


def challenge_actions(challenges: list[Challenge]) -> Iterator[str]:
    for each in challenges:
        if PASSED not in challenge_marks(each):
            yield f"challenge {each.name}\nread {each.page}\nthen make challenge NAME={each.name}"


def actions_from(chapter: Chapter, chapters: list[Chapter]) -> Iterator[str]:
    """The rest of this chapter, its challenges if the learner's own database is ready for them, and the route."""
    yield from lesson_actions(chapter, learner.steps_to_solve(chapter))
    yield from challenge_actions([each for each in all_challenges() if each.chapters[-1] == chapter.name
                                  and OPEN not in stage_marks(each.stage)])
    yield from route_actions(chapters[chapters.index(chapter) + 1:])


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
    has_project = project_at > 0 or not chapters  # the handout has no chapters
    if has_project and project_at >= chapter_at:
        yield from project_actions()
    if latest:
        yield from actions_from(latest, chapters)
    yield from route_actions(chapters)
    if has_project:
        yield from project_actions()
        yield from challenge_actions(all_challenges())
    if chapters:
        yield f"run the cluster on your code\n{pages_to_read(route.LAST_PAGE)}\nthen make run MINE=1"
    else:
        yield "run your database\nmake project-run STAGE=7"


def route_marks(chapters: list[Chapter]) -> dict[str, str]:
    """The mark of each required lesson, by its number, such as "1.2"."""
    return {chapter.number_of(step): mark for chapter in chapters
            for step, mark in zip(chapter.steps, lesson_marks(chapter))
            if step in chapter.required and mark != OPTIONAL}


def print_route(marks: dict[str, str]) -> None:
    print(f"Required lessons: {list(marks.values()).count(PASSED)} of {len(marks)} done\n")
    for subject in SUBJECTS:
        title = subject.name
        for mark, words in STATES.items():
            lessons = [lesson for lesson in marks
                       if marks[lesson] == mark and lesson.partition(".")[0].zfill(2) in subject.chapters]
            if lessons:
                print(f"  {title:<14}{words}: {' '.join(lessons)}")
                title = ""
    print("\nOptional lessons, labs, the project and challenges: make progress ALL=1")


def print_everything(chapters: list[Chapter]) -> None:
    print("\n".join(table(chapters)))
    if chapters:
        print('One mark for each lesson, step or target. In brackets: "Design it yourself".')
        print(f"{PASSED} passed  {OPEN} to do  {OPTIONAL} optional  {EDITED} edited after passing  "
              f"{TAKEN} solution taken")
    else:
        print(f"\nA mark for each step of a stage, and each target: {PASSED} passed  {OPEN} to do")
    marks = project_steps.load_marks()
    graded = [mark["files"] for kind in ("stages", "challenges") for mark in marks.get(kind, {}).values()]
    if graded and project_steps.fingerprint() not in graded:
        print("Your own database was edited since it was last graded.")


def main(everything: bool) -> None:
    """A learner who has begun the project always sees everything."""
    chapters = [Chapter(name) for name in with_holes()]
    if everything or not chapters or changed_at(project_steps.SOURCES, project_steps.MARKS):
        print_everything(chapters)
    else:
        print_route(route_marks(chapters))
    print("\nNext: " + next(actions(chapters)).replace("\n", "\n      "))
