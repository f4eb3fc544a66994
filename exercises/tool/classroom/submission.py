"""Finds a student's sources in whatever they have uploaded: the files, their folder, or a whole handout or course."""
from __future__ import annotations

import os
import re
import shutil
from pathlib import Path
from typing import Callable

from common import source_file
from common.cfile import blank_noise
from common.chapter import Chapter, Trouble
from updating.cut import with_names

CHAPTER_FOLDER = re.compile(r"\d\d-[a-z]+")
EXERCISES = ("project", "warmup", "labs", "exam")  # those of no chapter
DEFINES_NODE_START = re.compile(r"\bnode_start\s*\([^;{]*\)\s*\{")
FILES_LISTED_MAX = 20


def files_in(upload: Path) -> list[Path]:
    """Relative paths, the shortest first. Editors and archives from macOS add hidden files and folders."""
    paths = (path.relative_to(upload) for path in upload.rglob("*") if path.is_file() and not path.is_symlink())
    return sorted((path for path in paths if not any(part.startswith((".", "__MACOSX")) for part in path.parts)),
                  key=lambda path: (len(path.parts), path))


def is_generated(folder: Path) -> bool:
    """Whether it is a copy of the reference that `make hunt` has made, or the reference itself."""
    pattern = r"(^|/)(hunt(/\d)?$|chapters/\d\d-|build/(exercise|project)/|reference/\d-)"
    return bool(re.search(pattern, folder.as_posix()))


def is_backup(folder: Path) -> bool:
    """`make reset` and `make project-take` make these."""
    return bool(re.search(r"(^|/)(src\.before-|saved/\d+(/|$))", folder.as_posix()))


def of_other_exercise(folder: Path, name: str) -> bool:
    return any(part != name and (CHAPTER_FOLDER.fullmatch(part) or part in EXERCISES) for part in folder.parts[-2:])


def choose(folders: list[Path], name: str, is_edited: Callable[[Path], bool]) -> tuple[Path, str]:
    """The likeliest folder with the student's work on this exercise, and why it is preferred to the next best."""
    def merits(folder: Path) -> dict[str, int]:
        return {"it is not a backup": not is_backup(folder),
                "it does not belong to another exercise": not of_other_exercise(folder, name),
                "its files differ from the skeletons": is_edited(folder),
                f"its path has {name}": name in folder.parts,
                "it is named src": folder.name == "src",
                "it is nearer to the top": -len(folder.parts)}

    best, *others = sorted(folders, key=lambda folder: list(merits(folder).values()), reverse=True)
    reasons = [reason for other in others[:1]
               for reason, merit in merits(best).items() if merit != merits(other)[reason]]
    return best, reasons[0] if reasons else "it comes first in the alphabet"


def project_folders(upload: Path, files: list[Path]) -> list[Path]:
    """The project's folder src/ if it can be recognized, or else each folder that holds a whole program."""
    folders = [path.parents[1] / "src" for path in files if path.parts[-2:] == ("grader", "grader.h")]
    folders += [folder for path in files for folder in path.parents if folder.parts[-2:] == ("project", "src")]
    if folders:
        return [folder for folder in folders if any(path.is_relative_to(folder) for path in files)]
    sources = [path for path in files
               if path.suffix in (".c", ".h") and not any(map(CHAPTER_FOLDER.fullmatch, path.parts))]
    mains = {path.parent for path in sources
             if DEFINES_NODE_START.search(blank_noise(source_file.read(upload / path)))}
    if len(mains) > 1:
        return [next((above for above in folder.parents if above.name == "src"), folder) for folder in sorted(mains)]
    return [Path(os.path.commonpath([path.parent for path in sources]))] if sources else []


def chapter_folders(files: list[Path], chapter: Chapter) -> list[Path]:
    """Those with one of the chapter's files. A whole course also holds the reference, so only its src/ counts."""
    folders = [path.parent for path in files if path.name in chapter.files]
    if any(path.parts[-2:] == ("exercises", "course.mk") for path in files):
        return [folder for folder in folders if folder.parts[-3:] == ("exercises", chapter.name, "src")]
    return folders


def copy_sources(upload: Path, destination: Path, chapter: Chapter | None = None) -> str:
    """Copies the files of the project, or of a chapter's exercise. If several folders could be meant, returns which
    one was taken, and why."""
    def differs(folder: Path, given: Callable[[str], str]) -> bool:
        return any(with_names(chapter, source_file.read(upload / path)) != given(path.name)
                   for path in files if path.parent == folder and chapter and path.name in chapter.files)

    def is_edited(folder: Path) -> bool:
        return not chapter or differs(folder, chapter.skeleton)

    def is_namesake(folder: Path) -> bool:
        """A student may be called Hunt, or keep their work in a folder named chapters/."""
        if chapter and "chapters" in folder.parts:
            return differs(folder, chapter.reference)
        return folder == Path("hunt") and folder / "test_hunt.c" not in files

    name, files = chapter.name if chapter else "project", files_in(upload)
    found = sorted(set(chapter_folders(files, chapter) if chapter else project_folders(upload, files)))
    own = [folder for folder in found if not is_generated(folder)] or list(filter(is_namesake, found))
    folder, reason = choose(own, name, is_edited) if own else (None, "")
    others = [other for other in found if other != folder]
    inside = [other for other in others if folder in other.parents]
    chosen = [path.relative_to(folder) for path in files
              if folder and path.is_relative_to(folder) and not any(map(path.is_relative_to, inside))]
    shutil.rmtree(destination, ignore_errors=True)
    if not folder or not any(path.suffix == ".c" for path in chosen):
        contents = f"has: {listed(list(map(str, files)))}" if files else "is empty."
        raise Trouble(f"No C file of exercises/{name}/src/ was submitted. The submission {contents}")
    for path in chosen:
        (destination / path).parent.mkdir(parents=True, exist_ok=True)
        shutil.copyfile(upload / folder / path, destination / path)
    reason = reason if len(own) > 1 else "it is not a copy of the reference"
    return f"Graded {folder}/ and not {listed([f'{other}/' for other in others])}, because {reason}." if others else ""


def listed(names: list[str]) -> str:
    return ", ".join(names[:FILES_LISTED_MAX] + (["..."] if len(names) > FILES_LISTED_MAX else []))
