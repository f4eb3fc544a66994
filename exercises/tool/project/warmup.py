"""`make warmup`: the first five minutes. See exercises/warmup/README.md."""
from __future__ import annotations

import shutil
import sys
import textwrap
from pathlib import Path

from common.chapter import LEARNERS, Trouble
from project.project_build import build_program, build_support, page_of
from project.project_explain import Case
from project.project_grade import Failure, list_scenarios, run_scenario
from project.project_report import add_replay

PAGE, GIVEN = Path("exercises/warmup/README.md"), Path("exercises/warmup/given")
FIRST_CHAPTER = Path("chapters/00-start/README.md")
SOURCES = Path(LEARNERS, "warmup/src")
DONE = SOURCES / ".cairn" / "done"  # for `make progress`
SEEDS = list(range(1, 21))  # a power cut may spare an unsynced write
FIX = f"""\
The store replied OK while the write was only in memory. In
{SOURCES}/store.c, add this line to store_put, before its return:

    TRY(file_sync(store->file, error));

Then run `make warmup` again."""
TORN = """\
That line made your writes durable. The second test is meant to fail: the power
failed during a write, and the parts that did not reach the disk read as zeros."""


def copy_missing_files() -> None:
    SOURCES.mkdir(parents=True, exist_ok=True)
    for given in GIVEN.glob("*.[ch]"):
        if not (SOURCES / given.name).exists():
            shutil.copyfile(given, SOURCES / given.name)


def run_test(program: Path, name: str) -> Failure | None:
    scenario = next(each for each in list_scenarios(program, with_ungraded=True) if each.name == name)
    failure = run_scenario(program, scenario, SEEDS)
    print(f"{'FAIL' if failure else 'ok  '} {name}: {scenario.requirement}")
    if failure:
        add_replay(Case(program, scenario, failure), "")
        message = [textwrap.fill(line, 75) for line in failure.message.splitlines()]
        lines = ["", *failure.history, "", *message, "", f"film: {failure.film} (open it in a browser)", ""]
        print(textwrap.indent("\n".join(lines), "     "))
    return failure


def main() -> None:
    """A failing test is the expected outcome, so the exit status is 0 whenever the tests have run."""
    copy_missing_files()
    build_support()
    program = build_program(SOURCES, "grader")
    if run_test(program, "lost-write"):
        is_unchanged = (SOURCES / "store.c").read_bytes() == (GIVEN / "store.c").read_bytes()
        print(FIX if is_unchanged else f"The write is still lost. {PAGE} shows where the line goes.\n"
              f"To start again, delete {SOURCES}/store.c.")
        return
    DONE.parent.mkdir(exist_ok=True)
    DONE.touch()
    print(TORN if run_test(program, "torn-write") else "Your store survives torn writes too.")
    if FIRST_CHAPTER.exists():
        print(f"\nNext: read {FIRST_CHAPTER}")
    else:  # the handout has only the project
        print(f"\nNext: step 1.1, {page_of(1)}")


if __name__ == "__main__":
    try:
        main()
    except (Trouble, OSError) as error:
        sys.exit(str(error))
    except KeyboardInterrupt:
        sys.exit(130)
