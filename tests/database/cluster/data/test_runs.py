"""Bulk writes that travel as runs, whose rows everything that reads them later must see once.

CLUSTER_ENGINE chooses the engine; `make soak` tries them all.
"""
import os

from cairntest.check import equal, fails, slow, within
from cairntest.processes import CAIRN, CAIRND, SLOW, Cluster, run_program, temporary_directory
from helpers.feeds import NOW, brief, run_feed

ROWS = 45_000  # a first portion, and several that have grown
SUMMARY = "SELECT count(*), sum(id), sum(n), count(*) FILTER (WHERE token = md5(id::text)) FROM t"


def query(node, sql):
    with node.connect(timeout_s=120 * SLOW) as connection:
        return connection.query(sql)


def succeeds(cluster, *words):
    status, text = cluster.cairn(*words, deadline_s=120 * SLOW)
    equal(0, status, text)
    return text


def load(node, ids):
    """The primary keys ascend, and the tokens fall between those of every earlier portion."""
    with node.connect(timeout_s=120 * SLOW) as connection:
        connection.run(f"TRUNCATE t; INSERT INTO t SELECT g, md5(g::text), 0 FROM ({ids}) ids (g)")


def expect(node, ids, updated, moment=""):
    row = query(node, SUMMARY + (f" AS OF SYSTEM TIME {moment}" if moment else "")).rows[0]
    equal([len(ids), sum(ids), updated, len(ids)], [int(value) for value in row])


@slow
def runs_reach_feeds_history_backups_checks_and_recovery():
    backups, ids = temporary_directory(), range(1, ROWS + 1)
    all_ids, kept = f"SELECT generate_series(1, {ROWS})", [id for id in ids if id % 9]
    with Cluster(flags=["--range-size=4M"]) as cluster, Cluster(nodes=1) as restored:
        node = cluster[1]
        query(node, "CREATE TABLE t (id int PRIMARY KEY, token text UNIQUE, n int)")
        run_feed(cluster, "t", "--name=f")
        succeeds(cluster, "backup", f"--to={backups}")
        within(fails("23505", lambda: load(node, all_ids + " UNION ALL SELECT 20000")).fields["D"], "(20000)")
        load(node, all_ids)
        equal(list(ids), sorted(row["id"] for row in brief(run_feed(cluster, "--name=f")) if row != "reset"))
        loaded = query(node, NOW).value
        query(node, "CREATE INDEX ON t (n, id)")
        equal("UPDATE 9000", query(cluster[2], "UPDATE t SET n = 1 WHERE id % 5 = 0").tag)
        equal("DELETE 5000", query(cluster[3], "DELETE FROM t WHERE id % 9 = 0").tag)
        cluster.kill_all()
        recovered = os.path.join(cluster.directory, "recovered")
        cluster.start()
        expect(cluster[2], ids, 0, loaded)
        equal(9000 + 5000, len(brief(run_feed(cluster, "--name=f"))))
        succeeds(cluster, "backup", f"--to={backups}")
        succeeds(restored, "restore", f"--from={backups}")
        for each in cluster, restored:
            expect(each[1], kept, 8000)
            within(succeeds(each, "check"), "no differences found")
        query(node, "UPDATE t SET n = 0 WHERE id <= 9000")  # so that the log has a run to replay
        cluster.await_converged()
        cluster.kill_all()
        status, text = run_program([CAIRN, "recover", node.data, f"--output={recovered}"])
        equal(0, status, text)
        node.command = lambda: [CAIRND, f"--port={node.port}", f"--data={recovered}", *cluster.flags]
        expect(node.start().await_serving(), kept, 6400)
