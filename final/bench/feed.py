"""The lag of `cairn feed` while pgbench updates single rows on three nodes: make bench-feed.

The lag of a change is the time from its commit timestamp until this program has read the resolved timestamp that
covers it. The run fails unless every update arrives.
"""
import argparse
import json
import statistics
import subprocess
import sys
import time
from pathlib import Path
from typing import Iterable

from cairntest import postgres, processes


def measure_lags(lines: Iterable[bytes], writer: "subprocess.Popen[bytes]") -> list[float]:
    lags: list[float] = []
    commits: list[float] = []
    end = float("inf")
    for line in lines:
        message = json.loads(line)
        if "resolved" not in message:
            commits.append(float(message["timestamp"]) / 1e9)
            continue
        now = time.time()
        lags += [now - commit for commit in commits]
        commits.clear()
        if writer.poll() is not None:
            end = min(end, now + 1)
        if float(message["resolved"]) / 1e9 > end:
            break
    return lags


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rate", type=int, default=5000, help="updates per second")
    parser.add_argument("--seconds", type=int, default=30)
    parser.add_argument("--rows", type=int, default=100000)
    parser.add_argument("--ranges", type=int, default=1, help="split the table into this many")
    options = parser.parse_args()
    with processes.Cluster() as cluster, cluster[1].connect(timeout_s=600) as sql:
        sql.query("CREATE TABLE t (id int PRIMARY KEY, n int, filler text); "
                  f"INSERT INTO t SELECT generate_series(1, {options.rows}), 0, repeat('x', 100)")
        for i in range(1, options.ranges):
            key = f"/101/1/{i * options.rows // options.ranges}"
            processes.until("a split", lambda: cluster.cairn("range", "split", key)[0] == 0)
        script = Path(cluster.directory, "update.sql")
        script.write_text(f"\\set id random(1, {options.rows})\nUPDATE t SET n = n + 1 WHERE id = :id\n")
        leader = cluster.leader()
        feed = processes.spawn([processes.CAIRN, "feed", "t",
                                f"--port={cluster[leader.number % 3 + 1].port}"], stdout=subprocess.PIPE)
        feed.stdout.readline()
        writer = processes.spawn([postgres.program("pgbench"), "-n", "-Mprepared", "-c64", f"-R{options.rate}",
                                  f"-T{options.seconds}", f"-f{script}", f"postgresql://cairn@127.0.0.1:{leader.port}"],
                                 stdout=subprocess.DEVNULL)
        lags = measure_lags(feed.stdout, writer)
        feed.kill()
        updates = int(sql.query("SELECT sum(n) FROM t").value)
    if writer.wait() != 0 or updates != len(lags):
        sys.exit(f"{len(lags)} of {updates} updates arrived; pgbench exited with {writer.returncode}")
    if updates < 2:
        sys.exit(f"pgbench made only {updates} updates; use more --seconds, or an idle machine")
    percentiles = statistics.quantiles(lags, n=100)
    print(f"{updates:,} updates at {updates / options.seconds:,.0f}/s, all delivered; lag: "
          f"median {percentiles[49] * 1000:.0f} ms, p99 {percentiles[98] * 1000:.0f} ms, max {max(lags) * 1000:.0f} ms")


if __name__ == "__main__":
    main()
