#!/usr/bin/env tests/support/python
"""Random queries, asked of Cairn and of PostgreSQL. The first that they answer differently is cut down.

The queries come from random_sql.py; some follow a write, in a transaction that is then rolled back. Rows are compared
in any order. Ten consecutive seeds share one of nine settings: without indexes, with them, and while one is being built;
each on one range, on tables that are cut between all rows, and on tables with hash shards. Cairn answers each query
twice, the second time with some of the planner's switches off. Then the literals become parameters, and both servers
execute the prepared query with the same and with other values, Cairn with custom and with generic plans."""
import itertools
import random
import re
import select

from answers import Answer, ask, contrast, describe
from cairntest import pgwire
from cairntest.processes import CAIRN, run_program
from generators.random_parameters import CACHE_MODES, Execution, Parameterized
from generators.random_sql import INDEXES, LETTERS, TABLES, contents, statements, tables
from generators.random_switches import some_switches, switched_off, turning_off
from seeded import main

QUERIES_A_SEED = 100
SETTINGS = list(itertools.product(("1 range", "cut", "hash shards"), ("without", "with", "building")))
BOUNDARIES = set(") , ; SELECT FROM JOIN LEFT RIGHT FULL ON WHERE AND OR GROUP HAVING UNION INTERSECT EXCEPT RETURNING"
                 .split())  # where a stretch of a query may end
TOO_SLOW = "57014"  # some random queries are, for both


def try_out(connection, query):
    """The answer. A write is rolled back."""
    answer = ask(connection, query)
    if query.startswith("BEGIN"):
        connection.query("ROLLBACK")
    return answer


def bound(execution):
    """The messages of the extended protocol that do the same as an EXECUTE."""
    values = [None if value == "NULL" else value.strip("'") for value in execution.values]
    return (pgwire.bind("", execution.template.name, values) + pgwire.message(b"D", b"P\0") +
            pgwire.message(b"E", bytes(5)) + pgwire.message(b"S"))


def try_bound(connection, step):
    """As try_out, but the values are sent in Bind messages."""
    whole = Answer()
    for statement in step:
        answer = ask(connection, bound(statement) if isinstance(statement, Execution) else statement)
        whole = answer if answer.sqlstate else Answer(whole + answer)
        if whole.sqlstate:
            break
    if step[0] == "BEGIN":
        connection.query("ROLLBACK")
    return whole


def smaller_ones(query):
    """The query without a stretch of its words, or with something simple instead; long stretches first.
    An ORDER BY with its LIMIT is one word: without a part of it, several answers would be right."""
    words = re.findall(r"ORDER BY \d[^()]*|[\w.]+|'[^']*'|[<>=:]+|\S", query)
    stretches = []
    for start in range(len(words)):
        depth = 0
        for end in range(start + 1, len(words) + 1):
            depth += (words[end - 1] == "(") - (words[end - 1] == ")")
            if depth < 0:
                break
            if depth == 0 and (end == len(words) or words[end] in BOUNDARIES):
                stretches.append((start, end))
    for start, end in sorted(stretches, key=lambda stretch: stretch[0] - stretch[1]):
        instead = [[]] + ([["1"], ["true"], words[start + 1:end - 1]] if end - start > 2 else [])
        for others in instead:
            yield " ".join(words[:start] + others + words[end:])


def minimize(postgres, query, is_wrong):
    """Cuts the query down for as long as is_wrong(query, PostgreSQL's answer) stays true."""
    tried = set()
    while True:
        for smaller in smaller_ones(query):
            writes = re.search("INSERT|UPDATE|DELETE", smaller)
            if smaller in tried or (writes and not smaller.startswith("BEGIN ;")):
                continue
            tried.add(smaller)
            expected = try_out(postgres, smaller)
            if isinstance(expected, Answer) and is_wrong(smaller, expected):
                query = smaller
                break
        else:
            return query


def cut(cairn, indexed):
    """A range for each row that there may be, and for every few entries of an index."""
    keys = []
    for name in TABLES:
        table = (int(cairn.query(f"SELECT '{name}'::regclass::oid").value) - 16384) // 256  # sql_table_id
        pairs = [f"{a}/{b}" for a in range(6) for b in range(5)]
        keys += [f"/{table}/1/{row}" for row in (pairs if name == "v" else range(12))]
        for index in range(len(INDEXES[name]) if indexed else 0):
            keys += [f"/{table}/{index + 2}/{entry}" for entry in pairs[::2]]
    for key in keys:
        status, text = run_program([CAIRN, "range", "split", key, f"--port={cairn.port}"])
        assert status == 0, text


class Builder:
    """Builds one index after the other, on a connection of its own; the last three stay."""

    def __init__(self, port):
        self.connection = pgwire.Connection(port)
        self.indexes = itertools.cycle([f"{name} {index}" for name in INDEXES for index in INDEXES[name]])
        self.begun, self.busy = 0, False

    def keep_busy(self):
        if self.busy and not select.select([self.connection.socket], [], [], 0)[0]:
            return
        self.wait()
        self.connection.query(f"DROP INDEX IF EXISTS built{self.begun % 4}")
        statement = f"CREATE INDEX built{self.begun % 4} ON {next(self.indexes)}"
        self.connection.send(pgwire.message(b"Q", statement.encode() + b"\0"))
        self.begun, self.busy = self.begun + 1, True

    def wait(self):
        if self.busy:
            self.busy = False
            self.connection._answers(None)


class Queries:
    def __init__(self, ports, postgres, counts):
        self.counts, self.setting, self.schema = counts, None, []
        self.cairn, self.admin, self.postgres = map(pgwire.Connection, (ports[0], ports[0], postgres))
        self.builder = Builder(ports[0])
        if self.postgres.query("SELECT 'a' < 'B'").value == "t":  # with --locale
            LETTERS.extend(["B", "ä"])
        self.cairn.query("SET statement_timeout = '5s'")
        # PostgreSQL 15 would plan joins for seconds, and with Memoize it gives some LATERAL joins another row's values.
        self.postgres.query("SET statement_timeout = '5s'; SET join_collapse_limit = 1; SET from_collapse_limit = 1; "
                            "SET enable_memoize = off")

    def set_up(self, seed, rng):
        """Creates the tables if the setting has changed, and fills them. Returns the statements that do so."""
        layout, indexes = setting = SETTINGS[seed // 10 % len(SETTINGS)]
        self.builder.wait()
        if setting != self.setting:
            self.setting = setting
            self.schema = list(tables(indexes == "with", " WITH (hash_shards = 5)" if layout == "hash shards" else ""))
            self.admin.query(";".join(self.schema))
            self.postgres.query(";".join(tables(False)))
            if layout == "cut":
                cut(self.admin, indexes == "with")
        rows = list(contents(rng))
        self.postgres.query(";".join(rows))
        rows += ["ANALYZE"] * (seed % 10 > 5)  # a planner that knows how small the tables are chooses other plans
        for statement in rows:
            self.admin.query(statement)
        return [statement for statement in self.schema + rows if not statement.startswith(("DROP", "DELETE"))]

    def note_timeout(self, query):
        self.counts["too slow"] += 1
        if self.counts["too slow"] > 10 + self.counts["equal"] / 100:
            return f"{query};\nToo many queries time out."
        return None

    def compare(self, query, expected, made):
        try:
            found = try_out(self.cairn, query)
        except pgwire.Lost:
            print(f"{made[-1]}\n{query};")
            raise
        self.counts["equal"] += found == expected
        if found == TOO_SLOW:
            return self.note_timeout(query)
        if found != expected:
            small = minimize(self.postgres, query,
                             lambda smaller, right: try_out(self.cairn, smaller) not in (right, TOO_SLOW))
            return (f"{query};\n{', indexes: '.join(self.setting)}; cut down:\n" + ";\n".join([*made, small]) +
                    f";\n{contrast(try_out(self.cairn, small), try_out(self.postgres, small))}")
        return None

    def compare_executions(self, step, rng, made):
        """The first execution has the original values."""
        for number, mode in enumerate(rng.sample(CACHE_MODES, len(CACHE_MODES))):
            statements = step.execute(rng if number else None)
            query, setting = "; ".join(statements), f"SET plan_cache_mode = {mode}"
            expected = try_out(self.postgres, query)
            if expected.sqlstate:
                continue
            self.cairn.query(setting)
            binds = rng.random() < 0.5
            found = try_bound(self.cairn, statements) if binds else try_out(self.cairn, query)
            self.counts["equal with parameters"] += found == expected
            if found == TOO_SLOW:
                return self.note_timeout(query)
            if found != expected:
                script = ";\n".join([*made, *step.prepare(), setting, query])
                return f"{script};\n{'with Bind: ' if binds else ''}{contrast(found, expected)}"
        return None

    def compare_with_parameters(self, query, rng, made):
        step = Parameterized(query.split("; "), rng)
        if not step.templates:
            return None
        preparation = "; ".join(step.prepare())
        try:
            if ask(self.postgres, preparation).sqlstate:
                self.counts["not prepared by PostgreSQL"] += 1
                return None
            if (refusal := ask(self.cairn, preparation)).sqlstate:
                return self.note_timeout(query) if refusal == TOO_SLOW else f"{preparation};\n{describe(refusal)}"
            return self.compare_executions(step, rng, made)
        except pgwire.Lost:
            print(f"{preparation};")
            raise
        finally:
            for connection in self.postgres, self.cairn:
                connection.query("DEALLOCATE ALL")

    def difference(self, seed):
        rng = random.Random(seed)
        made, building = self.set_up(seed, rng), self.setting[1] == "building"
        for number in range(QUERIES_A_SEED):
            query = statements(rng, may_write=not building)  # a new index would end the transaction
            expected = try_out(self.postgres, query)
            if expected.sqlstate:
                self.counts["refused by PostgreSQL"] += 1
                continue
            if building:
                self.builder.keep_busy()
            for off in ([], some_switches(random.Random(rng.random()))):
                with switched_off(self.cairn, off, self.counts):
                    if difference := self.compare(query, expected, [*made, turning_off(off)]):
                        return difference
            if difference := self.compare_with_parameters(query, random.Random(f"{seed} {number}"), made):
                return difference
        return None


main(Queries, sample=(), nodes=3, ctype="C.UTF-8")
