"""The jsonb operators skip over stored text, so what a release has stored must read as the full parser reads it."""
import json
import random

from cairntest.check import equal

NAMES = ["", "a", "b", "ab", '"', "\\", "},:[", "é\n"]
PRODUCERS = ["a", "a || b", "jsonb_build_object('b', $1::json, 'a', 1, 'a', b)", "to_jsonb($1::json)",
             "jsonb_strip_nulls(a)", "jsonb_set(jsonb_build_array(a), '{0,0}', b)", "jsonb_build_array(a, b) - 0"]


def random_text(chance, depth):
    kind = chance.randrange(4) if depth else 0
    if kind == 0:
        return json.dumps(chance.choice(NAMES + [None, True, -1, 1.5e30]))
    parts = [random_text(chance, depth - 1) for _ in range(chance.randrange(5))]
    if kind == 1:
        return f"[ {','.join(parts)}]"
    return "{" + " ,".join(f"{json.dumps(chance.choice(NAMES))}\n:{part}" for part in parts) + " }"


def store_documents(node):
    chance = random.Random(1)
    with node.connect() as sql:
        sql.query("CREATE TABLE documents (doc jsonb)")
        for producer in PRODUCERS * 30:
            sql.query(f"INSERT INTO documents SELECT {producer} FROM (SELECT $1::text::jsonb a, $2::jsonb b) v",
                      random_text(chance, 3), random_text(chance, 2))


def check_documents(node, table="documents", column="doc"):
    """jsonb_each and jsonb_array_elements use the full parser."""
    with node.connect() as sql:
        equal("t", sql.query(f"""
            WITH RECURSIVE part (doc, path, value, agrees) AS (
                SELECT {column}, '{{}}'::text[], {column}, true FROM {table} WHERE {column} IS NOT NULL
                UNION ALL
                SELECT doc, path || key, child, ok FROM part, LATERAL (
                    SELECT key, child, value -> key = child AND value ? key AND value @> jsonb_build_object(key, child)
                        FROM jsonb_each(CASE WHEN value::text LIKE '{{%' THEN value END) m (key, child)
                    UNION ALL
                    SELECT (n - 1)::text, child, value -> (n::int - 1) = child
                        FROM jsonb_array_elements(CASE WHEN value::text LIKE '[%' THEN value END)
                        WITH ORDINALITY e (child, n)) c (key, child, ok))
            SELECT bool_and((agrees AND (doc #> path)::text = value::text) IS TRUE) AND max(cardinality(path)) > 1
            FROM part""").value)
