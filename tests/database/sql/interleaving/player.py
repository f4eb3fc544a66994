"""Sends steps to the sessions of a server, and records who ends and who waits.

A statement waits only if pg_blocking_pids says so. One that is merely slow is awaited, so a loaded machine records the
same history as an idle one."""
import concurrent.futures
import json
import time
from typing import NamedTuple

from answers import Answer, ask
from cairntest import pgwire
from cairntest.processes import until
from interleaving.history import NAMES, Call, History, Transaction
from interleaving.schedules import Step
from seeded import EMPTY

UNLOCK_ALL = "SELECT pg_advisory_unlock_all()"
POLL_MIN_S, POLL_MAX_S = 0.06, 0.3
HEAD_START_S = 0.1  # of a slow change


class Pace(NamedTuple):
    gap_s: float  # between the two looks that must show the same waits, because a release may be on its way
    hang_s: float  # without an answer that is due


class Session:
    def __init__(self, port, database):
        self.connection = pgwire.Connection(port, timeout_s=300, connect_timeout_s=60, database=database,
                                            default_transaction_isolation="read committed")
        self.transaction = self.call = self.future = None
        self.has_settings = self.has_timeout = self.has_advisory_locks = False

    @property
    def in_transaction(self):
        return self.call is not None or self.connection.status != "I"

    @property
    def may_hold_locks(self):
        return self.in_transaction or self.has_advisory_locks

    def start(self, step, number, threads):
        if not self.in_transaction:
            self.transaction = Transaction(step.session)
        self.call = Call(step, self.transaction, number)
        self.transaction.calls.append(self.call)
        self.has_settings |= step.has("^SET")
        self.has_timeout |= step.has("^SET .*_timeout")
        self.has_advisory_locks |= step.has("advisory_lock")
        self.future = threads.submit(lambda: (ask(self.connection, step.text), time.monotonic()))
        return self.call

    def finish(self, number):
        call, self.call = self.call, None
        call.ended, (call.answer, _) = number, self.future.result()
        if not call.sqlstate:
            self.has_advisory_locks &= call.step.text != UNLOCK_ALL
            self.transaction.has_committed = not self.in_transaction and call.answer[0].tag != "ROLLBACK"
        return call

    def try_reset(self):
        """False if its statement has not ended yet."""
        if self.call and not self.future.done():
            self.connection.cancel()
            return False
        self.call = None
        if self.in_transaction:
            self.connection.run("ROLLBACK")
        if self.has_settings or self.has_advisory_locks:
            self.connection.run(f"RESET ALL; {UNLOCK_ALL}")
        self.has_settings = self.has_timeout = self.has_advisory_locks = False
        return True


def has_cycle(waits):
    """`waits` maps each session to those that it waits for."""
    remaining = set(waits)
    for _ in waits:
        remaining = {session for session in remaining if waits[session] & remaining}
    return bool(remaining)


class Player:
    """Plays one schedule at a time, in a new database. `cluster` is None for PostgreSQL, which has no ranges."""

    def __init__(self, ports, database, cluster=None):
        self.ports, self.cluster = ports, cluster
        with pgwire.Connection(ports[0], timeout_s=120, connect_timeout_s=60) as connection:
            connection.query(f"CREATE DATABASE {database}")
        self.observer = pgwire.Connection(ports[0], timeout_s=120, connect_timeout_s=60, database=database)
        self.threads = concurrent.futures.ThreadPoolExecutor(len(NAMES))
        self.sessions = [Session(ports[number % len(ports)], database) for number in range(len(NAMES))]
        self.history = self.pace = None

    def running(self):
        return [session for session in self.sessions if session.call]

    def begin(self, schedule, pace):
        self.abandon()
        self.history, self.pace = History(schedule), pace
        self.observer.run("; ".join([EMPTY, *schedule.setup]))
        if self.cluster:
            for session in self.sessions[:len(self.ports)]:  # its node learns of the new tables
                session.connection.run(f"SELECT FROM {', '.join(schedule.tables)} LIMIT 0")

    def abandon(self):
        """Ends what the last play has left running or open."""
        until("the last play's statements end", lambda: all([session.try_reset() for session in self.sessions]), 120)

    def read_contents(self):
        for table in self.history.schedule.tables:
            self.history.contents[table] = ask(self.observer, f"SELECT * FROM {table}")

    def play(self, schedule, pace):
        """The steps of a waiting session are put off. In the end, every session commits and releases its locks."""
        self.begin(schedule, pace)
        pending = [*schedule.steps, Step(0, "pause")]
        pending += [Step(number, text) for number in range(len(NAMES)) for text in ("COMMIT", UNLOCK_ALL)]
        while pending and not self.history.hung:
            step = next((step for step in pending if step.is_action or not self.sessions[step.session].call), None)
            if step:
                pending.remove(step)
            if not step or self.has_effect(step):
                self.send(step or Step(0, "pause"))
        if not self.history.hung:
            self.read_contents()
        return self.history

    def has_effect(self, step):
        session = self.sessions[step.session]
        return {"COMMIT": session.in_transaction, UNLOCK_ALL: session.has_advisory_locks, "cancel": session.call,
                "pause": any(other.call.step.is_slow for other in self.running())}.get(step.text, True)

    def send(self, step):
        """Plays one round."""
        number, session = len(self.history.calls), self.sessions[step.session]
        if step.is_action:
            call = Call(step, Transaction(step.session), number, number, Answer())
            call.transaction.calls.append(call)
            self.history.calls.append(call)
        else:
            self.history.calls.append(session.start(step, number, self.threads))
        if step.text == "cancel":
            session.connection.cancel()
        elif step.moves_range and self.cluster:
            self.move_range(*step.text.split())
        self.settle(step, number)

    def move_range(self, verb, table, row):
        """The command may be refused, as a second split at one key is."""
        key = []
        if table != "catalog":
            storage = self.observer.query(f"SELECT relfilenode FROM pg_class WHERE relname = '{table}'").value
            key = [int(storage), 1, int(row)]
        if verb == "split":
            self.cluster.cairn("range", "split", "".join(f"/{part}" for part in key))
            return
        ranges = json.loads(self.cluster.cairn("range", "list", "--json")[1])["ranges"]
        home = [each for each in ranges if [int(part) for part in (each["from"] or "").split("/")[1:]] <= key][-1]
        self.cluster.cairn("range", "transfer", home["range"], (home["leader"] or 0) % len(self.ports) + 1, "--force")

    def look(self, number):
        """Records the blockers of each running call. Returns {session: the sessions that it waits for}."""
        holders = {str(session.connection.pid): session for session in self.sessions if session.may_hold_locks}
        calls = ", ".join(f"pg_blocking_pids({session.connection.pid})" for session in self.running())
        waits = {}
        for session, pids in zip(self.running(), self.observer.query(f"SELECT {calls}").rows[0]):
            waits[session] = {holders[pid] for pid in pids.strip("{}").split(",") if pid in holders}
            if waits[session]:
                session.call.blockers[number] = {holder.transaction for holder in waits[session]}
        return waits

    def is_at_rest(self, session, is_blocked, step, elapsed_s):
        """A wait with a timeout is played to its end, so that the clock never decides in which round it ends."""
        if step == Step(session.call.step.session, "cancel"):
            return False
        if is_blocked:
            return not session.has_timeout
        return session.call.step.is_slow and step.text != "pause" and elapsed_s > HEAD_START_S

    def settle(self, step, number):
        """Returns when each call has ended or waits outside a cycle, or when one hangs."""
        since, before, poll_s = time.monotonic(), None, POLL_MIN_S
        while running := self.running():
            done = concurrent.futures.wait([session.future for session in running], poll_s, "FIRST_COMPLETED").done
            if done:
                ended = [session for session in running if session.future in done]
                ended.sort(key=lambda session: session.future.result()[1])
                self.history.endings += [session.finish(number) for session in ended]
                since, before, poll_s = time.monotonic(), None, POLL_MIN_S
                continue
            waits, elapsed_s = self.look(number), time.monotonic() - since
            due = [session for session in running if not self.is_at_rest(session, waits[session], step, elapsed_s)]
            if due or has_cycle(waits):
                if elapsed_s > self.pace.hang_s:
                    self.history.hung = (due or running)[0].call
                    return
                before, poll_s = None, min(max(poll_s * 1.5, POLL_MIN_S), POLL_MAX_S)
            elif waits == before:
                return
            else:
                before, poll_s = waits, self.pace.gap_s
