"""Runs statements on Cairn and on PostgreSQL, and judges Cairn's answers: the verdict of regress.py and mutations.py.

A statement fails the check if a node crashes, hangs or answers XX000, or if Cairn answers without an error and
PostgreSQL answers otherwise. The file `differences` lists the exceptions. A statement that Cairn refuses has no effect
on PostgreSQL either, so that the databases stay equal and a refusal causes no later differences."""
from __future__ import annotations

import os
import re
import shutil

from answers import FIRST_USER_OID, Answer, Failure, ask, simple
from cairntest import pgwire
from cairntest.postgres import Postgres
from cairntest.processes import ROOT, SLOW, Cluster, Timeout
from script_reader import TOKEN, read

HANG_S = 120 * SLOW
# Classes of SQLSTATE, and "" for success. Such a statement may have effects even if it fails, as on sequences.
EXECUTED = ("", "22", "23", "25")
LEFTOVERS = f"""SELECT format('DROP DATABASE %I (FORCE)', datname) FROM pg_database WHERE oid >= {FIRST_USER_OID}
      UNION ALL SELECT format('DROP ROLE %I', rolname) FROM pg_roles WHERE oid >= {FIRST_USER_OID}"""
CONTROL = re.compile(r"(^|;)\s*(begin|start|commit|end|rollback|abort|savepoint|release|prepare\s+transaction"
                     r"|set\s+(local\s+)?transaction|(re)?set\s+transaction_)", re.I)


def controls_transaction(text: str) -> bool:
    if ";" in text:
        text = "".join(" " if match.lastgroup in ("string", "space") else match[0] for match in TOKEN.finditer(text))
    return bool(CONTROL.search(text))


def ask_protected(session: pgwire.Connection, request: bytes, data: str, keep: bool) -> Answer | Failure:
    """An error does not abort the transaction block. Without `keep`, the effects are undone."""
    if session.status == "E" or session.status == "I" and keep:
        return ask(session, request, data=data, ordered=True)
    in_block = session.status == "T"
    ask(session, "SAVEPOINT protected" if in_block else "BEGIN")
    answer = ask(session, request, data=data, ordered=True)
    undo = "" if keep and not answer.sqlstate else "ROLLBACK TO protected; "
    ask(session, undo + "RELEASE protected" if in_block else "ROLLBACK")
    return answer


class Differences:
    """The file `differences`. Each of its reasons must be a passage of the manual."""

    def __init__(self) -> None:
        folder = os.path.join(ROOT, "final", "docs")
        pages = [os.path.join(folder, page) for page in os.listdir(folder) if page.endswith(".md")]
        manual = " ".join(" ".join(map(read, pages)).split())
        self.rules: list[tuple[list[str], list[str], re.Pattern[str]]] = []
        self.used: set[int] = set()
        for line in read(os.path.join(ROOT, "tests", "database", "sql", "differences")).splitlines():
            if line.startswith("> "):
                assert line[2:] in manual, f"tests/database/sql/differences: the manual does not say: {line[2:]}"
            elif line and not line.startswith("#"):
                scripts, kinds, pattern = line.split(None, 2)
                self.rules.append((scripts.split(","), kinds.split(","), re.compile(pattern, re.I)))

    def allow(self, script: str, text: str, difference: str) -> bool:
        kind, text = difference.partition("\n")[0], " ".join(text.split())
        matching = {number for number, (scripts, kinds, pattern) in enumerate(self.rules)
                    if {script, "*"} & set(scripts) and {kind, "*"} & set(kinds) and pattern.search(text)}
        self.used |= matching
        return bool(matching)

    def unused(self) -> list[str]:
        """The patterns that have allowed nothing. The fuzzer's are left out, because no run of it is complete."""
        return [pattern.pattern for number, (scripts, _, pattern) in enumerate(self.rules)
                if number not in self.used and not {"mutations", "sometimes"} & set(scripts)]


class Fault(Exception):
    """A crash, a hang or an internal error."""


class Pair:
    """A new Cairn cluster and, if there is a PostgreSQL server, an empty database there; a session on each."""

    def __init__(self, postgres: Postgres | None, nodes: int = 1, **settings: str) -> None:
        self.postgres, self.settings = postgres, settings
        self.cluster = Cluster(nodes=nodes, flags=["--cache=256M"]).start()
        self.sessions: list[pgwire.Connection] = []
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
        self.sessions = [pgwire.Connection(port, timeout_s=HANG_S, connect_timeout_s=HANG_S, **self.settings)
                         for port in ports]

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
            always: bool = False) -> tuple[Answer | Failure, Answer | Failure | None]:
        """Cairn's answer, and PostgreSQL's if it was asked. `always`: also about what Cairn refuses at once."""
        def send(session: pgwire.Connection, keep: bool) -> Answer | Failure:
            if control:
                return ask(session, request, data=data, ordered=True)
            return ask_protected(session, request, data, keep)

        request, control = request or simple(text), controls_transaction(text)
        try:
            ours = send(self.sessions[0], keep)
        except (pgwire.Lost, pgwire.Late) as problem:
            if isinstance(problem, pgwire.Lost) and problem.error and not problem.error.sqlstate.startswith("XX"):
                self.reconnect()
                return Failure(problem.error.sqlstate, problem.error.message), None
            raise self.recover(problem) from None
        theirs = None
        if self.postgres and (always or ours.sqlstate[:2] in EXECUTED):
            theirs = send(self.sessions[1], keep and not ours.sqlstate)
        if self.postgres and self.sessions[0].status not in ("T", self.sessions[1].status):
            ask(self.sessions[1], "ROLLBACK" if self.sessions[0].status == "I" else "SELECT 1 / 0")
        if ours.sqlstate.startswith("XX"):
            raise Fault(f"INTERNAL ERROR: {ours.sqlstate} {ours.message}")
        return ours, theirs
