"""Makes new statements from valid ones, and sends them in the ways that clients do."""
from __future__ import annotations

import random
import re
import struct

from cairntest.pgwire import message
from script_reader import TOKEN, encode

NUMBERS = """
    0 1 -1 2 3 0.5 -0.0 1e-320 1e308 1e1000 63 64 255 1024 1025 32767 32768 65536 2147483647 -2147483648 2147483648
    9223372036854775807 -9223372036854775808 9223372036854775808 NULL""".split()
STRINGS = [
    "''", "' '", "'NaN'", "'infinity'", "'-infinity'", "'{}'", "'{NULL}'", "'{{1,2},{3,4}}'", "'[0:1]={1,2}'", "'[]'",
    "'null'", "'%'", "'\\'", "'é漢😀'", "'4714-11-24 BC'", "'294276-12-31 23:59:59'", "'5874897-12-31'", "'24:00'",
    "'178956970 years'", "'-2147483648 days'", "'2562047788 hours'", "repeat('ab', 3000)", "NULL"]
TYPES = """
    int2 int4 int8 float4 float8 numeric numeric(3,1) text varchar(2) char(3) name bool bytea date time timestamp
    timestamptz interval uuid json jsonb inet cidr oid regclass regtype "char" tsvector tsquery
    bit(3) varbit jsonpath int[] text[] numeric[]""".split()
ALIKE = [words.split() for words in (
    "= <> < <= > >=", "+ - * / % ^ || & << -> ->> @> ~ @@", "and or", "union intersect except", "left right full inner",
    "any all",
    "asc desc", "first last", "rows range groups", "preceding following", "true false null", "like ilike",
    "cascade restrict",
    "count sum min max avg array_agg json_agg bool_and stddev", "rank dense_rank row_number cume_dist",
    "lag lead first_value nth_value ntile", "coalesce nullif greatest least", "int bigint " + " ".join(TYPES))]
# @ is the operand that is replaced, and # another one.
WRAPPERS = [
    "(SELECT @)", "(SELECT @ FROM (VALUES (1), (2)) v LIMIT 1)", "(SELECT min(@))", "max(@)", "count(DISTINCT @)",
    "(SELECT min(@) FILTER (WHERE # IS NULL))", "(SELECT count(*) FILTER (WHERE count(@) > 0))",
    "array_agg(@ ORDER BY #)", "min(@) OVER ()", "lag(@) OVER (PARTITION BY # ORDER BY @)",
    "count(*) OVER (ORDER BY @ RANGE # PRECEDING)", "coalesce(@, #)", "nullif(@, #)",
    "CASE WHEN # IS NULL THEN # ELSE @ END", "CASE @ WHEN # THEN @ END", "ARRAY[@, #]", "(ARRAY[@])[1]",
    "unnest(ARRAY[@, @])", "ARRAY(SELECT @)", "(@ IN (SELECT #))", "(@ = ANY (ARRAY[#]))", "(@, #)",
    "EXISTS (SELECT WHERE @ = #)", "(SELECT x FROM (SELECT @ UNION SELECT #) u(x) ORDER BY 1 LIMIT 1)", "(- @)",
    "(NOT @)", "(WITH w AS (SELECT @ x) SELECT max(x) FROM w)", "(@ IS DISTINCT FROM #)", "(@ BETWEEN # AND #)",
    "to_jsonb(@)", "DEFAULT"]
QUERIES = [
    "SELECT * FROM (@) q", "SELECT DISTINCT * FROM (@) q ORDER BY 1 DESC", "SELECT count(*) FROM (@) q(x) GROUP BY x",
    "(@) UNION (@)", "(@) EXCEPT ALL (@)", "WITH w AS (@) SELECT * FROM w a(x) FULL JOIN w b(x) USING (x)",
    "SELECT * FROM (VALUES (1), (2)) v LEFT JOIN LATERAL (@) q ON true", "SELECT EXISTS (@)",
    "SELECT to_json(q) FROM (@) q", "SELECT x FROM (@) q(x) WHERE x IN (SELECT y FROM (@) r(y))",
    "SELECT * FROM (@) q FOR UPDATE", "EXPLAIN ANALYZE @", "CREATE VIEW mutant AS @; SELECT * FROM mutant",
    "CREATE TABLE mutant AS @; SELECT * FROM mutant", "COPY (@) TO STDOUT",
    "DECLARE mutant SCROLL CURSOR FOR @; FETCH 2 FROM mutant; FETCH BACKWARD ALL FROM mutant"]
CLAUSES = set("""
    where group having window order limit offset union intersect except returning for join on set from""".split())
KEYWORDS = CLAUSES | set("""
    add alter as between by case cast check column conflict constraint create cross current default delete distinct do
    drop else end exists filter if in index insert into is key lateral natural not nothing nulls outer over partition
    primary recursive references row select table temp then to type unbounded unique update using values view when
    with""".split())
KEYWORDS |= {word for words in ALIKE for word in words} - {"null", "true", "false"}

Tokens = list[str]
Span = tuple[int, int]


def tokens_of(text: str) -> Tokens:
    return [match[0] for match in TOKEN.finditer(text) if match.lastgroup != "space"]


def is_literal(token: str) -> bool:
    return token[0] == "'" or token[0].isdigit()


def is_name(token: str) -> bool:
    return (token[0].isalpha() or token[0] in '_"') and token.lower() not in KEYWORDS


def end_of_group(tokens: Tokens, start: int) -> int:
    depth = 0
    for at in range(start, len(tokens)):
        depth += (tokens[at] in "([") - (tokens[at] in ")]")
        if depth <= 0:
            return at + 1
    return len(tokens)


def operands(tokens: Tokens) -> list[Span]:
    """Literals, columns, calls and subqueries."""
    spans = []
    for at, (before, token, after) in enumerate(zip(["("] + tokens, tokens, tokens[1:] + [""])):
        if is_name(before) or before.lower() in (".", "::", ")", "as", "from", "join", "into", "table", "update",
                                                 "index", "exists"):
            continue
        if after == "(" and (is_name(token) or token.lower() in ("count", "sum", "min", "max", "avg", "coalesce")):
            spans.append((at, end_of_group(tokens, at + 1)))
        elif token == "(" and after.lower() == "select":
            spans.append((at, end_of_group(tokens, at)))
        elif is_literal(token) or is_name(token):
            spans.append((at, at + (3 if after == "." else 2 if after[:1] == "'" else 1)))
    return spans


def clauses(tokens: Tokens) -> list[Span]:
    """Each from its keyword, or from a comma, to the next one of the same query."""
    spans = []
    for start, token in enumerate(tokens):
        if token == "," or token.lower() in CLAUSES:
            end = start + 1
            while end < len(tokens) and tokens[end].lower() not in CLAUSES and tokens[end] not in (")", "]", token):
                end = end_of_group(tokens, end)
            spans.append((start, end))
    return spans


class Mutator:
    """Parts come from the statement itself and from those near it, which name the same tables."""

    def __init__(self, rng: random.Random, script: list[str]) -> None:
        self.rng = rng
        self.script = [tokens_of(text) for text in script]

    def span(self, spans: list[Span]) -> Span:
        return self.rng.choice(spans or [(0, 0)])

    def operand(self, tokens: Tokens) -> Tokens:
        start, end = self.span(operands(tokens))
        return tokens[start:end] or ["1"]

    def change(self, tokens: Tokens, donor: Tokens) -> Tokens:
        rng = self.rng
        how = rng.choice(["literal"] * 3 + ["wrap"] * 3 + ["alike"] * 2 + ["operand", "cast", "clause", "cut",
                                                                           "characters"])
        start, end = self.span(operands(tokens))
        new = self.operand(donor)
        if how == "wrap":
            new = [part for token in re.split("([@#])", rng.choice(WRAPPERS)) for part in
                   (tokens[start:end] if token == "@" else self.operand(tokens) if token == "#" else tokens_of(token))]
        elif how == "cast":
            new = tokens[start:end] + ["::", rng.choice(TYPES)]
        elif how in ("literal", "characters"):
            start, end = self.span([(at, at + 1) for at, token in enumerate(tokens) if is_literal(token)])
            new = tokens_of(rng.choice(STRINGS if tokens[start][0] == "'" else NUMBERS))
            if how == "characters" and tokens[start][0] == "'":
                text = tokens[start][1:-1].replace("''", "'")
                at = rng.randint(0, len(text))
                text = text[:at] + rng.choice(["", text[rng.randint(0, at):at], rng.choice(NUMBERS),
                                               rng.choice('-+.,:"\\{[(* é')]) + \
                    text[at + rng.randint(0, 2):]
                new = ["'" + text.replace("'", "''") + "'"]
        elif how == "alike":
            start, end = self.span([(at, at + 1) for at, token in enumerate(tokens)
                                    if any(token.lower() in words for words in ALIKE)])
            new = [rng.choice(next((words for words in ALIKE if tokens[start].lower() in words), ["SELECT"]))]
        elif how in ("clause", "cut"):
            start, end = self.span(clauses(tokens))
            first, last = self.span(clauses(donor))
            new = donor[first:last] if how == "clause" else []
            start = end if new and new[0].lower() != tokens[start].lower() else start
        return (tokens[:start] + new + tokens[end:] if end > 0 else []) or tokens

    def mutate(self, index: int) -> Tokens:
        tokens = self.script[index]
        for _ in range(self.rng.choice([1, 1, 1, 2, 2, 3])):
            near = self.rng.choice(self.script[max(index - 5, 0):index + 6])
            tokens = self.change(tokens, self.rng.choice([tokens, near]))
        if tokens[0].lower() in ("select", "with", "values") and self.rng.random() < 0.2:
            tokens = [part for token in tokens_of(self.rng.choice(QUERIES))
                      for part in (tokens if token == "@" else [token])]
        return tokens

    def extended(self, tokens: Tokens) -> tuple[str, bytes]:
        """Some literals become parameters. Returns a description, and the messages from Parse to Sync."""
        rng, tokens = self.rng, list(tokens)
        types: list[int] = []
        values: list[bytes | None] = []
        formats: list[int] = []
        for start, _ in operands(tokens):
            token = tokens[start]
            if is_literal(token) and len(values) < 4 and rng.random() < 0.4:
                tokens[start] = f"${len(values) + 1}"
                binary = rng.random() < 0.15
                value = encode(token[1:-1].replace("''", "'") if token[0] == "'" else token)
                if binary:
                    value = b"".join(rng.choice([b"\0", b"\1", b"\xff", b"\x7f", b"\x80", b"\0\0\0\0", b"\0\0\0\1",
                                                 b"\0\0\0\x17"])
                                     for _ in range(rng.choice([1, 2, 4, 8])))
                types.append(rng.choice([0, 0, 0, 0, 20, 23, 25, 701, 1700]))
                values.append(None if rng.random() < 0.1 else value)
                formats.append(int(binary))
        text, count, binary_rows, limit = " ".join(tokens), len(values), rng.random() < 0.3, rng.choice([0, 0, 1, 2])
        bind = struct.pack(f"!2xH{count}HH", count, *formats, count)
        bind += b"".join(struct.pack("!i", -1 if value is None else len(value)) + (value or b"") for value in values)
        request = message(b"P", b"\0" + encode(text) + struct.pack(f"!xH{count}I", count, *types))
        request += message(b"B", bind + struct.pack("!HH", 1, binary_rows)) + message(b"D", b"P\0")
        if limit and tokens[0].lower() == "select":
            request += message(b"E", struct.pack("!xI", limit))
        request += message(b"E", struct.pack("!xI", 0)) + message(b"S")
        return f"{text} -- extended: {values=}, {types=}, {formats=}, {binary_rows=}", request
