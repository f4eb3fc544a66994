"""Stored functions with the names of built-in ones, beyond tests/sql/scripts/functions/overloads.sql."""
import time

from cairntest.check import equal, fails, test
from cairntest.processes import Cluster, until
from test_basic import metric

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
