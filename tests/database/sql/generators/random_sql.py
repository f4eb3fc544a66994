"""Random tables, queries and writes for fuzz.py. Each statement has only one right answer, but for the order of its rows.

Tables are small, with many NULLs and few different values, so that rows meet."""
import itertools

TABLES = {"t": ["id", "a", "b", "s"], "u": ["id", "a", "c", "s"], "v": ["a", "b", "d"], "w": ["id", "a"]}
LETTERS = ["a", "b", "c"]  # the values of type text
TYPES = {"id": "int", "a": "int", "b": "int", "c": "bigint", "d": "int", "s": "text"}
KEYS = {"t": "id", "u": "id", "v": "a, b", "w": "id"}
INDEXES = {"t": ["(a)", "(b, a DESC)", "((a + 1))", "(b) INCLUDE (s) WHERE a IS NOT NULL", "(s DESC)", "USING hash (s)"],
           "u": ["(a, c)", "(c NULLS FIRST) INCLUDE (a)", "(a) WHERE c = 1", "(s, a)", "USING hash (c)",
                 "(c) WHERE a > 1"],
           "v": ["(d)", "(b, d)", "USING hash (b)", "USING brin (d, a)", "(b) WHERE d IN (1, 2, 4) OR a <> 3"],
           "w": ["(a, id)"]}
NUMBERS = itertools.count(1)  # of aliases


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
    return f"'{rng.choice(LETTERS)}'" if TYPES[column] == "text" else str(rng.randrange(6))


def guarded(test):
    """The operand of IS. PostgreSQL 15 assumes that `NULL = ANY (array)` is NULL even for an empty array, and so turns
    an outer join below `(x = ANY (array)) IS NOT NULL` into an inner join. It does not look into coalesce."""
    return f"coalesce({test})" if "ARRAY(" in test else f"({test})"


class Query:
    """One SELECT. `scope` holds its columns as (name, type), `outer` those of the queries around it."""

    def __init__(self, rng, outer=(), depth=0, withs=()):
        self.rng, self.outer, self.depth = rng, list(outer), depth
        self.withs = list(withs)  # names of WITH
        self.own_withs = []  # those that may use outer columns: Cairn refuses them further down
        self.scope = []

    def chance(self, p):
        return self.rng.random() < p

    def pick(self, *choices):
        return self.rng.choice(choices)

    def make(self, *makers):
        """Calls one of them; each is (weight, function)."""
        weights, functions = zip(*makers)
        return self.rng.choices(functions, weights)[0]()

    def inner(self, lateral=True):
        return Query(self.rng, self.outer + (self.scope if lateral else []), self.depth + 1, self.withs)

    def nesting(self, weight):
        """The weight of what has a query in it."""
        return weight if self.depth < 2 else 0

    # ---- values ----------------------------------------------------------------------------------

    def constant(self):
        return str(self.rng.randrange(6))

    def column(self, text=False):
        names = [c for c in self.scope + (self.outer if self.chance(0.5) else []) if (c[1] == "text") == text]
        return self.rng.choice(names)[0] if names else value(self.rng, "s" if text else "a")

    def own_column(self):
        """An aggregate of outer columns alone would belong to the outer query."""
        return self.rng.choice([name for name, kind in self.scope if kind != "text"])

    def number(self):
        return self.make(
            (60, self.column),
            (2, lambda: f"({self.pick(self.constant(), 'NULL')}::int)"),
            (6, lambda: f"coalesce({self.column()}, {self.pick(self.constant(), self.column())})"),
            (5, lambda: f"({self.column()} + {self.rng.randrange(3)})"),
            (8, lambda: f"({self.column()} {self.pick('+', '-', '*')} {self.column()})"),
            (3, lambda: f"{self.pick('nullif', 'greatest', 'least')}({self.column()}, {self.column()})"),
            (2, lambda: f"({self.column()} % 2)"),
            (2, lambda: f"({self.column()}::{self.pick('smallint', 'bigint', 'numeric')})"),
            (3, lambda: f"(CASE WHEN {self.test()} THEN {self.column()}{self.pick('', ' ELSE 1')} END)"),
            (self.nesting(6), self.scalar))

    def scalar(self):
        inner = self.inner()
        if self.chance(0.3):
            return f"({inner.plain(1)} ORDER BY 1{self.direction()} LIMIT 1)"
        source = inner.source()
        return f"(SELECT {inner.aggregate()} FROM {source}{self.pick('', '', '', ' HAVING count(*) > 1')})"

    def aggregate(self, may_be_distinct=True):
        argument = self.own_column()
        if self.chance(0.2):
            argument += f" + {self.column()}"
        if may_be_distinct and self.chance(0.15):
            argument = f"DISTINCT {argument}"
        call = "count(*)" if self.chance(0.25) else f"{self.pick('count', 'sum', 'min', 'max')}({argument})"
        return f"{call} FILTER (WHERE {self.own_column()} > {self.constant()})" if self.chance(0.15) else call

    def window(self):
        """Frames hold all peers or none, so that the order among them does not matter."""
        partition = f"PARTITION BY {self.own_column()} " if self.chance(0.5) else ""
        order = f"ORDER BY {self.own_column()}{self.direction()}"
        if self.chance(0.3):
            return f"{self.pick('rank', 'dense_rank')}() OVER ({partition}{order})"
        start = self.pick("UNBOUNDED PRECEDING", "1 PRECEDING", "CURRENT ROW")
        end = self.pick("CURRENT ROW", "2 FOLLOWING", "UNBOUNDED FOLLOWING")
        frame = self.pick("", order, f"{order} {self.pick('RANGE', 'GROUPS')} BETWEEN {start} AND {end}")
        return f"{self.aggregate(may_be_distinct=False)} OVER ({partition}{frame})"

    # ---- conditions ------------------------------------------------------------------------------

    def comparison(self):
        return self.pick("=", "=", "=", "<", "<=", ">", ">=", "<>")

    def pair(self):
        return f"({self.column()}, {self.pick(self.column(), self.constant())})"

    def test(self):
        maybe_not = self.pick("", "NOT ")
        return self.make(
            (12, lambda: f"{self.number()} {self.comparison()} {self.constant()}"),
            (30, lambda: f"{self.number()} {self.comparison()} {self.number()}"),
            (8, lambda: f"{self.number()} IS {maybe_not}NULL"),
            (3, lambda: f"{self.number()} IS {maybe_not}DISTINCT FROM {self.number()}"),
            (2, lambda: f"{self.number()} {maybe_not}BETWEEN {self.constant()} AND {self.number()}"),
            (5, lambda: f"{self.number()} {maybe_not}IN (1, {self.pick(self.constant(), self.column(), 'NULL')})"),
            (1, lambda: f"{self.column()} {self.comparison()} {self.pick('ANY', 'ALL')} (ARRAY[2, {self.column()}])"),
            (2, lambda: f"{self.pair()} {self.comparison()} {self.pair()}"),
            (4, lambda: f"{self.column(True)} {self.comparison()} {self.column(True)}"),
            (1, lambda: f"{self.column(True)} {maybe_not}LIKE '{self.pick('a%', 'b', '_')}'"),
            (1, lambda: self.pick("true", "false", "NULL::bool")),
            (4, lambda: f"NOT ({self.test()})"),
            (3, lambda: f"{guarded(self.test())} IS {maybe_not}{self.pick('TRUE', 'FALSE', 'NULL')}"),
            (9, lambda: f"({self.test()} {self.pick('AND', 'OR', 'OR')} {self.test()})"),
            (1, lambda: "({0} AND {1} OR {2} AND {0})".format(f"{self.column()} = {self.column()}", self.test(), self.test())),
            (self.nesting(6), lambda: f"{maybe_not}EXISTS ({self.inner().subquery(1)})"),
            (self.nesting(1), lambda: f"{self.column()} {self.pick('= ANY', '<> ALL')} (ARRAY({self.inner().subquery(1)}))"),
            (self.nesting(6), self.correlated_join),
            (self.nesting(2), lambda: f"{self.pair()} {maybe_not}IN ({self.inner().subquery(2)})"),
            (self.nesting(7), lambda: f"{self.number()} {self.quantifier()} ({self.inner().subquery(1)})"))

    def narrow_test(self):
        """One that an index may serve."""
        first, second = self.own_column(), self.own_column()
        known = [self.pick(*self.outer)[0] + "::int" if self.outer and self.chance(0.4) else self.constant() for _ in "12"]
        known = [self.constant() if ".s::" in k else k for k in known]
        op = self.pick("<", ">")
        return self.make(
            (6, lambda: f"{first} {self.comparison()} {known[0]}"),
            (1, lambda: f"{first} IN ({known[0]}, {known[1]})"),
            (2, lambda: f"{first} = ANY (ARRAY[{known[0]}, {known[1]}])"),
            (2, lambda: f"{first} IN (1, 2, 3) AND {second} = ANY (ARRAY[{known[0]}, {known[1]}])"),
            (2, lambda: f"{first} IS NULL"),
            (2, lambda: f"{self.column(True)} LIKE '{self.pick('a%', 'b', 'b_%', 'c%')}'"),
            (2, lambda: f"({first}, {second}) {op}{self.pick('', '=')} ({known[0]}, {known[1]})"),
            (2, lambda: f"({first} {op} {known[0]} OR {first} = {known[0]} AND {second} {self.comparison()} {known[1]})"),
            (4, lambda: f"({self.narrow_test()} {self.pick('AND', 'OR', 'OR', 'OR')} {self.narrow_test()})"))

    def quantifier(self):
        return self.pick("IN", "NOT IN", f"{self.comparison()} ANY", f"{self.comparison()} ALL")

    def where(self):
        tests = [self.test() for _ in range(self.pick(0, 1, 1, 2))]
        return " WHERE " + " AND ".join(tests) if tests else ""

    # ---- FROM ------------------------------------------------------------------------------------

    def derived(self, text):
        """A relation of two numbers."""
        alias = f"q{next(NUMBERS)}"
        self.scope += [(f"{alias}.x", "bigint"), (f"{alias}.y", "bigint")]
        return f"{text} {alias}(x, y)"

    def base_table(self, name):
        alias = f"{name}{next(NUMBERS)}"
        self.scope += [(f"{alias}.{c}", TYPES[c]) for c in TABLES[name]]
        return f"{name} {alias}"

    def function(self):
        """One that returns rows."""
        first, second = f"{self.column()}::int", f"{self.column()}::int"
        return self.pick(f"unnest(ARRAY[{first}, {second}])", f"generate_series({first} % 3, {second} % 4)")

    def table(self):
        if self.withs + self.own_withs and self.chance(0.4):
            return self.derived(self.pick(*self.withs, *self.own_withs))
        if self.chance(0.04):
            return self.derived(f"{self.inner(lateral=False).function()} WITH ORDINALITY")
        if self.chance(self.nesting(0.2)):
            return self.derived(f"({self.inner(lateral=False).subquery(2)})")
        return self.base_table(self.pick(*TABLES))

    def join_kind(self):
        return self.pick("JOIN", "LEFT JOIN", "LEFT JOIN", "RIGHT JOIN", "FULL JOIN")

    def join(self, count):
        """So many tables joined; a FULL JOIN only on what PostgreSQL can do."""
        if count == 1:
            return self.table()
        before, left_count = self.scope, self.rng.randint(1, count - 1)
        sides, keys, columns = [], [], []
        for side_count in (left_count, count - left_count):
            self.scope = []
            sides.append(self.join(side_count))
            keys.append(self.own_column() if self.chance(0.85) else f"coalesce({self.own_column()}, 1)")
            columns += self.scope
        self.scope = columns
        kind, on = self.join_kind(), " = ".join(keys)
        if self.chance(0.4):
            on = self.test() if kind != "FULL JOIN" and self.chance(0.5) else f"{on} AND {self.test()}"
        self.scope = before + columns
        return f"({sides[0]} {kind} {sides[1]} ON {on})"

    def from_clause(self):
        count = self.rng.randint(1, self.pick(2, 5) if self.depth == 0 else 2)
        first = self.rng.randint(1, count) if self.chance(0.25) else count
        text = ", ".join(self.join(part) for part in (first, count - first) if part)
        if not self.chance(self.nesting(0.15)):
            return text
        rows = f"{self.function()} WITH ORDINALITY" if self.chance(0.2) else f"LATERAL ({self.inner().subquery(2)})"
        lateral = self.derived(rows)
        return text + self.pick(f", {lateral}", f" LEFT JOIN {lateral} ON true", f" JOIN {lateral} ON true")

    def source(self):
        return self.from_clause() + self.where()

    # ---- queries of so many columns --------------------------------------------------------------

    def numbers(self, count):
        return ", ".join(self.number() for _ in range(count))

    def direction(self):
        return self.pick("", "", " DESC", " NULLS FIRST", " DESC NULLS LAST")

    def by_all(self, width):
        return " ORDER BY " + ", ".join(f"{i + 1}{self.direction()}" for i in range(width))

    def plain(self, width, head="SELECT"):
        source = self.source()
        return f"{head} {self.numbers(width)} FROM {source}"

    def first_rows(self, width):
        query = self.pick(self.plain, self.plain, self.grouped, self.windowed, self.combined)(width)
        return f"{query}{self.by_all(width)} LIMIT {self.rng.randrange(5)}{self.pick('', '', ' OFFSET 1')}"

    def link(self, name):
        """A table, and a condition by which an index may find its rows for those that are there already."""
        x, y, text = self.own_column(), self.number(), self.column(True)
        table = self.base_table(name)
        alias = table.split()[1]
        one, other = (f"{alias}.{self.pick(*(c for c in TABLES[name][:n] if c != 's'))}" for n in (2, 4))
        return table, self.pick(
            f"{one} = {x}", f"{one} = {x}", f"{other} = {y}", f"{one} = {x} AND {other} {self.comparison()} {y}",
            f"{one} IN ({x}, {y})", f"{one} = ANY (ARRAY[{x}, {y}])", f"{other} BETWEEN {x} AND {y}", f"{one} + 1 = {x}",
            f"{one} = {x} AND {other} {self.comparison()} {self.constant()}",
            f"{alias}.s = {text}" if "s" in TABLES[name] else f"{one} = {x} AND {self.test()}")

    def page(self, width):
        """The first rows of a join, by a column of its first table."""
        source, key, tests = self.base_table(self.pick(*TABLES)), self.own_column(), ["true"]
        if self.chance(0.3):
            tests.append(f"{self.own_column()} {self.comparison()} {self.constant()}")
        for _ in range(self.pick(1, 1, 2, 3)):
            before = list(self.scope)
            table, on = self.link(self.pick(*TABLES))
            if self.chance(0.25):
                self.scope = before
                tests.append(f"{self.pick('', '', 'NOT ')}EXISTS (SELECT FROM {table} WHERE {on})")
            else:
                source += f" {self.pick('JOIN', 'LEFT JOIN')} {table} ON {on}"
        if self.chance(0.2):
            tests.append(self.test())
        return (f"(SELECT {', '.join([key] + [self.number() for _ in range(width - 1)])} FROM {source} WHERE "
                f"{' AND '.join(tests)} ORDER BY 1{self.direction()} FETCH FIRST {self.rng.randrange(7)} ROWS WITH TIES)")

    def grouped(self, width):
        source = self.source()
        keys = [self.own_column() + self.pick("", "", " % 2") for _ in range(self.rng.randint(0, 2))]
        outputs = [self.pick(*keys) if keys and self.chance(0.5) else self.aggregate() for _ in range(width)]
        group = " GROUP BY " + ", ".join(keys) if keys else ""
        having = f" HAVING {self.pick(self.aggregate(), *keys)} {self.comparison()} 1" if self.chance(0.3) else ""
        return f"SELECT {', '.join(outputs)} FROM {source}{group}{having}"

    def grouping_item(self, keys):
        def some(make):
            return ", ".join(make() for _ in range(self.pick(1, 2, 2, 3)))

        def unit():
            return self.pick(*keys, f"({self.pick(*keys)}, {self.pick(*keys)})")

        return self.make((3, unit), (1, lambda: "()"), (3, lambda: f"{self.pick('ROLLUP', 'CUBE')} ({some(unit)})"),
                         (2, lambda: f"GROUPING SETS ({some(lambda: self.grouping_item(keys))})"))

    def grouping_sets(self, width):
        """The keys come from tables: PostgreSQL 15 can confuse equal or constant outputs of a merged subquery."""
        source = self.base_table(self.pick(*TABLES))
        if self.chance(0.3):
            source += " LEFT JOIN {} ON {}".format(*self.link(self.pick(*TABLES)))
        keys = [self.own_column() + self.pick(" ", " ", "%2") for _ in range(3)]
        items = ", ".join(self.grouping_item(keys) for _ in range(self.pick(1, 1, 2)))
        keys = [key for key in keys if key in items]
        known = keys + [f"grouping({key}, {self.pick(*keys)})" for key in keys[:2]]
        tested, *outputs = [self.pick(self.aggregate(), self.aggregate(), *known) for _ in range(width + 1)]
        having = self.pick("", "", f" HAVING {tested} {self.pick('IS NULL', self.comparison() + ' 1')}")
        limit = self.pick("", "", self.by_all(width) + " LIMIT 4")
        return f"(SELECT {', '.join(outputs)} FROM {source}{self.where()} GROUP BY {items}{having}{limit})"

    def correlated_join(self):
        """A condition on a join that cannot become a semi-join."""
        inner = self.inner()
        source = inner.base_table(self.pick(*TABLES))
        source += " {} {} ON {}".format(self.pick("JOIN", "JOIN", "LEFT JOIN"), *inner.link(self.pick(*TABLES)))
        source += f" WHERE {inner.own_column()} = {self.column()}{self.pick('', ' AND ' + inner.narrow_test())}"
        return self.pick(f"({self.column()} = 1 OR {self.pick('', 'NOT ')}EXISTS (SELECT * FROM {source}))",
                         f"({self.column()} = 1 OR EXISTS (SELECT FROM {source} {self.pick('LIMIT', 'OFFSET')} 1))",
                         f"EXISTS (SELECT {inner.window()} FROM {source} LIMIT 1 OFFSET {self.pick(0, 1)})",
                         f"(SELECT {inner.aggregate()} FROM {source}) {self.comparison()} {self.constant()}")

    def narrow(self, width):
        """Of one table: its rows, the first of them, or their extremes."""
        source = self.base_table(self.pick(*TABLES))
        source += " WHERE " + " AND ".join(["true"] + [self.narrow_test() for _ in range(self.pick(0, 1, 1, 1, 2))])
        columns = [self.own_column() for _ in range(width)]
        if self.chance(0.3):
            return "SELECT " + ", ".join(f"{self.pick('min', 'max')}({c})" for c in columns) + f" FROM {source}"
        return f"(SELECT {', '.join(columns)} FROM {source}{self.pick('', self.by_all(width) + ' LIMIT 3')})"

    def windowed(self, width):
        source = self.source()
        columns, call = [self.column() for _ in range(width - 1)], self.window()
        # PostgreSQL 15 stops a bare rank or count where a condition on it fails, and does not
        # begin anew if that condition compares with another outer row.
        if call.startswith(("rank", "dense_rank", "count")):
            call += " + 0"
        return f"SELECT {', '.join(columns + [call])} FROM {source}"

    def multiplied(self, width):
        source = self.source()
        return f"SELECT {', '.join([self.column() for _ in range(width - 1)] + [self.function()])} FROM {source}"

    def with_its_own(self, width):
        name, body = f"c{next(NUMBERS)}", self.inner(lateral=False).subquery(2)
        self.own_withs.append(name)
        return f"(WITH {name}(x, y) AS {self.pick('', 'MATERIALIZED ')}({body}) {self.plain(width)})"

    def combined(self, width):
        first, *others = [self.inner(lateral=False).subquery(width) for _ in range(self.pick(2, 2, 3))]
        return f"({first})" + "".join(
            f" {self.pick('UNION', 'UNION', 'INTERSECT', 'EXCEPT')} {self.pick('', 'ALL ')}({other})" for other in others)

    def joined_using(self, width):
        left, right = self.base_table(self.pick(*TABLES)), self.base_table(self.pick(*TABLES))
        self.scope += [("a", "int")] * 4  # the column that the join makes of both
        return f"SELECT {self.numbers(width)} FROM {left} {self.join_kind()} {right} USING (a){self.where()}"

    def literal_rows(self, width):
        rows = [", ".join(f"{self.column()}::int" for _ in range(width)) for _ in range(self.rng.randint(1, 3))]
        return "VALUES " + ", ".join(f"({row})" for row in rows)

    def subquery(self, width):
        return self.make(
            (55, lambda: self.plain(width)),
            (6, lambda: self.plain(width, "SELECT DISTINCT")),
            (3, lambda: f"({self.plain(width, 'SELECT DISTINCT ON (1)')}{self.by_all(width)})"),
            (10, lambda: f"({self.first_rows(width)})"),
            (10, lambda: self.page(width)),
            (14, lambda: self.grouped(width)),
            (10, lambda: self.grouping_sets(width)),
            (12, lambda: self.narrow(width)),
            (5, lambda: self.windowed(width)),
            (3, lambda: self.joined_using(width)),
            (2, lambda: self.multiplied(width)),
            (self.nesting(4) if self.depth > 0 else 0, lambda: self.with_its_own(width)),
            (2, lambda: self.literal_rows(width)),
            (self.nesting(7), lambda: self.combined(width)))

    # ---- statements ------------------------------------------------------------------------------

    def with_clause(self):
        items = []
        while self.chance(0.2):
            name, body = f"c{next(NUMBERS)}", self.inner().subquery(2)
            if self.chance(0.2):
                body = (f"SELECT x::int, y::int FROM ({body}) first(x, y) UNION "
                        f"SELECT t.b, (y + 1) % 3 FROM {name} JOIN t ON t.a = x")
            items.append(f"{name}(x, y) AS {self.pick('', '', 'MATERIALIZED ')}({body})")
            self.withs.append(name)
        return f"WITH RECURSIVE {', '.join(items)} " if items else ""

    def select(self):
        return self.with_clause() + self.subquery(self.rng.randint(1, 4))

    def write(self):
        """It returns the rows that it wrote. A row that is joined several times gets the same values each time."""
        name = self.pick("t", "u", "w")
        if self.chance(0.3):
            action = self.pick("NOTHING", f"UPDATE SET a = excluded.a + {name}.a WHERE {name}.id <> {self.constant()}")
            return (f"INSERT INTO {name} (id, a) SELECT x * 3, max(y) FROM ({self.inner().subquery(2)}) q(x, y) "
                    f"WHERE x IS NOT NULL GROUP BY x ON CONFLICT (id) DO {action} RETURNING *")
        target = self.base_table(name)
        change = self.pick(f"a = {self.number()}", f"a = {self.number()}", "id = id + 1000")
        other = self.base_table("v") if self.chance(0.3) else ""
        where = self.where()
        if other and self.chance(0.5):
            where += f"{' AND' if where else ' WHERE'} {self.scope[self.rng.randrange(2)][0]} = {self.scope[-1][0]}"
            where += f" AND {self.scope[-3][0]} = {self.constant()}"
        rest = f"{where} RETURNING {target.split()[1]}.*"
        if self.chance(0.3):
            return f"DELETE FROM {target}{other and ' USING ' + other}{rest}"
        return f"UPDATE {target} SET {change}{other and ' FROM ' + other}{rest}"


def statements(rng, may_write):
    """A query; or a transaction that writes, queries what it has written, and is rolled back by the caller."""
    query = Query(rng).select()
    return f"BEGIN; {Query(rng).write()}; {query}" if may_write and rng.random() < 0.3 else query
