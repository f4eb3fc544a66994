"""Ten times more data than cache, compared with PostgreSQL across restarts. Part of `make soak`.

CLUSTER_COLD_MB is the size of the table; below about 200 RocksDB has too few files. CAIRN_SEED selects the statements.
"""
import base64
import os
import random

from cairntest.check import equal, say, soak
from cairntest.postgres import Postgres
from cairntest.processes import Cluster

MEGABYTES = int(os.environ.get("CLUSTER_COLD_MB", "0"))
ROW_BYTES, BATCH, GROUPS, ROUNDS, TIMEOUT_S = 4000, 250, 1000, 3, 600
ROWS = MEGABYTES * BATCH


def load(rng):
    yield "CREATE TABLE t (id int PRIMARY KEY, k int, n int, v text)"
    for first in range(0, ROWS, BATCH):
        rows = (f"({key}, {rng.randrange(GROUPS)}, 0, '{base64.b64encode(rng.randbytes(ROW_BYTES * 3 // 4)).decode()}')"
                for key in range(first, first + BATCH))
        yield f"INSERT INTO t VALUES {', '.join(rows)}"


def overlapping_scans(descending):
    """Each scan starts in blocks that the previous one cached, and ends in blocks that are not cached."""
    starts = range(0, ROWS, 4)
    for first in reversed(starts) if descending else starts:
        yield f"SELECT id, n FROM t WHERE id BETWEEN {first} AND {first + 5} ORDER BY id {'DESC' if descending else ''}"


def random_statements(rng):
    for _ in range(ROWS // 200):
        key = rng.randrange(ROWS)
        span = f"id BETWEEN {key} AND {key + rng.randrange(40)}"
        yield f"SELECT md5(v) FROM t WHERE id = {key}"
        yield rng.choice([f"DELETE FROM t WHERE {span}",
                          f"UPDATE t SET n = n + 1, k = (k + 1) % {GROUPS} WHERE {span}",
                          f"INSERT INTO t VALUES ({key}, 0, 0, 'new') ON CONFLICT DO NOTHING",
                          f"SELECT id, n FROM t WHERE k = {rng.randrange(GROUPS)} ORDER BY id"])


def one_round(rng, number):
    yield from overlapping_scans(descending=number % 2 == 1)
    yield "DROP INDEX IF EXISTS by_k"
    yield "CREATE INDEX by_k ON t (k)"
    yield from random_statements(rng)
    yield f"SELECT k, id FROM t WHERE k BETWEEN 0 AND {GROUPS} ORDER BY k, id"
    yield "SELECT id, k, n, md5(v) FROM t ORDER BY id"


def compare(node, postgres, statements):
    with node.connect(timeout_s=TIMEOUT_S) as ours, postgres.connect(TIMEOUT_S) as theirs:
        for statement in statements:
            expected, seen = theirs.query(statement), ours.query(statement)
            equal(expected.tag, seen.tag, statement[:100])
            for expected_row, seen_row in zip(expected.rows, seen.rows):
                equal(expected_row, seen_row, statement[:100])


@soak("CLUSTER_COLD_MB")
def data_ten_times_the_cache_agrees_with_postgresql_across_restarts():
    seed = int(os.environ.get("CAIRN_SEED", "1"))
    rng = random.Random(seed)
    say(f"CAIRN_SEED={seed}")
    with Postgres() as postgres, Cluster(flags=[f"--cache={max(1, MEGABYTES // 10)}M"]) as cluster:
        compare(cluster[1], postgres, load(rng))
        for number in range(ROUNDS):
            cluster.kill_all()
            compare(cluster.start()[1 + number % 3], postgres, one_round(rng, number))
            say(f"round {number + 1} of {ROUNDS} agrees")
