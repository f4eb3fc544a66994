"""Reads the trace of the project's grader. A line's text is for people. The tools decide by its fields:

  send                    client, request
  reply, unknown, detail  client, and reply or failure; reads, if it is a GET
  applied                 entry, command
  disk                    operation, unsynced_ms
  state                   role, term, vote, snapshot, last, last_term, commit, applied, us (the exact time)
  start, skipped          us
  log                     author, if it is not the node
  passed                  for some kinds of line, how many the run had
  frame                   node; start, the number of the start during which it crashed
  failed                  kind, check (identifies the message), and where known: keys, transactions, rule, node,
                          other_node, start, entry, stored_us (when the node stored it), applied (the entry in progress)
"""
from __future__ import annotations

import enum
from pathlib import Path
from typing import Mapping, NamedTuple, Sequence

TRACE_BYTES_READ = 48_000_000  # from the end; an endless loop can fill the file
LAST_EVENT_BYTES = 16_000
FAULTS = ("crash", "start", "cut", "heal", "fault")
GROUP_SIZE = 3


class Kind(str, enum.Enum):
    """Of a failure. The grader states it, unless its process ends without a verdict."""
    WRONG_REPLY = "wrong-reply"
    NO_PROGRESS = "no-progress"
    BAD_HISTORY = "bad-history"
    TOO_SLOW = "too-slow"
    TOO_LARGE = "too-large"
    BROKEN_RULE = "broken-rule"
    NOT_LOGGED = "not-logged"
    STORM = "storm"
    CRASH = "crash"
    CPU_LIMIT = "cpu-limit"
    OUTPUT_LIMIT = "output-limit"
    MEMORY_LIMIT = "memory-limit"
    BLOCKED = "blocked"


# These runs are expensive to repeat.
RUNAWAYS = (Kind.STORM, Kind.CPU_LIMIT, Kind.OUTPUT_LIMIT, Kind.MEMORY_LIMIT, Kind.BLOCKED)


class Line(NamedTuple):
    kind: str
    ms: int
    node: int
    topic: str
    text: str
    fields: Mapping[str, str] = {}

    def number(self, name: str) -> int:
        return int(self.fields.get(name, 0))


class Exchange(NamedTuple):
    """A client's request and its outcome, with the positions of their lines in the trace."""
    sent: int
    ended: int | None
    client: int
    node: int
    request: str
    reply: str | None
    failure: str  # why there is no reply


def group_of(node: int) -> int:
    return (node - 1) // GROUP_SIZE + 1


def read_end(path: Path, size: int) -> str:
    """The whole lines among a file's last bytes."""
    with path.open("rb") as file:
        start = file.seek(max(0, path.stat().st_size - size))
        text = file.read().decode(errors="replace")
    return text.partition("\n")[2] if start else text


def parse_fields(pairs: list[str]) -> dict[str, str]:
    """The values of a repeated field are joined with spaces."""
    fields: dict[str, str] = {}
    for pair in pairs:
        name, _, value = pair.partition("=")
        fields[name] = f"{fields[name]} {value}" if name in fields else value
    return fields


def parse_trace(trace: str) -> list[Line]:
    lines = []
    pairs: list[str] = []
    for row in trace.split("\n")[:-1]:
        columns = row.split("\t", 4)
        if len(columns) < 5:
            continue
        kind, ms, node, topic, text = columns
        if kind == "fields":
            pairs = text.split("\v")
            continue
        fields = parse_fields(text.split() if kind == "state" else pairs)
        lines.append(Line(kind, int(ms), int(node), topic, text.replace("\v", "\n"), fields))
        pairs = []
    return lines


def format_line(line: Line) -> str:
    """The inverse of parse_trace."""
    text = f"{line.kind}\t{line.ms}\t{line.node}\t{line.topic}\t{line.text}".replace("\n", "\v")
    if not line.fields or line.kind == "state":
        return text
    pairs = "\v".join(f"{name}={value}" for name, value in line.fields.items())
    return f"fields\t{line.ms}\t{line.node}\t\t{pairs}\n{text}"


def read_trace(path: Path) -> list[Line]:
    return parse_trace(read_end(path, TRACE_BYTES_READ))


def last_line(path: Path) -> Line:
    lines = parse_trace(read_end(path, LAST_EVENT_BYTES))
    return lines[-1] if lines else Line("", 0, 0, "", "")


def unquoted(text: str) -> str:
    return text[1:-1] if text.startswith('"') and text.endswith('"') else text


def exchanges_in(trace: Sequence[Line]) -> list[Exchange]:
    found: list[Exchange] = []
    waiting: dict[int, int] = {}  # by client: the index in `found`
    for at, line in enumerate(trace):
        client = line.number("client")
        if line.kind == "send":
            waiting[client] = len(found)
            found.append(Exchange(at, None, client, line.node, unquoted(line.fields["request"]), None, ""))
        elif client in waiting:
            index = waiting.pop(client)
            reply = unquoted(line.fields["reply"]) if "reply" in line.fields else None
            found[index] = found[index]._replace(ended=at, reply=reply, failure=line.fields.get("failure", ""))
    return found
