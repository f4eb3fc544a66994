"""Which lessons a command means: LESSON=4.2, or several, as in LESSON=4.1,4.2.

Up to release 0.13, commands named a lesson as CH=04 LESSON=3, as STEP=3, or as CH=04.3. Those digits now belong to
other lessons, so each of these forms is refused with the chapter's list.
"""
from __future__ import annotations

from common import old_numbers
from common.chapter import Chapter, Trouble, with_holes
from common.numbering import number_of

EXAMPLE = "name a lesson by its number, such as LESSON=4.2"


def chapter_named(word: str) -> Chapter | None:
    return next((Chapter(name) for name in with_holes() if word and word.zfill(2) in (name, name[:2])), None)


def lesson_list(chapter: Chapter) -> str:
    digits = {name: digit for digit, name in old_numbers.NAMES.get(chapter.number, {}).items()}
    width = max(len(chapter.lesson(step)) for step in chapter.steps)
    lines = [f"The lessons of {chapter.name} are:"]
    for step in chapter.steps:
        former = f"({chapter.number}.{digits[step]} until release 0.13)" if step in digits else ""
        lines.append(f"  LESSON={chapter.number_of(step)}  {chapter.lesson(step):<{width}}  {former}".rstrip())
    return "\n".join(lines)


def refusal(reason: str, *chapter_words: str) -> Trouble:
    """With the lists of the chapters that these words name, or else with an example."""
    chapters = {chapter.name: chapter for chapter in map(chapter_named, chapter_words) if chapter}
    if not chapters:
        return Trouble(f"{reason}: {EXAMPLE}")
    return Trouble("\n".join([f"{reason}.", *map(lesson_list, chapters.values())]))


def lesson_named(word: str, chapter_word: str = "") -> tuple[Chapter, str]:
    """`chapter_word` is the value of CH=, if there is one."""
    prefix, dot, label = word.strip().partition(".")
    if not dot:
        raise refusal(f"LESSON={word} is not a lesson's number", chapter_word)
    chapter = chapter_named(prefix)
    for step in chapter.steps if chapter else []:
        if chapter and chapter.number_of(step) == number_of(chapter.name, label):
            return chapter, step
    raise refusal(f"There is no lesson {word}", prefix)


def chapter_and_steps(given: dict[str, str]) -> tuple[Chapter, list[str]]:
    """The chapter that CH= or LESSON= names, and the steps of LESSON= in their order, if it is given."""
    chapter_word = given.get("CH", "")
    if given.get("STEP"):
        raise refusal("STEP= names a step of the project, and needs STAGE=", chapter_word)
    if not given.get("LESSON"):
        return Chapter(chapter_word), []
    lessons = [lesson_named(word, chapter_word) for word in given["LESSON"].split(",")]
    chapter = Chapter(chapter_word) if chapter_word else lessons[0][0]
    for its_chapter, step in lessons:
        if its_chapter.name != chapter.name:
            raise refusal(f"Lesson {its_chapter.number_of(step)} is not in {chapter.name}", chapter.name)
    return chapter, chapter.in_order(step for _, step in lessons)
