"""The reference of the commands of `cairn`, from the help that it prints from their table."""
import re
import subprocess

from chapter import BUILD
from overlay import build

FORWARDED = "Passed on to the nodes (see cairnd --help):"


def help_of(*command: str) -> list[str]:
    return subprocess.run([f"{BUILD}/cairn", "help", *command], text=True, stdout=subprocess.PIPE,
                          check=True).stdout.splitlines()


def block() -> list[str]:
    """A section for each group and command. The flags that several commands share are listed once."""
    build(["cairn"])
    shared = [line for line in help_of("kv", "get") if line.startswith("  --")]
    start = help_of("cluster", "start")
    forwarded = start[start.index(FORWARDED):]
    lines = ["## Connection flags", "", "```text", *shared, "```",
             "", "## Node flags", "", "```text", *forwarded, "```"]
    for line in help_of():
        if line.endswith(":"):
            lines += ["", f"## {line[:-1]}"]
        elif command := re.match(r"  ([a-z]+(?: [a-z]+)?)", line):
            text = help_of(*command[1].split())
            connects = set(shared) <= set(text)
            forwards = set(forwarded) <= set(text)
            omitted = (shared if connects else []) + (forwarded if forwards else [])
            own = "\n".join(each for each in text if each not in omitted).strip()
            lines += ["", f"### cairn {command[1]}", "", "```text", *re.sub(r"\n{3,}", "\n\n", own).splitlines(), "```"]
            if connects:
                lines += ["", "It takes the [connection flags](#connection-flags)."]
            if forwards:
                lines += ["", "It takes the [node flags](#node-flags)."]
    return lines
