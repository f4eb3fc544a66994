"""The differences from PostgreSQL that are no faults.

RETRIES and DIFFERENCES hold only what the manual states: transactions.md and sql.md in final/docs, and
final/docs/minor-differences.md. No row may allow a hang, a wrong result, or a writer that fails at READ COMMITTED,
unless it is a deadlock's victim, has timed out, has lost a lock to a transfer, or its row violates a constraint.

Each row has a test of a Difference, `d` (comparison.py). The first that applies is counted."""
import re

from interleaving.history import WAITS, show_answer
from interleaving.schedules import NEW_NAME

STRONG_LOCK = "^LOCK .* IN (?!ACCESS SHARE|ROW SHARE|ROW EXCLUSIVE)"


def is_change(step):
    return step.is_change


def spares_writers(step):
    """If it is a transaction by itself."""
    return step.has("^(GRANT|COMMENT|CREATE.* INDEX|ALTER.* (ADD|SET NOT NULL))") and \
        not step.has("REFERENCES|NOT VALID")


def may_have_lost_lock(history, transaction):
    locking = [call for call in transaction.calls if call.step.locks_rows or call.step.is_change]
    moves = [call for call in history.beside(transaction) if call.step.has("^transfer")]
    return transaction.is_block and bool(locking) and any(move.sent > locking[0].sent for move in moves)


def is_strict_beside_writer(history, transaction):
    return transaction.is_strict and any(call.step.locks_rows or call.step.is_change
                                         for call in history.beside(transaction))


def is_one_of_two_changes(history, transaction):
    return transaction.is_block and any(call.step.is_change for call in transaction.calls) and \
        any(call.step.is_change for call in history.beside(transaction))


def meets_outdated_definition(history, transaction):
    """Another session has changed the table before, and a statement after the transaction's first notices."""
    begin = transaction.calls[0]
    changes = [call.step for call in history.calls
               if call.step.is_change and call.last_round < begin.sent and call.step.session != transaction.session]
    return transaction.is_strict and any(
        call.sqlstate == "40001" and "schema change" in call.answer.message and
        any(call.step.has(table) and change.has(table) for table in history.schedule.tables for change in changes)
        for call in transaction.calls[2:])


RETRIES = {
    "a forced transfer fails the holder of a row lock": may_have_lost_lock,
    "above READ COMMITTED, a conflict gives 40001": is_strict_beside_writer,
    "above READ COMMITTED, only the first statement is repeated": meets_outdated_definition,
    "of two schema changes, one in a block may fail": is_one_of_two_changes,
}


def reason_to_retry(history, call):
    return next((reason for reason, applies in RETRIES.items() if applies(history, call.transaction)), None)


def obeys_running_change(history, call):
    """The writer's row violates a constraint that an online change is adding, and may yet undo."""
    change = history.source_of_violation(call)
    takes_snapshot = call.transaction.calls[1] if call.transaction.is_strict and change else call
    return bool(change) and not change.transaction.is_block and call.step.locks_rows and \
        change.sent <= call.last_round and takes_snapshot.sent <= change.last_round


def constraint_is_enforced_early(d):
    """The writer fails, and the change may succeed because of that."""
    refused = [call for call in d.history.calls if call.last_round <= d.round and obeys_running_change(d.history, call)]
    return any(d.call in (call, d.history.source_of_violation(call)) for call in refused)


def passes_lost_lock(d):
    """The holder does not commit."""
    return (d.only_postgres_waits or d.step.has("SKIP LOCKED")) and any(
        may_have_lost_lock(d.history, blocker) and not blocker.has_committed for blocker in d.blockers)


def conflict_shows_later(d):
    transaction = d.call.transaction
    misses_constraint = d.theirs in ("23502", "23514") and not d.call.sqlstate and \
        transaction.has_failed_with("40001") and any(call.step.is_change for call in d.history.beside(transaction))
    return transaction.is_strict and not transaction.has_committed and (
        d.theirs == "40001" or d.only_postgres_waits or misses_constraint)


def lock_moves_snapshot(d):
    """Not after the transaction has read the whole table."""
    table = re.search("parent|child|loose", d.step.text)
    return d.theirs == "40001" and table and not any(
        step.has(rf"^SELECT \* FROM {table[0]}") for step in d.own_steps)


def snapshot_is_taken_late(d):
    queries = [step for step in d.own_steps[:-1] if step.has("^SELECT") or step.locks_rows]
    return d.call.transaction.is_strict and d.step.has("^SELECT") and bool(queries) and queries[0].has("advisory") and \
        not d.call.sqlstate and not d.only_postgres_waits and not d.only_cairn_waits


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
    *earlier, last = d.postgres.history.calls
    waiting = {call.step.session for call in earlier if call.last_round >= last.sent}
    if d.step.has("try_advisory"):
        return bool(waiting) and show_answer(d.ours) == "[(t,)]"
    blockers_wait = [blocker.session in waiting for blocker in d.blockers]
    return d.only_postgres_waits and (any(blockers_wait) if d.step.has("NOWAIT") else all(blockers_wait))


def deadlocks_behind_waiter(d):
    """PostgreSQL has reordered the queue of a table lock."""
    running = d.history.running_in(d.round)
    has_victim = any(call.state(d.round) == "40P01" for call in running)
    return has_victim and len(running) > 2 and any(call.step.has("^LOCK") or call.step.is_change for call in running)


def began_behind_table_lock(d):
    """Above READ COMMITTED, PostgreSQL keeps the snapshot from before the wait, to which a rewritten table is empty."""
    holders = [holder for holder in d.call.blockers.get(d.call.sent, ()) if holder.is_block and holder.has_committed]
    return d.call.transaction.is_strict and d.call is d.call.transaction.calls[1] and any(
        step.is_change or step.has(STRONG_LOCK) for holder in holders for step in holder.steps_until(d.call.sent))


def replaces_row(transaction):
    """It inserts a key that it has deleted."""
    deleted = set()
    for call in transaction.calls:
        if call.step.has("^DELETE") and call.answer and not call.sqlstate:
            deleted |= {(call.step.text.split()[2], str(row[0])) for row in call.answer.rows}
        elif any(call.step.has(rf"^INSERT INTO {table} .*\({key},") for table, key in deleted):
            return True
    return False


def gets_newer_snapshot(d):
    """By a restart, because a lock moves the snapshot, or because a row was replaced under its key.
    The replay must then give Cairn's answer."""
    beside = d.history.beside(d.call.transaction)
    has_reason = d.step.has(r"LATERAL|IN \(SELECT|SELECT sum| o ") or any(
        call.step.has("SET id =|^WITH gone") or replaces_row(call.transaction) for call in beside)
    return d.call.sent < d.round and (has_reason or began_behind_table_lock(d)) and not d.is_replay


def reader_passes_change(d):
    reads = d.step.has("^SELECT|IN ACCESS SHARE") and not d.step.locks_rows and not d.step.has("advisory")
    reads_other_table = d.step.has(r"(FROM|JOIN) \w+( o |\))|IN \(SELECT")
    return d.only_postgres_waits and (reads or reads_other_table) and d.blocker_has(is_change)


def change_passes_reader(d):
    return d.only_postgres_waits and d.step.is_change and d.their_table_locks() <= {"AccessShareLock"}


def reader_queues_behind_change(d):
    """PostgreSQL's change waits for this reader, which therefore goes ahead of it."""
    awaited = {blocker.session for call in d.postgres.history.calls if call.step.is_change and call.ended is None
               for blockers in call.blockers.values() for blocker in blockers}
    return d.only_cairn_waits and d.step.session in awaited and d.blocker_has(is_change) and not any(
        step.locks_rows for step in d.own_steps[:-1])


def change_passes_writer(d):
    return d.only_postgres_waits and not d.call.transaction.is_block and spares_writers(d.step) and \
        d.their_table_locks() <= {"AccessShareLock", "RowShareLock", "RowExclusiveLock"}


def change_passes_strict_writer(d):
    return d.only_postgres_waits and d.step.is_change and not d.call.transaction.is_block and all(
        blocker.is_strict or not any(step.locks_rows for step in blocker.steps_until(d.round))
        for blocker in d.blockers if blocker.calls[-1].last_round > d.round
    ) and not d.blocker_has(lambda step: step.is_change or step.has(STRONG_LOCK))


def change_fails_before_it_waits(d):
    is_alone = d.step.is_change and not d.call.transaction.is_block
    return d.only_postgres_waits and is_alone and d.call.sqlstate.startswith("42")


def passes_online_change(d):
    return d.only_postgres_waits and any(
        not blocker.is_block and blocker.calls[0].step.is_change for blocker in d.blockers)


def change_waits_for_locks(d):
    return d.only_cairn_waits and d.step.is_change and not d.step.has("^(GRANT|COMMENT)") and d.blocker_has(
        lambda step: step.locks_rows or step.has("^LOCK"))


def change_waits_for_other_change(d):
    is_due = d.step.is_change or (d.step.text == "COMMIT" and any(map(is_change, d.own_steps)))
    return d.only_cairn_waits and is_due and d.blocker_has(lambda step: step.is_change or step.has(STRONG_LOCK))


def failed_build_is_undone(d):
    """PostgreSQL keeps an invalid index."""
    failed = [call for call in d.postgres.history.calls if call.step.has("UNIQUE INDEX CONCURRENTLY") and call.sqlstate]
    return d.theirs == "23505" and any(call.step.has(rf" {name} ") for call in failed if call is not d.their_call
                                       for name in re.findall(NEW_NAME, d.theirs.message))


def failed_build_makes_no_key(d):
    """PostgreSQL's invalid index makes its column a key, so an update of it conflicts with FOR KEY SHARE."""
    tables = [re.search(r" ON (\w+)", call.step.text)[1] for call in d.postgres.history.calls
              if call.step.has("UNIQUE INDEX CONCURRENTLY") and call.sqlstate]

    def updates(step):
        return any(step.has(f"UPDATE {table} SET") for table in tables)

    def shares_key(step):
        return step.has("FOR KEY SHARE") or ("parent" in tables and step.has("^(INSERT INTO|UPDATE) child"))

    return (d.only_postgres_waits or d.step.has("SKIP LOCKED")) and (
        (shares_key(d.step) and d.blocker_has(updates)) or (updates(d.step) and d.blocker_has(shares_key)))


def grant_waits_at_commit(d):
    if d.step.has("^GRANT") and d.call.transaction.is_block:
        return d.only_postgres_waits and d.blocker_has(is_change)
    return d.only_postgres_waits and d.step.is_change and d.blocker_has(lambda step: step.has("^GRANT"))


def queues_behind_incompatible_change(d):
    changes = [blocker.calls[0].step for blocker in d.blockers if not blocker.is_block]
    return d.only_cairn_waits and any(step.is_change and not spares_writers(step) for step in changes)


def takes_exclusive(transaction, step):
    return step.has("REFERENCES|^REINDEX") or (transaction.is_block and step.has("^CREATE.* INDEX"))


def change_takes_exclusive(d):
    return d.only_cairn_waits and any(
        takes_exclusive(blocker, step) for blocker in d.blockers for step in blocker.steps_until(d.round))


def exclusive_closes_cycle(d):
    """The change waits for a waiting session that PostgreSQL's does not wait for, and the cycle has a victim."""
    def awaited(call):
        return {blocker.session for blocker in call.blockers.get(d.round, ())}

    running = d.history.running_in(d.round)
    waiting = {call.step.session for call in running}
    has_victim = any(call.state(d.round) == "40P01" for call in running)
    return d.theirs == WAITS and has_victim and not d.is_replay and any(
        takes_exclusive(call.transaction, call.step) and
        (awaited(call) - awaited(d.postgres.history.calls[call.sent])) & waiting for call in running)


def failed_statement_keeps_locks(d):
    has_failed = any(call.sqlstate and call.ended <= d.round for blocker in d.blockers for call in blocker.calls)
    return (d.only_cairn_waits or d.step.has("SKIP LOCKED|try_advisory")) and has_failed and d.blocker_has(
        lambda step: step.has("^SAVEPOINT"))


def finds_key_taken(step, answer):
    return step.locks_rows and (answer == "23505" or show_answer(answer) == "INSERT 0 0")


def updates_by_trigger(history, step):
    trigger = re.search(r"TRIGGER tally AFTER (\w+) ON (\w+)", " ".join(history.schedule.setup))
    return bool(trigger) and step.has(f"{trigger[1]} (INTO |FROM )?{trigger[2]}")


def taken_key_is_found_at_once(d):
    return d.only_postgres_waits and finds_key_taken(d.step, d.ours) and d.blocker_has(
        lambda step: step.has("UPDATE .*SET|DELETE FROM parent") or updates_by_trigger(d.history, step))


def passes_lost_reservation(d):
    """The write finds another key taken, so it never needs the holder's."""
    return d.only_postgres_waits and finds_key_taken(d.step, d.ours) and d.blocker_has(
        lambda step: step.has("^INSERT")) and any(may_have_lost_lock(d.history, blocker) for blocker in d.blockers)


def restart_locks_no_moved_row(d):
    """PostgreSQL follows a row to its new primary key, and locks it even if it no longer matches."""
    waited = [call for blocker in d.blockers for call in blocker.calls if call.has_waited and call.ended <= d.round]
    return d.only_postgres_waits and any(
        not call.sqlstate and not call.answer.rows and other.step.has("SET id =")
        for call in waited for other in d.history.beside(call.transaction))


def unmatched_row_is_not_locked(d):
    """The blocker has waited for a row that then did not match. The replay checks its other locks."""
    def has_let_go(call):
        if call.step.has("^(UPDATE|DELETE|WITH)"):
            return show_answer(call.answer) == "[]"
        return call.step.has("n = 0.* FOR ") and any(
            other.step.is_change and call.sent <= other.last_round <= call.ended for other in d.history.calls)

    return (d.only_postgres_waits or d.step.has("SKIP LOCKED")) and not d.is_replay and any(
        call.has_waited and call.ended <= d.round and has_let_go(call)
        for blocker in d.blockers for call in blocker.calls)


def write_locks_every_key(d):
    return d.only_cairn_waits and finds_key_taken(d.step, d.theirs) and d.blocker_has(
        lambda step: step.has("INSERT|DELETE|SET (id|tag|parent)"))


def unchecked_key_closes_cycle(d):
    """A write waits for one unique key while it holds another, which its blocker then wants."""
    running = d.history.running_in(d.round)
    inserts = [call for call in running if call.step.has("INSERT|SET (id|tag)")]
    has_victim = any(call.state(d.round) == "40P01" for call in running)
    return has_victim and not d.is_replay and any(
        waiter.sent < d.round and holder.transaction in waiter.blockers.get(waiter.sent, ()) and
        waiter.step.has("^INSERT INTO parent") and holder.step.has("(INTO|UPDATE) parent")
        for waiter in inserts for holder in inserts)


def duplicates_share_an_entry(d):
    is_building = any(call.step.has("UNIQUE") for call in d.history.running_in(d.round))
    return d.only_cairn_waits and is_building and d.step.locks_rows and d.blocker_has(
        lambda step: step.has("^(INSERT|UPDATE|DELETE|WITH)"))


def deferred_check_locks_at_once(d):
    is_deferred = any("DEFERRED" in statement for statement in d.history.schedule.setup)

    def writes(step):
        return step.has("INSERT|UPDATE|DELETE")

    def locks_table(step):
        return step.has("^LOCK .* IN (ACCESS )?EXCLUSIVE")

    checking_write = "(INTO|UPDATE) child" if d.step.has("parent") else "(DELETE FROM|UPDATE) parent"
    return d.only_cairn_waits and is_deferred and (
        (writes(d.step) and d.blocker_has(lambda step: locks_table(step) or step.is_change)) or
        (locks_table(d.step) and d.step.has("parent|child") and d.blocker_has(lambda step: step.has(checking_write))))


def unchanged_key_is_not_checked(d):
    """PostgreSQL checks it if the transaction has written the row before. The check may wait, or be waited for."""
    def checks_again(steps):
        return steps[-1].has("child .*SET (n|id) ") and any(step.has("(INTO|UPDATE) child") for step in steps[:-1])

    def excludes_check(step):
        return step.has("^LOCK parent IN (ACCESS )?EXCLUSIVE|FROM parent.* FOR UPDATE") or step.is_change

    blocker_has_checked = any(checks_again(blocker.steps_until(call.sent))
                              for blocker in d.blockers for call in blocker.calls if call.sent <= d.round)
    return (d.only_postgres_waits and checks_again(d.own_steps) and d.blocker_has(excludes_check)) or (
        (d.only_postgres_waits or d.step.has("SKIP LOCKED")) and excludes_check(d.step) and blocker_has_checked)


def referenced_key_is_refused_at_once(d):
    return d.only_postgres_waits and d.ours == "23503" and any(
        step.has("(DELETE FROM|UPDATE) parent") for step in d.own_steps)


def removed_child_is_in_snapshot(d):
    removals = [call for call in d.history.beside(d.call.transaction) if call.transaction.has_committed and
                call.step.has("DELETE FROM child|UPDATE child SET parent")]
    return d.call.transaction.is_strict and d.ours == "23503" and "update or delete" in d.ours.message and \
        bool(removals)


def overtaken_request(d):
    """The waiting request for a table lock behind which only PostgreSQL has queued the step, if any.

    PostgreSQL's step then takes its snapshot later. Without that request, it must give Cairn's answer."""
    ahead = {blocker.session for blocker in d.their_call.blockers.get(d.call.sent, ())}
    for call in d.history.running_in(d.call.sent):
        if call.step.session in ahead and (call.step.is_change or call.step.has(STRONG_LOCK)):
            is_online = spares_writers(call.step) and not call.transaction.is_block
            if is_online or d.history.endings.index(d.call) < d.history.endings.index(call):
                return call
    return None


OVERTAKES = "a statement does not queue behind a waiting change or table lock"
EARLY_CONSTRAINT = "writers must obey the constraints of a running online change"
NEWER_SNAPSHOT = "a statement that has waited may get a newer snapshot"
DIFFERENCES = {
    EARLY_CONSTRAINT: constraint_is_enforced_early,
    "a forced transfer loses row locks": passes_lost_lock,
    "conflicts often show only at COMMIT": conflict_shows_later,
    "a lock may move the snapshot": lock_moves_snapshot,
    "an advisory lock takes no snapshot": snapshot_is_taken_late,
    "above READ COMMITTED, a write may lock all that it scans": strict_write_locks_its_scan,
    "a foreign-key check needs only the key": key_check_ignores_other_columns,
    "a deadlock has another victim": has_other_victim,
    "waiters are not served in order": passes_waiter,
    "a wait behind a waiter can be part of a deadlock": deadlocks_behind_waiter,
    NEWER_SNAPSHOT: gets_newer_snapshot,
    "a reader does not wait for a schema change": reader_passes_change,
    "a schema change does not wait for a reader": change_passes_reader,
    "a reader that begins to write waits for a schema change": reader_queues_behind_change,
    "a compatible change does not wait for writers": change_passes_writer,
    "a change by itself waits only for READ COMMITTED": change_passes_strict_writer,
    "a change by itself waits only to commit": change_fails_before_it_waits,
    "an online change holds no lock while it waits or runs": passes_online_change,
    "a schema change waits for row locks": change_waits_for_locks,
    "a schema change waits for other changes and strong locks": change_waits_for_other_change,
    "a failed index build leaves nothing": failed_build_is_undone,
    "a failed index build does not make its column a key": failed_build_makes_no_key,
    "in a block, GRANT conflicts only at COMMIT": grant_waits_at_commit,
    "later writers queue behind an incompatible change": queues_behind_incompatible_change,
    "a new foreign key, REINDEX, or an index in a block takes EXCLUSIVE": change_takes_exclusive,
    "a change that takes EXCLUSIVE can deadlock with a locking read": exclusive_closes_cycle,
    "a failed statement keeps its locks until ROLLBACK TO": failed_statement_keeps_locks,
    "a key is taken even while its row is being updated": taken_key_is_found_at_once,
    "a forced transfer loses the lock of an inserted key": passes_lost_reservation,
    "a restarted statement does not lock a row that has moved": restart_locks_no_moved_row,
    "a row that no longer matches does not stay locked": unmatched_row_is_not_locked,
    "a write locks all its unique keys before it checks any": write_locks_every_key,
    "a write that locks several unique keys can deadlock": unchecked_key_closes_cycle,
    "during a unique build, writers of one value wait for each other": duplicates_share_an_entry,
    "a deferred check locks the other table at the statement": deferred_check_locks_at_once,
    "an unchanged foreign key is not checked": unchanged_key_is_not_checked,
    "a referenced key is refused without a wait": referenced_key_is_refused_at_once,
    "above READ COMMITTED, a child in the snapshot keeps its parent": removed_child_is_in_snapshot,
}


def waiters_race(d):
    """PostgreSQL's own outcome varies when a release wakes several."""
    waiters = [call for call in d.history.running_in(d.round) if call.sent < d.round]
    return d.call in waiters and len(waiters) > 1 and not d.is_replay and (
        d.only_cairn_waits or d.only_postgres_waits or WAITS in (d.ours, d.theirs))


def truncate_has_raced(d):
    """Its answer does not show whether it came before another waiter. The replay takes Cairn's order."""
    waited = [call for call in d.history.calls if call.has_waited and call.last_round < d.round]
    return not d.is_replay and any(call.step.has("^TRUNCATE") and other.step.locks_rows and other.ended == call.ended
                                   for call in waited for other in waited)


def had_older_snapshot(d):
    """No snapshot explains that it holds a named lock together with another transaction."""
    names_its_lock = d.step.has(r"^LOCK|advisory|^[^(]*WHERE id = \d")
    shares_lock = d.theirs == WAITS and names_its_lock and d.call.transaction.is_block and not d.call.sqlstate
    return d.is_replay and d.call.has_waited and not shares_lock


def met_omitted_lock(d):
    return d.is_replay and d.step.has("SKIP LOCKED|try_advisory") and any(
        call.transaction.has_failed_with("40001") or call.has_waited for call in d.history.beside(d.call.transaction))


def is_too_slow(d):
    return d.ours == "57014" and "timeout" in d.ours.message and not d.call.blockers


def only_postgres_fails(d):
    return d.theirs in ("40P01", "XX000") or (d.theirs == "40001" and "dependencies" in d.theirs.message)


# Here PostgreSQL's answer says nothing about Cairn's.
INCONCLUSIVE = {
    "not comparable: several waiters race": waiters_race,
    "not comparable: TRUNCATE has raced with a writer": truncate_has_raced,
    "not comparable: a replayed step had an older snapshot": had_older_snapshot,
    "not comparable: a replay lacks the locks of waiting and failed statements": met_omitted_lock,
    "not comparable: a statement timed out without a wait": is_too_slow,
    "not comparable: PostgreSQL aborts a transaction that Cairn need not": only_postgres_fails,
}


def reason_for(difference):
    if difference.ours == "40001":
        return reason_to_retry(difference.history, difference.call)
    return next((reason for reason, applies in (DIFFERENCES | INCONCLUSIVE).items() if applies(difference)), None)
