"""PostgreSQL follows Cairn's history, until the first difference.

After an allowed difference the two servers are in different states. So PostgreSQL then plays the steps once more, in
the order in which Cairn ended them. In that order nothing may wait: if a step does, two transactions have held
conflicting locks. Schema changes are left out of it, because they change no row; invariants.py checks their effects."""
import itertools
import re
from typing import NamedTuple

from answers import Answer, ask
from interleaving.history import WAITS, Call, History, show_answer
from interleaving.player import Player
from interleaving.schedules import Step

INTERRUPTIONS = ("40P01", "55P03", "57014")
BLOCKED = (WAITS, *INTERRUPTIONS)
FIRST_COLUMNS = 3  # those that no schema change touches


class Difference(NamedTuple):
    history: History  # Cairn's
    postgres: Player  # still in the state in which it differs
    call: Call  # Cairn's
    their_call: Call
    round: int  # of Cairn's history
    ours: object  # an answer, or WAITS
    theirs: object
    is_replay: bool = False

    @property
    def step(self):
        return self.call.step

    @property
    def own_steps(self):
        return self.call.transaction.steps_until(self.round)

    @property
    def only_cairn_waits(self):
        return self.ours in BLOCKED and self.theirs not in BLOCKED

    @property
    def only_postgres_waits(self):
        """NOWAIT applies to rows only, so Cairn may pass the table lock and then refuse a row."""
        refuses_row = self.ours == "55P03" and self.theirs == WAITS and self.step.has("FOR .* NOWAIT")
        return refuses_row or (self.theirs in BLOCKED and self.ours not in BLOCKED)

    @property
    def blockers(self):
        """Cairn's transactions that the step waits for on either server. NOWAIT and SKIP LOCKED name none, and then
        any open transaction may be meant."""
        latest = {call.step.session: call.transaction for call in self.history.calls[:self.round + 1]
                  if not call.step.is_action}
        their_round = len(self.postgres.history.calls) - 1
        named = self.call.blockers.get(self.round, set()) | self.their_call.blockers.get(their_round, set())
        sessions = {transaction.session for transaction in named} or {
            session for session, transaction in latest.items() if transaction.calls[-1].last_round >= self.round}
        return [latest[session] for session in sessions - {self.step.session}]

    def blocker_has(self, test):
        return any(test(step) for blocker in self.blockers for step in blocker.steps_until(self.round))

    def their_table_locks(self):
        """The modes in which PostgreSQL's other sessions hold the tables that the step names."""
        own = self.postgres.sessions[self.step.session].connection.pid
        locks = ask(self.postgres.observer, "SELECT relname, mode FROM pg_locks JOIN pg_class c ON c.oid = relation "
                    f"WHERE locktype = 'relation' AND granted AND mode <> 'SIReadLock' AND pid <> {own}").rows
        cascades = self.step.has("parent CASCADE")
        return {mode for table, mode in locks if self.step.has(table) or (cascades and table == "child")}


def comparable(state, columns=None):
    """Of several violated constraints, either may be found first."""
    if isinstance(state, Answer):
        return [(result.tag, [row[:columns] for row in result.rows]) for result in state]
    return "23" if state.startswith("23") else state


def differing_tables(postgres, history, columns=None):
    postgres.read_contents()
    return [table for table, rows in history.contents.items()
            if comparable(rows, columns) != comparable(postgres.history.contents[table], columns)]


def follow(postgres, history, omitted=None):
    """The first Difference in the rounds before any slow change, whose progress depends on the clock.
    PostgreSQL does nothing in place of the `omitted` call."""
    for number, sent in enumerate(history.calls):
        if sent.step.is_slow:
            break
        postgres.send(Step(sent.step.session, "SELECT") if sent is omitted else sent.step)
        for call in sorted(history.running_in(number), key=lambda call: call is not sent):
            theirs = postgres.history.calls[call.sent]
            if call is not omitted and comparable(call.state(number)) != comparable(theirs.state(number)):
                return Difference(history, postgres, call, theirs, number, call.state(number), theirs.state(number))
    return None


def is_skipped_by_new_key(history, call):
    """DO NOTHING has met a unique key that a successful change of its table has added."""
    table = re.match(r"INSERT INTO (\w+)", call.step.text)
    return bool(table) and not call.sqlstate and show_answer(call.answer) == "INSERT 0 0" and any(
        change.step.is_change and change.step.has("UNIQUE") and change.step.has(table[1]) and
        change.transaction.has_committed and change.sent <= call.ended for change in history.calls)


def step_in_replay(history, call):
    """What stands for the call, or None. Timeouts, deadlocks and new constraints fail it in the same way again."""
    step = call.step
    if call.transaction.has_failed_with("40001"):  # as if it had never run, but the session keeps its own locks
        return step if step.has("advisory_(un)?lock") and not call.sqlstate else None
    if step.has("^SET"):
        return None
    is_left_out = (step.is_change and not step.has("^TRUNCATE")) or is_skipped_by_new_key(history, call)
    if call.sqlstate in INTERRUPTIONS or history.source_of_violation(call) or (is_left_out and call.sqlstate):
        rollback = "ROLLBACK; " if step.text == "COMMIT" else ""
        return Step(step.session, f"{rollback}DO $$BEGIN RAISE SQLSTATE '{call.sqlstate}'; END$$")
    return Step(step.session, "SELECT") if is_left_out else step


def in_order_of_ending(history):
    """Within a round, a victim releases its locks first, and then the step that was sent releases its own."""
    return sorted(history.endings, key=lambda call: (call.ended, call.sqlstate not in INTERRUPTIONS, call.has_waited))


def orders_of_waiters(difference):
    """The step may have waited, and ended in the same round as others that waited. They ran concurrently, so each
    order of them is a possible order of the history."""
    calls = in_order_of_ending(difference.history)
    waiters = [call for call in calls if call.has_waited and call.ended == difference.call.ended]
    if difference.call in waiters and len(waiters) > 1:
        for order in map(iter, itertools.permutations(waiters)):
            yield [next(order) if call in waiters else call for call in calls]


def replay(postgres, history, order=None):
    """The first Difference if PostgreSQL gets each step when Cairn had ended it, or in the given order."""
    for call in order or in_order_of_ending(history):
        if step := step_in_replay(history, call):
            postgres.send(step)
            theirs = postgres.history.calls[-1]
            state = theirs.state(theirs.sent)
            if state == WAITS or (step == call.step and
                                  comparable(call.answer, FIRST_COLUMNS) != comparable(state, FIRST_COLUMNS)):
                return Difference(history, postgres, call, theirs, call.ended, call.answer, state, is_replay=True)
    return None
