"""Compressed log entries, and everything that reads them."""
import os

from cairntest.check import equal, test
from cairntest.processes import CAIRN, CAIRND, Cluster, run_program
from helpers.nodes import metric
from helpers.statements import query, value

ROWS = 3000
SAVED = "cairn_raft_compression_saved_bytes_total"
INTACT = "SELECT count(*) FROM t WHERE v = repeat(md5(id::text), 10)"


def load(node):
    query(node, "CREATE TABLE t (id int PRIMARY KEY, v text)")
    logged = metric(node, "cairn_wal_written_bytes_total")
    query(node, f"INSERT INTO t SELECT g, repeat(md5(g::text), 10) FROM generate_series(1, {ROWS}) g")
    assert metric(node, "cairn_wal_written_bytes_total") - logged < ROWS * 320 / 2
    assert metric(node, SAVED) > ROWS * 320 / 2


@test
def every_engine_replays_compressed_entries_after_a_kill():
    for engine in ("rocksdb", "lsm", "btree", "mem"):
        with Cluster(nodes=1, flags=[f"--engine={engine}"]) as cluster:
            load(cluster[1])
            cluster.kill_all()
            equal(str(ROWS), value(cluster[1].start().await_serving(), INTACT), engine)


@test
def recover_reads_compressed_entries():
    with Cluster(nodes=1, flags=["--engine=lsm"]) as cluster:  # which has the rows only in the log
        node, new = cluster[1], os.path.join(cluster.directory, "new")
        load(node)
        node.kill()
        status, text = run_program([CAIRN, "recover", node.data, f"--output={new}"])
        equal(0, status, text)
        node.command = lambda: [CAIRND, f"--port={node.port}", f"--data={new}", *cluster.flags]
        equal(str(ROWS), value(node.start().await_serving(), INTACT))
