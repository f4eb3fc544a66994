"""A busy sequence on real nodes. tests/database/sim/transactions/test_sim_sequences.c has the seeded histories."""
import os
import signal

from cairntest.check import equal, fails, slow, test
from cairntest.processes import Cluster, temporary_directory, until
from cairntest.serials import Serials
from helpers.nodes import cairn, leader_of_everything

ROUNDS = int(os.environ.get("CLUSTER_ROUNDS", "1"))
WINDOW_VALUES = 128


def ask(node, statement):
    with node.connect() as sql:
        return int(sql.query(statement).value)


@test
def concurrent_inserts_through_all_nodes_leave_no_gap():
    with Cluster(flags=["--placed-by-hand"]) as cluster:
        with Serials(cluster) as serials:
            serials.await_progress()
            serials.await_progress()
        equal(list(range(1, len(serials.keys) + 1)), sorted(serials.keys))
        equal(len(serials.keys), ask(cluster[2], "SELECT last_value FROM serials_id_seq"))


@test
def a_clean_stop_leaves_no_gap():
    with Cluster(nodes=1) as cluster:
        node = cluster[1]
        with node.connect() as sql:
            sql.query("CREATE SEQUENCE s")
            sql.query("DO $$ BEGIN FOR i IN 1..100 LOOP PERFORM nextval('s'); END LOOP; END $$")
            node.process.send_signal(signal.SIGTERM)
            node.await_end()
        equal(101, ask(node.start().await_serving(), "SELECT nextval('s')"))


@test
def a_clean_stop_of_one_of_three_nodes_leaves_no_gap():
    """The session is in a transaction at the signal, so its sequence is still busy when it leaves."""
    with Cluster() as cluster:
        for name, is_leader in ("on_leader", True), ("on_follower", False):
            leader = leader_of_everything(cluster)
            node = next(each for each in cluster.nodes if (each is leader) == is_leader)
            other = next(each for each in cluster.nodes if each is not node)
            with node.connect() as sql:
                sql.query(f"CREATE SEQUENCE {name}")
                sql.query("BEGIN")
                sql.query(f"DO $$ BEGIN FOR i IN 1..100 LOOP PERFORM nextval('{name}'); END LOOP; END $$")
                node.process.send_signal(signal.SIGTERM)
                sql.query("COMMIT")
                node.await_end()
            equal(101, ask(other, f"SELECT nextval('{name}')"), name)
            node.start().await_serving()


@test
def the_first_value_after_a_restart_reaches_a_node_with_an_old_descriptor():
    insert = "INSERT INTO orders DEFAULT VALUES RETURNING id"
    with Cluster() as cluster, cluster[1].connect() as changer, cluster[2].connect() as user:
        changer.run("CREATE SEQUENCE invoice CACHE 30; CREATE TABLE orders (id int GENERATED ALWAYS AS IDENTITY)")
        for change, draw, expected in [("ALTER SEQUENCE invoice RESTART WITH 500", "SELECT nextval('invoice')", "500"),
                                       ("ALTER SEQUENCE invoice INCREMENT 2", "SELECT nextval('invoice')", "531"),
                                       ("ALTER TABLE orders ALTER id RESTART WITH 70", insert, "70"),
                                       ("TRUNCATE orders RESTART IDENTITY", insert, "1")]:
            user.run(draw)
            changer.run(change)
            equal(expected, user.query(draw).value, change)


@test
def currval_is_refused_where_every_row_would_get_the_value_of_the_last():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as sql:
        sql.run("CREATE TABLE t (id serial, name text); INSERT INTO t (name) VALUES ('a'), ('b')")
        for statement in ("WITH i AS (INSERT INTO t (name) VALUES ('c'), ('d') RETURNING id) SELECT lastval() FROM i",
                          "BEGIN; ALTER TABLE t ADD n serial, ADD m int DEFAULT currval('t_n_seq')"):
            fails("0A000", lambda: sql.query(statement))
            sql.run("ROLLBACK")
        equal("4", sql.query("SELECT currval('t_id_seq')").value)


WRITE = "WITH w AS (INSERT INTO a VALUES (DEFAULT), (DEFAULT), (DEFAULT) RETURNING id) "


@test
def currval_stays_refused_after_a_function_has_run_a_write_in_with():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as sql:
        sql.run("""CREATE TABLE a (id serial); CREATE TABLE b (id serial);
            CREATE FUNCTION f() RETURNS int LANGUAGE plpgsql AS $$ DECLARE n int; BEGIN
                WITH v AS (INSERT INTO b VALUES (DEFAULT), (DEFAULT) RETURNING id) SELECT max(id) INTO n FROM v;
                RETURN n; END $$""")
        equal([("2", "2"), ("4", "4"), ("6", "6")], sql.query(WRITE + "SELECT f(), currval('b_id_seq') FROM w").rows)
        for statement in (WRITE + "SELECT id, f(), currval('a_id_seq') FROM w",
                          WRITE.replace("RETURNING id", "RETURNING id, f()") + "SELECT currval('a_id_seq') FROM w"):
            fails("0A000", lambda: sql.query(statement))


@test
def currval_works_once_the_written_rows_are_consumed_or_the_sequence_is_set():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as sql:
        sql.run("CREATE TABLE a (id serial)")
        for query, rows in (("SELECT count(*), currval('a_id_seq') FROM w", [("3", "3")]),
                            ("SELECT n, lastval() FROM (SELECT max(id) AS n FROM w) m", [("6", "6")]),
                            ("SELECT id, lastval() FROM w ORDER BY id", [("7", "9"), ("8", "9"), ("9", "9")]),
                            ("SELECT setval('a_id_seq', 100), currval('a_id_seq') FROM w", [("100", "100")] * 3)):
            equal(rows, sql.query(WRITE + query).rows, query)
        for query in ("SELECT sum(lastval()) FROM w", "SELECT count(*) FROM w WHERE id = lastval()",
                      "SELECT count(*), lastval() FROM (TABLE w LIMIT 1) l", "SELECT id FROM w ORDER BY lastval()",
                      "SELECT setval('a_id_seq', 200, false), lastval() FROM w"):
            fails("0A000", lambda: sql.query(WRITE + query))


def disturb(cluster, serials, number):
    """Yields after each event."""
    until("a split", lambda: cluster.cairn("range", "split", f"/101/1/{number}")[0] == 0)
    yield
    for row in cluster.status_table(1):
        cluster.cairn("range", "transfer", row["range"], str(number % 3 + 1), "--force")
    yield
    victim = cluster[number % 3 + 1]
    victim.process.send_signal(signal.SIGSTOP)
    try:
        serials.await_progress()
    finally:
        victim.process.send_signal(signal.SIGCONT)
    yield
    victim = cluster.clock_leader()
    victim.kill()
    yield
    victim.start().await_serving()
    with victim.connect() as sql:
        until("setval", lambda: sql.query(f"SELECT setval('serials_id_seq', {(number + 1) * 10**7})"))
    yield


@slow
def no_key_is_given_twice_through_faults_and_a_restore():
    backups = temporary_directory()
    with Cluster() as cluster, Serials(cluster) as serials:
        serials.await_progress()
        for number in range(ROUNDS):
            for _ in disturb(cluster, serials, number):
                serials.await_progress()
        cairn(cluster, "backup", f"--to={backups}")
    with Cluster(nodes=1) as target:
        cairn(target, "restore", f"--from={backups}")
        largest = ask(target[1], "SELECT max(id) FROM serials")
        in_flight = len(serials.threads)
        assert largest < ask(target[1], "SELECT nextval('serials_id_seq')") <= largest + in_flight + WINDOW_VALUES + 1
