"""The reference of the commands of `cairn`, from the help that it prints from their table."""
import re
import subprocess

from chapter import BUILD
from overlay import build


def help_of(*command: str) -> list[str]:
    return subprocess.run([f"{BUILD}/cairn", "help", *command], text=True, stdout=subprocess.PIPE,
                          check=True).stdout.splitlines()


def block() -> list[str]:
    """A section for each group and command. The flags that most commands share are listed once."""
    build(["cairn"])
    shared = [line for line in help_of("kv", "get") if line.startswith("  --")]
    lines = ["## Connection flags", "", "```text", *shared, "```"]
    for line in help_of():
        if line.endswith(":"):
            lines += ["", f"## {line[:-1]}"]
        elif command := re.match(r"  ([a-z]+(?: [a-z]+)?)", line):
            text = help_of(*command[1].split())
            connects = set(shared) <= set(text)
            own = "\n".join(each for each in text if not (connects and each in shared)).strip()
            lines += ["", f"### cairn {command[1]}", "", "```text", *re.sub(r"\n{3,}", "\n\n", own).splitlines(), "```"]
            if connects:
                lines += ["", "It takes the [connection flags](#connection-flags)."]
    return lines
