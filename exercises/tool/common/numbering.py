"""The lessons of a chapter, from the names of their pages.

chapters/04-raft/lessons/2-replication.md is lesson 4.2. Its *name*, `replication`, identifies it in `holes`, in TODO
and TEST, and in a learner's marks, so renumbering a lesson only renames its page. Optional lessons have letters, as in
4.a.
"""
from __future__ import annotations

import os
import re
from typing import NamedTuple

from pages.course_map import ROUTE

FINAL_LESSON = "final/start-and-stop.md"
PAGE_NAME = re.compile(r"([1-9]|[a-z])-([a-z][a-z-]*)\.md")


class Lesson(NamedTuple):
    """The lessons of a chapter compare in their order."""
    number: str
    name: str
    page: str
    is_required: bool


def number_of(chapter: str, label: str) -> str:
    """`chapter` is a folder's name or its number, and `label` the digit or letter that begins a page's name."""
    prefix = chapter.partition("-")[0]
    return f"{int(prefix) if prefix.isdecimal() else prefix}.{label}"


def lesson_at(chapter: str, page: str) -> Lesson | None:
    """The lesson that a page or its solution is named after."""
    if page == FINAL_LESSON:
        return Lesson("final.1", "start-and-stop", page, False)
    named = PAGE_NAME.fullmatch(os.path.basename(page))
    if not named:
        return None
    return Lesson(number_of(chapter, named[1]), named[2], page, named[1].isdecimal() and chapter[:2] in ROUTE)


def lessons_in(chapter: str) -> list[Lesson]:
    """In order. `chapter` is a folder's name, or "final"."""
    folder = f"chapters/{chapter}/lessons"
    pages = [f"{folder}/{name}" for name in os.listdir(folder)] if os.path.isdir(folder) else []
    found = (lesson_at(chapter, page) for page in ([FINAL_LESSON] if chapter == "final" else pages))
    return sorted(lesson for lesson in found if lesson)


def with_chapters(commands: str) -> str:
    """Shell commands with the CH= that each LESSON= implies."""
    return re.sub(r"\bLESSON=(\w+)\.", lambda lesson: f"CH={lesson[1].zfill(2)} {lesson[0]}", commands)
