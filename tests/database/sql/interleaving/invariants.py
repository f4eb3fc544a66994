"""What must hold of Cairn's history and final state, whatever PostgreSQL does."""
import re
from typing import NamedTuple

from answers import ask
from interleaving import allowed
from interleaving.history import show_answer
from interleaving.schedules import KEYS, NEW_NAME

# By the prefix of a new column, index or constraint: the rows that contradict it.
VIOLATIONS = {
    "empty": "SELECT id FROM {table} WHERE {name} IS NOT NULL",
    "seven": "SELECT id FROM {table} WHERE {name} IS DISTINCT FROM 7",
    "zero": "SELECT id FROM {table} WHERE n + 0 <> 0",
    "distinct": "SELECT {key} + 0 FROM {table} GROUP BY 1 HAVING count({key}) > 1",
    "counts": "SELECT n + 0 FROM {table} GROUP BY 1 HAVING count(n) > 1",
    "refers": "SELECT id FROM {table} WHERE {key} IS NOT NULL AND NOT EXISTS "
              "(SELECT FROM parent p WHERE p.id = {table}.{key} + 0)",
}
PROMISED_AT_FIRST = {"parent": "distinct", "child": "refers"}
NAMES_IN_CATALOG = ("SELECT conname::text FROM pg_constraint WHERE conrelid = '{0}'::regclass UNION "
                    "SELECT indexrelid::regclass::text FROM pg_index WHERE indrelid = '{0}'::regclass UNION "
                    "SELECT attname::text FROM pg_attribute WHERE attrelid = '{0}'::regclass AND NOT attisdropped")
PREFER_INDEX = "SET LOCAL enable_seqscan = off; SET LOCAL enable_sort = off"


class Finding(NamedTuple):
    kind: str  # shrinking preserves it
    detail: str
    is_certain: bool = True  # else a delay on a loaded machine could explain it, and it must recur


def violates_absent_constraint(history, call):
    change = history.source_of_violation(call)
    if not change or change.transaction is call.transaction or change.transaction.has_committed:
        return False
    return not allowed.obeys_running_change(history, call)


def failures(history):
    for call in history.calls:
        where = f"step {call.sent}: {show_answer(call.answer)}"
        if call.sqlstate.startswith(("XX", "08")):
            yield Finding(f"a statement fails with {call.sqlstate}", where)
        elif call.sqlstate == "40001" and not allowed.reason_to_retry(history, call):
            yield Finding("a transaction fails with 40001", where)
        elif violates_absent_constraint(history, call):
            yield Finding("a writer fails by a constraint that does not exist", where)


def stalls(history):
    """A writer may wait for a row that a backfill is writing, but only if the backfill is slow."""
    for call in history.calls:
        blockers = call.blockers.get(call.sent, ()) if call.has_waited and call.step.locks_rows else ()
        for change in [blocker.calls[0].step for blocker in blockers if not blocker.is_block]:
            if allowed.spares_writers(change) and not change.has("(seven|UNIQUE).*pg_sleep"):
                yield Finding("a writer waits for a change that spares writers", f"step {call.sent}", False)


def catalog_faults(history, table, names):
    """A change that was a transaction by itself has taken effect if, and only if, it has succeeded."""
    for call in history.calls:
        name = re.search(NEW_NAME, call.step.text)
        if name and call.step.has(rf"(TABLE|ON) {table}\b") and not call.transaction.is_block:
            if (name[0] in names) != call.transaction.has_committed:
                yield Finding("the catalog contradicts the answer to a change", f"step {call.sent}: {sorted(names)}")


def index_faults(connection, table, column):
    """Reads each index of the column, and drops it, so that the planner chooses the next one."""
    rows = ask(connection, f"SELECT id, {column} + 0 FROM {table}").rows
    scan = f"SELECT id, {column} FROM {table} ORDER BY {column}"
    while index := re.search(r"Scan using (\w+)", str(ask(connection, f"{PREFER_INDEX}; EXPLAIN {scan}").rows)):
        if index[1].endswith("_pkey"):
            return
        entries = ask(connection, f"{PREFER_INDEX}; {scan}")
        if entries.sqlstate or entries.rows != rows:
            yield Finding("an index differs from its table", f"{index[1]} has {show_answer(entries)}, not {rows}")
        connection.run(f"ALTER TABLE {table} DROP CONSTRAINT IF EXISTS {index[1]}; DROP INDEX IF EXISTS {index[1]}")


def state_faults(player):
    history = player.history
    has_changes = any(call.step.is_change for call in history.calls)
    for table in history.schedule.tables:
        names = set()
        if has_changes:
            names = {name for name, in player.observer.query(NAMES_IN_CATALOG.format(table)).rows}
            yield from catalog_faults(history, table, names)
        for name in [PROMISED_AT_FIRST.get(table, ""), *sorted(names)]:
            if query := VIOLATIONS.get(name.partition("_")[0]):
                answer = ask(player.observer, query.format(table=table, key=KEYS[table], name=name))
                if answer.sqlstate or answer.rows:
                    yield Finding("rows contradict the schema", f"{name} of {table}: {show_answer(answer)}")
        if any(call.step.has("INDEX|UNIQUE") and history.beside(call.transaction) for call in history.calls):
            yield from index_faults(player.observer, table, KEYS[table])
            yield from index_faults(player.observer, table, "n")


def first_violation(player):
    """Of the play that has just ended."""
    history = player.history
    return next(iter([*state_faults(player), *failures(history), *stalls(history)]), None)
