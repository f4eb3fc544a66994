"""What tracing costs point reads (pgbench -S) on one node: make bench-tracing.

Two nodes run with tracing off, so that their difference shows the noise. If perf is installed, one is also profiled.
"""
import argparse
import contextlib
import re
import shutil
import statistics
import sys

from cairntest.collector import Collector
from cairntest.processes import Cluster
from cairntest.secure import run
from support.peer_servers import metrics
from tls import address, reads_per_s


def profile(cluster: Cluster, clients: int, seconds: int) -> None:
    data = f"{cluster.directory}/perf.data"
    run("perf", "record", "-qNo", data, "-p", cluster.pids()[0], "--",
        "pgbench", "-nS", "-M", "prepared", "-c", clients, "-T", seconds, address(cluster.port, "disable"))
    samples = run("perf", "script", "-i", data, "-F", "ip,sym,dso").splitlines()
    if not any("sql_" in line for line in samples):
        sys.exit("the profile shows no SQL functions")
    hits = sum(bool(re.search(r" (sql_|operation_)?tracer?_\w+ .*cairnd", line)) for line in samples)
    print(f"\nWith tracing off, its functions have {hits} of {len(samples):,} CPU samples ({hits / len(samples):.2%}).")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.ArgumentDefaultsHelpFormatter)
    parser.add_argument("--clients", type=int, default=16, help="connections")
    parser.add_argument("--seconds", type=int, default=2, help="length of a run")
    parser.add_argument("--rounds", type=int, default=5, help="medians are reported")
    options = parser.parse_args()
    working, dead, stalled = Collector().serve(), Collector(), Collector().stall()
    variants = {"off": [], "off, second node": [], "1 in 1,000": [working.flag],
                "all": [working.flag, "--trace-sample=1"], "all, dead collector": [dead.flag, "--trace-sample=1"],
                "all, stalled collector": [stalled.flag, "--trace-sample=1"]}
    with contextlib.ExitStack() as stack:
        clusters = [stack.enter_context(Cluster(1, flags)) for flags in variants.values()]
        targets = [address(cluster.port, "disable") for cluster in clusters]
        for target in targets:
            run("pgbench", "-iq", target)
            if run("psql", "-XAtc", "SELECT count(*) FROM pgbench_accounts", target) != "100000\n":
                sys.exit("the rows were not loaded")
        rounds = []
        for _ in range(1 + options.rounds):  # the first one warms the caches
            rounds.append([reads_per_s(target, options.clients, options.seconds) for target in targets])
            working.bodies.clear()
        rates = [statistics.median(column) for column in zip(*rounds[1:])]
        print("| tracing | reads/s | against off | spans exported |\n|---|---|---|---|")
        for (name, flags), cluster, rate in zip(variants.items(), clusters, rates):
            spans = metrics(cluster.port).get("trace_spans_exported_total", 0)
            if (spans > 0) != (working.flag in flags):
                sys.exit(f"{name}: {spans} spans were exported")
            print(f"| {name} | {rate:,.0f} | {rate / rates[0] - 1:+.1%} | {spans:,} |")
        if shutil.which("perf"):
            profile(clusters[0], options.clients, options.seconds * options.rounds)
        else:
            print("\nNo profile: perf is not installed.")


if __name__ == "__main__":
    main()
