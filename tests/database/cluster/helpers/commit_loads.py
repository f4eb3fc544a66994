"""Transactions with very many reads, locks or foreign keys, and what their ends cost the event loops of a cluster.

Each load checks its result. It also checks that its locks are released, and that its last read is still validated.
"""
import os

from cairntest.check import equal, fails, say
from cairntest.processes import SLOW, Cluster, until
from helpers import wire
from helpers.nodes import loop_cpu_ms, metric

CPU_MS_MAX = 50
PATIENCE_S = 600
BATCH_ROWS = 5000  # of the preparation, whose writes must not make the longest iteration
LEVELS = "READ COMMITTED", "SERIALIZABLE"


class Scene:
    """`parent` has the even keys up to 2 * rows. `sql` runs the loads, and `other` is a client of the last node."""

    def __init__(self, cluster, rows, ranges):
        self.cluster, self.rows, self.last = cluster, rows, 2 * rows
        self.sql = cluster[1].connect(timeout_s=PATIENCE_S)
        self.other = cluster.nodes[-1].connect(timeout_s=PATIENCE_S)
        self.sql.query("CREATE TABLE parent (id int PRIMARY KEY, v int)")
        self.sql.query("INSERT INTO parent VALUES (-1, 0), (-2, 0)")  # rows that no load reads
        table = self.sql.query("SELECT relfilenode FROM pg_class WHERE relname = 'parent'").value
        for k in range(1, ranges):
            until("a split", lambda: cluster.cairn("range", "split", f"/{table}/1/{self.last * k // ranges}")[0] == 0)
        for first in range(1, rows + 1, BATCH_ROWS):
            last = min(rows, first + BATCH_ROWS - 1)
            self.sql.query(f"INSERT INTO parent SELECT 2 * g, 0 FROM generate_series({first}, {last}) g")

    def begin(self, level, query):
        """Begins a transaction with a query that returns one row for each parent."""
        self.sql.query(f"BEGIN ISOLATION LEVEL {level}")
        equal(str(self.rows), self.sql.query(f"SELECT count(*) FROM ({query}) s").value)

    def write_and_commit(self):
        before = int(self.other.query("SELECT v FROM parent WHERE id = -1").value)
        self.sql.query("UPDATE parent SET v = v + 1 WHERE id = -1")
        self.other.query("UPDATE parent SET v = v + 1 WHERE id = -2")  # so there is a write to validate against
        equal("COMMIT", self.sql.query("COMMIT").tag)
        equal(str(before + 1), self.other.query("SELECT v FROM parent WHERE id = -1").value)

    def lock_both_ends(self):
        return self.other.query(f"SELECT id FROM parent WHERE id IN (2, {self.last}) FOR UPDATE NOWAIT").count

    def shuffled_keys(self):
        return f"(SELECT 2 + 2 * (g::bigint * 7919 % {self.rows})::int AS k FROM generate_series(1, {self.rows}) g)"


def reads(scene, condition):
    query = f"SELECT FROM {scene.shuffled_keys()} keys, LATERAL (SELECT v FROM parent WHERE {condition} LIMIT 2) p"
    scene.begin("SERIALIZABLE", query)
    scene.write_and_commit()
    scene.begin("SERIALIZABLE", query)
    scene.other.query(f"UPDATE parent SET v = v + 1 WHERE id = {scene.last}")
    fails("40001", scene.write_and_commit)
    scene.sql.query("ROLLBACK")


def point_reads(scene):
    reads(scene, "id = k")


def scanned_spans(scene):
    reads(scene, "id >= k AND id < k + 1")


def row_locks(scene):
    def finish(script):
        return lambda: scene.sql.run(script)
    for level in LEVELS:
        for mode, end in (("UPDATE", scene.write_and_commit), ("SHARE", scene.write_and_commit),
                          ("UPDATE", finish("COMMIT")), ("SHARE", finish("ROLLBACK"))):
            scene.begin(level, f"SELECT FROM parent WHERE id > 0 FOR {mode}")
            fails("55P03", scene.lock_both_ends)
            end()
            equal(2, scene.lock_both_ends())


def locks_behind_a_savepoint(scene):
    scene.sql.run("BEGIN ISOLATION LEVEL READ COMMITTED; SAVEPOINT before")
    equal(str(scene.rows), scene.sql.query("SELECT count(*) FROM (SELECT FROM parent WHERE id > 0 FOR UPDATE) s").value)
    scene.sql.query("ROLLBACK TO before")
    equal(2, scene.lock_both_ends())
    scene.write_and_commit()


def foreign_keys(scene):
    rows = [(i, 2 + 2 * (i * 7919 % scene.rows)) for i in range(1, scene.rows + 1)]
    for number, level in enumerate(LEVELS):
        child = f"child{number}"
        scene.sql.query(f"CREATE TABLE {child} (id int PRIMARY KEY, parent int REFERENCES parent)")
        scene.sql.query(f"INSERT INTO {child} VALUES (0, NULL)")  # an empty table would be loaded in another way
        scene.sql.query(f"SET default_transaction_isolation = '{level}'")
        equal(scene.rows, wire.copy(scene.sql, child, rows))
        totals = scene.other.query(f"SELECT count(parent), sum(parent) FROM {child}").rows[0]
        equal([str(scene.rows), str(scene.rows * (scene.rows + 1))], list(totals))
        equal(2, scene.lock_both_ends())


LOADS = point_reads, scanned_spans, row_locks, locks_behind_a_savepoint, foreign_keys


def measure(nodes, rows, ranges):
    """Runs all loads on a new cluster. `rows` must be no multiple of 7919."""
    with Cluster(nodes, flags=["--sql-memory=4G"]) as cluster:
        scene = Scene(cluster, rows, ranges)
        for load in LOADS:
            load(scene)
            longest_ms = max(metric(node, "cairn_loop_longest_iteration_cpu_milliseconds") for node in cluster.nodes)
            say(f"longest iteration after {load.__name__}: {longest_ms:.0f} ms")
        # As in check_iterations, only `make bench-limits` insists on milliseconds.
        allowance_ms = 0 if os.environ.get("CLUSTER_STRICT") else max(map(loop_cpu_ms, cluster.nodes)) / 4
        assert longest_ms <= max(CPU_MS_MAX * SLOW, allowance_ms), f"an iteration took {longest_ms:.0f} ms"
