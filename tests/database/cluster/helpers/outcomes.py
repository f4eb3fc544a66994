"""Clients that write unique rows while they are interrupted, and record what they were told about each transaction."""
import collections
import itertools
import random
import socket
import struct
import threading
import time
from dataclasses import dataclass

from cairntest import pgwire
from cairntest.pgwire import fields_of, message
from cairntest.processes import SLOW

SCHEMA = """CREATE TABLE written (id int, part int, PRIMARY KEY (id, part)) WITH (hash_shards = 4);
    CREATE TABLE hot (n int PRIMARY KEY); INSERT INTO hot VALUES (0);
    CREATE TABLE altered (n int PRIMARY KEY); INSERT INTO altered SELECT generate_series(1, 300)"""
# A schema change counts as a transaction that writes one row.
STORED = """SELECT id, count(*) FROM written GROUP BY id
    UNION ALL SELECT substr(relname, 9)::int, 1 FROM pg_class WHERE relname LIKE 'changed\\_%'
    UNION ALL SELECT substr(conname, 9)::int, 1 FROM pg_constraint WHERE conname LIKE 'changed\\_%'"""
TIMEOUTS = ["statement_timeout", "lock_timeout", "transaction_timeout", "idle_in_transaction_session_timeout",
            "idle_session_timeout"]
SYNC = message(b"S")


def simple(text):
    return message(b"Q", text.encode() + b"\0")


def extended(*texts):
    return b"".join(message(b"P", b"\0" + text.encode() + bytes(3)) + message(b"B", bytes(8)) + message(b"E", bytes(5))
                    for text in texts) + SYNC


@dataclass
class Transaction:
    id: int
    form: str
    rows: int
    requests: list  # each is answered by one ReadyForQuery
    verdict: str = "unknown"  # "success", "unknown", "lost before COMMIT", or the SQLSTATE of its first error


def write(number, rng):
    send = rng.choice([simple, extended])
    first, second = (f"INSERT INTO written VALUES ({number}, {part})" for part in (1, 2))
    many = f"INSERT INTO written SELECT {number}, generate_series(1, 40)"
    data = message(b"d", f"{number}\t1\n{number}\t2\n".encode()) + message(b"c")
    forms = {
        "statement": (1, [send(first)]),
        "RETURNING": (40, [send(many + " RETURNING repeat('x', 500), 'hot'::regclass")]),
        "block": (2, [send("BEGIN"), send(first), send(second), send("COMMIT")]),
        "lock": (1, [send("BEGIN"), send("TABLE hot FOR UPDATE"), send(first), send("COMMIT")]),
        "script": (2, [simple(f"{first}; {second}")]),
        "pipeline": (2, [extended(first, second)]),
        "commit at Sync": (1, [extended(first)[:-len(SYNC)] + message(b"H") + SYNC]),
        "COPY": (2, [send("COPY written FROM STDIN") + data + (SYNC if send is extended else b"")]),
        "script that goes on": (1, [simple(f"BEGIN; {first}; COMMIT; SELECT pg_sleep(0.005)")]),
        "pipeline that goes on": (1, [extended("BEGIN", first, "COMMIT", "SELECT pg_sleep(0.005)")]),
    }
    form = rng.choice(list(forms))
    return Transaction(number, form, *forms[form])


def schema_change(number, rng):
    text = rng.choice(["CREATE INDEX {} ON altered (n)", "ALTER TABLE altered ADD CONSTRAINT {} CHECK (n > 0)",
                       "CREATE TABLE {} AS TABLE altered"])
    send = rng.choice([simple, extended])
    return Transaction(number, "schema change", 1, [send(text.format(f"changed_{number}"))])


def run(connection, transaction):
    """Sets the verdict as libpq would report it: a result counts only once ReadyForQuery has followed it. Where
    other statements follow a COMMIT, its own tag counts. Returns False after an error, and raises Lost if the
    connection ends without one."""
    connection.deadline = time.monotonic() + 120 * SLOW
    for request in transaction.requests:
        transaction.verdict = "unknown" if request is transaction.requests[-1] else "lost before COMMIT"
        try:
            connection.socket.sendall(request)
        except OSError:
            pass  # the server's last messages may still be there to read
        for kind, body in iter(connection.receive, None):
            if kind == b"Z":
                break
            if kind == b"C" and body == b"COMMIT\0" and transaction.form.endswith("goes on"):
                transaction.verdict = "success"
            if kind == b"E":
                sqlstate = fields_of(body)["C"]
                if transaction.verdict != "success":
                    transaction.verdict = "unknown" if sqlstate == "40003" else sqlstate
                return False
    transaction.verdict = "success"
    return True


class Clients:
    """Threads that write, and one that cancels and terminates their sessions. Use it in a `with` statement."""

    def __init__(self, cluster, seed, writers=6):
        self.cluster, self.transactions, self.problems = cluster, [], []
        self.sessions, self.numbers, self.stopping = {}, itertools.count(1), threading.Event()
        tasks = [(self.write, schema_change)] + [(self.write, write)] * writers + [(self.interrupt, None)]
        self.threads = [threading.Thread(target=self.reconnect, args=(*task, random.Random(f"{seed}/{index}")))
                        for index, task in enumerate(tasks)]

    def __enter__(self):
        for thread in self.threads:
            thread.start()
        return self

    def __exit__(self, *_):
        self.stopping.set()
        for thread in self.threads:
            thread.join()
        assert not self.problems, self.problems

    def reconnect(self, task, make, rng):
        while not self.stopping.is_set():
            settings = {}
            if make and rng.random() < 0.6:
                settings[rng.choice(TIMEOUTS)] = round(60 ** rng.random())  # milliseconds
            try:
                connection = rng.choice(self.cluster.nodes).connect(**settings)
            except (pgwire.Lost, pgwire.PgError, pgwire.Late):
                time.sleep(0.01)
                continue
            try:
                with connection:
                    task(connection, make, rng)
            except (pgwire.Lost, pgwire.PgError, OSError):
                pass
            except Exception as problem:  # also Late: a session hangs
                self.problems.append(repr(problem))

    def write(self, connection, make, rng):
        self.sessions[threading.get_ident()] = connection
        for _ in range(10):
            transaction = make(next(self.numbers), rng)
            self.transactions.append(transaction)
            if not run(connection, transaction):
                return
            time.sleep(0.02 if make is schema_change else rng.random() / 500)

    def interrupt(self, connection, _make, rng):
        for _ in range(20):
            time.sleep(rng.random() / 100)
            victim = rng.choice(list(self.sessions.values()) or [connection])
            signal = rng.choice(["pg_terminate_backend", "pg_cancel_backend", "request"])
            if signal == "request":
                with socket.create_connection((victim.host, victim.port)) as other:
                    other.sendall(struct.pack("!4I", 16, pgwire.CANCEL_REQUEST, victim.pid, victim.key))
            else:
                connection.query(f"SELECT {signal}({victim.pid})")

    def successes(self):
        return sum(transaction.verdict == "success" for transaction in self.transactions)

    def counts(self):
        return collections.Counter(transaction.verdict for transaction in self.transactions)

    def violations(self, connection):
        """The transactions whose rows contradict what their client was told."""
        stored = {int(number): int(rows) for number, rows in connection.query(STORED).rows}
        return [each for each in self.transactions if stored.get(each.id, 0) not in
                {"success": [each.rows], "unknown": [0, each.rows]}.get(each.verdict, [0])]
