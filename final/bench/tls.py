"""The share of point reads (pgbench -S) that TLS costs Cairn and PostgreSQL: make bench-tls."""
import argparse
import contextlib
import os
import re
import shutil
import statistics
import sys

from cairntest import processes
from cairntest.secure import SecureCluster, run, secure_cluster
from support import peer_servers as servers


def address(port: int, sslmode: str) -> str:
    return f"host=127.0.0.1 port={port} user=cairn dbname=cairn sslmode={sslmode}"


def enable_tls(postgres: servers.Server, cluster: SecureCluster) -> None:
    """With the same certificate as Cairn's nodes."""
    directory = postgres.sql("SHOW data_directory")
    for suffix in ("crt", "key"):
        path = shutil.copy(f"{cluster.certs}/node.{suffix}", f"{directory}/server.{suffix}")
        os.chown(path, os.stat(directory).st_uid, -1)
    postgres.sql("ALTER SYSTEM SET ssl = on; SELECT pg_reload_conf()")
    processes.until("PostgreSQL offers TLS", lambda: postgres.sql("SHOW ssl") == "on")


def reads_per_s(target: str, clients: int, seconds: int) -> float:
    text = run("pgbench", "-nS", "-M", "prepared", "-c", clients, "-T", seconds, target)
    rate = re.search(r"tps = ([0-9.]+)", text)
    if rate is None or re.search(r"failed transactions: [1-9]", text):
        sys.exit(text)
    return float(rate[1])


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.ArgumentDefaultsHelpFormatter)
    parser.add_argument("--nodes", type=int, default=1, help="size of each Cairn cluster")
    parser.add_argument("--clients", type=int, default=16, help="connections")
    parser.add_argument("--seconds", type=int, default=3, help="length of a run")
    parser.add_argument("--rounds", type=int, default=5, help="medians are reported")
    options = parser.parse_args()
    with contextlib.ExitStack() as stack:
        plain = stack.enter_context(processes.Cluster(options.nodes))
        secure = stack.enter_context(secure_cluster(options.nodes))
        postgres = stack.enter_context(servers.postgres())
        enable_tls(postgres, secure)
        systems = {"Cairn": (address(plain.port, "disable"), secure.libpq()),
                   "PostgreSQL": (address(postgres.port, "disable"), address(postgres.port, "require"))}
        print("| system | plaintext reads/s | TLS reads/s | share lost | added µs per read |\n|---|---|---|---|---|")
        for name, targets in systems.items():
            for target in targets:
                run("pgbench", "-iq", target)
                if run("psql", "-XAtc", "SELECT count(*) FROM pgbench_accounts", target) != "100000\n":
                    sys.exit(f"{name} has not loaded the rows")
                reads_per_s(target, options.clients, options.seconds)  # warms the caches
            rounds = [[reads_per_s(target, options.clients, options.seconds) for target in targets]
                      for _ in range(options.rounds)]
            clear, encrypted = (statistics.median(rates) for rates in zip(*rounds))
            print(f"| {name} | {clear:,.0f} | {encrypted:,.0f} | {1 - encrypted / clear:.1%} "
                  f"| {1e6 / encrypted - 1e6 / clear:.1f} |")


if __name__ == "__main__":
    main()
