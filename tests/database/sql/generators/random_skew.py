"""Adds to random_plans.py what makes a rewrite expensive or wrong: skew, composite keys, missing indexes, few and
many outer rows, stored functions, ordered aggregates, expressions that fail for some rows, reg* types, ROLLUP and
a tight memory budget."""
from generators.random_plans import INDEXES, Generator

ROWS = 8000  # scans of over 5,000 rows are pushed down
TENANTS = 40
FUNCTIONS = [
    "doubled(n int) RETURNS int IMMUTABLE LANGUAGE sql RETURN n * 2",
    "looked_up(n int) RETURNS int STABLE LANGUAGE sql AS 'SELECT near FROM u WHERE id = n'",
    "counted(n int) RETURNS int LANGUAGE plpgsql AS "
    "'BEGIN RETURN (SELECT count(*) FROM u WHERE id BETWEEN n AND n + 3); END'",
    "definer(n int) RETURNS int STABLE SECURITY DEFINER LANGUAGE plpgsql AS 'BEGIN RETURN n % 7; END'",
    "nested(n int) RETURNS int STABLE SECURITY DEFINER LANGUAGE plpgsql AS 'BEGIN RETURN definer(n) + 1; END'"]


class Skewed(Generator):
    def tables(self):
        yield from self.table("t", ROWS, hot_ref=self.pick(["i % 4 = 0", "i > 7000"]))
        yield from self.table("u", 1000)
        yield from (f"CREATE INDEX ON {index}" for index in INDEXES if self.rng.random() < 0.6)
        # `input` is a valid number and a valid tsquery unless few = 0. The first tenant is the largest.
        yield ("CREATE TABLE v (tenant int, id int, ref int, near int, few int, input text, source regclass, "
               "kind regtype, PRIMARY KEY (tenant, id))")
        yield (f"INSERT INTO v SELECT greatest(i / {ROWS // TENANTS}, 4), i, i * 31 % 900, i / 8, i % 7, "
               "CASE WHEN i % 7 = 0 THEN 'not valid' ELSE (i % 50)::text END, "
               "CASE WHEN i % 3 = 0 THEN 't'::regclass ELSE 'u'::regclass END, "
               f"CASE WHEN i % 5 = 0 THEN 'int'::regtype ELSE 'text'::regtype END FROM generate_series(1, {ROWS}) i")
        yield f"CREATE INDEX ON v ({self.pick(['ref', 'ref, near', 'ref, few'])})"
        yield "CREATE TABLE wide (id int PRIMARY KEY, ref int, body text)"
        yield "INSERT INTO wide SELECT i, i % 4 / 3 * i, repeat('x', 700) || i FROM generate_series(1, 6000) i"
        yield from (f"CREATE FUNCTION {function}" for function in FUNCTIONS)
        yield "ANALYZE t, u, v, wide"

    def large(self):
        return self.pick(["t", "v"])

    def outer_rows(self):
        """A condition that keeps 1 to 200 rows of o. The planner cannot estimate some of them."""
        count = self.pick([1, 5, 40, 200])
        return self.pick([f"o.id <= {count}", f"o.id BETWEEN {1001 - count} AND 1000", f"(o.id - 1) / {count} = 0"])

    def any_rows(self):
        """Also conditions that keep most of o, although they look selective."""
        return self.pick([self.outer_rows(), self.outer_rows(), "sign(o.id) = 1", "o.id % 2 = 0", "o.few = 1"])

    def ordered_aggregate(self):
        key = self.pick(["ref", "ref", "near"])
        order = self.pick(["id DESC", "id DESC", "id", "near DESC, id"])
        table = self.pick(["t", "t", "u", "v"])
        if table == "v":
            order = self.pick([order, "tenant DESC, id DESC"])
        call = self.pick(["array_agg(id{})", "string_agg(id::text, ','{})", "jsonb_agg(id{})"])
        # PostgreSQL need not keep a subquery's order, so it gets the ORDER BY in the comment.
        call = call.format(self.pick([f" /* ORDER BY {order} */"] * 3 + [" ORDER BY few, id"]))
        groups = f"SELECT {key} AS k, {call} AS ids FROM (SELECT * FROM {table} ORDER BY {order}) x GROUP BY {key}"
        return self.pick([
            f"{groups} ORDER BY 1 {self.pick(['', 'DESC'])} LIMIT {self.pick([2, 30])}",
            f"SELECT * FROM ({groups}) g WHERE k IN (3, 8) ORDER BY 1",
            f"SELECT o.id, ids FROM u o {self.join()} ({groups}) g ON k = o.id WHERE {self.outer_rows()} ORDER BY 1"])

    def join(self):
        return self.pick(["JOIN", "LEFT JOIN"])

    def join_on_groups(self):
        table, key = self.pick([("v", "tenant"), ("v", "ref"), ("v", "ref"), ("t", "ref"), ("t", "near")])
        groups = self.pick([f"SELECT {key}, sum(id) FROM {table} GROUP BY 1"] * 3 + [
            f"SELECT DISTINCT {key}, 1 FROM {table}", f"SELECT {key}, 1 FROM {table} UNION SELECT id, few FROM u"])
        return (f"SELECT count(*), sum(n) FROM {self.pick(['t', 'u', 'v'])} o {self.join()} ({groups}) g(k, n) "
                f"ON k = o.{self.pick(['ref', 'ref', 'near'])} WHERE {self.any_rows()}")

    def join_on_sorted_view(self):
        """Each row of the view has many partners."""
        order = self.pick(["x.id", "x.id DESC", "x.near, x.id"])
        on = self.pick(["u.near = x.near", "u.id % 50 = x.few", "u.ref = x.ref", "u.id % 100 = x.id % 100"])
        return (f"SELECT x.id FROM (SELECT * FROM {self.large()} x ORDER BY {order}) x {self.join()} u ON {on} "
                f"/* ORDER BY {order} */ LIMIT {self.pick([1, 10, 200])}")

    def subquery_for_each_row(self):
        table, key = self.pick([("t", "ref"), ("t", "near"), ("t", "price"), ("t", "ref / 4"),
                                ("v", "ref"), ("v", "near")])
        rows = f"FROM {table} x WHERE x.{key} = o.id"
        column = f"x.{self.pick(['id', 'id', 'near'])}"
        value = self.pick([f"SELECT min({column}) {rows}", f"SELECT max({column}) {rows}", f"SELECT count(*) {rows}",
                           f"SELECT {column} {rows} ORDER BY 1 DESC LIMIT 1"])
        rest = f"WHERE {self.outer_rows()} ORDER BY 1 {self.pick(['', 'DESC'])} {self.pick(['', 'LIMIT 30'])}"
        return self.pick([f"SELECT o.id, ({value}) FROM u o {rest}",
                          f"SELECT o.id, q.* FROM u o LEFT JOIN LATERAL ({value}) q ON true {rest}"])

    def tenants(self):
        some = ", ".join(str(n) for n in sorted(self.rng.sample(range(TENANTS), self.pick([2, 12, 32, 36]))))
        return self.pick(["true", "true", "tenant = 4", "tenant > 8",
                          f"tenant IN ({some})", f"tenant = ANY ('{{{some}}}')"])

    def tenant_report(self):
        key = f"u.id{self.pick(['', '', '::bigint', '::smallint', '::numeric'])}"
        where = f"WHERE {self.tenants()} AND {self.pick(['true', 'true', 'v.few = 3', 'v.id % 40 = 1'])}"
        negation, small = self.pick(["", "NOT"]), self.pick(["u.id < 20", "u.few = 1"])
        return self.pick([
            f"SELECT max(u.s), sum(v.id) FROM v {self.join()} u ON {key} = v.ref {where}",
            f"SELECT sum(length(body)) FROM v {self.join()} wide u ON {key} = v.ref AND u.id < 90 {where}",
            f"SELECT u.few, count(u.price) FROM v {self.join()} u ON {key} = v.near {where} GROUP BY 1 ORDER BY 1",
            f"SELECT count(*) FROM v {where} AND v.near {negation} IN (SELECT {key} FROM u WHERE {small})",
            f"SELECT count(*) FROM v {where} AND {negation} EXISTS (SELECT FROM u WHERE {key} = v.ref AND {small})"])

    def guarded_subquery(self):
        """An expensive subquery that no row, a few rows or all rows need."""
        guard = self.pick(["x.id + 1 > 0", "x.id + 1 > 0", "x.id % 3000 > 0", "x.id + 1 < 0"])
        rows = "FROM u a JOIN u b ON a.id % 20 = b.id % 20"
        test = self.pick([f"x.near < (SELECT max(a.near + b.few) {rows})", f"x.ref IN (SELECT a.id + b.few {rows})"])
        test = self.pick([f"({guard} OR {test})", f"CASE WHEN {guard} THEN true ELSE {test} END"])
        scan = self.pick(["t x WHERE true", "t x WHERE x.id BETWEEN 1 AND 7000", "v x WHERE tenant > 5"])
        return f"SELECT x.id FROM {scan} AND x.id % 500 = 0 AND {test} ORDER BY 1"

    def partial_expression(self):
        """It fails where few = 0, and an earlier condition excludes those rows."""
        test = self.pick(["x.input::int = o.id", "x.input::tsquery = o.id::text::tsquery", "60 / x.few = o.id",
                          "x.input::jsonb = to_jsonb(o.id)", "ln(x.few)::int = o.id"])
        guarded = self.pick([f"x.few = o.few AND {test}"] * 2 + [f"CASE WHEN x.few = o.few THEN {test} END"])
        value = self.pick(["count(*)", "sum(x.id)"])
        return (f"SELECT o.id, (SELECT {value} FROM v x WHERE x.tenant = 9 AND {guarded}) FROM u o "
                f"WHERE o.few > 0 AND {self.outer_rows()} ORDER BY 1")

    def rollup(self):
        sets = self.pick(["few, ROLLUP (tenant)", "ROLLUP (few, tenant)", "CUBE (few, tenant)",
                          "GROUPING SETS ((few), (few, tenant))"])
        having = self.pick(["true", "few = 2", "tenant IS NULL"] + ["sum(few) > 0 AND 60 / few > 15"] * 2)
        return (f"SELECT few, tenant, sum(id) FROM v WHERE {self.tenants()} GROUP BY {sets} HAVING {having} "
                f"ORDER BY 1, 2 {self.limit()}")

    def object_name(self):
        """Printing a reg* value needs the catalog."""
        form = self.pick(["{}::text", "{}::varchar", "format('%s', {})", "concat({}, '')", "({} || ''::text)",
                          "to_jsonb({})::text"])
        name = form.format(self.pick(["source", "kind"]))
        rows = f"FROM v WHERE {self.tenants()}"
        return self.pick([f"SELECT {name}, count(*) {rows} GROUP BY 1 ORDER BY 1", f"SELECT max({name}) {rows}",
                          f"SELECT count(*) {rows} AND few = 1 AND {name} ~ '[ux]'",
                          f"SELECT id {rows} ORDER BY {name}, id LIMIT 3"])

    def function_call(self):
        name = self.pick(FUNCTIONS).partition("(")[0]
        rows = f"FROM u o WHERE {self.outer_rows()}"
        return self.pick([f"SELECT sum({name}(o.id)) {rows}", f"SELECT count(*) {rows} AND {name}(o.ref) > 2",
                          f"SELECT o.id, {name}(o.id) {rows} ORDER BY 1 LIMIT 3",
                          f"SELECT count(*) {rows} AND o.near = {name}(5)"])

    def join_on_wide_rows(self):
        """Most of the wide rows share a key, so they cannot be partitioned."""
        keys = self.pick(["unnest(ARRAY[o.id, o.ref])", "generate_series(o.id, o.id + 2)", "(VALUES (o.id), (5))"])
        rows = f"FROM {keys} q(k) {self.join()} wide ON wide.ref = k"
        return f"SELECT o.id, (SELECT sum(length(body)) {rows}) FROM u o WHERE o.id <= {self.pick([1, 3])} ORDER BY 1"

    def step(self):
        if self.rng.random() < 0.15:
            yield from super().step()
            return
        make = self.pick([self.ordered_aggregate, self.join_on_groups, self.subquery_for_each_row] * 2 +
                         [self.tenant_report] * 3 +
                         [self.join_on_sorted_view, self.guarded_subquery, self.partial_expression, self.rollup,
                          self.object_name, self.function_call, self.join_on_wide_rows])
        if self.rng.random() < (0.7 if make == self.join_on_wide_rows else 0.1):
            yield from ["BEGIN", "SET LOCAL statement_memory = '3MB'", make(), "ROLLBACK"]
        else:
            yield make()
