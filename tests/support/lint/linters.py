"""Runs clang-format, clang-tidy, flake8 and mypy on the files that tests/support/lint/exempt does not list.

The list names the files that predate these linters. It is a plain file, so it also works in a shallow clone or an
unpacked archive.
"""
import os
import re
import shutil
import subprocess

CLANG_TIDY = shutil.which("clang-tidy-22") or "clang-tidy"
CLANG_FORMAT = shutil.which("clang-format-22") or "clang-format"
EXEMPT = "tests/support/lint/exempt"
ROOTS = ("chapters", "diagrams", "exercises", "final", "lib", "tests")
LEARNER_FOLDER = re.compile(r"exercises/[^/]+/(src|hunt|saved)(/|$)")


def is_python(path: str) -> bool:
    if os.path.splitext(path)[1]:
        return path.endswith(".py")
    with open(path, "rb") as file:
        return re.match(rb"#!.*python", file.readline()) is not None


def has_interpreter(path: str) -> bool:
    with open(path, "rb") as file:
        return file.read(3) == b"#!/"


def source_files() -> set[str]:
    paths = (f"{folder}/{name}" for root in ROOTS for folder, _, names in os.walk(root)
             if not LEARNER_FOLDER.match(folder) for name in names)
    return {path for path in paths if os.path.isfile(path) and (path.endswith((".c", ".h")) or is_python(path))}


def new_files() -> list[str]:
    """The C and Python files that are not exempt."""
    with open(EXEMPT, encoding="utf-8") as file:
        listed = {line.strip() for line in file if not line.startswith("#")}
    return sorted(source_files() - listed)


def findings(*command: str) -> str:
    """The output of a linter that fails; empty if it succeeds."""
    done = subprocess.run(command, text=True, capture_output=True, check=False)
    if done.returncode == 0:
        return ""
    output = done.stdout.strip() or done.stderr.strip() or f"exit status {done.returncode}"
    return f"{command[0]}:\n" + output.replace(os.getcwd() + "/", "")


def clang_tidy(path: str) -> str:
    """Reports on this source or header alone: what it includes may be exempt. Warnings are left to the build."""
    return findings(CLANG_TIDY, "-p", "build", "--quiet", "--header-filter=^$", "--extra-arg=-w", path)


def flake8(paths: list[str]) -> str:
    return findings("flake8", "--max-line-length=120", *paths)


def mypy(path: str) -> str:
    """One file at a time, because scripts in different folders may have the same module name."""
    return findings("mypy", "--disallow-untyped-defs", "--follow-imports=silent", "--ignore-missing-imports",
                    "--no-error-summary", "--cache-dir=build/mypy", path)
