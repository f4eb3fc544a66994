"""The reference of the commands of `cairn`, from the help that it prints from their table."""
import re
import subprocess

from chapter import BUILD
from overlay import build

FORWARDED = "Passed on to the nodes (see cairnd --help):"


def help_of(*command: str) -> list[str]:
    return subprocess.run([f"{BUILD}/cairn", "help", *command], text=True, stdout=subprocess.PIPE,
                          check=True).stdout.splitlines()


def flags_of(*command: str) -> list[str]:
    return [line for line in help_of(*command) if line.startswith("  --")]


def shared_flags() -> dict[str, list[str]]:
    """The lines of help that many commands have, by the words with which a command's section refers to them."""
    connection, start = flags_of("kv", "get"), help_of("cluster", "start")
    return {"the [connection flags](#shared-flags)": connection,
            "`--wait`": [line for line in flags_of("cluster", "wait") if line not in connection],
            "`--json`": [line for line in flags_of("status") if line not in connection],
            "the [flags for the nodes](#shared-flags)": start[start.index(FORWARDED):]}


def section(command: str, shared: dict[str, list[str]]) -> list[str]:
    text = help_of(*command.split())
    taken = [name for name, lines in shared.items() if set(lines) <= set(text)]
    own = "\n".join(line for line in text if not any(line in shared[name] for name in taken)).strip()
    lines = ["", f"### cairn {command}", "", "```text", *re.sub(r"\n{3,}", "\n\n", own).splitlines(), "```"]
    return [*lines, "", f"It also takes {' and '.join(taken)}."] if taken else lines


def block() -> list[str]:
    """A section for each group and command. The flags that many commands share are listed once."""
    build(["cairn"])
    shared = shared_flags()
    connection, wait, json, forwarded = shared.values()
    lines = ["## Shared flags", "", "```text", "Connection flags:", *connection, "", "Other flags:", *wait, *json, "",
             *forwarded, "```"]
    for line in help_of():
        if line.endswith(":"):
            lines += ["", f"## {line[:-1]}"]
        elif command := re.match(r"  ([a-z]+(?: [a-z]+)?)", line):
            lines += section(command[1], shared)
    return lines
