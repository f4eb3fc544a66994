"""Real connection pools fail no request during a rolling restart, the removal of a node and ten migrations."""
import collections
import functools
import json
import subprocess
from pathlib import Path

from cairntest.check import equal, python_with, say, slow, soak, test
from cairntest.local_cluster import LocalCluster
from cairntest.processes import Cluster, spawn, until
from helpers.nodes import cairn

SCHEMA = """CREATE USER shop PASSWORD 'granite'; ALTER USER shop SET default_transaction_isolation = 'read committed';
    CREATE TABLE stock (item int PRIMARY KEY, sold int); INSERT INTO stock VALUES (0, 0), (1, 0), (2, 0);
    CREATE TABLE orders (id int PRIMARY KEY, item int, kind text); GRANT ALL ON stock, orders TO shop"""
MIGRATIONS = [
    "ALTER TABLE orders ADD note text",
    "ALTER TABLE orders ADD quantity int NOT NULL DEFAULT 1",
    "CREATE INDEX CONCURRENTLY orders_kind ON orders (kind)",
    "CREATE UNIQUE INDEX orders_item ON orders (item, id)",
    "ALTER TABLE stock ADD CHECK (sold >= 0)",
    "ALTER TABLE orders ADD FOREIGN KEY (item) REFERENCES stock",
    "BEGIN; ALTER TABLE orders RENAME note TO remark; CREATE INDEX ON orders (quantity); COMMIT",
    "ALTER TABLE orders ALTER kind SET NOT NULL",
    "DROP INDEX orders_item",
    "ALTER TABLE orders DROP remark",
]
KINDS = ["per_request", "pre_ping", "recycle"]


class Shop:
    """Runs client_pools.py against the first three nodes. `cairn` runs a command and returns its output."""

    def __init__(self, cairn, port, kinds=KINDS, settings=""):
        python = python_with("psycopg2", "sqlalchemy", *({"psycopg_pool"} & set(kinds)))
        self.cairn, self.kinds = cairn, kinds
        # An unplanned election, which a busy machine can cause, drops row locks.
        cairn("cluster", "set", "election_timeout", "2s")
        cairn("sql", "-c", SCHEMA)
        self.program = spawn([python, Path(__file__).parent.parent / "client_pools.py",
                              f"user=shop password=granite dbname=cairn {settings}",
                              ",".join(str(port + k) for k in range(3)), *kinds],
                             stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.await_orders()

    def counts(self, query="SELECT kind, count(*) FROM orders GROUP BY kind"):
        rows = [line.split("|") for line in self.cairn("sql", "-c", query).splitlines() if "|" in line]
        return collections.Counter({key.strip(): int(count) for key, count in rows[1:]})

    def await_orders(self):
        before = self.counts()
        until("new orders of every kind", lambda: set(self.counts() - before) == set(self.kinds))

    def audit(self):
        self.await_orders()
        report = json.loads(self.program.communicate()[0])
        total = sum(report["acknowledged"].values())
        say(f"{total} requests succeeded, {len(report['errors'])} failed")
        equal([], report["errors"])
        equal(report["acknowledged"], self.counts())
        equal({"sold": total}, self.counts("SELECT 'sold', sum(sold) FROM stock"))


def check_maintenance(is_secure, kinds=KINDS):
    cluster = LocalCluster().start(*(["--secure"] if is_secure else []))
    tls = f"sslmode=verify-full sslrootcert={cluster.directory}/certs/ca.crt"
    shop = Shop(cluster.cairn, cluster.port, kinds, tls if is_secure else "")
    for migration in MIGRATIONS:
        cluster.cairn("sql", "-c", migration)
    shop.await_orders()
    cluster.cairn("cluster", "restart")
    shop.await_orders()
    cluster.cairn("cluster", "add")
    cluster.cairn("node", "remove", "1")
    until("node 1 has ended", lambda: len(cluster.pids()) == 3, every_s=0.2)
    shop.audit()
    cluster.stop()


@test
def pools_fail_no_request_during_maintenance_of_a_secure_cluster():
    check_maintenance(is_secure=True)


@slow
def pools_fail_no_request_during_maintenance_of_an_insecure_cluster():
    check_maintenance(is_secure=False)


@slow
def pools_fail_no_request_when_nodes_with_a_client_wait_get_sigterm():
    """As under systemd and Kubernetes."""
    with Cluster(flags=["--client-wait=75s"]) as cluster:
        shop = Shop(functools.partial(cairn, cluster), cluster.port)
        for node in cluster.nodes:
            node.process.terminate()
            equal(0, node.await_end(120))
            node.start().await_serving()
            until("it has caught up", lambda: "1 more may fail" in cluster.cairn("status")[1])
            shop.await_orders()
        shop.audit()


@soak("CLUSTER_PROGRAMS")
def the_pool_of_psycopg_3_fails_no_request_during_maintenance():
    check_maintenance(is_secure=False, kinds=["psycopg_pool"])
