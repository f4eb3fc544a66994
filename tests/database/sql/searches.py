#!/usr/bin/env tests/support/python
"""Random searches between random writes: the same rows with inverted indexes, without them, and on PostgreSQL.

Every step runs on the table `indexed` and on its twin `plain`, which has no such index. PostgreSQL has only the twin,
because its own indexes are not the standard."""
import json
import random

from answers import ask, contrast
from cairntest import pgwire
from seeded import EMPTY, main

LONG = "x" * 140  # terms are cut after 128 bytes
WORDS = ["flint", "flinty", "slate", "slab", "stone", "grey", "a", "fl", "marl", LONG + "a", LONG + "b", LONG[:128]]
NUMBERS = ["1", "1.0", "1.50", "1.5", "10", "0", "0.0", "-2", "100"]
COLUMNS = "id int PRIMARY KEY, n int, s text, words tsvector, doc jsonb, tags text[], nums numeric[]"
INDEXES = ["(words)", "(doc)", "(doc jsonb_path_ops)", "(tags)", "(nums)", "(s gin_trgm_ops)", "(n, words)", "(s, n)",
           "(n, doc jsonb_path_ops)", "((doc -> 'a'))", "(to_tsvector('simple', s))", "(tags) WHERE n < 5",
           "(lower(s) gin_trgm_ops, tags)"]
STEPS = 120


class Generator:
    def __init__(self, seed):
        self.rng = random.Random(f"searches {seed}")
        self.pick = self.rng.choice
        self.last_id = 0

    def some(self, make, most):
        return [make() for _ in range(self.rng.randint(0, most))]

    def word(self):
        return self.pick(WORDS)

    def text(self):
        return self.pick([" ", " ", ", "]).join(self.some(lambda: self.pick([str, str.title])(self.word()), 3))

    def vector(self):
        return " ".join(self.some(lambda: f"{self.word()}:{self.rng.randint(1, 4)}{self.pick('ADD')}", 5))

    def tsquery(self, depth=2):
        if depth == 0 or self.rng.random() < 0.3:
            return self.word()[:self.pick([2, 129, 200, 200])] + self.pick(["", "", "", ":*", ":A"])
        if self.rng.random() < 0.15:
            return f"!({self.tsquery(depth - 1)})"
        return f"({self.tsquery(depth - 1)} {self.pick(['&', '&', '|', '|', '<->'])} {self.tsquery(depth - 1)})"

    def json(self, depth=2, most=3):
        kind = self.pick(["scalar", "array", "object", "object"]) if depth else "scalar"
        if kind == "array":
            return "[" + ", ".join(self.some(lambda: self.json(depth - 1, most), most)) + "]"
        if kind == "object":
            return "{" + ", ".join(self.some(lambda: f'"{self.key()}": {self.json(depth - 1, most)}', most)) + "}"
        return self.pick([self.pick(NUMBERS), json.dumps(self.key()), "true", "null", '"1"'])

    def key(self):
        return self.pick(["a", "a", "b", "", LONG + "a", LONG + "b"])

    def array(self, make, most=3):
        return "{" + ",".join(self.some(lambda: "NULL" if self.rng.random() < 0.08 else f'"{make()}"', most)) + "}"

    def number(self):
        return self.pick(NUMBERS)

    def value(self, column):
        if self.rng.random() < 0.07:
            return "NULL"
        makers = {"n": lambda: self.rng.randint(0, 9), "s": self.text, "words": self.vector, "doc": self.json,
                  "tags": lambda: self.array(self.word), "nums": lambda: self.array(self.number)}
        return f"'{makers[column]()}'"

    def row(self, key=None):
        self.last_id += key is None
        return f"({key or self.last_id}, {', '.join(map(self.value, ['n', 's', 'words', 'doc', 'tags', 'nums']))})"

    def pattern(self):
        text = self.text()
        start = self.rng.randint(0, min(3, len(text)))
        part = "".join("_" if self.rng.random() < 0.05 else letter for letter in text[start:start + self.pick([4, 9])])
        return self.pick(["%{}%", "%{}%", "{}%", "%{}", "{}"]).format(part)

    def test(self):
        """A condition with a place for its operand, and the operand."""
        arrays, comparison = self.pick(["@>", "<@", "&&", "="]), self.pick(["=", "=", "<", "<=", ">", ">="])
        return self.pick([
            ("words @@ {}::tsquery", self.tsquery()), ("{}::tsquery @@ words", self.tsquery()),
            ("to_tsvector('simple', s) @@ {}::tsquery", self.tsquery(1)),
            ("doc @> {}", self.json(2, 1)), ("{} <@ doc", self.json(1, 2)), ("doc -> 'a' @> {}", self.json(1, 1)),
            ("doc ? {}", self.key()), (f"doc ?{self.pick('|&')} {{}}", self.array(self.key, 2)),
            (f"tags {arrays} {{}}", self.array(self.word)), (f"{{}} {arrays} nums", self.array(self.number)),
            (f"s {self.pick(['LIKE', 'ILIKE'])} {{}}", self.pattern()), ("lower(s) LIKE {}", self.pattern()),
            ("s % {}", self.text()), (f"s {comparison} {{}}", self.text()),
            (f"n {comparison} {{}}", str(self.rng.randint(0, 9))), (f"{{}} {comparison} n", "4"), ("n < 5", None)])

    def condition(self, parameters):
        """Appends to `parameters`, unless that is None."""
        parts = []
        for template, operand in [self.test() for _ in range(self.pick([1, 1, 2, 3]))]:
            if parameters is not None and operand is not None:
                parameters.append(operand if self.rng.random() < 0.97 else None)
            parts.append(template.format(f"'{operand}'" if parameters is None else f"${len(parameters)}"))
        return self.pick([" AND "] * 4 + [" OR "]).join(parts)

    def write(self):
        column = self.pick(["n", "s", "words", "doc", "tags", "nums"])
        return self.pick([
            f"INSERT INTO @table VALUES {self.row()}, {self.row()}",
            f"INSERT INTO @table VALUES {self.row(self.rng.randint(1, self.last_id))} "
            f"ON CONFLICT (id) DO UPDATE SET {column} = excluded.{column}",
            f"UPDATE @table SET {column} = {self.value(column)} WHERE id % 5 = 1 AND ({self.condition(None)})",
            f"UPDATE @table SET {column} = {self.value(column)} WHERE id % 9 = {self.rng.randint(0, 8)}",
            f"DELETE FROM @table WHERE id % 7 = {self.rng.randint(0, 6)} AND ({self.condition(None)})"])

    def search(self):
        parameters = self.pick([None, []])
        condition = self.condition(parameters)
        outer = f"unnest('{self.array(self.word)}'::text[]) q"
        joined = self.pick(["tags @> ARRAY[q]", "words @@ q::tsquery", "doc ? q", "s = q", "s ILIKE q || '%'"])
        joined += self.pick(["", f" AND ({condition})"])
        statement = self.pick([f"SELECT id FROM @table WHERE {condition}"] * 14 + [
            f"SELECT id FROM @table WHERE {condition} ORDER BY id DESC LIMIT 3",
            f"SELECT id FROM @table WHERE {condition} FOR UPDATE",
            f"SELECT count(*), min(id) FROM @table WHERE {condition}",
            f"SELECT a.id FROM plain a JOIN (SELECT id FROM @table WHERE {condition}) b ON a.n = b.id",
            f"SELECT q, id FROM {outer}, @table WHERE {joined}",
            f"SELECT q, id FROM {outer} LEFT JOIN @table ON {joined} WHERE true",
            f"SELECT q FROM {outer} WHERE {self.pick(['', 'NOT '])}EXISTS (SELECT FROM @table WHERE {joined})",
            f"SELECT q, (SELECT sum(id) FROM @table WHERE {joined}) FROM {outer}"])
        return statement, parameters if "$1" in statement else []

    def steps(self):
        """(statement, parameters). One that names the table `indexed` is only for that."""
        indexes = [f"CREATE INDEX ON indexed USING gin {index}" for index in INDEXES if self.rng.random() < 0.7]
        early = self.rng.randint(0, len(indexes))
        self.rng.shuffle(indexes)
        yield from ((text, []) for text in [
            f"CREATE TABLE @table ({COLUMNS})", *indexes[:early],
            f"INSERT INTO @table VALUES {', '.join(self.row() for _ in range(self.pick([30, 300])))}",
            f"SET pg_trgm.similarity_threshold = {self.pick([0, 0.3, 0.3, 0.5, 1])}",
            self.pick(["BEGIN", "SELECT 1"]), *indexes[early:], self.pick(["COMMIT", "SELECT 1"])])
        for _ in range(STEPS):
            yield (self.write(), []) if self.rng.random() < 0.2 else self.search()
        yield "COMMIT", []


def run(connection, table, statement, parameters):
    return ask(connection, statement.replace("@table", table), *parameters)


class Searches:
    def __init__(self, ports, postgres, counts):
        self.ports, self.postgres, self.counts = ports, postgres, counts

    def play(self, seed):
        """Yields each step that PostgreSQL is to take too, with the answers for both tables."""
        with pgwire.Connection(self.ports[seed % len(self.ports)], timeout_s=120) as cairn:
            cairn.run(EMPTY)
            for step in Generator(seed).steps():
                statement = step[0]
                indexed = run(cairn, "indexed", *step)
                if " indexed " in statement:
                    assert not isinstance(indexed, str), f"{statement}: {indexed.message}"
                    continue
                if "WHERE" in statement:
                    plan = run(cairn, "indexed", "EXPLAIN " + statement, step[1])
                    self.counts["searches"] += 1
                    self.counts["by an index"] += "Inverted Index Scan" in str(plan)
                    self.counts["with rows"] += bool(indexed[0][-1])
                yield step, indexed, run(cairn, "plain", *step) if "@table" in statement else indexed

    def answers(self, seed):
        answers = [(indexed, plain) for _, indexed, plain in self.play(seed)]
        assert self.counts["by an index"] > self.counts["searches"] / 3, f"the indexes are hardly used: {self.counts}"
        return answers

    def difference(self, seed):
        with pgwire.Connection(self.postgres, timeout_s=120) as postgres:
            postgres.run(EMPTY + "; CREATE EXTENSION pg_trgm")
            for step, indexed, plain in self.play(seed):
                theirs = run(postgres, "plain", *step)
                for name, ours in ("without", plain), ("with", indexed):
                    if ours != theirs:
                        return f"  {step}, {name} the indexes\n{contrast(ours, theirs)}"
        return None


main(Searches, sample=range(1, 5))
