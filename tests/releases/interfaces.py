#!/usr/bin/env tests/python
"""The names that releases have offered to programs, and whether the tree still has them all.

    interfaces.py            prints each name of interfaces.txt that is gone, and each prototype in a public header of a
                             release from 0.9 on that is gone or has changed (`make lint` runs this)
    interfaces.py COMMIT     appends the names that this release has added

final/docs/contributing.md says what is offered. Behaviour and the fields of structs are not compared.
"""
import contextlib
import re
import subprocess
import sys
import tempfile
import textwrap
from pathlib import Path
from typing import Iterable, Iterator

import cfile
import metric_list
import prototypes
from prototypes import is_public

LIST = Path("tests/releases/interfaces.txt")
FIRST_FROZEN = "97ca20d2"  # the first release whose prototypes are compared
FLAG = r'\{"([a-z][\w-]*)",'  # the start of a row of commands, flags or their abbreviations
Names = set[tuple[str, str]]  # kind and name


def found(pattern: str, paths: Iterable[Path]) -> set[str]:
    return {name for path in paths for name in re.findall(pattern, path.read_text(), re.MULTILINE)}


def functions(headers: Iterable[Path]) -> set[str]:
    """Declarations and inline definitions start in the first column."""
    declaration = re.compile(r"^(?!typedef)(?:\w[\w *]*[ *])?([a-z]\w*)\((?!\*)", re.MULTILINE)
    return {name for path in headers for name in declaration.findall(cfile.blank_noise(path.read_text()))}


def for_exercises(root: Path) -> set[str]:
    """What the files with holes call in other files, and the public headers of lower chapters that they include."""
    files = {path.name: path for top in ("chapters", "final") for path in root.glob(f"{top}/**/*.[ch]")}
    declared, names = all_functions(root), set()
    for holes in root.glob("exercises/*/holes"):
        for source in (files[name] for name in found(r"^\d+ \| (\S+)", [holes])):
            included = [files[name] for name in found(r'^#include "(\S+)"', [source]) if name in files]
            if holes.parent.name != "final":  # that file includes every layer, only to start and stop it
                names |= functions(path for path in included if is_public(path) and holes.parent.name not in path.parts)
            names |= (found(r"\b(\w+)\(", [source]) & declared) - cfile.functions(source.read_text()).keys()
    return names


def for_labs(root: Path) -> set[str]:
    """The functions that a lab's page names, and those that its stub and its second solution use."""
    return found(r"\w+_\w+", [*root.glob("chapters/*/lab.md"), *root.glob("exercises/labs/stubs/*.c"),
                              *root.glob("exercises/labs/alternates/*.c")]) & all_functions(root)


def all_functions(root: Path) -> set[str]:
    return functions(path for top in ("chapters", "final") for path in root.glob(f"{top}/**/*.h"))


def offered(root: Path) -> Names:
    library = functions(filter(is_public, root.glob("lib/*.h")))
    server = [path for top in ("chapters", "final") for path in root.glob(f"{top}/**/*.c") if "demo" not in path.parts]
    makefiles = [root / "Makefile", *(path for top in root.glob("[!b.]*") for path in top.glob("**/*.mk"))]
    kinds = {
        "libcairn": functions(root.glob("final/client/cairn.h")),
        "project": functions(root.glob("exercises/project/host/*.h")),
        "lib": library,
        "exercise": (for_exercises(root) | for_labs(root)) - library,
        "cairnd": found(FLAG, root.glob("final/**/cairnd*.c")),
        "cairn": found(FLAG, [*root.glob("final/**/cairn.c"), *root.glob("final/**/cli_commands.c"),
                              *root.glob("final/**/cli_flags.c")]),
        "target": {name for names in found(r"^(?:\.PHONY:|EXERCISES :=)(.*)", makefiles)
                   for name in names.split() if "$" not in name},
        "route": found(r'(?:\{|, )"(/[a-z][\w./]*|/)", (?:"\w+/|script)', server)
        | found(r'\{"([a-z/]+)", "/etcdserverpb', server)
        | found(r'\(path, SLICE_LITERAL\("(/\w+)/?"', server),
        "metric": {name for name, _, _ in metric_list.metrics(root)} if found('"/metrics"', server) else set(),
    }
    # A flag that `cairn` passes on to its nodes needs no row of its own.
    kinds["cairn"] |= found(FLAG + r"[^}]*\.forwarded", root.glob("final/**/cairnd*.c"))
    return {(kind, name) for kind, names in kinds.items() for name in names}


def listed() -> Names:
    lines = [line.split() for line in LIST.read_text().splitlines() if line and not line.startswith("#")]
    return {(kind.rstrip(":"), name) for kind, *names in lines for name in names}


@contextlib.contextmanager
def tree_of(release: str, *patterns: str) -> Iterator[Path]:
    with tempfile.TemporaryDirectory() as folder:
        archive = subprocess.run(["git", "archive", release, *patterns], check=True, stdout=subprocess.PIPE).stdout
        subprocess.run(["tar", "-x", "-C", folder], input=archive, check=True)
        yield Path(folder)


def lost_prototypes(release: str) -> list[str]:
    if subprocess.run(["git", "cat-file", "-e", release], stderr=subprocess.DEVNULL).returncode != 0:
        print(f"skipped: prototypes, because the git history lacks release {release}", file=sys.stderr)
        return []
    with tree_of(release, "*.h") as released:
        return prototypes.lost(released, Path())


def record(release: str) -> None:
    with tree_of(release) as released:
        added = offered(released) - listed()
    with LIST.open("a") as file:
        print(f"\n# Added by {release}", file=file)
        for kind in sorted({kind for kind, _ in added}):
            names = " ".join(sorted(name for other, name in added if other == kind))
            print(textwrap.fill(names, 140, initial_indent=f"{kind}: ", subsequent_indent=f"{kind}: ",
                                break_on_hyphens=False), file=file)


if __name__ == "__main__":
    if len(sys.argv) > 1:
        record(sys.argv[1])
    else:
        # An exercise's function may move to another header, because `make update` merges the includes.
        today = offered(Path()) | {("exercise", name) for name in all_functions(Path())}
        for kind, name in sorted(listed() - today):
            print(f"{kind} {name}")
        releases = re.findall(r"^# Added by (\w+)", LIST.read_text(), re.MULTILINE)
        frozen = releases[releases.index(FIRST_FROZEN):]
        for prototype in sorted({prototype for release in frozen for prototype in lost_prototypes(release)}):
            print(prototype)
