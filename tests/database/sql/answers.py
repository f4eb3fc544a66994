"""What a server answers to a statement, and how Cairn's answer differs from PostgreSQL's."""
from __future__ import annotations

import collections
import re
import subprocess
import time
from typing import Any, Callable, NamedTuple

from cairntest import pgwire
from cairntest.postgres import program
from script_reader import TOKEN, decode, encode

FIRST_USER_OID = 16384


class Result(NamedTuple):
    tag: str
    columns: list[str]
    types: list[int]  # 0 for a user's type, whose OID differs between the servers
    rows: list[tuple[str | None, ...]]

    def __repr__(self) -> str:
        """The recorded digests are made of this text."""
        return repr((self.tag, self.columns, [oid for oid in self.types if oid], self.rows))


class Answer(list[Result]):
    """The results of the statements of a request that succeeded."""

    sqlstate = message = ""

    @property
    def rows(self) -> list[tuple[str | None, ...]]:
        return [row for result in self for row in result.rows]


class Failure(str):
    """The SQLSTATE of a request that failed. The message takes no part in comparisons."""

    message: str

    def __new__(cls, sqlstate: str, message: str) -> Failure:
        failure = super().__new__(cls, sqlstate)
        failure.message = message
        return failure

    @property
    def sqlstate(self) -> str:
        return str(self)


def simple(text: str) -> bytes:
    return pgwire.message(b"Q", encode(text) + b"\0")


def ask(connection: pgwire.Connection, statement: str | bytes, *parameters: object, data: str = "",
        ordered: bool = False) -> Answer | Failure:
    """`statement` is SQL, or protocol messages that end with Query or Sync. Neither it nor the answer has to be UTF-8.
    `data` is sent to a COPY FROM STDIN. The rows of each result are sorted, unless `ordered` is set."""
    if isinstance(statement, str):
        statement = pgwire.extended_query(statement, parameters) if parameters else simple(statement)
    connection.deadline = time.monotonic() + connection.timeout_s
    connection.send(statement)
    answer, failure, result = Answer(), None, Result("", [], [], [])
    while (received := connection.receive())[0] != b"Z":
        kind, body = received
        if kind == b"D":
            result.rows.append(pgwire.row_of(body, decode))
        elif kind == b"d" and result.rows[:1] and str(result.rows[0][0]).startswith("PGCOPY"):  # binary, cut anywhere
            result.rows[0] = (f"{result.rows[0][0]}{decode(body)}",)
        elif kind == b"d":
            result.rows.append((decode(body),))
        elif kind == b"T":
            names, oids = pgwire.columns_of(body, decode)
            result.columns.extend(names)
            result.types.extend(oid if oid < FIRST_USER_OID else 0 for oid in oids)
        elif kind in (b"C", b"I"):
            answer.append(result._replace(tag=decode(body[:-1])))
            result = Result("", [], [], [])
        elif kind == b"G":  # the server ignores a Sync that was sent before this
            connection.send(pgwire.message(b"d", encode(data)) + pgwire.message(b"c") +
                            (b"" if statement[:1] == b"Q" else pgwire.message(b"S")))
        elif kind == b"N":
            connection.notices.append(pgwire.fields_of(body))
        elif kind == b"E":
            error = pgwire.PgError(pgwire.fields_of(body))
            if error.fields["S"] == "FATAL":
                raise pgwire.Lost("the server ended the session", error)
            failure = failure or Failure(error.sqlstate, error.message)
    connection.status = received[1].decode()
    if result.columns or result.rows:  # a suspended portal has no tag
        answer.append(result)
    for result in [] if ordered else answer:
        result.rows.sort(key=repr)
    return failure or answer


def describe(answer: object) -> str:
    return f"{answer} {answer.message}" if isinstance(answer, Failure) else str(answer)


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


def contrast(ours: Any, theirs: Any, statement: str = "", names: tuple[str, str] = ("Cairn", "PostgreSQL")) -> str:
    """The kind of difference on a line of its own, then both sides; empty if the answers agree. Given the statement,
    the order of the rows counts only as far as its ORDER BY determines it."""
    def show(kind: str, cairn: object, postgres: object) -> str:
        sides = [f"    {name + ':':11} {ascii(side)[:400]}" for name, side in zip(names, (cairn, postgres))]
        return "\n".join([kind, *sides])

    def parts(select: Callable[[Result], list[Any]]) -> list[list[Any]]:
        return [[part for result in answer for part in select(result)] for answer in (ours, theirs)]

    if ours == theirs:
        return ""
    if not isinstance(ours, Answer) or not isinstance(theirs, Answer):
        kind = "refused" if isinstance(ours, Failure) else "accepted" if isinstance(theirs, Failure) else "answers"
        return show(kind, describe(ours), describe(theirs))
    our_rows, their_rows = collections.Counter(ours.rows), collections.Counter(theirs.rows)
    if our_rows != their_rows:
        return show("rows", *(sorted(rows, key=repr)[:5] for rows in (our_rows - their_rows, their_rows - our_rows)))
    keys = sort_columns(statement, parts(lambda result: result.columns)[0])
    for kind, (cairn, postgres) in {
            "columns": parts(lambda result: list(zip(result.columns, result.types))),
            "tag": parts(lambda result: [result.tag]),
            "order": parts(lambda result: [[row[key] for key in keys if key < len(row)] if statement else row
                                           for row in result.rows])}.items():
        if cairn != postgres:
            return show(kind, cairn, postgres)
    return "" if statement else show("answers", ours, theirs)


def restore(port: int, empty: Callable[[], object]) -> tuple[int, str]:
    """Dumps the database, calls `empty` and restores the dump. Returns the exit status, and the programs' messages."""
    url = f"--dbname=postgresql://cairn@127.0.0.1:{port}/{pgwire.default_database}"
    dump = subprocess.run([program("pg_dump"), url], capture_output=True, timeout=300)
    if dump.returncode != 0:
        return dump.returncode, dump.stderr.decode()
    empty()
    done = subprocess.run([program("psql"), url, "-Xq", "-v", "ON_ERROR_STOP=1"], input=dump.stdout,
                          capture_output=True, timeout=300)
    return done.returncode, (dump.stderr + done.stderr).decode()
