"""Stored functions with the names of built-in ones, beyond tests/sql/scripts/functions/overloads.sql."""
from cairntest.check import equal, fails, test
from cairntest.processes import Cluster, until

OWN_SQRT = "CREATE FUNCTION sqrt(n int) RETURNS int IMMUTABLE RETURN -n"


@test
def no_role_captures_the_calls_of_another():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as session:
        session.run(f"""CREATE ROLE guest; CREATE ROLE other; GRANT CREATE ON SCHEMA public TO guest;
            CREATE FUNCTION of_admin() RETURNS float8 SECURITY DEFINER LANGUAGE sql AS 'SELECT sqrt(4)';
            SET ROLE guest; {OWN_SQRT}; CREATE FUNCTION of_guest() RETURNS float8 LANGUAGE sql AS 'SELECT sqrt(4)'""")
        session.run("PREPARE calls AS SELECT sqrt(4)::int, public.sqrt(4), of_admin(), of_guest()")
        for role, unqualified in [("guest", "-4"), ("other", "2"), ("guest", "-4"), ("NONE", "2")]:
            session.run(f"SET ROLE {role}")
            equal([(unqualified, "-4", "2", "-4")], session.query("EXECUTE calls").rows)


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
        equal([("2", "-4")], session.query("SELECT indexed(n), plain(n) FROM t WHERE indexed(n) = 2").rows)
        fails("0A000", lambda: session.run("CREATE INDEX ON t (plain(n))"))
        session.run("CREATE INDEX ON t (n, indexed(n))")


@test
def built_in_functions_win_until_level_6():
    with Cluster(nodes=1, flags=["--max-feature-level=5"]) as cluster, cluster[1].connect() as session:
        fails("0A000", lambda: session.run(OWN_SQRT))
        session.run(f"CREATE SCHEMA own; SET search_path = own; {OWN_SQRT}")
        equal("2", session.query("SELECT sqrt(4)").value)
