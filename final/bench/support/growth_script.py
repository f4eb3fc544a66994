"""Reads and runs the scripts of growth.py. growth/README.md describes their format."""
from __future__ import annotations

import os
import re
from dataclasses import dataclass
from pathlib import Path
from typing import Iterable, Iterator

from cairntest import pgwire, postgres, processes

TIMEOUT_S = 600  # only ends a statement that hangs
PROPERTIES = {"n", "setup", "constant", "batched", "growth"}


class WrongResult(Exception):
    pass


@dataclass(frozen=True)
class Setup:
    script: str = ""
    shared: bool = False  # its operations run on the same node, one after the other


@dataclass(frozen=True)
class Operation:
    name: str
    n: int
    setup: Setup
    before: str
    work: str
    after: str
    constant: bool  # n is the size of its surroundings, and not of its work
    is_batched: bool
    growth_max: float


def parse_operation(name: str, words: list[str], body: str, setups: dict[str, Setup]) -> Operation:
    properties = {key: value for key, _, value in (word.partition("=") for word in words)}
    parts = re.fullmatch(r"(?ms)(.*?)^-- work\n(.*?)(?:^-- check\n(.*))?", body)
    if not parts or not re.search(r"(?m)(^|\s)\? ", body):
        raise ValueError(f"{name} needs a line '-- work', and a query that verifies its result")
    if "n" not in properties or set(properties) - PROPERTIES or properties.get("setup", "") not in setups:
        raise ValueError(f"{name} lacks n, or has an unknown property or setup")
    return Operation(name, int(properties["n"]), setups[properties.get("setup", "")], parts[1], parts[2],
                     parts[3] or "", "constant" in properties, "batched" in properties,
                     float(properties.get("growth", 2)))


def read_operations(paths: Iterable[Path]) -> list[Operation]:
    operations = []
    for path in paths:
        setups = {"": Setup()}
        sections = re.split(r"(?m)^-- (setup|operation) (.+)\n", path.read_text())[1:]
        for kind, heading, body in zip(sections[::3], sections[1::3], sections[2::3]):
            name, *words = heading.split()
            if kind == "setup":
                setups[name] = Setup(body, "shared" in words)
            else:
                operations.append(parse_operation(f"{path.stem}/{name}", words, body, setups))
    return operations


def split_count(text: str, n: int, default: int) -> tuple[int, str]:
    """Takes a leading "* " or "*5 " off the text."""
    found = re.match(r"\*(\d*) ", text)
    return (int(found[1] or n), text[found.end():]) if found else (default, text)


def expand_list(text: str, n: int) -> str:
    count, text = split_count(text, n, default=n)
    item, has_separator, separator = text.partition(" ~ ")
    return (f" {separator} " if has_separator else ", ").join(item.replace("@j", str(j)) for j in range(1, count + 1))


def steps(script: str, n: int) -> Iterator[str]:
    for line in re.sub(r"\n +", " ", script).replace("@n", str(n)).splitlines():
        if not line or line.startswith("--"):
            continue
        times, line = split_count(line, n, default=1)
        line = re.sub(r"<<(.*?)>>", lambda found: expand_list(found[1], n), line)
        for i in range(1, times + 1):
            yield from line.replace("@i", str(i)).split(" ;; ")


class Client:
    """The sessions of one operation."""

    def __init__(self, port: int, level: str) -> None:
        self.port = port
        self.options = "-c default_transaction_isolation=" + level.replace(" ", "\\ ")
        self.sessions: dict[str, pgwire.Connection] = {}

    def close(self) -> None:
        for session in self.sessions.values():
            session.close()

    def session(self, name: str = "") -> pgwire.Connection:
        if name not in self.sessions:
            self.sessions[name] = pgwire.Connection(self.port, timeout_s=TIMEOUT_S, connect_timeout_s=TIMEOUT_S,
                                                    options=self.options)
        return self.sessions[name]

    def shell(self, command: str) -> None:
        env = {name: value for name, value in os.environ.items() if not name.startswith("PG")}
        env |= {"PGHOST": "127.0.0.1", "PGPORT": str(self.port), "PGUSER": "cairn", "PGDATABASE": "cairn",
                "PGOPTIONS": self.options, "PG_DUMP": postgres.program("pg_dump")}
        status, text = processes.run_program(["sh", "-c", command], TIMEOUT_S, env=env)
        if status != 0:
            raise WrongResult(f"{command} exited with status {status}: {text[-200:]}")

    def run(self, step: str) -> object:
        """Returns the answer, to be compared with those of the other runs."""
        if step.startswith("! "):
            self.shell(step[2:])
            return None
        name = ""
        if prefix := re.match(r"(\w+): ", step):
            name, step = prefix[1], step[prefix.end():]
        if expected := re.fullmatch(r"\? (\d+) notifications", step):
            return self.session(name).await_notifications(int(expected[1]))
        result = self.session(name).query(step.removeprefix("? "))
        if step.startswith("? ") and result.rows != [("t",)]:
            raise WrongResult(f"{step[2:200]} returned {result.rows[:3]}")
        return result.tag, result.rows

    def run_all(self, script: Iterable[str]) -> list[object]:
        return [self.run(step) for step in script]
