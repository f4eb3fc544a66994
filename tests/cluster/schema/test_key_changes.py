"""The markers that a change of a primary key leaves (sql_moves.h): they need feature level 2, and no reader sees them.
What they do for waiting statements is in locks.txt."""
from cairntest.check import equal, test, within
from cairntest.processes import Cluster, temporary_directory, until
from helpers.feeds import NOW, brief, run_feed
from helpers.lock_scenarios import SCHEMA, Sessions, scenarios
from helpers.nodes import cairn, metric

FOLLOWERS = ("a row is followed although another one has taken its key",
             "a scan finds a row that has moved behind it",
             "a child is followed when a cascade changes its primary key",
             "a cascade follows a child whose primary key changed during the wait",
             "FOR KEY SHARE follows a row although another one has taken its key",
             "a cursor skips a row that was deleted during the wait")
MOVES = ("UPDATE t SET id = 9 WHERE id = 1", "UPDATE t SET id = 1 WHERE id = 2")
CONTENTS = "SELECT string_agg(id || v, ' ' ORDER BY id) FROM t"


def cluster_at_level_1():
    """Not started. Its node supports level 2."""
    cluster = Cluster(nodes=1, flags=["--max-feature-level=1"]).start()
    cluster.kill_all()
    cluster.flags.remove("--max-feature-level=1")
    return cluster


def make_table(sql):
    sql.query("CREATE TABLE t (id int PRIMARY KEY, v text UNIQUE); INSERT INTO t VALUES (1, 'a'), (2, 'b')")


def wait_without_a_restart(change, answer):
    """A statement after a schema change cannot be restarted, so it fails if it may have missed a row."""
    return [f"a: BEGIN; UPDATE job SET {change} WHERE id = 1",
            "b: BEGIN; CREATE TABLE scratch (); SELECT id FROM job WHERE n < 2 FOR UPDATE -> waits",
            "a: COMMIT",
            f"b -> {answer}"]


class Level0Sessions(Sessions):
    """pg_blocking_pids knows no row locks at level 0, but the node counts its lock waits."""

    def __init__(self, node):
        super().__init__([node])
        self.node = node

    def step(self, line):
        self.waits_before = metric(self.node, "cairn_store_lock_waits_total")
        super().step(line)

    def is_blocked(self, name):
        return metric(self.node, "cairn_store_lock_waits_total") > self.waits_before


def check_followers(sessions):
    sessions.observer.query(SCHEMA)
    lines = dict(scenarios())
    for title in FOLLOWERS:
        sessions.play(title, lines[title])
    sessions.play("no row is skipped", wait_without_a_restart("n = 1", "40001"))


@test
def at_level_0_any_changed_row_restarts_a_statement():
    with Cluster(nodes=1, flags=["--max-feature-level=0"]) as cluster:
        check_followers(Level0Sessions(cluster[1]))


@test
def at_level_1_any_changed_row_restarts_a_statement():
    with Cluster(nodes=1, flags=["--max-feature-level=1"]) as cluster:
        sessions = Sessions(cluster.nodes)
        check_followers(sessions)
        sessions.play("a single statement is restarted too", [
            "a: BEGIN; UPDATE job SET id = 9 WHERE id = 1",
            "b: UPDATE job SET n = 1 WHERE state = 'stale' RETURNING id -> waits",
            "a: COMMIT",
            "b -> 9"])
        sessions.play("and so is a second attempt", [
            "a: BEGIN; UPDATE job SET n = 1 WHERE id = 1; INSERT INTO job VALUES (4, 'new', 0, 1)",
            "c: BEGIN; UPDATE job SET n = 1 WHERE id = 3",
            "b: BEGIN; SELECT 1; UPDATE job SET n = 2 WHERE n < 2 -> waits",
            "a: COMMIT",
            "a: BEGIN; UPDATE job SET id = 9 WHERE id = 4",
            "c: COMMIT",
            "b -> waits",
            "a: COMMIT",
            "b -> UPDATE 4"])


@test
def statements_that_wait_during_the_activation_follow_their_rows():
    with cluster_at_level_1() as cluster:
        sessions = Sessions(cluster.nodes)
        sessions.observer.query(SCHEMA)
        sessions.observer.query("INSERT INTO job VALUES (1, 'stale', 10, 0)")
        make_table(sessions.observer)
        for line in ("a: BEGIN; UPDATE job SET id = 9; SELECT FROM t FOR UPDATE",
                     "b: BEGIN; SELECT 1; UPDATE job SET n = 1 WHERE state = 'stale' RETURNING id -> waits",
                     "c: BEGIN; SELECT 1; SELECT id FROM t WHERE v = 'a' FOR UPDATE -> waits"):
            sessions.step(line)
        within(cairn(cluster, "cluster", "upgrade"), "node 1 is prepared", "is at feature level 7")
        for line in ("a: UPDATE t SET id = 8 WHERE id = 1; COMMIT", "b -> 9", "c -> 8", "b: COMMIT", "c: COMMIT"):
            sessions.step(line)
        sessions.play("now there is a marker", wait_without_a_restart("id = 9", "40001"))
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
    with Cluster(nodes=1, flags=["--max-feature-level=1"]) as target:
        within(cairn(target, "restore", f"--from={backups}", status=1), "feature level 7")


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
