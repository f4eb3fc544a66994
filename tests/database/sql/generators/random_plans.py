"""Analyzed tables, and random statements with LIMIT, OR and subqueries. Each determines the order of its rows."""
import random

STEPS = 100
INDEXES = ["t (near)", "t (near DESC NULLS LAST)", "t (few)", "t (few, near)", "t (ref)", "t (ref, near DESC)",
           "t (flag)", "t (rare)", "t (rare) WHERE rare IS NOT NULL", "t (near) WHERE flag", "t (price)", "t (s)",
           "t (flag, rare)", "t (s) WHERE few IN (0, 1)", "t (price) WHERE near > 10 OR ref = 7",
           "t USING gin (tags)", "u (ref)", "u (near)", "u (few)"]
COLUMNS = ["near", "near", "near", "few", "ref", "rare", "price", "s", "flag", "id"]


class Generator:
    def __init__(self, seed):
        self.rng = random.Random(f"plans {seed}")
        self.pick = self.rng.choice
        self.rows = 21000 if seed % 10 == 0 else 3000

    def table(self, name, rows, hot_ref="false"):
        """The rows i that satisfy `hot_ref` share one value of ref."""
        yield (f"CREATE TABLE {name} (id int PRIMARY KEY, near int, few int, ref int, rare int, price numeric, s text, "
               "flag boolean, tags text[], hits int DEFAULT 0)")
        yield (f"INSERT INTO {name} SELECT i, "
               f"CASE WHEN i % {self.pick([97, 97, 3])} > 0 THEN i / {self.pick([2, 7, 40])} END, "
               f"nullif(i % 4, 3), CASE WHEN {hot_ref} THEN 7 ELSE nullif(i * 7919 % 1100, 5) END, "
               "CASE WHEN i % 150 = 0 THEN i % 7 END, "
               "round(i * 31 % 400 / 2.0, 1 + i % 2), 'w' || i * 13 % 300, CASE WHEN i % 11 > 0 THEN i % 90 = 1 END, "
               f"ARRAY['all', 'r' || i % 200] FROM generate_series(1, {rows}) i")

    def narrow(self, x):
        n = self.rng.randint(0, 40)
        return self.pick([f"{x}.id = {n}", f"{x}.near = {n // 8}", f"{x}.ref = {n}", f"{x}.id < {n}", f"{x}.flag",
                          f"{x}.rare IS NOT NULL", f"{x}.s = 'w{n}'", f"{x}.tags @> '{{r{n}}}'", f"{x}.flag IS TRUE",
                          f"{x}.ref IN ({n}, 7, NULL) AND {x}.few = 1", f"{x}.ref = ANY ('{{{n},9,NULL}}')"])

    def either(self, x):
        return "(" + " OR ".join(self.narrow(x) for _ in range(self.rng.randint(2, 3))) + ")"

    def condition(self, x):
        return self.pick(["true"] * 5 + [
            self.narrow(x), self.either(x), f"{x}.few = 1", f"{x}.few <> 2", f"NOT {x}.flag", f"{x}.flag IS NOT FALSE",
            f"{x}.near IS NOT NULL", f"{x}.s LIKE '%1%'", f"{x}.tags @> '{{all}}'", f"{x}.near > 20",
            f"{x}.id + {x}.hits < 8", f"{x}.few + {x}.hits > 5", f"{x}.few NOT IN (0, 1)"])

    def keys(self):
        directions = ["", "", "", " DESC", " DESC", " NULLS FIRST", " DESC NULLS LAST"]
        return [f"t.{self.pick(COLUMNS)}{self.pick(directions)}" for _ in range(self.pick([1, 1, 2, 3]))]

    def limit(self):
        count = self.pick([0, 1, 1, 3, 3, 5, 10, 10, 40, 1100, "(SELECT 4)", "NULL"])
        return f"LIMIT {count} {self.pick(['', '', '', 'OFFSET 2', 'OFFSET 35', 'OFFSET NULL'])}"

    def source(self):
        """FROM and WHERE, and the columns that identify a row."""
        on = self.pick(["u.id = t.ref", "u.id = t.ref", "u.ref = t.id", "u.id = t.id", "u.near = t.ref"])
        own, other = self.condition("t"), self.condition("u")
        misleading = self.pick(["t.id + t.hits < 8", "(t.id + t.hits) % 2990 < 3", "t.id * 2 > t.hits + 5000"])
        own = self.pick([own, own, own, misleading])
        return self.pick([(f"t WHERE {own}", "t.id")] * 3 + [
            (f"t JOIN u ON {on} WHERE {own} AND {other}", "t.id, u.id"),
            (f"t JOIN u ON {on} WHERE {self.either('t')} AND {own} AND {self.narrow('u')}", "t.id, u.id"),
            (f"t LEFT JOIN u ON {on} AND {other} WHERE {own}", "t.id, u.id"),
            (f"t LEFT JOIN u ON {on} AND {other} WHERE {own}", "t.id"),
            (f"t LEFT JOIN u ON {on} AND {other} WHERE {own} AND u.{self.pick(['id', 'few'])} IS NULL", "t.id, u.id"),
            (f"t {self.pick(['', 'LEFT'])} JOIN LATERAL (SELECT id FROM u WHERE u.id IN (t.ref, t.near) AND {other} "
             f"ORDER BY id LIMIT 1) u ON true WHERE {own} AND t.few = 1", "t.id, u.id"),
            (f"t WHERE {own} AND EXISTS (SELECT FROM u WHERE {on} AND {other})", "t.id"),
            (f"t WHERE {own} AND NOT EXISTS (SELECT FROM u WHERE {on} AND {other})", "t.id"),
            (f"t WHERE NOT EXISTS (SELECT FROM u WHERE {on} AND u.few <> t.few)", "t.id")])

    def page(self):
        (source, ids), keys, limit = self.source(), self.keys(), self.limit()
        order, first = ", ".join(keys), keys[0].split()[0]
        page = f"FROM {source} ORDER BY {order}, {ids} {limit}"
        return self.pick([f"SELECT {ids}, t.s {page}"] * 5 + [
            f"SELECT {ids}, (SELECT count(*) FROM u x WHERE x.ref = t.id) {page}",
            f"SELECT DISTINCT ON ({first}) {ids} {page}",
            f"SELECT n, ARRAY(SELECT t.id + n {page}) FROM generate_series(1, 2) n ORDER BY n",
            f"SELECT id FROM (SELECT t.id FROM {source} ORDER BY {order} FETCH FIRST 4 ROWS WITH TIES) s ORDER BY id",
            f"SELECT count(*), min(t.id) FROM {source} GROUP BY {first}, t.few ORDER BY {keys[0]}, 1, 2 {limit}",
            f"SELECT count(*) FROM (SELECT {first} FROM {source} {limit}) s",
            f"SELECT EXISTS (SELECT FROM {source}), (SELECT max(t.near) FROM {source})"])

    def union(self):
        columns = ", ".join(f"t.{column}" for column in dict.fromkeys(COLUMNS))
        other = self.pick([columns, columns.replace("t.near", "t.near::bigint"), columns.replace("t.ref", "-t.ref")])
        return (f"SELECT part, id FROM (SELECT 1 AS part, {columns} FROM {self.source()[0]} "
                f"UNION {self.pick(['ALL'] * 5 + [''])} "
                f"(SELECT 2, {other} FROM u t {self.pick(['', '', 'ORDER BY id LIMIT 30'])})) t "
                f"WHERE {self.pick(['true', 'true', 'few = 1', 'id IN (SELECT ref FROM u)'])} "
                f"ORDER BY {', '.join(self.keys())}, part, id {self.limit()}")

    def window_call(self, keys):
        order = ", ".join(self.pick([keys] * 5 + [keys[:1], self.keys()]))
        over = self.pick(["", "", "PARTITION BY few", f"PARTITION BY {keys[0].split()[0]}"]) + f" ORDER BY {order}"
        frame = self.pick(["2 PRECEDING"] * 3 + ["BETWEEN CURRENT ROW AND 1 FOLLOWING"])
        by_row = self.pick(["row_number()"] * 3 + ["lag(id)", "lag(id, 2)", "lag(id, -1)", "lead(id)", "ntile(9)"])
        by_peers = self.pick(["rank()", "dense_rank()", "sum(id)", "count(*)", "cume_dist()"])
        return self.pick([f"{by_peers} OVER ({over})",
                          f"{by_row} OVER ({over}, id)", f"sum(id) OVER ({over} GROUPS {frame})",
                          f"{self.pick(['sum', 'last_value'])}(id) OVER ({over}, id ROWS {frame})"])

    def window(self):
        keys = self.keys()
        calls = ", ".join(self.window_call(keys) for _ in range(self.pick([1, 1, 2])))
        return f"SELECT id, {calls} FROM t WHERE {self.condition('t')} ORDER BY {', '.join(keys)}, id {self.limit()}"

    def sorted_view(self):
        """The first rows of a sorted subquery. PostgreSQL need not keep its order, so it gets an ORDER BY."""
        key, other, limit = self.keys()[0].removeprefix("t."), self.condition("u"), self.limit()
        limit = limit.replace("LIMIT NULL", "LIMIT 7")  # a join keeps the order only under a LIMIT
        view = f"(SELECT * FROM t WHERE {self.condition('t')} ORDER BY {key}, id DESC) t"
        rest = self.pick([f"WHERE {self.pick(['', 'NOT'])} EXISTS (SELECT FROM u WHERE u.id = t.ref AND {other})",
                          f"WHERE t.ref IN (SELECT id FROM u WHERE {other})",
                          f"{self.pick(['', 'LEFT'])} JOIN u ON u.id = t.ref AND {other}",
                          f"LEFT JOIN LATERAL (SELECT id FROM u WHERE u.id = t.ref AND {other} LIMIT 1) u ON true",
                          ", unnest(t.tags) tag"])
        return f"SELECT t.id FROM {view} {rest} /* ORDER BY t.{key}, t.id DESC */ {limit}"

    def correlated(self):
        """Subqueries that run for each of a few outer rows, and may cache only what does not depend on them."""
        array = self.pick(["ARRAY[o.ref, o.near]", "ARRAY[o.id]", "ARRAY[o.few, 7, NULL]"])
        link = self.pick([f"t.few IN (0, 1) AND t.near = ANY ({array})", f"t.ref = ANY ({array})", "t.ref = o.ref",
                          f"t.ref IN (7, o.id) AND t.near = ANY ({array})", "t.ref + 1 = o.id",
                          "upper(t.s) = upper(o.s)", "t.near = o.id AND t.ref IN (SELECT ref FROM u WHERE few = 1)"])
        rows = f"FROM t {self.pick(['', '', 'JOIN u ON u.id = t.ref'])} WHERE {link} AND {self.condition('t')}"
        value = self.pick([f"(SELECT count(*) {rows})", f"(SELECT {self.pick(['min', 'max'])}(t.id) {rows})",
                           f"(SELECT t.id {rows} ORDER BY t.id DESC LIMIT 1)", f"EXISTS (SELECT {rows})",
                           f"EXISTS (SELECT row_number() OVER (ORDER BY t.id) {rows} LIMIT 1 OFFSET 1)"])
        return f"SELECT o.id, {value} FROM u o WHERE o.id < 25 ORDER BY o.id"

    def join_on_query(self):
        """A few rows joined to a UNION, a GROUP BY or a function."""
        query = self.pick([f"(SELECT ref, count(*) FROM t WHERE {self.condition('t')} GROUP BY ref)",
                           "(SELECT near, sum(few) FROM t GROUP BY near, flag HAVING flag IS NOT FALSE AND near < 90)",
                           f"(SELECT id, few FROM t UNION {self.pick(['', 'ALL'])} SELECT ref, few FROM u)",
                           "unnest(ARRAY[o.ref, o.id, o.near]) WITH ORDINALITY"])
        on = "true" if "unnest" in query else f"q.k = o.{self.pick(['id', 'ref'])}"
        test = self.pick(["true", "true", f"q.k {self.pick(['', 'NOT'])} IN (SELECT id FROM u WHERE few = 1)"])
        join = f"{self.pick(['', 'LEFT'])} JOIN {query} q(k, v) ON {on}"
        return f"SELECT o.id, q.* FROM u o {join} WHERE {test} AND {self.narrow('o')} ORDER BY 1, 2, 3 {self.limit()}"

    def write(self):
        change = self.pick(["near = near + 1", "ref = 7", "flag = true, rare = 1", "id = -t.id", "s = 'w1'"])
        where = f"WHERE {self.either('t')} AND {self.condition('t')}"
        statement = self.pick([f"UPDATE t SET hits = hits + 1, {change} {where}"] * 3 + [
            f"DELETE FROM t {where}", f"UPDATE t SET hits = t.hits + 1 FROM u {where} AND u.near = t.ref"])
        yield f"BEGIN ISOLATION LEVEL {self.pick(['READ COMMITTED', 'REPEATABLE READ', 'SERIALIZABLE'])}"
        yield from [statement] * self.pick([1, 2])
        yield "SELECT count(*), sum(id), sum(hits * id), sum(near), max(hits) FROM t"
        yield "ROLLBACK"

    def tables(self):
        yield from self.table("t", self.rows)
        yield from self.table("u", 1000)
        yield from (f"CREATE INDEX ON {index}" for index in INDEXES if self.rng.random() < 0.8)
        yield f"ANALYZE t, u; SET work_mem = '{self.pick(['64kB', '4MB', '4MB'])}'"

    def step(self):
        """A query, or the statements of a transaction that is rolled back."""
        make = self.pick([self.page] * 6 + [self.union, self.window, self.window, None, self.sorted_view,
                                            self.correlated, self.correlated, self.join_on_query])
        yield from [make()] if make else self.write()

    def steps(self):
        yield from self.tables()
        for _ in range(STEPS):
            yield from self.step()
