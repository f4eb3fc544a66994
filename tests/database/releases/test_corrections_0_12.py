"""Indexes and constraints that release 0.12 computed with answers that feature level 9 corrects."""
import re

from cairntest.check import equal, fails, test, within
from cairntest.processes import run_program
from releases import LEVEL_8, cairn, cluster_of, unpack, with_binaries

GROUP = "(regexp_match(word, '((a)|b)*'))[2]"


def outdated(cluster):
    return set(re.findall(r'index "(\w+)".*built at a lower feature level', cairn(cluster, 0, "check")))


def check_query(sql, table, condition, ids, index, is_used):
    query = f"SELECT id FROM {table} WHERE {condition}"
    sql.run("SET enable_seqscan = off")
    equal(ids, sorted(row[0] for row in sql.query(query).rows), query)
    equal(is_used, f"using {index} " in str(sql.query(f"EXPLAIN {query}").rows), query)


@test
def the_stored_index_on_a_repeated_group_is_skipped_from_level_9_until_reindex():
    in_kg = r"(regexp_match(word, '(?:(\d+)(kg)? ?)+'))[2] = 'kg'"
    with cluster_of("", 1, directory=unpack(LEVEL_8, "rocksdb")) as cluster, \
            cluster[1].connect(database="diary") as sql:
        check_query(sql, "captures", in_kg, ["1", "2"], "captures_group", True)
        cairn(cluster, 0, "cluster", "upgrade")
        sql.run("INSERT INTO captures VALUES (5, '1kg 2'), (6, '3kg 4'); DELETE FROM captures WHERE id IN (1, 6)")
        check_query(sql, "captures", in_kg, ["2"], "captures_group", False)
        check_query(sql, "captures", "word ~* '^É'", ["4"], "captures_letters", True)
        equal({"captures_group"}, outdated(cluster))
        sql.run("REINDEX INDEX captures_group")
        check_query(sql, "captures", in_kg, ["2"], "captures_group", True)
        equal(set(), outdated(cluster))


@test
def a_stored_sequence_that_a_domain_owns_is_dumped_and_dropped():
    with cluster_of("", 1, directory=unpack(LEVEL_8, "rocksdb")) as cluster:
        status, dump = run_program(["pg_dump", "-h", "127.0.0.1", "-p", cluster[1].port, "-U", "cairn", "diary"])
        equal(0, status, dump)
        within(dump, "CREATE SEQUENCE public.of_domain")
        with cluster[1].connect(database="diary") as sql:
            equal([("n",)], sql.query("SELECT deptype FROM pg_depend WHERE objid = 'of_domain'::regclass").rows)
            sql.run("DROP DOMAIN soft CASCADE")
            equal(None, sql.query("SELECT to_regclass('of_domain')").value)


@with_binaries
def rules_of_release_0_12_keep_a_back_reference_to_a_skipped_group():
    matches = r"word ~ '^(?:(a)|b)*\1$'"
    in_path = r"""doc @@ '$ like_regex "^(?:(a)|b)*\\1$"'"""
    with cluster_of(LEVEL_8, 1) as cluster:
        with cluster[1].connect() as sql:
            sql.run(f"""CREATE TABLE t (id int, word text CHECK ({matches}), doc jsonb CHECK ({in_path}));
                CREATE INDEX by_word ON t (id) WHERE {matches}; CREATE INDEX by_doc ON t (id) WHERE {in_path}""")
        cluster[1].stop()
        cluster[1].release = ""
        cluster[1].start().await_serving()
        cairn(cluster, 0, "cluster", "upgrade")
        with cluster[1].connect() as sql:
            sql.run("""INSERT INTO t VALUES (1, 'aba', '"aba"'); SET enable_seqscan = off""")
            fails("23514", lambda: sql.query("INSERT INTO t VALUES (2, 'ab')"))
            for condition in matches, in_path:
                fails("0A000", lambda: sql.query(f"SELECT id FROM t WHERE id = 1 AND {condition}"))
        equal({"by_word", "by_doc"}, outdated(cluster))


DEFINITIONS = rf"""
    CREATE FUNCTION unit(word text) RETURNS text IMMUTABLE LANGUAGE plpgsql AS $$ BEGIN RETURN {GROUP}; END $$;
    CREATE TABLE t (id int PRIMARY KEY, word text, kinds regtype[]);
    INSERT INTO t VALUES (1, 'ab', '{{int4}}'), (2, 'ba', '{{bool}}');
    CREATE TABLE rules (word text CHECK ({GROUP} IS NOT NULL), a text GENERATED ALWAYS AS ({GROUP}) STORED);
    CREATE UNIQUE INDEX rules_key ON rules (({GROUP}));
    INSERT INTO rules VALUES ('ab')"""
# Index: its definition, a condition that it serves, and the rows for which that holds before and after the correction.
INDEXES = {
    "wrapped": ("(unit(word))", "unit(word) = 'a'", ["1", "2"], ["2"]),
    "partial": (f"(id) WHERE {GROUP} IS NULL", f"{GROUP} IS NULL", [], ["1"]),
    "printed": ("((kinds::text))", "kinds::text = '{23}'", ["1"], []),
    "untouched": ("(substring(word FROM '(a|b)+'))", "substring(word FROM '(a|b)+') = 'b'", ["1"], ["1"]),
}


@with_binaries
def rules_of_release_0_12_keep_their_answers_through_a_rolling_upgrade():
    with cluster_of(LEVEL_8) as cluster:
        with cluster[1].connect() as sql:
            sql.run(DEFINITIONS)
        for node, indexes in zip(cluster.nodes, (["wrapped", "printed"], ["partial", "untouched"], [])):
            with cluster[1].connect() as sql:  # first of the old release, then of this one beside it
                for index in indexes:
                    sql.run(f"CREATE INDEX {index} ON t {INDEXES[index][0]}")
            for other in cluster.nodes if node.number > 1 else ():
                with other.connect() as sql:
                    for index, (_, condition, before, _) in INDEXES.items():
                        check_query(sql, "t", condition, before, index, True)
            node.stop()
            node.release = ""
            node.start().await_serving()
        cairn(cluster, 0, "cluster", "upgrade")
        with cluster[2].connect() as sql:
            sql.run("UPDATE t SET id = id + 10; UPDATE t SET id = id - 10")
            for index, (_, condition, _, after) in INDEXES.items():
                check_query(sql, "t", condition, after, index, index == "untouched")
            equal({"wrapped", "partial", "printed", "rules_key"}, outdated(cluster))
            fails("23505", lambda: sql.query("INSERT INTO rules VALUES ('abb')"))
            equal("a", sql.query(f"INSERT INTO rules VALUES ('aab') ON CONFLICT (({GROUP})) "
                                 "DO UPDATE SET word = 'abbb' RETURNING a").value)
            fails("0A000", lambda: sql.query("REINDEX INDEX printed"))
            sql.run("DROP INDEX printed; REINDEX INDEX rules_key")
            sql.run("REINDEX TABLE t")
            for index, (_, condition, _, after) in INDEXES.items():
                check_query(sql, "t", condition, after, index, index != "printed")
            equal(set(), outdated(cluster))
