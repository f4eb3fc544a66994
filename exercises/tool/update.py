"""`make update`: merges today's exercise into a learner's files, and repairs what no longer compiles.

Every file that it changes is kept as a copy, and every lesson that had passed stays passed.
"""
from __future__ import annotations

import os
from typing import Collection

import cfile
import cut
import learner
import repair
from chapter import Chapter, Trouble, read, write
from overlay import compiles

INDENT = " " * 11


def proven_functions(chapter: Chapter, file: str) -> set[str]:
    """The functions of a file that cannot have a typing error, because a lesson has passed with them as they are. Also
    the retired holes of unfinished lessons and their helpers, which the update discards in any case."""
    path, passed, finished = f"{chapter.learner}/{file}", learner.passed_steps(chapter), learner.finished_steps(chapter)
    text = read(path) if os.path.exists(path) else ""
    try:
        functions = cfile.functions(text)
    except cfile.NotFound:  # in the middle of an edit
        return set()
    laid, today = cut.as_laid(chapter, file), {hole.function for hole in chapter.holes}
    holes, given = cut.holes_in(laid), functions.keys() & cfile.functions(laid).keys()
    proven = {name for name, step in holes.items() if step in passed or (step not in finished and name not in today)}
    if passed:
        proven |= given - holes.keys()
    unproven_helpers = repair.unreachable(repair.without(text, given - proven), laid)
    return proven | set(repair.helpers(text, laid)).difference(unproven_helpers)


def rename_in(chapter: Chapter, file: str) -> None:
    path, passed = f"{chapter.learner}/{file}", learner.passed_steps(chapter)
    text = repair.renamed(read(path), chapter.new_names(file))
    if text != read(path):
        kept = learner.rewrite(chapter, file, text)
        if passed:
            learner.mark_passed(chapter, passed, chapter.steps)
        print(f"  renamed  {path} now uses today's names; yours is kept in {kept}")


def replaced_whole(chapter: Chapter, file: str, proven: set[str]) -> repair.Repaired | None:
    """The skeleton, with the reference's functions for those that are written. None if some have not passed."""
    text, reference, passed = read(f"{chapter.learner}/{file}"), chapter.reference(file), learner.passed_steps(chapter)
    own = repair.own_functions(text, reference)
    if not passed or not proven >= {*own, *repair.unreachable(text, reference)}:
        return None
    result = cut.as_laid(chapter, file)
    written = {name for name, function in cfile.functions(text).items() if not function.is_stub}
    for name, step in cut.holes_in(result).items():
        if name in written or step in passed:
            result = cfile.splice(result, name, cfile.find(reference, name, file).text, file)
    return repair.Repaired(result, own, repair.helpers(text, reference))


def record_repair(chapter: Chapter, file: str, replaced: Collection[str], passed: list[int]) -> None:
    """The replaced functions no longer count as the learner's, but their lessons stay finished and passed."""
    laid, marks = cut.as_laid(chapter, file), learner.load_marks(chapter)
    steps = {step for name, step in cut.holes_in(laid).items() if name in replaced}
    for name in replaced:
        laid = cfile.splice(laid, name, cfile.find(chapter.reference(file), name, file).text, file)
    write(cut.base_path(chapter, file), laid)
    if passed:
        learner.save_marks(chapter, {**marks, "repaired": sorted({*marks.get("repaired", []), *steps})})
        learner.mark_passed(chapter, passed, chapter.steps)


def report_broken(chapter: Chapter, file: str) -> None:
    print(f"  broken   {chapter.learner}/{file} does not compile. Code that has not passed is left as you wrote it.\n"
          f"{INDENT}make grade CH={chapter.number} shows the errors.")
    for hole in cut.retired_holes(chapter):
        if hole.file == file and hole.step not in learner.passed_steps(chapter):
            print(f"{INDENT}To write {chapter.in_words(hole.step)} as it is today, replace the body of {hole.function} "
                  f'with TODO("{hole.step}", ""); and update again.')


def repair_file(chapter: Chapter, file: str, proven: set[str]) -> None:
    """Where code that had passed no longer compiles, the reference's takes its place."""
    path, passed = f"{chapter.learner}/{file}", learner.passed_steps(chapter)
    text, reference = read(path), chapter.reference(file)
    if text == cut.as_laid(chapter, file) or compiles(chapter, text):
        return
    if not compiles(chapter, reference):
        raise Trouble(f"{path} could not be checked, because the reference's {file} does not compile either")
    result = (repair.repair(text, reference, proven, lambda variant: compiles(chapter, variant))
              or replaced_whole(chapter, file, proven))
    if result and result.text != text:
        kept = learner.rewrite(chapter, file, result.text)
        record_repair(chapter, file, result.replaced, passed)
        print(f"  repaired {path}, which no longer compiled with this release; yours is kept in {kept}")
        for words, names in ("the reference's code replaces", result.replaced), ("removed:", result.removed):
            if names:
                print(f"{INDENT}{words} {', '.join(names)}")
        if passed:
            print(f"{INDENT}your passes stay: {chapter.in_words(*passed)}")
    if not compiles(chapter, read(path)):
        report_broken(chapter, file)


def describe_cut(chapter: Chapter) -> None:
    """Says where the learner's holes differ from those that the lessons describe."""
    own = {(hole.file, hole.function) for hole in cut.own_holes(chapter)}
    for step in chapter.steps:
        lesson = chapter.in_words(step).capitalize()
        provided = [hole.function for hole in chapter.holes
                    if hole.step == step and (hole.file, hole.function) not in own]
        retired = [hole.function for hole in cut.retired_holes(chapter) if hole.step == step]
        if provided:
            print(f"{lesson} now also asks for {', '.join(provided)}. Your files have the "
                  f"reference's; to write your own, start again with make reset CH={chapter.number}.")
        if retired:
            print(f"{lesson} no longer asks for {', '.join(retired)}. Your code stays; "
                  f"make solution CH={chapter.number} LESSON={step} shows the reference's.")


def update(chapter: Chapter) -> None:
    chapter.started()
    conflicts, finished = [], learner.finished_steps(chapter)
    proven = {file: proven_functions(chapter, file) for file in cut.files(chapter)}
    for file in proven:
        mine, base = f"{chapter.learner}/{file}", cut.base_path(chapter, file)
        if not os.path.exists(mine):
            learner.create(chapter, file, finished)
            print(f"  created  {mine}")
        elif not os.path.exists(base):
            write(base, chapter.skeleton(file))
            print(f"  created  {mine}")
        elif not learner.is_outdated(chapter, file, finished):
            print(f"  current  {mine}")
        elif learner.update_file(chapter, file, finished):
            conflicts.append(mine)
    if conflicts:
        raise Trouble(learner.CONFLICT + ", ".join(conflicts))
    for file in proven:
        try:
            rename_in(chapter, file)
            repair_file(chapter, file, proven[file])
        except cfile.NotFound:  # in the middle of an edit
            report_broken(chapter, file)
    describe_cut(chapter)
