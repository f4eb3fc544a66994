"""The differences from PostgreSQL that are no faults.

RETRIES and DIFFERENCES hold only what final/docs/transactions.md and tests/sql/minor-differences.md state. No row may
allow a hang, a wrong result, or a writer that fails at READ COMMITTED, unless it is a deadlock's victim, has timed out,
or has lost a lock to a transfer or split."""
from interleaving.history import WAITS, show_answer


def is_change(step):
    return step.is_change


def spares_writers(step):
    """If it is a transaction by itself."""
    return step.has("^(GRANT|COMMENT|CREATE.* INDEX|ALTER.* (ADD|SET NOT NULL))") and not step.has("FOREIGN KEY")


def may_have_lost_lock(history, transaction):
    locking = [call for call in transaction.calls if call.step.locks_rows or call.step.is_change]
    moves = [call for call in history.beside(transaction) if call.step.moves_range]
    return transaction.is_block and bool(locking) and any(move.sent > locking[0].sent for move in moves)


def is_strict_beside_writer(history, transaction):
    return transaction.is_strict and any(call.step.locks_rows or call.step.is_change
                                         for call in history.beside(transaction))


def is_one_of_two_changes(history, transaction):
    return transaction.is_block and any(call.step.is_change for call in transaction.calls) and \
        any(call.step.is_change for call in history.beside(transaction))


RETRIES = {
    "a transfer or split fails the holder of a row lock": may_have_lost_lock,
    "above READ COMMITTED, a conflict gives 40001": is_strict_beside_writer,
    "of two schema changes, one in a block may fail": is_one_of_two_changes,
}


def reason_to_retry(history, call):
    return next((reason for reason, applies in RETRIES.items() if applies(history, call.transaction)), None)


def passes_lost_lock(d):
    """The holder does not commit."""
    return (d.only_postgres_waits or d.step.has("SKIP LOCKED")) and any(
        may_have_lost_lock(d.history, blocker) and not blocker.has_committed for blocker in d.blockers)


def conflict_shows_later(d):
    return d.call.transaction.is_strict and not d.call.transaction.has_committed and (
        d.theirs == "40001" or d.only_postgres_waits)


def first_statement_is_retried(d):
    """Or the first that uses a table."""
    return d.theirs == "40001" and not any(step.locks_rows or step.has(" FROM ") for step in d.own_steps[:-1])


def strict_write_locks_its_scan(d):
    return d.only_cairn_waits and d.call.transaction.is_strict and d.step.has("UPDATE .* SET|DELETE")


def key_check_ignores_other_columns(d):
    return d.theirs == "40001" and d.step.has("^(INSERT INTO|UPDATE) child") and any(
        call.step.has("UPDATE parent SET tag") for call in d.history.beside(d.call.transaction))


def has_other_victim(d):
    return all(any(call.sqlstate == "40P01" and call.ended == d.round for call in history.calls)
               for history in (d.history, d.postgres.history))


def passes_waiter(d):
    """In PostgreSQL, each of its blockers waits too. A request that does not wait has no known blocker."""
    waiting = {session.call.step.session for session in d.postgres.running()}
    if d.step.has("try_advisory"):
        return bool(waiting) and d.ours.rows == [("t",)]
    blockers_wait = [blocker.session in waiting for blocker in d.blockers]
    return d.only_postgres_waits and (any(blockers_wait) if d.step.has("NOWAIT") else all(blockers_wait))


def deadlocks_behind_waiter(d):
    """PostgreSQL has reordered the queue of a table lock."""
    running = d.history.running_in(d.round)
    has_victim = any(call.state(d.round) == "40P01" for call in running)
    return has_victim and len(running) > 2 and any(call.step.has("^LOCK") or call.step.is_change for call in running)


def statement_is_restarted(d):
    beside = d.history.beside(d.call.transaction)
    has_reason = d.step.has(r"LATERAL|IN \(SELECT") or any(call.step.has("SET id =") for call in beside)
    return d.call.sent < d.round and has_reason


def reader_passes_change(d):
    reads = d.step.has("^SELECT|IN ACCESS SHARE") and not d.step.locks_rows and not d.step.has("advisory")
    return d.only_postgres_waits and reads and d.blocker_has(is_change)


def change_passes_reader(d):
    return d.only_postgres_waits and d.step.is_change and d.their_table_locks() <= {"AccessShareLock"}


def change_passes_writer(d):
    return d.only_postgres_waits and not d.call.transaction.is_block and spares_writers(d.step) and \
        d.their_table_locks() <= {"AccessShareLock", "RowShareLock", "RowExclusiveLock"}


def change_fails_before_it_waits(d):
    is_alone = d.step.is_change and not d.call.transaction.is_block
    return d.only_postgres_waits and is_alone and d.call.sqlstate.startswith("42")


def passes_online_change(d):
    return d.only_postgres_waits and any(
        not blocker.is_block and blocker.calls[0].step.is_change for blocker in d.blockers)


def change_waits_for_locks(d):
    return d.only_cairn_waits and d.step.is_change and not d.step.has("^(GRANT|COMMENT)") and d.blocker_has(
        lambda step: step.locks_rows or step.is_change or step.has("^LOCK"))


def change_takes_exclusive(d):
    return d.only_cairn_waits and any(
        step.has("FOREIGN KEY|^REINDEX") or (blocker.is_block and step.has("^CREATE.* INDEX"))
        for blocker in d.blockers for step in blocker.steps_until(d.round))


def failed_statement_keeps_locks(d):
    return (d.only_cairn_waits or d.step.has("SKIP LOCKED|try_advisory")) and any(
        call.sqlstate and call.ended <= d.round for blocker in d.blockers for call in blocker.calls)


def taken_key_is_found_at_once(d):
    is_taken = d.ours == "23505" or (d.step.has("DO NOTHING") and show_answer(d.ours) == "INSERT 0 0")
    return d.only_postgres_waits and is_taken and d.blocker_has(lambda step: step.has("UPDATE .*SET|DELETE FROM child"))


def do_nothing_locks_every_key(d):
    return d.only_cairn_waits and d.step.has("ON CONFLICT DO NOTHING") and show_answer(d.theirs) == "INSERT 0 0" and \
        d.blocker_has(lambda step: step.has("INSERT|DELETE|SET (id|tag)"))


def referenced_key_is_refused_at_once(d):
    return d.only_postgres_waits and d.ours == "23503" and any(
        step.has("(DELETE FROM|UPDATE) parent") for step in d.own_steps)


DIFFERENCES = {
    "a transfer or split loses row locks": passes_lost_lock,
    "conflicts often show only at COMMIT": conflict_shows_later,
    "a transaction's first statement is retried": first_statement_is_retried,
    "above READ COMMITTED, a write may lock all that it scans": strict_write_locks_its_scan,
    "a foreign-key check needs only the key": key_check_ignores_other_columns,
    "a deadlock has another victim": has_other_victim,
    "waiters are not served in order": passes_waiter,
    "a wait behind a waiter can be part of a deadlock": deadlocks_behind_waiter,
    "a statement that has waited may be restarted": statement_is_restarted,
    "a reader does not wait for a schema change": reader_passes_change,
    "a schema change does not wait for a reader": change_passes_reader,
    "a compatible change does not wait for writers": change_passes_writer,
    "a change by itself waits only to commit": change_fails_before_it_waits,
    "an online change holds no lock while it waits or runs": passes_online_change,
    "a schema change waits for row locks and other changes": change_waits_for_locks,
    "a new foreign key, REINDEX, or an index in a block takes EXCLUSIVE": change_takes_exclusive,
    "a failed statement keeps its locks until ROLLBACK TO": failed_statement_keeps_locks,
    "a key is taken even while its row is being updated": taken_key_is_found_at_once,
    "ON CONFLICT locks its keys before it looks for a row": do_nothing_locks_every_key,
    "a referenced key is refused without a wait": referenced_key_is_refused_at_once,
}


def waiters_race(d):
    """PostgreSQL's own outcome varies when a release wakes several."""
    waiters = [call for call in d.history.running_in(d.round) if call.sent < d.round]
    return d.call in waiters and len(waiters) > 1 and not d.is_replay and WAITS in (d.ours, d.theirs)


def had_older_snapshot(d):
    return d.is_replay and d.call.has_waited


def met_omitted_lock(d):
    return d.is_replay and d.step.has("SKIP LOCKED|try_advisory") and any(
        call.transaction.has_failed_with("40001") or call.has_waited for call in d.history.beside(d.call.transaction))


def only_postgres_fails(d):
    return d.theirs == "40P01" or (d.theirs == "40001" and "dependencies" in d.theirs.message)


# Here PostgreSQL's answer says nothing about Cairn's.
INCONCLUSIVE = {
    "not comparable: several waiters race": waiters_race,
    "not comparable: a replayed step had an older snapshot": had_older_snapshot,
    "not comparable: a replay lacks the locks of waiting and failed statements": met_omitted_lock,
    "not comparable: PostgreSQL aborts a transaction that Cairn need not": only_postgres_fails,
}


def reason_for(difference):
    if difference.ours == "40001":
        return reason_to_retry(difference.history, difference.call)
    return next((reason for reason, applies in (DIFFERENCES | INCONCLUSIVE).items() if applies(difference)), None)
