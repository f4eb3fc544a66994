"""Which names and which versions a privilege check uses, and what it costs."""
from cairntest import pgwire
from cairntest.check import equal, fails, test
from cairntest.processes import Cluster
from helpers.nodes import metric


def answer(session, text):
    """The first value of the last result, or the SQLSTATE."""
    try:
        rows = session.run(text)[-1].rows
    except pgwire.PgError as error:
        return error.sqlstate
    return rows[0][0] if rows else None


@test
def a_grant_does_not_open_what_was_removed_before_it():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as admin:
        def now():
            return admin.query("SELECT cluster_logical_timestamp()").value

        def refusals(user, time):
            with cluster[1].connect(user=user) as session:
                return [answer(session, text) for text in (
                    f"SELECT * FROM s.t AS OF SYSTEM TIME {time}", f"READ FEED FOR s.t WITH (cursor = '{time}')",
                    f"READ FEED FOR s.t WITH (initial_scan, until = '{time}')",
                    f"BEGIN AS OF SYSTEM TIME {time}; TABLE s.t")].count("42501")

        admin.run("""CREATE SCHEMA s; CREATE TABLE s.t AS SELECT 1 AS id, 'x' AS secret; CREATE ROLE staff;
            CREATE USER granted; CREATE USER member; CREATE USER visitor; CREATE USER heir; CREATE USER auditor;
            CREATE USER early IN ROLE staff; GRANT SELECT ON s.t TO staff, visitor;
            GRANT USAGE ON SCHEMA s TO staff, granted, heir""")
        before = now()
        admin.run("""ALTER TABLE s.t DROP secret; GRANT SELECT ON s.t TO granted; GRANT staff TO member;
            GRANT USAGE ON SCHEMA s TO visitor; ALTER TABLE s.t OWNER TO heir; GRANT pg_read_all_data TO auditor""")
        after = now()
        for user in "granted", "member", "visitor":
            equal((4, 0), (refusals(user, before), refusals(user, after)), user)
        for user in "early", "heir", "auditor":
            equal(0, refusals(user, before), user)
        for text in ("REVOKE staff FROM member", "INSERT INTO s.t VALUES (2)", "DELETE FROM s.t",
                     "GRANT staff TO member"):
            admin.run(text)
        equal(1, refusals("member", after), "only the feed crosses the time without the privilege")


CASCADE = """CREATE ROLE keeper; CREATE ROLE team; CREATE USER clerk IN ROLE team;
    CREATE SCHEMA shop AUTHORIZATION keeper; CREATE SCHEMA code AUTHORIZATION keeper;
    CREATE SCHEMA logs AUTHORIZATION keeper; CREATE SCHEMA decoy AUTHORIZATION keeper;
    GRANT ALL ON SCHEMA public, shop, decoy TO PUBLIC; ALTER DATABASE cairn SET search_path = logs;
    SET ROLE keeper;
    CREATE TABLE shop.orders (id int PRIMARY KEY);
    CREATE TABLE shop.item (id int REFERENCES shop.orders ON DELETE CASCADE);
    INSERT INTO shop.orders VALUES (1); INSERT INTO shop.item VALUES (1);
    CREATE TABLE seen (what text); GRANT ALL ON shop.orders, shop.item, seen TO PUBLIC;
    CREATE TABLE shop.a AS SELECT 'shop'; CREATE TABLE code.b AS SELECT 'code'; CREATE TABLE logs.c AS SELECT 'logs';
    CREATE TABLE d AS SELECT 'public'; CREATE TABLE decoy.d AS SELECT 'decoy';
    CREATE FUNCTION f() RETURNS text RETURN 'public'; CREATE TYPE e AS ENUM ('public');
    SET ROLE team;
    CREATE TABLE shop.d AS SELECT 'team'; CREATE FUNCTION shop.f() RETURNS text RETURN 'team';
    CREATE TYPE shop.e AS ENUM ('team');
    RESET ROLE"""
TRIGGER = """CREATE OR REPLACE FUNCTION code.note() RETURNS trigger LANGUAGE plpgsql {clause} AS $$ BEGIN
        {first}; INSERT INTO public.seen SELECT {value}; RETURN OLD; END $$;
    DROP TRIGGER IF EXISTS note ON shop.item;
    CREATE TRIGGER note {when} DELETE ON shop.item FOR EACH ROW EXECUTE FUNCTION code.note()"""


@test
def a_cascade_resolves_no_name_by_the_callers_choice():
    """The caller's path leads to other objects in the first session, and to none in the second."""
    cases = [("", "NULL", "concat_ws(' ', (TABLE a), (TABLE b), (TABLE c), (TABLE d))", "shop code logs public", True),
             ("", "NULL", "f() || enum_first(NULL::e)", "publicpublic", False),
             ("", "NULL", "('d'::text::regclass = 'public.d'::regclass)::text", "true", True),
             ("", "NULL", "(TABLE pg_temp.d)", "42P01", False),
             ("", "TRUNCATE d", "(SELECT count(*) FROM public.d)", "0", True),
             ("", "CREATE TEMP TABLE a AS SELECT 'scratch'", "(TABLE a)", "scratch", False),
             ("", "SET LOCAL search_path = decoy", "(TABLE d)", "decoy", False),
             ("SET search_path = shop, decoy", "NULL", "(TABLE d)", "decoy", False)]
    with Cluster(nodes=1) as cluster, cluster[1].connect() as admin:
        admin.run(CASCADE)
        with cluster[1].connect(user="clerk") as clerk, cluster[1].connect(user="clerk") as plain:
            clerk.run("SET search_path = decoy; CREATE TEMP TABLE d AS SELECT 'temporary'")
            plain.run("SET search_path = nowhere")
            for when in ("BEFORE", "AFTER"):
                for clause, first, value, expected, differs in cases:
                    admin.run(TRIGGER.format(when=when, clause=clause, first=first, value=value))
                    for session, path in (plain, "nowhere"), (clerk, "decoy"):
                        seen = answer(session, "BEGIN; DELETE FROM shop.orders; TABLE public.seen")
                        equal("0A000" if differs and session is clerk else expected, seen, f"{when} {path} {value}")
                        equal(path, answer(session, "ROLLBACK; SHOW search_path"))
            # The function's plan is cached, and its path is the same in both cases.
            for table, expected in [("item", "temporary"), ("orders", "decoy")] * 2:
                equal(expected, answer(clerk, f"BEGIN; DELETE FROM shop.{table}; TABLE public.seen"))
                clerk.run("ROLLBACK")
        admin.run(TRIGGER.format(when="AFTER", clause="", first="NULL", value="(TABLE d)"))
        equal("decoy", answer(admin, "SET search_path = decoy; DELETE FROM shop.orders; TABLE public.seen"))


@test
def a_cascade_fails_if_a_name_means_another_object_on_the_callers_path():
    objects = """CREATE TABLE {0}.audit AS SELECT '{0}'; CREATE FUNCTION {0}.origin() RETURNS text RETURN '{0}';
        CREATE TYPE {0}.kind AS ENUM ('{0}'); CREATE SEQUENCE {0}.counter;"""
    rivals = ["(TABLE audit)", "origin()", "enum_first(NULL::kind)", "nextval('counter')", "to_regclass('audit')",
              "sqrt(4)"]
    with Cluster(nodes=1) as cluster, cluster[1].connect() as admin:
        admin.run(f"""{CASCADE}; CREATE SCHEMA clerk; GRANT USAGE ON SCHEMA clerk TO PUBLIC;
            {objects.format("public")} {objects.format("clerk")} GRANT ALL ON public.audit, public.counter TO keeper;
            CREATE FUNCTION clerk.sqrt(int) RETURNS int RETURN 0; CREATE FUNCTION clerk.f(date) RETURNS int RETURN 0""")
        with cluster[1].connect(user="clerk") as clerk:
            def seen(path):
                value = answer(clerk, f"BEGIN; SET search_path = {path}; DELETE FROM shop.orders; TABLE public.seen")
                clerk.run("ROLLBACK")
                return value

            for value in rivals:
                admin.run(TRIGGER.format(when="AFTER", clause="", first="NULL", value=value))
                expected = seen("public")
                assert expected in ("public", "1", "audit", "2"), expected
                equal(["0A000", "0A000"], [seen("clerk, public"), seen('"$user", public')], value)
                if value not in ("sqrt(4)", "nextval('counter')"):
                    equal(expected, seen("public, clerk"), value)
            for clause, value, expected in ("", "f()", "public"), ("SET search_path = clerk", "origin()", "clerk"):
                admin.run(TRIGGER.format(when="AFTER", clause=clause, first="NULL", value=value))
                equal(expected, seen("clerk, public"))


@test
def a_name_needs_usage_on_its_schema_to_become_a_regclass():
    named = ["setval('s.counter', 5)", "nextval('s.counter')", "currval('s.counter')", "nextval('s.counter'::text)",
             "'s.t'::regclass", "'s.t_pkey'::regclass", "'{s.t}'::regclass[]", "to_regclass('s.t')",
             "has_table_privilege('s.t', 'select')", "pg_get_serial_sequence('s.t', 'id')", "pg_relation_size('s.t')",
             "quoted()"]
    with Cluster(nodes=1) as cluster, cluster[1].connect() as admin:
        admin.run("""CREATE USER app; CREATE SCHEMA s; GRANT USAGE ON SCHEMA s TO app; CREATE SEQUENCE s.counter;
            CREATE TABLE s.t (id serial PRIMARY KEY); CREATE TABLE bill (n int DEFAULT nextval('s.counter'));
            CREATE VIEW v AS SELECT nextval('s.counter'); GRANT ALL ON s.counter, bill, v TO app;
            CREATE FUNCTION bound() RETURNS bigint RETURN nextval('s.counter');
            CREATE FUNCTION quoted() RETURNS bigint LANGUAGE plpgsql AS $$BEGIN RETURN nextval('s.counter'); END$$""")
        with cluster[1].connect(user="app") as app:
            for number, text in enumerate(named):
                app.run(f"PREPARE p{number} AS SELECT {text}; EXECUTE p{number}")
            app.prepare("given", "SELECT setval($1, 9)")
            app.execute("given", "s.counter")
            admin.run("REVOKE USAGE ON SCHEMA s FROM app")
            for number, text in enumerate(named):
                equal(["42501"] * 2, [answer(app, f"SELECT {text}"), answer(app, f"EXECUTE p{number}")], text)
            fails("42501", lambda: app.execute("given", "s.counter"))
            equal("42501", answer(app, "CREATE TEMP TABLE own (n int DEFAULT setval('s.counter', 1))"))
            stored = ["INSERT INTO bill DEFAULT VALUES RETURNING n", "TABLE v", "SELECT bound()"]
            equal(["10", "11", "12"], [answer(app, text) for text in stored])


VERSIONS = """DROP SCHEMA IF EXISTS s CASCADE; CREATE SCHEMA s; SET search_path = s; REVOKE staff, leaver FROM app;
    GRANT USAGE ON SCHEMA s TO app, leaver, heir;
    CREATE TABLE t AS SELECT 'old' AS card, 1 AS id; CREATE VIEW v AS SELECT card FROM t;
    CREATE FUNCTION f() RETURNS text SECURITY DEFINER LANGUAGE sql AS 'TABLE s.v';
    REVOKE ALL ON FUNCTION f FROM PUBLIC; GRANT ALL ON t, v TO staff;
    ALTER TABLE t OWNER TO leaver; ALTER VIEW v OWNER TO leaver; ALTER FUNCTION f OWNER TO leaver;"""
MASK = "CREATE OR REPLACE VIEW v AS SELECT 'new' AS card;"
READ, CALL = "GRANT SELECT ON t, v TO app;", "GRANT EXECUTE ON FUNCTION f TO app;"
CLOSE = "REVOKE USAGE ON SCHEMA s FROM app;"
# What precedes the snapshot, what follows it, the transaction's statement, and its answer.
GRANTS = [
    ("", READ, "TABLE s.v", "old"),
    ("", CALL, "SELECT s.f()", "old"),
    ("", "GRANT staff TO app", "TABLE s.t", "old"),
    ("", MASK + READ, "TABLE s.v", "40001"),
    ("", MASK + CALL, "SELECT s.f()", "40001"),
    ("", "TRUNCATE t;" + READ, "TABLE s.v", "40001"),
    ("", "ALTER TABLE t DROP card CASCADE; GRANT staff TO app", "TABLE s.t", "40001"),
    ("", "DROP TABLE t CASCADE; GRANT staff TO app", "TABLE s.t", "40001"),
    ("", MASK + "GRANT leaver TO app", "COMMENT ON VIEW s.v IS 'mine'; TABLE s.v", "40001"),
    ("", MASK + "GRANT leaver TO app", "ALTER FUNCTION s.f STABLE; SELECT s.f()", "40001"),
    (READ, CALL, "CREATE TEMP VIEW w AS TABLE s.v; TABLE w", "old"),
    (READ + CLOSE, MASK + "GRANT USAGE ON SCHEMA s TO app", "TABLE s.v", "40001"),
    (READ, MASK + "GRANT SELECT ON v TO heir", "TABLE s.v", "old"),
    (READ, "GRANT CREATE ON SCHEMA s TO heir", "INSERT INTO other SELECT id FROM s.t; COMMIT", None),
    (READ, "REASSIGN OWNED BY leaver TO heir", "TABLE s.v", "old"),
]
# These reach other nodes within a second.
REVOKES = [
    (READ, "ALTER VIEW v OWNER TO heir", "TABLE s.v", "42501"),
    (READ, MASK + "REVOKE ALL ON t FROM leaver", "TABLE s.v", "40001"),
    (READ, "REVOKE ALL ON t FROM app", "LOCK s.t IN ACCESS SHARE MODE", "42501"),
    (CALL, "REASSIGN OWNED BY leaver TO heir", "SELECT s.f()", "40001"),
    (CALL, CLOSE, "PREPARE p (text) AS SELECT $1; EXECUTE p (s.f())", "42501"),
    (CALL, CLOSE, "CREATE TEMP TABLE z (a text DEFAULT s.f())", "42501"),
]


@test
def a_check_never_combines_the_snapshot_with_the_present():
    with Cluster(nodes=2) as cluster, cluster[1].connect() as admin:
        admin.run("""CREATE USER app; CREATE ROLE staff; CREATE ROLE leaver; CREATE ROLE heir;
            CREATE TABLE other (a int); GRANT ALL ON other TO app; SET search_path = s""")
        for node, level, cases in ((1, "SERIALIZABLE", GRANTS + REVOKES), (2, "REPEATABLE READ", GRANTS)):
            for before, after, text, expected in cases:
                with cluster[node].connect() as local:  # so that this node caches nothing of the last case
                    local.run(VERSIONS + before)
                with cluster[node].connect(user="app") as app:
                    app.run(f"BEGIN ISOLATION LEVEL {level}; TABLE other")
                    admin.run(after)
                    equal(expected, answer(app, text), f"node {node}: {after} {text}")
                    app.run("ROLLBACK")


@test
def nested_definers_read_the_catalog_once_and_see_their_own_changes():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as admin:
        admin.run("""CREATE USER app; CREATE ROLE one; CREATE ROLE two; GRANT CREATE ON DATABASE cairn TO app;
            CREATE FUNCTION f(a int) RETURNS int SECURITY DEFINER SET search_path = public RETURN a;
            CREATE FUNCTION g(a int) RETURNS int SECURITY DEFINER SET search_path = public RETURN f(a);
            ALTER FUNCTION f OWNER TO one; ALTER FUNCTION g OWNER TO two""")
        with cluster[1].connect(user="app") as app:
            app.run("BEGIN; SELECT g(1)")
            for change in ("SELECT", "CREATE ROLE three"):
                admin.run(change)
                before = metric(cluster[1], "cairn_txn_begun_total")
                equal("500", answer(app, "SELECT count(g(i)) FROM generate_series(1, 500) i"))
                begun = metric(cluster[1], "cairn_txn_begun_total") - before
                assert begun < 250, begun
            equal("app", answer(app, "COMMIT; BEGIN; SAVEPOINT s; CREATE SCHEMA app; SELECT current_schema"))
            equal("public", answer(app, "ROLLBACK TO s; SELECT current_schema"))


@test
def temporary_tables_are_hidden_from_feeds_and_the_information_schema():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as owner, cluster[1].connect() as other:
        schema = answer(owner, "CREATE TEMP TABLE draft AS SELECT 1; SELECT pg_my_temp_schema()::regnamespace")
        equal("0A000", answer(other, f"READ FEED FOR {schema}.draft WITH (initial_scan)"))
        for view in ("tables", "columns"):
            count = f"SELECT count(*) FROM information_schema.{view} WHERE table_name = 'draft'"
            equal(("1", "0"), (answer(owner, count), answer(other, count)))


@test
def options_of_newer_dumps_are_obeyed_or_refused():
    script = [
        ("GRANT staff TO anna WITH INHERIT FALSE", "0A000"),
        ("GRANT staff TO anna WITH INHERIT TRUE, SET FALSE", "0A000"),
        ("GRANT staff TO bert WITH INHERIT TRUE", "0A000"),
        ("GRANT staff TO anna WITH INHERIT", "42601"),
        ("GRANT staff TO anna WITH ADMIN OPTION, INHERIT TRUE, SET TRUE GRANTED BY cairn", None),
        ("SELECT admin_option FROM pg_auth_members", "t"),
        ("GRANT staff TO anna WITH ADMIN FALSE; SELECT admin_option FROM pg_auth_members", "f"),
        ("REVOKE INHERIT OPTION FOR staff FROM anna", "0A000"),
        ("GRANT staff TO bert WITH INHERIT FALSE; SELECT pg_has_role('bert', 'staff', 'member')", "t"),
        ("GRANT MAINTAIN ON t TO staff; SELECT has_table_privilege('anna', 't', 'SELECT')", "f"),
        ("GRANT SELECT, MAINTAIN ON t TO staff; SELECT has_table_privilege('anna', 't', 'SELECT')", "t"),
        ("SELECT has_table_privilege('bert', 't', 'SELECT')", "f"),
        ("ALTER DEFAULT PRIVILEGES GRANT SELECT, MAINTAIN ON TABLES TO staff", None),
        ("SELECT pg_has_role('pg_monitor', 'pg_read_all_stats', 'member')", "t")]
    with Cluster(nodes=1) as cluster, cluster[1].connect() as admin:
        admin.run("CREATE ROLE staff; CREATE ROLE anna; CREATE ROLE bert NOINHERIT; CREATE TABLE t (a int)")
        for text, expected in script:
            equal(expected, answer(admin, text), text)


@test
def only_the_function_that_is_called_needs_usage():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as admin:
        admin.run("""CREATE ROLE clerk; CREATE SCHEMA closed; CREATE FUNCTION closed.lower(int) RETURNS text RETURN 'x';
            GRANT CREATE ON SCHEMA public TO clerk; SET ROLE clerk; SET search_path = public, closed;
            PREPARE p (text) AS SELECT WHERE $1 = ''""")
        for text in ("CREATE TABLE t (a text CHECK (t.a = lower({})))", "ALTER TABLE t ADD b text DEFAULT lower({})",
                     "ALTER TABLE t ALTER a SET DEFAULT lower({})", "EXECUTE p (lower({}))",
                     "CREATE FUNCTION f(a text DEFAULT lower({})) RETURNS int RETURN 1"):
            equal("42501", answer(admin, text.format(1)), text)
            equal(None, answer(admin, text.format("'A'::text")), text)


@test
def an_ordinary_owners_using_expression_sees_the_old_columns():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as admin:
        admin.run("""CREATE ROLE clerk; CREATE SCHEMA closed; CREATE FUNCTION closed.f(text) RETURNS int RETURN 1;
            GRANT CREATE ON SCHEMA public TO clerk; SET ROLE clerk; CREATE TABLE t AS SELECT 'abc' AS a, 'x' AS b""")
        equal("42501", answer(admin, "ALTER TABLE t ALTER a TYPE int USING closed.f(a)"))
        equal("3", answer(admin, "ALTER TABLE t ALTER a TYPE int USING length(a); TABLE t"))
        equal("xxx", answer(admin, "ALTER TABLE t DROP b, ALTER a TYPE text USING repeat(b, a); TABLE t"))
