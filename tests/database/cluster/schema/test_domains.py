"""Domains across nodes, and their refused forms."""
from cairntest.check import equal, test
from cairntest.processes import Cluster
from helpers.statements import error_of, sqlstate_of


@test
def statements_follow_a_domain_that_another_node_replaces():
    with Cluster(nodes=2) as cluster, cluster[1].connect() as admin, cluster[2].connect() as user:
        admin.run("CREATE DOMAIN small int CHECK (VALUE < 10); CREATE TABLE t (a int)")
        user.prepare("cast", "SELECT $1::small")
        user.prepare("add", "INSERT INTO t VALUES ($1)")
        equal("7", user.execute("cast", "7").value)
        user.execute("add", "1")
        admin.run("DROP DOMAIN small; CREATE DOMAIN small int CHECK (VALUE < 5); ALTER TABLE t ALTER a TYPE small")
        equal("23514", sqlstate_of(user.execute, "add", "7"))
        equal("23514", sqlstate_of(user.execute, "cast", "7"))
        admin.run("ALTER TABLE t ALTER a TYPE int; DROP DOMAIN small; CREATE DOMAIN small int")
        user.execute("add", "7")
        equal("7", user.execute("cast", "7").value)

        user.run("BEGIN; CREATE TABLE u (a small)")
        admin.run("DROP DOMAIN small")
        equal("40001", sqlstate_of(user.run, "COMMIT"))


@test
def unsupported_forms_of_domains_are_refused_by_name():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as sql:
        sql.run("CREATE DOMAIN d int; CREATE FUNCTION f(x int) RETURNS bool RETURN x > 0; CREATE TEMP SEQUENCE s")
        for statement, words in [("ALTER DOMAIN d ADD CHECK (VALUE > 0)", "ALTER DOMAIN ... ADD"),
                                 ("ALTER DOMAIN d SET NOT NULL", "ALTER DOMAIN ... SET"),
                                 ("ALTER DOMAIN d RENAME CONSTRAINT a TO b", "ALTER DOMAIN ... RENAME"),
                                 ("CREATE TABLE t (a d[])", "arrays of domains"),
                                 ("CREATE FUNCTION g(_d) RETURNS int RETURN 1", "arrays of domains"),
                                 ("CREATE DOMAIN e int[]; SELECT NULL::e[]", "arrays of domains"),
                                 ("CREATE DOMAIN e d", "other domains"),
                                 ("CREATE DOMAIN e int CHECK (VALUE::d > 0)", "other domains"),
                                 ("CREATE DOMAIN e int CHECK (f(VALUE))", "stored functions"),
                                 ("CREATE DOMAIN e int DEFAULT nextval('s')", "temporary objects")]:
            error = error_of(sql.run, statement)
            equal(("0A000", True), (error.sqlstate, words in str(error)), f"{statement}: {error}")
        equal("54000", sqlstate_of(sql.run, "CREATE DOMAIN e int" + " CHECK (true)" * 101))


@test
def a_record_that_a_trigger_returns_is_checked_against_the_domains():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as sql:
        sql.run("""CREATE DOMAIN d int CHECK (VALUE > 0); CREATE TABLE t (a d);
            CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql
                AS 'DECLARE r record; BEGIN SELECT NEW.a - 1 INTO r; RETURN r; END';
            CREATE TRIGGER f BEFORE INSERT ON t FOR EACH ROW EXECUTE FUNCTION f()""")
        equal("1", sql.query("INSERT INTO t VALUES (2) RETURNING a").value)
        equal("23514", sqlstate_of(sql.run, "INSERT INTO t VALUES (1)"))


@test
def an_array_of_a_subquery_is_not_in_the_domain_of_its_elements():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as sql:
        sql.run("CREATE DOMAIN d int; CREATE TABLE t AS SELECT ARRAY(SELECT 1::d) AS a")
        equal("integer[]", sql.query("INSERT INTO t VALUES ('{2}') RETURNING pg_typeof(a)").value)


@test
def a_check_can_name_no_column_but_value():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as sql:
        for sqlstate, name in [("42703", "tableoid"), ("42703", "d"), ("42P01", "d.value"), ("42P01", "d.*")]:
            equal(sqlstate, sqlstate_of(sql.run, f"CREATE DOMAIN d int CHECK (to_json({name}) IS NULL)"), name)


@test
def the_checks_of_returned_rows_release_their_memory():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as sql:
        sql.run("""CREATE DOMAIN d text CHECK (VALUE ~ '^[0-9]+@'); SET statement_memory = '8MB';
            CREATE FUNCTION f() RETURNS SETOF d LANGUAGE sql AS $$SELECT generate_series(1, 5000) || '@'$$""")
        equal("5000", sql.query("SELECT count(DISTINCT f) FROM f()").value)


@test
def a_view_can_be_replaced_by_one_that_gets_the_domain_from_a_function():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as sql:
        sql.run("CREATE DOMAIN d varchar(3); CREATE FUNCTION f() RETURNS d RETURN 'b'")
        for value, expected in [("'a'::d", "a"), ("f()", "b"), ("'c'::d", "c")]:
            sql.run(f"CREATE OR REPLACE VIEW v AS SELECT {value} AS a")
            equal(expected, sql.query("TABLE v").value)
