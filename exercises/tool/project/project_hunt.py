"""`make hunt STAGE=n`: the learner repairs a copy of the reference that has an unnamed mistake of the catalogue."""
from __future__ import annotations

import contextlib
import hashlib
import io
import random
import re
import shutil
import subprocess
import textwrap
from pathlib import Path

from common.chapter import LEARNERS, Trouble
from project import project
from project.project_build import build_support, compile_folder, write_reference
from project.project_mistakes import HUNT_MARK, Mistake, apply_edits, mistakes_of
from project.project_options import Options, stage_of


def key_of(mistake: Mistake) -> str:
    """Nobody reads the answer by accident."""
    return hashlib.sha256(mistake.name.encode()).hexdigest()[:16]


def plant(mistake: Mistake, folder: Path) -> None:
    """Neither the layout of the code, the times of the files nor a compiler's warning shows where the edit is."""
    write_reference(mistake.stage, folder)
    apply_edits(folder, mistake.edits)
    files = sorted(folder.glob("*.[ch]"))
    for path in files:
        path.write_text(re.sub(r"^ +\n", "", path.read_text(), flags=re.M))
    if formatter := shutil.which("clang-format-22") or shutil.which("clang-format"):
        subprocess.run([formatter, "-i", "--style=file:.clang-format", *files], stderr=subprocess.DEVNULL)
    for path in files:
        path.touch()
    (folder / HUNT_MARK).write_text(key_of(mistake))
    build_support()
    with contextlib.redirect_stderr(io.StringIO()):
        compile_folder(folder)


def hunt(options: Options) -> int:
    stage = stage_of(options)
    folder = Path(LEARNERS, "project", "hunt", str(stage))
    mistakes = {key_of(each): each for each in mistakes_of(stage) if each.test}
    if folder.exists() and not (folder / HUNT_MARK).exists():
        raise Trouble(f"{folder}/ is not a hunt's folder. Move it away first.")
    planted = mistakes.get((folder / HUNT_MARK).read_text().strip()) if folder.exists() else None
    if not planted or options.get("AFRESH") == "1":
        if planted:
            print(f"The last bug was: {planted.title}.")
        if folder.exists():
            project.save_folder(folder, Path(LEARNERS, "project"))
        plant(random.choice([each for each in mistakes.values() if each != planted]), folder)
        print(f"{folder}/ now holds the reference as of stage {stage}, with one bug.\n"
              f"`make hunt STAGE={stage}` grades that folder. Read its report, repair the bug, and run it again.")
        return 0
    assert planted.test
    graded = {"STAGE": str(stage), "SRC": str(folder)}
    # The test that catches the bug comes first, so that a failure is reported quickly.
    if project.grade({**graded, "TEST": planted.test}, advises=False) or project.grade(graded, advises=False):
        print(f"{folder}/ still has a bug. To give up and get another: make hunt STAGE={stage} AFRESH=1")
        return 1
    print(textwrap.fill(f"Repaired. The bug was: {planted.title}. {planted.cause}", 110))
    print(f"Another one: make hunt STAGE={stage} AFRESH=1")
    return 0
