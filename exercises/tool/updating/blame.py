"""Tells a learner's own compiler error from one that a new release may have caused."""
from __future__ import annotations

import re
import subprocess

# The commits of releases 0.2 to 0.13.
RELEASES = ["58a19f11", "2e202d63", "edba5b5f", "35f7e67b", "9c0c20d7", "9714d723", "294fa7ce", "97ca20d2", "d9a1b3d3",
            "eb3406c1", "0c351f4a", "c56f1564"]
# The messages of GCC and Clang. Cairn's constants and typedefs all have an underscore or a capital letter.
TYPING_ERROR = re.compile(r"expected |stray |missing terminating|unterminated|version control conflict"
                          r"|'return' with|(?:non-)?void function"
                          r"|'[a-z0-9]+' undeclared|(?:use of undeclared identifier|unknown type name) '[a-z0-9]+'")
UNKNOWN_NAME = re.compile(r"'(\w+)' undeclared"
                          r"|(?:undeclared \w+|declaration of function|type name|member named) '(\w+)'")


def was_never_released(name: str, file: str) -> bool:
    """Whether the name is in no release's headers, nor in its version of this file. False without git's history, and
    for what protobuf-c generates."""
    if "__" in name:
        return False
    field = re.sub("^(n|has)_|_case$", "", name)
    command = ["git", "grep", "-qwF", "-e", name, "-e", field, *RELEASES, "--", "*.h", "*.proto", f"*/{file}"]
    return subprocess.run(command, capture_output=True, check=False).returncode == 1


def is_learners(error: str, file: str) -> bool:
    """True if code with this error in this file cannot have compiled with any release."""
    if TYPING_ERROR.match(error):
        return True
    unknown = UNKNOWN_NAME.search(error)
    return unknown is not None and was_never_released(unknown[1] or unknown[2], file)
