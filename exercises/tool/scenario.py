"""A lesson's scenario for the simulated cluster: a comment `<!-- live ... -->`, described in exercises/AUTHORING.md.

The website plays it. For other readers, the block `scenario` below the comment lists its steps.
"""
import re

SCRIPT = re.compile(r"^<!-- live\n(.*?)\n-->\n", re.M | re.S)
STATEMENT = re.compile(r"(?:sql|pipe|repeat (?P<count>\d+)) +(?P<session>[^\s@]+)\S* +(?P<sql>.*?)[ &]*")
NODE = re.compile(r"\d|leader|follower|it|other")
LOG_FIELD = re.compile(r"\b(?!rows=)\w+=\w")


def describe(line: str) -> str:
    """A statement or its result. Faults are described by the captions, and log lines are left out."""
    if statement := STATEMENT.fullmatch(line):
        session = "" if NODE.fullmatch(statement["session"]) else f"{statement['session']}: "
        return f"<br>{session}`{statement['sql']}`" + (f" ({statement['count']} times)" if statement["count"] else "")
    if line.startswith("= ") and not LOG_FIELD.search(line):
        return f"<br>→ `{line[2:].replace('...', '…')}`"
    return ""


def as_list(script: str) -> list[str]:
    setup, *parts = re.split(r"((?:^#.*\n)+)", script + "\n", flags=re.M)
    steps = []
    if statements := "".join(describe(line) for line in setup.splitlines() if not line.startswith("=")):
        steps.append("Set up." + statements)
    for caption, lines in zip(parts[::2], parts[1::2]):
        steps.append(" ".join(line[1:].strip() for line in caption.splitlines())
                     + "".join(map(describe, lines.splitlines())))
    return [f"{number}. {step}" for number, step in enumerate(steps, 1)]
