"""Machines come and go, and nobody types a replica's name. CLUSTER_ROWS: how many rows there are meanwhile (10,000)."""
import os
import shutil
import time

from check import equal, say, test, within
from processes import SLOW, Cluster, until

ROWS = int(os.environ.get("CLUSTER_ROWS", "10000"))
PATIENCE_S = (120 + ROWS / 2000) * SLOW


def nodes_of(cluster):
    """What `cairn node list` says: {node: {column: cell}}, and its last line."""
    code, text = cluster.cairn("node", "list")
    rows = [[cell.strip() for cell in line.split("|")] for line in text.splitlines() if "|" in line]
    return ({int(row[0]): dict(zip(rows[0], row)) for row in rows[1:]}, text.splitlines()[-1]) if code == 0 else ({}, "")


def are_spread(cluster, numbers):
    """Every range has a leader and three replicas (the first five, on five nodes), all on these nodes, which share them evenly."""
    nodes, verdict = nodes_of(cluster)
    if not verdict.endswith(" ranges") or not set(numbers) <= set(nodes):
        return False
    ranges = int(verdict.split()[0])
    held, led = ([int(nodes[number][column]) for number in numbers] for column in ("replicas", "leads"))
    return (sum(held) == 3 * ranges + (2 if len(numbers) >= 5 else 0) and
            all(abs(count * len(numbers) - sum(counts)) <= 0.2 * sum(counts) for counts in (held, led) for count in counts) and
            (held, led))


def await_spread(cluster, what, numbers):
    began = time.monotonic()
    held, led = until(what, lambda: are_spread(cluster, numbers), PATIENCE_S, 0.2)
    say(f"{what} after {time.monotonic() - began:.1f} s: nodes {numbers} hold {held} and lead {led}")


def expect_all_rows(node):
    def count():
        with node.connect(timeout_s=PATIENCE_S) as connection:
            return connection.query("SELECT count(*), sum(id), sum(length(v)) FROM t").rows
    equal([(str(ROWS), str(ROWS * (ROWS + 1) // 2), str(32 * ROWS))], until("the table is read", count))


@test
def ranges_spread_over_nodes_that_join_and_heal_when_one_is_lost_for_good():
    with Cluster(flags=[f"--range-size={ROWS * 3 // 1000}K", "--dead-after=5s"]) as cluster:
        with cluster[1].connect(timeout_s=PATIENCE_S) as connection:
            connection.query("CREATE TABLE t (id INT PRIMARY KEY, v TEXT)")
            for first in range(1, ROWS + 1, 5000):
                connection.query(f"INSERT INTO t SELECT i, md5(i::text) FROM generate_series({first}, {min(first + 4999, ROWS)}) i")
        until("dozens of ranges", lambda: len(cluster.ranges()) >= 36, PATIENCE_S, 0.2)
        code, text = cluster.cairn("node", "remove", "3")
        equal(1, code, text)
        within(text, "only 2 would remain; add a node first")

        cluster.add()
        cluster.add()
        await_spread(cluster, "spread", [1, 2, 3, 4, 5])

        cluster[1].kill()
        shutil.rmtree(cluster[1].data)
        await_spread(cluster, "healed", [2, 3, 4, 5])
        equal({"3"}, {row["replicas"] for row in cluster.ranges()})
        expect_all_rows(cluster[5])

        code, text = cluster.cairn("node", "remove", "1")
        equal(0, code, text)
        code, text = cluster.cairn("node", "drain", "2")
        equal(0, code, text)
        nodes, _ = nodes_of(cluster)
        equal(([2, 3, 4, 5], "draining", "0"), (list(nodes), nodes[2]["standing"], nodes[2]["leads"]))
        equal((0, "node 2 is active\n"), cluster.cairn("node", "resume", "2"))
        expect_all_rows(cluster[2])
