"""`make handout`: the project without its solutions. See exercises/TEACHING.md.

Files keep their paths, so the grader's messages and the links between pages hold in the handout too.
"""
from __future__ import annotations

import os
import re
import sys
from pathlib import Path

from common.chapter import BUILD, Trouble
from project.project_build import PROJECT
from project.project_options import Options

Files = dict[str, str]  # the text of each path
TOOL, CLASSROOM = Path("exercises/tool"), PROJECT / "classroom"
COPIED = ["LICENSE", ".vscode/settings.json", "lib/*/*.[ch]",
          "chapters/06-simulation/src/**/*.[ch]",
          f"{TOOL}/run.py", f"{TOOL}/films/*.html", "exercises/warmup/README.md", "exercises/warmup/given/*",
          *(f"{PROJECT}/{pattern}" for pattern in (
              "flags.mk", "grader/**/*.[ch]", "host/*.[ch]", "README.md", "PROTOCOL.md", "[1-9]-*.md",
              "mistakes/[1-9]*", "DEBUGGING.md", "films/1-warmup.svg", "films/1-hunt.svg",
              "challenges/README.md", "challenges/*/README.md", "challenges/*/mistakes.md", "challenges/*/*.json"))]
# What pages say about the solutions. A longer passage is marked in its page.
OMITTED = re.compile("|".join([
    r"(?s:<!-- not in the handout -->.*?<!-- end of omission -->\n*)",
    r"(?s:\n## For teachers\n.*)",
    r"\nNext: read chapters/\S+\n",
    r"\s\[Walkthrough\]\(\S+\)\.",
    r"\s(?:Each|Its) command plants [^.]*\.",
    r"\n    make .* MISTAKE=.*\n",
    r"(?m:^(?:<!-- table: run|To step through).*MISTAKE=.*\n)",
    r"\| `make .*(?:MISTAKE=|project-take|hunt STAGE|start STAGE).*\n",
    r"\s(?:If you have none,\s`make project-take|`SRC=reference` grades|This transcript runs the reference)[^.]*\.",
    r" SRC=reference DIR=\$\(mktemp -d\)",
    r"\n.*\]\(solution\.md\)\.\n"]))
MISTAKE_EDITS = re.compile(r"^[-+@].*\n", re.M)
LINK = re.compile(r"\[([^\[\]]+)\]\((?!\w+:)([^()\s#]+)[^()\s]*\)")
README = f"""# Build a distributed database

This is the Cairn course's project. You write a database in C, and a grader tests it with power cuts and partitions.
Begin with [the first five minutes](exercises/warmup/README.md).
Then read the [overview]({PROJECT}/README.md) and [stage 1]({PROJECT}/1-wal.md).

    make warmup                      # lose a write to a power cut, and fix it
    mkdir -p {PROJECT}/src   # your files go here
    make project STAGE=1             # grade them
    make help                        # the other commands

You need GNU make 4.2 (on a Mac: `brew install make`, then type `gmake`), and GCC 16 or Clang 22.
`make` finds such a compiler, or installs one if your system has it as a package. The first run also installs Python,
libuv, xxHash, uthash and protobuf-c if they are missing. On Linux that needs root or `sudo`, except that with apt the
libraries can go into `~/.cache/cairn`. The chapters and lessons that the pages mention are in the full course.
You can do every stage without them.

After the first run, clangd and VS Code's C/C++ extension find `build/compile_commands.json`.
"""


def add_module(files: Files, name: str) -> None:
    """Adds a module of the tool, and those that it imports when it is loaded."""
    path = TOOL / f"{name.replace('.', '/')}.py"
    if path.exists() and str(path) not in files:
        files[str(path)] = path.read_text("utf-8")
        add_module(files, f"{name.partition('.')[0]}.__init__")
        for source, names in re.findall(r"^from (\S+) import (.*)", files[str(path)], re.M):
            for imported in [source] if "." in source else [f"{source}.{each}" for each in names.split(", ")]:
                add_module(files, imported)


def page_for_students(path: str, files: Files) -> str:
    """Of a link that leaves the handout, only the text remains."""
    def rewrite(link: re.Match[str]) -> str:
        target = os.path.normpath(Path(path).parent / link[2])
        return link[0] if any(f"{name}/".startswith(f"{target}/") for name in files) else link[1]

    return LINK.sub(rewrite, OMITTED.sub("", files[path]))


def handout_files() -> Files:
    files = {str(path): path.read_text("utf-8") for pattern in COPIED for path in sorted(Path().glob(pattern))}
    for path in files:
        if path.endswith(".md"):
            files[path] = page_for_students(path, files)
        elif path.endswith(".txt"):
            files[path] = MISTAKE_EDITS.sub("", files[path])
    for name in ("__main__", "project.project", "project.project_film", "project.challenge", "grading.progress"):
        add_module(files, name)
    return {**files, "README.md": README, ".gitignore": "/build/\n/data/\n",
            ".gitattributes": Path(".gitattributes").read_text(),
            "Makefile": (CLASSROOM / "Makefile").read_text(),
            "lib/deps": Path("lib/deps").read_text(),
            **{f"{TOOL}/{name}": Path("lib/make", name).read_text() for name in ("deps.sh", "deps_cache.sh")}}


def export_handout(options: Options) -> None:
    """There is no default folder: `make clean` would delete one in build/, with a teacher's changes."""
    if "DIR" not in options:
        raise Trouble("Name a new folder for the handout, as in: make handout DIR=../cairn-handout")
    folder, files = Path(options["DIR"]).expanduser(), handout_files()
    if folder.resolve().is_relative_to(Path(BUILD).resolve()):
        raise Trouble(f"`make clean` would delete {folder}/. Name a folder outside {BUILD}/ with DIR=.")
    if folder.exists() and any(folder.iterdir()):
        raise Trouble(f"{folder}/ is not empty. Name a new folder with DIR=.")
    for path, text in files.items():
        (folder / path).parent.mkdir(parents=True, exist_ok=True)
        (folder / path).write_text(text, "utf-8")
    print(f"The handout is in {folder}/: {len(files)} files, {sum(map(len, files.values())) / 1e6:.1f} MB.")


def main(*arguments: str) -> None:
    options = {name: value.strip() for name, _, value in (word.partition("=") for word in arguments) if value.strip()}
    try:
        export_handout(options)
    except (Trouble, OSError) as error:
        sys.exit(str(error))


if __name__ == "__main__":
    main(*sys.argv[1:])
