"""Indexes, checks and generated columns that release 0.11 computed with answers that feature level 8 corrects."""
import re

from cairntest.check import equal, fails
from releases import RELEASE_0_11, cairn, cluster_of, with_binaries

LETTERS = "regexp_replace(name, '[^[:alnum:]]', '', 'g')"
# Index: its definition, a condition that it serves, and the rows for which that holds before and after the correction.
CORRECTED = {
    "letters": (f"({LETTERS})", f"{LETTERS} = 'कमला'", [], ["1"]),
    "wrapped": ("(letters_of(name))", "letters_of(name) = 'कमल½'", ["1"], []),
    "partial": (r"(id) WHERE name ~ '^\w+$'", r"name ~ '^\w+$'", ["2", "3"], ["3"]),
    "blanks": ("(retired(code))", "retired(code)", ["1", "2"], ["1"]),
    "collated": ('(upper(name COLLATE "C"))', "upper(name COLLATE \"C\") = 'é'", [], ["3"]),
}
UNTOUCHED = {
    "lowered": ("(lower(name))", "lower(name) = 'é'", ["3"], ["3"]),
    "digits": ("(digits_of(code))", "digits_of(code) = '8'", ["2"], ["2"]),
}
INDEXES = CORRECTED | UNTOUCHED
SORTED = 'sorted AS SELECT name COLLATE "C" AS name FROM t'
DEFINITIONS = rf"""
    CREATE FUNCTION letters_of(name text) RETURNS text IMMUTABLE LANGUAGE plpgsql AS $$ BEGIN RETURN {LETTERS}; END $$;
    CREATE FUNCTION digits_of(t text) RETURNS text IMMUTABLE RETURN regexp_replace(t, '[^0-9]', '', 'g');
    CREATE FUNCTION retired(c char) RETURNS bool IMMUTABLE LANGUAGE sql AS $$ SELECT c ~ ANY ('{{"^XL "}}') $$;
    CREATE TABLE t (id int PRIMARY KEY, name text, code char(6));
    INSERT INTO t VALUES (1, 'कमला½', 'XL'), (2, 'x²', 'XLR8'), (3, 'é', 'S');
    CREATE TABLE rules (name text CHECK (name ~ '^\w+$'), letters text GENERATED ALWAYS AS (letters_of(name)) STORED);
    CREATE UNIQUE INDEX rules_key ON rules ({LETTERS});
    CREATE TABLE lists (line text); CREATE INDEX repeated ON lists (substring(line FROM '^([^;]*;?)*$'));
    INSERT INTO rules VALUES ('x²'); INSERT INTO lists VALUES ('a;');
    CREATE VIEW {SORTED}; CREATE MATERIALIZED VIEW kept AS TABLE sorted; CREATE DOMAIN short AS varchar(3);
    CREATE VIEW old_forms AS SELECT '{{abcdef}}'::short[]::text[], to_json(j)
        FROM (lists JOIN lists l USING (line)) j"""


def check_queries(sql, corrected, skipped=()):
    sql.run("SET enable_seqscan = off")
    for index, (_, condition, before, after) in INDEXES.items():
        query = f"SELECT id FROM t WHERE {condition}"
        for result in sql.query(query), sql.execute(index):
            equal(after if corrected else before, sorted(row[0] for row in result.rows), index)
        equal(index not in skipped, f"using {index} " in str(sql.query(f"EXPLAIN {query}").rows), index)


def prepare_queries(sql):
    for index, (_, condition, _, _) in INDEXES.items():
        sql.prepare(index, f"SELECT id FROM t WHERE {condition}")
    return sql


def rewrite_rows(sql):
    sql.run("UPDATE t SET id = id + 10; UPDATE t SET id = id - 10; UPDATE lists SET line = line || 'b;'")


def outdated(cluster):
    return set(re.findall(r'index "(\w+)".*built at a lower feature level', cairn(cluster, 0, "check")))


def check_old_rules(sql):
    """They keep their meaning, and ON CONFLICT still finds its index."""
    equal("x²", sql.query(f"INSERT INTO rules VALUES ('x²') ON CONFLICT ({LETTERS}) DO UPDATE SET name = 'x²' "
                          "RETURNING letters").value)
    fails("23514", lambda: sql.query("INSERT INTO rules VALUES ('कमला')"))
    equal("{abc}", sql.query("TABLE old_forms").rows[0][0])


@with_binaries
def indexes_of_release_0_11_serve_until_level_8_and_again_after_reindex():
    with cluster_of(RELEASE_0_11) as cluster:
        with cluster[1].connect() as sql:
            sql.run(DEFINITIONS)
        for node, indexes in zip(cluster.nodes, (list(INDEXES)[:3], list(INDEXES)[3:], [])):
            with cluster[3].connect() as old, cluster[1].connect() as new:
                for index in indexes:  # first by the old release, then by this one beside it
                    new.run(f"CREATE INDEX {index} ON t {INDEXES[index][0]}")
                for sql in (old, new) if node.number > 1 else ():
                    rewrite_rows(sql)
                    check_queries(prepare_queries(sql), corrected=False)
            node.stop()
            node.release = ""
            node.start().await_serving()
        with prepare_queries(cluster[2].connect()) as sql:
            sql.run("REINDEX TABLE t")
            check_queries(sql, corrected=False)
            equal(set(), outdated(cluster))

            cairn(cluster, 0, "cluster", "upgrade")
            check_queries(sql, corrected=True, skipped=CORRECTED)
            rewrite_rows(sql)
            check_old_rules(sql)
            equal({*CORRECTED, "rules_key", "repeated"}, outdated(cluster))

            sql.run(f"CREATE OR REPLACE VIEW {SORTED}; REFRESH MATERIALIZED VIEW kept")
            fails("0A000", lambda: sql.query("REINDEX INDEX repeated"))
            sql.run("DROP INDEX repeated; REINDEX INDEX rules_key")
            sql.run("REINDEX TABLE t")
            rewrite_rows(sql)
            check_queries(sql, corrected=True)
            check_old_rules(sql)
            equal(set(), outdated(cluster))
