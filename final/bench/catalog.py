"""The CPU time that a node spends on pg_dump, by the number of tables: make bench-catalog.

Each table has a serial key and one row. The run fails unless the dump has every table, row and sequence.
"""
import argparse
import subprocess
import sys
import time

from cairntest import postgres, processes
from peer_servers import cpu_times_s

TABLES_PER_TRANSACTION = 25


def create_tables(cluster: processes.Cluster, numbers: range) -> None:
    with cluster[1].connect() as sql:
        for first in range(0, len(numbers), TABLES_PER_TRANSACTION):
            sql.run("".join(f"CREATE TABLE t{i} (id serial PRIMARY KEY, v text); INSERT INTO t{i} (v) VALUES ('row');"
                            for i in numbers[first:first + TABLES_PER_TRANSACTION]))


def measure(cluster: processes.Cluster, tables: int) -> None:
    pid = cluster[1].process.pid
    cpu_before, start = sum(cpu_times_s(pid)), time.monotonic()
    dump = subprocess.check_output([postgres.program("pg_dump"), f"postgresql://cairn@127.0.0.1:{cluster.port}"])
    cpu, elapsed = sum(cpu_times_s(pid)) - cpu_before, time.monotonic() - start
    if any(dump.count(part) != tables for part in (b"CREATE TABLE", b"\n1\trow\n", b"pg_catalog.setval")):
        sys.exit("the dump is incomplete")
    print(f"{tables:6} tables: {cpu:6.2f} s of CPU, {elapsed:6.2f} s elapsed", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("sizes", nargs="*", type=int, default=[250, 500, 1000, 2500, 5000])
    sizes = sorted(parser.parse_args().sizes)
    with processes.Cluster(nodes=1) as cluster:
        for existing, size in zip([0, *sizes], sizes):
            create_tables(cluster, range(existing, size))
            measure(cluster, size)


if __name__ == "__main__":
    main()
