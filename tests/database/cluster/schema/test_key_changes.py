"""The markers that a change of a primary key leaves (sql_moves.h): no reader sees them.
What they do for waiting statements is in locks.txt."""
from cairntest.check import equal, test
from cairntest.processes import Cluster, temporary_directory, until
from helpers.feeds import NOW, brief, run_feed
from helpers.lock_scenarios import SCHEMA, Sessions
from helpers.nodes import cairn, metric

MOVES = ("UPDATE t SET id = 9 WHERE id = 1", "UPDATE t SET id = 1 WHERE id = 2")
CONTENTS = "SELECT string_agg(id || v, ' ' ORDER BY id) FROM t"


def make_table(sql):
    sql.query("CREATE TABLE t (id int PRIMARY KEY, v text UNIQUE); INSERT INTO t VALUES (1, 'a'), (2, 'b')")


def wait_without_a_restart(change, answer):
    """A statement after a schema change cannot be restarted, so it fails if it may have missed a row."""
    return [f"a: BEGIN; UPDATE job SET {change} WHERE id = 1",
            "b: BEGIN; CREATE TABLE scratch (); SELECT id FROM job WHERE n < 2 FOR UPDATE -> waits",
            "a: COMMIT",
            f"b -> {answer}"]


@test
def only_a_change_of_the_key_leaves_a_marker():
    with Cluster(nodes=1) as cluster:
        sessions = Sessions(cluster.nodes)
        sessions.observer.query(SCHEMA)
        sessions.play("a new key leaves one", wait_without_a_restart("id = 9", "40001"))
        sessions.play("and other changes leave none", wait_without_a_restart("n = 1", "1 2 3"))


@test
def feeds_backups_and_checks_do_not_see_markers():
    backups = temporary_directory()
    with Cluster() as source, source[1].connect() as sql:
        make_table(sql)
        run_feed(source, "t", "--name=f")
        cairn(source, "backup", f"--to={backups}")
        sql.query(MOVES[0])
        between = sql.query(NOW).value
        sql.query(MOVES[1])
        changes = brief(run_feed(source, "--name=f"))
        equal([("deleted", 1), {"id": 1, "v": "b"}, ("deleted", 2), {"id": 9, "v": "a"}], changes)
        equal(["reset", {"id": 1, "v": "b"}, {"id": 9, "v": "a"}], brief(run_feed(source, "t", "--initial-scan")))
        cairn(source, "check")
        cairn(source, "backup", f"--to={backups}")
        full = temporary_directory()
        cairn(source, "backup", f"--to={full}")
    for words, rows in (([f"--from={backups}"], "1b 9a"), ([f"--from={backups}", f"--at={between}"], "2b 9a"),
                        ([f"--from={full}"], "1b 9a")):
        with Cluster(nodes=1) as target:
            cairn(target, "restore", *words)
            with target[1].connect() as sql:
                equal(rows, sql.query(CONTENTS).value)
                equal("UPDATE 2", sql.query("UPDATE t SET id = id + 10").tag)
            cairn(target, "check")


@test
def a_dropped_table_is_swept_without_counting_its_markers():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as sql:
        make_table(sql)
        for statement in (*MOVES, "DROP TABLE t"):
            sql.query(statement)
        until("the table is swept", lambda: metric(cluster[1], "cairn_sql_swept_rows_total") > 0)
        equal(4, metric(cluster[1], "cairn_sql_swept_rows_total"), "two rows and their index entries")
        make_table(sql)
        equal("1a 2b", sql.query(CONTENTS).value)
        cairn(cluster, "check")
