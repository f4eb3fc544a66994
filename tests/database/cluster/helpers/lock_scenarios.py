"""Plays scenarios of concurrent sessions, such as those of locks.txt."""
import itertools
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from cairntest import pgwire
from cairntest.processes import until

SCHEMA = """CREATE TABLE job (id int PRIMARY KEY, state text, token int UNIQUE, n int);
CREATE TABLE note (id int PRIMARY KEY, job int REFERENCES job, token bigint REFERENCES job (token))"""
ROWS = """DELETE FROM note; DELETE FROM job;
INSERT INTO job VALUES (1, 'stale', 10, 0), (2, 'new', 20, 0), (3, 'new', 30, 0)"""
COMPATIBLE = {"KEY SHARE": ["KEY SHARE", "SHARE", "NO KEY UPDATE"], "SHARE": ["KEY SHARE", "SHARE"],
              "NO KEY UPDATE": ["KEY SHARE"], "UPDATE": []}
TABLE_CONFLICTS = {"ACCESS SHARE": ".......x", "ROW SHARE": "......xx", "ROW EXCLUSIVE": "....xxxx",
                   "SHARE UPDATE EXCLUSIVE": "...xxxxx", "SHARE": "..xx.xxx", "SHARE ROW EXCLUSIVE": "..xxxxxx",
                   "EXCLUSIVE": ".xxxxxxx", "ACCESS EXCLUSIVE": "xxxxxxxx"}


def answer(connection, sql):
    try:
        result = connection.query(sql)
    except pgwire.PgError as error:
        return error.sqlstate
    return " ".join("|".join(map(str, row)) for row in result.rows) if result.columns else result.tag


class Sessions:
    def __init__(self, servers):
        self.observer = servers[0].connect()
        self.connections = {name: servers[i % len(servers)].connect() for i, name in enumerate("abcs")}
        self.pool, self.running = ThreadPoolExecutor(len(self.connections)), {}
        for name, connection in self.connections.items():
            level = "serializable" if name == "s" else "read committed"
            connection.query(f"SET default_transaction_isolation = '{level}'")

    def is_blocked(self, name):
        return answer(self.observer, f"SELECT cardinality(pg_blocking_pids({self.connections[name].pid})) > 0") == "t"

    def step(self, line):
        command, arrow, expected = (part.strip() for part in line.partition(" ->"))
        name, _, sql = command.partition(": ")
        if not arrow:
            self.connections[name].query(sql)
            return
        if sql:
            self.running[name] = self.pool.submit(answer, self.connections[name], sql)
        future = self.running[name]
        if expected == "waits":
            until("the statement waits", lambda: future.done() or self.is_blocked(name), every_s=0.002)
            assert not future.done(), f"it did not wait: {future.result()}"
        elif expected.startswith("waits for "):
            waiter, holder = (self.connections[each].pid for each in (name, expected.split()[-1]))
            blocked = f"SELECT {holder} = ANY (pg_blocking_pids({waiter}))"
            until(expected, lambda: future.done() or answer(self.observer, blocked) == "t", every_s=0.002)
            assert not future.done(), f"it did not wait: {future.result()}"
        elif expected == "job":  # the statement's job waits for a lock
            blocked = "SELECT count(*) FROM pg_stat_activity WHERE cardinality(pg_blocking_pids(pid)) > 0"
            until("the job waits", lambda: future.done() or answer(self.observer, blocked) != "0", every_s=0.002)
            assert not future.done(), f"it did not wait: {future.result()}"
        elif expected == "succeeds":
            actual = self.running.pop(name).result()
            assert not actual[:1].isdigit(), f"the answer is {actual}"
        elif expected == "deadlock":
            answers = [self.running.pop(each).result() for each in list(self.running)]
            assert [each for each in answers if each[:1].isdigit()] == ["40P01"], answers
        else:
            actual = self.running.pop(name).result()
            assert actual in expected.split(" or "), f"the answer is {actual}"

    def play(self, title, lines):
        self.observer.query(ROWS)
        for line in lines:
            try:
                self.step(line)
            except (AssertionError, pgwire.PgError, pgwire.Late) as problem:
                raise AssertionError(f"{title}\n  {line}\n  {problem}") from None
        assert not self.running, f"{title}: a statement still waits"
        for connection in self.connections.values():
            connection.query("ROLLBACK; SELECT pg_advisory_unlock_all()")


def read_scenarios(name):
    for block in Path(__file__).parent.with_name(name).read_text().split("\n== ")[1:]:
        title, *lines = block.strip().splitlines()
        yield title, lines


def scenarios_of_two_writes():
    """The manual's table of row locks, where the transaction has already written the row in some way."""
    weak, strong = "NO KEY UPDATE", "UPDATE"
    upsert = "INSERT INTO job VALUES (1) ON CONFLICT (id) DO UPDATE SET"
    firsts = {"UPDATE job SET n = 1 WHERE id = 1": weak, "UPDATE job SET n = 1 WHERE state = 'stale'": weak,
              f"{upsert} n = 1": weak, "UPDATE job SET n = 1, token = 11 WHERE id = 1": strong,
              "DELETE FROM job WHERE id = 1; INSERT INTO job VALUES (1, 'stale', 10, 1)": strong}
    seconds = {f"{upsert} n = 2": weak, f"{upsert} token = 12": strong,
               "WITH gone AS (DELETE FROM job WHERE n = 1 RETURNING id) TABLE gone": strong}
    for row in "id = 1", "n = 1":  # only the transaction's own version passes the filter
        seconds |= {f"UPDATE job SET n = 2 WHERE {row}": weak, f"UPDATE job SET token = 12 WHERE {row}": strong,
                    f"UPDATE job SET id = 9 WHERE {row}": strong, f"DELETE FROM job WHERE {row}": strong,
                    f"SELECT FROM job WHERE {row} FOR KEY SHARE": weak,
                    f"SELECT FROM job WHERE {row} FOR UPDATE": strong}
    for name, first, second in itertools.product("as", firsts, seconds):
        waits = strong in (firsts[first], seconds[second])
        ending = ["waits", f"{name}: ROLLBACK", "b -> 1"] if waits else ["1"]
        yield f"{second}, after {first}", [
            f"{name}: BEGIN; {first}", f"{name}: {second}",
            "b: SELECT id FROM job WHERE id = 1 FOR SHARE NOWAIT -> 55P03",
            f"b: SELECT id FROM job WHERE id = 1 FOR KEY SHARE -> {ending[0]}", *ending[1:]]


def scenarios():
    yield from scenarios_of_two_writes()
    for name in ("locks.txt", "table_locks.txt"):
        yield from read_scenarios(name)
    for held, row in TABLE_CONFLICTS.items():
        yield f"conflicts of {held} MODE", [f"a: BEGIN; LOCK job IN {held} MODE"] + [
            f"b: ROLLBACK; BEGIN; LOCK job IN {mode} MODE NOWAIT -> {'55P03' if mark == 'x' else 'LOCK TABLE'}"
            for mode, mark in zip(TABLE_CONFLICTS, row)]
    for held, allowed in COMPATIBLE.items():
        yield f"conflicts of FOR {held}", [f"a: BEGIN; SELECT id FROM job WHERE id = 1 FOR {held}"] + [
            f"b: SELECT id FROM job WHERE id = 1 FOR {mode} NOWAIT -> {1 if mode in allowed else '55P03'}"
            for mode in COMPATIBLE]
