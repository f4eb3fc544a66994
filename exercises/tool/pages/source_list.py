"""The table of an overview that lists the source files worth reading whole: `<!-- table: sources -->`.

These are the files that the chapter's required lessons teach: their part of the reading list, and the files with their
holes. In an optional chapter, all lessons count.

Line counts are approximate. A count that the page already states is kept while it is close to the truth, so that an
ordinary edit of a source file does not outdate the page.
"""
from __future__ import annotations

import os
import re

from common.chapter import Chapter, names, read
from common.numbering import Lesson
from pages import reading_list
from pages.pages import Page, reading_page

STATED = re.compile(r"\]\(([^)]+)\)&nbsp;\((\d+)\)")
TOLERANCE_SHARE, TOLERANCE_LINES = 0.15, 15


def files(chapter: str) -> dict[str, Lesson]:
    """The paths in reading order, each with the lesson that teaches it."""
    exercise = Chapter(chapter, names)
    lessons = [exercise.lessons[step] for step in exercise.required or exercise.lessons]
    additions = [addition for block in Page(reading_page(chapter)).blocks if block.name == "reading"
                 for addition in block.arguments.split()]
    core = reading_list.core_files(chapter, additions, lessons)
    for hole in exercise.holes:
        if exercise.lessons[hole.step] in lessons:
            core.setdefault(exercise.path(hole.file), exercise.lessons[hole.step])
    return dict(sorted(core.items(), key=lambda entry: entry[1]))


def line_count(path: str) -> int:
    return read(path).count("\n")


def approximate(count: int, stated: int | None) -> int:
    if stated and abs(stated - count) <= max(TOLERANCE_LINES, TOLERANCE_SHARE * count):
        return stated
    return max(10, round(count, -1))


def by_lesson(overview: Page) -> dict[Lesson, list[tuple[str, int]]]:
    """For each lesson, the addresses of its files from the overview, with their approximate lines."""
    stated = {address: int(count) for address, count in STATED.findall(overview.text)}
    found: dict[Lesson, list[tuple[str, int]]] = {}
    for path, lesson in files(overview.chapter).items():
        address = os.path.relpath(path, os.path.dirname(overview.path))
        found.setdefault(lesson, []).append((address, approximate(line_count(path), stated.get(address))))
    return found


def link(address: str, count: int) -> str:
    return f"[`{os.path.basename(address)}`]({address})&nbsp;({count})"
