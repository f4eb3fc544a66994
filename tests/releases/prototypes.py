"""Compares the function prototypes in the public headers of two source trees. Parameter names may differ."""
import re
from pathlib import Path

import cfile

FOLDERS = ("lib", "chapters", "final", "exercises/project/host")
# Declarations and inline definitions start in the first column.
DECLARATION = re.compile(r"^(?!typedef)(\w[\w *]*[ *\n])([a-z]\w*)\((?!\*)", re.MULTILINE)
NOT_PART_OF_TYPE = re.compile(r"\b(static|inline|extern|MUST_CHECK)\b")
TYPE_WORDS = {"void", "char", "short", "int", "long", "float", "double", "signed", "unsigned", "const"}


def is_public(header: Path) -> bool:
    """The headers under final/cli are the internals of a program."""
    return not header.name.endswith(("_internal.h", "_impl.h")) and "final/cli/" not in header.as_posix()


def without_names(parameters: str) -> str:
    """A parameter's name is a word that follows a whole type and ends a declarator."""
    tokens = re.findall(r"\w+|\S", parameters)
    kept = []
    for before, token, after in zip(["(", *tokens], tokens, [*tokens[1:], ")"]):
        follows_type = before not in ("(", ",", "struct", "enum", "union")
        if not (token.isidentifier() and token not in TYPE_WORDS and follows_type and after in ",)["):
            kept.append(token)
    return " ".join(kept).replace(" ,", ",")


def declared(header: Path) -> set[str]:
    code, prototypes = cfile.blank_noise(header.read_text()), set()
    for match in DECLARATION.finditer(code):
        result = " ".join(re.findall(r"\w+|\*", NOT_PART_OF_TYPE.sub("", match[1])))
        parameters = code[match.end():cfile.matching(code, match.end() - 1, "(", ")")]
        prototypes.add(f"{result} {match[2]}({without_names(parameters)})")
    return prototypes


def public_headers(root: Path) -> dict[tuple[bool, str], Path]:
    """Headers are included by name alone. Those of the companion project may repeat the database's names."""
    return {(folder.startswith("exercises"), path.name): path
            for folder in FOLDERS for path in root.glob(f"{folder}/**/*.h") if is_public(path)}


def lost(released: Path, current: Path) -> list[str]:
    """What a released header no longer declares, either itself or through a public header that it includes."""
    headers, result = public_headers(current), []
    for (in_project, name), path in sorted(public_headers(released).items()):
        missing, names = declared(path), [name]
        for each in names:  # grows with the includes
            if missing and (header := headers.get((in_project, each))):
                missing -= declared(header)
                names += set(re.findall(r'#include "(\S+)"', header.read_text())) - set(names)
        result += [f"{prototype} in {name}" for prototype in sorted(missing)]
    return result
