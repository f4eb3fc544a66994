"""`make update`: merges today's exercise into a learner's files, and repairs what no longer compiles.

Every file that it changes is kept as a copy, and every lesson that had passed stays passed. Afterwards the only
compiler errors are the learner's own.
"""
from __future__ import annotations

import os
import re
from typing import Collection, Mapping

from common import cfile
from common.chapter import WORK, Chapter, Trouble, read, write
from grading.overlay import first_error
from updating import blame, cut, learner, repair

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
    holes, given = cut.holes_in(chapter, laid), functions.keys() & cfile.functions(laid).keys()
    proven = {name for name, step in holes.items() if step in passed or (step not in finished and name not in today)}
    if passed:
        proven |= given - holes.keys()
    unproven_helpers = repair.unreachable(repair.without(text, given - proven), laid)
    return proven | set(repair.helpers(text, laid)).difference(unproven_helpers)


def rename_in(chapter: Chapter, file: str) -> None:
    path, passed = f"{chapter.learner}/{file}", learner.passed_steps(chapter)
    text = cut.with_names(chapter, repair.renamed(read(path), chapter.new_names(file)))
    if text != read(path):
        kept = learner.rewrite(chapter, file, text)
        learner.carry_passes(chapter, passed)
        print(f"  renamed  {path} now uses today's names; yours is kept in {kept}")


def migrated_text(chapter: Chapter, file: str, text: str, defined: Collection[str]) -> str:
    """The text with today's names, and with the provided functions that other files now call, if that compiles.
    Provided functions may be replaced, but never a hole. `defined` are the functions of all the learner's files."""
    reference, holes = chapter.reference(file), {hole.function for hole in cut.all_holes(chapter)}
    provided = {name: each for name, each in cfile.functions(reference).items() if name not in holes}
    gained = "".join(f"\n{each.text}\n" for name, each in provided.items() if not (each.is_static or name in defined))
    renamed = repair.renamed(text, chapter.new_names(file))
    if not gained and (renamed == text or not first_error(chapter, text)):
        return text
    compiler = repair.Compiler(lambda code: first_error(chapter, code), lambda name, _: not name or name in provided)
    result = repair.repair(renamed + gained, reference, compiler)
    return text if holes & result.errors.keys() or first_error(chapter, result.text) else result.text


def migrated_copies(chapter: Chapter, paths: Mapping[str, str]) -> dict[str, str]:
    """The paths of the copies to grade in place of files that were never updated, as those of a submission."""
    if not learner.awaits_update(chapter):
        return {}
    texts, copies = {file: read(path) for file, path in paths.items() if file.endswith(".c")}, {}
    try:
        defined = {name for text in texts.values() for name in cfile.functions(text)}
    except cfile.NotFound:  # in the middle of an edit
        return {}
    for file in texts.keys() & chapter.files:
        if (migrated := migrated_text(chapter, file, texts[file], defined)) != texts[file]:
            copies[file] = f"{WORK}/migrated/{chapter.name}/{file}"
            write(copies[file], migrated)
    return copies


def protected_steps(chapter: Chapter) -> set[str]:
    """Those that must not get a TODO, because they have passed, or a step that needs them has."""
    return {step for passed in learner.passed_steps(chapter) for step in (passed, *chapter.needs(passed))}


def compiler_for(chapter: Chapter, file: str, proven: Collection[str], lost: Collection[str]) -> repair.Compiler:
    """`lost` are the functions of the files that were set aside. A call of one would compile, but not link."""
    def error_in(text: str) -> str:
        code = cfile.blank_noise(" ".join(each.text for each in cfile.functions(text).values()))
        missing = sorted(set(lost).intersection(re.findall(r"\w+", code)))
        return first_error(chapter, text) or (f"{missing[0]} is gone" if missing else "")

    def blames_release(function: str, error: str) -> bool:
        is_proven = function in proven if function else bool(learner.passed_steps(chapter))
        return is_proven or (learner.awaits_update(chapter) and not blame.is_learners(error, file))

    return repair.Compiler(error_in, blames_release)


def set_aside_added_files(chapter: Chapter) -> set[str]:
    """Removes the files that the learner has added and that the release has broken: sources, and copies of the
    chapter's headers. Returns the functions that only they defined."""
    lost: set[str] = set()
    added = {file: path for file, path in learner.sources_of(chapter).items() if file not in cut.files(chapter)}
    for file in sorted(added, key=lambda name: name.endswith(".c")):
        is_copy = os.path.exists(chapter.path(file))
        if file.endswith(".c"):
            texts = [read(added[file])]
        else:
            texts = [chapter.reference(each) for each in chapter.files if is_copy]
        error = next(filter(None, (first_error(chapter, text) for text in texts)), "")
        if error and compiler_for(chapter, file, (), ()).blames_release("", error):
            passed = learner.passed_steps(chapter)
            if not is_copy:
                lost |= {name for name, each in cfile.functions(texts[0]).items() if not each.is_static}
            kept = learner.keep(chapter, file)
            os.remove(added[file])
            learner.carry_passes(chapter, passed)
            print(f"  removed  {added[file]}, which does not compile with this release; it is kept in {kept}\n"
                  f"{INDENT}{error}")
        elif error:
            report_broken(chapter, file)
    return lost


def record_provided(chapter: Chapter, file: str, provided: Collection[str], protected: Collection[str]) -> None:
    """These functions no longer count as the learner's, but the protected lessons among theirs stay finished."""
    laid, marks = cut.as_laid(chapter, file), learner.load_marks(chapter)
    steps = {step for name, step in cut.holes_in(chapter, laid).items() if name in provided and step in protected}
    for name in provided:
        if name in cfile.functions(laid):
            laid = cfile.splice(laid, name, cfile.find(chapter.reference(file), name, file).text, file)
    write(cut.base_path(chapter, file), laid)
    if steps:
        learner.save_marks(chapter, {**marks, "repaired": chapter.in_order([*marks.get("repaired", []), *steps])})


def report_broken(chapter: Chapter, file: str) -> None:
    print(f"  broken   {chapter.learner}/{file} does not compile. The error seems to be your own, so that code stays.\n"
          f"{INDENT}make grade CH={chapter.number} shows it. Correct it, and update again.")


def apply_repair(chapter: Chapter, file: str, result: repair.Repaired) -> None:
    """A replaced function of a lesson that has not passed is reopened, if the lesson still asks for it."""
    path, text = f"{chapter.learner}/{file}", result.text
    passed, protected = learner.passed_steps(chapter), protected_steps(chapter)
    removed = [name for name in cfile.functions(read(path)) if name not in cfile.functions(text)]
    reopened = [hole for hole in chapter.holes
                if hole.file == file and hole.function in result.errors and hole.step not in protected]
    for hole in reopened:
        text = cfile.empty(text, hole.function, hole.step, hole.task, file)
    provided = [name for name in result.errors if name not in {*removed, *(hole.function for hole in reopened)}]
    kept = learner.rewrite(chapter, file, text)
    record_provided(chapter, file, provided, protected)
    learner.carry_passes(chapter, passed)

    print(f"  repaired {path}, which did not compile with this release; yours is kept in {kept}")
    lines = [f"{name}: {error}" for name, error in result.errors.items()]
    for words, names in ("the reference's code replaces", provided), ("removed:", removed + result.dropped):
        if names:
            lines.append(f"{words} {', '.join(names)}")
    lines += [f"{hole.function} is a TODO again; see {chapter.lesson(hole.step)}" for hole in reopened]
    if passed:
        lines.append(f"your passes stay: {chapter.in_words(*passed)}")
    for line in lines:
        print(INDENT + line)


def repair_file(chapter: Chapter, file: str, compiler: repair.Compiler) -> bool:
    """Returns whether it compiles afterwards."""
    path = f"{chapter.learner}/{file}"
    text, reference = read(path), chapter.reference(file)
    if text == cut.as_laid(chapter, file) or not compiler.first_error(text):
        return True
    if error := first_error(chapter, reference):
        raise Trouble(f"{path} could not be checked, because the reference's {file} does not compile either: {error}")
    result = repair.repair(text, reference, compiler)
    if result.text != text:
        apply_repair(chapter, file, result)
    return not compiler.first_error(read(path))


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
                  f"make solution {chapter.option(step)} shows the reference's.")


def migrate(chapter: Chapter, lost: Collection[str], lists_current: bool) -> list[str]:
    """Merges and repairs each file once. Returns those that still do not compile."""
    finished, broken = learner.finished_steps(chapter), []
    proven = {file: proven_functions(chapter, file) for file in cut.files(chapter)}
    for file in proven:
        mine, base = f"{chapter.learner}/{file}", cut.base_path(chapter, file)
        if not os.path.exists(mine):
            learner.create(chapter, file, finished)
            print(f"  created  {mine}")
        elif not os.path.exists(base):
            write(base, chapter.skeleton(file))
            print(f"  created  {mine}")
        elif learner.is_outdated(chapter, file, finished):
            learner.update_file(chapter, file, finished)
        elif lists_current:
            print(f"  current  {mine}")
    for file in proven:
        try:
            rename_in(chapter, file)
            if not repair_file(chapter, file, compiler_for(chapter, file, proven[file], lost)):
                broken.append(file)
        except cfile.NotFound:  # in the middle of an edit
            broken.append(file)
    return broken


def update(chapter: Chapter) -> None:
    chapter.started()
    if learner.is_numbered(chapter):
        learner.rename_marks(chapter)
    lost, finished = set_aside_added_files(chapter), learner.finished_steps(chapter)
    broken = migrate(chapter, lost, lists_current=True)
    if finished - learner.finished_steps(chapter):  # a reopened lesson asks for today's functions
        broken = migrate(chapter, lost, lists_current=False)
    for file in broken:
        report_broken(chapter, file)
    if not broken:
        learner.record_release(chapter)
    describe_cut(chapter)
