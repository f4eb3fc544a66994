"""Stored functions where Cairn deliberately differs from PostgreSQL; tests/database/sql has what both do alike."""
from concurrent.futures import ThreadPoolExecutor

from cairntest.check import equal, fails, test
from cairntest.processes import Cluster, run_program, until
from helpers.nodes import metric
from helpers.wire import copy as copy_rows


@test
def only_a_session_in_utc_can_index_a_function_of_a_timestamptz():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as session:
        session.run("""CREATE TABLE events(id int PRIMARY KEY, at timestamptz, written text);
            INSERT INTO events VALUES (1, '2020-01-01 20:00+00', '2020-01-01');
            CREATE FUNCTION day_of(timestamptz) RETURNS date IMMUTABLE RETURN $1::date;
            CREATE FUNCTION moment_of(text) RETURNS timestamptz IMMUTABLE RETURN $1::timestamptz;
            CREATE FUNCTION twice(int) RETURNS int IMMUTABLE RETURN $1 * 2""")
        indexes = ["(day_of(at))", "(moment_of(written))", "(id) WHERE day_of(at) > '2020-01-01'"]
        for zone in ("'Asia/Tokyo'", "'Europe/London'", "-3"):
            session.run(f"SET TIME ZONE {zone}; CREATE INDEX ON events (twice(id))")
            for index in indexes:
                fails("0A000", lambda: session.run(f"CREATE INDEX ON events {index}"))
        for zone in ("UTC", "'Etc/UTC'"):
            session.run(f"SET TIME ZONE {zone}")
            for index in indexes:
                session.run(f"CREATE INDEX ON events {index}")
        equal(session.query("SELECT id FROM events WHERE day_of(at) = '2020-01-01'").value, "1")


@test
def a_session_whose_settings_change_a_function_neither_creates_nor_uses_its_index():
    changed_by = {"DateStyle = 'ISO, DMY'": {"parsed", "month_of", "returned", "hour_of", "midnight", "period"},
                  "DateStyle = 'SQL, MDY'": {"printed", "returned", "period"},
                  "TimeZone = 'Asia/Tokyo'": {"hour_of", "midnight"},
                  "TimeZone = UTC": set()}
    functions = {"parsed": "date RETURN t::date", "month_of": "int RETURN extract(month FROM t::date)",
                 "returned": "date LANGUAGE plpgsql AS 'DECLARE d date := t; BEGIN RETURN d; END'",
                 "printed": "text RETURN to_date(left(t, 10), 'MM/DD/YYYY')::text",
                 "hour_of": "int RETURN extract(hour FROM t::timestamptz)", "size_of": "int RETURN length(t)",
                 "period": "text RETURN to_char(date_trunc('month', t::date), 'YYYY-MM')",
                 "midnight": "bigint RETURN extract(epoch FROM date_trunc('day', t::date))",
                 "cased": """int LANGUAGE plpgsql AS 'BEGIN CASE length(t) WHEN 0 THEN RETURN 0; ELSE RETURN t::int;
                     END CASE; EXCEPTION WHEN others THEN RETURN length(SQLERRM); END'"""}
    with Cluster(nodes=1) as cluster, cluster[1].connect() as session:
        session.run("CREATE TABLE sale (day text); INSERT INTO sale VALUES ('01/02/2024 10:00+00')")
        for name, rest in functions.items():
            session.run(f"CREATE FUNCTION {name}(t text) RETURNS {rest.replace(' ', ' IMMUTABLE ', 1)}")
            session.run(f"CREATE INDEX {name} ON sale ({name}(day)); SET enable_seqscan = off")
            query = f"SELECT count(*) FROM sale WHERE {name}(day) = $1"
            session.prepare(name, query)
            for setting, changed in changed_by.items():
                session.run(f"RESET DateStyle; RESET TimeZone; SET {setting}")
                value = session.query(f"SELECT {name}('01/02/2024 10:00+00')").value
                equal("1", session.execute(name, value).value, f"{name} with {setting}")
                plan = str(session.query("EXPLAIN " + query.replace("$1", f"'{value}'")).rows)
                equal(name not in changed, f"using {name} " in plan, f"{name} with {setting}")
                if name in changed:
                    fails("0A000", lambda: session.run(f"CREATE INDEX ON sale ({name}(day))"), "DateStyle")


@test
def a_failed_alter_table_keeps_nothing_that_its_functions_wrote():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as session:
        session.run("""CREATE TABLE t AS SELECT generate_series(1, 5) AS id; CREATE TABLE audit (n int);
            CREATE TABLE parent (id int PRIMARY KEY);
            CREATE FUNCTION note() RETURNS int LANGUAGE sql AS 'INSERT INTO audit VALUES (1) RETURNING n';
            CREATE FUNCTION abs(bool) RETURNS int RETURN note();
            CREATE FUNCTION size() RETURNS int LANGUAGE sql AS 'SELECT abs(true)';
            CREATE FUNCTION twice(n int) RETURNS int RETURN n * 2; CREATE DOMAIN noted int DEFAULT note()""")
        for column in ("int DEFAULT note()", "int DEFAULT abs(true)", "int DEFAULT size()", "noted",
                       "int DEFAULT 1 CHECK (p = note())"):
            fails("23503", lambda: session.run(f"ALTER TABLE t ADD p {column} REFERENCES parent"))
            equal("0", session.query("SELECT count(*) FROM audit").value, column)
        equal([], session.query("SHOW JOBS").rows)
        session.run("ALTER TABLE t ADD CHECK (twice(id) > 0)")
        equal(1, len(session.query("SHOW JOBS").rows), "a function without a query leaves it online")


def outdate(cluster, session):
    """The session's next write to `gate` makes its statement run again."""
    session.run("SELECT FROM gate")
    with cluster[2].connect() as other:
        other.run("ALTER TABLE gate ADD extra int; ALTER TABLE gate DROP extra")


@test
def a_retry_leaves_no_trace_or_does_not_happen():
    with Cluster(nodes=2) as cluster, cluster[1].connect() as session:
        session.run("""CREATE TABLE gate (n int); INSERT INTO gate VALUES (0); CREATE TABLE seen (what text);
            CREATE ROLE visitor; GRANT ALL ON gate TO visitor; CREATE SEQUENCE s CACHE 10; CREATE SEQUENCE attempts;
            CREATE FUNCTION pass() RETURNS int LANGUAGE sql AS 'UPDATE gate SET n = n + 1 RETURNING n'""")
        for number, begin in enumerate(["", "BEGIN ISOLATION LEVEL READ COMMITTED; SELECT 1"]):
            outdate(cluster, session)
            drawn = session.query("SELECT setval('attempts', 1), nextval('s')").rows[0][1]
            session.run(begin)
            session.run(f"""DO $$ BEGIN
                INSERT INTO seen VALUES (concat_ws(' ', current_user, current_setting('TimeZone'), lastval(),
                    currval('s'), current_setting('app.new{number}', true) IS NULL));
                PERFORM nextval('s'), nextval('attempts'), pg_advisory_lock(1);
                SET app.new{number} = 'on'; SET TIME ZONE 'Asia/Tokyo'; SET ROLE visitor; PERFORM pass(); END $$""")
            session.run("COMMIT; RESET ROLE; RESET TIME ZONE")
            equal("3", session.query("SELECT currval('attempts')").value, "it ran twice")
            equal(f"cairn UTC {drawn} {drawn} t", session.query("DELETE FROM seen RETURNING what").value)
            equal([("t", "f")], session.query("SELECT pg_advisory_unlock(1), pg_advisory_unlock(1)").rows)
            for final in ["pg_advisory_unlock(2)", "pg_advisory_unlock_all()", "setval('s', nextval('s') - 1)"]:
                outdate(cluster, session)
                session.run("SELECT pg_advisory_lock(2)")
                session.run(begin)
                fails("40001", lambda: session.run(f"SELECT {final}, pass()"))
                session.run("ROLLBACK")
        outdate(cluster, session)
        equal("3", session.query("SELECT pg_advisory_lock(3), pg_advisory_unlock(3), pass()").rows[0][2])


@test
def a_conflict_at_the_commit_is_retried_only_if_nothing_was_sent():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as session, cluster[1].connect() as rival:
        def overtaken(statement):
            """The rival changes what add() has read, before the statement commits."""
            rival.run("SELECT pg_advisory_lock(1)")
            with ThreadPoolExecutor(1) as pool:
                result = pool.submit(session.query, statement)
                until("add() waits", lambda: rival.query("SELECT FROM pg_locks WHERE NOT granted").rows)
                rival.run("UPDATE gate SET n = n + 1")
                rival.run("SELECT pg_advisory_unlock(1)")
                return result.result()

        session.run("""CREATE TABLE gate (n int); INSERT INTO gate VALUES (0); CREATE TABLE added (n int);
            CREATE FUNCTION add() RETURNS int LANGUAGE plpgsql AS $$ DECLARE seen int := (SELECT n FROM gate); BEGIN
                PERFORM pg_advisory_xact_lock(1); INSERT INTO added VALUES (seen); RETURN seen; END $$;
            CREATE FUNCTION wrapped() RETURNS int STABLE LANGUAGE plpgsql AS 'BEGIN RETURN add(); END'""")
        equal([("1",)], overtaken("SELECT wrapped()").rows)
        overtaken("DECLARE c CURSOR WITH HOLD FOR SELECT add()")
        equal([("2",)], session.query("FETCH ALL FROM c").rows)
        fails("40001", lambda: overtaken(
            "DO $$ BEGIN FOR i IN 1..300 LOOP RAISE NOTICE '%', i; END LOOP; PERFORM add(); END $$"))
        equal(300, len(session.notices))
        equal([("1",), ("2",)], session.query("SELECT n FROM added ORDER BY n").rows)


@test
def a_historical_read_lends_privileges_only_to_definitions_that_are_still_current():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as session:
        definer = "RETURNS text STABLE SECURITY DEFINER LANGUAGE sql"
        session.run(f"""CREATE ROLE visitor; CREATE TABLE safe (code text); INSERT INTO safe VALUES ('1234');
            CREATE VIEW shown AS SELECT code FROM safe;
            CREATE FUNCTION helper() RETURNS text STABLE LANGUAGE sql AS 'SELECT code FROM safe';
            CREATE FUNCTION kept() {definer} AS 'SELECT left(code, 1) FROM safe';
            CREATE FUNCTION altered() {definer} AS 'SELECT code FROM safe';
            CREATE FUNCTION revoked() {definer} AS 'SELECT code FROM safe';
            CREATE FUNCTION by_helper() {definer} AS 'SELECT helper()';
            CREATE FUNCTION by_view() {definer} AS 'SELECT code FROM shown'""")
        past = "AS OF SYSTEM TIME " + session.query("SELECT cluster_logical_timestamp()").value
        session.run("""ALTER FUNCTION altered SECURITY INVOKER; REVOKE EXECUTE ON FUNCTION revoked FROM PUBLIC;
            CREATE OR REPLACE FUNCTION helper() RETURNS text RETURN '*';
            CREATE OR REPLACE VIEW shown AS SELECT '*'::text AS code""")
        equal("1234", session.query(f"SELECT altered() FROM safe {past}").value)
        session.run("SET ROLE visitor")
        equal("1", session.run(f"BEGIN {past}; SELECT kept(); COMMIT")[1].value)
        for name in ["altered", "revoked", "by_helper", "by_view"]:
            fails("42501", lambda: session.run(f"BEGIN {past}; SELECT {name}()"))
            session.run("ROLLBACK")


@test
def a_dump_restores_conditions_defaults_and_return_bodies():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as session:
        session.run("""CREATE TYPE mood AS ENUM ('calm', 'wild'); CREATE TABLE pet (mood text); CREATE SEQUENCE s;
            CREATE FUNCTION skip() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END';
            CREATE TRIGGER skip BEFORE INSERT ON pet FOR EACH ROW WHEN (NEW.mood::mood > 'calm')
                EXECUTE FUNCTION skip();
            CREATE FUNCTION zero() RETURNS int RETURN 0;
            CREATE FUNCTION pets(a int DEFAULT zero(), b bigint DEFAULT nextval('s')) RETURNS bigint
                RETURN a + b + (SELECT count(*) FROM pet)""")
        session.run("CREATE DATABASE copy")
        server, dump = ["-h", "127.0.0.1", "-p", str(cluster.port), "-U", "cairn"], f"{cluster.directory}/dump.sql"
        for command in (["pg_dump", *server, "-f", dump, "cairn"],
                        ["psql", *server, "-Xq", "-v", "ON_ERROR_STOP=1", "-f", dump, "copy"]):
            code, text = run_program(command)
            equal(0, code, text)
        with cluster[1].connect(database="copy") as copy:
            copy.run("SET search_path = ''; INSERT INTO public.pet VALUES ('calm'), ('wild')")
            equal("2", copy.query("SELECT public.pets()").value)


@test
def a_function_cannot_write_past_a_schema_change_or_a_bulk_load():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as session:
        session.run("""CREATE TABLE t (id int PRIMARY KEY, v int); CREATE INDEX ON t (v); INSERT INTO t VALUES (1, 1);
            CREATE FUNCTION bump() RETURNS int LANGUAGE plpgsql AS $$ BEGIN
                IF current_setting('app.busy', true) = 'on' THEN RETURN 0; END IF;
                SET LOCAL app.busy = 'on'; UPDATE t SET v = v + 1; RETURN 1; END $$;
            CREATE FUNCTION size() RETURNS int LANGUAGE sql AS 'SELECT count(*)::int FROM loaded';
            CREATE FUNCTION wrapped() RETURNS int STABLE LANGUAGE plpgsql AS 'BEGIN RETURN size(); END';
            CREATE FUNCTION lower(int) RETURNS int RETURN bump();
            CREATE FUNCTION skip() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END'""")
        fails("55006", lambda: session.run("ALTER TABLE t ADD w int DEFAULT bump()"))
        fails("0A000", lambda: session.run("CREATE TABLE loaded AS SELECT wrapped()"))
        fails("0A000", lambda: session.run(
            "CREATE TRIGGER skip AFTER UPDATE ON t FOR EACH ROW WHEN (lower(NEW.id) > 0) EXECUTE FUNCTION skip()"))
        equal([("1", "1")], session.query("SELECT * FROM t WHERE v > 0").rows)


@test
def a_return_body_may_call_itself_or_name_what_is_created_later():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as session:
        session.run("""CREATE FUNCTION product(n int) RETURNS int
                RETURN CASE WHEN n < 1 THEN 1 ELSE n * product(n - 1) END;
            CREATE FUNCTION total() RETURNS int RETURN (SELECT sum(n)::int FROM later);
            CREATE TABLE later AS SELECT 7 AS n""")
        equal([("120", "7")], session.query("SELECT product(5), total()").rows)


@test
def calls_do_not_limit_the_size_of_a_load_or_a_result():
    rows = [(i, "x" * 10000) for i in range(1000)]  # more than a session's memory
    insert = "INSERT INTO t SELECT same(g), repeat('x', 10000) FROM generate_series(0, 999) g"
    with Cluster(nodes=1, flags=["--sql-memory=16M"]) as cluster, cluster[1].connect() as session:
        session.run("""CREATE TABLE one AS SELECT 1 AS n;
            CREATE FUNCTION same(int) RETURNS int STABLE LANGUAGE sql AS 'SELECT $1 * n FROM one';
            CREATE FUNCTION valid(int) RETURNS bool LANGUAGE plpgsql AS 'BEGIN RETURN $1 >= 0; END';
            CREATE TABLE t (id int PRIMARY KEY CHECK (valid(id)), w text)""")
        for begin, load in [("", lambda: copy_rows(session, "t", rows)),
                            ("BEGIN; TRUNCATE t", lambda: copy_rows(session, "t", rows)),
                            ("BEGIN; TRUNCATE t", lambda: session.run(insert))]:
            session.run(begin)
            load()
            session.run("COMMIT")
            equal([("1000", "499500")], session.query("SELECT count(*), sum(id) FROM t").rows)
        wide = session.query("SELECT same(g), repeat(g::text, 3000) FROM generate_series(100, 999) g").rows
        equal([(str(g), str(g) * 3000) for g in range(100, 1000)], wide)


@test
def a_function_cannot_write_to_the_table_that_is_being_rewritten():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as session:
        session.run("""CREATE TABLE parent (id int PRIMARY KEY); INSERT INTO parent VALUES (1), (2);
            CREATE TABLE child (id int REFERENCES parent ON DELETE CASCADE, n int); INSERT INTO child VALUES (1, 0);
            CREATE FUNCTION run(q text) RETURNS int LANGUAGE plpgsql AS 'BEGIN EXECUTE q; RETURN 7; END'""")
        for write in ("UPDATE child SET n = 1", "INSERT INTO child VALUES (2)", "DELETE FROM parent", "TRUNCATE child"):
            for begin in ("BEGIN", "BEGIN; SAVEPOINT s"):
                fails("55006", lambda: session.run(f"{begin}; ALTER TABLE child ALTER n TYPE int USING run('{write}')"))
                session.run("ROLLBACK")
        session.run("ALTER TABLE child ALTER n TYPE int USING run('DELETE FROM parent WHERE id = 2')")
        equal([("1", "7")], session.query("SELECT * FROM child").rows)


@test
def an_on_commit_table_does_not_prevent_an_online_change():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as session:
        session.run("CREATE TABLE t AS SELECT 1 AS n; CREATE TEMP TABLE scratch (n int) ON COMMIT DELETE ROWS")
        storage = "SELECT relfilenode FROM pg_class WHERE relname = 't'"
        before = session.query(storage).value
        session.run("ALTER TABLE t ADD r float8 DEFAULT random()")
        equal(before, session.query(storage).value)


@test
def enum_variables_cost_no_request_after_an_unrelated_schema_change():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as session:
        session.run("CREATE TYPE light AS ENUM ('red'); ALTER TYPE light RENAME VALUE 'red' TO 'stop'")
        before = metric(cluster[1], "cairn_kv_local_calls_total")
        session.run("""DO $$ DECLARE held light := 'stop'; BEGIN
            CREATE TEMP TABLE scratch (n int); FOR i IN 1..1000 LOOP held := held; END LOOP; END $$""")
        requests = metric(cluster[1], "cairn_kv_local_calls_total") - before
        assert requests < 500, requests


@test
def raise_log_writes_one_line_to_the_log_of_the_node():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as sql:
        sql.run(r"DO $$ BEGIN RAISE LOG 'order % deleted%', 7, E'\nerror %s' USING DETAIL = 'by hand'; END $$")
        until("the line in the log", lambda: "message=order 7 deleted error %s detail=by hand" in cluster[1].log_tail())
