"""The reading list of a chapter: `<!-- table: reading [FILE:LESSON ...] -->`.

The core of a chapter is the files that its lessons quote, and the header of each quoted source. Of its demo programs,
only the plain modules are part of the core. An argument such as `replica.c:applying` adds any other file to a lesson.
The remaining files are listed by folder, as not taught. The same page describes each such folder in a comment:

    <!-- folder src/extras/: the row cache and the pushdown hooks -->

A description of a component, such as src/planner/, covers the folders below it that have none of their own.
"""
from __future__ import annotations

import os
import re

from common import layout
from common.chapter import Chapter, Trouble, names, read
from common.numbering import Lesson
from pages import owners
from pages.pages import reading_page

DESCRIPTION = re.compile(r"^<!-- folder (\S+)/: (.+?) -->$", re.M)


def core_files(chapter: str, additions: list[str], lessons: list[Lesson] | None = None) -> dict[str, Lesson]:
    """path -> lesson, in reading order: by lesson, then by first excerpt, each header before its source.
    With `lessons`, only those count."""
    paths = {os.path.basename(path): path for path in layout.sources(f"chapters/{chapter}")}
    exercise, named = Chapter(chapter, names), []
    for addition in additions:
        name, _, step = addition.partition(":")
        if name not in paths or step not in exercise.lessons:
            raise Trouble(f"{addition}: expected FILE:LESSON, with a file and a lesson's name of chapters/{chapter}")
        named.append((name, exercise.lessons[step]))
    quoted = [(name, lesson) for name, lesson in owners.quoted(chapter, lessons).items()
              if name != "node.c" and "/demo/" not in paths.get(name, "")]
    plain = [(hole.file, exercise.lessons[hole.step]) for hole in exercise.holes if exercise.is_plain(hole.step)]
    core: dict[str, Lesson] = {}
    for name, lesson in sorted([*named, *quoted, *plain], key=lambda entry: entry[1]):
        for part in (name.removesuffix(".c") + ".h", name):
            if part in paths and (lessons is None or lesson in lessons):
                core.setdefault(paths[part], lesson)
    return core


def lesson_lines(root: str, core: dict[str, Lesson]) -> list[str]:
    lines = []
    for lesson in sorted(set(core.values())):
        paths = [os.path.relpath(path, root) for path in core if core[path] == lesson]
        links = ", ".join(f"[`{os.path.basename(path)}`]({path})" for path in paths)
        lines.append(f"- Lesson {lesson.number}: {links}")
    return lines


def folder_lines(root: str, core: dict[str, Lesson]) -> list[str]:
    descriptions = dict(DESCRIPTION.findall(read(reading_page(os.path.basename(root)))))

    def folder_of(path: str) -> str:
        own = os.path.relpath(os.path.dirname(path), root)
        return own if own in descriptions else "/".join(own.split("/")[:2])

    taught = set(map(folder_of, core))
    others = {folder_of(path) for path in layout.sources(root) if path not in core} - {"."}
    for folder in sorted(others ^ set(descriptions)):
        raise Trouble(f"add a line <!-- folder {folder}/: what its other files do -->" if folder in others else
                      f"{folder}/ has no file outside the reading list: remove its <!-- folder --> line")
    return [f"- {'The rest of ' if folder in taught else ''}[`{folder}/`]({folder}/): {description}"
            for folder, description in descriptions.items()]


def block(chapter: str, arguments: str) -> list[str]:
    root = f"chapters/{chapter}"
    core = core_files(chapter, arguments.split())
    folders = folder_lines(root, core)
    others = ["Not taught:", "", *folders] if folders else []
    if reading_page(chapter) == f"{root}/README.md":  # its block `sources` lists the core
        return others
    lines = lesson_lines(root, core) + (["", *others] if others else [])
    return ["**These files contain the solutions.** The lessons quote what you need, so read a lesson's files after "
            "you have solved it.", "",
            '<details markdown="1"><summary>The files in order</summary>',
            "", *lines, "", "</details>"]
