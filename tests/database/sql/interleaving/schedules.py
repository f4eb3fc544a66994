"""Random schedules: three or four sessions that lock, write and change a few small tables.

Each table begins with the columns id, a key and n. Only TRUNCATE, of all schema changes here, alters those."""
import random
import re
from typing import NamedTuple

TIMEOUT_MS = 1000
KEYS = {"parent": "tag", "child": "parent", "loose": "tag"}
ROWS = {"parent": "(1, 1, 0), (2, 2, 0), (3, 3, 0)", "child": "(1, 1, 0), (2, 2, 0)", "loose": "(1, 1, 0), (2, 2, 0)"}
TABLE_MODES = ["ACCESS SHARE", "ROW SHARE", "ROW EXCLUSIVE", "SHARE UPDATE EXCLUSIVE", "SHARE", "SHARE ROW EXCLUSIVE",
               "EXCLUSIVE", "ACCESS EXCLUSIVE"]
NEW_NAME = r"\b[a-z]+_\d+\b"  # of a new column, index or constraint. The prefix says what it promises (invariants.py).


class Step(NamedTuple):
    """A statement, or one of these actions in lower case:

    transfer TABLE ID   moves the leadership of the row's range, or of the catalog, by force
    split TABLE ID      splits the range before the row
    cancel              cancels the session's statement
    pause               lets slow changes go on until they end or wait"""
    session: int
    text: str

    def has(self, pattern):
        return bool(re.search(pattern, self.text))

    @property
    def is_action(self):
        return self.text[0].islower()

    @property
    def moves_range(self):
        return self.has("^(transfer|split)")

    @property
    def is_change(self):
        return self.has("^(CREATE|ALTER|DROP|REINDEX|TRUNCATE|GRANT|COMMENT)")

    @property
    def is_slow(self):
        """The sleep stands for a large table: the other sessions go on meanwhile."""
        return self.has("pg_sleep")

    @property
    def locks_rows(self):
        return self.has("^(INSERT|UPDATE|DELETE|WITH)| FOR ")


class Schedule(NamedTuple):
    tables: list[str]
    setup: list[str]
    steps: list[Step]


class Vocabulary:
    """Each method makes a statement of one family. A seed draws on few families, so that their statements meet."""

    def __init__(self, rng, tables, number):
        self.pick, self.tables, self.number = rng.choice, tables, number
        self.table = rng.choice(tables)
        self.key = KEYS[self.table]
        self.old, self.new = rng.choice([1, 1, 1, 2, 2, 3]), rng.choice([4, 4, 5])
        self.where = rng.choice([f"id = {self.old}"] * 4 + [f"{self.key} = {self.old}", f"id = {self.old} AND n = 0"])
        self.row_lock = "FOR " + rng.choice(["UPDATE", "UPDATE", "NO KEY UPDATE", "SHARE", "KEY SHARE"])
        self.alter = f"ALTER TABLE {self.table}"

    def read(self):
        return self.pick([f"SELECT * FROM {self.table}", f"SELECT id FROM {self.table} WHERE n = 0",
                          "SELECT nextval('counter') > 0"])

    def lock(self):
        rows = self.pick([self.where] * 3 + [f"n = 0 ORDER BY id LIMIT {self.pick([1, 2])}"])
        policy = self.pick(["", "", "", " NOWAIT", " SKIP LOCKED"])
        return f"SELECT id, n FROM {self.table} WHERE {rows} {self.row_lock}{policy}"

    def update(self):
        return f"UPDATE {self.table} SET n = n + {self.number + 1} WHERE {self.where} RETURNING id, n"

    def colliding_insert(self):
        row = self.pick([self.old, self.new, self.new])
        key = self.pick([self.old, 3 if self.table == "child" else self.new])
        return f"INSERT INTO {self.table} (id, {self.key}, n) VALUES ({row}, {key}, 0)"

    def insert(self):
        row = 10 + self.number
        key = self.old if self.table == "child" else row
        return self.pick([self.colliding_insert(),
                          f"INSERT INTO {self.table} (id, {self.key}, n) VALUES ({row}, {key}, 0)"])

    def upsert(self):
        target = self.pick(["id", "tag" if self.table == "parent" else "id"])
        action = self.pick(["DO NOTHING", f"({target}) DO UPDATE SET n = {self.table}.n + 1"])
        return f"{self.colliding_insert()} ON CONFLICT {action}"

    def keys(self):
        return self.pick([
            *[f"DELETE FROM {self.table} WHERE {self.where} RETURNING id, n"] * 3,
            *[f"UPDATE {self.table} SET {self.key} = {self.pick([3, self.new])} WHERE id = {self.old}"] * 2,
            f"UPDATE {self.table} SET id = {self.pick([self.new, 30 + self.number])} WHERE {self.where} RETURNING n"])

    def subquery(self):
        table, other = self.table, self.pick(self.tables)
        returning = f"RETURNING {table}.id, {table}.n"
        return self.pick([
            f"UPDATE {table} SET n = (SELECT sum(n) + 1 FROM {other}) WHERE {self.where} {returning}",
            f"UPDATE {table} SET n = n + 1 WHERE id = "
            f"(SELECT id FROM {other} WHERE n = 0 ORDER BY id LIMIT 1 {self.row_lock}) {returning}",
            f"UPDATE {table} SET n = {table}.n + o.n + 1 FROM {other} o WHERE o.id = {table}.{self.key} "
            f"AND o.id = {self.old} {returning}",
            f"DELETE FROM {table} WHERE id = {self.old} AND {self.key} IN (SELECT id FROM {other} WHERE n = 0) "
            f"{returning}",
            f"WITH gone AS (DELETE FROM {table} WHERE {self.where} RETURNING *) INSERT INTO {table} "
            f"(id, {self.key}, n) SELECT id + {100 * 2 ** self.number}, {self.key}, n FROM gone {returning}",
            f"SELECT t.id, t.n, o.n FROM {table} t LEFT JOIN {other} o ON o.id = t.{self.key} AND t.n = 0 "
            f"WHERE t.id = {self.old} {self.row_lock} OF t",
            f"SELECT id, total FROM {table}, LATERAL (SELECT n + id AS total) l WHERE {self.where} "
            f"{self.row_lock} OF {table}"])

    def table_lock(self):
        return f"LOCK {self.table} IN {self.pick(TABLE_MODES)} MODE{self.pick(['', '', '', ' NOWAIT'])}"

    def advisory(self):
        call = self.pick(["advisory_lock", "advisory_xact_lock"] * 3 +
                         ["try_advisory_lock", "try_advisory_xact_lock", "advisory_unlock"])
        return f"SELECT pg_{call}{self.pick(['', '', '', '_shared'])}({self.pick([1, 1, 1, 2])})"

    def savepoint(self):
        return self.pick(["SAVEPOINT a", "SAVEPOINT a", "ROLLBACK TO a", "ROLLBACK TO a", "RELEASE a"])

    def cancel(self):
        return "cancel"

    def move(self):
        row = f"{self.table} {self.old}"
        return self.pick([f"transfer {row}", f"transfer {row}", f"split {row}", "transfer catalog 0"])

    def index(self):
        how = self.pick(["", "CONCURRENTLY ", "CONCURRENTLY "])
        return self.pick([
            *[f"CREATE INDEX {how}index_{self.number} ON {self.table} ({self.pick(['n', self.key])})"] * 3,
            f"CREATE UNIQUE INDEX {how}distinct_{self.number} ON {self.table} ({self.key})",
            f"CREATE UNIQUE INDEX {how}counts_{self.number} ON {self.table} (n)",
            f"REINDEX INDEX {how}{self.table}_index",
            f"DROP INDEX {how}{self.table}_index"])

    def column(self):
        return self.alter + self.pick([
            f" ADD empty_{self.number} int", f" ADD seven_{self.number} int NOT NULL DEFAULT 7",
            f" ADD seven_{self.number} int DEFAULT 7 + floor(random())",
            f" ADD empty_{self.number} int {self.pick(['UNIQUE', 'REFERENCES parent'])}",
            " DROP x", " ALTER x SET DEFAULT 8", " ALTER x TYPE bigint"])

    def constraint(self):
        return self.alter + self.pick([
            f" ADD CONSTRAINT zero_{self.number} CHECK (n = 0)", f" ADD CONSTRAINT check_{self.number} CHECK (n >= 0)",
            f" ADD CONSTRAINT later_{self.number} CHECK (n = 0) NOT VALID",
            f" ADD CONSTRAINT distinct_{self.number} UNIQUE ({self.key})", " ALTER n SET NOT NULL",
            f" ADD CONSTRAINT refers_{self.number} FOREIGN KEY ({self.key}) REFERENCES parent"])

    def slow(self):
        sleep = "pg_sleep(0.2 + 0 * id) IS NOT NULL"
        return self.alter + self.pick([
            f" ADD seven_{self.number} int DEFAULT 7 + length(pg_sleep(0.2)::text)",
            f" ADD seven_{self.number} int NOT NULL DEFAULT 7 + length(pg_sleep(0.2)::text)",
            f" ADD CONSTRAINT check_{self.number} CHECK ({sleep})",
            f" ADD CONSTRAINT distinct_{self.number} UNIQUE ({self.key}), ADD CHECK ({sleep})",
            f" ADD CONSTRAINT pairs_{self.number} UNIQUE (n, id), ADD CHECK ({sleep})",
            f" ADD CONSTRAINT zero_{self.number} CHECK ({sleep} AND n = 0)"])

    def other_change(self):
        return self.pick([f"GRANT SELECT ON {self.table} TO PUBLIC", f"COMMENT ON TABLE {self.table} IS 'x'",
                          f"TRUNCATE {self.table} CASCADE"])


ROW_FAMILIES = [Vocabulary.lock, Vocabulary.update, Vocabulary.update, Vocabulary.insert, Vocabulary.upsert,
                Vocabulary.keys, Vocabulary.subquery]
OTHER_FAMILIES = [Vocabulary.read, Vocabulary.table_lock, Vocabulary.advisory, Vocabulary.advisory,
                  Vocabulary.savepoint, Vocabulary.cancel, Vocabulary.move]
CHANGE_FAMILIES = [Vocabulary.index, Vocabulary.index, Vocabulary.column, Vocabulary.constraint, Vocabulary.slow,
                   Vocabulary.slow, Vocabulary.other_change]


def create_tables(pick, tables):
    action = pick(["", "", " ON DELETE CASCADE ON UPDATE CASCADE", " ON DELETE SET NULL ON UPDATE RESTRICT",
                   " DEFERRABLE INITIALLY DEFERRED"])
    constraints = {"parent": " UNIQUE", "child": f" REFERENCES parent{action}", "loose": ""}
    setup = []
    for table in tables:
        setup += [f"CREATE TABLE {table} (id int PRIMARY KEY, {KEYS[table]} int{constraints[table]}, n int, x int)",
                  f"CREATE INDEX {table}_index ON {table} ({pick(['x', 'n', KEYS[table]])})",
                  f"INSERT INTO {table} VALUES {ROWS[table]}"]
    return setup


def create_triggers(pick, tables):
    """One changes its own row. The other writes a parent, within an exception block."""
    return ["CREATE FUNCTION stamp() RETURNS trigger LANGUAGE plpgsql AS "
            "'BEGIN new.n := new.n + 1000; RETURN new; END'",
            "CREATE FUNCTION tally() RETURNS trigger LANGUAGE plpgsql AS "
            "'BEGIN UPDATE parent SET n = n + 100000 WHERE id = 3; RETURN NULL; "
            "EXCEPTION WHEN data_exception THEN RETURN NULL; END'",
            f"CREATE TRIGGER stamp BEFORE UPDATE ON {pick(tables)} FOR EACH ROW EXECUTE FUNCTION stamp()",
            f"CREATE TRIGGER tally AFTER {pick(['INSERT', 'DELETE', 'UPDATE'])} ON {tables[-1]} FOR EACH ROW "
            "EXECUTE FUNCTION tally()"]


class Script:
    """Collects steps, and surrounds them with the transaction control that they need."""

    def __init__(self, rng):
        self.rng, self.steps = rng, []
        self.in_block, self.with_savepoint = set(), set()
        self.levels = ["READ COMMITTED"] * 2 + (["REPEATABLE READ", "SERIALIZABLE"] if rng.random() < 0.1 else [])

    def end_block(self, session):
        self.steps.append(Step(session, self.rng.choice(["COMMIT"] * 4 + ["ROLLBACK"])))
        self.in_block.remove(session)
        self.with_savepoint.discard(session)

    def add(self, step, block_probability):
        session, refuses_block = step.session, step.has("CONCURRENTLY")
        if session in self.in_block and refuses_block:
            self.end_block(session)
        wants_block = step.has("^LOCK| a$") or self.rng.random() < block_probability
        if session not in self.in_block and wants_block and not refuses_block and not step.is_action:
            self.steps.append(Step(session, f"BEGIN ISOLATION LEVEL {self.rng.choice(self.levels)}"))
            self.in_block.add(session)
        if step.has(" a$") and session not in self.with_savepoint:
            step = Step(session, "SAVEPOINT a")
            self.with_savepoint.add(session)
        elif step.has("^RELEASE"):
            self.with_savepoint.remove(session)
        self.steps.append(step)


def generate(seed):
    """If there are schema changes, session 0 makes most of them."""
    rng = random.Random(seed)
    pick, sessions = rng.choice, rng.choice([3, 3, 4])
    tables = ["parent", *pick([[], [], [], ["child"], ["child"], ["loose"]])]
    setup = create_tables(pick, tables)
    if len(tables) > 1 and rng.random() < 0.2:
        setup += create_triggers(pick, tables)
    families = rng.sample(ROW_FAMILIES, pick([1, 2, 2, 3])) + rng.sample(OTHER_FAMILIES, pick([0, 1, 1, 2]))
    changes = rng.sample(CHANGE_FAMILIES, pick([0, 1, 1, 1, 2]))
    if Vocabulary.read in families:
        setup.append("CREATE SEQUENCE counter")

    script = Script(rng)
    for session in range(sessions):
        if rng.random() < (0.25 if changes and session == 0 else 0.04):
            script.steps.append(Step(session, f"SET {pick(['lock', 'lock', 'statement'])}_timeout = {TIMEOUT_MS}"))
    if rng.random() < 0.05:
        script.steps += [Step(0, f"{verb} {tables[-1]} 2") for verb in ("split", "transfer")]
    if Vocabulary.advisory in families and rng.random() < 0.6:
        script.steps.append(Step(0, "SELECT pg_advisory_lock(1)"))  # as migration tools do
    for number in range(rng.randint(6, 13)):
        session = rng.randrange(sessions)
        is_migrator = changes and session == 0
        migrates = changes and number > 0 and rng.random() < (0.8 if is_migrator else 0.06)
        if session in script.in_block and rng.random() < 0.25:
            script.end_block(session)
            if not migrates:
                continue
        family = pick(changes if migrates else families)
        script.add(Step(session, family(Vocabulary(rng, tables, number))), 0.25 if is_migrator else 0.8)
        if Vocabulary.slow in changes and rng.random() < 0.08:
            script.steps.append(Step(0, "pause"))
    return Schedule(tables, setup, script.steps)
