"""A transaction that changes a table's schema, beside a session that writes the table.

Every migration keeps the rows, in ledger or in archive, unless it begins with TRUNCATE. So the writer's acknowledged
statements say which rows there must be in the end, whichever side waited or failed."""
import itertools
import random

from interleaving.schedules import Schedule, Step

SETUP = ["CREATE TABLE ledger (id int PRIMARY KEY, v int)", "CREATE TABLE archive (id int, v int)",
         "INSERT INTO ledger VALUES (1, 1), (2, 2), (3, 3)"]
CONTENTS = "SELECT id, v FROM ledger UNION ALL SELECT id, v FROM archive"
LEVELS = ["READ COMMITTED", "READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE"]
MIGRATION, WRITER = 0, 1
EARLY_READ, TRUNCATE = "SELECT count(*) FROM ledger", "TRUNCATE ledger -- and keep nothing"


def change(pick, n):
    return pick([
        ["ALTER TABLE ledger RENAME TO old", "CREATE TABLE ledger (id bigint PRIMARY KEY, v bigint)",
         "INSERT INTO ledger SELECT id, v FROM old", "DROP TABLE old"],
        [f"ALTER TABLE ledger ADD extra{n} int", "CREATE TABLE new AS SELECT id, v FROM ledger", "DROP TABLE ledger",
         "ALTER TABLE new RENAME TO ledger"],
        ["ALTER TABLE ledger ADD w bigint", "UPDATE ledger SET w = v", "ALTER TABLE ledger DROP v",
         "ALTER TABLE ledger RENAME w TO v"],
        ["CREATE INDEX ON ledger (v)", "INSERT INTO archive SELECT id, v FROM ledger", "TRUNCATE ledger"],
        ["ALTER TABLE ledger ALTER v TYPE numeric"],
        ["ALTER TABLE ledger ADD CHECK (v > 0)"],
        ["SAVEPOINT p", "TRUNCATE ledger", "ROLLBACK TO p"],
    ])


def migration(rng):
    script = [f"BEGIN ISOLATION LEVEL {rng.choice(LEVELS)}", *rng.choice([[]] * 4 + [[EARLY_READ], [TRUNCATE]])]
    for n in range(rng.randint(1, 2)):
        script += change(rng.choice, n)
    return script + [rng.choice(["COMMIT"] * 7 + ["ROLLBACK"])]


def writer(rng):
    """No row is written twice. Each new value is unique."""
    script, old_rows, values = [], rng.sample([1, 2, 3], 3), itertools.count(10)
    for _ in range(rng.randint(2, 4)):
        in_block, writes = rng.random() < 0.5, []
        for _ in range(rng.randint(1, 2) if in_block else 1):
            v = next(values)
            kind = rng.choice(["INSERT", "INSERT", "UPDATE", "DELETE"] if old_rows else ["INSERT"])
            key = v if kind == "INSERT" else old_rows.pop()
            if kind != "INSERT" and in_block and rng.random() < 0.5:
                writes.append(f"SELECT id FROM ledger WHERE id = {key} FOR UPDATE")
            writes.append({"INSERT": f"INSERT INTO ledger (id, v) VALUES ({key}, {v}) RETURNING id, v",
                           "UPDATE": f"UPDATE ledger SET v = {v} WHERE id = {key} RETURNING id, v",
                           "DELETE": f"DELETE FROM ledger WHERE id = {key} RETURNING id, NULL"}[kind])
        script += [f"BEGIN ISOLATION LEVEL {rng.choice(LEVELS)}", *writes, "COMMIT"] if in_block else writes
    return [f"SET default_transaction_isolation = '{rng.choice(LEVELS)}'", *script]


def generate(seed):
    rng = random.Random(f"migration {seed}")
    scripts = {WRITER: writer(rng), MIGRATION: migration(rng)}
    turns = [session for session in scripts for _ in scripts[session]]
    rng.shuffle(turns)
    return Schedule(["ledger", "archive"], SETUP, [Step(session, scripts[session].pop(0)) for session in turns])


def possible_values(history):
    """{id: the values that v may have in the end}. None stands for a missing row."""
    committed = [call for call in history.calls if call.transaction.has_committed]
    truncated_at = next((call.ended for call in committed if call.step.text == TRUNCATE), -1)
    possible = {key: {None if truncated_at >= 0 else key} for key in ("1", "2", "3")}
    for call in committed:
        for key, v in call.answer.rows if call.step.has("RETURNING") else []:
            possible[key] = {v, None} if call.sent <= truncated_at else {v}
    return possible


def may_fail(call):
    transaction = call.transaction
    if call.sqlstate == "40001":
        has_read = call.step.session == WRITER or transaction.calls[1].step.text == EARLY_READ
        return transaction.is_strict and has_read
    return call.sqlstate in ("25P02", "3B001", "40P01")  # the first two follow from an earlier failure


def audit(history, rows):
    """What is wrong, as sentences. `rows` is the result of CONTENTS."""
    possible, found = possible_values(history), dict(rows)
    for key in sorted({*possible, *found}):
        if found.get(key) not in possible.get(key, {None}):
            yield f"row {key} has v = {found.get(key)}, but the acknowledged writes leave {possible.get(key, {None})}"
    if len(found) != len(rows):
        yield "a row is there twice"
    if None in found.values():
        yield "a row has lost its value"
    for call in history.calls:
        if call.sqlstate and not may_fail(call):
            yield f"step {call.sent} fails with {call.sqlstate}"
