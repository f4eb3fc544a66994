"""Maps file names to paths in the source tree.

Includes, holes, excerpts and learners' directories refer to a source file by its name alone. The tools
resolve such names here, so none of them depends on how a layer is divided into folders.

A layer is named by its directory: lib, chapters/NN-name or final. Paths are relative to the project's root,
which must be the working directory.
"""
import glob
import os

SOURCE_SUFFIXES = (".c", ".h", ".proto")
TEST_GROUPS = ("tests/course", "tests/database", "tests/support")
SIMULATED_TESTS = "tests/database/sim"
GRADER = "exercises/project/grader"


def layers() -> list[str]:
    """All layers, lowest first."""
    return ["lib", *sorted(glob.glob("chapters/[0-9][0-9]-*")), "final"]


def layer_of(path: str) -> str:
    """The layer that contains a file. For a file outside all layers, such as a test, its directory.

    The folders of the simulated clusters' tests count as one, and so do those of the project's grader."""
    parts = path.split("/")
    if parts[0] == "chapters":
        return "/".join(parts[:2])
    if "/".join(parts[:3]) in (SIMULATED_TESTS, GRADER):
        return "/".join(parts[:3])
    return parts[0] if parts[0] in ("lib", "final") else os.path.dirname(path)


def test_folder(name: str) -> str:
    """The path of a folder of tests, such as 04-raft/reference or sim. The names of programs leave out its group."""
    return next((path for group in TEST_GROUPS if os.path.isdir(path := f"{group}/{name}")), f"tests/{name}")


def suite_source(program: str) -> str:
    """The source of a suite such as tests/01-wal/test_wal. Those of `sim` are in folders by subject."""
    folder, name = os.path.split(program.removeprefix("tests/"))
    by_subject = glob.glob(f"{SIMULATED_TESTS}/*/{name}.c") if folder == "sim" else []
    return by_subject[0] if by_subject else f"{test_folder(folder)}/{name}.c"


def sources(layer: str, suffixes: tuple[str, ...] = SOURCE_SUFFIXES) -> list[str]:
    """The paths of a layer's source files, at any depth."""
    return sorted(f"{folder}/{name}" for folder, _, names in os.walk(layer) for name in names
                  if name.endswith(suffixes) and not name.startswith("."))


def all_sources(suffixes: tuple[str, ...] = SOURCE_SUFFIXES) -> list[str]:
    return [path for layer in layers() for path in sources(layer, suffixes)]


def folders(layer: str) -> list[str]:
    """The layer's directory and those below it that contain source files."""
    return sorted({layer, *(os.path.dirname(path) for path in sources(layer))})


def find(name: str) -> list[str]:
    """The paths of all source files with this name, in any layer."""
    return [path for path in all_sources() if os.path.basename(path) == name]


def resolve(layer: str, name: str) -> str:
    """The path of a layer's file. If the layer has no such file, a path in its root that does not exist."""
    found = [path for path in sources(layer) if os.path.basename(path) == name]
    if len(found) > 1:
        raise SystemExit(f"file names must be unique within a layer: {' and '.join(found)}")
    return found[0] if found else f"{layer}/{name}"
