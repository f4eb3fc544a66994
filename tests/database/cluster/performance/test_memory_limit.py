"""Transactions of the largest allowed size, all at once, on nodes whose control groups allow 2 GiB.

It needs root and a writable control group, below which it creates its own."""
import os
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from pathlib import Path

from cairntest.check import equal, say, skip, soak
from cairntest.pgwire import PgError
from cairntest.processes import Cluster
from helpers.nodes import metric, peak_mb

ROUNDS = int(os.environ.get("CLUSTER_MEMORY_ROUNDS", "1"))
LIMIT_BYTES = 2 << 30
TIMEOUT_S = 900
REFUSALS = ("53200", "54000")
SESSIONS_PER_NODE = 3
CACHED_ROWS = 300000
# The value of a row, and how many rows make a step of about 10 MB.
SHAPES = (("''", 60000), ("repeat('x', 500)", 15000), ("repeat(md5(g::text), 3000)", 100))


@contextmanager
def control_group(name):
    groups = {line.split(":")[1]: line.split(":")[2] for line in Path("/proc/self/cgroup").read_text().split()}
    if "memory" in groups:
        parent, limit = f"/sys/fs/cgroup/memory{groups['memory']}", "memory.limit_in_bytes"
    else:
        parent, limit = f"/sys/fs/cgroup{groups['']}", "memory.max"
    group = Path(parent, f"cairn-{os.getpid()}-{name}")
    try:
        try:
            group.mkdir()
            (group / limit).write_text(str(LIMIT_BYTES))
        except OSError as error:
            skip(f"no control group with a memory limit: {error}")
        yield group
    finally:
        if group.exists():
            group.rmdir()


def fill_and_commit(node, table, shape, all_filled):
    """Writes until it is refused, and commits with the others. Returns the rows that it has committed."""
    value, step = shape
    rows = 0
    with node.connect(timeout_s=TIMEOUT_S) as sql:
        try:
            sql.query("BEGIN")
            while True:
                sql.run(f"SAVEPOINT s; INSERT INTO {table} SELECT g, {value} "
                        f"FROM generate_series({rows + 1}, {rows + step}) g")
                rows += step
        except PgError as error:
            assert error.sqlstate in REFUSALS, error
            sql.query("ROLLBACK TO s")
        finally:
            all_filled.wait(TIMEOUT_S)
        try:
            sql.query("COMMIT")
        except PgError as error:
            assert error.sqlstate in REFUSALS, error
            return 0
    return rows


def fill_caches(cluster):
    with cluster[1].connect(timeout_s=TIMEOUT_S) as sql:
        sql.query("CREATE TABLE cached (id int PRIMARY KEY, v text)")
        for first in range(0, CACHED_ROWS, 20000):
            sql.query(f"INSERT INTO cached SELECT {first} + g, repeat('x', 1000) FROM generate_series(1, 20000) g")
        for _ in range(4):
            equal("1000", sql.query("SELECT max(length(v)) FROM cached").value)
    say(f"row caches: {[int(metric(node, 'cairn_row_cache_bytes')) >> 20 for node in cluster.nodes]} MB")


def exhaust(cluster):
    fill_caches(cluster)
    gateways = cluster.nodes * SESSIONS_PER_NODE
    tables = [f"t{number}" for number in range(len(gateways))]
    for shape in SHAPES * ROUNDS:
        with cluster[1].connect(timeout_s=TIMEOUT_S) as sql, ThreadPoolExecutor(len(gateways)) as pool:
            for table in tables:
                sql.run(f"DROP TABLE IF EXISTS {table}; CREATE TABLE {table} (id int PRIMARY KEY, v text)")
            all_filled = threading.Barrier(len(gateways))
            writers = [pool.submit(fill_and_commit, *work, shape, all_filled) for work in zip(gateways, tables)]
            committed = [writer.result() for writer in writers]
            equal(committed, [int(sql.query(f"SELECT count(*) FROM {table}").value) for table in tables])
        say(f"{shape[0]}: committed {committed} rows; peak MB {[peak_mb(node) for node in cluster.nodes]}")
        assert any(committed), "every transaction was refused"


def exhaust_under_limit(nodes, groups, flags=()):
    with ExitStack() as stack:
        paths = [stack.enter_context(control_group(number)) for number in range(groups)]
        cluster = Cluster(nodes, flags)
        for node, path in zip(cluster.nodes, paths * nodes):
            command = node.command()
            node.command = lambda path=path, command=command: [
                "sh", "-c", 'echo $$ >"$0" && exec "$@"', str(path / "cgroup.procs"), *command]
        exhaust(stack.enter_context(cluster))


@soak("CLUSTER_MEMORY_ROUNDS")
def one_node_survives_the_largest_transactions():
    exhaust_under_limit(nodes=1, groups=1)


@soak("CLUSTER_MEMORY_ROUNDS")
def three_nodes_on_one_machine_survive_the_largest_transactions():
    exhaust_under_limit(nodes=3, groups=1)


@soak("CLUSTER_MEMORY_ROUNDS")
def three_nodes_with_a_machine_each_survive_the_largest_transactions():
    # The defaults of a node that is alone on its machine. These nodes can tell that they share an address.
    exhaust_under_limit(nodes=3, groups=3, flags=["--cache=512M", "--sql-memory=512M"])
