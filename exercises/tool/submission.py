"""Finds a student's sources in whatever they have uploaded: the files, their folder, or a whole handout or course."""
from __future__ import annotations

import os
import re
import shutil
from pathlib import Path

from chapter import Chapter, Trouble

CHAPTER_FOLDER = re.compile(r"\d\d-[a-z]+")
FILES_LISTED_MAX = 20


def files_in(upload: Path) -> list[Path]:
    """Relative paths, the shortest first. Editors and archives from macOS add hidden files and folders."""
    paths = (path.relative_to(upload) for path in upload.rglob("*") if path.is_file() and not path.is_symlink())
    return sorted((path for path in paths if not any(part.startswith((".", "__MACOSX")) for part in path.parts)),
                  key=lambda path: (len(path.parts), path))


def project_folder(files: list[Path]) -> Path | None:
    for path in files:
        if path.parts[-2:] == ("grader", "grader.h"):
            return path.parents[1] / "src"
    for path in files:
        for folder in path.parents:
            if folder.parts[-2:] == ("project", "src"):
                return folder
    folders = [path.parent for path in files
               if path.suffix in (".c", ".h") and not any(map(CHAPTER_FOLDER.fullmatch, path.parts))]
    return Path(os.path.commonpath(folders)) if folders else None


def chapter_folder(files: list[Path], chapter: Chapter) -> Path | None:
    """A folder with one of the chapter's files. In a whole course, chapters/ and build/ hold the reference."""
    folders = [path.parent for path in files if path.name in chapter.files]
    if any(path.parts[-2:] == ("exercises", "course.mk") for path in files):
        folders = [folder for folder in folders if folder.parts[-3:] == ("exercises", chapter.name, "src")]
    return next((folder for folder in folders if chapter.name in folder.parts), folders[0] if folders else None)


def copy_sources(upload: Path, destination: Path, chapter: Chapter | None = None) -> None:
    """Copies the files of the project, or of a chapter's exercise."""
    files = files_in(upload)
    folder = chapter_folder(files, chapter) if chapter else project_folder(files)
    chosen = [path.relative_to(folder) for path in files if folder and path.is_relative_to(folder)]
    shutil.rmtree(destination, ignore_errors=True)
    if not folder or not any(path.suffix == ".c" for path in chosen):
        listed = ", ".join([*map(str, files[:FILES_LISTED_MAX]), *["..."] * (len(files) > FILES_LISTED_MAX)])
        raise Trouble(f"No C file of exercises/{chapter.name if chapter else 'project'}/src/ was submitted. "
                      + (f"The submission has: {listed}" if files else "The submission is empty."))
    for path in chosen:
        (destination / path).parent.mkdir(parents=True, exist_ok=True)
        shutil.copyfile(upload / folder / path, destination / path)
