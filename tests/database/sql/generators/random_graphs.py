"""Random objects that use one another, and random renames, moves and drops. See graphs.py.

The first letter of a name tells what it is: s a schema, t a table, v a view, m a materialized view, q a sequence,
i an index, e an enum type, f a function of an integer, h one of an enum, g a trigger function, w a function
that returns a table's rows, o a procedure, and r a constraint.
Domains are d over integers and b over enums, whose columns are u.
Columns are c for integers, k for enums and n for serial numbers, whose values are never compared."""
import random

OWN = "JOIN pg_namespace n ON n.oid = {} WHERE nspname ~ '^(public|s[0-9])'"
RELATION = "JOIN pg_class c ON c.oid = {} " + OWN.format("relnamespace")
OBJECTS = f"""
    SELECT nspname, relname::text, coalesce(obj_description(c.oid, 'pg_class'), '') FROM pg_class c
        {OWN.format('relnamespace')}
    UNION ALL SELECT nspname, typname, '' FROM pg_type {OWN.format('typnamespace')} AND typtype IN ('e', 'd')
    UNION ALL SELECT nspname, proname,
        CASE WHEN proretset THEN pg_get_function_result(p.oid) ELSE pg_get_function_identity_arguments(p.oid) END
        FROM pg_proc p {OWN.format('pronamespace')}
    UNION ALL SELECT '', nspname, '' FROM pg_namespace WHERE nspname ~ '^s[0-9]'
    UNION ALL SELECT relname, attname, format_type(atttypid, NULL) FROM pg_attribute {RELATION.format('attrelid')}
        AND attnum > 0 AND NOT attisdropped AND relkind IN ('r', 'v', 'm')
    UNION ALL SELECT relname, conname, coalesce(obj_description(k.oid, 'pg_constraint'), '') FROM pg_constraint k
        {RELATION.format('conrelid')}
    UNION ALL SELECT typname, conname, '' FROM pg_constraint JOIN pg_type t ON t.oid = contypid WHERE t.oid > 16384
    UNION ALL SELECT relname, tgname, '' FROM pg_trigger {RELATION.format('tgrelid')} AND NOT tgisinternal
    UNION ALL SELECT typname, enumlabel, '' FROM pg_enum JOIN pg_type t ON t.oid = enumtypid"""
KINDS = {"t": "TABLE", "v": "VIEW", "m": "MATERIALIZED VIEW", "q": "SEQUENCE", "i": "INDEX", "e": "TYPE",
         "f": "FUNCTION", "g": "FUNCTION", "h": "FUNCTION", "w": "FUNCTION", "o": "PROCEDURE", "s": "SCHEMA",
         "d": "DOMAIN", "b": "DOMAIN"}


class Missing(Exception):
    """There is no object of the kind that a statement needs."""


def bare(name):
    return name.split(".")[-1]


def named(objects, letters):
    """The qualified names of the objects of these kinds, apart from implicit ones such as t1_pkey."""
    return [f"{parent}.{name}".lstrip(".") for parent, name, _ in objects
            if name[0] in letters and "_" not in name and parent[:1] in "ps"]


def parts(objects, whole, letters):
    return [name for parent, name, _ in objects if parent == bare(whole) and name[0] in letters]


def result_table(objects, function):
    return next(result for _, own, result in objects if own == bare(function)).split()[-1]


class Graphs:
    def __init__(self, seed, play):
        self.random, self.play, self.count, self.objects = random.Random(seed), play, 0, []

    def pick(self, items):
        if not items:
            raise Missing
        return self.random.choice(items)

    def one_of(self, *makers):
        for maker in self.random.sample(makers, len(makers)):
            try:
                return maker()
            except Missing:
                pass
        raise Missing

    def name(self, letter):
        self.count += 1
        return f"{letter}{self.count}"

    def schema(self):
        return self.pick(["public", *named(self.objects, "s")])

    def new(self, letter):
        return f"{self.schema()}.{self.name(letter)}"

    def any(self, letters):
        name = self.pick(named(self.objects, letters))
        return self.pick([name, name.removeprefix("public.")])

    def part(self, whole, letters):
        return self.pick(parts(self.objects, whole, letters))

    def label_for(self, name):
        """A literal of the type of this column, or of this function's argument."""
        enum = next(detail for _, own, detail in self.objects if own == bare(name))
        return f"'{self.part(enum.split()[-1], 'l')}'"

    def constant(self):
        enum = self.any("e")
        return f"'{self.part(enum, 'l')}'::{enum}"

    def test(self, table, row=""):
        column = self.part(table, "k")
        return f"{row}{column} >= {self.label_for(column)}"

    def rule(self, table):
        """An integer that a generated column, a check or an index can compute."""
        return self.one_of(lambda: f"{self.any('f')}({self.part(table, 'c')})", lambda: f"{self.part(table, 'c')} + 1",
                           lambda: f"({self.test(table)})::int",
                           lambda: f"(CASE WHEN {self.part(table, 'c')} > 0 THEN {self.constant()} END IS NULL)::int")

    def value(self, with_domains=True):
        return self.one_of(lambda: "7", lambda: f"{self.any('f')}(2)", lambda: f"ascii({self.constant()}::text)",
                           *[lambda: f"3::{self.any('d')} + 0"] * with_domains,
                           lambda: f"least(nextval('{self.any('q')}'), 1)::int",
                           lambda: f"{(function := self.any('h'))}({self.label_for(function)})")

    def returned_column(self):
        function = self.any("w")
        table = result_table(self.objects, function)
        return f"SELECT {self.part(table, 'ck')} FROM {function}(){self.pick(['', ' a'])}"

    def query(self):
        source, other, out = self.any("tvm"), self.any("tvm"), self.name("c")
        column = self.part(source, "c")
        return self.one_of(
            *[self.returned_column] * 3,
            lambda: f"SELECT {', '.join(parts(self.objects, source, 'ck'))} FROM {source}",
            lambda: f"SELECT {(of := self.any('t'))}.{self.part(of, 'c')} + {self.value()} AS {out} FROM {of}",
            lambda: f"SELECT {column} FROM {source} WHERE {self.test(source)}",
            lambda: f"SELECT a.{column} FROM {source} a WHERE EXISTS (SELECT {self.part(other, 'ck')} FROM {other})",
            lambda: f"SELECT {bare(call := self.any('f'))} AS {out} FROM (SELECT {call}({column}) FROM {source}) a",
            lambda: f"SELECT {bare(call := self.any('f'))} AS {out} FROM {call}(3)",
            lambda: f"SELECT ('{self.any('tq')}'::regclass IS NULL)::int AS {out}, {self.constant()}")

    def function(self):
        head = "CREATE FUNCTION {}(a {}) RETURNS int LANGUAGE sql IMMUTABLE {}".format
        return self.one_of(
            lambda: head(self.new("f"), "int DEFAULT 1", self.pick(["RETURN a + 1", "AS 'SELECT a + 2'"])),
            lambda: head(self.new("h"), f"{(value := self.constant()).split('::')[1]} DEFAULT {value}", self.one_of(
                lambda: f"RETURN (a = {value.split('::')[0]})::int", lambda: f"RETURN {self.any('f')}(4)",
                lambda: f"RETURN (SELECT min({self.part(source := self.any('tv'), 'c')}) * 0 FROM {source})")),
            lambda: f"CREATE FUNCTION {self.new('w')}() RETURNS SETOF {self.any('tv')} LANGUAGE plpgsql "
                    "AS 'BEGIN RETURN NEXT NULL; END'",
            lambda: f"CREATE PROCEDURE {self.new('o')}(OUT a {self.any('e')}, INOUT b int DEFAULT {self.value()}) "
                    "LANGUAGE plpgsql AS 'BEGIN a := enum_last(a); END'",
            lambda: f"CREATE FUNCTION {self.new('g')}() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END'")

    def domain(self):
        return self.one_of(
            lambda: f"CREATE DOMAIN {self.new('d')} int NOT NULL DEFAULT {self.value(with_domains=False)} CHECK ("
                    + self.one_of(lambda: "VALUE >= 0", lambda: f"VALUE <= ascii({self.constant()}::text)") + ")",
            lambda: f"CREATE DOMAIN {self.new('b')} {(value := self.constant()).split('::')[1]} DEFAULT {value} "
                    f"CHECK (VALUE >= {value})")

    def table(self):
        table, serial = self.new("t"), self.pick(["serial", "int GENERATED ALWAYS AS IDENTITY"])
        return (f"CREATE TABLE {table} ({self.name('c')} int DEFAULT 1 CONSTRAINT {self.name('r')} PRIMARY KEY, "
                f"{self.name('c')} int DEFAULT {self.value()}, {self.name('n')} {serial}); "
                f"INSERT INTO {table} VALUES (0)")

    def addition(self):
        table = self.any("t")
        add = f"ALTER TABLE {table} ADD"
        return self.one_of(
            lambda: f"{add} {self.name('k')} {(value := self.constant()).split('::')[1]} DEFAULT {value}",
            lambda: f"{add} {self.name('c')} {self.any('d')}", lambda: f"{add} {self.name('u')} {self.any('b')}",
            lambda: f"{add} {self.name('c')} int DEFAULT {self.value()}",
            lambda: f"{add} {self.name('c')} int GENERATED ALWAYS AS ({self.rule(table)}) STORED",
            lambda: f"{add} {self.name('c')} int CONSTRAINT {self.name('r')} REFERENCES {self.any('t')}",
            lambda: f"{add} CONSTRAINT {self.name('r')} CHECK ({self.rule(table)} >= 0)",
            lambda: f"CREATE INDEX {self.name('i')} ON {(on := self.any('tm'))} (({self.rule(on)}))",
            lambda: f"CREATE INDEX {self.name('i')} ON {table} ({self.part(table, 'ck')}) WHERE {self.rule(table)} > 0",
            lambda: f"COMMENT ON INDEX {self.any('i')} IS 'an index'",
            lambda: f"COMMENT ON CONSTRAINT {self.part(table, 'r')} ON {table} IS 'a constraint'",
            lambda: f"CREATE TRIGGER {self.name('x')} BEFORE INSERT ON {table} FOR EACH ROW WHEN ("
                    + self.one_of(lambda: self.test(table, "new."), lambda: f"{self.constant()} IS NULL")
                    + f") EXECUTE FUNCTION {self.any('g')}()")

    def creation(self):
        return self.one_of(
            self.table, *[self.function] * 5, *[self.addition] * 8, lambda: f"CREATE SCHEMA {self.name('s')}",
            lambda: f"CREATE SEQUENCE {self.new('q')}", *[self.domain] * 2,
            lambda: f"CREATE TYPE {self.new('e')} AS ENUM ('{self.name('l')}', '{self.name('l')}')",
            *[lambda: f"CREATE {KINDS[(kind := self.pick('vvm'))]} {self.new(kind)} AS {self.query()}"] * 4)

    def change(self):
        target, cascade = self.any(KINDS), self.pick(["", " CASCADE"])
        letter = bare(target)[0]
        return self.one_of(
            *[lambda: f"ALTER {KINDS[letter]} {target} RENAME TO {self.name(letter)}"] * 3,
            *[lambda: f"ALTER {KINDS[bare(moved := self.any('tvmqefghwo'))[0]]} {moved} "
                      f"SET SCHEMA {self.schema()}"] * 2,
            *[lambda: f"DROP {KINDS[letter]} {target}{cascade}"] * 2,
            lambda: f"ALTER TYPE {(enum := self.any('e'))} RENAME VALUE '{self.part(enum, 'l')}' TO '{self.name('l')}'",
            lambda: f"ALTER TABLE {(of := self.any('tvm'))} RENAME {(old := self.part(of, 'ck'))} "
                    f"TO {self.name(old[0])}",
            lambda: f"ALTER TABLE {(of := self.any('t'))} DROP {self.part(of, 'ckn')}{cascade}",
            lambda: f"ALTER TABLE {(of := self.any('t'))} " + self.one_of(
                lambda: f"DROP CONSTRAINT {self.part(of, 'r')}{cascade}",
                lambda: f"ALTER {self.part(of, 'c')} DROP EXPRESSION IF EXISTS"))

    def history(self):
        for step in range(60):
            changes = step >= 35 and self.random.random() < 0.8 and self.objects
            self.play(self.change() if changes else self.creation())
            self.objects = self.play("\\objects")[0][-1]
            if step in (40, 50):
                self.play("\\restore" if step == 50 else "\\answers")
        self.play("\\answers")
