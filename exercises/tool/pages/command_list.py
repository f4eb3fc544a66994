"""The reference of the commands of `cairn`, from the help that it prints from their table."""
import re
import subprocess

from common.chapter import BUILD
from grading.overlay import build

FORWARDED = "Passed on to the nodes (see cairnd --help):"


def help_of(*command: str) -> list[str]:
    return subprocess.run([f"{BUILD}/cairn", "help", *command], text=True, stdout=subprocess.PIPE,
                          check=True).stdout.splitlines()


def flags_of(*command: str) -> list[str]:
    return [line for line in help_of(*command) if line.startswith("  --")]


def shared_flags() -> dict[str, list[str]]:
    """The lines of help that many commands have, by the name that stands for them in a command's usage line."""
    connection, start = flags_of("kv", "get"), help_of("cluster", "start")

    def own_flags_of(*command: str) -> list[str]:
        return [line for line in flags_of(*command) if line not in connection]

    wait, json = own_flags_of("cluster", "wait"), own_flags_of("status")
    return {"CONNECTION": connection,
            "LOCAL": [line for line in flags_of("cluster", "status") if line not in json],
            "CERTIFICATES": [line for line in flags_of("cert", "list") if line not in json],
            "DRAIN": [line for line in own_flags_of("node", "drain") if line not in wait],
            "NODE_FLAGS": start[start.index(FORWARDED):],
            "--wait": wait,
            "--json": json}


def is_trivial_example(line: str, command: str) -> bool:
    """Whether the line is an example that shows only the synopsis's arguments, and a flag which most commands have."""
    return re.fullmatch(rf"Example: cairn {command}( [^-]\S*)*( --(host|dir|certs|wait)=\S+)?", line) is not None


def section(command: str, shared: dict[str, list[str]]) -> list[str]:
    usage, *text = help_of(*command.split())
    taken = [name for name, lines in shared.items() if set(lines) <= set(text)]
    omitted = {line for name in taken for line in shared[name]}
    own = "\n".join(line for line in text if line not in omitted and not is_trivial_example(line, command)).strip()
    synopsis = [usage.removeprefix("usage: ").removesuffix(" [flags]"), *(f"[{name}]" for name in taken)]
    return ["", f"### cairn {command}", "", "```text", " ".join(synopsis), "",
            *re.sub(r"\n{3,}", "\n\n", own).splitlines(), "```"]


def block() -> list[str]:
    """A section for each group and command. The flags that many commands share are listed once."""
    build(["cairn"])
    shared = shared_flags()
    lines = ["## Shared flags", "",
             "Each command's first line names the groups of flags that it takes beside its own. `NODE_FLAGS` are",
             "passed on to [`cairnd`](configuration.md#flags).", "", "```text"]
    for name, flags in shared.items():
        lines += flags if name.startswith("--") else [name, *(line for line in flags if line != FORWARDED), ""]
    lines.append("```")
    for line in help_of():
        if line.endswith(":"):
            lines += ["", f"## {line[:-1]}"]
        elif command := re.match(r"  ([a-z]+(?: [a-z]+)?)", line):
            lines += section(command[1], shared)
    return lines
