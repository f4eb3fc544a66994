"""Runs statements on Cairn and on PostgreSQL, and judges Cairn's answers: the verdict of regress.py and mutations.py.

A statement fails the check if a node crashes, hangs or answers XX000, or if Cairn answers without an error and
PostgreSQL answers otherwise. The file `differences` lists the exceptions. A statement that Cairn refuses has no effect
on PostgreSQL either, so that the databases stay equal and a refusal causes no later differences."""
from __future__ import annotations

import collections
import os
import re
import shutil
import struct
import time
from dataclasses import dataclass, field

from cairntest import pgwire
from cairntest.postgres import Postgres
from cairntest.processes import ROOT, SLOW, Cluster, Timeout
from script_reader import TOKEN, decode, encode, read

HANG_S = 120 * SLOW
FIRST_USER_OID = 16384
# Classes of SQLSTATE, and "" for success. Such a statement may have effects even if it fails, as on sequences.
EXECUTED = ("", "22", "23", "25")
LEFTOVERS = f"""SELECT format('DROP DATABASE %I (FORCE)', datname) FROM pg_database WHERE oid >= {FIRST_USER_OID}
      UNION ALL SELECT format('DROP ROLE %I', rolname) FROM pg_roles WHERE oid >= {FIRST_USER_OID}"""
CONTROL = re.compile(r"(^|;)\s*(begin|start|commit|end|rollback|abort|savepoint|release|prepare\s+transaction"
                     r"|set\s+(local\s+)?transaction|(re)?set\s+transaction_)", re.I)


@dataclass
class Answer:
    sqlstate: str = ""  # of the error, if there was one
    message: str = field(default="", compare=False)
    tags: list[str] = field(default_factory=list)
    columns: list[tuple[str, int]] = field(default_factory=list)  # name and type; 0 for a user's type
    rows: list[tuple[str | None, ...]] = field(default_factory=list)


def controls_transaction(text: str) -> bool:
    if ";" in text:
        text = "".join(" " if match.lastgroup in ("string", "space") else match[0] for match in TOKEN.finditer(text))
    return bool(CONTROL.search(text))


def simple(text: str) -> bytes:
    return pgwire.message(b"Q", encode(text) + b"\0")


def columns_of(body: bytes) -> list[tuple[str, int]]:
    found = re.findall(rb"([^\0]*)\0.{6}(.{4}).{8}", body[2:], re.S)
    return [(decode(name), oid if (oid := int.from_bytes(type_, "big")) < FIRST_USER_OID else 0) for name,
            type_ in found]


def row_of(body: bytes) -> tuple[str | None, ...]:
    row, at = [], 2
    while at < len(body):
        size = struct.unpack_from("!i", body, at)[0]
        row.append(None if size < 0 else decode(body[at + 4:at + 4 + size]))
        at += 4 + max(size, 0)
    return tuple(row)


class Session(pgwire.Connection):
    """Takes any bytes, also those that are no UTF-8, and speaks COPY."""

    def ask(self, request: bytes, data: str = "") -> Answer:
        """`request` ends with Query or Sync."""
        self.deadline = time.monotonic() + HANG_S
        self.send(request)
        answer = Answer()
        while True:
            kind, body = self.receive()
            if kind == b"D":
                answer.rows.append(row_of(body))
            elif kind == b"d" and answer.rows[:1] and (answer.rows[0][0]
                                                       or "").startswith("PGCOPY"):  # binary, cut anywhere
                answer.rows = [(f"{answer.rows[0][0]}{decode(body)}",)]
            elif kind == b"d":
                answer.rows.append((decode(body),))
            elif kind == b"T":
                answer.columns += columns_of(body)
            elif kind == b"C":
                answer.tags.append(decode(body[:-1]))
            elif kind == b"G":  # the server ignores a Sync that was sent before this
                self.send(pgwire.message(b"d", encode(data)) + pgwire.message(b"c") +
                          (b"" if request[:1] == b"Q" else pgwire.message(b"S")))
            elif kind == b"E" and not answer.sqlstate:
                fields = pgwire.fields_of(body)
                answer = Answer(fields["C"], fields["M"])
                if fields["S"] == "FATAL":
                    raise pgwire.Lost("the server ended the session", pgwire.PgError(fields))
            elif kind == b"Z":
                self.status = body.decode()
                return answer

    def ask_protected(self, request: bytes, data: str, keep: bool) -> Answer:
        """An error does not abort the transaction block. Without `keep`, the effects are undone."""
        if self.status == "E" or self.status == "I" and keep:
            return self.ask(request, data)
        in_block = self.status == "T"
        self.ask(simple("SAVEPOINT protected" if in_block else "BEGIN"))
        answer = self.ask(request, data)
        undo = "" if keep and not answer.sqlstate else "ROLLBACK TO protected; "
        self.ask(simple(undo + "RELEASE protected" if in_block else "ROLLBACK"))
        return answer


def sort_columns(text: str, names: list[str]) -> list[int]:
    """The result columns that the outermost ORDER BY begins with. Ties may come in any order."""
    outer, depth = [], 0
    for match in TOKEN.finditer(text.lower()):
        depth += (match[0] == "(") - (match[0] == ")")
        if depth == 0 and match.lastgroup != "space":
            outer.append(match[0])
    columns = []
    for item in " ".join(outer).partition(" order by ")[2].split(" , "):
        key = re.match(r"(\w+)($| asc| desc| nulls| limit| offset| fetch| for)", item)
        if key and key[1].isdigit() and 0 < int(key[1]) <= len(names):
            columns.append(int(key[1]) - 1)
        elif key and names.count(key[1]) == 1:
            columns.append(names.index(key[1]))
        else:
            break
    return columns if ";" not in outer else []


def contrast(text: str, ours: Answer, theirs: Answer) -> str:
    """How an answer without an error differs from PostgreSQL's; empty if it does not."""
    def show(what: str, cairn: object, postgres: object) -> str:
        return f"{what}\n    Cairn:      {ascii(cairn)[:400]}\n    PostgreSQL: {ascii(postgres)[:400]}"

    if theirs.sqlstate:
        return show("accepted", ours.rows[:3] or ours.tags, f"{theirs.sqlstate} {theirs.message}")
    our_rows, their_rows = collections.Counter(ours.rows), collections.Counter(theirs.rows)
    if our_rows != their_rows:
        return show("rows", *(sorted(rows, key=repr)[:5] for rows in (our_rows - their_rows, their_rows - our_rows)))
    if ours.columns != theirs.columns:
        return show("columns", ours.columns, theirs.columns)
    if ours.tags != theirs.tags:
        return show("tag", ours.tags, theirs.tags)
    keys = sort_columns(text, [name for name, _ in ours.columns])
    our_keys, their_keys = ([[row[key] for key in keys if key < len(row)] for row in answer.rows]
                            for answer in (ours, theirs))
    return show("order", our_keys, their_keys) if our_keys != their_keys else ""


class Differences:
    """The file `differences`. Each of its reasons must be a passage of the manual."""

    def __init__(self) -> None:
        folder = os.path.join(ROOT, "final", "docs")
        pages = [os.path.join(folder, page) for page in os.listdir(folder) if page.endswith(".md")]
        pages.append(os.path.join(ROOT, "tests", "sql", "minor-differences.md"))
        manual = " ".join(" ".join(map(read, pages)).split())
        self.rules: list[tuple[list[str], list[str], re.Pattern[str]]] = []
        for line in read(os.path.join(ROOT, "tests", "sql", "differences")).splitlines():
            if line.startswith("> "):
                assert line[2:] in manual, f"tests/sql/differences: the manual does not say: {line[2:]}"
            elif line and not line.startswith("#"):
                scripts, kinds, pattern = line.split(None, 2)
                self.rules.append((scripts.split(","), kinds.split(","), re.compile(pattern, re.I)))

    def allow(self, script: str, text: str, difference: str) -> bool:
        kind, text = difference.partition("\n")[0], " ".join(text.split())
        return any({script, "*"} & set(scripts) and {kind, "*"} & set(kinds) and pattern.search(text)
                   for scripts, kinds, pattern in self.rules)


class Fault(Exception):
    """A crash, a hang or an internal error."""


class Pair:
    """A new Cairn cluster and, if there is a PostgreSQL server, an empty database there; a session on each."""

    def __init__(self, postgres: Postgres | None, nodes: int = 1, **settings: str) -> None:
        self.postgres, self.settings = postgres, settings
        self.cluster = Cluster(nodes=nodes, flags=["--cache=256M"]).start()
        self.sessions: list[Session] = []
        if postgres:
            with pgwire.Connection(postgres.port, database="postgres", timeout_s=HANG_S) as admin:
                for drop, in admin.query(LEFTOVERS).rows:
                    admin.query(drop)
                admin.query("CREATE DATABASE cairn TEMPLATE template0 LC_CTYPE 'C.UTF-8'")
        self.reconnect()

    def __enter__(self) -> "Pair":
        return self

    def __exit__(self, *_: object) -> None:
        for session in self.sessions:
            session.close()
        self.cluster.kill_all()
        shutil.rmtree(self.cluster.directory)

    def reconnect(self) -> None:
        for session in self.sessions:
            session.close()
        ports = [self.cluster.port] + ([self.postgres.port] if self.postgres else [])
        self.sessions = [Session(port, connect_timeout_s=HANG_S, **self.settings) for port in ports]

    def recover(self, problem: Exception) -> Fault:
        """Restarts the cluster. Returns the fault, with what the nodes logged about it."""
        for node in self.cluster.nodes if isinstance(problem, pgwire.Lost) else []:
            try:
                node.await_end(5)  # a sanitizer takes a moment to write its report
            except Timeout:
                pass
        logs = "".join(node.log_text() for node in self.cluster.nodes)
        report = re.findall(r".*(?:Assertion|runtime error|Sanitizer|#[0-7] 0x).*", logs)[:12]
        self.cluster.kill_all()
        for node in self.cluster.nodes:
            os.truncate(node.log, 0)
        self.cluster.start()
        self.reconnect()
        return Fault("\n    ".join([f"{'HANG' if isinstance(problem, pgwire.Late) else 'CRASH'}: {problem}", *report]))

    def run(self, text: str, data: str = "", request: bytes = b"", keep: bool = True,
            always: bool = False) -> tuple[Answer, Answer | None]:
        """Cairn's answer, and PostgreSQL's if it was asked. `always`: also about what Cairn refuses at once."""
        def ask(session: Session, keep: bool) -> Answer:
            return session.ask(request, data) if control else session.ask_protected(request, data, keep)

        request, control = request or simple(text), controls_transaction(text)
        try:
            ours = ask(self.sessions[0], keep)
        except (pgwire.Lost, pgwire.Late) as problem:
            if isinstance(problem, pgwire.Lost) and problem.error and not problem.error.sqlstate.startswith("XX"):
                self.reconnect()
                return Answer(problem.error.sqlstate, problem.error.message), None
            raise self.recover(problem) from None
        theirs = None
        if self.postgres and (always or ours.sqlstate[:2] in EXECUTED):
            theirs = ask(self.sessions[1], keep and not ours.sqlstate)
        if self.postgres and self.sessions[0].status not in ("T", self.sessions[1].status):
            self.sessions[1].ask(simple("ROLLBACK" if self.sessions[0].status == "I" else "SELECT 1 / 0"))
        if ours.sqlstate.startswith("XX"):
            raise Fault(f"INTERNAL ERROR: {ours.sqlstate} {ours.message}")
        return ours, theirs
