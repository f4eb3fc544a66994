"""Finds required pages that depend on an optional lesson, and lessons with a wrong number. `make lint` runs it.

A lesson requires another if its tests call that lesson's functions. Whether its text relies on another cannot be
computed, so the author must decide: a sentence that refers to an optional page has to say "optional".
"""
from __future__ import annotations

import os
import re
from collections.abc import Iterator

from common.chapter import Chapter, read, with_holes
from pages import route
from pages.pages import Page, all_pages

Problem = tuple[str, int, str]  # path, line, message
SENTENCE = re.compile(r"\S.*?(?:[.?!]\)?\s|\n\n|\Z)", re.S)
LINK = re.compile(r"\[[^\]]*\]\(([^)#\s]*)[^)]*\)")
LESSON = re.compile(r"\b[Ll]essons?\s+(\d+\.\w)\b")
NUMBER = r"(?:\d+|final(?=\.\w))(?:\.\w)?\b"
MENTION = re.compile(rf"(?:\b[Ll]essons?\s+|\bLESSON=){NUMBER}(?:(?:,\s*|\s+(?:and|or|to)\s+)(?=\w+\.\w\b){NUMBER})*")
NUMBERED_LINK = re.compile(r"\[(?:[Ll]esson\s+)?(\d+\.\w)\b[^\]]*\]\(([^)#\s]*)")
CHANGELOG = "final/docs/changelog.md"  # it has the numbers of earlier releases


def exercise_problems(chapter: Chapter) -> Iterator[Problem]:
    solved = chapter.required
    for lesson in solved:
        skipped = [needed for needed in chapter.needs(lesson) if needed not in solved]
        if skipped:
            yield chapter.lesson(lesson), 1, f"its tests need {chapter.in_words(*skipped)}, which is optional"


def pages_named(sentence: str, here: route.Stop) -> Iterator[str]:
    for target in LINK.findall(sentence):
        yield os.path.normpath(os.path.join(os.path.dirname(here.path), target))
    for number in LESSON.findall(LINK.sub("", sentence)):
        for stop in route.stops().values():
            if stop.lesson and stop.lesson.number == number:
                yield stop.path


def text_problems(page: Page) -> Iterator[Problem]:
    prose = dict(page.prose)
    text = "\n".join(prose.get(number, "") for number in range(1, len(page.lines) + 1))
    for sentence in SENTENCE.finditer(text):
        if "optional" in sentence[0].lower():
            continue
        line = text.count("\n", 0, sentence.start()) + 1
        for path in filter(route.is_optional, pages_named(sentence[0], route.stops()[page.path])):
            yield page.path, line, f'"Next" skips {path}: explain here what is needed, and call that page "optional"'


def number_problems(path: str, text: str) -> Iterator[Problem]:
    """A page calls a lesson by its whole number, and a link with that number leads to it or to its solution."""
    numbers = {stop.path: stop.lesson.number for stop in route.stops().values() if stop.lesson}
    for mention in MENTION.finditer(text):
        for number in set(re.findall(NUMBER, mention[0])) - set(numbers.values()):
            yield path, text.count("\n", 0, mention.start()) + 1, f"no lesson has the number {number}"
    for link in NUMBERED_LINK.finditer(text):
        target = os.path.normpath(os.path.join(os.path.dirname(path), link[2])).replace("/solutions/", "/")
        if numbers.get(target, link[1]) != link[1]:
            line = text.count("\n", 0, link.start()) + 1
            yield path, line, f"the link says {link[1]}, but leads to {numbers[target]}"


def problems() -> Iterator[Problem]:
    for name in with_holes():
        yield from exercise_problems(Chapter(name))
    for stop in route.stops().values():
        if not stop.is_optional and os.path.exists(stop.path):
            yield from text_problems(Page(stop.path))
    for path in all_pages():
        if path != CHANGELOG:
            yield from number_problems(path, read(path))
