"""Generates the steps of histories.py. It learns which tables and columns exist from the answers to COLUMNS.

Every table has a column id, which no schema change touches. Nothing may depend on the order in which a server visits
rows, so a statement takes at most one value from a sequence."""
import random
import re

# The names let both servers use an index, which halves the time of a history.
OURS = "relnamespace = 'public'::regnamespace AND relname IN ('t', 'u', 'w', 'v') AND attnum > 0 AND NOT attisdropped"
# Cairn may spell the casts of an expression differently. What defaults, checks and predicates mean is compared through
# the rows that they give and admit, before and after a restore.
COLUMNS = """SELECT relname, attname, format_type(atttypid, atttypmod), attnotnull, attidentity, attgenerated,
substring(pg_get_expr(adbin, adrelid) FROM 'nextval.*'), pg_get_expr(adbin, adrelid) !~ '^[(]*NULL' IS TRUE
FROM pg_class c JOIN pg_attribute ON attrelid = c.oid
LEFT JOIN pg_attrdef ON adrelid = c.oid AND adnum = attnum
WHERE """ + OURS
CATALOGS = {
    "\\columns": COLUMNS,
    "\\options": "SELECT relname, relpersistence, attname, attcollation, attstattarget, attoptions::text "
                 "FROM pg_class c JOIN pg_attribute ON attrelid = c.oid WHERE relkind = 'r' AND " + OURS,
    "\\constraints": "SELECT conrelid::regclass::text, conname, split_part(pg_get_constraintdef(oid), 'CHECK', 1), "
                     "convalidated FROM pg_constraint WHERE connamespace = 'public'::regnamespace",
    "\\indexes": "SELECT tablename, indexname, regexp_replace(indexdef, '(WHERE|lower[(]|abs[(]|masklen[(]).*', '') "
                 "FROM pg_indexes WHERE schemaname = 'public'",
    "\\sequences": "SELECT sequencename, data_type::text, start_value, min_value, max_value, increment_by, cycle "
                   "FROM pg_sequences",
    "\\enums": "SELECT enum_range(NULL::mood)::text",
}

INTEGERS = ["0", "1", "2", "-1", "7", "42", "32767", "-32768", "100000"]
FRACTIONS = ["0", "1", "1.0", "1.5", "2.50", "-0.5", "0.004", "12.345", "99.995", "1234.5678", "1e10",
             "NaN", "Infinity"]
STRINGS = ["", " ", "a", "a ", "A", "USD", "1", "42", "it's", "a\\b", "é€", "two words", "NULL", "{x}", "a,\"b\"\n"]
DAYS = ["2024-02-29", "1999-12-31", "2000-01-01", "0044-03-15 BC", "infinity", "-infinity"]
MOMENTS = DAYS + ["2024-02-29 12:34:56.789012", "1999-12-31 23:59:59.9996", "1969-07-20 20:17:40.5+02"]
DOCUMENTS = ["1", "1.0", "1.50", "true", '"a"', "[]", "{}", "[1, [2]]", '{"b": 1, "a": [null]}', '{"a":"é\\n"}']
PRECISIONS = ["", "(0)", "(1)", "(3)", "(6)"]
# The name that format_type gives a type, without its modifier: (its spellings, some values).
TYPES = {
    "boolean": (["boolean"], ["true", "false"]),
    "smallint": (["smallint"], INTEGERS),
    "integer": (["int"], INTEGERS + ["2147483647"]),
    "bigint": (["bigint"], INTEGERS + ["9223372036854775807"]),
    "oid": (["oid"], ["0", "1", "42", "4294967295"]),
    "real": (["real", "float(10)"], FRACTIONS + ["-0"]),
    "double precision": (["double precision", "float(40)"], FRACTIONS + ["-0", "1e-300"]),
    "numeric": (["numeric", "numeric(4)", "numeric(6,2)", "decimal(12,5)", "numeric(3,-1)", "numeric(2,4)"], FRACTIONS),
    "text": (["text"], STRINGS),
    "character varying": (["varchar", "varchar(1)", "varchar(3)", "varchar(12)"], STRINGS),
    "character": (["char", "char(3)", "character(12)"], STRINGS),
    "bpchar": (["bpchar"], STRINGS),
    "name": (["name"], STRINGS),
    '"char"': (['"char"'], ["a", "A", "1", "USD"]),
    "bytea": (["bytea"], ["", "a", "\\x00", "\\x00ff", "\\x5c27"]),
    "date": (["date"], DAYS),
    "time without time zone": ([f"time{p}" for p in PRECISIONS],
                               ["00:00", "12:34:56.789012", "23:59:59.9996", "24:00"]),
    "timestamp without time zone": ([f"timestamp{p}" for p in PRECISIONS], MOMENTS),
    "timestamp with time zone": ([f"timestamptz{p}" for p in PRECISIONS], MOMENTS),
    "interval": ([f"interval{p}" for p in PRECISIONS + [" year", " year to month", " day", " hour to minute",
                                                        " day to second(2)", " second(0)"]],
                 ["0", "3", "1 day", "24 hours", "1 mon", "30 days",
                  "1 year 2 mons 3 days 04:05:06.789", "-1.5 seconds"]),
    "uuid": (["uuid"], ["00000000-0000-0000-0000-000000000000", "a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11",
                        "FFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFF"]),
    "json": (["json"], DOCUMENTS),
    "jsonb": (["jsonb"], DOCUMENTS),
    "mood": (["mood"], ["sad", "ok", "glad"]),
    "inet": (["inet"], ["10.0.0.9", "10.0.0.9/8", "10.0.0.0/8", "0.0.0.0/0", "::1", "::ffff:1.2.3.4", "fe80::1/64"]),
    "cidr": (["cidr"], ["10/8", "10.0.0.9", "192.168.1.0/24", "0.0.0.0/0", "::1", "2001:db8::/32"]),
    "tsvector": (["tsvector"], ["", "a", "a:1", "b:2A,5 a:1", "a:1 b:2A,5", "'it''s' 'é':3"]),
    "bit": (["bit(3)", "bit(4)"], ["000", "101", "110", "1010", "xf"]),
    "bit varying": (["varbit", "bit varying(3)"], ["", "0", "00", "101", "1010", "x1f"]),
}
NUMBERS = ["smallint", "integer", "bigint", "real", "double precision", "numeric"]
TEXTS = ["text", "character varying", "character", "bpchar", "name"]
TIMES = ["date", "timestamp without time zone", "timestamp with time zone"]
FAMILIES = [NUMBERS, TEXTS, TIMES, ["json", "jsonb"], ["inet", "cidr"], ["bit", "bit varying"]]
TABLES = ["t", "u", "w"]
ACTIONS = ["NO ACTION", "RESTRICT", "CASCADE", "SET NULL"]


def base_of(type_name):
    name = re.sub(r"\(.*\)|\[\]", "", type_name)
    return "interval" if name.startswith("interval") else name


def quoted(text):
    return "'" + text.replace("'", "''") + "'"


class Generator:
    bases = [name for name in TYPES if name not in ("inet", "cidr", "tsvector", "bit", "bit varying")]

    def __init__(self, seed, play):
        """play(step) runs a step on Cairn and returns the answer."""
        self.random, self.play = random.Random(seed), play
        self.pick = self.random.choice
        self.tables = {}  # name: {column: type}
        self.counted = set()  # (table, column) whose default comes from a sequence
        self.generated = set()  # (table, column)
        self.savepoints = None  # a list in a transaction block
        self.serial = 0

    def chance(self, probability):
        return self.random.random() < probability

    def fresh(self, prefix=""):
        self.serial += 1
        return f"{prefix}{self.serial}"

    # ---- types and values ----

    def type(self, like=None):
        """(spelling, name for value()); if `like` is given, mostly a type that it can be cast to."""
        base = self.pick([*self.bases, "numeric", "character", "character varying", "integer"])
        array = self.chance(0.15)
        if like and self.chance(0.9):
            kin = next((kin for kin in FAMILIES if base_of(like) in kin), [base_of(like)])
            base, array = self.pick(TEXTS if self.chance(0.2) else kin), like.endswith("[]")
        return self.pick(TYPES[base][0]) + "[]" * array, base + "[]" * array

    def value(self, type_name):
        values = TYPES[base_of(type_name)][1]
        if self.chance(0.08):
            return "NULL"
        if type_name.endswith("[]"):
            elements = ['"' + re.sub(r'(["\\])', r"\\\1", self.pick(values)) + '"' if self.chance(0.9) else "NULL"
                        for _ in range(self.random.randrange(3))]
            return quoted("{" + ",".join(elements) + "}")
        text = self.pick(values)
        if base_of(type_name) in NUMBERS and text[-1].isdigit() and self.chance(0.6):
            return text
        return quoted(text) + (f"::{self.pick(TYPES[base_of(type_name)][0])}" if self.chance(0.15) else "")

    def column(self, table):
        """(name, type)"""
        return self.pick([item for item in self.tables[table].items() if item[0] != "id"] or [("gone", "integer")])

    def condition(self, table):
        name, type_name = self.column(table)
        if base_of(type_name) == "json" or self.chance(0.15):
            return f"{name} IS {self.pick(['', 'NOT '])}NULL"
        return f"{name} {self.pick(['=', '<>', '<>', '<', '>='])} {self.value(type_name)}"

    def where(self, table):
        return self.pick(["", " WHERE id % 2 = 0", " WHERE id % 3 = 1", f" WHERE {self.condition(table)}"])

    # ---- schema changes ----

    def definition(self, name, table=None):
        spelling, type_name = self.type()
        if table and self.chance(0.15):
            source, source_type = self.column(table)
            if base_of(source_type) in NUMBERS + TEXTS:
                return f"{name} {self.type(source_type)[0]} GENERATED ALWAYS AS ({source}) STORED"
        default = f" DEFAULT {self.value(type_name)}" if self.chance(0.55) else ""
        return f"{name} {spelling}{default}{self.pick([''] * 8 + [' NOT NULL', ' UNIQUE'])}"

    def counter(self, name):
        return f"{name} " + self.pick(["serial", "smallserial", "bigserial", "bigint DEFAULT nextval('s')",
                                       "int GENERATED BY DEFAULT AS IDENTITY (START 5 INCREMENT 3)"])

    def create_table(self, table):
        names = [self.fresh("c") for _ in range(self.random.randint(1, 3))]
        parts = ["id int", *map(self.definition, names)] + [self.counter(self.fresh("c"))] * self.chance(0.3)
        key = self.pick(["id", "id", f"{names[0]}, id", names[0], None])
        return f"CREATE TABLE {table} ({', '.join(parts + [f'PRIMARY KEY ({key})'] * bool(key))})"

    def action(self, table):
        name, type_name = self.column(table)
        spelling, new_type = self.type(type_name)
        return self.pick([
            *[f"ADD COLUMN {self.definition(self.fresh('c'), table)}"] * 4,
            *[f"ALTER {name} TYPE {spelling}"] * 3,
            f"ALTER {name} TYPE {spelling} USING {name}::{spelling}",
            f"ALTER {name} TYPE {spelling} USING {self.pick([f'{name}::text::{spelling}', self.value(new_type)])}",
            *[f"ALTER {name} SET DEFAULT {self.value(type_name)}"] * 2,
            f"ALTER {name} {self.pick(['DROP DEFAULT', 'SET NOT NULL', 'DROP NOT NULL'])}",
            f"DROP COLUMN {name}",
            f"ADD CHECK ({self.condition(table)})",
            f"ADD {self.pick(['UNIQUE', 'PRIMARY KEY'])} ({self.pick([name, f'id, {name}'])})",
            f"DROP CONSTRAINT IF EXISTS {table}_{self.pick(['pkey', f'{name}_key', f'{name}_check', 'id_fkey'])}",
        ])

    def schema_change(self, table):
        name, type_name = self.column(table)
        other, new = self.pick(TABLES), self.fresh("c")
        if self.chance(0.6):
            return f"ALTER TABLE {table} " + ", ".join(self.action(table) for _ in range(self.pick([1, 1, 1, 2, 3])))
        return self.pick([
            f"ALTER TABLE {table} RENAME {name} TO {new}",
            f"ALTER TABLE {table} RENAME TO {other}",
            f"ALTER TABLE {table} ADD {new} serial; SELECT {new} FROM {table}; UPDATE {table} SET {new} = -id",
            f"ALTER TABLE {table} ADD FOREIGN KEY (id) REFERENCES {other} (id) ON DELETE {self.pick(ACTIONS[:3])}",
            f"ALTER TABLE {table} ADD {new} int REFERENCES {other} (id) ON DELETE {self.pick(ACTIONS)}",
            f"CREATE {self.pick(['', 'UNIQUE '])}INDEX ON {table} ({name}{self.pick(['', ' DESC', ', id'])})",
            f"CREATE INDEX ON {table} ({name}) WHERE {self.condition(table)}",
            f"DROP INDEX IF EXISTS {table}_{name}_idx",
            f"CREATE TABLE {other} AS SELECT * FROM {table}",
            f"CREATE TABLE {other} AS SELECT id, {name}, {name}::{self.type(type_name)[0]} AS {new} FROM {table}",
            f"CREATE OR REPLACE VIEW v AS SELECT id, {name} FROM {table}{self.where(table)}; SELECT * FROM v",
            "DROP VIEW IF EXISTS v",
            f"DROP TABLE {table}{self.pick(['', ' CASCADE'])}",
            f"TRUNCATE {table}{self.pick(['', ' RESTART IDENTITY', ' CASCADE'])}",
            "ALTER TYPE mood RENAME VALUE " + self.pick(["'glad' TO 'merry'", "'merry' TO 'glad'"]),
        ])

    # ---- rows, sequences and transactions ----

    def insert(self, table):
        columns = {name: kind for name, kind in self.tables[table].items()
                   if name != "id" and self.chance(0.65) and (table, name) not in self.generated}
        many = not any(owner == table for owner, _ in self.counted) and self.chance(0.3)
        rows = [", ".join([self.fresh(), *map(self.value, columns.values())]) for _ in range(1 + many)]
        conflict = self.pick(["", "", "", " ON CONFLICT DO NOTHING"])
        return f"INSERT INTO {table} ({', '.join(['id', *columns])}) VALUES ({'), ('.join(rows)}){conflict} RETURNING *"

    def write(self, table):
        name, type_name = self.column(table)
        value = self.value(type_name)
        value = "DEFAULT" if (table, name) in self.generated else value
        default = value if (table, name) in self.counted else "DEFAULT"
        return self.pick([
            f"UPDATE {table} SET {name} = {self.pick([value, value, default])}{self.where(table)} RETURNING *",
            f"UPDATE {table} SET id = id + {self.fresh()}000{self.where(table)}",
            f"INSERT INTO {table} (id, {name}) VALUES ((SELECT coalesce(min(id), -1) FROM {table}), {value}) "
            f"ON CONFLICT (id) DO UPDATE SET {name} = excluded.{name} RETURNING *",
            f"DELETE FROM {table} WHERE {self.pick(['id % 3 = 0', self.condition(table)])} RETURNING *",
            f"SELECT * FROM {table} WHERE {self.condition(table)}",
        ])

    def sequence(self):
        number = self.random.randint(1, 40)
        option = self.pick(["RESTART", f"RESTART WITH {number}", f"INCREMENT {self.pick([1, 2, 10, -1])}",
                            f"MAXVALUE {number + 10}", "NO MAXVALUE", "CYCLE", "AS smallint", f"START {number}"])
        return self.pick([*["SELECT nextval('s')"] * 4, "SELECT currval('s')", f"ALTER SEQUENCE s {option}",
                          f"ALTER SEQUENCE s {option}",
                          f"SELECT setval('s', {number}, {self.pick(['true', 'false'])})"])

    def control(self, failed=False):
        if self.savepoints is None:
            self.savepoints = []
            return "BEGIN ISOLATION LEVEL " + self.pick(["READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE"])
        if not failed and self.chance(0.3 if self.savepoints else 0.7):
            self.savepoints.append(self.fresh("p"))
            return f"SAVEPOINT {self.savepoints[-1]}"
        if self.savepoints and self.chance(0.9 if failed else 0.6):
            del self.savepoints[self.random.randrange(len(self.savepoints)) + 1:]
            if failed or self.chance(0.7):
                return f"ROLLBACK TO {self.savepoints[-1]}"
            return f"RELEASE {self.savepoints.pop()}"
        self.savepoints = None
        return self.pick(["COMMIT", "COMMIT", "ROLLBACK"])

    # ---- the history ----

    def run(self, step):
        answer = self.play(step)
        failed = isinstance(answer, str)
        if failed and self.savepoints is not None:
            self.run(self.control(failed))
        elif not failed and re.match("CREATE (?!.*INDEX ON)|ALTER T|DROP [^I]|ROLLBACK|COMMIT", step):
            rows = self.play("\\columns")[0][-1]
            self.tables = {table: {row[1]: row[2] for row in rows if row[0] == table}
                           for table in TABLES if any(row[0] == table for row in rows)}
            self.counted = {row[:2] for row in rows if row[4] or row[6]}
            self.generated = {row[:2] for row in rows if row[5]}
        return answer

    def step(self):
        if not self.tables or self.chance(0.04):
            return self.run(self.create_table(self.pick(TABLES)))
        table = self.pick(list(self.tables))
        kind = self.pick("iiiiiiwwwdddddssccf")
        if kind == "f":
            return self.run(f"\\feed {table}" if self.savepoints is None else self.control())
        self.run({"i": self.insert, "w": self.write, "d": self.schema_change,
                  "s": lambda _: self.sequence(), "c": lambda _: self.control()}[kind](table))
        if kind == "d" and table in self.tables:
            self.run(f"SELECT * FROM {table}")

    def look(self):
        for step in [*CATALOGS, *(f"SELECT * FROM {table}" for table in self.tables)]:
            self.play(step)

    def history(self, length=60):
        self.run("CREATE TYPE mood AS ENUM ('sad', 'ok', 'glad'); CREATE SEQUENCE s")
        for _ in range(length):
            self.step()
        self.savepoints = None
        self.run("COMMIT")
        for table in self.tables:
            self.play(f"\\feed {table}")
        self.look()
        self.play("\\restore")
        self.look()
        self.play("SELECT nextval('s')")
        for table in self.tables:
            self.run(f"INSERT INTO {table} (id) VALUES (0) RETURNING *")
            self.run(self.insert(table))
