"""The cut: which functions of an exercise are one learner's to write, and which were provided.

A release may add holes to a lesson and retire others. The skeletons in the learner's `base` folder record their own
cut. It follows today's, except that a finished lesson gains no hole, and keeps the functions that they wrote.
"""
from __future__ import annotations

import os
import re
from typing import Collection

from common import cfile, old_numbers
from common.chapter import Chapter, Hole, read

TODO = re.compile(r'\bTODO\s*\(\s*"([\w-]+)"')


def base_path(chapter: Chapter, file: str) -> str:
    return f"{chapter.marks}/base/{file}"


def files(chapter: Chapter) -> list[str]:
    """Today's files, and those of the learner's whose holes have all been retired."""
    folder = f"{chapter.marks}/base"
    earlier = [file for file in (sorted(os.listdir(folder)) if os.path.isdir(folder) else [])
               if os.path.exists(f"{chapter.learner}/{file}") and os.path.exists(chapter.path(file))]
    return list(dict.fromkeys(chapter.files + earlier))


def as_laid(chapter: Chapter, file: str) -> str:
    """The skeleton from which the learner's file was made. A submission has no record of it."""
    if os.path.exists(base_path(chapter, file)):
        return read(base_path(chapter, file))
    return chapter.skeleton(file) if file in chapter.files else ""


def steps_with_todo(chapter: Chapter, text: str) -> set[str]:
    """The text may be of any release."""
    return {old_numbers.name_of(chapter.number, tag) for tag in TODO.findall(cfile.without_comments(text))}


def with_names(chapter: Chapter, text: str) -> str:
    """The text with lessons' names in the TODOs that have digits, except in comments."""
    def rename(todo: re.Match[str]) -> str:
        if not cfile.blank_noise(text).startswith("TODO", todo.start()):
            return todo[0]
        return todo[0].replace(f'"{todo[1]}"', f'"{old_numbers.name_of(chapter.number, todo[1])}"')

    return TODO.sub(rename, text)


def holes_in(chapter: Chapter, skeleton: str) -> dict[str, str]:
    """The step of each hole, by the name of its function."""
    return {name: step for name, function in cfile.functions(skeleton).items()
            for step in steps_with_todo(chapter, function.text)}


def changed_functions(chapter: Chapter, file: str) -> set[str]:
    """Those of the skeleton in which the learner has written code."""
    path, laid = f"{chapter.learner}/{file}", cfile.functions(as_laid(chapter, file))
    if not os.path.exists(path):
        return set()
    try:
        mine = cfile.functions(read(path))
    except cfile.NotFound:  # in the middle of an edit
        left = steps_with_todo(chapter, read(path))
        return {name for name, step in holes_in(chapter, as_laid(chapter, file)).items() if step not in left}
    return {name for name, function in laid.items()
            if name not in mine or (not mine[name].is_stub and mine[name].text.split() != function.text.split())}


def retired_holes(chapter: Chapter) -> list[Hole]:
    """Holes of the learner's that today's exercise provides."""
    today = {(hole.file, hole.function) for hole in chapter.holes}
    return [Hole(step, file, name, "") for file in files(chapter)
            for name, step in holes_in(chapter, as_laid(chapter, file)).items()
            if (file, name) not in today and name in cfile.functions(chapter.reference(file))]


def all_holes(chapter: Chapter) -> list[Hole]:
    """What the reference must replace, if it takes the place of the learner's work on a step."""
    return chapter.holes + retired_holes(chapter)


def own_holes(chapter: Chapter) -> list[Hole]:
    """The functions that the learner has written or must write, without those that an earlier release provided."""
    names = {file: {*holes_in(chapter, as_laid(chapter, file)), *changed_functions(chapter, file)}
             for file in files(chapter) if os.path.exists(f"{chapter.learner}/{file}")}
    return [hole for hole in all_holes(chapter) if hole.function in names.get(hole.file, ())]


def skeleton(chapter: Chapter, file: str, finished: Collection[str]) -> str:
    """Today's skeleton of a file that the learner has. `finished` are the steps that gain no hole."""
    text, laid = chapter.reference(file), as_laid(chapter, file)
    before, changed = holes_in(chapter, laid), changed_functions(chapter, file)
    today = {hole.function: hole for hole in chapter.holes if hole.file == file}
    for name in (before.keys() - today.keys()) & changed & cfile.functions(text).keys():
        if before[name] in finished:
            text = cfile.splice(text, name, with_names(chapter, cfile.functions(laid)[name].text), file)
    # A new hole may be a part of a retired one. The learner's own version of that does not call it.
    unused = {name for name in today if cfile.find(text, name, file).is_static
              and len(re.findall(rf"\b{name}\b", cfile.blank_noise(text))) == 1}
    for name, hole in today.items():
        if name in before or name in changed or (hole.step not in finished and name not in unused):
            text = cfile.empty(text, name, hole.step, hole.task, file)
    return text


def first_skeleton(chapter: Chapter, file: str, finished: Collection[str]) -> str:
    """The skeleton of a file that the learner has never had. It is complete if a finished step has gained it."""
    return chapter.skeleton(file, without=[step for step in finished if may_stand_in(chapter, step, file)])


def may_stand_in(chapter: Chapter, step: str, file: str) -> bool:
    """The reference's version of a gained file serves only a learner who has other code for that step."""
    others = (chapter.files_of([step]) | chapter.lost_files(step)) - {file}
    return chapter.has_gained(step, file) and any(os.path.exists(f"{chapter.learner}/{each}") for each in others)
