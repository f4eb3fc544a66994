"""Statements that order text in every way, on words whose order depends on the collation. Each has one right answer."""
import random

PIECES = ["a", "A", "b", "B", "z", "Z", "ä", "Å", "é", "ö", "ß", "ss", " ", "-", "1", "2", "+"]
COLLATIONS = ['"C"', '"default"', '"sv-x-icu"', '"de-DE-x-icu"', '"und-x-icu"']
ROWS = 3000


class Generator:
    def __init__(self, seed):
        self.rng = random.Random(seed)
        self.words = ["".join(self.rng.choices(PIECES, k=self.rng.randint(1, 3))) for _ in range(60)]

    def pick(self, *choices):
        return self.rng.choice(choices)

    def word(self):
        return f"'{self.rng.choice(self.words)}'"

    def tables(self):
        def drawn(step):
            return f"w[1 + i * {step} % 61]"  # the last is NULL

        words = f"(SELECT ARRAY[{', '.join(map(repr, self.words))}] w) words"
        yield ('CREATE TABLE t (id int PRIMARY KEY, team int, s text, v varchar(9), c text COLLATE "C", '
               'sv text COLLATE "sv-x-icu", padded char(7), n name, list text[], doc jsonb)')
        yield (f"INSERT INTO t SELECT i, i % 7, {drawn(1)} || {drawn('i')}, {drawn(5)}, {drawn(7)}, {drawn(11)}, "
               f"{drawn(13)}, {drawn(17)}, ARRAY[{drawn('i')}, {drawn(19)}], "
               f"jsonb_build_object({self.word()}, "
               f"CASE WHEN i % 5 = 0 THEN to_jsonb(i % 3) ELSE to_jsonb({drawn(3)}) END, "
               f"coalesce({drawn('i')}, 'k'), ARRAY[{drawn(23)}]) FROM generate_series(1, {ROWS}) i, {words}")
        yield "CREATE TABLE u (s text PRIMARY KEY, team int)"
        yield f"INSERT INTO u SELECT DISTINCT x, length(x) FROM {words}, unnest(w) x"
        for columns in self.rng.sample(["s", "team, s DESC", "v, s", "c", "sv", "padded", "list", "doc", "lower(s)",
                                        's COLLATE "de-DE-x-icu"'], 6):
            yield f"CREATE INDEX ON t ({columns})"
        yield "ANALYZE"

    def text(self, depth=2):
        if depth == 0 or self.rng.random() < 0.55:
            return "t." + self.pick("s", "s", "s", "v", "v", "c", "sv", "n")
        one, other = self.text(depth - 1), self.pick(self.word(), self.text(depth - 1))
        return self.pick(f"({one} COLLATE {self.pick(*COLLATIONS)})", f"({one} COLLATE {self.pick(*COLLATIONS)})",
                         f"({one} || {other})", f"{self.pick('lower', 'upper', 'initcap')}({one})", f"{one}::text",
                         f"{self.pick('least', 'greatest', 'coalesce')}({one}::text, {other}::text)", "t.list[1]",
                         f"CASE WHEN t.team < 3 THEN {one}::text ELSE {other}::text END", "(t.doc ->> 0)",
                         "(SELECT max(u.s) FROM u WHERE u.team = t.team)")

    def key(self):
        return self.pick(*[self.text()] * 6, "t.padded", "t.list", "t.doc", f"ARRAY[{self.text(1)}::text]")

    def direction(self):
        return self.pick("", "", " DESC", " NULLS FIRST")

    def test(self):
        op, text = self.pick("<", "<=", ">", ">="), self.text()
        return self.pick(
            f"{text} {op} {self.word()}", f"{text} {op} {self.text()}", f"t.padded {op} {self.word()}",
            f"{text} BETWEEN {self.pick('', 'SYMMETRIC')} {self.word()} AND {self.word()}",
            f"(t.team, {text}) {op} (3, {self.word()})", f"({text}, t.id) {op} ({self.word()}, 1500)",
            f"t.list {op} ARRAY[{self.word()}, {self.word()}]", f"t.doc {op} (SELECT doc FROM t WHERE id = 8)",
            f"{text} {op} {self.pick('ANY', 'ALL')} (ARRAY[{self.word()}, {self.word()}])",
            f"{text} {op} {self.pick('ANY', 'ALL')} (SELECT s FROM u WHERE team = 1)",
            f"{text}::text ~{op}~ {self.word()}", f"{text} LIKE {self.word()} || '%'",
            f"{text} ILIKE {self.word()} || '%'", f"t.team = 2 AND t.s {op} {self.word()}",
            f"width_bucket({text}::text, ARRAY['1', 'b', 'Z']) = 2", "true")

    def query(self):
        key, text, way = self.key(), self.text(), self.direction()
        rows = f"FROM t WHERE {self.test()}"
        few = f"{rows} AND t.id % 40 = 0"
        limit = self.pick("LIMIT 5", "LIMIT 20 OFFSET 30", "LIMIT 400")
        extreme = f"{self.pick('min', 'max')}({self.pick(text, text, 't.padded', 't.list')})"
        return self.pick(
            f"SELECT count(*), sum(id) {rows}",
            f"SELECT id {rows} ORDER BY {key}{way}, id {limit}",
            f"SELECT {key} {rows} ORDER BY 1{way} {limit}",
            f"SELECT id, s {rows} ORDER BY team, s COLLATE {self.pick(*COLLATIONS)}{way}, id {limit}",
            f"SELECT {text}::text {rows} ORDER BY 1 USING {self.pick('~<~', '~>~', '>')} {limit}",
            f"SELECT DISTINCT {key} {rows} ORDER BY 1{way} {limit}",
            f"SELECT DISTINCT ON ({key}) {key} {rows}",
            f"SELECT DISTINCT ON (team, {text}) team, {text} {few} ORDER BY team",
            f"SELECT DISTINCT ON (team) id {rows} ORDER BY team, {key}{way}, id",
            f"SELECT {key}, count(*) {rows} GROUP BY 1 ORDER BY 1{way} {limit}",
            f"SELECT s, v, count(*) {few} GROUP BY ROLLUP (s, v) ORDER BY 1{way}, 2, 3",
            f"SELECT {extreme} {rows}",
            f"SELECT team, {extreme} {rows} GROUP BY 1 HAVING max({text}) > {self.word()} ORDER BY 2, 1",
            f"SELECT array_agg(id ORDER BY {key}{way}, id), string_agg(DISTINCT {text}::text, ',') {few}",
            f"SELECT percentile_disc(0.4) WITHIN GROUP (ORDER BY {text}), mode() WITHIN GROUP (ORDER BY {text}) {rows}",
            f"SELECT upper(string_agg(s, '' ORDER BY c, id)), jsonb_agg(DISTINCT {key}) {few}",
            f"SELECT id, rank() OVER (PARTITION BY team ORDER BY {key}{way}), {extreme} OVER (ORDER BY id) {few} "
            "ORDER BY id",
            f"SELECT * FROM (SELECT id, row_number() OVER (ORDER BY {key}{way}, id) r {rows}) q WHERE r < 9 ORDER BY r",
            f"SELECT count(*) FROM (SELECT 1 {rows} ORDER BY {key}{way} FETCH FIRST 7 ROWS WITH TIES) q",
            f"SELECT {text}::text {rows} {self.pick('UNION', 'UNION ALL', 'EXCEPT')} SELECT s FROM u "
            f"ORDER BY 1{way} {limit}",
            f"SELECT x FROM (SELECT {text} x {rows} OFFSET 0) q WHERE x < {self.word()} ORDER BY x{way} {limit}",
            f"SELECT array_agg(x) FROM (SELECT {text} x {few} ORDER BY 1{way}) q",
            f"SELECT t.id, u.s FROM t JOIN u ON u.team = t.team AND u.s < {text} WHERE {self.test()} "
            f"ORDER BY u.s{way}, t.id {limit}",
            f"SELECT u.s, q.* FROM u, LATERAL (SELECT t.s FROM t WHERE t.s > u.s AND t.id < 200 "
            f"ORDER BY 1{way} LIMIT 1) q ORDER BY 1",
            f"SELECT unnest(list) {few} ORDER BY 1{way}",
            f"SELECT id {rows} ORDER BY {key}{way}, id LIMIT 3 FOR UPDATE")
