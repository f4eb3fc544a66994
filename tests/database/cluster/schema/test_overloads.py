"""Functions that share a name, beyond overloads.sql and resolution.sql in tests/database/sql/scripts/functions."""
import itertools
import time

from cairntest.check import equal, fails, test, within
from cairntest.pgwire import PgError
from cairntest.processes import Cluster, until
from helpers.nodes import metric
from helpers.statements import sqlstate_of

OWN_SQRT = "CREATE FUNCTION sqrt(n int) RETURNS int IMMUTABLE RETURN -n"


@test
def no_role_captures_the_calls_of_another():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as session:
        session.run(f"""CREATE ROLE guest; CREATE ROLE other; GRANT CREATE ON SCHEMA public TO guest;
            CREATE FUNCTION of_admin() RETURNS float8 SECURITY DEFINER LANGUAGE sql AS 'SELECT sqrt(4)';
            SET ROLE guest; {OWN_SQRT}; CREATE FUNCTION of_guest() RETURNS float8 LANGUAGE sql AS 'SELECT sqrt(4)'""")
        session.run("""PREPARE unqualified AS SELECT sqrt(4)::int;
            PREPARE calls AS SELECT pg_catalog.sqrt(4), sqrt(4::float8), public.sqrt(4), of_admin(), of_guest()""")
        for role in "guest", "other", "guest", "NONE":
            session.run(f"SET ROLE {role}")
            equal([("2", "2", "-4", "2", "-4")], session.query("EXECUTE calls").rows)
            if role == "guest":
                equal("-4", session.query("EXECUTE unqualified").value)
                continue
            for text in ("EXECUTE unqualified", "DO 'BEGIN PERFORM sqrt(4); END'",
                         "CREATE TEMP VIEW v AS SELECT sqrt(4)", "CREATE TEMP TABLE t (n int DEFAULT sqrt(4))"):
                fails("42725", lambda: session.run(text), "the best match, public.sqrt, belongs to another role")
        session.run("ALTER FUNCTION public.sqrt(int) OWNER TO cairn; SET ROLE other")
        equal("-4", session.query("EXECUTE unqualified").value)


@test
def definitions_keep_their_calls_when_another_role_creates_a_better_match():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as session:
        session.run(f"""CREATE VIEW v AS SELECT sqrt(4); CREATE MATERIALIZED VIEW m AS SELECT sqrt(4);
            CREATE TABLE t (n int DEFAULT sqrt(4) CHECK (sqrt(n) > 0), g int GENERATED ALWAYS AS (sqrt(n * n)) STORED,
                k smallint DEFAULT 2 CHECK (sqrt(k) > 0));
            CREATE INDEX ON t (sqrt(n)) WHERE sqrt(k) > 0;
            CREATE DOMAIN rooted int DEFAULT sqrt(4) CHECK (sqrt(VALUE) > 0);
            CREATE FUNCTION bound(n int = sqrt(4)) RETURNS float8 RETURN sqrt(n * n);
            CREATE FUNCTION pass() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';
            CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW WHEN (sqrt(NEW.n) > 0) EXECUTE FUNCTION pass();
            CREATE ROLE guest; GRANT CREATE ON SCHEMA public TO guest; SET ROLE guest; {OWN_SQRT}; RESET ROLE""")
        for text in ("REFRESH MATERIALIZED VIEW m", "INSERT INTO t DEFAULT VALUES", "ALTER TABLE t RENAME n TO a",
                     "ALTER TABLE t ALTER k TYPE int", "ALTER TABLE t ADD r rooted", "REINDEX TABLE t",
                     "CREATE TABLE u (LIKE t INCLUDING ALL); INSERT INTO u DEFAULT VALUES"):
            equal(None, sqlstate_of(session.run, text), text)
        equal([("2",) * 11], session.query("SELECT *, bound() FROM v, m, t, u").rows)
        within(session.query("SELECT pg_get_viewdef('v')").value, "sqrt(")


@test
def a_function_in_an_index_calls_only_built_in_functions():
    with Cluster(nodes=2) as cluster, cluster[1].connect() as session, cluster[2].connect() as other:
        session.run("""CREATE TABLE t (n int); INSERT INTO t VALUES (4);
            CREATE FUNCTION indexed(n int) RETURNS float8 IMMUTABLE LANGUAGE sql AS 'SELECT sqrt(n)';
            CREATE FUNCTION plain(n int) RETURNS float8 IMMUTABLE LANGUAGE sql AS 'SELECT sqrt(n)';
            CREATE INDEX ON t (indexed(n))""")
        equal("2", other.query("SELECT plain(4)").value)
        session.run(OWN_SQRT)
        until("the other node finds the function", lambda: other.query("SELECT plain(4)").value == "-4")
        # Outside the index the function calls the new one, so queries no longer use the index.
        query = "SELECT indexed(n), plain(n) FROM t WHERE indexed(n) = -4"
        session.run("SET enable_seqscan = off")
        equal([("-4", "-4")], session.query(query).rows)
        fails("0A000", lambda: session.run("CREATE INDEX ON t (plain(n))"))
        session.run("CREATE TABLE copied (LIKE t INCLUDING ALL); ALTER TABLE t ALTER n TYPE int USING n + 5")
        session.run("INSERT INTO t VALUES (16), (25); DELETE FROM t WHERE n = 25; REINDEX TABLE t")
        session.run("DROP FUNCTION public.sqrt(int)")
        within(str(session.query(f"EXPLAIN {query}").rows), "t_indexed_idx")
        equal([("9",), ("16",)], session.query("SELECT n FROM t WHERE indexed(n) > 0 ORDER BY n").rows)
        equal(0, *cluster.cairn("check"))


@test
def no_index_or_overload_changes_the_function_of_another_role():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as session:
        session.run(f"""CREATE ROLE guest; GRANT CREATE ON SCHEMA public TO guest; {OWN_SQRT};
            CREATE FUNCTION masked(n int) RETURNS float8 IMMUTABLE LANGUAGE sql AS 'SELECT sqrt(n)';
            CREATE FUNCTION static() RETURNS float8 LANGUAGE sql AS 'SELECT cbrt(8)';
            CREATE FUNCTION dynamic(OUT r float8) LANGUAGE plpgsql AS $$BEGIN EXECUTE 'SELECT cbrt(8)' INTO r; END$$""")
        session.run("""SET ROLE guest; CREATE FUNCTION cbrt(int) RETURNS int RETURN 0; CREATE TEMP TABLE mine (n int);
            SET search_path = ''; CREATE INDEX ON mine (public.masked(n)); RESET search_path""")
        equal([("-4", "2", "2", "0")], session.query("SELECT masked(4), static(), dynamic(), cbrt(8)").rows)


@test
def only_a_trusted_owner_adds_a_better_match():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as session:
        session.run("""CREATE ROLE guest; GRANT CREATE ON SCHEMA public TO guest;
            CREATE SCHEMA late AUTHORIZATION guest;
            CREATE FUNCTION f(bigint) RETURNS text RETURN 'admin'; SET search_path = public, late; SET ROLE guest;
            CREATE FUNCTION late.f(int) RETURNS text RETURN 'guest';
            CREATE FUNCTION late.g(bigint) RETURNS text RETURN 'wide';
            CREATE FUNCTION late.g(int) RETURNS text RETURN 'narrow';
            CREATE FUNCTION similarity(text, text) RETURNS int RETURN 7; CREATE TABLE "f()2" (n int)""")
        for statement in ["CREATE FUNCTION f(int) RETURNS int RETURN 0", "ALTER FUNCTION late.f SET SCHEMA public",
                          "ALTER FUNCTION similarity RENAME TO f"]:
            fails("42501", lambda: session.run(statement))
        query = "SELECT f(1), g(1), similarity('a', 'a')"
        equal([("guest", "narrow", "7")], session.query(query).rows)
        session.run("RESET ROLE; CREATE FUNCTION f(date) RETURNS int RETURN 0")
        session.run("REVOKE ALL ON FUNCTION f(date) FROM PUBLIC")
        for call in "f(1)", "similarity('a', 'a')":
            fails("42725", lambda: session.run(f"SELECT {call}"))
        session.run(f"CREATE FUNCTION calls(OUT text, OUT text, OUT real) LANGUAGE sql AS $${query}$$")
        equal([("admin", "narrow", "1")], session.query("SELECT * FROM calls()").rows)
        equal("admin", session.run("SET ROLE guest; SELECT public.f(1)")[1].value)
        fails("42501", lambda: session.run("SELECT f(current_date)"))


@test
def no_role_captures_a_qualified_call_of_an_extension_in_the_function_of_another():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as session:
        call = "public.similarity('a', 'a')"
        session.run(f"""CREATE ROLE guest; GRANT CREATE ON SCHEMA public TO guest;
            CREATE FUNCTION static() RETURNS real SECURITY DEFINER SET search_path = ''
                LANGUAGE sql AS $$SELECT {call}$$;
            CREATE FUNCTION dynamic(OUT r real) LANGUAGE plpgsql AS $f$BEGIN EXECUTE $$SELECT {call}$$ INTO r; END$f$;
            CREATE FUNCTION token() RETURNS uuid LANGUAGE sql AS 'SELECT public.uuid_generate_v4()';
            SET ROLE guest; CREATE FUNCTION similarity(text, text) RETURNS real RETURN 7;
            CREATE FUNCTION uuid_generate_v4() RETURNS uuid RETURN NULL::uuid;
            CREATE FUNCTION own() RETURNS real LANGUAGE sql AS $$SELECT {call}$$;
            RESET ROLE; CREATE FUNCTION restored() RETURNS real RETURN {call}""")
        for role in "guest", "NONE":
            session.run(f"SET ROLE {role}")
            equal([("1", "1", "f")], session.query("SELECT static(), dynamic(), token() IS NULL").rows)
            equal([("7", "7", "7")], session.query(f"SELECT own(), restored(), {call}").rows)


@test
def the_order_of_creation_does_not_decide_between_two_owners_in_a_schema():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as session:
        session.run("""CREATE ROLE team; CREATE ROLE member IN ROLE team; GRANT CREATE ON SCHEMA public TO team;
            SET ROLE team; CREATE FUNCTION f(bigint) RETURNS text RETURN 'wide';
            SET ROLE member; CREATE FUNCTION f(int) RETURNS text RETURN 'narrow'; RESET ROLE""")
        equal([("narrow", "wide")], session.query("SELECT f(1), f(1::bigint)").rows)


@test
def on_conflict_finds_an_index_that_is_older_than_an_overload():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as session:
        session.run("""CREATE FUNCTION folded(s varchar) RETURNS text IMMUTABLE LANGUAGE sql AS 'SELECT lower(s)';
            CREATE TABLE t (s varchar); CREATE UNIQUE INDEX ON t (lower(s)); INSERT INTO t VALUES ('a');
            CREATE TABLE u (s varchar); CREATE UNIQUE INDEX ON u (folded(s)); INSERT INTO u VALUES ('a');
            CREATE FUNCTION lower(varchar) RETURNS text IMMUTABLE RETURN 'own';
            CREATE TABLE v (s varchar); CREATE UNIQUE INDEX ON v (lower(s)); INSERT INTO v VALUES ('a')""")
        for table, key, rows in [("t", "lower", [("b",)]), ("u", "folded", [("b",)]), ("v", "lower", [])]:
            insert = f"INSERT INTO {table} VALUES ('A'), ('b') ON CONFLICT ({key}(s)) DO NOTHING RETURNING s"
            equal(rows, session.query(insert).rows)


@test
def overloads_are_created_from_several_nodes_up_to_the_limit():
    def create(count):
        return f"CREATE FUNCTION f({', '.join(['int'] * count)}) RETURNS int RETURN {count}"

    with Cluster(nodes=2) as cluster, cluster[1].connect() as session, cluster[2].connect() as other:
        for count in range(31):
            session.run(create(count))
            equal(str(count), other.query(f"SELECT f({', '.join('0' * count)})").value)
        other.run("BEGIN; SELECT count(*) FROM pg_class WHERE false; SELECT cluster_logical_timestamp()")
        session.run(create(31))
        fails("42723", lambda: other.run(create(31)))
        fails("54000", lambda: session.run(create(32)))


@test
def a_function_finds_overloads_that_are_created_after_it():
    overloads = [f"CREATE FUNCTION f({type}) RETURNS text RETURN '{type}'" for type in ("bigint", "int")]
    with Cluster(nodes=1) as cluster, cluster[1].connect() as session:
        session.run("SET check_function_bodies = off")
        session.run("CREATE FUNCTION early(v text = public.f(1)) RETURNS text RETURN v")
        session.run(";".join(overloads + ["CREATE FUNCTION late() RETURNS text RETURN f(1)"]))
        equal([("int", "int")], session.query("SELECT early(), late()").rows)
        equal("v text DEFAULT public.f(1)", session.query("SELECT pg_get_function_arguments('early'::regproc)").value)
        session.run(";".join(["DROP FUNCTION f(int), f(bigint)", *reversed(overloads)]))
        equal([("int", "int")], session.query("SELECT early(), late()").rows)
        fails("0A000", lambda: session.run("CREATE VIEW v AS SELECT 'f(bigint)'::regprocedure"))


@test
def no_statement_stores_a_rule_that_cannot_be_read_again():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as session:
        session.run("""CREATE TYPE mood AS ENUM ('a', 'b'); CREATE TABLE t (n int); INSERT INTO t VALUES (1);
            CREATE FUNCTION f(int, mood DEFAULT 'a') RETURNS bool IMMUTABLE RETURN true""")
        for statement in ["CREATE INDEX ON t (f(n))", "CREATE INDEX ON t (n) WHERE f(n)",
                          "ALTER TABLE t ADD CHECK (f(n))", "CREATE TABLE u (n int); CREATE INDEX ON u (f(n))",
                          "CREATE TABLE u (n int, m mood); CREATE INDEX ON u (f(n)); ALTER TABLE u DROP m"]:
            fails("42704", lambda: session.run(statement))
            equal([("1", "t")], session.query("SELECT n, tablename FROM t, pg_tables WHERE schemaname = 'public'").rows)
        session.run("CREATE INDEX ON t (f(n, 'a'))")


@test
def texts_of_release_0_9_keep_their_arrays():
    """These texts are stored without a cast, as that release stored them, and have its answers below level 8."""
    with Cluster(nodes=1, flags=["--max-feature-level=7"]) as cluster, cluster[1].connect() as session:
        session.run("""CREATE TABLE t (net cidr CHECK (net <<= ANY ('{10,192.168}')), code char(2));
            CREATE VIEW v AS SELECT code FROM t WHERE net = ANY ('{10.1}');
            CREATE FUNCTION f(c char) RETURNS bool IMMUTABLE LANGUAGE sql AS $$SELECT c LIKE ANY ('{"ab "}')$$;
            CREATE UNIQUE INDEX ON t (net) WHERE f(code); INSERT INTO t VALUES ('10.1/16', 'ab')""")
        equal([("ab", "t")], session.query("SELECT code, f(code) FROM v").rows)
        fails("23514", lambda: session.run("INSERT INTO t VALUES ('11/8')"))
        fails("23505", lambda: session.run("INSERT INTO t TABLE t"))


@test
def a_definition_on_another_node_calls_the_newest_overload():
    definitions = ["CREATE VIEW t{0} AS SELECT f{0}(1) AS s",
                   "CREATE TABLE t{0} (s text DEFAULT f{0}(1)); INSERT INTO t{0} DEFAULT VALUES",
                   "CREATE FUNCTION g{0}() RETURNS text RETURN f{0}(1); CREATE VIEW t{0} AS SELECT g{0}() AS s"]
    with Cluster(nodes=2) as cluster, cluster[1].connect() as session, cluster[2].connect() as other:
        def create(number, type):
            session.run(f"CREATE FUNCTION f{number}({type}) RETURNS text IMMUTABLE RETURN '{type}'")

        for i, definition in enumerate(definitions * 2):
            create(i, "bigint")
            other.run(f"SELECT f{i}(1)")
            create(i, "int")
            other.run(definition.format(i))
            equal("int", other.query(f"SELECT s FROM t{i}").value)


@test
def an_overload_that_takes_the_calls_of_another_owner_gives_a_warning():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as session:
        session.run("CREATE ROLE guest; GRANT CREATE ON SCHEMA public TO guest")
        for role, arguments, warnings in [("guest", "int", 0), ("guest", "bigint", 0), ("NONE", "date", 0),
                                          ("NONE", "int, int", 0), ("NONE", "numeric", 1),
                                          ("NONE", "real, text = ''", 1)]:
            session.notices.clear()
            session.run(f"SET ROLE {role}; CREATE FUNCTION half({arguments}) RETURNS int RETURN 0")
            equal(["WARNING"] * warnings, [notice["S"] for notice in session.notices], arguments)


@test
def a_schema_without_usage_hides_no_built_in_function():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as session:
        session.run(f"CREATE ROLE guest; CREATE SCHEMA closed; SET search_path = closed; {OWN_SQRT}")
        session.run("PREPARE call AS SELECT sqrt(4)::int; SET ROLE guest")
        equal("2", session.query("EXECUTE call").value)
        session.run("RESET ROLE; GRANT USAGE ON SCHEMA closed TO guest; SET ROLE guest")
        equal("-4", session.query("EXECUTE call").value)


@test
def a_plan_of_a_historical_read_misses_no_later_function():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as session:
        past = session.query("SELECT cluster_logical_timestamp()").value
        session.run("SELECT sqrt(4)")  # the node remembers that no stored function has this name
        session.run(f"BEGIN AS OF SYSTEM TIME {past}; PREPARE call AS SELECT sqrt(4)::int; COMMIT")
        session.run(OWN_SQRT)
        equal("-4", session.query("EXECUTE call").value)


@test
def prepared_historical_reads_need_no_quorum():
    with Cluster() as cluster:
        leader = cluster.leader()
        follower = next(node for node in cluster.nodes if node is not leader)
        with follower.connect() as session:
            session.run("CREATE TABLE t AS SELECT 4 AS n")
            past = session.query("SELECT cluster_logical_timestamp()").value
            query = "SELECT sqrt(n) FROM t"
            session.run(f"PREPARE plain AS {query}; PREPARE fixed AS {query} AS OF SYSTEM TIME {past}")
            session.prepare("given", f"{query} AS OF SYSTEM TIME $1")
            session.run("CREATE TABLE other (n int)")  # the node forgets which functions are absent

            def reads_locally():
                before = metric(follower, "cairn_kv_remote_calls_total")
                session.query(f"{query} AS OF SYSTEM TIME {past}")
                served = metric(follower, "cairn_store_follower_reads_total")
                return served > 0 and metric(follower, "cairn_kv_remote_calls_total") == before

            until("a follower read", reads_locally, every_s=0.2)
            for node in cluster.nodes:
                if node is not follower:
                    node.kill()
            time.sleep(1.1)  # the node's last poll of the catalog expires
            for _ in range(2):
                equal("2", session.query("EXECUTE fixed").value)
                equal("2", session.execute("given", past).value)
                equal("2", session.run(f"BEGIN AS OF SYSTEM TIME {past}; EXECUTE plain; COMMIT")[1].value)


# Each stores a call of {f}, and has a query that returns 5000000000 if all its parts call {f}(int).
DEFINITIONS = [
    ("CREATE INDEX ON {t} ({f}(n)) WHERE {f}(n) > 0",
     "SELECT {f}(n) FROM {t} WHERE {f}(n) = 5000000000 AND {f}(n) > 0"),
    ("CREATE VIEW {t}_view AS SELECT {f}(n) FROM {t}", "TABLE {t}_view"),
    ("CREATE MATERIALIZED VIEW {t}_view AS SELECT {f}(n) FROM {t}", "TABLE {t}_view"),
    ("CREATE TABLE {t}_new AS SELECT {f}(n) FROM {t}", "TABLE {t}_new"),
    ("ALTER TABLE {t} ADD m bigint GENERATED ALWAYS AS ({f}(n)) STORED CHECK ({f}(n) > 0)", "SELECT m FROM {t}"),
    ("ALTER TABLE {t} ALTER n TYPE bigint USING {f}(n)", "TABLE {t}"),
    ("CREATE TABLE {t}_new (m bigint DEFAULT {f}(1))", "INSERT INTO {t}_new DEFAULT VALUES RETURNING m"),
    ("CREATE FUNCTION {t}_call() RETURNS bigint RETURN {f}(1)", "SELECT {t}_call()"),
]


@test
def a_definition_calls_the_overload_that_another_node_has_just_created():
    with Cluster(nodes=2) as cluster, cluster[1].connect() as migration, cluster[2].connect() as session:
        dropped = {"in a new slot": None, "in the first slot": "bigint", "in the second slot": "date"}
        cases = itertools.product(DEFINITIONS, dropped, ["", "BEGIN;", "BEGIN ISOLATION LEVEL READ COMMITTED;"])
        for number, ((definition, query), where, begin) in enumerate(cases):
            t, f = f"t{number}", f"f{number}"
            migration.run(f"""CREATE TABLE {t} AS SELECT 1 AS n;
                CREATE FUNCTION {f}(bigint) RETURNS int IMMUTABLE RETURN 0;
                CREATE FUNCTION {f}(date) RETURNS int IMMUTABLE RETURN 0""")
            session.run(f"SELECT {f}(1)")  # node 2 caches the overloads
            session.run(f"{begin} TABLE {t}")
            migration.run(f"""{f"DROP FUNCTION {f}({dropped[where]});" if dropped[where] else ""}
                CREATE FUNCTION {f}(int) RETURNS bigint IMMUTABLE RETURN $1 * 5000000000""")
            statement = definition.format(t=t, f=f)
            try:
                session.run(f"{statement}; COMMIT" if begin else statement)
            except PgError as error:  # a serializable block may have read the dropped function at its snapshot
                equal(("40001", "BEGIN;", True), (error.sqlstate, begin, bool(dropped[where])), statement)
                session.run("ROLLBACK")
                session.run(statement)
            found = migration.run(f"SET enable_seqscan = off; {query.format(t=t, f=f)}")[-1].rows
            equal([("5000000000",)], found, f"{where}: {begin} {definition}")
        equal(0, *cluster.cairn("check"))


@test
def a_function_that_first_ran_in_a_schema_change_finds_later_overloads():
    with Cluster(nodes=2) as cluster, cluster[1].connect() as migration, cluster[2].connect() as session:
        migration.run("""CREATE TABLE one AS SELECT 1 AS n;
            CREATE FUNCTION f(bigint) RETURNS int RETURN 0;
            CREATE FUNCTION twice() RETURNS int LANGUAGE plpgsql AS $$ DECLARE a int; b int;
                BEGIN SELECT f(n) INTO a FROM one; SELECT f(1) INTO b FROM one; RETURN a + b; END $$;
            CREATE MATERIALIZED VIEW sums AS SELECT twice(); CREATE UNIQUE INDEX ON sums (twice)""")
        session.run("REFRESH MATERIALIZED VIEW CONCURRENTLY sums")
        migration.run("CREATE FUNCTION f(int) RETURNS int RETURN 1")
        until("both queries call the new overload", lambda: session.query("SELECT twice()").value == "2", 10)
