"""Load, pg_dump, restore into new clusters and into PostgreSQL: the same rows, indexes and constraints everywhere.

Runs when CLUSTER_RESTORE_MB gives the size of the data as COPY text. The checksums are compared with the generator's.
"""
import contextlib
import hashlib
import os
import random
import shutil
import subprocess
import time

from cairntest.check import equal, fails, needs_linux, say, soak
from cairntest.postgres import Postgres
from cairntest.processes import SLOW, Cluster, run_program, spawn, temporary_directory
from helpers.clients import client

MEGABYTES = int(os.environ.get("CLUSTER_RESTORE_MB", "0"))
ORDERS = MEGABYTES * 1000  # of about 1,000 bytes
CUSTOMERS = ORDERS // 10
TIMEOUT_S = (300 + 5 * MEGABYTES) * SLOW
SCHEMA = """
CREATE TABLE customer (id serial PRIMARY KEY, email text NOT NULL UNIQUE);
CREATE TABLE orders (id bigint PRIMARY KEY, customer int NOT NULL REFERENCES customer, token text UNIQUE,
                     total numeric(10, 2) CHECK (total >= 0), note text);
CREATE INDEX orders_by_customer ON orders (customer)"""


def customer_lines():
    return (f"{i}\tcustomer{i}@example.org\n".encode() for i in range(1, CUSTOMERS + 1))


def order_lines():
    prng = random.Random(1)
    for i in range(1, ORDERS + 1):
        token = prng.randbytes(16).hex() if i % 100 else "\\N"
        yield (f"{i}\t{prng.randint(1, CUSTOMERS)}\t{token}\t{prng.randrange(10 ** 6) / 100:.2f}\t"
               f"caf\u00e9\\t\\\\{prng.randbytes(468).hex()}\n").encode()


TABLES = {"customer": customer_lines, "orders": order_lines}


def checksum(lines):
    """The number of lines and a hash that does not depend on their order."""
    count = total = 0
    for line in lines:
        count += 1
        total += int.from_bytes(hashlib.sha256(line).digest()[:8], "big")
    return count, f"{total % 2 ** 64:016x}"


def timed(what, command):
    start = time.monotonic()
    code, text = run_program(command, TIMEOUT_S)
    equal(0, code, f"{what}: {text}")
    say(f"{what}: {time.monotonic() - start:.0f} s")


def load(server, directory):
    path = os.path.join(directory, "load.sql")
    with open(path, "wb") as script:
        script.write(f"SET client_encoding = 'UTF8'; {SCHEMA};\n".encode())
        for table, lines in TABLES.items():
            script.write(f"COPY {table} FROM STDIN;\n".encode())
            script.writelines(lines())
            script.write(b"\\.\n")
        script.write(f"SELECT setval('customer_id_seq', {CUSTOMERS});\n".encode())
    timed(f"load of {os.path.getsize(path) / 1e6:.0f} MB", client("psql", server, "-f", path))
    os.remove(path)


def verify(server, expected):
    for table in TABLES:
        with spawn(client("psql", server, "-c", f"COPY {table} TO STDOUT"), stdin=subprocess.DEVNULL,
                   stdout=subprocess.PIPE) as psql:
            equal(expected[table], checksum(psql.stdout), table)
        equal(0, psql.returncode)
    with server.connect(timeout_s=TIMEOUT_S) as connection:
        for index, condition, rows in (("orders_by_customer", f"customer BETWEEN 1 AND {CUSTOMERS}", ORDERS),
                                       ("orders_token_key", "token BETWEEN '0' AND 'g'", ORDERS - ORDERS // 100)):
            equal("1", connection.query(f"SELECT count(*) FROM pg_class WHERE relname = '{index}'").value, index)
            equal(str(rows), connection.query(f"SELECT count(*) FROM orders WHERE {condition}").value, index)
        for sqlstate, change in (("23505", "id = 2"), ("23505", "token = (SELECT token FROM orders WHERE id = 2)"),
                                 ("23503", "customer = 0"), ("23514", "total = -1")):
            fails(sqlstate, lambda: connection.query(f"UPDATE orders SET {change} WHERE id = 1"))
        equal(str(CUSTOMERS), connection.query("SELECT last_value FROM customer_id_seq").value)
    say("  checksums are equal, constraints hold")


def peak_memory_mib(node):
    needs_linux("/proc")
    with open(f"/proc/{node.process.pid}/status") as status:
        return next(int(line.split()[1]) // 1024 for line in status if line.startswith("VmHWM:"))


@contextlib.contextmanager
def new_cluster():
    with Cluster(flags=["--cache=256M"]) as cluster:
        yield cluster
        say(f"  peak resident memory of the nodes: {[peak_memory_mib(node) for node in cluster.nodes]} MiB")
        code, text = cluster.cairn("check", deadline_s=TIMEOUT_S)
        equal(0, code, text)
    shutil.rmtree(cluster.directory)


@soak("CLUSTER_RESTORE_MB")
def a_dump_restores_into_new_clusters_and_into_postgresql():
    directory = temporary_directory()
    dump = os.path.join(directory, "dump")
    expected = {table: checksum(lines()) for table, lines in TABLES.items()}
    say(f"rows and checksums: {expected}")
    with new_cluster() as cluster:
        load(cluster[1], directory)
        timed("pg_dump", client("pg_dump", cluster[2], "-Fc", "-Z0", "-f", dump))
        verify(cluster[3], expected)
    for mode in ("--exit-on-error", "--single-transaction"):
        with new_cluster() as cluster:
            timed(f"pg_restore {mode}", client("pg_restore", cluster[1], mode, dump))
            verify(cluster[2], expected)
    with Postgres() as postgres:
        timed("pg_restore into PostgreSQL", client("pg_restore", postgres, "--exit-on-error", dump))
        verify(postgres, expected)
