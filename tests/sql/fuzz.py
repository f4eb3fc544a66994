#!/usr/bin/env python3
"""Random queries, asked of Cairn and of PostgreSQL: prints the first that they answer differently, cut down.

    fuzz.py --cairn=PORT --postgres=PORT [--queries=6000] [--seed=N] [--program=build/cairn]

Tables are small, with many NULLs and few different values, so that rows meet. Rows are compared in any order. The
queries are shared among nine settings: without indexes, with them, and while one is being built; each on one range, on
tables that are cut between all rows, and on tables with hash shards. A query counts only if both servers have answered it."""
import argparse
import itertools
import pathlib
import random
import re
import select
import subprocess
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).parent.parent / "cluster"))
import pgwire  # noqa: E402

TABLES = {"t": ["id", "a", "b", "s"], "u": ["id", "a", "c", "s"], "v": ["a", "b", "d"], "w": ["id", "a"]}
TYPES = {"id": "int", "a": "int", "b": "int", "c": "bigint", "d": "int", "s": "text"}
KEYS = {"t": "id", "u": "id", "v": "a, b", "w": "id"}
INDEXES = {"t": ["(a)", "(b, a DESC)", "((a + 1))", "(b) INCLUDE (s) WHERE a IS NOT NULL", "(s DESC)"],
           "u": ["(a, c)", "(c NULLS FIRST) INCLUDE (a)", "(a) WHERE c = 1", "(s, a)"],
           "v": ["(d)", "(b, d)"], "w": ["(a, id)"]}
QUERIES_A_SEED = 100


def tables(indexed, options=""):
    """Statements that make the tables anew."""
    for name, columns in TABLES.items():
        yield f"DROP TABLE IF EXISTS {name}"
        yield f"CREATE TABLE {name} ({', '.join(f'{c} {TYPES[c]}' for c in columns)}, PRIMARY KEY ({KEYS[name]})){options}"
        for index in INDEXES[name] if indexed else []:
            yield f"CREATE {'UNIQUE ' * ('id' in index)}INDEX ON {name} {index}"


def contents(rng):
    """Statements that give them other rows."""
    for name, columns in TABLES.items():
        yield f"DELETE FROM {name}"
        rows, seen = [], set()
        for i in range(rng.choice([0, 3, 7, 7, 12, 12])):
            row = {c: value(rng, c) for c in columns} | {"id": str(i)}
            if name == "v":
                row |= {"a": str(rng.randrange(5)), "b": str(rng.randrange(5))}
            key = tuple(row[c] for c in KEYS[name].split(", "))
            if key not in seen:
                seen.add(key)
                rows.append("(" + ", ".join(row[c] for c in columns) + ")")
        if rows:
            yield f"INSERT INTO {name} VALUES {', '.join(rows)}"


def value(rng, column):
    if rng.random() < 0.25:
        return "NULL"
    return f"'{rng.choice('abc')}'" if TYPES[column] == "text" else str(rng.randrange(6))


class Query:
    """One query: `scope` holds (alias, column) pairs by type, those of enclosing queries too."""

    withs = []  # names of WITH

    def __init__(self, rng, outer=(), depth=0):
        self.rng, self.outer, self.depth = rng, list(outer), depth
        self.scope = []

    def chance(self, p):
        return self.rng.random() < p

    # ---- expressions -----------------------------------------------------------------------------

    def column(self, text=False):
        names = [c for c in self.scope + (self.outer if self.chance(0.5) else []) if (c[1] == "text") == text]
        return self.rng.choice(names)[0] if names else value(self.rng, "s" if text else "a")

    def number(self):
        kind = self.rng.random()
        if kind < 0.7 or self.depth > 1:
            return self.column()
        if kind < 0.8:
            return f"coalesce({self.column()}, {self.rng.randrange(6)})"
        if kind < 0.9:
            return f"({self.column()} + {self.rng.randrange(3)})"
        return self.scalar()

    def scalar(self):
        inner = Query(self.rng, self.outer + self.scope, self.depth + 1)
        source = inner.from_clause()
        own = inner.rng.choice([c[0] for c in inner.scope if c[1] != "text"])
        what = self.rng.choice(["count(*)", f"max({own})", f"sum({own})", f"min({own})"])
        return f"(SELECT {what} FROM {source}{inner.where()})"

    def subquery_test(self):
        inner = Query(self.rng, self.outer + self.scope, self.depth + 1)
        source = inner.from_clause()
        if self.chance(0.4):
            return f"{self.rng.choice(['', 'NOT '])}EXISTS (SELECT 1 FROM {source}{inner.where()})"
        test = self.rng.choice(["IN", "NOT IN", "= ANY", "< ANY", "<> ALL", ">= ALL"])
        if self.chance(0.2) and "IN" in test:
            return (f"({self.column()}, {self.column()}) {test} "
                    f"(SELECT {inner.column()}, {inner.column()} FROM {source}{inner.where()})")
        return f"{self.column()} {test} (SELECT {inner.column()} FROM {source}{inner.where()})"

    def test(self):
        kind = self.rng.random()
        if kind < 0.12:
            return f"{self.number()} {self.rng.choice(['=', '=', '<', '<=', '>', '>='])} {self.rng.randrange(6)}"
        if kind < 0.45:
            return f"{self.number()} {self.rng.choice(['=', '=', '=', '<', '>=', '<>'])} {self.number()}"
        if kind < 0.55:
            return f"{self.number()} IS {self.rng.choice(['', 'NOT '])}NULL"
        if kind < 0.62:
            return f"{self.column(True)} = {self.column(True)}"
        if kind < 0.7:
            return f"{self.number()} IN (1, {self.rng.randrange(6)})"
        if kind < 0.78 or self.depth > 1:
            return f"NOT ({self.column()} = {self.rng.randrange(6)})"
        if kind < 0.88:
            return f"({self.test()} {self.rng.choice(['AND', 'OR'])} {self.test()})"
        return self.subquery_test()

    # ---- clauses ---------------------------------------------------------------------------------

    def table(self):
        name = self.rng.choice(list(TABLES))
        alias = f"{name}{next(NUMBERS)}"
        if self.withs and self.chance(0.3):
            name = self.rng.choice(self.withs)
            alias = f"{name}_{next(NUMBERS)}"
            self.scope += [(f"{alias}.x", "bigint"), (f"{alias}.y", "bigint")]
            return f"{name} {alias}"
        if self.chance(0.15):
            inner = Query(self.rng, self.outer, self.depth + 1)
            self.scope += [(f"q{alias}.x", "bigint"), (f"q{alias}.y", "bigint")]
            return f"({inner.plain(2)}) q{alias}(x, y)"
        self.scope += [(f"{alias}.{c}", TYPES[c]) for c in TABLES[name]]
        return f"{name} {alias}"

    def join(self, tables):
        """Some tables joined; a FULL JOIN only on what PostgreSQL can do."""
        if tables == 1:
            return self.table()
        before = self.scope
        self.scope = []
        left = self.join(rng_part := self.rng.randint(1, tables - 1))
        left_scope, self.scope = self.scope, before + self.scope
        at = len(self.scope)
        right = self.join(tables - rng_part)
        right_scope = self.scope[at:]
        self.scope = left_scope + right_scope
        kind = self.rng.choice(["JOIN", "LEFT JOIN", "LEFT JOIN", "RIGHT JOIN", "FULL JOIN"])
        sides = [self.rng.choice([c for c in side if c[1] != "text"])[0] for side in (left_scope, right_scope)]
        on = f"{sides[0]} = {sides[1]}"
        if kind != "FULL JOIN" and self.chance(0.4):
            on = self.test() if self.chance(0.5) else f"{on} AND {self.test()}"
        self.scope = before + self.scope
        return f"({left} {kind} {right} ON {on})"

    def from_clause(self):
        count = self.rng.randint(1, 5 if self.depth == 0 else 2)
        first = self.rng.randint(1, count) if self.chance(0.25) else count
        source = ", ".join(self.join(part) for part in (first, count - first) if part)
        if self.depth < 2 and self.chance(0.15):
            inner = Query(self.rng, self.outer + self.scope, self.depth + 1)
            name = f"l{next(NUMBERS)}"
            join = self.rng.choice([", LATERAL {}", " LEFT JOIN LATERAL {} ON true", " JOIN LATERAL {} ON true"])
            source += join.format(f"({inner.plain(2)}) {name}(x, y)")
            self.scope += [(f"{name}.x", "bigint"), (f"{name}.y", "bigint")]
        return source

    def where(self):
        tests = [self.test() for _ in range(self.rng.choice([0, 1, 1, 2]))]
        return " WHERE " + " AND ".join(tests) if tests else ""

    def text(self):
        items = []
        Query.withs = []
        while self.chance(0.2):
            name = f"c{next(NUMBERS)}"
            items.append(f"{name}(x, y) AS ({Query(self.rng, (), 1).plain(2)})")
            Query.withs = Query.withs + [name]
        return ("WITH " + ", ".join(items) + " " if items else "") + self.query()

    def query(self):
        if self.chance(0.15):
            width = self.rng.randint(1, 2)
            queries = [Query(self.rng, self.outer, 1).plain(width) for _ in range(self.rng.randint(2, 3))]
            return "".join(
                (f" {self.rng.choice(['UNION', 'INTERSECT', 'EXCEPT'])} {self.rng.choice(['', 'ALL '])}" if i else "") + q
                for i, q in enumerate(queries))
        return self.select()

    def plain(self, width):
        source = self.from_clause()
        return f"SELECT {', '.join(self.number() for _ in range(width))} FROM {source}{self.where()}"

    def select(self):
        source = self.from_clause()
        where = self.where()
        if self.chance(0.25):
            keys = [self.column() for _ in range(self.rng.randint(0, 2))]
            keys = [k for k in keys if "." in k]
            own = self.rng.choice([c[0] for c in self.scope if c[1] != "text"])
            outputs = keys + ["count(*)", f"sum({own})"]
            group = " GROUP BY " + ", ".join(keys) if keys else ""
            having = " HAVING count(*) > 1" if self.chance(0.3) else ""
            return f"SELECT {', '.join(outputs)} FROM {source}{where}{group}{having}"
        outputs = [self.number() for _ in range(self.rng.randint(1, 4))]
        distinct = "DISTINCT " if self.chance(0.15) else ""
        return f"SELECT {distinct}{', '.join(outputs)} FROM {source}{where}{self.first_rows(len(outputs))}"

    def first_rows(self, width):
        """By all columns, so that there is only one right answer."""
        if not self.chance(0.25):
            return ""
        ways = ["", "", " DESC", " NULLS FIRST", " DESC NULLS LAST"]
        order = ", ".join(f"{i + 1}{self.rng.choice(ways)}" for i in range(width))
        return f" ORDER BY {order} LIMIT {self.rng.randint(1, 5)} OFFSET {self.rng.randrange(2)}"


TOO_SLOW = "57014"  # some random queries are, for both
NUMBERS = itertools.count(1)


def ask(connection, query):
    """The rows as a sorted list, or the SQLSTATE."""
    try:
        return sorted(connection.query(query).rows, key=repr)
    except pgwire.PgError as error:
        return error.sqlstate


def parts(query):
    """The query without one of its parentheses, conditions or outputs, for each of them."""
    for match in re.finditer(r" (AND|OR) ", query):
        rest = query[match.end():]
        yield query[:match.start()] + re.sub(r"^[^()]*?(?= AND| OR|\)|$| GROUP| HAVING)", "", rest)
        yield query[:match.start()] + re.sub(r"^\w* ?(IN|EXISTS)? ?\([^()]*\)", "", rest)
    for match in re.finditer(r" WHERE [^()]*?(?= GROUP| HAVING|\)|$)| HAVING [^()]*$|DISTINCT ", query):
        yield query[:match.start()] + query[match.end():]
    for match in re.finditer(r"\((\w+ \w+) (?:LEFT |RIGHT |FULL )?JOIN (\w+ \w+) ON [^()]*\)", query):
        yield query[:match.start()] + match.group(1) + query[match.end():]
        yield query[:match.start()] + match.group(2) + query[match.end():]
    for match in re.finditer(r"(?<=SELECT )[^,()]*, |, [^,()]*(?= FROM)", query):
        yield query[:match.start()] + query[match.end():]
    for match in re.finditer(r"\([^()]*\)", query):
        for instead in ("1", "true"):
            yield query[:match.start()] + instead + query[match.end():]


def minimize(cairn, postgres, query):
    found = True
    while found:
        found = False
        for smaller in parts(query):
            expected = ask(postgres, smaller)
            if isinstance(expected, list) and ask(cairn, smaller) not in (expected, TOO_SLOW):
                query, found = smaller, True
                break
    return query


def cut(options, cairn, indexed):
    """A range for each row that there may be, and for every few entries of an index. Returns how many."""
    keys = []
    for name in TABLES:
        table = (int(cairn.query(f"SELECT '{name}'::regclass::oid").value) - 16384) // 256  # sql_table_id
        pairs = [f"{a}/{b}" for a in range(6) for b in range(5)]
        keys += [f"/{table}/1/{row}" for row in (pairs if name == "v" else range(12))]
        for index in range(len(INDEXES[name]) if indexed else 0):
            keys += [f"/{table}/{index + 2}/{entry}" for entry in pairs[::2]]
    for key in keys:
        subprocess.run([options.program, "range", "split", key, f"--port={options.cairn}"], check=True,
                       stdout=subprocess.DEVNULL)
    return len(keys)


class Builder:
    """Builds one index after the other, on a connection of its own; the last three stay."""

    def __init__(self, port):
        self.connection = pgwire.Connection(port)
        self.indexes = itertools.cycle([f"{name} {index}" for name in INDEXES for index in INDEXES[name]])
        self.begun = 0

    def keep_busy(self):
        if self.begun and not select.select([self.connection.socket], [], [], 0)[0]:
            return
        self.wait()
        self.connection.query(f"DROP INDEX IF EXISTS built{self.begun % 4}")
        statement = f"CREATE INDEX built{self.begun % 4} ON {next(self.indexes)}"
        self.connection.send(pgwire.message(b"Q", statement.encode() + b"\0"))
        self.begun += 1

    def wait(self):
        if self.begun:
            self.connection._answers(None)


def report(cairn, postgres, made, query):
    print(query + ";\nor, cut down:")
    query = minimize(cairn, postgres, query)
    print("\n".join(s + ";" for s in made + [query] if not s.startswith(("DROP", "DELETE"))))
    print("PostgreSQL:", ask(postgres, query))
    print("Cairn:     ", ask(cairn, query))


def compare(options, cairn, postgres, seeds, indexes, layout):
    """One setting. Ends the program at the first difference."""
    schema = list(tables(indexes == "with", " WITH (hash_shards = 5)" if layout == "hash shards" else ""))
    admin, builder = pgwire.Connection(options.cairn), Builder(options.cairn)
    admin.query(";".join(schema))
    postgres.query(";".join(tables(False)))
    if layout == "cut":
        layout = f"{cut(options, admin, indexes == 'with')} ranges"
    equal = refused = slow = 0
    while equal < options.queries / 9:
        rng = random.Random(seed := next(seeds))
        rows = list(contents(rng))
        postgres.query(";".join(rows))
        if equal > options.queries / 14:  # a planner that knows how small the tables are chooses other plans
            rows.append("ANALYZE")
        for statement in rows:
            admin.query(statement)
        for _ in range(QUERIES_A_SEED):
            query = Query(rng).text()
            expected = ask(postgres, query)
            if isinstance(expected, str):
                refused += 1
                continue
            if indexes == "building":
                builder.keep_busy()
            found = ask(cairn, query)
            equal += found == expected
            slow += found == TOO_SLOW
            if found not in (expected, TOO_SLOW) or slow > 10 + equal / 100:
                report(cairn, postgres, schema + rows, query)
                sys.exit(f"seed {seed}, {indexes} indexes, {layout}: {str(found)[:200]}")
    builder.wait()
    print(f"{indexes} indexes, {layout}: {equal} equal answers; {refused} refused by PostgreSQL, "
          f"{slow} too slow in Cairn; {builder.begun} indexes built", flush=True)


def main():
    options = argparse.ArgumentParser(description=__doc__)
    options.add_argument("--cairn", type=int, required=True)
    options.add_argument("--postgres", type=int, required=True)
    options.add_argument("--program", default="build/cairn")
    options.add_argument("--queries", type=int, default=6000)
    options.add_argument("--seed", type=int, default=int(time.time()))
    options = options.parse_args()
    cairn = pgwire.Connection(options.cairn)
    postgres = pgwire.Connection(options.postgres, user="postgres", database="postgres")
    for setting in ("statement_timeout = '5s'", "jit = off", "join_collapse_limit = 1", "from_collapse_limit = 1"):
        postgres.query(f"SET {setting}")  # it would think about joins for seconds
    postgres.query("SET enable_memoize = off")  # with it, PostgreSQL 15 gives some LATERAL joins the values of another row
    cairn.query("SET statement_timeout = '5s'")
    print(f"seeds from {options.seed} on", flush=True)
    seeds = itertools.count(options.seed)
    for layout, indexes in itertools.product(("1 range", "cut", "hash shards"), ("without", "with", "building")):
        compare(options, cairn, postgres, seeds, indexes, layout)


if __name__ == "__main__":
    sys.exit(main())
