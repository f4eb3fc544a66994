"""How many requests fail while the nodes are restarted, by the runbook's steps, under row locks and index builds."""
import collections
import random
import threading
import time
from pathlib import Path
from typing import Callable

from cairntest.check import equal, say
from cairntest.pgwire import Connection, Late, Lost, PgError
from cairntest.processes import CAIRN, Cluster, run_program, until
from releases import LAST_RELEASE, cairn, cairnd_of, cluster_of, with_binaries

OLD, NEW = LAST_RELEASE, ""
EVENTS, ROWS, WRITERS = 8, 5000, 4
SCHEMA = f"""CREATE TABLE event (id int PRIMARY KEY, sold int);
    CREATE TABLE seat (id int PRIMARY KEY, sold int);
    CREATE TABLE booking (event int REFERENCES event, number int, seat int, PRIMARY KEY (event, number));
    INSERT INTO event SELECT generate_series(1, {EVENTS}), 0;
    INSERT INTO seat SELECT generate_series(1, {ROWS}), 0"""


def book(sql: Connection) -> None:
    """If two transactions hold the event's lock, the second one's booking is a duplicate."""
    event, seat = random.randint(1, EVENTS), random.randint(1, ROWS)
    sql.query("BEGIN ISOLATION LEVEL READ COMMITTED")
    sold = sql.query(f"SELECT sold FROM event WHERE id = {event} FOR UPDATE").value
    time.sleep(0.02)
    sql.query(f"UPDATE seat SET sold = sold + 1 WHERE id = {seat}")
    sql.query(f"INSERT INTO booking VALUES ({event}, {sold}, {seat})")
    sql.query(f"UPDATE event SET sold = {sold} + 1 WHERE id = {event}")
    sql.query("COMMIT")


def build_index(sql: Connection) -> None:
    sql.query("DROP INDEX IF EXISTS by_sold")
    sql.query("CREATE INDEX by_sold ON seat (sold)")


class Clients:
    """Each request has its own connection, to the first node that accepts it, as with libpq. None is retried."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        requests = [book] * WRITERS + [build_index]
        self.done = [0] * len(requests)
        self.errors: list[str] = []
        self.stopping = threading.Event()
        self.threads = [threading.Thread(target=self.repeat, args=pair) for pair in enumerate(requests)]

    def __enter__(self) -> "Clients":
        for thread in self.threads:
            thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.stopping.set()
        for thread in self.threads:
            thread.join()

    def connect(self) -> Connection:
        for node in random.sample(self.cluster.nodes, len(self.cluster.nodes)):
            try:
                return node.connect(timeout_s=120)
            except (Lost, PgError):
                continue
        raise Lost("no node accepts a connection")

    def repeat(self, number: int, request: Callable[[Connection], None]) -> None:
        while not self.stopping.is_set():
            try:
                with self.connect() as sql:
                    request(sql)
                self.done[number] += 1
            except (Late, Lost, PgError) as error:
                self.errors.append(f"{request.__name__}: {error}")

    def await_progress(self) -> None:
        before = list(self.done)
        until("a request of each client", lambda: all(now > then for now, then in zip(self.done, before)), 120)


def restart(clients: Clients, release: str) -> None:
    cluster = clients.cluster
    program = Path(cairnd_of(release)).with_name("cairn") if release else CAIRN
    for node in cluster.nodes:
        clients.await_progress()
        code, text = run_program([program, "node", "drain", node.number, f"--port={cluster.port}"], 120)
        equal(0, code, text)
        node.stop()
        node.release = release
        node.start().await_serving()
        until("it is up", lambda: cluster.status().get(node.number, {}).get("state", "").startswith("up"), every_s=0.2)
        code, text = run_program([program, "node", "resume", node.number, f"--port={cluster.port}"])
        equal(0, code, text)
        until("it has caught up", lambda: "1 more may fail" in cluster.cairn("status")[1], every_s=0.2)


def failures(cluster: Cluster, name: str, action: Callable[[Clients], object]) -> list[str]:
    with Clients(cluster) as clients:
        clients.await_progress()
        action(clients)
        clients.await_progress()
    *bookings, builds = clients.done
    say(f"{name}: {sum(bookings)} bookings, {builds} index builds, {len(clients.errors)} failed")
    for error, count in collections.Counter(clients.errors).items():
        say(f"  {count} x {error}")
    return clients.errors


@with_binaries
def a_rolling_upgrade_fails_no_more_requests_than_a_restart_and_later_restarts_fail_none() -> None:
    with cluster_of(OLD) as cluster:
        # An unplanned election, which a busy machine can cause, drops row locks.
        cairn(cluster, 0, "cluster", "set", "election_timeout", "2s")
        cairn(cluster, 0, "sql", "-c", SCHEMA)
        cairn(cluster, 0, "range", "split", "/102", "/103")  # a range for each table
        before = failures(cluster, "restart of the last release", lambda clients: restart(clients, OLD))
        during = failures(cluster, "upgrade", lambda clients: restart(clients, NEW))
        after = failures(cluster, "restart at the old level", lambda clients: restart(clients, NEW))
        after += failures(cluster, "activation", lambda _: cairn(cluster, 0, "cluster", "upgrade"))
        after += failures(cluster, "restart at the new level", lambda clients: restart(clients, NEW))
        assert len(during) <= len(before), during
        equal([], after)
        with cluster[1].connect() as sql:
            bookings = sql.query("SELECT count(*) FROM booking").value
            for table in "event", "seat":
                equal(bookings, sql.query(f"SELECT sum(sold) FROM {table}").value)
        cairn(cluster, 0, "check")
