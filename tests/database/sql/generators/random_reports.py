"""A large table and two small ones, with random reports and writes that can be pushed down to the ranges."""
import random

STEPS = 60
LEVELS = ["READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE"]
# Each has the columns id, n and s. The series of 25,000 is far larger than the planner thinks.
SMALL = ["shops"] * 4 + ["items"] * 4 + [
    "(SELECT * FROM shops WHERE n > 99)", "(SELECT n AS id, count(*) AS n, min(s) AS s FROM items GROUP BY n)",
    "(SELECT shop AS id, max(n) AS n, min(s) AS s FROM sales GROUP BY shop)",
    "(SELECT * FROM (VALUES (1, 2, 'w3'), (1, NULL, ''), (NULL, 4, NULL), (7, 1, 'w1')) v(id, n, s))",
    "(SELECT id, n, s FROM shops UNION ALL SELECT id, n, s FROM items WHERE id < 30)",
    "(SELECT i AS id, i % 5 AS n, 'w' || i AS s FROM generate_series(1, 25000) i)"]


class Generator:
    def __init__(self, seed):
        self.rng = random.Random(f"reports {seed}")
        self.pick = self.rng.choice
        self.rows = 80000 if seed % 10 == 0 else 12000
        self.shards = " WITH (hash_shards = 4)" if seed % 5 == 4 else ""

    def tables(self):
        yield ("CREATE TABLE sales (id int PRIMARY KEY, shop int, item bigint, n int, price numeric, s text, "
               f"day date){self.shards}")
        yield ("INSERT INTO sales SELECT i, nullif(i * 7 % 45, 3), nullif(i * 7919 % 230, 5), nullif(i % 9, 8), "
               "round(i * 31 % 400 / 2.0, 1 + i % 2), 'w' || i * 13 % 50, date '2020-01-01' + i / 500 "
               f"FROM generate_series(1, {self.rows}) i")
        for name, rows in [("shops", 40), ("items", 200)]:
            yield f"CREATE TABLE {name} (id int PRIMARY KEY, n int, s text)"
            yield (f"INSERT INTO {name} SELECT i, nullif(i % 12, {self.pick([4, 99])}), nullif('w' || i % 70, 'w2') "
                   f"FROM generate_series(1, {rows}) i")
        yield "ANALYZE sales, shops, items"

    def boundaries(self):
        return [self.rng.randint(1, self.rows) for _ in range(self.pick([2, 8, 20]))]

    def own_condition(self):
        low = self.rng.randint(0, self.rows // 3)
        return self.pick(["true"] * 5 + [
            f"f.id > {low}", f"f.id BETWEEN {low} AND {low + self.pick([20, 7000])}", f"f.id > {low} AND f.n = 2",
            f"f.id < {self.rows - low} AND f.s LIKE '%1%'", "f.price > 20", "f.n IS NOT NULL", "f.day > '2020-01-04'",
            "f.shop < (SELECT max(n) FROM items)"])

    def link(self, x):
        key = self.pick([f"{x}.id = f.shop"] * 3 + [f"{x}.id = f.item"] * 3 + [
            f"{x}.id = f.item + 1", f"{x}.id = f.shop AND {x}.n = f.n", f"{x}.s = f.s AND {x}.id < 70",
            f"{x}.id = f.price"])
        return key + self.pick([""] * 3 + [f" AND {x}.n < 3", f" AND {x}.n <> f.n", f" AND {x}.s LIKE 'w1%'"])

    def source(self):
        """FROM and WHERE, and the columns to choose from."""
        joins, conditions, columns = "", [self.own_condition()], ["f.shop", "f.n", "f.s", "f.day"]
        for x in "abc"[:self.pick([0, 1, 1, 1, 2, 2, 3])]:
            table, negation = self.pick(SMALL), self.pick(["", "NOT"])
            kind = self.pick(["JOIN"] * 4 + ["LEFT JOIN"] * 3 + ["EXISTS"] * 3 + ["IN", "IN", "band", "RIGHT JOIN"])
            if kind == "EXISTS":
                conditions.append(f"{negation} EXISTS (SELECT FROM {table} {x} WHERE {self.link(x)})")
            elif kind == "IN":
                conditions.append(f"f.shop {negation} IN (SELECT {self.pick(['id', 'n'])} FROM {table} {x})")
            else:
                band = f"JOIN shops {x} ON {x}.id < 4 AND f.item BETWEEN {x}.id * 20 AND {x}.id * 20 + 25"
                joins += " " + (band if kind == "band" else f"{kind} {table} {x} ON {self.link(x)}")
                columns += [f"{x}.n", f"{x}.s"] * 2
                conditions += self.pick([[]] * 4 + [[f"{x}.n IS NULL"], [f"coalesce({x}.n, 0) + f.n = 5"]])
        return f"sales f{joins} WHERE {' AND '.join(conditions)}", columns

    def query(self):
        source, columns = self.source()
        a, b = self.pick(columns), self.pick(columns)
        sums = f"count(*), count({b}), sum(f.price), min({b}), sum(f.id) FILTER (WHERE {a} IS NULL)"
        direction = self.pick(["", "DESC"])
        return self.pick([f"SELECT {sums} FROM {source}", f"SELECT {a}, {sums} FROM {source} GROUP BY 1"] * 3 + [
            f"SELECT {a}, {b}, f.id FROM {source} ORDER BY 1 {direction}, 2, 3 "
            f"LIMIT 7 OFFSET {self.pick([0, 3])}"] * 3 + [
            f"SELECT f.id, {a} FROM {source} ORDER BY 1 {direction}, 2 LIMIT {self.pick([1, 30, 1500])}",
            f"SELECT count(DISTINCT {a}), sum(DISTINCT f.id) FROM {source}",
            f"SELECT f.id, {a} FROM {source} AND f.id % 50 = 1", f"SELECT EXISTS (SELECT FROM {source})",
            f"SELECT o, (SELECT count({a}) FROM {source} AND f.n >= o) FROM generate_series(1, 2) o"])

    def write(self):
        where = f"{self.own_condition()} AND f.item = {self.rng.randint(0, 9)}"
        return self.pick([f"UPDATE sales f SET n = n + 1, item = item + 1 WHERE {where} RETURNING id, s",
                          f"UPDATE sales f SET id = -id WHERE {where}", f"DELETE FROM sales f WHERE {where}",
                          f"DELETE FROM sales f USING shops a WHERE {where} AND {self.link('a')}",
                          "INSERT INTO sales (id, shop, item, n) VALUES (0, 1, 1, 1) ON CONFLICT DO NOTHING",
                          "UPDATE shops SET n = n + 1 WHERE id % 3 = 0", "DELETE FROM items WHERE n = 1"])

    def statements(self, count=STEPS):
        for _ in range(count):
            writes = "".join(f"{self.write()}; " for _ in range(self.pick([0] * 6 + [1, 1, 2])))
            yield f"BEGIN ISOLATION LEVEL {self.pick(LEVELS)}; {writes}{self.query()}"
